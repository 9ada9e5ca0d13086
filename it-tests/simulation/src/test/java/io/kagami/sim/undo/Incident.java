package io.kagami.sim.undo;

import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.undo.ChangedTopic.Mistake;
import io.kagami.sim.undo.ChangedTopic.Row;
import io.kagami.sim.undo.ChangedTopic.State;
import io.kagami.sim.world.Invariant;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
    private final ReadableAudit readable;
    private long seenAccepts;
    private boolean accepted;
    private boolean lostSuccessor;

    /** @param sinceMs for how long the source has responded so far */
    Incident(UndoWorld world, ChangedTopic topic, long sinceMs, Long pointMs, boolean fillsDisks) {
        this.world = world;
        this.topic = topic;
        this.before = topic.state();
        this.sinceMs = sinceMs;
        this.pointMs = pointMs;
        this.earlierAccepts = accepts();
        this.seenAccepts = earlierAccepts;
        this.readable = new ReadableAudit(world, topic, fillsDisks);
        readable.observe(sinceMs);
    }

    /** Returns false if the mistake is impossible now. It takes no simulated time. */
    boolean make(Mistake mistake) {
        State earlier = topic.state();
        // Kagami applies a policy that removes nothing from its log, which may be empty after a DeleteRecords.
        if ((mistake == Mistake.POLICY && mistakes.contains(Mistake.DELETE_RECORDS)) || !topic.make(mistake)) {
            return false;
        }
        world.simulated.note("EVENT", topic.name + " gets " + mistake);
        mistakes.add(mistake);
        readable.onMistake(mistake, earlier);
        return true;
    }

    void onMistakeInUndo() {
        lostSuccessor |= mistakes.contains(Mistake.RECREATE);
    }

    /** Whether the source may have lost records of a new topic before the undo has appended them. Those stay in kept ranges. */
    boolean hasLostSuccessor() {
        return lostSuccessor;
    }

    private long accepts() {
        return world.mirror.ledger().stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.ACCEPTED
                        && entry.topic().equals(topic.name))
                .count();
    }

    void correctConfigs() {
        Map<String, String> configs = world.source.configs.computeIfAbsent(topic.name, name -> new TreeMap<>());
        configs.put(ManagedTopic.RETENTION_MS, "-1");
        configs.putAll(before.configs());
    }

    /** The operator confirms these rows. */
    void onAccept(List<KeptItem> preview) {
        accepted = true;
        readable.onAccept(preview);
    }

    /** The ledger records an expiry before anything is removed. */
    boolean hasExpired() {
        return !accepted && accepts() > earlierAccepts;
    }

    /** @param retentionMs {@link Long#MAX_VALUE} for a mirror without the config */
    void observe(long respondedMs, long retentionMs) {
        readable.observe(respondedMs);
        if (accepts() > seenAccepts) {
            seenAccepts = accepts();
            // A record is missed on the source up to one tick late.
            readable.onLedgerEntry(retentionMs - UndoSwarm.TICK_MS);
        }
        require(
                respondedMs - sinceMs >= retentionMs || !hasExpired(),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> "has expired after " + (respondedMs - sinceMs) + " ms of " + retentionMs);
    }

    /** The faults and the accepts must have ended. */
    void checkReadable(String step) {
        readable.check(mistakes + " and " + step);
    }

    /** The cluster must be healthy, and have synced since the last mistake. */
    void checkListed() {
        List<KeptItem> items = world.mirror.operator.kept(topic.name).items();
        if (hasExpired() || pointMs != null) {
            return;
        }
        List<Row> lastCopies = onlyOnKagami();
        require(
                items.stream().mapToLong(KeptItem::records).sum() >= lastCopies.size(),
                Invariant.KEPT_UNTIL_ACCEPTED,
                () -> "has only on Kagami " + lastCopies + ", but the list is " + items);
    }

    private List<Row> onlyOnKagami() {
        Set<String> onSource = topic.state().rows().stream().map(Row::value).collect(Collectors.toSet());
        return readable.owed().stream()
                .filter(row -> !onSource.contains(row.value()))
                .toList();
    }

    /** @param mistaken the source before the undo */
    void checkUndone(State mistaken) {
        State after = topic.state();
        List<Row> later = without(mistaken.rows(), before.rows());
        List<Row> appended = pointMs == null
                ? Stream.concat(later.stream(), without(readable.owed(), before.rows()).stream())
                        .sorted(Comparator.comparingInt(Row::number))
                        .toList()
                : List.of();
        // A purged record that a full disk might have cost can return all the same, and replace an older one.
        List<Row> replacing = pointMs == null
                ? Stream.concat(appended.stream(), without(after.rows(), before.rows()).stream())
                        .sorted(Comparator.comparingInt(Row::number))
                        .toList()
                : List.of();
        List<Row> lost = without(topic.live(before.rows(), replacing), after.rows());
        require(lost.isEmpty(), Invariant.UNDONE, () -> "lacks " + lost + " in " + after);

        List<String> values = after.rows().stream().map(Row::value).toList();
        require(
                values.containsAll(topic.live(appended, List.of()).stream()
                        .filter(row -> !lostSuccessor || later.contains(row))
                        .map(Row::value)
                        .toList()),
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
            Set<String> saved = world.applications.client.retry(UndoWorld.PATIENCE_MS, topic::onKagami).stream()
                    .map(Row::value)
                    .collect(Collectors.toSet());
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
