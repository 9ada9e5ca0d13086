package io.kagami.cli.demo;

import io.kagami.cli.view.Numbers;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * What a {@code read_committed} consumer sees in one partition. Transactions are resolved from their markers, so this shares no logic with the push or its verification.
 *
 * @param digest of the offsets, timestamps, keys, values and headers
 */
record VisibleRecords(long count, long endOffset, String digest) {
    private static final int INFLATED_BYTES_MAX = 16 * 1024 * 1024;

    /** Reads each partition from the given offset to its end. */
    static Map<TopicPartition, VisibleRecords> read(Wire cluster, Map<TopicPartition, Long> from) {
        ClusterMetadata metadata = cluster.metadata(
                from.keySet().stream().map(TopicPartition::topic).distinct().toList());
        Map<TopicPartition, Long> ends = new Offsets(cluster).ends(metadata);
        Map<TopicPartition, VisibleRecords> visible = new HashMap<>();
        from.forEach((partition, offset) -> {
            long end = end(cluster, ends, partition);
            int leader = metadata.topics().get(partition.topic()).partitions().stream()
                    .filter(each -> each.partition() == partition.partition())
                    .findAny()
                    .orElseThrow()
                    .leader();
            RawLog log = new RawLog(cluster, leader, partition.topic(), partition.partition(), offset);
            visible.put(partition, of(log::next, offset, end));
        });
        return visible;
    }

    static Map<TopicPartition, VisibleRecords> readAll(Wire cluster, List<String> topics) {
        return read(cluster, new Offsets(cluster).starts(cluster.metadata(topics)));
    }

    static String total(Map<TopicPartition, VisibleRecords> records) {
        return Numbers.count(
                records.values().stream().mapToLong(VisibleRecords::count).sum());
    }

    static void requireEqual(Map<TopicPartition, VisibleRecords> expected, Map<TopicPartition, VisibleRecords> found) {
        Stream.concat(expected.keySet().stream(), found.keySet().stream())
                .filter(partition -> !Objects.equals(expected.get(partition), found.get(partition)))
                .findFirst()
                .ifPresent(partition -> {
                    throw new DemoFailed("The clusters differ in " + partition + ": expected " + expected.get(partition)
                            + ", but found " + found.get(partition));
                });
    }

    /** The visible values of a topic whose logs start at offset 0, as text. */
    static List<String> values(Wire cluster, String topic) {
        ClusterMetadata metadata = cluster.metadata(List.of(topic));
        Map<TopicPartition, Long> ends = new Offsets(cluster).ends(metadata);
        List<String> values = new ArrayList<>();
        metadata.topics().get(topic).partitions().forEach(each -> {
            RawLog log = new RawLog(cluster, each.leader(), topic, each.partition(), 0);
            long end = end(cluster, ends, new TopicPartition(topic, each.partition()));
            values.addAll(values(log, 0, end));
        });
        return values;
    }

    /** The visible values between two batch boundaries, as text. */
    static List<String> values(RawLog log, long fromOffset, long endOffset) {
        return committed(log::next, fromOffset, endOffset).stream()
                .flatMap(batch -> batch.records(INFLATED_BYTES_MAX).stream())
                .map(record -> StandardCharsets.UTF_8.decode(record.value()).toString())
                .toList();
    }

    private static long end(Wire cluster, Map<TopicPartition, Long> ends, TopicPartition partition) {
        if (!ends.containsKey(partition)) {
            throw new DemoFailed("Cannot find the end offset of " + partition + " at " + cluster.address());
        }
        return ends.get(partition);
    }

    /** @param log returns one batch after the other, and null at the end */
    static VisibleRecords of(Supplier<ByteBuffer> log, long fromOffset, long endOffset) {
        MessageDigest digest = sha256();
        long count = 0;
        for (BatchView batch : committed(log, fromOffset, endOffset)) {
            for (RecordView record : batch.records(INFLATED_BYTES_MAX)) {
                if (record.offset() >= fromOffset) {
                    add(digest, record);
                    count++;
                }
            }
        }
        return new VisibleRecords(count, endOffset, HexFormat.of().formatHex(digest.digest()));
    }

    private static List<BatchView> committed(Supplier<ByteBuffer> log, long fromOffset, long endOffset) {
        List<BatchView> committed = new ArrayList<>();
        Map<Long, List<BatchView>> open = new HashMap<>();
        long next = fromOffset;
        while (next < endOffset) {
            ByteBuffer bytes = log.get();
            if (bytes == null) {
                throw new DemoFailed("A log ends at offset " + next + " instead of " + endOffset);
            }
            BatchView batch = RecordBatches.of(bytes).get(0);
            if (batch.control()) {
                List<BatchView> ended = open.remove(batch.producerId());
                if (ended != null && batch.records(INFLATED_BYTES_MAX).get(0).controlType() == RecordView.COMMIT) {
                    committed.addAll(ended);
                }
            } else if (batch.transactional()) {
                open.computeIfAbsent(batch.producerId(), id -> new ArrayList<>())
                        .add(batch);
            } else {
                committed.add(batch);
            }
            next = batch.lastOffset() + 1;
        }
        committed.sort(Comparator.comparingLong(BatchView::baseOffset));
        return committed;
    }

    private static void add(MessageDigest digest, RecordView record) {
        digest.update(ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(record.offset())
                .putLong(record.timestamp())
                .putLong(record.headers().size())
                .array());
        add(digest, record.key());
        add(digest, record.value());
        for (RecordHeader header : record.headers()) {
            add(digest, StandardCharsets.UTF_8.encode(header.key()));
            add(digest, header.value());
        }
    }

    private static void add(MessageDigest digest, ByteBuffer field) {
        digest.update(ByteBuffer.allocate(Integer.BYTES)
                .putInt(field == null ? -1 : field.remaining())
                .array());
        if (field != null) {
            digest.update(field.duplicate());
        }
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
