package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.security.ClientProperties;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.RaftVoterEndpoint;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Assertions;

/**
 * Several {@link KagamiProcess nodes} on 127.0.0.1, each with a PLAINTEXT and a CONTROLLER listener. Tests stop, kill and pause a node through
 * {@link #node}. One thread at a time.
 */
public final class KagamiCluster implements AutoCloseable {
    public static final Duration SOON = Duration.ofSeconds(90);
    public static final String BROKER = "broker";
    public static final String BROKER_AND_CONTROLLER = "broker,controller";

    /** Detects a dead node in half the default time. */
    public static final Map<String, String> SHORT_SESSIONS =
            Map.of("broker.session.timeout.ms", "3000", "broker.heartbeat.interval.ms", "300");

    private static final String HEAP = "160m";

    private final String name;
    private final Map<String, String> config;
    private final Map<Integer, KagamiProcess> nodes = new TreeMap<>();
    private final Map<Integer, String> controllerAddresses = new TreeMap<>();
    private ClientProperties client;
    private Admin admin;

    private KagamiCluster(String name, Map<String, String> config) {
        this.name = name;
        this.config = config;
    }

    /** Starts the nodes 1 to {@code voters}, which found the cluster. */
    public static KagamiCluster start(String name, int voters, Map<String, String> config) {
        return start(name, voters, config, Checkout.distribution());
    }

    static KagamiCluster start(String name, int voters, Map<String, String> config, Path distribution) {
        KagamiCluster cluster = stopped(name, voters, config);
        cluster.nodes.values().forEach(node -> node.distribution(distribution));
        try {
            cluster.start();
            return cluster;
        } catch (RuntimeException | AssertionError e) {
            cluster.nodes.values().stream().filter(KagamiProcess::alive).forEach(KagamiProcess::kill9);
            throw e;
        }
    }

    /** @param config for every node, also those that join later */
    public static KagamiCluster stopped(String name, int voters, Map<String, String> config) {
        KagamiCluster cluster = new KagamiCluster(name, config);
        for (int id = 1; id <= voters; id++) {
            cluster.add(id, cluster.newProcess(id));
        }
        String founders = cluster.controllerAddresses.entrySet().stream()
                .map(voter -> voter.getKey() + "@" + voter.getValue())
                .collect(Collectors.joining(","));
        cluster.nodes.values().forEach(node -> node.configure("controller.quorum.voters", founders));
        return cluster;
    }

    /** Makes a single node the node 1 of a cluster. It has its controller listener from its next start. */
    public static KagamiCluster around(String name, KagamiProcess first, Map<String, String> config) {
        KagamiCluster cluster = new KagamiCluster(name, config);
        cluster.add(1, first);
        return cluster;
    }

    /** Configures a node that joins through the existing ones, without starting it. */
    public KagamiProcess join(int id, String roles) {
        KagamiProcess node = joining(newProcess(id), roles);
        add(id, node);
        return node;
    }

    /** Configures a broker that is expected to be refused. The caller starts and ends it. */
    public KagamiProcess outsider(int id) {
        KagamiProcess node = joining(KagamiProcess.stopped(name + "-outsider-" + id, HEAP, Map.of()), BROKER);
        configure(id, node, "127.0.0.1:" + Ports.free());
        return node;
    }

    private KagamiProcess joining(KagamiProcess node, String roles) {
        node.configure("process.roles", roles);
        node.configure("controller.quorum.bootstrap.servers", controllerAddresses());
        return node;
    }

    private KagamiProcess newProcess(int id) {
        return KagamiProcess.stopped(name + "-" + id, HEAP, Map.of());
    }

    private void add(int id, KagamiProcess node) {
        nodes.put(id, node);
        controllerAddresses.put(id, "127.0.0.1:" + Ports.free());
        configure(id, node, controllerAddress(id));
    }

    private void configure(int id, KagamiProcess node, String controllerAddress) {
        node.configure("node.id", Integer.toString(id));
        node.configure("listeners", "PLAINTEXT://" + node.bootstrap() + ",CONTROLLER://" + controllerAddress);
        node.configure("controller.listener.names", "CONTROLLER");
        config.forEach(node::configure);
    }

    /** Starts all nodes that do not run, at the same time, and waits until they are ready. */
    public void start() {
        List<KagamiProcess> stopped =
                nodes.values().stream().filter(node -> !node.alive()).toList();
        stopped.forEach(KagamiProcess::spawn);
        stopped.forEach(KagamiProcess::awaitReady);
    }

    public KagamiProcess node(int id) {
        return nodes.get(id);
    }

    public List<Integer> ids() {
        return List.copyOf(nodes.keySet());
    }

    public String bootstrap() {
        return nodes.values().stream().map(KagamiProcess::bootstrap).collect(Collectors.joining(","));
    }

    public String controllerAddress(int id) {
        return controllerAddresses.get(id);
    }

    public String controllerAddresses() {
        return String.join(",", controllerAddresses.values());
    }

    /** Sets how {@link #admin} and {@link #client} connect, before their first use. The default is the PLAINTEXT listeners. */
    public void connectWith(ClientProperties properties) {
        client = properties;
    }

    public ClientProperties client() {
        return client != null ? client : ClientProperties.of("bootstrap.servers", bootstrap());
    }

    /** Closed with the cluster. */
    public Admin admin() {
        if (admin == null) {
            admin = Admin.create(client().configs());
        }
        return admin;
    }

    /** Kills the node if it runs, and deletes its data and metadata. */
    public void wipe(int id) {
        if (node(id).alive()) {
            node(id).kill9();
        }
        try {
            TestDirs.remove(node(id).data());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot wipe node " + id, e);
        }
    }

    /** Creates a topic with min.insync.replicas=2 once all running nodes are active, and waits until its replicas are in sync. */
    public void createTopic(String topic, int partitions, int replicationFactor) {
        awaitBrokers();
        NewTopic wanted =
                new NewTopic(topic, partitions, (short) replicationFactor).configs(Map.of("min.insync.replicas", "2"));
        Fill.get(admin().createTopics(List.of(wanted)).all());
        Eventually.succeeds(SOON, () -> assertThat(partitions(topic)).hasSize(partitions));
        awaitInSync();
    }

    public List<TopicPartitionInfo> partitions(String topic) {
        return Fill.get(admin().describeTopics(List.of(topic)).allTopicNames())
                .get(topic)
                .partitions();
    }

    public int leader(String topic, int partition) {
        return partitions(topic).get(partition).leader().id();
    }

    public QuorumInfo quorum() {
        return Fill.get(admin().describeMetadataQuorum().quorumInfo());
    }

    /** The directory ids of the voters, by node id. */
    public Map<Integer, Uuid> voters() {
        return quorum().voters().stream()
                .collect(Collectors.toMap(
                        QuorumInfo.ReplicaState::replicaId, QuorumInfo.ReplicaState::replicaDirectoryId));
    }

    /** Makes a running observer a voter. */
    public void addVoter(int id) {
        int port = RawKafka.address(controllerAddress(id)).getPort();
        Fill.get(admin().addRaftVoter(
                        id, directoryId(id), Set.of(new RaftVoterEndpoint("CONTROLLER", "127.0.0.1", port)))
                .all());
    }

    public Path metadataDirectory(int id) {
        return node(id).data().resolve("cluster_metadata");
    }

    public Uuid directoryId(int id) {
        String key = "directory.id=";
        return Checkout.read(metadataDirectory(id).resolve("meta.properties"))
                .lines()
                .filter(line -> line.startsWith(key))
                .map(line -> Uuid.fromString(line.substring(key.length())))
                .findFirst()
                .orElseThrow();
    }

    /** Waits until the active brokers are exactly the running nodes. */
    public void awaitBrokers() {
        List<Integer> running = ids().stream().filter(id -> node(id).alive()).toList();
        Eventually.succeeds(
                SOON, () -> assertThat(ids(Fill.get(admin().describeCluster().nodes())))
                        .as("active brokers")
                        .containsExactlyInAnyOrderElementsOf(running));
    }

    /** Waits until every running node reports that all replicas of all topics are in sync. */
    public void awaitInSync() {
        Eventually.succeeds(SOON, () -> {
            for (TopicDescription topic : topics()) {
                for (TopicPartitionInfo partition : topic.partitions()) {
                    assertThat(ids(partition.isr()))
                            .as("ISR of %s-%d", topic.name(), partition.partition())
                            .containsExactlyInAnyOrderElementsOf(ids(partition.replicas()));
                }
            }
            for (int id : ids()) {
                if (node(id).alive()) {
                    assertThat(metric(id, "kagami_under_replicated_partitions"))
                            .as("under-replicated partitions of node %d", id)
                            .isZero();
                }
            }
        });
    }

    /** The value of a metric without labels. */
    public double metric(int id, String metric) {
        return node(id).http("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(metric + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(metric.length())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("node " + id + " has no metric " + metric));
    }

    /** Waits until the segment files of each partition hold the same bytes on all its replicas, from its log start offset on. Compaction must not have run. */
    public void assertReplicasIdentical() {
        Eventually.succeeds(SOON, () -> {
            for (TopicDescription topic : topics()) {
                for (TopicPartitionInfo partition : topic.partitions()) {
                    TopicPartition log = new TopicPartition(topic.name(), partition.partition());
                    Map<Integer, String> contents = contents(log, partition.replicas(), 0);
                    if (Set.copyOf(contents.values()).size() > 1) {
                        // Each replica deletes its segments below the log start offset in its own time.
                        long start = Fill.get(admin().listOffsets(Map.of(log, OffsetSpec.earliest()))
                                        .partitionResult(log))
                                .offset();
                        contents = contents(log, partition.replicas(), start);
                    }
                    assertThat(Set.copyOf(contents.values()))
                            .as("replicas of %s: %s", log, contents)
                            .hasSize(1);
                }
            }
        });
    }

    private Map<Integer, String> contents(TopicPartition log, List<Node> replicas, long fromOffset) throws IOException {
        Map<Integer, String> contents = new HashMap<>();
        for (int id : ids(replicas)) {
            contents.put(id, content(node(id).data().resolve(log.toString()), fromOffset));
        }
        return contents;
    }

    /** The size and checksum of a log's segments in order; replicas may roll at different offsets. */
    public static String content(Path log) throws IOException {
        return content(log, 0);
    }

    private static String content(Path log, long fromOffset) throws IOException {
        CRC32C checksum = new CRC32C();
        long size = 0;
        try (Stream<Path> files = Files.list(log)) {
            for (Path segment : files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList()) {
                byte[] bytes = Files.readAllBytes(segment);
                int skipped = 0;
                for (RecordBatch batch :
                        MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
                    if (batch.lastOffset() >= fromOffset) {
                        break;
                    }
                    skipped += batch.sizeInBytes();
                }
                checksum.update(bytes, skipped, bytes.length - skipped);
                size += bytes.length - skipped;
            }
        }
        return size + " bytes, CRC " + Long.toHexString(checksum.getValue());
    }

    private Collection<TopicDescription> topics() {
        Set<String> names = Fill.get(
                admin().listTopics(new ListTopicsOptions().listInternal(true)).names());
        return Fill.get(admin().describeTopics(names).allTopicNames()).values();
    }

    public static List<Integer> ids(Collection<Node> brokers) {
        return brokers.stream().map(Node::id).toList();
    }

    /** Checks the nodes for leaks and bugs, and kills them: without a quorum, the last ones would wait for a controlled shutdown. */
    @Override
    public void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
        try {
            nodes.values().parallelStream().filter(KagamiProcess::alive).forEach(KagamiProcess::provokeLeakReports);
        } finally {
            nodes.values().stream().filter(KagamiProcess::alive).forEach(KagamiProcess::kill9);
        }
        Assertions.assertAll(nodes.values().stream().map(node -> node::close));
    }
}
