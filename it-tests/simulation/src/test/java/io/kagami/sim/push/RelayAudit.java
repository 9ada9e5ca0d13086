package io.kagami.sim.push;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Compares the new cluster with what the old one has had. It reads neither Kagami's logs nor its reports. */
final class RelayAudit {
    /** The partitions for which a failure has a reason. */
    final Set<Integer> mayFail = new TreeSet<>();

    private final RelayWorld world;
    private final boolean compacted;

    /** By partition, the source's batches as they were before any compaction. */
    private final Map<Integer, NavigableMap<Long, RecordBatch>> written = new HashMap<>();

    RelayAudit(RelayWorld world, boolean compacted) {
        this.world = world;
        this.compacted = compacted;
        world.mirror.auditor.always(this::checkBounds);
    }

    /** Must precede each compaction of the source. */
    NavigableMap<Long, RecordBatch> remember(int partition) {
        NavigableMap<Long, RecordBatch> batches = written.computeIfAbsent(partition, key -> new TreeMap<>());
        world.log(partition).history.forEach((base, batch) -> batches.computeIfAbsent(base, key -> batch.decode()));
        return batches;
    }

    void onSourceLoss(int partition, long offset) {
        remember(partition).tailMap(offset).clear();
        mayFail.add(partition);
    }

    private void checkBounds() {
        TopicImage topic = world.mirror.topic(TOPIC);
        for (int number = 0; world.nextTarget.find(TOPIC, number) != null; number++) {
            SourceLog copy = world.next.log(TOPIC, number);
            SourceLog log = world.log(number);
            String name = "The target's partition " + number;
            require(
                    copy.start <= log.start,
                    () -> name + " starts at " + copy.start + ", and the source's at " + log.start);
            long stable = Math.max(log.start, Math.min(log.end, log.firstUnstable));
            require(
                    copy.end <= stable
                            || mayFail.contains(number)
                            || !topic.role().isMirroredBy(MirrorWorld.MIRROR),
                    () -> name + " ends at " + copy.end + ", but a failover may keep only the offsets below " + stable);
        }
    }

    /**
     * The first offset of the target at which a {@code read_committed} consumer gets the wrong thing.
     *
     * @param mirroredEnd the source's batches from here on do not count, so a transaction that ends there is aborted
     */
    Optional<String> difference(int partition, long mirroredEnd) {
        SourceLog copy = world.next.log(TOPIC, partition);
        NavigableMap<Long, SimpleRecord> expected =
                PushAudit.visible(remember(partition).headMap(mirroredEnd).values());
        Map<Long, SimpleRecord> actual = RelayWorld.visible(copy);
        TreeSet<Long> offsets = new TreeSet<>(expected.subMap(Math.min(world.log(partition).start, copy.end), copy.end)
                .keySet());
        offsets.addAll(actual.keySet());
        return offsets.stream()
                .filter(offset -> actual.containsKey(offset)
                        ? !actual.get(offset).equals(expected.get(offset))
                        : !isSuperseded(expected, offset))
                .findFirst()
                .map(offset -> "Partition " + partition + " has " + expected.get(offset) + " at offset " + offset
                        + ", but the target has " + actual.get(offset));
    }

    private boolean isSuperseded(NavigableMap<Long, SimpleRecord> records, long offset) {
        return compacted
                && records.tailMap(offset, false).values().stream()
                        .anyMatch(later ->
                                Objects.equals(later.key(), records.get(offset).key()));
    }

    void requireIdentical(int partition, long mirroredEnd) {
        Optional<String> difference = difference(partition, mirroredEnd);
        require(difference.isEmpty(), difference::get);
    }

    private void require(boolean holds, Supplier<String> otherwise) {
        world.mirror.auditor.require(holds, Invariant.IDENTICAL_PUSH, otherwise);
    }
}
