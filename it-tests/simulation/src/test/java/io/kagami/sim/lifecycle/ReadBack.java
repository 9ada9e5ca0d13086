package io.kagami.sim.lifecycle;

import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads a topic as new consumers do, at both isolation levels, and compares that with what the producers were told. The topic must be at rest. */
final class ReadBack {
    private static final int FETCH_BYTES = 1 << 20;

    private final LifecycleWorld world;
    private final History history;
    private final Applications reader;

    ReadBack(LifecycleWorld world, History history) {
        this.world = world;
        this.history = history;
        this.reader = new Applications(world.simulated);
    }

    private record Read(List<RecordBatch> uncommitted, NavigableMap<Long, String> committed) {}

    /** Returns the highest producer ID of the source's own producers that the topic has, or -1. */
    long check(String topic) {
        long highestId = -1;
        for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
            Read read = reader.client.retry(LifecycleWorld.PATIENCE_MS, () -> read(partition));
            checkUncommitted(partition, read.uncommitted());
            checkIsolation(partition, read);
            checkAcknowledged(partition, read.committed());
            for (RecordBatch batch : read.uncommitted()) {
                Write write = batch.isControlBatch()
                        ? null
                        : history.write(Write.nameOf(batch.iterator().next()));
                highestId = write != null && write.direct ? Math.max(highestId, batch.producerId()) : highestId;
            }
        }
        return highestId;
    }

    private Read read(TopicPartition partition) {
        long start = reader.records.offset(partition, Records.EARLIEST, IsolationLevel.READ_UNCOMMITTED);
        long end = reader.records.offset(partition, Records.LATEST, IsolationLevel.READ_UNCOMMITTED);
        List<RecordBatch> batches = new ArrayList<>();
        for (long next = start;
                next < end;
                next = batches.get(batches.size() - 1).nextOffset()) {
            List<RecordBatch> fetched = reader.records
                    .fetch(partition, next, IsolationLevel.READ_UNCOMMITTED, FETCH_BYTES)
                    .batches();
            if (fetched.isEmpty()) {
                throw new RequestFailed(Errors.OFFSET_NOT_AVAILABLE, partition + " has nothing at " + next);
            }
            batches.addAll(fetched);
        }
        end = batches.isEmpty() ? end : batches.get(batches.size() - 1).nextOffset();
        return new Read(batches, LifecycleWorld.names(reader.records.consume(partition, start, end)));
    }

    private void checkUncommitted(TopicPartition partition, List<RecordBatch> batches) {
        Map<Long, String> all = LifecycleWorld.names(batches.stream()
                .filter(batch -> !batch.isControlBatch())
                .map(batch -> batch.iterator().next())
                .toList());
        history.transactional(partition)
                .forEach((offset, name) -> world.require(
                        name.equals(all.get(offset)),
                        Invariant.DURABILITY,
                        () -> "A read_uncommitted consumer lacks " + history.write(name) + " at " + offset));
    }

    private void checkIsolation(TopicPartition partition, Read read) {
        Map<Long, String> marked = LifecycleWorld.names(ReadCommitted.visible(read.uncommitted()));
        world.require(
                marked.equals(read.committed()),
                Invariant.ISOLATION,
                () -> partition + " shows " + read.committed() + ", but its markers commit " + marked);
        Set<String> seen = new HashSet<>();
        read.committed().forEach((offset, name) -> {
            Write write = history.write(name);
            world.require(
                    write != null && write.partition.equals(partition) && write.committable,
                    Invariant.ISOLATION,
                    () -> partition + " shows " + write + " at " + offset + ", which nobody has committed");
            world.require(
                    seen.add(name) || write.kind == Write.Kind.PLAIN,
                    Invariant.EXACTLY_ONCE,
                    () -> partition + " repeats " + write + " at " + offset);
        });
    }

    private void checkAcknowledged(TopicPartition partition, Map<Long, String> visible) {
        Role role = world.role(partition.topic());
        Map<Long, String> onSource = world.visibleOnSource(partition);
        world.require(
                role == Role.WRITABLE || visible.equals(onSource),
                role == Role.PUSHED ? Invariant.IDENTICAL_PUSH : Invariant.IDENTICAL_BATCHES,
                () -> partition + " is " + role + " and shows " + visible + ", but the source shows " + onSource);
        history.acknowledged(partition)
                .filter(write -> !write.name.equals(visible.get(write.offset)))
                .forEach(write -> world.require(
                        history.isAbortedByStop(write)
                                || (write.name.equals(onSource.get(write.offset))
                                        ? history.isLeftBehind(write)
                                        : history.isSalvaged(write)),
                        Invariant.DURABILITY,
                        () -> write + " is lost in the role " + role
                                + ", and neither a receipt nor the ledger names it: " + world.mirror.ledger()));
    }
}
