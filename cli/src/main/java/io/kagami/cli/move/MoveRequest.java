package io.kagami.cli.move;

import io.kagami.cli.option.MarkerOption;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the operator has asked for.
 *
 * @param filters compiles a selection
 */
record MoveRequest(
        Selection selection,
        Function<Selection, Predicate<String>> filters,
        boolean acls,
        boolean noAcls,
        MarkerOption markers,
        boolean dryRun,
        boolean yes,
        boolean finish,
        boolean abandon,
        boolean startOver,
        boolean force,
        long timeoutMs) {
    /** Whether the operator has said that the topic stays on the source. */
    boolean excludes(Selection from, String topic) {
        return !filters.apply(new Selection(List.of(), from.exclude())).test(topic);
    }

    /** Whether the selection picks topics of an existing move, instead of defining the move. */
    boolean narrows() {
        return finish || abandon || startOver;
    }
}
