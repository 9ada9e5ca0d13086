package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.mirror.undo.core.UndoPlan.Stage;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** How far the topics of one {@link UndoUnit} have come, as their roles and stored plans show it now. Used on the mirror's loop only. */
record UnitTopics(UndoContext context, List<String> names) {
    List<String> at(Position position) {
        return names.stream()
                .filter(name -> context.position(name).equals(Optional.of(position)))
                .toList();
    }

    UndoPlan plan(String name) {
        return context.plans().get(name).orElseThrow();
    }

    /** The stopped topics whose plan has this stage. */
    List<String> in(Stage stage) {
        return at(Position.STOPPED).stream()
                .filter(name -> plan(name).stage() == stage)
                .toList();
    }

    List<PushedTopic> pushed(Predicate<Push> test) {
        return at(Position.PUSHED).stream()
                .flatMap(name -> context.mirror().pushed(name).stream())
                .filter(topic -> test.test(topic.push()))
                .toList();
    }

    List<PushedTopic> pushed() {
        return pushed(any -> true);
    }

    /** Those that need a push, because they have none or it has failed. */
    List<String> unpushed() {
        return Stream.concat(
                        at(Position.STOPPED).stream(),
                        pushed(push -> push.failure().isPresent()).stream().map(PushedTopic::name))
                .toList();
    }

    boolean hasDiverged() {
        return !pushed(push -> push.divergence().isPresent()).isEmpty();
    }
}
