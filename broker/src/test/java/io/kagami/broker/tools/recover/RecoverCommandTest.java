package io.kagami.broker.tools.recover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.Broker;
import io.kagami.broker.TestPorts;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.metadata.core.ClusterRecordCodec;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.log.disk.Checkpoint;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.NettyConnection;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.raft.core.Entry;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.QuorumRecovery;
import io.kagami.raft.store.Superseded;
import io.netty.channel.EventLoopGroup;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers in this process, which stop without a controlled shutdown. */
class RecoverCommandTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final int NODES = 3;

    @TempDir
    Path dir;

    private final Map<Integer, Broker> running = new ConcurrentHashMap<>();
    private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final List<Integer> ports = new ArrayList<>();

    @BeforeEach
    void writeConfigs() throws IOException {
        ports.addAll(TestPorts.reserve(2 * NODES));
        List<String> voters = IntStream.rangeClosed(1, NODES)
                .mapToObj(id -> id + "@" + controller(id))
                .toList();
        for (int id = 1; id <= NODES; id++) {
            Files.write(
                    config(id),
                    List.of(
                            "node.id=" + id,
                            "process.roles=broker,controller",
                            "log.dirs=" + data(id),
                            "listeners=PLAINTEXT://" + address(id) + ",CONTROLLER://" + controller(id),
                            "metrics.listener=http://127.0.0.1:0",
                            "controller.listener.names=CONTROLLER",
                            "controller.quorum.voters=" + String.join(",", voters),
                            "controlled.shutdown.enable=false",
                            "broker.session.timeout.ms=60000",
                            "default.replication.factor=3",
                            "min.insync.replicas=2"));
        }
    }

    @AfterEach
    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
        assertThat(fatal).isEmpty();
    }

    private String address(int id) {
        return "127.0.0.1:" + ports.get(id - 1);
    }

    private String controller(int id) {
        return "127.0.0.1:" + ports.get(NODES + id - 1);
    }

    private Path config(int id) {
        return dir.resolve(id + ".properties");
    }

    private Path data(int id) {
        return dir.resolve("data-" + id);
    }

    private void start(int... ids) {
        Arrays.stream(ids)
                .mapToObj(id -> CompletableFuture.runAsync(() -> open(id), task -> new Thread(task).start()))
                .toList()
                .forEach(started ->
                        started.orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join());
    }

    private void open(int id) {
        try {
            BrokerConfig config = BrokerConfig.load(config(id), List.of());
            running.put(id, Broker.start(config, InstantSource.system(), (what, failure) -> fatal.add(failure)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void stop(int id) {
        running.remove(id).close();
    }

    private int recover(int id, String... options) {
        output.reset();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        return RecoverCommand.run(
                Stream.concat(Stream.of("--config", config(id).toString()), Arrays.stream(options))
                        .toArray(String[]::new),
                out,
                out);
    }

    private Admin admin() {
        return Admin.create(Map.of("bootstrap.servers", address(1)));
    }

    private void create(NewTopic... topics) throws Exception {
        try (Admin admin = admin()) {
            Awaitility.await()
                    .atMost(SOON)
                    .until(() -> admin.describeCluster().nodes().get().size() == running.size());
            admin.createTopics(List.of(topics)).all().get();
        }
    }

    /** Returns the offset of the record. */
    private long produce(String topic) throws Exception {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", address(1)), new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>(topic, "value")).get().offset();
        }
    }

    /** Reads the ledger page by page, as every release of the CLI does. */
    private List<Map<?, ?>> ledger(String mirrorOrNull) {
        List<Map<?, ?>> entries = new ArrayList<>();
        EventLoopGroup loops = Transports.newGroup(1, "test-client");
        ClientOptions options = new ClientOptions(List.of(address(1)), "test", SOON, SOON, -1, 1 << 20);
        try (Connection connection = NettyConnection.connect(options, HostPort.parse(address(1), -1), loops)
                .join()) {
            for (long offset = 0; offset >= 0; ) {
                ReadMirrorLedgerRequest request = new ReadMirrorLedgerRequest(false, mirrorOrNull, List.of(), offset);
                try (var reply = connection
                        .send(PrivateMessages.request(PrivateApi.READ_MIRROR_LEDGER, request))
                        .join()) {
                    ReadMirrorLedgerResponse page = (ReadMirrorLedgerResponse) ((PrivateMessage) reply.body()).body();
                    assertThat(page.errorCode()).isZero();
                    page.texts().forEach(text -> entries.add((Map<?, ?>) JsonText.read(text)));
                    offset = page.nextOffset();
                }
            }
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
        return entries;
    }

    /** Appends to the stopped node's log a reassignment, which gives its new replica a pending truncation. */
    private void appendUncommittedMoveToNode1(Uuid topicId) {
        byte[] record = ClusterRecordCodec.encode(
                new PartitionsReassigned(List.of(new Reassignment(new PartitionId(topicId, 0), List.of(1)))));
        byte[] command = ByteBuffer.allocate(2 * Long.BYTES + record.length)
                .putLong(0)
                .putLong(0)
                .put(record)
                .array();
        try (FileRaftStore store = FileRaftStore.open(data(1).resolve("cluster_metadata"))) {
            QuorumRecovery log = new QuorumRecovery(store);
            store.append(List.of(new Entry(log.lastIndex() + 1, log.lastTerm(), Entry.Kind.COMMAND, command)));
        }
    }

    private Map<Path, Integer> checksums(int id) throws IOException {
        Map<Path, Integer> checksums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(data(id))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                checksums.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return checksums;
    }

    /** It may be an older copy, although the metadata calls its replicas in sync. */
    private void assertAnUnstampedDirectoryIsIncomplete() throws IOException {
        Path stamp = data(1).resolve(StampFile.NAME);
        List<Path> files = List.of(stamp, Checkpoint.copyOf(stamp));
        for (Path file : files) {
            Files.move(file, dir.resolve(file.getFileName()));
        }
        assertThat(recover(1)).isEqualTo(StorageTool.OK);
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("everywhere: 0");
        for (Path file : files) {
            Files.move(dir.resolve(file.getFileName()), file);
        }
    }

    @Test
    void theLastNodeBecomesWritableAndOldNodesJoinOnlyWhenEmpty() throws Exception {
        start(1, 2, 3);
        create(
                new NewTopic("everywhere", Map.of(0, List.of(2, 3, 1))),
                new NewTopic("elsewhere", Map.of(0, List.of(2, 3))),
                new NewTopic("moving", Map.of(0, List.of(2))));
        Uuid moving;
        try (Admin admin = admin()) {
            moving = Awaitility.await()
                    .atMost(SOON)
                    .ignoreExceptions()
                    .until(
                            () -> admin.describeTopics(List.of("moving"))
                                    .allTopicNames()
                                    .get()
                                    .get("moving")
                                    .topicId(),
                            Objects::nonNull);
        }
        produce("everywhere");
        produce("elsewhere");
        assertThat(recover(1, "--yes")).as("while the node runs").isEqualTo(StorageTool.FAILED);
        stop(2);
        Map<Path, Integer> stopped = checksums(2);
        assertThat(recover(2, "--yes")).as("while the quorum runs").isEqualTo(StorageTool.FAILED);
        assertThat(checksums(2)).isEqualTo(stopped);
        stop(3);
        // A stopping node closes its listeners before its metadata log, which can therefore get its fencing. The
        // survivor must stay in the ISR.
        stop(1);
        appendUncommittedMoveToNode1(moving);
        Map<Path, Integer> before = checksums(1);
        assertThat(recover(1, "--survivors", "9", "--yes")).isEqualTo(StorageTool.FAILED);
        assertThat(recover(1)).isEqualTo(StorageTool.OK);
        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("elsewhere: 0")
                .doesNotContain("everywhere");
        assertThat(checksums(1)).isEqualTo(before);
        assertAnUnstampedDirectoryIsIncomplete();

        assertThat(recover(1, "--yes")).isEqualTo(StorageTool.OK);
        Map<Path, Integer> recovered = checksums(1);
        assertThat(recover(1, "--yes")).isEqualTo(StorageTool.OK);
        assertThat(recover(1, "--survivors", "2", "--yes")).isEqualTo(StorageTool.FAILED);
        assertThat(checksums(1)).isEqualTo(recovered);

        start(1);
        assertThat(ledger(null))
                .extracting(entry -> entry.get("kind"), entry -> entry.get("topic"))
                .containsExactly(
                        tuple("QUORUM_RECOVERED", ""), tuple("LOG_LOST", "elsewhere"), tuple("LOG_LOST", "moving"));
        assertThat(ledger("unknown")).isEmpty();
        assertThat(produce("everywhere")).isEqualTo(1);
        assertThat(produce("elsewhere")).isZero();
        assertThat(produce("moving")).isZero();
        assertThat(produce("created-with-the-defaults")).isZero();

        assertThatThrownBy(() -> start(2)).hasCauseInstanceOf(Superseded.class);
        assertThat(recover(3, "--yes")).as("a second recovery").isEqualTo(StorageTool.FAILED);
        Files.move(data(2).resolve("cluster_metadata"), dir.resolve("old-metadata-2"));
        assertThatThrownBy(() -> start(2)).as("with its logs only").hasRootCauseInstanceOf(IOException.class);
        assertThat(data(2).resolve("elsewhere-0")).isNotEmptyDirectory();
        Files.move(data(2), dir.resolve("old-2"));
        start(2);
        create(new NewTopic("on-both", 1, (short) 2));
        assertThat(produce("on-both")).isZero();
    }

    @Test
    @Tag("full")
    void aNamedSurvivorRejoinsWithItsData() throws Exception {
        start(1, 2, 3);
        create(new NewTopic("shared", Map.of(0, List.of(3, 2, 1))), new NewTopic("apart", Map.of(0, List.of(3, 2))));
        produce("shared");
        produce("apart");
        stopAll();

        assertThat(recover(1, "--survivors", "2", "--yes")).isEqualTo(StorageTool.OK);
        start(1, 2);

        assertThat(produce("shared")).isEqualTo(1);
        assertThat(produce("apart")).isEqualTo(1);
        try (Admin admin = admin()) {
            assertThat(admin.describeCluster().nodes().get())
                    .extracting(Node::id)
                    .containsExactlyInAnyOrder(1, 2);
        }
        assertTheLossOfTheOnlyReplicaGetsADatedEntry();
        stopAll();
        assertThat(recover(2, "--yes")).as("on an observer").isEqualTo(StorageTool.FAILED);
    }

    private void assertTheLossOfTheOnlyReplicaGetsADatedEntry() throws Exception {
        stop(2);
        Files.move(data(2).resolve("apart-0"), dir.resolve("lost-log"));
        start(2);
        Awaitility.await()
                .atMost(SOON)
                .untilAsserted(() -> assertThat(ledger(null))
                        .extracting(
                                entry -> entry.get("kind"),
                                entry -> entry.get("topic"),
                                entry -> (Long) entry.get("timeMs") > 0)
                        .containsExactly(tuple("QUORUM_RECOVERED", "", true), tuple("LOG_LOST", "apart", true)));
    }

    @Test
    void wrongArgumentsAndAnEmptyDirectoryAreRefused() {
        assertThat(recover(1, "--survivors", "two")).isEqualTo(StorageTool.USAGE);
        assertThat(recover(1, "--force")).isEqualTo(StorageTool.USAGE);
        assertThat(recover(1, "--yes")).isEqualTo(StorageTool.FAILED);
        assertThat(data(1)).doesNotExist();
    }
}
