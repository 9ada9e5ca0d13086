package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import io.kagami.it.twin.Verdict.Kind;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A consumer without a group, which no command can see, and which runs until it is closed. It may get records again, but none that nobody wrote. */
final class Bystander implements Probe, AutoCloseable {
    private final Survey original;
    private final Map<TopicPartition, Integer> invented = new HashMap<>();
    private final FutureTask<Void> reading = new FutureTask<>(this::read, null);
    private volatile boolean closed;

    Bystander(Survey original) {
        this.original = original;
        new Thread(reading, "bystander").start();
    }

    private void read() {
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                original.site().bootstrap(), Map.of("isolation.level", "read_committed", "max.poll.records", 10_000))) {
            consumer.assign(original.logs().keySet());
            while (!closed) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
                    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                    if (!Log.Entry.of(record)
                            .equals(original.logs().get(partition).records().get(record.offset()))) {
                        invented.merge(partition, 1, Integer::sum);
                    }
                }
            }
        }
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        invented.forEach((partition, records) ->
                verdict.differs(Kind.BYSTANDER, partition, records + " records that nobody wrote"));
    }

    @Override
    public void close() {
        closed = true;
        Fill.get(reading);
    }
}
