package io.kagami.mirror.move;

import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;

/**
 * Finds the transactional producers that commit the offsets of a group, as those of an exactly-once application do. Only the source's offsets topic has
 * that. Kafka tells when each producer last wrote to a partition, so little of it is read.
 */
final class CommittingProducers {
    /** An application commits its offsets just before its transaction, and Kafka lets that last 15 minutes. */
    private static final List<Long> LOOK_BACK_MS = List.of(2_000L, 60_000L, 900_000L);

    private static final int FETCH_BYTES = 1 << 20;
    private static final int INFLATED_BYTES_MAX = 64 << 20;

    private final Side source;
    private final InternalRecords records;
    private final Map<String, Set<Long>> byGroup = new TreeMap<>();

    /** The producers that were found in the partition that is being read. */
    private final Set<Long> found = new HashSet<>();

    private boolean unreadable;

    CommittingProducers(Side source, InternalRecords records) {
        this.source = source;
        this.records = records;
    }

    /** By group, the IDs of its producers. Empty if the source does not let the move read the topic. */
    Optional<Map<String, Set<Long>>> read(Set<Long> producers) {
        ClusterMetadata metadata = source.existing(List.of(InternalRecords.OFFSETS_TOPIC));
        Map<TopicPartition, List<ProducerState>> states = new SourceProducers(source).describe(metadata);
        unreadable =
                states.isEmpty() || states.size() < Offsets.leaders(metadata).size();
        states.forEach((partition, writers) -> {
            found.clear();
            for (ProducerState writer : writers) {
                for (long lookBackMs : LOOK_BACK_MS) {
                    if (producers.contains(writer.producerId())
                            && !found.contains(writer.producerId())
                            && !unreadable) {
                        scan(metadata, partition, writer, lookBackMs);
                    }
                }
            }
        });
        return unreadable ? Optional.empty() : Optional.of(byGroup);
    }

    private void scan(ClusterMetadata metadata, TopicPartition partition, ProducerState writer, long lookBackMs) {
        OffsetQuery since = OffsetQuery.committed(Math.max(0, writer.lastTimestamp() - lookBackMs));
        AtomicLong next = new AtomicLong(
                source.offsets(metadata, Set.of(partition), since).get(partition));
        SampleReader reader = new SampleReader(source.wire(), metadata);
        while (next.get() >= 0 && !found.contains(writer.producerId())) {
            reader.read(Map.of(partition, next.getAndSet(-1)), FETCH_BYTES, (same, data) -> {
                unreadable |= data.errorCode() != 0;
                for (BatchView batch : RecordBatches.of(RecordBatches.bytes(data.records()))) {
                    take(batch);
                    next.set(batch.maxTimestamp() <= writer.lastTimestamp() ? batch.lastOffset() + 1 : -1);
                }
                return true;
            });
        }
    }

    private void take(BatchView batch) {
        if (batch.transactional() && !batch.control()) {
            batch.forEach(
                    INFLATED_BYTES_MAX,
                    record -> records.offset(record.key(), null).ifPresent(offset -> {
                        found.add(batch.producerId());
                        byGroup.computeIfAbsent(offset.group(), any -> new HashSet<>())
                                .add(batch.producerId());
                    }));
        }
    }
}
