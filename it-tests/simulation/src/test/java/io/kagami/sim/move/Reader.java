package io.kagami.sim.move;

import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A group that only reads. It runs on the old cluster, stops, and continues on the new one, where it must get exactly what it would have got on the old. */
final class Reader {
    final String group;
    final String topic;

    private final MoveWorld world;
    private final SplittableRandom random;

    /** Null while it is stopped. */
    private Source cluster;

    /** The cluster on which a command has last told it to run. */
    private Source home;

    /** By partition, the offset of the next record that it has to process. */
    private final Map<Integer, Long> positions = new TreeMap<>();

    /** By partition, the offsets that a forgotten instance has left on the other cluster since the last switch. */
    private final Map<Integer, Long> strayPositions = new TreeMap<>();

    /** By partition, the offsets and records that any of its instances has got. */
    private final Map<Integer, Set<Map.Entry<Long, SimpleRecord>>> processed = new TreeMap<>();

    boolean hasSwitched;

    /** How often it has advanced on the new cluster. */
    int received;

    /** Whether it also checks what it gets from a copy back. */
    boolean comparesOnOldCluster;

    Reader(MoveWorld world, String group, String topic) {
        this.world = world;
        this.group = group;
        this.topic = topic;
        this.home = world.old;
        this.random = world.simulated.scheduler().newRandom();
        world.audit.readers.put(group, this);
        IntStream.range(0, world.old.logs(topic).size()).forEach(partition -> commit(world.old, partition, 0));
    }

    boolean runsOn(Source other) {
        return cluster == other;
    }

    Source home() {
        return home;
    }

    boolean hasReceipt() {
        return home == world.next;
    }

    /** Starts it where it belongs, unless it runs. */
    void resume() {
        if (cluster == null) {
            start(home);
        }
    }

    /** A command has said that it can start on that cluster. */
    void onReceipt(Source to) {
        if (home != to) {
            require(cluster == null, () -> group + " has a receipt while it runs");
            positions.forEach((partition, position) -> {
                long found = MoveWorld.offset(to, group, topic, partition);
                // It must read again what only a forgotten producer's cluster has had.
                long least =
                        world.audit.partsAt(home, topic, partition) < Long.MAX_VALUE && to == world.audit.home(topic)
                                ? 0
                                : position;
                require(
                        (found >= least && found <= Math.max(position, world.old.log(topic, partition).start))
                                || Long.valueOf(found).equals(strayPositions.get(partition)),
                        () -> group + " would continue at " + found + " instead of " + position + " in partition "
                                + partition);
            });
        }
        if (home != to || !strayPositions.isEmpty()) {
            positions.replaceAll((partition, position) -> MoveWorld.offset(to, group, topic, partition));
        }
        if (home != to) {
            hasSwitched = true;
            strayPositions.clear();
        }
        home = to;
    }

    void start(Source on) {
        world.simulated.note("reader", group + " starts on " + on.clusterId);
        cluster = on;
        on.groups.active.add(group);
        on.groups.subscriptions.put(group, List.of(topic));
        repeat(on);
    }

    void stop() {
        if (cluster != null) {
            world.simulated.note("reader", group + " stops");
            cluster.groups.active.remove(group);
            cluster = null;
        }
    }

    private void repeat(Source on) {
        world.simulated.scheduler().after(random.nextInt(1, 1_000), () -> {
            if (cluster == on) {
                poll(on, random.nextInt(on.logs(topic).size()));
                repeat(on);
            }
        });
    }

    private void poll(Source on, int partition) {
        SourceLog log = on.log(topic, partition);
        long from = Math.max(0, MoveWorld.offset(on, group, topic, partition));
        long stable = Math.min(log.shown(), log.firstUnstable);
        require(from <= log.end, () -> group + " is beyond the end of " + topic + "-" + partition);
        if (from >= stable) {
            return;
        }
        long to = random.nextLong(from, stable + 1);
        received += on == world.next && to > from ? 1 : 0;
        // A forgotten producer can have written to the old cluster only.
        if (on == world.next
                ? !world.audit.moved.contains(topic)
                : comparesOnOldCluster && world.audit.moved.contains(topic)) {
            long common = Math.clamp(world.audit.partsAt(on, topic, partition), from, to);
            check(log, world.other(on).log(topic, partition), partition, from, common);
        }
        process(log, partition, from, to);
        commit(on, partition, to);
    }

    private void check(SourceLog copy, SourceLog original, int partition, long from, long to) {
        NavigableMap<Long, SimpleRecord> expected = MoveAudit.visible(original, from);
        NavigableMap<Long, SimpleRecord> got =
                MoveAudit.visible(copy, from).subMap(Math.min(to, Math.max(from, copy.start)), true, to, false);
        got.forEach((offset, record) -> require(
                offset < original.start || record.equals(expected.get(offset)),
                () -> group + " gets " + record + " at " + offset + " of " + topic + "-" + partition));
        require(
                got.keySet()
                        .containsAll(expected.subMap(Math.min(to, Math.max(from, original.start)), to)
                                .keySet()),
                () -> group + " skips records between " + from + " and " + to + " of " + topic + "-" + partition);
    }

    private void process(SourceLog log, int partition, long from, long to) {
        Set<Map.Entry<Long, SimpleRecord>> got = processed.computeIfAbsent(partition, any -> new HashSet<>());
        MoveAudit.visible(log, from).headMap(to).forEach((offset, record) -> got.add(Map.entry(offset, record)));
    }

    /** On the cluster of the topic's writers, it must have got every record below its offsets. */
    void checkProcessed() {
        for (int partition = 0; partition < home.logs(topic).size(); partition++) {
            SourceLog log = home.log(topic, partition);
            Set<Map.Entry<Long, SimpleRecord>> got = processed.getOrDefault(partition, Set.of());
            String where = topic + "-" + partition;
            long end = Math.max(log.start, MoveWorld.offset(home, group, topic, partition));
            require(end <= log.end, () -> group + " is beyond the end of " + where);
            MoveAudit.visible(log, log.start)
                    .headMap(end)
                    .forEach((offset, record) -> require(
                            got.contains(Map.entry(offset, record)),
                            () -> group + " has skipped " + offset + " of " + where));
        }
    }

    private void commit(Source on, int partition, long offset) {
        on.groups.commit(group, topic, partition, offset, -1);
        positions.put(partition, offset);
    }

    /** A forgotten instance, which uses {@code assign()}. */
    void commitOnOldCluster() {
        commitAstray(world.old, 0, 0, MoveWorld.offset(world.old, group, topic, 0) == 0 ? 1 : 0);
    }

    /** Such an instance reads a partition to its end. Returns whether it has got anything. */
    boolean readAstray(Source on) {
        int partition = random.nextInt(on.logs(topic).size());
        SourceLog log = on.log(topic, partition);
        long from = Math.max(0, MoveWorld.offset(on, group, topic, partition));
        long stable = Math.min(log.shown(), log.firstUnstable);
        if (from < stable) {
            world.simulated.note("FAULT", group + " reads " + partition + " up to " + stable + " on " + on.clusterId);
            commitAstray(on, partition, from, stable);
        }
        return from < stable;
    }

    private void commitAstray(Source on, int partition, long from, long to) {
        process(on.log(topic, partition), partition, from, to);
        on.groups.commit(group, topic, partition, to, -1);
        IntStream.range(0, on.logs(topic).size())
                .forEach(each -> strayPositions.put(each, MoveWorld.offset(on, group, topic, each)));
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.SAFE_SWITCH, otherwise);
    }
}
