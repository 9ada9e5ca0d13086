import java.io.FileInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * A plain producer and a chain of three exactly-once applications. The names of all topics, groups and transactional IDs begin with the bank's name.
 *
 * <pre>
 * transfers   ID FROM TO AMOUNT                       from the plain producer
 * entries     ID ACCOUNT AMOUNT                       a debit and a credit in different partitions, from two transactional producers
 * balances    ID ACCOUNT AMOUNT BALANCE               from Kafka Streams, through a repartition topic and a store with a changelog
 * statements  ID ACCOUNT AMOUNT BALANCE RANDOM-TEXT   from one transactional producer
 * </pre>
 *
 * Arguments: file of client configs, directory for state, name, prefix of the transfers' IDs, number of transfers.
 */
public class Bank {
    private static final int PARTITIONS = 3;
    private static final int ACCOUNTS = 7;
    private static final int ABORT_EVERY = 5;
    private static final int BURST = 21;
    private static final Duration BURST_INTERVAL = Duration.ofMillis(900);
    private static final Duration COMMIT_INTERVAL = Duration.ofMillis(500);

    private final Properties client = new Properties();
    private final String name;

    private Bank(String file, String name) throws IOException {
        this.name = name;
        try (var in = new FileInputStream(file)) {
            client.load(in);
        }
    }

    public static void main(String[] args) throws IOException {
        Bank bank = new Bank(args[0], args[2]);
        bank.startStage("booking", "transfers", List.of(0, 1), bank::book);
        bank.startStage("booking", "transfers", List.of(2), bank::book);
        bank.startStreams(args[1]);
        bank.startStage("printing", "balances", List.of(0, 1, 2), bank::print);
        bank.transfer(args[3], Integer.parseInt(args[4]));
    }

    private Properties config(Map<String, Object> own) {
        Properties config = new Properties();
        config.putAll(client);
        config.putAll(Map.of("linger.ms", 50, "enable.metrics.push", false));
        config.putAll(own);
        return config;
    }

    private KafkaProducer<String, String> producer(Map<String, Object> own) {
        return new KafkaProducer<>(config(own), new StringSerializer(), new StringSerializer());
    }

    private void transfer(String prefix, int count) {
        try (var producer = producer(Map.of())) {
            for (int i = 0; i < count; i++) {
                int from = i % ACCOUNTS;
                int to = (from + 1 + i % (ACCOUNTS - 1)) % ACCOUNTS;
                var transfer = new ProducerRecord<String, String>(name + "-transfers", i % PARTITIONS, null, prefix + i + " " + from + " " + to + " " + (i + 1));
                if (i < PARTITIONS) {
                    sendOnceWritable(producer, transfer);
                } else {
                    producer.send(transfer);
                }
                if (i % BURST == BURST - 1) {
                    LockSupport.parkNanos(BURST_INTERVAL.toNanos());
                }
            }
        }
    }

    /** A standby refuses writes until its failover. */
    private static void sendOnceWritable(KafkaProducer<String, String> producer, ProducerRecord<String, String> record) {
        for (Exception failure = send(producer, record); failure instanceof InvalidRequestException; failure = send(producer, record)) {
            LockSupport.parkNanos(COMMIT_INTERVAL.toNanos());
        }
    }

    private static Exception send(KafkaProducer<String, String> producer, ProducerRecord<String, String> record) {
        CompletableFuture<Exception> failure = new CompletableFuture<>();
        producer.send(record, (metadata, error) -> failure.complete(error));
        return failure.join();
    }

    private List<ProducerRecord<String, String>> book(ConsumerRecord<String, String> transfer) {
        String[] words = transfer.value().split(" ");
        int partition = Integer.parseInt(words[1]) % PARTITIONS;
        return List.of(
                new ProducerRecord<>(name + "-entries", partition, null, words[0] + " " + words[1] + " -" + words[3]),
                new ProducerRecord<>(name + "-entries", (partition + 1) % PARTITIONS, null, words[0] + " " + words[2] + " " + words[3]));
    }

    private List<ProducerRecord<String, String>> print(ConsumerRecord<String, String> balance) {
        return List.of(new ProducerRecord<>(name + "-statements", balance.key(), balance.value() + " " + UUID.randomUUID()));
    }

    /** After an error, new clients continue from the committed offsets. */
    private void startStage(
            String stage, String input, List<Integer> partitions, Function<ConsumerRecord<String, String>, List<ProducerRecord<String, String>>> work) {
        String group = name + "-" + stage;
        Properties reading = config(Map.of(
                "group.id", group, "isolation.level", "read_committed", "enable.auto.commit", false, "auto.offset.reset", "earliest"));
        new Thread(() -> {
            while (true) {
                try (var producer = producer(Map.of("transactional.id", group + "-" + partitions.get(0)));
                        var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
                    producer.initTransactions();
                    consumer.assign(partitions.stream().map(number -> new TopicPartition(name + "-" + input, number)).toList());
                    process(consumer, producer, work);
                } catch (KafkaException e) {
                    e.printStackTrace();
                    LockSupport.parkNanos(COMMIT_INTERVAL.toNanos());
                }
            }
        }).start();
    }

    private static void process(
            KafkaConsumer<String, String> consumer,
            KafkaProducer<String, String> producer,
            Function<ConsumerRecord<String, String>, List<ProducerRecord<String, String>>> work) {
        for (int transactions = 1; ; ) {
            ConsumerRecords<String, String> records = consumer.poll(COMMIT_INTERVAL);
            for (boolean committed = records.isEmpty(); !committed; transactions++) {
                producer.beginTransaction();
                records.forEach(record -> work.apply(record).forEach(producer::send));
                producer.sendOffsetsToTransaction(new HashMap<>(records.nextOffsets()), consumer.groupMetadata());
                producer.flush();
                // The transaction stays open, so that a kill is likely to interrupt it.
                LockSupport.parkNanos(COMMIT_INTERVAL.toNanos() / 2);
                committed = transactions % ABORT_EVERY != 0;
                if (committed) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
                LockSupport.parkNanos(COMMIT_INTERVAL.toNanos() / 2);
            }
        }
    }

    private void startStreams(String stateDir) {
        StreamsBuilder builder = new StreamsBuilder();
        builder.<String, String>stream(name + "-entries")
                .groupBy((key, entry) -> entry.split(" ")[1], Grouped.as("by-account"))
                .aggregate(
                        () -> "- - 0 0",
                        (account, entry, previous) -> entry + " " + (Long.parseLong(previous.split(" ")[3]) + Long.parseLong(entry.split(" ")[2])),
                        Materialized.<String, String>as(Stores.inMemoryKeyValueStore("balance")).withCachingDisabled())
                .toStream()
                .to(name + "-balances");
        Properties config = config(Map.of(
                "application.id", name + "-streams",
                "state.dir", stateDir,
                "processing.guarantee", "exactly_once_v2",
                "replication.factor", 3,
                "commit.interval.ms", COMMIT_INTERVAL.toMillis(),
                "default.key.serde", Serdes.StringSerde.class,
                "default.value.serde", Serdes.StringSerde.class,
                "session.timeout.ms", 3_000,
                "heartbeat.interval.ms", 500));
        // The test knows what its brokers allow.
        config.putAll(client);
        KafkaStreams streams = new KafkaStreams(builder.build(), config);
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        });
        streams.start();
    }
}
