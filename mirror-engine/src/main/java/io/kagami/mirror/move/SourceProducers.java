package io.kagami.mirror.move;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.move.MoveStatus.Writer;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.use.LogTail;
import io.kagami.protocol.use.WriteHistory;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.protocol.ApiKeys;

/** Finds out who has written to the source's topics. Kafka describes only idempotent producers, from 2.8 on, and their transactional IDs from 3.0 on. */
record SourceProducers(Side source) {
    private static final int LAST_BATCH_BYTES = 32 << 10;

    /** It omits the partitions that the source does not describe. */
    Map<TopicPartition, List<ProducerState>> describe(ClusterMetadata metadata) {
        Map<TopicPartition, List<ProducerState>> described = new HashMap<>();
        if (source.supports(ApiKeys.DESCRIBE_PRODUCERS)) {
            source.wire()
                    .callLeaders(Offsets.leaders(metadata), LogCalls::producers)
                    .forEach((partition, result) -> {
                        if (result.ok()) {
                            described.put(partition, result.value());
                        }
                    });
        }
        return described;
    }

    /** By producer ID. */
    LongFunction<String> names() {
        Map<Long, String> ids = new HashMap<>();
        if (source.supports(ApiKeys.LIST_TRANSACTIONS)) {
            source.metadata(List.of())
                    .nodes()
                    .keySet()
                    .forEach(broker -> ids.putAll(source.wire().call(broker, LogCalls.transactionalIds())));
        }
        return id -> ids.getOrDefault(id, "producer ID " + id);
    }

    /**
     * By topic, the latest first. Of the producers without an ID, it sees only one that has written a partition's last batch.
     *
     * @param ends the high watermarks
     */
    Map<String, List<Writer>> writers(ClusterMetadata metadata, Map<TopicPartition, Long> ends) {
        LongFunction<String> names = names();
        Map<String, Map<Optional<String>, Long>> lastMs = new HashMap<>();
        BiConsumer<TopicPartition, Writer> add =
                (partition, writer) -> lastMs.computeIfAbsent(partition.topic(), any -> new HashMap<>())
                        .merge(Optional.ofNullable(writer.name()), writer.lastWriteMs(), Math::max);
        Map<TopicPartition, List<ProducerState>> described = describe(metadata);
        described.forEach((partition, states) -> states.forEach(
                state -> add.accept(partition, new Writer(names.apply(state.producerId()), state.lastTimestamp()))));
        Map<TopicPartition, Long> lastOffsets = new HashMap<>(ends);
        lastOffsets.values().removeIf(end -> end == 0);
        lastOffsets.replaceAll((partition, end) -> end - 1);
        new SampleReader(source.wire(), metadata).read(lastOffsets, LAST_BATCH_BYTES, (partition, data) -> {
            List<BatchView> batches = RecordBatches.of(RecordBatches.bytes(data.records()));
            batches.stream()
                    .filter(batch -> batch.producerId() < 0 || !described.containsKey(partition))
                    .forEach(batch -> add.accept(
                            partition,
                            new Writer(
                                    batch.producerId() < 0 ? null : names.apply(batch.producerId()),
                                    batch.maxTimestamp())));
            return data.errorCode() != 0 || !batches.isEmpty();
        });
        Map<String, List<Writer>> writers = new HashMap<>();
        lastMs.forEach((topic, byName) -> writers.put(
                topic,
                byName.entrySet().stream()
                        .map(each -> new Writer(each.getKey().orElse(null), each.getValue()))
                        .sorted(Comparator.comparingLong(Writer::lastWriteMs).reversed())
                        .toList()));
        return writers;
    }

    /**
     * It omits the topics that cannot be read now.
     *
     * @param ends of all their partitions, none of which has an open transaction
     */
    Map<String, WriteHistory> histories(ClusterMetadata metadata, Map<TopicPartition, Long> ends) {
        long wallMs = Pauses.wallMs();
        Map<String, WriteHistory> histories = new HashMap<>();
        metadata.topics().keySet().forEach(name -> histories.put(name, new WriteHistory(wallMs)));
        Offsets offsets = new Offsets(source.wire());
        // A cluster that cannot search by time is read from its end.
        Map<TopicPartition, Long> starts = offsets.starts(metadata);
        starts.putAll(offsets.list(metadata, OffsetQuery.committed(WriteHistory.horizonMs(wallMs))));
        starts.values().removeIf(start -> start < 0);
        Map<TopicPartition, LogTail> tails = new HashMap<>();
        starts.forEach((partition, start) -> tails.put(
                partition,
                new LogTail(
                        histories.get(partition.topic()),
                        partition.partition(),
                        start,
                        ends.get(partition),
                        starts.size())));
        describe(metadata)
                .forEach((partition, states) ->
                        histories.get(partition.topic()).onProducers(partition.partition(), states));
        SampleReader reader = new SampleReader(source.wire(), metadata);
        for (tails.values().removeIf(LogTail::isComplete);
                !tails.isEmpty();
                tails.values().removeIf(LogTail::isComplete)) {
            Map<TopicPartition, Long> next = new HashMap<>();
            tails.forEach((partition, tail) -> next.put(partition, tail.next()));
            reader.read(next, tails.values().iterator().next().fetchBytes(), (partition, data) -> {
                        if (data.errorCode() != 0) {
                            histories.remove(partition.topic());
                            return true;
                        }
                        List<BatchView> batches = RecordBatches.of(RecordBatches.bytes(data.records()));
                        if (!batches.isEmpty()) {
                            tails.get(partition).add(batches);
                        }
                        return !batches.isEmpty();
                    })
                    .forEach(unserved -> tails.get(unserved).add(List.of()));
            tails.keySet().removeIf(partition -> !histories.containsKey(partition.topic()));
        }
        return histories;
    }
}
