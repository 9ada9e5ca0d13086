package io.kagami.sim.move;

import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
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

    private boolean hasReceipt;

    /** By partition, the offset of the next record that it has to process. */
    private final Map<Integer, Long> positions = new TreeMap<>();

    /** The records that it has got on the new cluster. */
    int received;

    Reader(MoveWorld world, String group, String topic) {
        this.world = world;
        this.group = group;
        this.topic = topic;
        this.random = world.simulated.scheduler().newRandom();
        world.audit.readers.put(group, this);
        IntStream.range(0, world.old.logs(topic).size()).forEach(partition -> commit(world.old, partition, 0));
    }

    boolean runsOn(Source other) {
        return cluster == other;
    }

    boolean hasReceipt() {
        return hasReceipt;
    }

    /** A command has said that it can start on the new cluster. */
    void onReceipt() {
        if (!hasReceipt) {
            require(cluster == null, () -> group + " has a receipt while it runs");
            positions.forEach((partition, position) -> {
                long found = MoveWorld.offset(world.next, group, topic, partition);
                require(
                        found >= position && found <= Math.max(position, world.old.log(topic, partition).start),
                        () -> group + " would continue at " + found + " instead of " + position + " in partition "
                                + partition);
            });
        }
        hasReceipt = true;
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
        require(on == world.old || from <= log.end, () -> group + " is beyond the end of " + topic + "-" + partition);
        if (from >= stable) {
            return;
        }
        long to = random.nextLong(from, stable + 1);
        if (on == world.next) {
            check(log, partition, from, to);
        }
        commit(on, partition, to);
    }

    private void check(SourceLog copy, int partition, long from, long to) {
        SourceLog original = world.old.log(topic, partition);
        NavigableMap<Long, SimpleRecord> expected = MoveAudit.visible(original);
        NavigableMap<Long, SimpleRecord> got =
                MoveAudit.visible(copy).subMap(Math.min(to, Math.max(from, copy.start)), true, to, false);
        // From the finish on, the new cluster has records of its own.
        if (world.audit.moved.contains(topic)) {
            received += got.size();
            return;
        }
        got.forEach((offset, record) -> require(
                record.equals(expected.get(offset)),
                () -> group + " gets " + record + " at " + offset + " of " + topic + "-" + partition));
        require(
                got.keySet()
                        .containsAll(expected.subMap(Math.min(to, Math.max(from, original.start)), to)
                                .keySet()),
                () -> group + " skips records between " + from + " and " + to + " of " + topic + "-" + partition);
        received += got.size();
    }

    private void commit(Source on, int partition, long offset) {
        on.groups.commit(group, topic, partition, offset, -1);
        positions.put(partition, offset);
    }

    /** A forgotten instance, which uses {@code assign()}. */
    void commitOnOldCluster() {
        world.old.groups.commit(group, topic, 0, MoveWorld.offset(world.old, group, topic, 0) == 0 ? 1 : 0, -1);
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.SAFE_SWITCH, otherwise);
    }
}
