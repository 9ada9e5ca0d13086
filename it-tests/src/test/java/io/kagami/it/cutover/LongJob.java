package io.kagami.it.cutover;

import static io.kagami.it.cutover.MigrationHistory.PATIENCE;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import io.kagami.it.support.security.ClientProperties;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Copies one partition exactly once, with a transaction that is always open, as a job with a long checkpoint interval does. */
final class LongJob implements AutoCloseable {
    private static final Duration TRANSACTION = Duration.ofSeconds(60);

    private final TopicPartition input;
    private final String output;
    private final KafkaProducer<byte[], byte[]> producer;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private long beganNanos;

    /** The output's name is also the group ID and the transactional ID. */
    LongJob(ClientProperties client, String input, String output) {
        this.input = new TopicPartition(input, 0);
        this.output = output;
        producer = Fill.producer(
                client.address(),
                client.with("transactional.id", output)
                        .with("transaction.timeout.ms", "600000")
                        .configs());
        consumer = Reading.consumer(
                client.address(),
                client.with("group.id", output)
                        .with("isolation.level", "read_committed")
                        .configs());
        producer.initTransactions();
        consumer.assign(List.of(this.input));
        begin();
    }

    private void begin() {
        producer.beginTransaction();
        beganNanos = System.nanoTime();
    }

    /** Its offsets are pending for the whole transaction too. */
    void step() {
        consumer.poll(Duration.ofMillis(100))
                .forEach(record -> producer.send(new ProducerRecord<>(output, record.value())));
        producer.sendOffsetsToTransaction(
                Map.of(input, new OffsetAndMetadata(consumer.position(input))), consumer.groupMetadata());
        if (System.nanoTime() - beganNanos >= TRANSACTION.toNanos()) {
            producer.commitTransaction();
            begin();
        }
    }

    /** Copies the rest of the input, and commits. */
    void finish() {
        long end = consumer.endOffsets(List.of(input)).get(input);
        Eventually.within(PATIENCE).pollInSameThread().until(() -> {
            step();
            return consumer.position(input) >= end;
        });
        producer.commitTransaction();
    }

    /** Leaves the transaction open. */
    @Override
    public void close() {
        producer.close(Duration.ZERO);
        consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
}
