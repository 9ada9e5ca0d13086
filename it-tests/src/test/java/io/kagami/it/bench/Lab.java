package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Ports;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;

/** What rows share and what is dear to make: the filled source, and the pair of brokers. Only one of both is up at a time. */
final class Lab implements AutoCloseable {
    static final String KAFKA_VERSION = "4.3.1";
    static final String KAFKA_HEAP = "1g";
    private static final int FOLLOWER_NODE = 2;
    static final int SOURCE_BATCH_BYTES = 90_000;
    static final int LINGER_MS = 1_000;
    private static final String FETCH_BYTES = "10485760";
    /** Three partitions of one fetcher, each with as much as it may ask for. */
    private static final String RESPONSE_BYTES = "31457280";

    /** The buffer and fetch sizes are Kagami's defaults. */
    private static final Map<String, String> EVERY_BROKER = Map.of(
            "socket.send.buffer.bytes", "1048576",
            "socket.receive.buffer.bytes", "-1",
            "replica.socket.receive.buffer.bytes", "-1",
            "replica.fetch.max.bytes", "4194304",
            "log.retention.ms", "-1",
            "log.segment.delete.delay.ms", "100",
            "auto.create.topics.enable", "false",
            "group.coordinator.rebalance.protocols", "classic");

    private final Options options;
    private final Set<String> warmedUp = new HashSet<>();
    private final Map<String, AutoCloseable> kept = new LinkedHashMap<>();
    private String scope = "";
    private ForkedKafka source;
    private SecuredListener secured;
    private ForkedKafka.Listener distant;
    private int relayPort;
    private Pair pair;
    private PushOrigin origin;

    Lab(Options options) {
        this.options = options;
    }

    Options options() {
        return options;
    }

    Path dir(String name) {
        return options.dir().resolve(name);
    }

    /** Starts something at the first call with that name, and keeps it up until the {@link Row#scope} changes. */
    <T extends AutoCloseable> T keep(String name, Class<T> type, Callable<T> start) throws Exception {
        if (!kept.containsKey(name)) {
            kept.put(name, start.call());
        }
        return type.cast(kept.get(name));
    }

    /** Closes what another scope has kept, in reverse order. */
    void enter(String next) throws IOException {
        if (next.equals(scope)) {
            return;
        }
        scope = next;
        List<String> names = new ArrayList<>(kept.keySet());
        Collections.reverse(names);
        for (String name : names) {
            try {
                kept.remove(name).close();
            } catch (Exception e) {
                throw new IOException("cannot stop " + name, e);
            }
        }
    }

    /** The source: node 1 has every topic; node 2 is down unless it is to follow. */
    ForkedKafka source() throws Exception {
        closePair();
        if (source == null) {
            Progress.say("starting the source, Apache Kafka " + KAFKA_VERSION);
            Map<String, String> props = new HashMap<>(EVERY_BROKER);
            props.put("offsets.topic.replication.factor", "1");
            props.put("num.replica.fetchers", "2");
            props.put("replica.fetch.max.bytes", FETCH_BYTES);
            props.put("replica.fetch.response.max.bytes", RESPONSE_BYTES);
            props.put("message.max.bytes", "4194304");
            secured = new SecuredListener(dir("certificates"));
            props.putAll(secured.brokerConfig());
            distant = new ForkedKafka.Listener("DISTANT", "PLAINTEXT", Ports.free());
            relayPort = Ports.free();
            ForkedKafka.Extensions listeners =
                    new ForkedKafka.Extensions(List.of(secured.listener(), distant), List.of(), List.of());
            linkSourceLogs();
            int nodes = options.measures(Systems.FOLLOWER) ? FOLLOWER_NODE : 1;
            source = ForkedKafka.start(
                    new ForkedKafka.Options(KAFKA_VERSION, nodes, dir("source"), props, KAFKA_HEAP, listeners));
            secured.createUser(source.bootstrap());
            if (nodes == FOLLOWER_NODE) {
                source.stop(FOLLOWER_NODE);
            }
        }
        return source;
    }

    /** Only the leader's logs move. The follower writes to the same disk as the other systems. */
    private void linkSourceLogs() throws IOException {
        if (options.sourceDir() == null) {
            return;
        }
        Path link = Files.createDirectories(dir("source")).resolve("data1");
        Path target = Files.createDirectories(options.sourceDir());
        if (!Files.exists(link)) {
            Files.createSymbolicLink(link, target);
        } else if (!Files.isSameFile(link, target)) {
            throw new IOException(
                    "the source already has logs in " + link + "; remove " + dir("source") + " to use --source-dir");
        }
    }

    String sourceBootstrap() throws Exception {
        return "127.0.0.1:" + source().port(1);
    }

    /** The client configuration for the source's SASL_SSL or PLAINTEXT listener. */
    Map<String, String> sourceClient(boolean saslSsl) throws Exception {
        source();
        return saslSsl ? secured.clientConfig() : Map.of("bootstrap.servers", sourceBootstrap());
    }

    /** Opens a link to the source. The first call restarts the source, so that the listener behind the relay advertises the relay. */
    Relay relay(Link link) throws Exception {
        source();
        Path file = dir("source").resolve("node1.properties");
        String config = Files.readString(file);
        if (config.contains(distant.address())) {
            source.stop(1);
            Files.writeString(file, config.replace(distant.address(), "127.0.0.1:" + relayPort));
            source.resume(1);
        }
        return new Relay(relayPort, distant.port(), link);
    }

    /** An empty broker to mirror into, for MirrorMaker 2. */
    ForkedKafka destination() throws IOException {
        return ForkedKafka.start(new ForkedKafka.Options(
                KAFKA_VERSION, 1, Directories.fresh(dir("destination")), EVERY_BROKER, KAFKA_HEAP));
    }

    /** A topic on the source that is filled once per directory and stays; returns its name. */
    String filled(String codec, int partitions) throws Exception {
        String topic = "filled-" + codec + "-" + partitions + "-" + options.sizeMiB();
        long records = options.records();
        fill(topic, codec, partitions, records);
        return topic;
    }

    /** Like {@link #filled}, with {@link TinyBatches}. The number of records must be a multiple of the partitions. */
    String filledWithTinyBatches(int partitions, long records) throws Exception {
        String topic = "filled-tiny-" + partitions + "-" + options.sizeMiB();
        if (createUnlessFilled(topic, partitions, records)) {
            source.stop(1);
            for (int p = 0; p < partitions; p++) {
                TinyBatches.write(source.dataOf(1).resolve(topic + "-" + p), records / partitions);
            }
            force(topic);
            source.resume(1);
            requireRecords(topic, partitions, records);
        }
        return topic;
    }

    void fill(String topic, String codec, int partitions, long records) throws Exception {
        if (createUnlessFilled(topic, partitions, records)) {
            Map<String, Object> config = Map.of(
                    ProducerConfig.COMPRESSION_TYPE_CONFIG, codec,
                    // The producer's buffer must hold a batch for each partition.
                    ProducerConfig.BATCH_SIZE_CONFIG, Math.min(SOURCE_BATCH_BYTES, (48 << 20) / partitions),
                    ProducerConfig.LINGER_MS_CONFIG, LINGER_MS);
            try (KafkaProducer<byte[], byte[]> producer = Payloads.producer(sourceBootstrap(), config)) {
                Payloads.send(producer, topic, partitions, records, options.recordBytes());
            }
            requireRecords(topic, partitions, records);
            force(topic);
        }
    }

    /** Returns true if the topic is now new and empty. */
    private boolean createUnlessFilled(String topic, int partitions, long records) throws Exception {
        if (Files.exists(source().dataOf(1).resolve(topic + "-0"))) {
            if (count(topic, partitions) == records) {
                return false;
            }
            Payloads.delete(sourceBootstrap(), topic);
        }
        Progress.say("filling " + topic + " with " + records + " records");
        Payloads.create(sourceBootstrap(), new NewTopic(topic, onNodeOne(partitions)));
        return true;
    }

    private void requireRecords(String topic, int partitions, long records) throws IOException {
        long written = count(topic, partitions);
        if (written != records) {
            throw new IllegalStateException(topic + " has " + written + " records, not " + records);
        }
    }

    /** A restarted source responds before all of its partitions have a leader. */
    private long count(String topic, int partitions) throws IOException {
        try (RawClient client = new RawClient(source.port(1))) {
            Wait.until(
                    topic + " has leaders",
                    Duration.ofMinutes(1),
                    Duration.ofMillis(50),
                    () -> client.serves(topic, partitions));
            return client.count(topic, partitions);
        }
    }

    static Map<Integer, List<Integer>> onNodeOne(int partitions) {
        return IntStream.range(0, partitions).boxed().collect(Collectors.toMap(p -> p, p -> List.of(1)));
    }

    /** What the preload wrote goes to the disk now, not while something is measured; it stays in the page cache. */
    private void force(String topic) throws IOException {
        try (Stream<Path> dirs = Files.list(source.dataOf(1))) {
            for (Path dir : dirs.filter(d -> d.getFileName().toString().startsWith(topic + "-"))
                    .toList()) {
                try (Stream<Path> files = Files.list(dir)) {
                    for (Path file :
                            files.filter(f -> f.toString().endsWith(".log")).toList()) {
                        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                            channel.force(true);
                        }
                    }
                }
            }
        }
    }

    /** One broker of each kind, empty at first and warmed up. */
    Pair pair() throws Exception {
        closeSource();
        if (pair == null) {
            pair = Pair.start(this);
        }
        return pair;
    }

    /** The Kagami that the push rows copy from. It runs only during their measurements. */
    PushOrigin origin() throws IOException {
        if (origin == null) {
            origin = new PushOrigin(dir("origin"), options);
        }
        return origin;
    }

    /** Stops the source and the pair. */
    void quiet() throws IOException {
        closeSource();
        closePair();
    }

    static Map<String, String> everyBroker() {
        return EVERY_BROKER;
    }

    private void closeSource() {
        if (source != null) {
            source.close();
            source = null;
        }
    }

    private void closePair() throws IOException {
        if (pair != null) {
            pair.close();
            pair = null;
        }
    }

    @Override
    public void close() throws IOException {
        enter("");
        quiet();
        if (origin != null) {
            origin.close();
        }
    }

    /** True at the first call for a row. */
    boolean needsWarmUp(String row) {
        return warmedUp.add(row);
    }
}
