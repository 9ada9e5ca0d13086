package io.kagami.it.support.security;

import io.kagami.it.support.Fill;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Kafka's Java clients with the settings of a secured user. */
public final class SecuredClients {
    public static final Duration SOON = Duration.ofSeconds(60);

    private SecuredClients() {}

    public static KafkaProducer<byte[], byte[]> producer(ClientProperties client) {
        return Fill.producer(client.address(), client.configs());
    }

    public static KafkaConsumer<byte[], byte[]> consumer(ClientProperties client) {
        return new KafkaConsumer<>(
                client.with("auto.offset.reset", "earliest")
                        .with("isolation.level", "read_committed")
                        .with("fetch.max.wait.ms", "50")
                        .configs(),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    public static void write(ClientProperties client, String topic, byte[] value) {
        KafkaProducer<byte[], byte[]> producer = producer(client);
        try {
            boolean transactional = client.values().containsKey("transactional.id");
            if (transactional) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            Fill.get(producer.send(new ProducerRecord<>(topic, value)));
            if (transactional) {
                producer.commitTransaction();
            }
        } finally {
            // After a denied write, a graceful close would wait for the request timeout.
            producer.close(Duration.ZERO);
        }
    }

    /** Joins the group and returns the first value, without committing. */
    public static byte[] read(ClientProperties client, String group, String topic) {
        try (KafkaConsumer<byte[], byte[]> consumer =
                consumer(client.with("group.id", group).with("enable.auto.commit", "false"))) {
            consumer.subscribe(List.of(topic));
            return poll(consumer).iterator().next().value();
        }
    }

    public static ConsumerRecords<byte[], byte[]> poll(KafkaConsumer<byte[], byte[]> consumer) {
        long deadline = System.nanoTime() + SOON.toNanos();
        while (System.nanoTime() < deadline) {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
            if (!records.isEmpty()) {
                return records;
            }
        }
        throw new AssertionError("no record within " + SOON);
    }

    /** Returns "ok", or the class of the authentication or authorization error. */
    public static String outcome(Runnable action) {
        try {
            action.run();
            return "ok";
        } catch (RuntimeException | AssertionError e) {
            for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                if (cause instanceof AuthenticationException || cause instanceof AuthorizationException) {
                    return cause.getClass().getSimpleName();
                }
            }
            throw e;
        }
    }
}
