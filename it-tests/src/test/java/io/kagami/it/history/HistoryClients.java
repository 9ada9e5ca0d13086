package io.kagami.it.history;

import io.kagami.it.history.Op.Result;
import io.kagami.it.history.Op.Seen;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Reading;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Producers and consumers of every kind at work on one topic, each in its own thread, that write down all they do and see. */
final class HistoryClients {
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    /** Records of a producer that wait for their answer. */
    private static final int IN_FLIGHT = 100;

    private static final Map<String, Object> IMPATIENT = Map.of(
            "reconnect.backoff.ms", 20,
            "reconnect.backoff.max.ms", 100,
            "retry.backoff.ms", 20,
            "retry.backoff.max.ms", 100,
            // After stale metadata from an isolated node, a consumer that validates its position does not ask again by
            // itself.
            "metadata.max.age.ms", 2_000,
            "request.timeout.ms", 5_000);

    private final String bootstrap;
    private final String topic;
    private final List<TopicPartition> partitions;
    private final Admin admin;
    private final List<Op> history = new ArrayList<>();
    private final AtomicInteger acknowledged = new AtomicInteger();
    private final AtomicBoolean written = new AtomicBoolean();
    private final AtomicBoolean read = new AtomicBoolean();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> writers = new ArrayList<>();
    private final List<Future<?>> readers = new ArrayList<>();
    /** Where the logs end; empty while they are written to. */
    private volatile Map<TopicPartition, Long> ends = Map.of();

    HistoryClients(String bootstrap, String topic, int partitions) {
        this.bootstrap = bootstrap;
        this.topic = topic;
        this.admin = Fill.admin(bootstrap);
        this.partitions = IntStream.range(0, partitions)
                .mapToObj(p -> new TopicPartition(topic, p))
                .toList();
    }

    void start(Random random) {
        for (String name : List.of("plain", "idempotent-a", "idempotent-b")) {
            Random own = new Random(random.nextLong());
            writers.add(threads.submit(() -> produce(name, own)));
        }
        for (String id : List.of("txn-a", "txn-b")) {
            Random own = new Random(random.nextLong());
            writers.add(threads.submit(() -> transact(topic + "-" + id, own)));
        }
        readers.add(threads.submit(() -> follow("committed", true)));
        readers.add(threads.submit(() -> follow("uncommitted", false)));
        for (String name : List.of("member-a", "member-b")) {
            Random own = new Random(random.nextLong());
            readers.add(threads.submit(() -> consume(name, own)));
        }
    }

    int acknowledged() {
        return acknowledged.get();
    }

    /** Ends the writers, lets the readers come to the end, and returns all that happened. */
    List<Op> finish() {
        written.set(true);
        writers.forEach(Fill::get);
        Map<TopicPartition, Long> last;
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(Map.of())) {
            last = new HashMap<>(consumer.endOffsets(partitions));
        }
        last.values().removeIf(end -> end == 0);
        ends = last;
        Eventually.within(PATIENCE).until(() -> committed().equals(last));
        read.set(true);
        readers.forEach(Fill::get);
        threads.shutdown();
        admin.close();
        log(true);
        log(false);
        synchronized (history) {
            return List.copyOf(history);
        }
    }

    private void add(Op op) {
        synchronized (history) {
            history.add(op);
        }
    }

    // writers

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(IMPATIENT);
        all.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 120_000);
        all.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 120_000);
        all.put(ProducerConfig.LINGER_MS_CONFIG, 1);
        all.putAll(settings);
        return Fill.producer(bootstrap, all);
    }

    private void send(
            KafkaProducer<byte[], byte[]> producer, Op.Kind kind, String name, long number, long txn, int partition) {
        String value = name + "-" + number;
        long from = System.nanoTime();
        producer.send(new ProducerRecord<>(topic, partition, null, Fill.bytes(value)), (metadata, failure) -> {
            boolean ok = failure == null;
            long offset = ok && metadata.hasOffset() ? metadata.offset() : -1;
            Result result = ok ? Result.OK : Result.UNKNOWN;
            add(new Op.Send(name, kind, number, txn, partition, value, result, offset, from, System.nanoTime()));
            if (ok) {
                acknowledged.incrementAndGet();
            }
        });
    }

    private void produce(String name, Random random) {
        boolean plain = name.equals("plain");
        Map<String, Object> settings = plain
                ? Map.of(
                        ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false,
                        ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1,
                        ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 300,
                        ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 400)
                : Map.of(ProducerConfig.BATCH_SIZE_CONFIG, 100);
        try (KafkaProducer<byte[], byte[]> producer = producer(settings)) {
            for (long n = 0; !written.get(); n++) {
                send(
                        producer,
                        plain ? Op.Kind.PLAIN : Op.Kind.IDEMPOTENT,
                        name,
                        n,
                        -1,
                        random.nextInt(partitions.size()));
                if (n % IN_FLIGHT == IN_FLIGHT - 1) {
                    producer.flush();
                }
                LockSupport.parkNanos(random.nextInt(4_000_000));
            }
        }
    }

    /** Now and then an instance is gone without a word, and the next one of its id takes over. */
    private void transact(String id, Random random) {
        long txn = 0;
        for (int instance = 0; !written.get(); instance++) {
            String name = id + "." + instance;
            KafkaProducer<byte[], byte[]> producer = producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id));
            try {
                producer.initTransactions();
                long number = 0;
                boolean there = true;
                while (there && !written.get()) {
                    int size = 1 + random.nextInt(10);
                    there = transaction(producer, name, txn++, number, size, random);
                    number += size;
                }
            } catch (KafkaException e) {
                Announce.say(name + " begins anew: " + e);
            } finally {
                producer.close(Duration.ZERO);
            }
        }
        try (KafkaProducer<byte[], byte[]> last = producer(Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id))) {
            last.initTransactions(); // aborts what is open
        }
    }

    /** False when the producer is to be left with its transaction open. */
    private boolean transaction(
            KafkaProducer<byte[], byte[]> producer, String name, long txn, long first, int size, Random random) {
        producer.beginTransaction();
        for (int i = 0; i < size; i++) {
            send(producer, Op.Kind.TRANSACTIONAL, name, first + i, txn, random.nextInt(partitions.size()));
        }
        int fate = random.nextInt(20);
        if (fate == 0) {
            producer.flush();
            return false;
        }
        boolean commit = fate > 4;
        Result result = Result.UNKNOWN;
        long from = System.nanoTime();
        try {
            if (commit) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
            result = Result.OK;
        } finally {
            add(new Op.End(name, txn, commit, result, from, System.nanoTime()));
        }
        return true;
    }

    // readers

    private KafkaConsumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(IMPATIENT);
        all.putAll(settings);
        return Reading.consumer(bootstrap, all);
    }

    private static Map<String, Object> isolation(boolean committedOnly) {
        return Map.of(ConsumerConfig.ISOLATION_LEVEL_CONFIG, committedOnly ? "read_committed" : "read_uncommitted");
    }

    /** Polls once and writes down what came, and where that leaves each partition; {@code at} is kept. */
    private void poll(
            KafkaConsumer<byte[], byte[]> consumer,
            Map<TopicPartition, Place> at,
            String group,
            boolean committedOnly) {
        long from = System.nanoTime();
        ConsumerRecords<byte[], byte[]> polled = consumer.poll(POLL);
        long to = System.nanoTime();
        at.replaceAll((partition, place) -> {
            long next = consumer.position(partition);
            List<Seen> seen = polled.records(partition).stream()
                    .map(record -> new Seen(record.offset(), new String(record.value(), StandardCharsets.UTF_8)))
                    .toList();
            if (next != place.position() || !seen.isEmpty()) {
                add(new Op.Poll(
                        place.reader(),
                        group,
                        committedOnly,
                        partition.partition(),
                        place.position(),
                        next,
                        seen,
                        from,
                        to));
            }
            OffsetAndMetadata reached = polled.nextOffsets().get(partition);
            return new Place(place.reader(), next, reached == null ? place.leaderEpoch() : reached.leaderEpoch());
        });
    }

    /**
     * @param leaderEpoch is committed with the position, as by {@code commitSync()}. Without it, the next member can ask a deposed leader for an offset
     *     above its log end, and be reset (KIP-320).
     */
    private record Place(String reader, long position, Optional<Integer> leaderEpoch) {}

    private void follow(String reader, boolean committedOnly) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(isolation(committedOnly))) {
            consumer.assign(partitions);
            Map<TopicPartition, Place> at = new HashMap<>();
            partitions.forEach(
                    partition -> at.put(partition, new Place(reader, consumer.position(partition), Optional.empty())));
            while (!read.get()) {
                poll(consumer, at, null, committedOnly);
            }
            // one that never arrives is told by what it wrote down
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (behind(at) && System.nanoTime() < deadline) {
                poll(consumer, at, null, committedOnly);
            }
        }
    }

    private boolean behind(Map<TopicPartition, Place> at) {
        Map<TopicPartition, Long> wanted = ends;
        return at.entrySet().stream()
                .anyMatch(entry -> entry.getValue().position() < wanted.getOrDefault(entry.getKey(), 0L));
    }

    /** As a member of the group, which commits what it got; now and then it leaves and comes again. */
    private void consume(String name, Random random) {
        for (int life = 0; !read.get(); life++) {
            String reader = name + "." + life;
            Map<String, Object> settings = new HashMap<>(isolation(true));
            settings.put(ConsumerConfig.GROUP_ID_CONFIG, topic);
            settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 3_000);
            settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 300);
            int polls = 20 + random.nextInt(100);
            try (KafkaConsumer<byte[], byte[]> consumer = consumer(settings)) {
                Map<TopicPartition, Place> at = new HashMap<>();
                consumer.subscribe(List.of(topic), new Assignments(consumer, reader, at));
                Map<TopicPartition, Place> saved = Map.of();
                while (!read.get() && (polls-- > 0 || !ends.isEmpty())) {
                    poll(consumer, at, topic, true);
                    boolean now = random.nextInt(3) > 0 || !ends.isEmpty();
                    if (now && !at.equals(saved) && commit(consumer, at)) {
                        saved = Map.copyOf(at);
                    }
                }
            }
        }
    }

    private boolean commit(KafkaConsumer<byte[], byte[]> consumer, Map<TopicPartition, Place> at) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        at.forEach((partition, place) -> {
            if (place.position() > 0) {
                offsets.put(partition, new OffsetAndMetadata(place.position(), place.leaderEpoch(), ""));
            }
        });
        if (offsets.isEmpty()) {
            return false;
        }
        Result result = Result.UNKNOWN;
        long from = System.nanoTime();
        try {
            consumer.commitSync(offsets);
            result = Result.OK;
        } catch (KafkaException e) {
            Announce.say("a commit of " + topic + ": " + e);
        }
        long to = System.nanoTime();
        for (Map.Entry<TopicPartition, OffsetAndMetadata> each : offsets.entrySet()) {
            add(new Op.Commit(topic, each.getKey().partition(), each.getValue().offset(), result, from, to));
        }
        return result == Result.OK;
    }

    /** Begins where the group had committed, and writes down where that was. */
    private final class Assignments implements ConsumerRebalanceListener {
        private final KafkaConsumer<byte[], byte[]> consumer;
        private final String reader;
        private final Map<TopicPartition, Place> at;
        private int times;

        Assignments(KafkaConsumer<byte[], byte[]> consumer, String reader, Map<TopicPartition, Place> at) {
            this.consumer = consumer;
            this.reader = reader;
            this.at = at;
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            times++;
            for (TopicPartition partition : assigned) {
                long from = System.nanoTime();
                long position = consumer.position(partition);
                // nothing committed means from the start, which is 0
                add(new Op.Committed(
                        topic, partition.partition(), position == 0 ? -1 : position, from, System.nanoTime()));
                Optional<Integer> leaderEpoch = Optional.ofNullable(
                                consumer.committed(Set.of(partition)).get(partition))
                        .flatMap(OffsetAndMetadata::leaderEpoch);
                at.put(partition, new Place(reader + "." + times, position, leaderEpoch));
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            revoked.forEach(at::remove);
        }
    }

    /** What the group has committed, as a tool asks for it. */
    Map<TopicPartition, Long> committed() {
        long from = System.nanoTime();
        Map<TopicPartition, Long> offsets = new HashMap<>();
        Fill.get(admin.listConsumerGroupOffsets(topic)
                        .partitionsToOffsetAndMetadata()
                        .toCompletionStage()
                        .toCompletableFuture())
                .forEach((partition, value) -> offsets.put(partition, value == null ? -1 : value.offset()));
        long to = System.nanoTime();
        for (TopicPartition partition : partitions) {
            add(new Op.Committed(topic, partition.partition(), offsets.getOrDefault(partition, -1L), from, to));
        }
        return offsets;
    }

    private void log(boolean committedOnly) {
        Map<TopicPartition, List<Seen>> records = new HashMap<>();
        Set<TopicPartition> left = new HashSet<>(partitions);
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(isolation(committedOnly))) {
            consumer.assign(partitions);
            Eventually.within(PATIENCE).until(() -> {
                consumer.poll(POLL).forEach(each -> records.computeIfAbsent(
                                new TopicPartition(topic, each.partition()), p -> new ArrayList<>())
                        .add(new Seen(each.offset(), new String(each.value(), StandardCharsets.UTF_8))));
                left.removeIf(partition -> consumer.position(partition) >= ends.getOrDefault(partition, 0L));
                return left.isEmpty();
            });
        }
        for (TopicPartition partition : partitions) {
            add(new Op.Log(
                    partition.partition(),
                    committedOnly,
                    records.getOrDefault(partition, List.of()),
                    ends.getOrDefault(partition, 0L)));
        }
    }
}
