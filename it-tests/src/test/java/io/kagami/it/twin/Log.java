package io.kagami.it.twin;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Reading;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * One partition as its consumers see it.
 *
 * @param end the last stable offset
 * @param records those of a {@code read_committed} consumer, by offset
 * @param markers the offsets of the control records, which some clients deliver
 * @param bytes of all batches
 */
record Log(long start, long end, NavigableMap<Long, Entry> records, List<Long> markers, long bytes) {
    /** A record without the type of its timestamp, which Kafka lets no client set. */
    record Entry(long timestamp, ByteBuffer key, ByteBuffer value, List<Header> headers) {
        static Entry of(ConsumerRecord<byte[], byte[]> record) {
            return new Entry(
                    record.timestamp(),
                    record.key() == null ? null : ByteBuffer.wrap(record.key()),
                    record.value() == null ? null : ByteBuffer.wrap(record.value()),
                    List.of(record.headers().toArray()));
        }
    }

    static Map<TopicPartition, Log> read(Site site, List<TopicPartition> partitions) {
        Map<TopicPartition, Long> starts = site.starts(partitions);
        Map<TopicPartition, Long> ends = site.stableEnds(partitions);
        Map<TopicPartition, NavigableMap<Long, Entry>> records = consume(site, Map.of(), ends);
        Map<TopicPartition, Log> logs = new HashMap<>();
        try (RawKafka raw = new RawKafka(site.bootstrap())) {
            for (TopicPartition partition : partitions) {
                long start = starts.get(partition);
                List<RecordBatch> batches = batches(raw, partition, start, ends.get(partition));
                logs.put(
                        partition,
                        new Log(
                                start,
                                ends.get(partition),
                                records.get(partition),
                                batches.stream()
                                        .filter(RecordBatch::isControlBatch)
                                        .map(RecordBatch::baseOffset)
                                        .toList(),
                                batches.stream()
                                        .mapToLong(RecordBatch::sizeInBytes)
                                        .sum()));
            }
        }
        return logs;
    }

    /** What a consumer gets up to these offsets: from its group's offsets if it has a group, and else from the start. */
    static Map<TopicPartition, NavigableMap<Long, Entry>> consume(
            Site site, Map<String, Object> settings, Map<TopicPartition, Long> ends) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putAll(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 50, "max.poll.records", 10_000));
        Map<TopicPartition, NavigableMap<Long, Entry>> records = new HashMap<>();
        ends.keySet().forEach(partition -> records.put(partition, new TreeMap<>()));
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(site.bootstrap(), all)) {
            consumer.assign(ends.keySet());
            Eventually.within(Site.PATIENCE)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .alias("reading up to " + ends)
                    .until(() -> {
                        consumer.poll(Duration.ofMillis(50))
                                .forEach(record -> records.get(new TopicPartition(record.topic(), record.partition()))
                                        .put(record.offset(), Entry.of(record)));
                        // A broker answers for one offloaded partition in each fetch, so the finished ones must give
                        // way.
                        consumer.pause(ends.keySet().stream()
                                .filter(partition -> consumer.position(partition) >= ends.get(partition))
                                .toList());
                        return consumer.paused().size() == ends.size();
                    });
        }
        return records;
    }

    private static List<RecordBatch> batches(RawKafka raw, TopicPartition partition, long start, long end) {
        InetSocketAddress leader = raw.leaders(partition.topic()).get(partition.partition());
        List<RecordBatch> batches = new ArrayList<>();
        for (long next = start; next < end; ) {
            int before = batches.size();
            MemoryRecords.readableRecords(raw.fetch(leader, partition.topic(), partition.partition(), next, 4 << 20))
                    .batches()
                    .forEach(batches::add);
            if (batches.size() == before) {
                throw new AssertionError(partition + " has no batch from offset " + next + " to its end " + end);
            }
            next = batches.get(batches.size() - 1).nextOffset();
        }
        return batches;
    }

    /** The same log with the markers of an earlier one, and with a marker at each later offset that has no record. */
    Log continuing(Log earlier) {
        Stream<Long> unused = LongStream.range(Math.max(start, earlier.end), end)
                .boxed()
                .filter(offset -> !records.containsKey(offset));
        List<Long> all = Stream.of(earlier.markers.stream(), markers.stream(), unused)
                .flatMap(offsets -> offsets)
                .filter(offset -> offset >= start)
                .distinct()
                .sorted()
                .toList();
        return new Log(start, end, records, all, bytes);
    }

    /** The offsets that have no record for a consumer. */
    long holes() {
        return end - start - records.size();
    }
}
