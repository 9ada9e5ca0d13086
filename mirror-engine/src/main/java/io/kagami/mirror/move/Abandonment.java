package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.status.PushState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Ends the copy of unfinished topics, and restores their configs on the target unless somebody else uses them. */
record Abandonment(MoveContext move) {
    private static final long HANDOVER_MS = 60_000;

    End run() {
        List<String> names = move.chosen(Stage.COPYING, Stage.STARTING_OVER, Stage.ABANDONED);
        if (names.isEmpty()) {
            throw new Refused("No unfinished topic of the move is selected. Nothing was changed.");
        }
        boolean force = move.request().has(Option.FORCE);
        TargetCopies copies = new TargetCopies(move);
        List<Finding> readers = force ? List.of() : copies.readers(names);
        if (!readers.isEmpty()) {
            return End.refused(names, readers);
        }
        move.confirm(Question.ABANDON, names);
        move.view().tell(Event.ABANDONING, names);
        Relay relay = move.relay();
        if (!force) {
            // The node may still be completing or cancelling the handover of a command that has died.
            Pauses.until(
                    HANDOVER_MS,
                    () -> relay.topics().entrySet().stream()
                            .noneMatch(topic -> names.contains(topic.getKey())
                                    && PushState.HANDING_OVER
                                            .name()
                                            .equals(topic.getValue().pushState())));
            pushAgain(names);
        }
        Map<String, Relay.Topic> topics = relay.topics();
        // A finish that was not confirmed has restored the configs already.
        List<String> pushed = names.stream()
                .filter(name -> topics.containsKey(name)
                        && topics.get(name).isPushed()
                        && !topics.get(name).isHandedOver())
                .toList();
        List<String> own = force
                ? List.of()
                : copies.own(names.stream()
                        .filter(name ->
                                topics.getOrDefault(name, Relay.Topic.ABSENT).isPushed())
                        .toList());
        List<String> taken = force ? List.of() : TargetCopies.writtenByOthers(pushed, relay.topics());
        List<String> others =
                pushed.stream().filter(Predicate.not(taken::contains)).toList();
        MirrorResponse response = relay.endPush(others, force);
        List<Finding> failures = new ArrayList<>(Findings.failures(response, others));
        failures.addAll(Findings.failures(relay.endPush(taken, true), taken));
        move.warn(Findings.warnings(response));
        move.warn(taken.stream()
                .map(
                        name -> Code.TARGET_TOPIC_USED.of(
                                name,
                                "the target's topic has records that this move has not written, so its configs stay as they are."
                                        + " Unless another move finishes it, it keeps those of the copy, such as unlimited retention"))
                .toList());
        List<String> ended = Findings.without(names, failures);
        if (!own.isEmpty()) {
            copies.onEnded(own.stream().filter(ended::contains).toList());
        }
        ended.forEach(this::end);
        move.store();
        move.stopFetching(ended);
        return new End(failures.isEmpty() ? State.ABANDONED : State.FAILED, ended, Users.NONE, failures);
    }

    /** If a command has died while it ended a continued copy, only a further push shows that the target's last records are the move's. */
    private void pushAgain(List<String> names) {
        StoredMove stored = move.stored();
        Map<String, Relay.Topic> topics = move.relay().topics();
        List<String> cutOff = names.stream()
                .filter(name -> stored.resumed().containsKey(name)
                        && stored.topics().get(name).written().ends().isEmpty()
                        && !topics.getOrDefault(name, Relay.Topic.ABSENT).isPushed())
                .toList();
        move.warn(Findings.failures(move.relay().push(cutOff, true), cutOff));
    }

    /** A continued topic returns to its receipt, with the records that were copied since. */
    private void end(String name) {
        StoredMove stored = move.stored();
        boolean continued =
                stored.resumed().containsKey(name) && stored.opposite().isIn(name, Stage.FINISHED);
        List<Long> ends = stored.topics().get(name).written().ends();
        stored.setStage(List.of(name), continued ? Stage.RETURNED : Stage.ABANDONED);
        if (continued && !ends.isEmpty()) {
            stored.opposite().topics().compute(name, (same, finished) -> finished.finishedAt(ends, Pauses.wallMs()));
        }
    }
}
