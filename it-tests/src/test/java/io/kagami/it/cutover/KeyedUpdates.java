package io.kagami.it.cutover;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Keeps writing to a compacted topic. An offset determines its record, so the right table is known for any end offset. */
final class KeyedUpdates implements AutoCloseable {
    private static final int BURST = 10;
    private static final int HOT_KEYS = 7;
    private static final int DELETED_AFTER = 20 * BURST + 1;

    private final String topic;
    private final KafkaProducer<byte[], byte[]> producer;
    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
    private long next;

    KeyedUpdates(String bootstrap, String topic) {
        this.topic = topic;
        Map<String, String> configs =
                Map.of("cleanup.policy", "compact", "segment.ms", "3000", "min.cleanable.dirty.ratio", "0.01");
        Fill.create(bootstrap, List.of(new NewTopic(topic, 1, (short) 3).configs(configs)));
        producer = Fill.producer(bootstrap, Map.of());
        var unused = writer.scheduleWithFixedDelay(this::writeBurst, 0, 500, TimeUnit.MILLISECONDS);
    }

    private void writeBurst() {
        LongStream.range(next, next + BURST)
                .mapToObj(offset -> producer.send(new ProducerRecord<>(topic, Fill.bytes(key(offset)), value(offset))))
                .toList()
                .forEach(Fill::get);
        next += BURST;
    }

    /** The first key of each burst is never overwritten, and every third of those is deleted later. */
    private static String key(long offset) {
        if (isTombstone(offset)) {
            return "once-" + (offset - DELETED_AFTER);
        }
        return offset % BURST == 0 ? "once-" + offset : "hot-" + offset % HOT_KEYS;
    }

    private static byte[] value(long offset) {
        return isTombstone(offset) ? null : Fill.bytes(Long.toString(offset));
    }

    private static boolean isTombstone(long offset) {
        return offset % (3 * BURST) == 1;
    }

    /** The records must be at their offsets, and make up the table of their last offset. */
    static void assertTable(List<ConsumerRecord<byte[], byte[]>> records) {
        assertThat(records).isNotEmpty().allSatisfy(record -> {
            assertThat(record.key()).asString(UTF_8).isEqualTo(key(record.offset()));
            assertThat(record.value()).isEqualTo(value(record.offset()));
        });
        assertThat(table(records.stream().mapToLong(ConsumerRecord::offset)))
                .isEqualTo(table(LongStream.rangeClosed(
                        0, records.get(records.size() - 1).offset())));
    }

    private static Map<String, Long> table(LongStream offsets) {
        Map<String, Long> table = new HashMap<>();
        offsets.forEach(offset -> table.put(key(offset), offset));
        table.values().removeIf(KeyedUpdates::isTombstone);
        return table;
    }

    @Override
    public void close() {
        writer.shutdownNow();
        producer.close(Duration.ZERO);
    }
}
