package io.kagami.it.limits;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.security.Jaas;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * A broker process with a small heap and state of every kind: topics, a group of each type, offsets, a transaction, configs, ACLs and a mirror.
 * Clients of its first listener are super users. The user {@link #STRANGER} of the second one has no ACL.
 */
final class PopulatedBroker implements AutoCloseable {
    static final List<String> TOPICS =
            IntStream.range(0, 20).mapToObj(i -> "topic-" + i).toList();
    /** Of the first topic. */
    static final int PARTITIONS = 200;

    static final String TRANSACTION = "transaction";
    static final String MIRROR = "mirror";
    static final String MIRRORED = "mirrored";
    static final String STRANGER = "stranger";

    private static final String MEMBER = "member";
    private static final int SESSION_MS = 900_000;

    private final int strangerPort = Ports.free();
    private final EmbeddedBroker source;
    private final KagamiProcess process;
    private final List<Uuid> topicIds = new ArrayList<>();
    private String classicMember;
    private long producerId;

    PopulatedBroker(String name) throws IOException {
        source = new EmbeddedBroker(name + "-source");
        process = KagamiProcess.stopped(
                name,
                Map.of(
                        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users", "User:ANONYMOUS",
                        "sasl.enabled.mechanisms", "PLAIN",
                        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                                Jaas.of(Jaas.PLAIN, Map.of("user_" + STRANGER, STRANGER)),
                        "auto.create.topics.enable", "true",
                        // A blocked thread then always blocks the producer.
                        "num.network.threads", "1",
                        "num.partition.loops", "1"));
        process.configure(
                "listeners", "PLAINTEXT://" + process.bootstrap() + ",SASL_PLAINTEXT://127.0.0.1:" + strangerPort);
        for (String type : List.of("consumer", "share", "streams")) {
            process.configure("group." + type + ".session.timeout.ms", "" + SESSION_MS);
            process.configure("group." + type + ".max.session.timeout.ms", "" + SESSION_MS);
        }
        // Tracking each access to a buffer would dominate the time of large requests.
        process.jvmOptions(List.of("-Dio.netty.leakDetection.level=simple"));
    }

    void start() {
        process.start();
        Fill.create(source.bootstrap(), MIRRORED, 3, Map.of());
        Fill.one(source.bootstrap(), MIRRORED);
        process.createMirror(MIRROR, source.bootstrap());
        process.startTopics(MIRROR, MIRRORED);
        try (Admin admin = Fill.admin(process.bootstrap());
                RawKafka raw = new RawKafka(process.bootstrap())) {
            addTopicsAndAcls(admin);
            addOffsets(admin);
            addMembers(raw);
            addTransaction(raw);
        }
    }

    private void addTopicsAndAcls(Admin admin) {
        var created = admin.createTopics(TOPICS.stream()
                .map(name -> name.equals(TOPICS.get(0))
                        ? new NewTopic(name, PARTITIONS, (short) 1)
                        : new NewTopic(name, 1, (short) 1).configs(Map.of("compression.type", "lz4")))
                .toList());
        TOPICS.forEach(name -> topicIds.add(Fill.get(created.topicId(name))));
        topicIds.add(Fill.get(admin.describeTopics(List.of(MIRRORED)).allTopicNames())
                .get(MIRRORED)
                .topicId());
        Fill.batches(process.bootstrap(), TOPICS.get(0), 3, 3);
        Fill.get(admin.createAcls(IntStream.range(0, 2_000)
                        .mapToObj(i -> new AclBinding(
                                new ResourcePattern(ResourceType.TOPIC, "topic-" + i, PatternType.LITERAL),
                                new AccessControlEntry(
                                        "User:reader", "127.0.0.1", AclOperation.READ, AclPermissionType.ALLOW)))
                        .toList())
                .all());
    }

    private static void addOffsets(Admin admin) {
        for (String group : List.of("idle", "classic", "consumer", "streams")) {
            Fill.get(admin.alterConsumerGroupOffsets(group, everyPartition(new OffsetAndMetadata(0, "m".repeat(1_000))))
                    .all());
        }
        for (String group : List.of("idle-share", "share")) {
            Fill.get(admin.alterShareGroupOffsets(group, everyPartition(0L)).all());
        }
    }

    private static <T> Map<TopicPartition, T> everyPartition(T value) {
        return IntStream.range(0, PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(i -> new TopicPartition(TOPICS.get(0), i), i -> value));
    }

    private void addMembers(RawKafka raw) {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId("classic")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(SESSION_MS)
                .setRebalanceTimeoutMs(SESSION_MS);
        join.protocols()
                .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                        .setName("range")
                        .setMetadata(new byte[100_000]));
        classicMember = ((JoinGroupResponseData) succeed(raw, 3, join)).memberId();
        succeed(
                raw,
                3,
                new SyncGroupRequestData()
                        .setGroupId("classic")
                        .setMemberId(classicMember)
                        .setGenerationId(1));
        succeed(
                raw,
                1,
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId("consumer")
                        .setMemberId(MEMBER)
                        .setRebalanceTimeoutMs(SESSION_MS)
                        .setSubscribedTopicNames(TOPICS)
                        .setTopicPartitions(List.of()));
        succeed(
                raw,
                1,
                new ShareGroupHeartbeatRequestData()
                        .setGroupId("share")
                        .setMemberId(MEMBER)
                        .setSubscribedTopicNames(TOPICS));
        succeed(
                raw,
                0,
                new StreamsGroupHeartbeatRequestData()
                        .setGroupId("streams")
                        .setMemberId(MEMBER)
                        .setProcessId("process")
                        .setRebalanceTimeoutMs(SESSION_MS)
                        .setActiveTasks(List.of())
                        .setStandbyTasks(List.of())
                        .setWarmupTasks(List.of())
                        .setTopology(new StreamsGroupHeartbeatRequestData.Topology()
                                .setSubtopologies(List.of(new StreamsGroupHeartbeatRequestData.Subtopology()
                                        .setSubtopologyId(TOPICS.get(0))
                                        .setSourceTopics(TOPICS.subList(0, 1))))));
    }

    private void addTransaction(RawKafka raw) {
        succeed(raw, 3, new FindCoordinatorRequestData().setKeyType((byte) 1).setKey(TRANSACTION));
        producerId = ((InitProducerIdResponseData) succeed(
                        raw,
                        4,
                        new InitProducerIdRequestData()
                                .setTransactionalId(TRANSACTION)
                                .setTransactionTimeoutMs(SESSION_MS)))
                .producerId();
        AddPartitionsToTxnRequestData add = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(TRANSACTION)
                .setV3AndBelowProducerId(producerId);
        add.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(TOPICS.get(0))
                        .setPartitions(IntStream.range(0, PARTITIONS).boxed().toList()));
        succeed(raw, 3, add);
    }

    /** Retries while a coordinator loads. */
    private ApiMessage succeed(RawKafka raw, int version, ApiMessage request) {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        return Eventually.within(Duration.ofSeconds(30))
                .until(
                        () -> raw.send(RawKafka.address(process.bootstrap()), api, (short) version, request),
                        response -> AbstractResponse.parseResponse(
                                        api, MessageUtil.toByteBufferAccessor(response, (short) version), (short)
                                                version)
                                .errorCounts()
                                .keySet()
                                .stream()
                                .allMatch(Errors.NONE::equals));
    }

    /** All groups, after the one that suits the API. */
    static List<String> groupsFor(String api) {
        String first =
                switch (api) {
                    case "SyncGroup", "Heartbeat", "LeaveGroup", "DescribeGroups" -> "classic";
                    default ->
                        api.startsWith("Consumer")
                                ? "consumer"
                                : api.startsWith("Streams")
                                        ? "streams"
                                        : api.startsWith("Share")
                                                ? "share"
                                                : api.contains("Share") ? "idle-share" : "idle";
                };
        return List.of(first, "classic", "consumer", "share", "streams");
    }

    String memberId(String api) {
        return groupsFor(api).get(0).equals("classic") ? classicMember : MEMBER;
    }

    long producerId() {
        return producerId;
    }

    List<Uuid> topicIds() {
        return topicIds;
    }

    KagamiProcess process() {
        return process;
    }

    int strangerPort() {
        return strangerPort;
    }

    int sourcePort() {
        return RawKafka.address(source.bootstrap()).getPort();
    }

    @Override
    public void close() {
        try (source) {
            process.close();
        }
    }
}
