package io.kagami.it.clients;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Main class of a JVM of its own: what {@link StockClientsIT} asks of every client, done with whatever kafka-clients from 0.11 on is on the
 * class path. Knows the JDK and what all those versions have in common; the rest it calls by reflection.
 */
final class JavaClient {
    private static final int PARTITIONS = 3;
    private static final int PER_CODEC = 30;
    private static final long PATIENCE_SECONDS = 60;

    private final String bootstrap;
    private final String topic;
    private final Map<Integer, Integer> owned = new ConcurrentHashMap<>();
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean over = new AtomicBoolean();
    private final CyclicBarrier committed = new CyclicBarrier(PARTITIONS);

    private JavaClient(String bootstrap, String topic) {
        this.bootstrap = bootstrap;
        this.topic = topic;
    }

    /** Arguments: bootstrap servers, topic, codecs. */
    public static void main(String[] args) throws Exception {
        new JavaClient(args[0], args[1]).run(Arrays.asList(args).subList(2, args.length));
    }

    private void run(List<String> codecs) throws Exception {
        ExecutorService members = Executors.newFixedThreadPool(PARTITIONS);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (int member = 0; member < PARTITIONS; member++) {
                int id = member;
                running.add(members.submit(() -> member(id)));
            }
            await(
                    running,
                    () -> owned.size() == PARTITIONS && owned.values().stream().allMatch(count -> count == 1));
            produce(codecs);
            await(running, () -> seen.size() == PER_CODEC * codecs.size());
            over.set(true);
            for (Future<?> one : running) {
                one.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            }
        } finally {
            members.shutdownNow();
        }
        seek();
        transact();
    }

    private interface Condition {
        boolean holds();
    }

    private static void await(List<Future<?>> running, Condition condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!condition.holds()) {
            for (Future<?> one : running) {
                if (one.isDone()) {
                    one.get();
                }
            }
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("the group is not as far as it should be");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    private Map<String, Object> settings(String... more) {
        Map<String, Object> all = new HashMap<>();
        all.put("bootstrap.servers", bootstrap);
        for (int i = 0; i < more.length; i += 2) {
            all.put(more[i], more[i + 1]);
        }
        return all;
    }

    private KafkaConsumer<String, String> consumer(String... more) {
        Map<String, Object> all = settings(more);
        all.put("auto.offset.reset", "earliest");
        all.put("enable.auto.commit", "false");
        all.put("heartbeat.interval.ms", "200");
        return new KafkaConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    }

    private Object member(int id) throws Exception {
        try (KafkaConsumer<String, String> consumer = consumer("group.id", topic)) {
            consumer.subscribe(List.of(topic));
            while (!over.get()) {
                for (ConsumerRecord<String, String> record : poll(consumer)) {
                    String codec =
                            new String(record.headers().lastHeader("codec").value(), StandardCharsets.UTF_8);
                    if (!record.value().startsWith(codec + " ")) {
                        throw new IllegalStateException(record + " has the header of another");
                    }
                    seen.add(record.value());
                }
                owned.put(id, consumer.assignment().size());
            }
            consumer.commitSync();
            // the first that leaves takes the partitions of the others away, for a moment
            committed.await(PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
        return null;
    }

    private void produce(List<String> codecs) throws Exception {
        for (String codec : codecs) {
            try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                    settings("compression.type", codec, "acks", "all", "linger.ms", "5"),
                    new StringSerializer(),
                    new StringSerializer())) {
                List<Future<?>> answers = new ArrayList<>();
                for (int i = 0; i < PER_CODEC; i++) {
                    ProducerRecord<String, String> record =
                            new ProducerRecord<>(topic, i % PARTITIONS, "key-" + i, codec + " " + i);
                    record.headers().add("codec", codec.getBytes(StandardCharsets.UTF_8));
                    answers.add(producer.send(record));
                }
                for (Future<?> answer : answers) {
                    answer.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
                }
            }
        }
    }

    private void seek() throws Exception {
        TopicPartition partition = new TopicPartition(topic, 1);
        try (KafkaConsumer<String, String> consumer = consumer()) {
            consumer.assign(List.of(partition));
            for (long offset : new long[] {7, 2}) {
                consumer.seek(partition, offset);
                ConsumerRecords<String, String> records = poll(consumer);
                while (records.isEmpty()) {
                    records = poll(consumer);
                }
                if (records.iterator().next().offset() != offset) {
                    throw new IllegalStateException("after a seek to " + offset + " came "
                            + records.iterator().next());
                }
            }
        }
    }

    /** Five records and the group's offset in a transaction that is committed, five more in one that is not. */
    private void transact() throws Exception {
        String group = topic + "-txn";
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                settings("transactional.id", group, "enable.idempotence", "true"),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            for (String outcome : List.of("committed", "aborted")) {
                producer.beginTransaction();
                for (int i = 0; i < 5; i++) {
                    producer.send(new ProducerRecord<>(group, outcome + " " + i));
                }
                long offset = outcome.equals("committed") ? 5 : 9;
                sendOffsets(producer, group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)));
                if (outcome.equals("committed")) {
                    producer.commitTransaction();
                } else {
                    producer.flush();
                    producer.abortTransaction();
                }
            }
        }
    }

    /** With a Duration since 2.0, with milliseconds before 4.0. */
    @SuppressWarnings("unchecked")
    private static ConsumerRecords<String, String> poll(KafkaConsumer<String, String> consumer)
            throws ReflectiveOperationException {
        try {
            return (ConsumerRecords<String, String>)
                    KafkaConsumer.class.getMethod("poll", Duration.class).invoke(consumer, Duration.ofMillis(100));
        } catch (NoSuchMethodException old) {
            return (ConsumerRecords<String, String>)
                    KafkaConsumer.class.getMethod("poll", long.class).invoke(consumer, 100L);
        }
    }

    /** With the group's metadata since 2.5, with its name before 4.0. */
    private static void sendOffsets(
            KafkaProducer<String, String> producer, String group, Map<TopicPartition, OffsetAndMetadata> offsets)
            throws ReflectiveOperationException {
        try {
            Class<?> metadata = Class.forName("org.apache.kafka.clients.consumer.ConsumerGroupMetadata");
            KafkaProducer.class
                    .getMethod("sendOffsetsToTransaction", Map.class, metadata)
                    .invoke(
                            producer,
                            offsets,
                            metadata.getConstructor(String.class).newInstance(group));
        } catch (ClassNotFoundException old) {
            KafkaProducer.class
                    .getMethod("sendOffsetsToTransaction", Map.class, String.class)
                    .invoke(producer, offsets, group);
        }
    }
}
