package io.kagami.sim.forward;

import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Compares what the producers were told with the logs of both clusters. */
final class ForwardAudit {
    /** The documented time for which a drain waits for a write with an unknown outcome. */
    private static final long FENCE_MS = 10_000;

    private final TargetWorld world;
    private final List<Producer> producers;
    private final Map<SourceLog.Batch, Long> landedAtMs = new HashMap<>();

    ForwardAudit(TargetWorld world, List<Producer> producers) {
        this.world = world;
        this.producers = producers;
    }

    void noteLandings() {
        for (SourceLog log : world.source.logs(TOPIC)) {
            for (SourceLog.Batch batch : log.history.descendingMap().values()) {
                if (landedAtMs.putIfAbsent(batch, world.mirror.nowMs()) != null) {
                    break;
                }
            }
        }
    }

    /** For a fault that can delay a write which has passed its node's last check. */
    void onLongDelay() {
        producers.stream()
                .flatMap(Producer::unacknowledged)
                .forEach(write -> write.delayedAtMs = Math.min(write.delayedAtMs, world.mirror.nowMs()));
    }

    /** All writes must be acknowledged, and all replicas in sync. */
    void checkReplicas() {
        world.mirror.auditor.audit();
        TopicImage topic = world.mirror.topic(TOPIC);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (int node : topic.partition(partition).replicas()) {
                check(partition, world.mirror.auditor.log(node, topic, partition));
            }
        }
    }

    private void check(int partition, ReplicaLog log) {
        Map<String, List<Long>> offsets = new HashMap<>();
        log.batches().forEach((offset, batch) -> offsets.computeIfAbsent(
                        Write.nameOf(batch.header()), name -> new ArrayList<>())
                .add(offset));
        for (Producer producer : producers) {
            long previous = -1;
            for (Write write : producer.writes) {
                if (write.partition != partition) {
                    continue;
                }
                List<Long> found = offsets.getOrDefault(write.name, List.of());
                Supplier<String> where = () -> write + " was acknowledged at " + write.offset + " after "
                        + write.attempts + " attempts, and is at " + found;
                Violation.require(
                        found.contains(write.offset)
                                && Write.contents(
                                                log.batches().get(write.offset).records())
                                        .equals(Write.contents(write.records)),
                        Invariant.DURABILITY,
                        where);
                boolean idempotent = producer.kind != Producer.Kind.NOT_IDEMPOTENT;
                Violation.require(found.size() <= (idempotent ? 1 : write.attempts), Invariant.EXACTLY_ONCE, where);
                Violation.require(
                        !idempotent || write.offset > previous,
                        Invariant.EXACTLY_ONCE,
                        () -> where.get() + ", before its predecessor");
                previous = write.offset;
            }
        }
    }

    /** Returns the number of batches that outlasted the fence and are only on the source. */
    int checkSourceEnds(Receipt receipt) {
        noteLandings();
        int late = 0;
        for (Receipt.PartitionReceipt row : receipt.partitions()) {
            for (SourceLog.Batch batch : world.log(row.partition())
                    .history
                    .tailMap(row.lastMirroredOffset())
                    .values()) {
                String name = Write.nameOf(batch.decode());
                Violation.require(
                        producers.stream()
                                .flatMap(producer -> producer.writes.stream())
                                .anyMatch(write -> write.name.equals(name)
                                        && landedAtMs.get(batch) - FENCE_MS > write.delayedAtMs),
                        Invariant.CLEAN_SWITCH,
                        () -> "Partition " + row.partition() + " was drained at " + row.lastMirroredOffset()
                                + ", but the source got " + name + " as " + batch + " at " + landedAtMs.get(batch)
                                + " ms");
                late++;
            }
        }
        return late;
    }
}
