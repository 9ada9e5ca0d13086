package io.kagami.it.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The Kagami node whose topics the push rows copy to Kafka. Each measurement gets a new process, so that the peak RSS is its own. */
final class PushOrigin implements AutoCloseable {
    static final int PARTITIONS = 6;
    private static final int TRANSACTION_RECORDS = 100 * PARTITIONS;
    private static final int ABORT_EVERY = 10;

    private final KagamiServer server;
    private final int recordBytes;
    private final Map<String, Copying.Whole> filled = new HashMap<>();

    PushOrigin(Path dir, Options options) throws IOException {
        recordBytes = options.recordBytes();
        server = KagamiServer.start(dir, options, "push");
        server.stop();
    }

    /** The caller stops it. */
    KagamiServer start() throws IOException {
        server.spawn();
        return server.awaitServing();
    }

    /** Fills a topic at the first call. The total counts offsets, and the records are the committed ones. */
    Copying.Whole fill(String topic, long records, boolean transactional) throws Exception {
        if (!filled.containsKey(topic)) {
            Progress.say("filling " + topic + " with " + records + " records");
            try {
                Payloads.create(start().bootstrap(), new NewTopic(topic, PARTITIONS, (short) 1));
                filled.put(topic, transactional ? transact(topic, records) : produce(topic, records));
            } finally {
                server.stop();
            }
        }
        return filled.get(topic);
    }

    private Copying.Whole produce(String topic, long records) throws IOException {
        try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
            Payloads.send(producer, topic, PARTITIONS, records, recordBytes);
        }
        return whole(topic, records, records);
    }

    private Copying.Whole transact(String topic, long records) throws IOException {
        List<byte[]> values = Payloads.values(recordBytes);
        long transactions = Math.max(1, records / TRANSACTION_RECORDS);
        try (KafkaProducer<byte[], byte[]> producer =
                producer(Map.of("transactional.id", topic, "enable.idempotence", true))) {
            producer.initTransactions();
            for (long transaction = 1; transaction <= transactions; transaction++) {
                producer.beginTransaction();
                for (int i = 0; i < TRANSACTION_RECORDS; i++) {
                    producer.send(new ProducerRecord<>(
                            topic, i % PARTITIONS, null, Payloads.numbered(values.get(i), transaction)));
                }
                producer.flush();
                if (transaction % ABORT_EVERY == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        return whole(
                topic,
                transactions * (TRANSACTION_RECORDS + PARTITIONS),
                (transactions - transactions / ABORT_EVERY) * TRANSACTION_RECORDS);
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
        Map<String, Object> config = new HashMap<>(more);
        config.putAll(Map.of("batch.size", Lab.SOURCE_BATCH_BYTES, "linger.ms", Lab.LINGER_MS));
        return Payloads.producer(server.bootstrap(), config);
    }

    private Copying.Whole whole(String topic, long offsets, long records) throws IOException {
        return new Copying.Whole(offsets, records, recordBytes, Directories.logBytes(server.data(), topic, PARTITIONS));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
