package io.kagami.sim.cut;

import io.kagami.sim.cut.Unit.Output;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;

/** Tells from the records and offsets of some partitions which transactions a failover has kept, and whether that is consistent. It uses no product code. */
final class Verdicts {
    private final Pipelines pipelines;
    private final Map<TopicPartition, Snapshot> found;
    private final Predicate<Output> inScope;
    private final Set<Output> visible = new HashSet<>();

    /** By key, the record from which an application restores its state. */
    private final Map<String, Output> state = new HashMap<>();

    /** The first evidence of each kind. A transaction whose traces were all deleted has none. */
    private final Map<Unit, String> kept = new HashMap<>();

    private final Map<Unit, String> dropped = new HashMap<>();
    private final List<String> faults = new ArrayList<>();

    /** @param inScope the records that count as missing unless they are found, also if their whole partition is missing */
    Verdicts(Pipelines pipelines, Map<TopicPartition, Snapshot> found, Predicate<Output> inScope) {
        this.inScope = inScope;
        this.pipelines = pipelines;
        this.found = found;
        found.forEach((partition, snapshot) -> snapshot.visible().forEach(record -> onVisible(partition, record)));
        List<Unit> committed = pipelines.units().stream()
                .filter(unit -> unit.transaction != null && unit.isCommitted())
                .toList();
        committed.forEach(this::collectEvidence);
        committed.stream().filter(kept::containsKey).forEach(this::checkKept);
        checkOffsets(Pipelines.ROUTER, Pipelines.INPUT, committed);
        checkOffsets(Pipelines.COUNTER, Pipelines.REPARTITION, committed);
    }

    /** Empty if the partitions are consistent. */
    List<String> faults() {
        return faults;
    }

    /** The committed transactions that are missing. */
    Stream<Unit> dropped() {
        return pipelines.units().stream().filter(dropped::containsKey);
    }

    /**
     * The steps whose input a group has passed although their output is missing. A changelog does not count: the source may have compacted it before it
     * was copied.
     */
    Stream<Unit> skipped(String inputTopic) {
        return pipelines.units().stream()
                .filter(unit -> unit.isCommitted()
                        && unit.offsets.entrySet().stream()
                                .anyMatch(each -> each.getKey().topic().equals(inputTopic)
                                        && hasPassed(unit.group, each.getKey(), each.getValue())))
                .filter(unit -> unit.outputs.stream()
                        .anyMatch(
                                output -> !output.partition.topic().equals(Pipelines.CHANGELOG) && isMissing(output)));
    }

    /** The missing records of the steps that were complete before that time. As above, a changelog does not count. */
    Stream<Output> lostBefore(long atMs) {
        return completeBefore(atMs)
                .flatMap(unit -> unit.outputs.stream())
                .filter(output -> !output.partition.topic().equals(Pipelines.CHANGELOG) && isMissing(output));
    }

    /** The steps that were complete before that time, and whose input their group reads again. */
    Stream<Unit> repeatedBefore(long atMs) {
        return completeBefore(atMs).filter(unit -> unit.offsets.entrySet().stream()
                .anyMatch(each -> found.containsKey(each.getKey())
                        && found.get(each.getKey()).position(unit.group) < each.getValue()));
    }

    private Stream<Unit> completeBefore(long atMs) {
        return pipelines.units().stream().filter(unit -> unit.isCommitted() && unit.completedAtMs() < atMs);
    }

    private boolean hasPassed(String group, TopicPartition partition, long offset) {
        long position = found.get(partition).position(group);
        return position >= offset && !isExpired(partition, position);
    }

    /** Whether the changelog lacks a record of a kept transaction. */
    boolean hasCompactedRecords() {
        return kept.keySet().stream()
                .flatMap(unit -> unit.outputs.stream())
                .anyMatch(output -> output.partition.topic().equals(Pipelines.CHANGELOG)
                        && found.containsKey(output.partition)
                        && !visible.contains(output));
    }

    private void onVisible(TopicPartition partition, Record record) {
        Output output = pipelines.output(record);
        if (output == null || !output.partition.equals(partition) || !output.unit.isCommitted()) {
            faults.add(partition + " shows " + output + " at " + record.offset() + ", which nobody has committed");
            return;
        }
        if (!visible.add(output) && output.unit.transaction != null) {
            faults.add(output + " is repeated at " + record.offset());
        }
        if (partition.topic().equals(Pipelines.CHANGELOG)) {
            state.put(output.key, output);
        }
    }

    /** Not if it is deleted, or if compaction may have replaced it by a visible record. */
    private boolean isMissing(Output output) {
        Snapshot snapshot = found.getOrDefault(output.partition, Snapshot.ABSENT);
        Output restored = output.partition.topic().equals(Pipelines.CHANGELOG) ? state.get(output.key) : null;
        return inScope.test(output)
                && !visible.contains(output)
                && output.offset >= snapshot.startOffset()
                && (restored == null || restored.offset < output.offset);
    }

    private void collectEvidence(Unit unit) {
        for (Output output : unit.outputs) {
            if (visible.contains(output)) {
                kept.putIfAbsent(unit, output + " is visible");
            } else if (isMissing(output)) {
                dropped.putIfAbsent(unit, output + " is missing");
            }
        }
        unit.offsets.forEach((partition, offset) -> {
            Snapshot input = found.get(partition);
            if (input != null) {
                long position = input.position(unit.group);
                String evidence = "its group resumes " + partition + " at " + position;
                if (position < offset) {
                    dropped.putIfAbsent(unit, evidence);
                } else if (hasPassed(unit.group, partition, offset)) {
                    kept.putIfAbsent(unit, evidence);
                }
            }
        });
    }

    /** Retention, unlike a purge, may have moved the log start past the group. */
    private boolean isExpired(TopicPartition partition, long position) {
        return pipelines.expires(partition.topic())
                && position == found.get(partition).startOffset();
    }

    private void checkKept(Unit unit) {
        if (dropped.containsKey(unit)) {
            faults.add(unit + " is torn: " + kept.get(unit) + ", but " + dropped.get(unit));
        }
        for (Output input : unit.inputs) {
            if (found.containsKey(input.partition) && (isMissing(input) || dropped.containsKey(input.unit))) {
                faults.add(unit + " is kept, because " + kept.get(unit) + ", but its input " + input + " is not");
            }
        }
    }

    /** A group resumes where a transaction has ended, or else at the start of the log. */
    private void checkOffsets(String group, String topic, List<Unit> committed) {
        found.forEach((partition, snapshot) -> {
            long position = snapshot.position(group);
            if (partition.topic().equals(topic)
                    && position > snapshot.startOffset()
                    && committed.stream().noneMatch(unit -> unit.offsets.getOrDefault(partition, -1L) == position)) {
                faults.add(
                        group + " resumes " + partition + " at " + position + ", which no transaction has committed");
            }
        });
    }
}
