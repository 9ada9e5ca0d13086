package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;

/** Kagami and Apache Kafka side by side as plain brokers; both stay up over all rows that need them, and both are warm. */
final class Pair implements AutoCloseable {
    static final int PARTITIONS = 6;
    static final int LARGE_BATCH = 131_072;
    private static final int WARM_MIB = 256;
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(10);

    private final Lab lab;
    private final Map<String, KagamiServer> kagami;
    /** Null if Kafka is not measured. */
    private final ForkedKafka kafka;
    /** Topics that are kept for reading. */
    private final Map<String, Boolean> filled = new LinkedHashMap<>();

    private final Map<String, Map<String, String>> securedClients = new HashMap<>();
    private int topics;

    private Pair(Lab lab, Map<String, KagamiServer> kagami, ForkedKafka kafka) {
        this.lab = lab;
        this.kagami = kagami;
        this.kafka = kafka;
    }

    static Pair start(Lab lab) throws Exception {
        Progress.say("starting one broker of each system");
        Map<String, SecuredListener> listeners = new LinkedHashMap<>();
        Map<String, KagamiServer> kagami = new LinkedHashMap<>();
        List<String> own = lab.options().measures(Systems.FLUSHING)
                ? List.of(Systems.KAGAMI, Systems.FLUSHING)
                : List.of(Systems.KAGAMI);
        for (String system : lab.options().withBaseline(own)) {
            SecuredListener tls = new SecuredListener(lab.dir(system + "-certificates"));
            Map<String, String> config = tls.brokerConfig();
            config.put("listeners", "SASL_SSL://" + tls.listener().address());
            if (system.equals(Systems.KAGAMI)) {
                config.put("log.flush.unreplicated.enable", "false"); // Kafka does not flush either.
            }
            listeners.put(system, tls);
            kagami.put(
                    system,
                    KagamiServer.start(
                            system,
                            lab.dir(system + "-broker"),
                            lab.options(),
                            system.equals(Systems.FLUSHING) ? system : "broker",
                            config));
        }
        ForkedKafka kafka = null;
        if (lab.options().measures(Systems.KAFKA)) {
            SecuredListener tls = new SecuredListener(lab.dir("kafka-certificates"));
            kafka = tls.startKafka(lab.dir("kafka-broker"), tls.brokerConfig());
            listeners.put(Systems.KAFKA, tls);
        }
        Pair pair = new Pair(lab, kagami, kafka);
        for (String system : listeners.keySet()) {
            SecuredListener tls = listeners.get(system);
            tls.createUser(pair.bootstrap(system));
            pair.securedClients.put(system, tls.clientConfig());
            String topic = pair.create(system);
            pair.produce(
                    pair.client(system, false),
                    topic,
                    "none",
                    "all",
                    LARGE_BATCH,
                    Math.min(WARM_MIB, lab.options().brokerMiB()) * 1024L);
            Payloads.delete(pair.bootstrap(system), topic);
        }
        return pair;
    }

    int port(String system) {
        return system.equals(Systems.KAFKA) ? kafka.port(1) : kagami.get(system).port();
    }

    String bootstrap(String system) {
        return "127.0.0.1:" + port(system);
    }

    long pid(String system) {
        return system.equals(Systems.KAFKA)
                ? kafka.process(1).pid()
                : kagami.get(system).pid();
    }

    /** A new topic of six partitions, ready to be written to. */
    String create(String system) throws Exception {
        String topic = "bench-" + ++topics;
        create(system, topic);
        return topic;
    }

    private void create(String system, String topic) throws Exception {
        Payloads.create(bootstrap(system), new NewTopic(topic, PARTITIONS, (short) 1));
        try (RawClient client = new RawClient(port(system))) {
            Wait.until(topic + " has leaders", SOON, LOOK, () -> client.serves(topic, PARTITIONS));
        }
    }

    /** Seconds from the first send to the last answer; the producer is connected before. */
    double produce(Map<String, Object> client, String topic, String codec, String acks, int batchBytes, long records) {
        Map<String, Object> config = Map.of(
                ProducerConfig.COMPRESSION_TYPE_CONFIG, codec,
                ProducerConfig.ACKS_CONFIG, acks,
                ProducerConfig.BATCH_SIZE_CONFIG, batchBytes,
                ProducerConfig.LINGER_MS_CONFIG, 5);
        client.putAll(config);
        try (KafkaProducer<byte[], byte[]> producer =
                Payloads.producer((String) client.get("bootstrap.servers"), client)) {
            producer.partitionsFor(topic);
            long began = System.nanoTime();
            Payloads.send(producer, topic, PARTITIONS, records, lab.options().recordBytes());
            return Wait.secondsSince(began);
        }
    }

    /** A topic with records to read, filled at the first call. */
    String filled(String system, String codec) throws Exception {
        String topic = "filled-" + codec;
        if (filled.putIfAbsent(system + topic, true) == null) {
            create(system, topic);
            produce(
                    client(system, false),
                    topic,
                    codec,
                    "1",
                    LARGE_BATCH,
                    lab.options().brokerRecords());
        }
        return topic;
    }

    /** Empty for Kafka. */
    List<Path> kagamiSegments(String system, String topic) throws IOException {
        if (system.equals(Systems.KAFKA)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(kagami.get(system).data(), 2)) {
            return files.filter(file -> file.toString().endsWith(".log")
                            && file.getParent().getFileName().toString().startsWith(topic + "-"))
                    .toList();
        }
    }

    @Override
    public void close() throws IOException {
        for (KagamiServer server : kagami.values()) {
            server.close();
        }
        if (kafka != null) {
            kafka.close();
        }
        Directories.remove(lab.dir("kafka-broker"));
    }

    /** A new map with the connection settings for the plaintext or the SASL_SSL listener. */
    Map<String, Object> client(String system, boolean tls) {
        return new HashMap<>(tls ? securedClients.get(system) : Map.of("bootstrap.servers", bootstrap(system)));
    }
}
