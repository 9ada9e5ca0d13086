package io.kagami.broker.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerSetting;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.Releases;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.mirror.core.Desired;
import io.kagami.protocol.Api;
import io.kagami.protocol.Request;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The answers were compared with those of a real Kafka 4.4.0 broker to the same requests. */
class MetadataApisTest {
    private static final Session SESSION =
            new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), "PLAINTEXT");

    @TempDir
    Path directory;

    private final Set<String> offline = new HashSet<>();
    private RaftCluster cluster;
    private Map<Short, Handler> handlers;

    @BeforeEach
    void start() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
        handlers = handlers(true, true);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Map<Short, Handler> handlers(boolean autoCreate, boolean delete) {
        return MetadataApis.handlers(
                cluster,
                new MetadataOptions(
                        listener -> new HostPort(listener.toLowerCase(java.util.Locale.ROOT), 9092),
                        autoCreate,
                        delete,
                        4,
                        (short) 1,
                        Map.of("retention.ms", "1234"),
                        Map.of("num.partitions", new BrokerSetting("4", "1", ConfigDef.Type.INT, "partitions", false)),
                        (wanted, together) -> Optional.empty(),
                        Map.of(OffsetsTopic.NAME, new OffsetsTopic(7, 16 << 20, 3).asMade())),
                (topic, partition) -> !offline.contains(topic + partition),
                Admissions.in(directory));
    }

    private ApiMessage ask(ApiMessage body, int version) {
        short v = (short) version;
        Request request = new Request(
                new Api(body.apiKey(), "x", v, v, v, Api.Visibility.PUBLIC),
                new RequestHeaderData().setRequestApiKey(body.apiKey()).setRequestApiVersion(v),
                body,
                Unpooled.EMPTY_BUFFER,
                0);
        return handlers.get(body.apiKey())
                .handle(request, SESSION)
                .toCompletableFuture()
                .join();
    }

    private static CreatableTopic topic(String name, int partitions, int factor, String... configs) {
        CreatableTopic topic =
                new CreatableTopic().setName(name).setNumPartitions(partitions).setReplicationFactor((short) factor);
        for (int i = 0; i < configs.length; i += 2) {
            topic.configs().add(new CreatableTopicConfig().setName(configs[i]).setValue(configs[i + 1]));
        }
        return topic;
    }

    private static CreatableTopic assigned(CreatableTopic topic, int partition, Integer... brokers) {
        topic.assignments()
                .add(new CreatableReplicaAssignment()
                        .setPartitionIndex(partition)
                        .setBrokerIds(List.of(brokers)));
        return topic;
    }

    private CreateTopicsResponseData create(boolean validateOnly, CreatableTopic... topics) {
        CreateTopicsRequestData body = new CreateTopicsRequestData().setValidateOnly(validateOnly);
        for (CreatableTopic topic : topics) {
            body.topics().mustAdd(topic);
        }
        return (CreateTopicsResponseData) ask(body, 7);
    }

    private void refused(Errors error, CreatableTopic topic) {
        String what = topic.toString();
        CreatableTopicResult result = create(false, topic).topics().iterator().next();
        assertThat(Errors.forCode(result.errorCode())).as(what).isEqualTo(error);
        assertThat(result.errorMessage()).as(what).isNotBlank();
    }

    @Test
    void theTopicOfACoordinatorMadeByHandIsAsTheBrokerMakesItButForWhatWasAsked() {
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "cleanup.policy", "delete"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "cleanup.policy", "delete,compact"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "internal.segment.bytes", "14"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "min.compaction.lag.ms", "9223372036854775807"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "min.cleanable.dirty.ratio", "1"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "file.delete.delay.ms", "60001"));
        refused(Errors.INVALID_CONFIG, topic(OffsetsTopic.NAME, 3, 1, "segment.bytes", "1048576"));
        create(false, topic(OffsetsTopic.NAME, -1, -1, "flush.messages", "1"));
        TopicImage made = cluster.image().topics().get(OffsetsTopic.NAME);
        assertThat(made.partitions()).isEqualTo(7);
        assertThat(made.configs())
                .containsEntry("cleanup.policy", "compact")
                .containsEntry("segment.bytes", "16777216")
                .containsEntry("flush.messages", "1");
        create(false, topic("__transaction_state", 3, 1, "cleanup.policy", "compact"));
        assertThat(cluster.image().topics().get("__transaction_state").partitions())
                .isEqualTo(3);
    }

    @Test
    void creationsAreRefusedWithKafkasCodes() {
        create(false, topic("there", 1, 1), topic("a.b", 1, 1));
        refused(Errors.TOPIC_ALREADY_EXISTS, topic("there", 1, 1));
        refused(Errors.TOPIC_ALREADY_EXISTS, topic("there", 0, 9, "foo", "x"));
        refused(Errors.INVALID_TOPIC_EXCEPTION, topic("a_b", 1, 1));
        refused(Errors.INVALID_TOPIC_EXCEPTION, topic("a b", 1, 1));
        refused(Errors.INVALID_TOPIC_EXCEPTION, topic("", 1, 1));
        refused(Errors.INVALID_PARTITIONS, topic("x", 0, 1));
        refused(Errors.INVALID_PARTITIONS, topic("x", -2, 1));
        refused(Errors.INVALID_REPLICATION_FACTOR, topic("x", 1, 0));
        refused(Errors.INVALID_REPLICATION_FACTOR, topic("x", 1, 3));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 3, "foo", "x"));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "foo", "x"));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "retention.ms", "abc"));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "retention.ms", null));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "segment.bytes", "1"));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "min.compaction.lag.ms", "2", "max.compaction.lag.ms", "1"));
        refused(Errors.INVALID_CONFIG, topic("x", 1, 1, "remote.storage.enable", "true"));
        refused(Errors.INVALID_REQUEST, assigned(topic("x", 1, 1), 0, 1));
        refused(Errors.INVALID_REQUEST, assigned(topic("x", 1, -1), 0, 1));
        refused(Errors.INVALID_REPLICA_ASSIGNMENT, assigned(topic("x", -1, -1), 0, 9));
        refused(Errors.INVALID_REPLICA_ASSIGNMENT, assigned(topic("x", -1, -1), 1, 1));
        refused(Errors.INVALID_REPLICA_ASSIGNMENT, assigned(topic("x", -1, -1), 0));
        refused(Errors.INVALID_REPLICA_ASSIGNMENT, assigned(topic("x", -1, -1), 0, 1, 1));
        refused(Errors.POLICY_VIOLATION, topic("x", 10_001, 1));
        refused(Errors.INVALID_REQUEST, topic("__cluster_metadata", 1, 1));
        assertThat(cluster.image().topics()).containsOnlyKeys("there", "a.b");
    }

    @Test
    void aCreationTellsIdCountsAndAllConfigs() {
        CreatableTopicResult result = create(false, topic("t", -1, -1, "cleanup.policy", "compact"))
                .topics()
                .find("t");
        assertThat(result.errorCode()).isZero();
        assertThat(result.errorMessage()).isNull();
        assertThat(result.topicId()).isEqualTo(cluster.image().topics().get("t").id());
        assertThat(result.numPartitions()).isEqualTo(4);
        assertThat(result.replicationFactor()).isEqualTo((short) 1);
        assertThat(result.configs()).hasSize(TopicConfigs.names().size());
        assertThat(result.configs())
                .filteredOn(c ->
                        List.of("cleanup.policy", "retention.ms", "flush.ms").contains(c.name()))
                .extracting(c -> c.name() + "=" + c.value() + " from " + c.configSource())
                .containsExactlyInAnyOrder(
                        "cleanup.policy=compact from 1",
                        "retention.ms=1234 from 4",
                        "flush.ms=9223372036854775807 from 5");
        CreatableTopicResult two = create(false, assigned(assigned(topic("u", -1, -1), 1, 1), 0, 1))
                .topics()
                .find("u");
        assertThat(two.numPartitions()).isEqualTo(2);
    }

    @Test
    void validateOnlyCreatesNothingAndDuplicatesFailAlone() {
        assertThat(create(true, topic("t", 1, 1)).topics().find("t").errorCode())
                .isZero();
        assertThat(cluster.image().topics()).isEmpty();
        CreateTopicsResponseData answer = create(false, topic("d", 1, 1), topic("d", 2, 1), topic("e", 1, 1));
        assertThat(answer.topics().find("d").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(cluster.image().topics()).containsOnlyKeys("e");
        assertThat(create(true, topic("e", 1, 1)).topics().find("e").errorCode())
                .isEqualTo(Errors.TOPIC_ALREADY_EXISTS.code());
    }

    @Test
    void aMirrorTopicIsNotDeletedAndTheOthersOfTheRequestAre() {
        Uuid id = Uuid.randomUuid();
        cluster.propose(new MirrorCreated("west", Map.of()));
        cluster.createTopic("copied", id, List.of(0), Map.of(), "west", id, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        create(false, topic("one", 1, 1), topic("two", 1, 1));
        Uuid two = cluster.image().topics().get("two").id();
        DeleteTopicsRequestData body = new DeleteTopicsRequestData()
                .setTopics(List.of(
                        new DeleteTopicState().setName("copied"),
                        new DeleteTopicState().setName("one"),
                        new DeleteTopicState().setName(null).setTopicId(two),
                        new DeleteTopicState().setName("nope"),
                        new DeleteTopicState().setName(null).setTopicId(Uuid.randomUuid())));
        DeleteTopicsResponseData answer = (DeleteTopicsResponseData) ask(body, 6);
        assertThat(answer.responses())
                .extracting(DeletableTopicResult::errorCode)
                .containsExactly(
                        Errors.INVALID_REQUEST.code(),
                        (short) 0,
                        (short) 0,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        Errors.UNKNOWN_TOPIC_ID.code());
        assertThat(answer.responses().iterator().next().errorMessage()).contains("west");
        assertThat(cluster.image().topics()).containsOnlyKeys("copied");
        cluster.propose(new DesiredSet("west", List.of("copied"), Desired.STOPPED, Set.of()))
                .toCompletableFuture()
                .join();
        ask(new DeleteTopicsRequestData().setTopicNames(List.of("copied")), 5);
        assertThat(cluster.image().topics()).as("while it is stopping").containsOnlyKeys("copied");
        Releases.of(cluster, "copied");
        ask(new DeleteTopicsRequestData().setTopicNames(List.of("copied")), 5);
        assertThat(cluster.image().topics()).isEmpty();
    }

    @Test
    void nothingIsDeletedWhereThatIsDisabled() {
        create(false, topic("one", 1, 1));
        handlers = handlers(true, false);
        for (int version : new int[] {2, 3, 5}) {
            DeleteTopicsResponseData answer = (DeleteTopicsResponseData)
                    ask(new DeleteTopicsRequestData().setTopicNames(List.of("one", "nope")), version);
            assertThat(answer.responses())
                    .extracting(DeletableTopicResult::errorCode)
                    .as("version %s", version)
                    .containsOnly((version < 3 ? Errors.INVALID_REQUEST : Errors.TOPIC_DELETION_DISABLED).code());
        }
        assertThat(cluster.image().topics()).containsKey("one");
    }

    private MetadataResponseData metadata(int version, boolean mayCreate, String... names) {
        List<MetadataRequestTopic> topics = names == null
                ? null
                : Arrays.stream(names)
                        .map(n -> new MetadataRequestTopic().setName(n))
                        .toList();
        return (MetadataResponseData)
                ask(new MetadataRequestData().setTopics(topics).setAllowAutoTopicCreation(mayCreate), version);
    }

    @Test
    void metadataNamesTheListenersAddressAndKnowsAllFromNone() {
        create(false, topic("t", 2, 1));
        MetadataResponseData all = metadata(12, false, (String[]) null);
        assertThat(all.brokers().find(1).host()).isEqualTo("plaintext");
        assertThat(all.clusterId()).isEqualTo(cluster.image().clusterId());
        assertThat(all.controllerId()).isEqualTo(1);
        MetadataResponseTopic topic = all.topics().find("t");
        assertThat(topic.topicId()).isEqualTo(cluster.image().topics().get("t").id());
        assertThat(topic.partitions())
                .extracting(p -> p.partitionIndex() + "@" + p.leaderId())
                .containsExactly("0@1", "1@1");
        assertThat(metadata(0, false).topics()).hasSize(1);
        assertThat(metadata(1, false).topics()).isEmpty();
        assertThat(metadata(12, false, "t", "t").topics()).hasSize(1);
    }

    @Test
    void aMissingTopicIsCreatedOnlyWhereBothSidesAllowItAndTheFirstAnswerSaysUnknown() {
        assertThat(metadata(12, true, "auto").topics().find("auto").errorCode())
                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        Awaitility.await().until(() -> cluster.image().topics().containsKey("auto"));
        assertThat(cluster.image().topics().get("auto").partitions()).isEqualTo(4);
        metadata(3, false, "old");
        Awaitility.await().until(() -> cluster.image().topics().containsKey("old"));
        metadata(12, false, "no");
        metadata(12, true, "__consumer_offsets", "__mirror_state", "a b");
        assertThat(metadata(12, true, "a b").topics().find("a b").errorCode())
                .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION.code());
        handlers = handlers(false, true);
        metadata(12, true, "never");
        create(false, topic("last", 1, 1));
        assertThat(cluster.image().topics()).containsOnlyKeys("auto", "old", "last");
    }

    @Test
    void aTopicThatARunningMirrorWouldDiscoverIsNotAutoCreated() {
        cluster.propose(new MirrorCreated(
                        "m", Map.of("bootstrap.servers", "a:1", "topics.include", "t.*", "topics.exclude", "tmp")))
                .toCompletableFuture()
                .join();
        metadata(12, true, "t1", "tmp", "other");
        cluster.createTopic("t0", Uuid.ZERO_UUID, List.of(0), Map.of(), "m", Uuid.ZERO_UUID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        metadata(12, true, "t1");
        create(false, topic("t2", 1, 1));
        assertThat(cluster.image().topics()).containsOnlyKeys("tmp", "other", "t0", "t2");
        cluster.propose(new DesiredSet("m", List.of("t0"), Desired.STOPPED, Set.of()))
                .toCompletableFuture()
                .join();
        metadata(12, true, "t1");
        Awaitility.await().until(() -> cluster.image().topics().containsKey("t1"));
    }

    @Test
    void anUnknownIdIsAnsweredWithoutAName() {
        Uuid unknown = Uuid.randomUuid();
        MetadataRequestTopic one = new MetadataRequestTopic().setName(null).setTopicId(unknown);
        MetadataResponseData answer = (MetadataResponseData) ask(new MetadataRequestData().setTopics(List.of(one)), 12);
        MetadataResponseTopic topic = answer.topics().iterator().next();
        assertThat(topic.errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
        assertThat(topic.name()).isNull();
        assertThat(topic.topicId()).isEqualTo(unknown);
    }

    @Test
    void aPartitionWhoseLogCannotBeReadHasNoLeaderAndAnOfflineReplica() {
        create(false, topic("t", 2, 1));
        offline.add("t1");
        MetadataResponseData answer = (MetadataResponseData) ask(new MetadataRequestData().setTopics(null), 12);
        var partitions = answer.topics().find("t").partitions();
        assertThat(partitions.get(0).leaderId()).isEqualTo(1);
        assertThat(partitions.get(0).offlineReplicas()).isEmpty();
        assertThat(partitions.get(1).leaderId()).isEqualTo(-1);
        assertThat(partitions.get(1).leaderEpoch()).as("the last one").isZero();
        assertThat(partitions.get(1).errorCode()).isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
        assertThat(partitions.get(1).replicaNodes()).containsExactly(1);
        assertThat(partitions.get(1).offlineReplicas()).containsExactly(1);
    }

    @Test
    void pagesOfPartitionsJoinToTheWhole() {
        create(false, topic("a", 3, 1), topic("b", 1, 1), topic("c", 5, 1));
        for (int limit = 1; limit <= 10; limit++) {
            StringBuilder seen = new StringBuilder();
            DescribeTopicPartitionsRequestData body =
                    new DescribeTopicPartitionsRequestData().setResponsePartitionLimit(limit);
            for (int page = 0; page < 20; page++) {
                var answer = (DescribeTopicPartitionsResponseData) ask(body, 0);
                answer.topics()
                        .forEach(t -> t.partitions()
                                .forEach(p -> seen.append(t.name()).append(p.partitionIndex())));
                if (answer.nextCursor() == null) {
                    break;
                }
                body.setCursor(new DescribeTopicPartitionsRequestData.Cursor()
                        .setTopicName(answer.nextCursor().topicName())
                        .setPartitionIndex(answer.nextCursor().partitionIndex()));
            }
            assertThat(seen).as("limit %s", limit).hasToString("a0a1a2b0c0c1c2c3c4");
        }
        DescribeTopicPartitionsRequestData foreign = new DescribeTopicPartitionsRequestData()
                .setTopics(List.of(new TopicRequest().setName("a")))
                .setCursor(new DescribeTopicPartitionsRequestData.Cursor().setTopicName("b"));
        assertThat(((DescribeTopicPartitionsResponseData) ask(foreign, 0))
                        .topics()
                        .find("a")
                        .errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
    }

    private DescribeConfigsResult describe(int type, String name, String... keys) {
        DescribeConfigsRequestData body = new DescribeConfigsRequestData()
                .setIncludeSynonyms(true)
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType((byte) type)
                        .setResourceName(name)
                        .setConfigurationKeys(keys.length == 0 ? null : List.of(keys))));
        return ((DescribeConfigsResponseData) ask(body, 4)).results().get(0);
    }

    @Test
    void describedConfigsTellValueSourceAndSynonyms() {
        create(false, topic("t", 1, 1, "cleanup.policy", "compact"));
        assertThat(describe(2, "t").configs()).hasSize(TopicConfigs.names().size());
        assertThat(describe(2, "t", "cleanup.policy", "retention.ms", "flush.ms")
                        .configs())
                .extracting(c -> c.name() + "=" + c.value() + " " + c.configSource() + " "
                        + c.synonyms().stream()
                                .map(s -> s.name() + ":" + s.source())
                                .toList())
                .containsExactlyInAnyOrder(
                        "cleanup.policy=compact 1 [cleanup.policy:1, log.cleanup.policy:5]",
                        "retention.ms=1234 4 [log.retention.ms:4, log.retention.hours:5]",
                        "flush.ms=9223372036854775807 5 []");
        assertThat(describe(2, "nope").errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        assertThat(describe(2, "a b").errorCode()).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION.code());
        assertThat(describe(4, "1", "num.partitions").configs())
                .extracting(c -> c.value() + c.readOnly())
                .containsExactly("4true");
        assertThat(describe(4, "7").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(describe(4, "x").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(describe(99, "t").errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
    }

    private short alter(boolean validateOnly, int type, String name, Object... operations) {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType((byte) type).setResourceName(name);
        for (int i = 0; i < operations.length; i += 3) {
            resource.configs()
                    .add(new AlterableConfig()
                            .setName((String) operations[i])
                            .setConfigOperation(((Integer) operations[i + 1]).byteValue())
                            .setValue((String) operations[i + 2]));
        }
        IncrementalAlterConfigsRequestData body =
                new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
        body.resources().add(resource);
        return ((IncrementalAlterConfigsResponseData) ask(body, 1))
                .responses()
                .get(0)
                .errorCode();
    }

    @Test
    void settingsOfAMirrorTopicAreTheSourcesUntilItIsStoppedAndOtherTopicsOfTheRequestAreChanged() {
        cluster.propose(new MirrorCreated("m", Map.of("bootstrap.servers", "a:1")))
                .toCompletableFuture()
                .join();
        cluster.createTopic("mine", Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        cluster.createTopic("theirs", Uuid.ZERO_UUID, List.of(0), Map.of(), "m", Uuid.ZERO_UUID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        IncrementalAlterConfigsRequestData body = new IncrementalAlterConfigsRequestData();
        for (String topic : List.of("theirs", "mine")) {
            AlterConfigsResource resource =
                    new AlterConfigsResource().setResourceType((byte) 2).setResourceName(topic);
            resource.configs()
                    .add(new AlterableConfig()
                            .setName("retention.ms")
                            .setConfigOperation((byte) 0)
                            .setValue("5"));
            body.resources().add(resource);
        }
        var answers = ((IncrementalAlterConfigsResponseData) ask(body, 1)).responses();
        assertThat(answers.get(0).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(answers.get(0).errorMessage()).contains("'theirs'", "mirror 'm'", "retention.ms");
        assertThat(answers.get(1).errorCode()).isZero();
        assertThat(cluster.image().topics().get("theirs").configs()).isEmpty();
        assertThat(cluster.image().topics().get("mine").configs()).isEqualTo(Map.of("retention.ms", "5"));
        // what no mirror takes from its source is set here
        assertThat(alter(false, 2, "theirs", "min.insync.replicas", 0, "2", "message.timestamp.type", 1, null))
                .isZero();
        assertThat(alter(false, 2, "theirs", "min.insync.replicas", 0, "1", "segment.bytes", 0, "1048576"))
                .isEqualTo(Errors.INVALID_REQUEST.code());
        cluster.propose(new DesiredSet("m", List.of("theirs"), Desired.STOPPED, Set.of()))
                .toCompletableFuture()
                .join();
        assertThat(alter(false, 2, "theirs", "retention.ms", 0, "5")).isZero();
    }

    @Test
    void configsAreSetDeletedAppendedAndSubtracted() {
        create(false, topic("t", 1, 1));
        assertThat(alter(false, 2, "t", "retention.ms", 0, "5")).isZero();
        assertThat(alter(false, 2, "t", "cleanup.policy", 2, "compact")).isZero();
        assertThat(cluster.image().topics().get("t").configs())
                .isEqualTo(Map.of("retention.ms", "5", "cleanup.policy", "delete,compact"));
        assertThat(alter(true, 2, "t", "retention.ms", 0, "6")).isZero();
        assertThat(alter(false, 2, "t", "cleanup.policy", 3, "delete", "retention.ms", 1, null))
                .isZero();
        assertThat(cluster.image().topics().get("t").configs()).isEqualTo(Map.of("cleanup.policy", "compact"));
    }

    @Test
    void badAlterationsAreRefusedWithKafkasCodesAndChangeNothing() {
        create(false, topic("t", 1, 1));
        assertThat(alter(false, 2, "t", "foo", 0, "5")).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(alter(false, 2, "t", "retention.ms", 0, "x")).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(alter(false, 2, "t", "retention.ms", 2, "5")).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(alter(false, 2, "t", "cleanup.policy", 2, "foo")).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(alter(false, 2, "t", "retention.ms", 0, null)).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(alter(false, 2, "t", "retention.ms", 9, "5")).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(alter(false, 2, "t", "retention.ms", 0, "5", "retention.ms", 0, "6"))
                .isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(alter(false, 2, "nope", "retention.ms", 0, "5")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        assertThat(alter(false, 2, "a b", "retention.ms", 0, "5")).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION.code());
        assertThat(alter(false, 4, "1", "num.partitions", 0, "5")).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(cluster.image().topics().get("t").configs()).isEmpty();
    }

    /** "code text" of each resource. */
    private List<String> replace(Object... topicsAndConfigs) {
        AlterConfigsRequestData body = new AlterConfigsRequestData();
        for (int i = 0; i < topicsAndConfigs.length; i += 2) {
            AlterConfigsRequestData.AlterConfigsResource resource = new AlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType((byte) 2)
                    .setResourceName((String) topicsAndConfigs[i]);
            for (String config : ((String) topicsAndConfigs[i + 1]).split(";")) {
                String[] pair = config.split("=", 2);
                if (!config.isEmpty()) {
                    resource.configs()
                            .add(new AlterConfigsRequestData.AlterableConfig()
                                    .setName(pair[0])
                                    .setValue(pair.length == 1 ? null : pair[1]));
                }
            }
            body.resources().add(resource);
        }
        return ((AlterConfigsResponseData) ask(body, 2))
                .responses().stream()
                        .map(answer -> answer.errorCode() + " " + answer.errorMessage())
                        .toList();
    }

    @Test
    void theOldFormReplacesAllOverridesAndIsRefusedWithKafkasTexts() {
        create(false, topic("t", 1, 1, "retention.ms", "5"), topic("u", 1, 1));
        assertThat(replace("t", "segment.ms=100000")).containsExactly("0 null");
        assertThat(cluster.image().topics().get("t").configs()).isEqualTo(Map.of("segment.ms", "100000"));
        assertThat(replace("t", "")).containsExactly("0 null");
        assertThat(cluster.image().topics().get("t").configs()).isEmpty();
        assertThat(replace("t", "nope=1", "u", "segment.ms=7"))
                .containsExactly("40 Unknown topic config name: nope", "0 null");
        assertThat(replace("t", "segment.ms=x"))
                .containsExactly("40 Invalid value x for configuration segment.ms: Not a number of type LONG");
        assertThat(replace("t", "segment.ms;retention.ms"))
                .containsExactly("42 Null value not supported for : segment.ms, retention.ms");
        assertThat(replace("t", "segment.ms=1;segment.ms=2")).containsExactly("42 Error due to duplicate config keys");
        assertThat(replace("nope", "segment.ms=1")).containsExactly("3 The topic 'nope' does not exist.");
        assertThat(replace("", "")).containsExactly("42 Default topic resources are not allowed.");
        assertThat(replace("t", "", "t", "", "u", ""))
                .containsExactly(
                        "42 Each resource must appear at most once.",
                        "42 Each resource must appear at most once.",
                        "0 null");
    }

    @Test
    void theOldFormMayRepeatWhatAMirrorTopicHasFromItsSource() {
        cluster.propose(new MirrorCreated("m", Map.of("bootstrap.servers", "a:1")))
                .toCompletableFuture()
                .join();
        Map<String, String> overrides = Map.of("retention.ms", "5");
        cluster.createTopic(
                        "theirs", Uuid.ZERO_UUID, List.of(0), overrides, "m", Uuid.ZERO_UUID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        assertThat(replace("theirs", "min.insync.replicas=1").get(0))
                .startsWith("42 ")
                .contains("retention.ms");
        assertThat(replace("theirs", "min.insync.replicas=1;retention.ms=5")).containsExactly("0 null");
        assertThat(cluster.image().topics().get("theirs").configs())
                .isEqualTo(Map.of("retention.ms", "5", "min.insync.replicas", "1"));
    }

    private static CreatePartitionsTopic growth(String topic, int count, Integer... brokersOfEach) {
        CreatePartitionsTopic asked =
                new CreatePartitionsTopic().setName(topic).setCount(count).setAssignments(null);
        if (brokersOfEach.length > 0) {
            asked.setAssignments(Arrays.stream(brokersOfEach)
                    .map(broker ->
                            new CreatePartitionsAssignment().setBrokerIds(broker == null ? List.of() : List.of(broker)))
                    .toList());
        }
        return asked;
    }

    private List<String> grow(boolean validateOnly, CreatePartitionsTopic... topics) {
        CreatePartitionsRequestData body = new CreatePartitionsRequestData().setValidateOnly(validateOnly);
        body.topics().addAll(List.of(topics));
        return ((CreatePartitionsResponseData) ask(body, 3))
                .results().stream()
                        .map(answer -> answer.name() + " " + answer.errorCode() + " " + answer.errorMessage())
                        .toList();
    }

    @Test
    void topicsGrowAndAreRefusedWithKafkasTexts() {
        create(false, topic("t", 2, 1), topic("u", 1, 1));
        assertThat(grow(true, growth("t", 3))).containsExactly("t 0 null");
        assertThat(grow(false, growth("t", 2))).containsExactly("t 37 Topic already has 2 partition(s).");
        assertThat(grow(false, growth("t", 1)))
                .containsExactly("t 37 The topic t currently has 2 partition(s); 1 would not be an increase.");
        assertThat(grow(false, growth("nope", 3))).containsExactly("nope 3 null");
        assertThat(grow(true, growth("t", 3, 1))).containsExactly("t 0 null");
        assertThat(grow(true, growth("t", 4, 1)))
                .containsExactly("t 39 Attempted to add 2 additional partition(s), but only 1 assignment(s) were"
                        + " specified.");
        assertThat(grow(true, growth("t", 3, 9)))
                .containsExactly(
                        "t 39 The manual partition assignment includes broker 9, but no such broker is registered.");
        assertThat(grow(true, growth("t", 3, (Integer) null)))
                .containsExactly("t 39 The manual partition assignment includes an empty replica list.");
        assertThat(grow(false, growth("t", 5), growth("t", 6), growth("u", 2)))
                .containsExactly("t 42 Duplicate topic name.", "u 0 null");
        assertThat(grow(true, growth("t", 5003), growth("u", 5003)))
                .containsExactly(
                        "t 44 Excessively large number of additional partitions per request.",
                        "u 44 Excessively large number of additional partitions per request.");
        assertThat(grow(false, growth("t", 4))).containsExactly("t 0 null");
        assertThat(cluster.image().topics().get("t").partitions()).isEqualTo(4);
        assertThat(cluster.image().topics().get("u").partitions()).isEqualTo(2);
    }

    static List<String> topicsOfTheMirrors() {
        return List.of(OwnTopics.MIRROR_STATE, OwnTopics.MIRROR_LEDGER, KeptLogs.topicOf("0123456789ab"));
    }

    @ParameterizedTest
    @MethodSource("topicsOfTheMirrors")
    void noClientCreatesChangesOrDeletesATopicOfTheMirrors(String name) {
        assertThat(create(false, topic(name, 1, 1)).topics().find(name).errorCode())
                .isNotZero();
        assertThat(cluster.image().topics()).isEmpty();
        Uuid id = new Uuid(1, 1);
        cluster.createTopic(
                        name,
                        id,
                        List.of(0),
                        Map.of("retention.ms", "-1"),
                        null,
                        Uuid.ZERO_UUID,
                        Placement.automatic(1))
                .toCompletableFuture()
                .join();
        TopicImage before = cluster.image().topics().get(name);

        ask(new DeleteTopicsRequestData().setTopicNames(List.of(name)), 5);
        ask(
                new DeleteTopicsRequestData()
                        .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState().setTopicId(id))),
                6);
        CreatePartitionsRequestData grow = new CreatePartitionsRequestData();
        grow.topics()
                .add(new CreatePartitionsRequestData.CreatePartitionsTopic()
                        .setName(name)
                        .setCount(2)
                        .setAssignments(null));
        ask(grow, 3);
        AlterConfigsRequestData reset = new AlterConfigsRequestData();
        reset.resources()
                .add(new AlterConfigsRequestData.AlterConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName(name));
        ask(reset, 2);

        assertThat(cluster.image().topics().get(name)).isEqualTo(before);
        assertThat(((DescribeTopicPartitionsResponseData) ask(new DescribeTopicPartitionsRequestData(), 0)).topics())
                .as("kept ranges are hidden")
                .hasSize(OwnTopics.isKept(name) ? 0 : 1);
    }
}
