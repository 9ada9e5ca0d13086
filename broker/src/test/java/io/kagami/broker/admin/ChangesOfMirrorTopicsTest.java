package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.Releases;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.mirror.ports.ClusterGroups;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.PartitionLoops;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.partition.api.produce.ForwardedWrites;
import io.kagami.broker.partition.api.produce.ProduceHandler;
import io.kagami.broker.server.coordinators.GroupApis;
import io.kagami.broker.transaction.api.TransactionalAppends;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/**
 * Everything that a client may change of a topic, tried in every state of a mirror topic, each time beside an ordinary topic in the same
 * request. An api that is new in the table fails the first test until it has its place here.
 */
class ChangesOfMirrorTopicsTest {
    /** Change no topic: readers, what concerns groups, producers or connections, and the commands of mirrors, which have tests of their own. */
    private static final Set<String> HARMLESS = Set.of(
            "Fetch",
            "ListOffsets",
            "Metadata", // creates missing topics only
            "OffsetFetch",
            "FindCoordinator",
            "JoinGroup",
            "Heartbeat",
            "LeaveGroup",
            "SyncGroup",
            "ConsumerGroupHeartbeat",
            "ConsumerGroupDescribe",
            "ShareGroupHeartbeat",
            "ShareGroupDescribe",
            "ShareFetch",
            "ShareAcknowledge",
            "ReadShareGroupState",
            "WriteShareGroupState",
            "DescribeShareGroupOffsets",
            "AlterShareGroupOffsets",
            "DeleteShareGroupOffsets",
            "StreamsGroupDescribe",
            "StreamsGroupHeartbeat", // creates missing topics only
            "DescribeGroups",
            "ListGroups",
            "ApiVersions",
            "InitProducerId",
            "OffsetForLeaderEpoch",
            "AlterReplicaLogDirs", // to another disk, as it is
            "DescribeQuorum",
            "DescribeConfigs",
            "DeleteGroups",
            "DescribeCluster",
            "DescribeTopicPartitions",
            "AddPartitionsToTxn", // announces a change, for all topics or none: see below
            "AddOffsetsToTxn",
            "EndTxn",
            "TxnOffsetCommit",
            "DescribeAcls",
            "CreateAcls",
            "DeleteAcls",
            "SaslHandshake",
            "SaslAuthenticate",
            "DescribeClientQuotas",
            "AlterClientQuotas",
            "DescribeUserScramCredentials",
            "AlterUserScramCredentials",
            "DescribeLogDirs",
            "ElectLeaders",
            "AlterPartitionReassignments",
            "ListPartitionReassignments",
            "ListConfigResources",
            "DescribeProducers",
            "DescribeTransactions",
            "ListTransactions",
            "UpdateFeatures",
            "AddRaftVoter",
            "RemoveRaftVoter",
            "UnregisterBroker");

    private static final Set<Phase> NEVER = EnumSet.noneOf(Phase.class);
    private static final Set<Phase> STOPPED = EnumSet.of(Phase.STOPPED);
    private static final Set<Phase> ALWAYS = EnumSet.allOf(Phase.class);
    /** The mirror takes over no more settings. Who waits for a stop because a disk is full must be able to shorten the retention. */
    private static final Set<Phase> LEAVING = EnumSet.of(Phase.STOPPING, Phase.STOPPED);

    /** Sends one request that changes both topics; error codes by topic. */
    private interface Change {
        Map<String, Short> make(String mirrored, String ordinary);
    }

    /** @param allowed states of the mirror topic in which it succeeds */
    private record Row(Set<Phase> allowed, Errors otherwise, Change change) {}

    private final Map<String, Row> rows = Map.of(
            "Produce", new Row(STOPPED, Errors.INVALID_REQUEST, this::produce),
            "WriteTxnMarkers", new Row(STOPPED, Errors.INVALID_REQUEST, this::writeMarkers),
            "CreateTopics", new Row(NEVER, Errors.TOPIC_ALREADY_EXISTS, this::createTopics),
            "DeleteTopics", new Row(STOPPED, Errors.INVALID_REQUEST, this::deleteTopics),
            "DeleteRecords", new Row(STOPPED, Errors.INVALID_REQUEST, this::deleteRecords),
            "CreatePartitions", new Row(STOPPED, Errors.INVALID_REQUEST, this::createPartitions),
            "AlterConfigs", new Row(LEAVING, Errors.INVALID_REQUEST, this::alterConfigs),
            "IncrementalAlterConfigs", new Row(LEAVING, Errors.INVALID_REQUEST, this::alterConfigsIncrementally),
            // reading a mirror topic is what it is for
            "OffsetCommit", new Row(ALWAYS, Errors.NONE, this::commit),
            "OffsetDelete", new Row(ALWAYS, Errors.NONE, this::deleteOffsets));

    @TempDir
    Path directory;

    private final Map<Short, Handler> handlers = new HashMap<>();
    private final List<AutoCloseable> closing = new ArrayList<>();
    private RaftCluster cluster;
    private PartitionTable partitions;
    private Phase phase;
    private int number;

    @BeforeEach
    void start() {
        InstantSource clock = InstantSource.system();
        cluster = RaftCluster.start(directory.resolve("meta"), 1, null, clock, failure -> {
            throw new AssertionError(failure);
        });
        LogDirectory logs = FileLogDirectory.open(directory.resolve("data"), name -> LogOptions.DEFAULT, clock);
        PartitionLoops loops = new PartitionLoops(2, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        partitions = new PartitionTable(
                logs, loops, (topic, overrides) -> LogOptions.DEFAULT, Map::of, TestNodes.UNREGISTERED);
        partitions.upkeep().phases((topic, partition) -> phase);
        cluster.prepare(partitions::follow);
        GroupApis groups = GroupApis.start(
                cluster,
                partitions,
                new NoPeers(),
                new NodeCalls(cluster, new NoPeers()),
                TestNodes.groups(listener -> new HostPort("here", 9092), GroupLimits.DEFAULT, 1, 0),
                TestNodes.TRANSACTIONS,
                TestNodes.clocks(clock));
        groups.failovers().probeSourcesWith(mirror -> CompletableFuture.completedFuture(true));
        groups.openTransactions();
        handlers.putAll(groups.handlers());
        handlers.putAll(MetadataApis.handlers(
                cluster,
                new MetadataOptions(
                        listener -> new HostPort("here", 9092),
                        false,
                        true,
                        1,
                        (short) 1,
                        Map.of(),
                        Map.of(),
                        (wanted, together) -> Optional.empty(),
                        Map.of()),
                (topic, partition) -> true,
                Admissions.in(directory)));
        handlers.put(
                ApiTable.PRODUCE,
                new ProduceHandler(
                        partitions,
                        new TransactionalAppends(groups.transactions()::within)::append,
                        new ForwardedWrites(partitions, (mirror, writes) -> {
                            throw new AssertionError("No topic is forwarded.");
                        }),
                        groups.failovers(),
                        1 << 20,
                        clock));
        handlers.put(new DeleteRecordsRequestData().apiKey(), new DeleteRecordsHandler(partitions));
        cluster.propose(new MirrorCreated("m", Map.of("bootstrap.servers", "there:9092")))
                .toCompletableFuture()
                .join();
        // makes the topic of the coordinators and waits until it is read
        new ClusterGroups(cluster, new NodeCalls(cluster, new NoPeers()), groups.local(), null)
                .commit("g", Map.of())
                .toCompletableFuture()
                .join();
        closing.addAll(List.of(groups, partitions::close, loops, logs, cluster));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : closing) {
            each.close();
        }
    }

    @Test
    void everyApiIsKnownToChangeTopicsOrNot() {
        Set<String> known = new TreeSet<>(HARMLESS);
        known.addAll(rows.keySet());
        assertThat(ApiTable.SUPPORTED.stream()
                        .filter(api -> api.visibility() == Api.Visibility.PUBLIC)
                        .map(Api::name)
                        .collect(Collectors.toSet()))
                .as("a new api: does it change topics? Then it needs a row here, else a place in HARMLESS")
                .isEqualTo(known);
    }

    @Test
    void aMirrorTopicChangesOnlyWhenItsMirrorHasLeftItAndOtherTopicsOfTheRequestAlways() {
        rows.forEach((api, row) -> {
            for (Phase each : Phase.values()) {
                phase = each;
                String mirrored = mirrorTopic();
                String ordinary = "ordinary-" + number;
                if (!api.equals("CreateTopics")) {
                    create(ordinary, null);
                }
                Errors refusal =
                        api.equals("Produce") && each == Phase.STOPPING ? Errors.NOT_ENOUGH_REPLICAS : row.otherwise();
                Map<String, Short> codes = row.change().make(mirrored, ordinary);
                assertThat(Errors.forCode(codes.get(mirrored)))
                        .as("%s of a topic that is %s", api, each)
                        .isEqualTo(row.allowed().contains(each) ? Errors.NONE : refusal);
                assertThat(Errors.forCode(codes.get(ordinary)))
                        .as("%s of an ordinary topic beside one that is %s", api, each)
                        .isEqualTo(Errors.NONE);
            }
        });
    }

    @Test
    void aRefusedWriteIsLoggedOnceWithItsTopicAndClient() {
        phase = Phase.MIRRORING;
        String mirrored = mirrorTopic();
        create("ordinary", null);
        Logger logger = (Logger) LoggerFactory.getLogger(ProduceHandler.class.getPackageName());
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        logger.addAppender(lines);
        try {
            produce(mirrored, "ordinary");
            produce(mirrored, "ordinary");
        } finally {
            logger.detachAppender(lines);
        }
        assertThat(lines.list).singleElement().satisfies(line -> assertThat(line.getKeyValuePairs())
                .contains(new KeyValuePair("topic", mirrored), new KeyValuePair("clientId", "app")));
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, INVALID_REQUEST, OPERATION_NOT_ATTEMPTED",
        "STOPPING, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_LOAD_IN_PROGRESS"
    })
    void noTransactionTakesInAMirrorTopic(Phase in, Errors ofMirrored, Errors ofOrdinary) {
        phase = in;
        String mirrored = mirrorTopic();
        create("ordinary", null);
        AddPartitionsToTxnRequestData body = new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId("t");
        for (String topic : List.of(mirrored, "ordinary")) {
            body.v3AndBelowTopics()
                    .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        }
        Map<String, Errors> codes = new HashMap<>();
        ask(AddPartitionsToTxnResponseData.class, body, 3)
                .resultsByTopicV3AndBelow()
                .forEach(topic -> codes.put(
                        topic.name(),
                        Errors.forCode(
                                topic.resultsByPartition().iterator().next().partitionErrorCode())));
        assertThat(codes).isEqualTo(Map.of(mirrored, ofMirrored, "ordinary", ofOrdinary));
    }

    /** As the commands and the engine leave it in this state. */
    private String mirrorTopic() {
        String name = "mirrored-" + ++number;
        create(name, "m");
        Desired desired =
                switch (phase) {
                    case PAUSING, PAUSED -> Desired.PAUSED;
                    case STOPPING, STOPPED -> Desired.STOPPED;
                    default -> Desired.MIRRORING;
                };
        cluster.propose(new DesiredSet("m", List.of(name), desired, Set.of()))
                .toCompletableFuture()
                .join();
        if (phase == Phase.STOPPED) {
            Releases.of(cluster, name);
        }
        return name;
    }

    private void create(String name, String mirror) {
        Uuid id = Uuid.randomUuid();
        cluster.createTopic(name, id, List.of(10), Map.of(), mirror, id, Placement.automatic(1))
                .toCompletableFuture()
                .join();
    }

    private <T extends ApiMessage> T ask(Class<T> type, ApiMessage body, int version) {
        Request request = new Request(
                ApiTable.find(body.apiKey()),
                new RequestHeaderData()
                        .setClientId("app")
                        .setRequestApiKey(body.apiKey())
                        .setRequestApiVersion((short) version),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5), "PLAINTEXT");
        return type.cast(handlers.get(body.apiKey())
                .handle(request, session)
                .toCompletableFuture()
                .join());
    }

    private Map<String, Short> produce(String... topics) {
        ProduceRequestData body = new ProduceRequestData().setAcks((short) -1);
        for (String topic : topics) {
            PartitionProduceData data = new PartitionProduceData()
                    .setRecords(RecordBatches.toRecords(new BatchBuilder(Codec.NONE)
                            .append(System.nanoTime() / 1_000_000, null, new byte[10])
                            .build()));
            body.topicData().add(new TopicProduceData().setName(topic).setPartitionData(List.of(data)));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(ProduceResponseData.class, body, 12)
                .responses()
                .forEach(topic -> codes.put(
                        topic.name(), topic.partitionResponses().get(0).errorCode()));
        return codes;
    }

    private Map<String, Short> writeMarkers(String... topics) {
        WritableTxnMarker marker = new WritableTxnMarker().setProducerId(5);
        for (String topic : topics) {
            marker.topics().add(new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(List.of(0)));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(WriteTxnMarkersResponseData.class, new WriteTxnMarkersRequestData().setMarkers(List.of(marker)), 1)
                .markers()
                .get(0)
                .topics()
                .forEach(topic ->
                        codes.put(topic.name(), topic.partitions().get(0).errorCode()));
        return codes;
    }

    private Map<String, Short> createTopics(String... topics) {
        CreateTopicsRequestData body = new CreateTopicsRequestData();
        for (String topic : topics) {
            body.topics()
                    .add(new CreatableTopic().setName(topic).setNumPartitions(1).setReplicationFactor((short) 1));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(CreateTopicsResponseData.class, body, 7)
                .topics()
                .forEach(topic -> codes.put(topic.name(), topic.errorCode()));
        return codes;
    }

    private Map<String, Short> deleteTopics(String... topics) {
        DeleteTopicsRequestData body = new DeleteTopicsRequestData();
        for (String topic : topics) {
            body.topics().add(new DeleteTopicState().setName(topic));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(DeleteTopicsResponseData.class, body, 6)
                .responses()
                .forEach(topic -> codes.put(topic.name(), topic.errorCode()));
        return codes;
    }

    private Map<String, Short> deleteRecords(String... topics) {
        DeleteRecordsRequestData body = new DeleteRecordsRequestData();
        for (String topic : topics) {
            body.topics()
                    .add(new DeleteRecordsTopic()
                            .setName(topic)
                            .setPartitions(List.of(new DeleteRecordsPartition().setOffset(-1))));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(DeleteRecordsResponseData.class, body, 2)
                .topics()
                .forEach(topic -> codes.put(
                        topic.name(), topic.partitions().iterator().next().errorCode()));
        return codes;
    }

    private Map<String, Short> createPartitions(String... topics) {
        CreatePartitionsRequestData body = new CreatePartitionsRequestData();
        for (String topic : topics) {
            body.topics()
                    .add(new CreatePartitionsTopic().setName(topic).setCount(3).setAssignments(null));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(CreatePartitionsResponseData.class, body, 3)
                .results()
                .forEach(topic -> codes.put(topic.name(), topic.errorCode()));
        return codes;
    }

    private Map<String, Short> alterConfigs(String... topics) {
        AlterConfigsRequestData body = new AlterConfigsRequestData();
        for (String topic : topics) {
            AlterConfigsRequestData.AlterConfigsResource resource = new AlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType((byte) 2)
                    .setResourceName(topic);
            resource.configs()
                    .add(new AlterConfigsRequestData.AlterableConfig()
                            .setName("retention.ms")
                            .setValue("5"));
            body.resources().add(resource);
        }
        Map<String, Short> codes = new HashMap<>();
        ask(AlterConfigsResponseData.class, body, 2)
                .responses()
                .forEach(topic -> codes.put(topic.resourceName(), topic.errorCode()));
        return codes;
    }

    private Map<String, Short> alterConfigsIncrementally(String... topics) {
        IncrementalAlterConfigsRequestData body = new IncrementalAlterConfigsRequestData();
        for (String topic : topics) {
            IncrementalAlterConfigsRequestData.AlterConfigsResource resource =
                    new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType((byte) 2)
                            .setResourceName(topic);
            resource.configs()
                    .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                            .setName("retention.ms")
                            .setValue("5"));
            body.resources().add(resource);
        }
        Map<String, Short> codes = new HashMap<>();
        ask(IncrementalAlterConfigsResponseData.class, body, 1)
                .responses()
                .forEach(topic -> codes.put(topic.resourceName(), topic.errorCode()));
        return codes;
    }

    private Map<String, Short> commit(String... topics) {
        OffsetCommitRequestData body = new OffsetCommitRequestData().setGroupId("g");
        for (String topic : topics) {
            body.topics()
                    .add(new OffsetCommitRequestTopic()
                            .setName(topic)
                            .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(0))));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(OffsetCommitResponseData.class, body, 9)
                .topics()
                .forEach(topic ->
                        codes.put(topic.name(), topic.partitions().get(0).errorCode()));
        return codes;
    }

    private Map<String, Short> deleteOffsets(String... topics) {
        commit(topics);
        OffsetDeleteRequestData body = new OffsetDeleteRequestData().setGroupId("g");
        for (String topic : topics) {
            body.topics()
                    .add(new OffsetDeleteRequestTopic()
                            .setName(topic)
                            .setPartitions(List.of(new OffsetDeleteRequestPartition())));
        }
        Map<String, Short> codes = new HashMap<>();
        ask(OffsetDeleteResponseData.class, body, 0)
                .topics()
                .forEach(topic -> codes.put(
                        topic.name(), topic.partitions().iterator().next().errorCode()));
        return codes;
    }
}
