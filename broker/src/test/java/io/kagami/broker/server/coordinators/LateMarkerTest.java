package io.kagami.broker.server.coordinators;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Under transaction version 2, a marker has the epoch of the producer's next transaction and must not end that transaction. */
class LateMarkerTest {
    private static final long PRODUCER = 7;
    private static final short EPOCH = 1;
    private static final Duration SOON = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private RaftCluster cluster;
    private LogDirectory logs;
    private PartitionLoops loops;
    private PartitionTable partitions;
    private GroupApis apis;

    @BeforeEach
    void open() {
        cluster = RaftCluster.start(directory.resolve("meta"), 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        logs = FileLogDirectory.open(directory.resolve("data"), name -> LogOptions.DEFAULT, InstantSource.system());
        loops = new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        partitions = new PartitionTable(
                logs, loops, (topic, overrides) -> LogOptions.DEFAULT, Map::of, TestNodes.UNREGISTERED);
        cluster.prepare(partitions::follow);
        for (String topic : List.of("t", TxnTopic.NAME, OffsetsTopic.NAME)) {
            get(cluster.createTopic(
                    topic, Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1)));
        }
    }

    @AfterEach
    void close() {
        apis.close();
        partitions.close();
        loops.close();
        logs.close();
        cluster.close();
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    private void startCoordinators() {
        apis = GroupApis.start(
                cluster,
                partitions,
                new NoPeers(),
                new NodeCalls(cluster, new NoPeers()),
                TestNodes.groups(listener -> new HostPort("localhost", 9092), GroupLimits.DEFAULT, 50, 0),
                TestNodes.TRANSACTIONS,
                TestNodes.clocks(InstantSource.system()));
        apis.openTransactions();
    }

    private Partition partition(String topic) {
        return partitions.get(topic, 0).orElseThrow();
    }

    private void beginTransaction(String topic) {
        get(partition(topic)
                .append(MemoryRecords.withTransactionalRecords(
                                Compression.NONE, PRODUCER, EPOCH, 0, new SimpleRecord(new byte[1]))
                        .buffer()));
    }

    private Errors writeMarker(String topic, long producerId, short epoch, byte transactionVersion) {
        WriteTxnMarkersRequestData body = new WriteTxnMarkersRequestData()
                .setMarkers(List.of(new WritableTxnMarker()
                        .setProducerId(producerId)
                        .setProducerEpoch(epoch)
                        .setTransactionVersion(transactionVersion)
                        .setTopics(List.of(
                                new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(List.of(0))))));
        RequestHeaderData header =
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion((short) 2);
        Request request = new Request(ApiTable.find(body.apiKey()), header, body, Unpooled.EMPTY_BUFFER, 0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
        WriteTxnMarkersResponseData response = (WriteTxnMarkersResponseData)
                get(apis.handlers().get(body.apiKey()).handle(request, session));
        return Errors.forCode(
                response.markers().get(0).topics().get(0).partitions().get(0).errorCode());
    }

    @ParameterizedTest
    @CsvSource({
        "t, 2, 1, INVALID_PRODUCER_EPOCH",
        "t, 2, 2, NONE",
        "t, 1, 1, NONE",
        "t, 0, 1, NONE",
        "__consumer_offsets, 2, 1, INVALID_PRODUCER_EPOCH",
        "__consumer_offsets, 2, 2, NONE"
    })
    void onlyAVersion2MarkerNeedsAHigherEpoch(String topic, byte version, short epoch, Errors expected) {
        startCoordinators();
        // Another producer's marker succeeds as soon as the group coordinator has loaded the partition.
        await().atMost(SOON).until(() -> writeMarker(topic, PRODUCER + 1, epoch, version) == Errors.NONE);
        beginTransaction(topic);
        assertThat(writeMarker(topic, PRODUCER, epoch, version)).isEqualTo(expected);
        assertThat(partition(topic).view().lastStableOffset()).isEqualTo(expected == Errors.NONE ? 3 : 1);
        assertThat(writeMarker(topic, PRODUCER, epoch, version)).as("a retry").isEqualTo(expected);
    }

    /** A power failure lost everything after PREPARE_COMMIT in the transaction log, while the topic kept the next transaction's record. */
    @Test
    void aReplayedCommitDoesNotCommitTheNextTransaction() {
        Set<TopicPartition> written = Set.of(new TopicPartition("t", 0));
        TxnRecord prepared = new TxnRecord(
                "x",
                new Txn(
                        "x",
                        PRODUCER,
                        -1,
                        -1,
                        EPOCH,
                        (short) 0,
                        600_000,
                        TxnPhase.PREPARE_COMMIT,
                        written,
                        0,
                        0,
                        (short) 2));
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        batch.append(0, TxnRecords.key(prepared), TxnRecords.value(prepared));
        get(partition(TxnTopic.NAME).append(batch.build()));
        beginTransaction("t");

        startCoordinators();
        await().atMost(SOON).until(() -> partition(TxnTopic.NAME).highWatermark() > 1);
        Txn next = get(apis.transactions().find("x")).orElseThrow();
        assertThat(partition("t").view().lastStableOffset())
                .as("last stable offset")
                .isZero();
        assertThat(next.phase()).isEqualTo(TxnPhase.ONGOING);
        assertThat(next.partitions()).isEqualTo(written);
    }
}
