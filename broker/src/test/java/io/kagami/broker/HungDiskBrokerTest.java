package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers in this process. The fsyncs of t-0 hang on node 1, while its writes still reach the page cache. */
class HungDiskBrokerTest {
    @TempDir
    Path dir;

    private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    private final Map<Integer, Broker> brokers = new TreeMap<>();
    private final ExecutorService starters = Executors.newCachedThreadPool();
    private volatile CompletableFuture<Void> fsyncs = CompletableFuture.completedFuture(null);
    private Admin admin;
    private KafkaProducer<byte[], byte[]> producer;

    @AfterEach
    void stop() {
        fsyncs.complete(null);
        if (producer != null) {
            producer.close(Duration.ZERO);
            admin.close(Duration.ZERO);
        }
        brokers.values().forEach(Broker::close);
        starters.shutdownNow();
        assertThat(fatal).isEmpty();
    }

    private Path data(int node) {
        return dir.resolve("data-" + node);
    }

    private <T> T hanging(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (real instanceof DiskFile file
                    && method.getName().equals("force")
                    && file.path().startsWith(data(1).resolve("t-0"))) {
                fsyncs.join();
            }
            try {
                Object result = method.invoke(real, args);
                return result instanceof DiskFile file ? hanging(DiskFile.class, file) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private void start(int nodes) throws Exception {
        List<Integer> ports = TestPorts.reserve(nodes);
        String voters = IntStream.range(0, nodes)
                .mapToObj(i -> (i + 1) + "@127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
        List<Future<Broker>> starting = new ArrayList<>();
        for (int node = 1; node <= nodes; node++) {
            List<String> lines = List.of(
                    "node.id=" + node,
                    "process.roles=broker,controller",
                    "log.dirs=" + data(node),
                    "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:" + ports.get(node - 1),
                    "controller.listener.names=CONTROLLER",
                    "controller.quorum.voters=" + voters,
                    "controlled.shutdown.enable=false",
                    "metrics.listener=http://127.0.0.1:0",
                    "log.cleaner.enable=false",
                    "replica.lag.time.max.ms=2000",
                    "broker.heartbeat.interval.ms=200",
                    "broker.session.timeout.ms=3000");
            starting.add(starters.submit(() -> Broker.start(
                    BrokerConfigReader.parse(lines, "test.properties"),
                    InstantSource.system(),
                    (what, failure) -> fatal.add(failure),
                    disk -> hanging(Disk.class, disk))));
        }
        for (Future<Broker> broker : starting) {
            brokers.put(brokers.size() + 1, broker.get());
        }
        Map<String, Object> client = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + brokers.get(nodes).addresses().get("PLAINTEXT").getPort());
        admin = Admin.create(client);
        producer = new KafkaProducer<>(client, new ByteArraySerializer(), new ByteArraySerializer());
        NewTopic topic = new NewTopic("t", Map.of(0, List.copyOf(brokers.keySet())));
        soon(() -> assertThat(admin.describeCluster().nodes().get()).hasSize(nodes));
        admin.createTopics(List.of(topic.configs(Map.of("flush.messages", "1"))))
                .all()
                .get();
        write().get();
    }

    private Future<RecordMetadata> write() {
        return producer.send(new ProducerRecord<>("t", new byte[1]));
    }

    private TopicPartitionInfo partition() throws Exception {
        return admin.describeTopics(List.of("t"))
                .allTopicNames()
                .get()
                .get("t")
                .partitions()
                .get(0);
    }

    private String get(int node, String path) throws IOException {
        URI uri = URI.create(
                "http://127.0.0.1:" + brokers.get(node).metricsAddress().getPort() + path);
        try (InputStream in =
                uri.toURL().openConnection(java.net.Proxy.NO_PROXY).getInputStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private double stallSeconds() throws IOException {
        String series = "kagami_disk_stall_seconds{directory=\"" + data(1) + "\"} ";
        return get(1, "/metrics")
                .lines()
                .filter(line -> line.startsWith(series))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow();
    }

    private static void soon(ThrowingRunnable promise) {
        await().atMost(Duration.ofSeconds(60)).untilAsserted(promise);
    }

    @Test
    void aSingleNodeNamesTheDiskUntilTheCallReturns() throws Exception {
        start(1);
        fsyncs = new CompletableFuture<>();
        Future<RecordMetadata> waiting = write();

        String directory = data(1).resolve("t-0").toString();
        soon(() -> assertThat(get(1, "/health/ready")).contains(directory));
        assertThat(get(1, "/")).contains(directory);
        assertThat(stallSeconds()).isGreaterThanOrEqualTo(2);
        assertThat(waiting).isNotDone();

        fsyncs.complete(null);
        assertThat(waiting.get().offset()).isOne();
        soon(() -> assertThat(get(1, "/health/ready")).doesNotContain(directory));
        soon(() -> assertThat(stallSeconds()).isZero());
    }

    @Test
    @Tag("full")
    void theNodeIsFencedAndNamedByTheOthersUntilTheCallReturns() throws Exception {
        start(3);
        fsyncs = new CompletableFuture<>();
        write();

        String directory = data(1).resolve("t-0").toString();
        soon(() -> assertThat(admin.describeCluster().nodes().get())
                .extracting(Node::id)
                .containsExactlyInAnyOrder(2, 3));
        for (int node : brokers.keySet()) {
            soon(() -> assertThat(get(node, "/health/ready")).contains(directory));
        }
        soon(() -> assertThat(partition().leader().id()).isNotEqualTo(1));

        fsyncs.complete(null);
        write().get();
        soon(() -> assertThat(partition().isr()).hasSize(3));
        soon(() -> assertThat(get(2, "/health/ready")).doesNotContain(directory));
    }
}
