package io.kagami.sim.undo;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.undo.ChangedTopic.Mistake;
import io.kagami.sim.undo.ChangedTopic.Row;
import io.kagami.sim.undo.ChangedTopic.State;
import io.kagami.sim.world.Invariant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The mistakes on one topic since it was last right, and what Kagami owes its applications for them. It uses none of the product's rules. */
final class Incident {
    final ChangedTopic topic;
    final Set<Mistake> mistakes = EnumSet.noneOf(Mistake.class);
    /** The time of a point before the first mistake, or null. */
    final Long pointMs;

    private final UndoWorld world;
    private final State before;
    private final long sinceMs;
    private final long earlierAccepts;
    private boolean accepted;

    /** @param sinceMs for how long the source has responded so far */
    Incident(UndoWorld world, ChangedTopic topic, long sinceMs, Long pointMs) {
        this.world = world;
        this.topic = topic;
        this.before = topic.state();
        this.sinceMs = sinceMs;
        this.pointMs = pointMs;
        this.earlierAccepts = accepts();
    }

    private long accepts() {
        return world.mirror.ledger().stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.ACCEPTED
                        && entry.topic().equals(topic.name))
                .count();
    }

    void onAccept() {
        accepted = true;
    }

    /** The ledger records an expiry before anything is removed. */
    boolean hasExpired() {
        return !accepted && accepts() > earlierAccepts;
    }

    /** @param retentionMs {@link Long#MAX_VALUE} for a mirror without the config */
    void checkExpiry(long respondedMs, long retentionMs) {
        require(
                respondedMs - sinceMs >= retentionMs || !hasExpired(),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> "has expired after " + (respondedMs - sinceMs) + " ms of " + retentionMs);
    }

    /** The cluster must be healthy, and have synced since the last mistake. */
    void checkKept() {
        List<KeptItem> items = world.mirror.operator.kept(topic.name).items();
        List<Row> onKagami = topic.onKagami();
        if (hasExpired() || pointMs != null) {
            return;
        }
        List<Row> owed = topic.live(
                before.rows(),
                onKagami.stream().filter(row -> !before.rows().contains(row)).toList());
        List<Row> lost = without(owed, onKagami);
        require(lost.isEmpty(), Invariant.KEPT_UNTIL_ACCEPTED, () -> "has lost " + lost + " on Kagami");
        List<Row> lastCopies = without(owed, topic.state().rows());
        require(
                items.stream().mapToLong(KeptItem::records).sum() >= lastCopies.size(),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> "has only on Kagami " + lastCopies + ", but the list is " + items);
    }

    /** @param mistaken the source before the undo */
    void checkUndone(State mistaken) {
        State after = topic.state();
        List<Row> later = without(mistaken.rows(), before.rows());
        List<Row> appended = pointMs == null ? later : List.of();
        List<Row> lost = without(topic.live(before.rows(), appended), after.rows());
        require(lost.isEmpty(), Invariant.UNDONE, () -> "lacks " + lost + " in " + after);

        List<String> values = after.rows().stream().map(Row::value).toList();
        require(
                values.containsAll(
                        topic.live(appended, List.of()).stream().map(Row::value).toList()),
                Invariant.UNDONE,
                () -> "lacks some of the later " + appended + " in " + after);
        require(Set.copyOf(values).size() == values.size(), Invariant.UNDONE, () -> "repeats records: " + after);
        require(
                after.rows().stream()
                        .allMatch(row -> row.partition() == ChangedTopic.partitionOf(row.key(), topic.partitions)),
                Invariant.UNDONE,
                () -> "has misplaced keys: " + after);
        require(
                after.offsets().equals(before.offsets())
                        && after.configs().equals(before.configs())
                        && after.replicas() == before.replicas(),
                Invariant.UNDONE,
                () -> "was " + before + " and is " + after);
        if (pointMs != null) {
            require(
                    before.rows().containsAll(after.rows()),
                    Invariant.UNDONE,
                    () -> "was " + before + " and is " + after);
            Set<String> saved = topic.onKagami().stream().map(Row::value).collect(Collectors.toSet());
            require(
                    accepts() > earlierAccepts
                            || topic.live(later, List.of()).stream()
                                    .map(Row::value)
                                    .allMatch(saved::contains),
                    Invariant.UNDONE,
                    () -> "has not kept all of " + later + ", but " + saved);
        }
    }

    private static List<Row> without(List<Row> rows, List<Row> others) {
        return rows.stream().filter(row -> !others.contains(row)).toList();
    }

    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        world.mirror.auditor.require(
                holds, invariant, () -> "After " + mistakes + ", " + topic.name + " " + otherwise.get());
    }
}
