package io.kagami.broker.mirror.api;

import static io.kagami.protocol.PrivateApi.ACCEPT_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER;
import static io.kagami.protocol.PrivateApi.ALTER_CLUSTER_MIRROR;
import static io.kagami.protocol.PrivateApi.APPLY_CLUSTER_MIRRORS;
import static io.kagami.protocol.PrivateApi.CHECK_CLUSTER_MIRROR;
import static io.kagami.protocol.PrivateApi.CREATE_CLUSTER_MIRROR;
import static io.kagami.protocol.PrivateApi.DELETE_CLUSTER_MIRROR;
import static io.kagami.protocol.PrivateApi.DESCRIBE_CLUSTER_MIRRORS;
import static io.kagami.protocol.PrivateApi.DESCRIBE_KEPT_RANGES;
import static io.kagami.protocol.PrivateApi.DESCRIBE_MIRROR_OPERATIONS;
import static io.kagami.protocol.PrivateApi.DESCRIBE_NODE_VERSIONS;
import static io.kagami.protocol.PrivateApi.DESCRIBE_SCRUB;
import static io.kagami.protocol.PrivateApi.FORWARD_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.HAND_OVER_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.IMPORT_USERS;
import static io.kagami.protocol.PrivateApi.LIST_CLUSTER_MIRRORS;
import static io.kagami.protocol.PrivateApi.LIST_KEPT_RECORDS;
import static io.kagami.protocol.PrivateApi.NODE_CALLS;
import static io.kagami.protocol.PrivateApi.NODE_MESSAGES;
import static io.kagami.protocol.PrivateApi.PAUSE_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.PLAN_CLUSTER_MIRROR;
import static io.kagami.protocol.PrivateApi.POLL_NODE_MESSAGES;
import static io.kagami.protocol.PrivateApi.PUSH_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.READ_KEPT_RANGE;
import static io.kagami.protocol.PrivateApi.READ_MIRROR_LEDGER;
import static io.kagami.protocol.PrivateApi.READ_PRODUCE_JOURNALS;
import static io.kagami.protocol.PrivateApi.RECOVER_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.RESTORE_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.RESUME_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.SALVAGE_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.START_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.START_SCRUB;
import static io.kagami.protocol.PrivateApi.STOP_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.UNDO_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.VERIFY_MIRROR_RECORDS;
import static io.kagami.protocol.PrivateApi.VERIFY_MIRROR_TOPICS;
import static io.kagami.protocol.PrivateApi.WRITE_PRODUCE_JOURNAL;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.mirror.StorageNode;
import io.kagami.broker.mirror.kept.NodeKeptRanges;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.ErrorResponses;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.security.guard.GuardedApis;
import io.kagami.mirror.MirrorEngine;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDefinition;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ResponseBody;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.SourceConfig;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Each of Kagami's own requests needs exactly the rights that the manual's "Rights on mirrors" names. A right is written TYPE:OPERATION:NAME. */
class MirrorRightsTest {
    /** The response of the engine, and of the handlers that check no right. */
    private static final Errors REACHED = Errors.NOT_CONTROLLER;

    private static final Map<String, String> SOURCE = Map.of("bootstrap.servers", "source.invalid:9092");
    private static final Set<PrivateApi> GUARD_ONLY = Set.of(
            CHECK_CLUSTER_MIRROR,
            PLAN_CLUSTER_MIRROR,
            VERIFY_MIRROR_TOPICS,
            VERIFY_MIRROR_RECORDS,
            START_SCRUB,
            DESCRIBE_SCRUB,
            DESCRIBE_NODE_VERSIONS,
            IMPORT_USERS,
            NODE_CALLS);
    private static final Uuid TOPIC_ID = new Uuid(1, 1);
    private static final String RANGE = StorageNode.RANGE;

    @TempDir
    Path directory;

    /** The arguments of each call to the engine. */
    private final List<List<Object>> calls = new CopyOnWriteArrayList<>();

    private StorageNode node;
    private LedgerStore ledger;
    private NodeKeptRanges kept;
    private CommandTable commands;

    /** @param denial null for the error of the missing right's type */
    private record Row(PrivateApi api, Body body, List<String> rights, Errors denial) {
        Row deniedAs(Errors error) {
            return new Row(api, body, rights, error);
        }
    }

    @BeforeEach
    void start() {
        node = new StorageNode(directory);
        RaftCluster cluster = node.cluster;
        ledger = node.ledger();
        kept = new NodeKeptRanges(node.context, node.logs, Optional.empty());
        for (String mirror : List.of("m", "other")) {
            get(cluster.propose(new MirrorCreated(mirror, SOURCE)));
        }
        node.createTopic("t", TOPIC_ID, "m");
        node.createRange("gone", 1, 1);
        ConfigAdmission admission = Admissions.in(directory);
        Coordinators coordinators = recording(Coordinators.class);
        commands = new CommandTable(
                cluster,
                unwatched -> unwatched,
                "TEST",
                new CommandTable.Handlers(
                        new MirrorHandler(
                                cluster,
                                recording(MirrorEngine.class),
                                coordinators,
                                admission,
                                TopicConfigs::defaultValue),
                        new PushHandler(cluster, coordinators, admission),
                        new InspectionHandler(cluster, null, null, null, null, null, null, null, null, null),
                        new LedgerHandler(cluster, ledger),
                        new KeptRangeHandler(kept.reads(), kept.journals()),
                        null,
                        null,
                        null),
                null);
    }

    @AfterEach
    void stop() {
        kept.close();
        ledger.close();
        node.close();
    }

    private <T> T recording(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> {
                    calls.add(Arrays.asList(arguments));
                    return failedFuture(new Refused(REACHED.code(), method.getName()));
                }));
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static List<Acl> acls(AclPermissionType permission, List<String> rights) {
        return rights.stream()
                .map(right -> right.replace("MIRROR", "CLUSTER_MIRROR").split(":"))
                .map(right -> new Acl(
                        AclResource.valueOf(right[0]),
                        right.length > 2 ? right[2] : AclResource.CLUSTER_NAME,
                        PatternType.LITERAL,
                        Acl.ANY_USER,
                        Acl.WILDCARD,
                        AclOperation.valueOf(right[1]),
                        permission))
                .toList();
    }

    private static List<Acl> only(String... rights) {
        return acls(AclPermissionType.ALLOW, List.of(rights));
    }

    private static List<Acl> allBut(String... rights) {
        return Stream.concat(
                        Stream.of(AclResource.values()).map(Acl::allowAll),
                        acls(AclPermissionType.DENY, List.of(rights)).stream())
                .toList();
    }

    private ResponseBody ask(PrivateApi api, Body body, List<Acl> acls) {
        Session session = new Session(new InetSocketAddress(0), "TEST");
        session.restrict(() -> new Access() {
            @Override
            public boolean allows(AclOperation operation, AclResource type, String name) {
                return AclDecision.allows(
                        acls.stream()
                                .filter(acl -> acl.type() == type && acl.covers(name))
                                .toList(),
                        "::1",
                        operation);
            }

            @Override
            public boolean check(AclOperation operation, AclResource type, String name) {
                return allows(operation, type, name);
            }

            @Override
            public boolean allowsWriteToAnyTopic() {
                return false;
            }
        });
        Handler handler = GUARD_ONLY.contains(api)
                ? (request, same) -> completedFuture(ErrorResponses.of(request, REACHED, null))
                : commands.handler(api);
        Request request = new Request(
                ApiTable.find(api.key()), new RequestHeaderData(), PrivateMessages.request(api, body), null, 0);
        return (ResponseBody) ((PrivateMessage)
                        get(new GuardedApis(handler, node.cluster::image, commands::guard).handle(request, session)))
                .body();
    }

    private static MirrorTopicsRequest topics(String mirror, String topic, String... options) {
        return new MirrorTopicsRequest(mirror, List.of(topic), List.of(), List.of(options));
    }

    private static Map<String, String> source(String key, String value) {
        Map<String, String> configs = new HashMap<>(SOURCE);
        configs.put(key, value);
        return configs;
    }

    private static Body applying(String mirror, Map<String, String> configs) {
        return new ApplyClusterMirrorsRequest(List.of(new MirrorDefinition(mirror, configs)), true);
    }

    private static Body altering(String key, String value) {
        return new AlterClusterMirrorRequest("m", Map.of(key, value));
    }

    private static Row row(PrivateApi api, Body body, String... rights) {
        return new Row(api, body, List.of(rights), null);
    }

    /** They run in this order on one node. */
    private static List<Row> rows() {
        MirrorTopicsRequest t = topics("m", "t");
        List<String> item = List.of("t/TAIL/1");
        String alter = "MIRROR:ALTER:m";
        String describe = "MIRROR:DESCRIBE:m";
        String configure = "MIRROR:ALTER_CONFIGS:m";
        String create = "MIRROR:CREATE:new";
        Body journal = new WriteProduceJournalRequest(RANGE, 0, "target/name", 0, ByteBuffer.allocate(1));
        return List.of(
                row(START_MIRROR_TOPICS, t, alter),
                row(STOP_MIRROR_TOPICS, t, alter),
                row(PAUSE_MIRROR_TOPICS, t, alter),
                row(RESUME_MIRROR_TOPICS, t, alter),
                row(RECOVER_MIRROR_TOPICS, t, alter),
                row(RESTORE_MIRROR_TOPICS, t, alter),
                row(FORWARD_MIRROR_TOPICS, t, alter),
                row(VERIFY_MIRROR_TOPICS, t, alter),
                row(
                        VERIFY_MIRROR_RECORDS,
                        new VerifyMirrorRecordsRequest("m", "t", 0, 0, 1, 1, List.of(), List.of(), false, false),
                        alter),
                row(PLAN_CLUSTER_MIRROR, new PlanClusterMirrorRequest(t, Map.of()), alter),
                row(PLAN_CLUSTER_MIRROR, new PlanClusterMirrorRequest(topics("new", "t"), SOURCE), create),
                row(SALVAGE_MIRROR_TOPICS, t, alter),
                row(SALVAGE_MIRROR_TOPICS, topics("m", "all", "append"), alter, "TOPIC:WRITE:t"),
                row(PUSH_MIRROR_TOPICS, t, alter, "TOPIC:READ:t"),
                row(HAND_OVER_MIRROR_TOPICS, t, alter, "TOPIC:ALTER:t"),
                row(UNDO_MIRROR_TOPICS, t, alter, "TOPIC:READ:t", "TOPIC:ALTER:t", "TOPIC:DELETE:t"),
                row(
                        UNDO_MIRROR_TOPICS,
                        topics("m", "t", "source-config")
                                .withSourceConfig(new SourceConfig(Map.of("security.protocol", "SSL"))),
                        alter,
                        configure,
                        "TOPIC:READ:t",
                        "TOPIC:ALTER:t",
                        "TOPIC:DELETE:t"),
                row(ACCEPT_MIRROR_TOPICS, t.withKeptIds(item), alter, "TOPIC:DELETE:t"),
                row(ACCEPT_MIRROR_TOPICS, topics("", "t").withKeptIds(item), "CLUSTER:ALTER", "TOPIC:DELETE:t"),
                row(LIST_KEPT_RECORDS, t, describe),
                row(LIST_KEPT_RECORDS, topics("", "t"), "CLUSTER:DESCRIBE"),
                row(CHECK_CLUSTER_MIRROR, t, describe),
                row(DESCRIBE_MIRROR_OPERATIONS, new DescribeMirrorOperationsRequest("m", null), describe),
                row(
                        DESCRIBE_CLUSTER_MIRRORS,
                        new DescribeClusterMirrorsRequest(List.of("m", "other")),
                        describe,
                        "MIRROR:DESCRIBE:other"),
                row(
                                DESCRIBE_CLUSTER_MIRRORS,
                                new DescribeClusterMirrorsRequest(List.of(), false, "cluster", List.of(TOPIC_ID)),
                                describe,
                                "TOPIC:DESCRIBE:t")
                        .deniedAs(Errors.CLUSTER_AUTHORIZATION_FAILED),
                row(READ_MIRROR_LEDGER, new ReadMirrorLedgerRequest(false, "m", List.of(), 0), describe),
                row(
                        READ_MIRROR_LEDGER,
                        new ReadMirrorLedgerRequest(false, null, List.of(), 0),
                        describe,
                        "MIRROR:DESCRIBE:other"),
                row(ACKNOWLEDGE_MIRROR_LEDGER, new AcknowledgeMirrorLedgerRequest("m", List.of()), alter),
                row(ACKNOWLEDGE_MIRROR_LEDGER, new AcknowledgeMirrorLedgerRequest("", List.of()), "CLUSTER:ALTER"),
                row(READ_KEPT_RANGE, new ReadKeptRangeRequest(RANGE, 0), "TOPIC:READ:gone"),
                row(READ_PRODUCE_JOURNALS, new ReadKeptRangeRequest(RANGE, 0), "TOPIC:READ:gone"),
                row(WRITE_PRODUCE_JOURNAL, journal, "TOPIC:READ:gone", "TOPIC:WRITE:target"),
                row(START_SCRUB, new ScrubRequest(List.of(), 0, false), "CLUSTER:ALTER"),
                row(DESCRIBE_SCRUB, new ScrubRequest(List.of(), 0, false), "CLUSTER:DESCRIBE"),
                row(DESCRIBE_NODE_VERSIONS, new NodeVersionsRequest(false), "CLUSTER:DESCRIBE"),
                row(IMPORT_USERS, new ImportUsersRequest(null, List.of(), false, false, false, false), "CLUSTER:ALTER"),
                row(NODE_CALLS, new NodeMessagesRequest(null, (short) 0, List.of()), "CLUSTER:CLUSTER_ACTION"),
                row(
                        APPLY_CLUSTER_MIRRORS,
                        applying("m", source("fetch.min.bytes", "5")),
                        configure,
                        "MIRROR:DESCRIBE_CONFIGS:m"),
                row(APPLY_CLUSTER_MIRRORS, applying("m", source("acls.exclude", "*")), configure, "CLUSTER:ALTER"),
                row(APPLY_CLUSTER_MIRRORS, applying("new", source("acls.exclude", "*")), create),
                row(APPLY_CLUSTER_MIRRORS, applying("new", SOURCE), create, "CLUSTER:ALTER"),
                row(
                        APPLY_CLUSTER_MIRRORS,
                        applying("new", source("quotas.sync", "true")),
                        create,
                        "CLUSTER:ALTER",
                        "CLUSTER:ALTER_CONFIGS"),
                row(ALTER_CLUSTER_MIRROR, altering("fetch.min.bytes", "5"), configure),
                row(
                        ALTER_CLUSTER_MIRROR,
                        altering("bootstrap.servers", "other.invalid:9092"),
                        configure,
                        "CLUSTER:ALTER"),
                row(ALTER_CLUSTER_MIRROR, altering("acls.exclude", "*"), configure, "CLUSTER:ALTER"),
                row(ALTER_CLUSTER_MIRROR, altering("quotas.sync", "true"), configure, "CLUSTER:ALTER_CONFIGS"),
                row(
                        CREATE_CLUSTER_MIRROR,
                        new CreateClusterMirrorRequest("new", source("quotas.sync", "true")),
                        create,
                        "CLUSTER:ALTER_CONFIGS"),
                row(DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest("new"), "MIRROR:DELETE:new"),
                row(CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest("new", new HashMap<>(SOURCE)), create));
    }

    @TestFactory
    Stream<DynamicTest> aRequestNeedsExactlyItsRights() {
        return rows().stream()
                .map(row -> dynamicTest(row.api() + " " + row.rights(), () -> {
                    long index = node.cluster.image().index();
                    calls.clear();
                    for (String missing : row.rights()) {
                        // The client must not learn that a range exists.
                        Errors usual = missing.endsWith(":gone")
                                ? Errors.RESOURCE_NOT_FOUND
                                : missing.startsWith("TOPIC")
                                        ? Errors.TOPIC_AUTHORIZATION_FAILED
                                        : Errors.CLUSTER_AUTHORIZATION_FAILED;
                        assertThat(Errors.forCode(ask(row.api(), row.body(), allBut(missing))
                                        .errorCode()))
                                .as("without " + missing)
                                .isEqualTo(Objects.requireNonNullElse(row.denial(), usual));
                    }
                    assertThat(calls).isEmpty();
                    assertThat(node.cluster.image().index()).isEqualTo(index);
                    ResponseBody response = ask(row.api(), row.body(), acls(AclPermissionType.ALLOW, row.rights()));
                    assertThat(Errors.forCode(response.errorCode()))
                            .as(response.errorMessage())
                            .isIn(Errors.NONE, REACHED);
                }));
    }

    @Test
    void everyRequestHasARowOrATestBelow() {
        Set<PrivateApi> others = EnumSet.allOf(PrivateApi.class);
        rows().forEach(row -> others.remove(row.api()));
        assertThat(others)
                .containsExactlyInAnyOrder(
                        LIST_CLUSTER_MIRRORS, DESCRIBE_KEPT_RANGES, NODE_MESSAGES, POLL_NODE_MESSAGES);
    }

    @Test
    void noRightOpensTheRequestsOfTheControllerListener() {
        assertThat(List.of(
                        ask(NODE_MESSAGES, new NodeMessagesRequest(null, (short) 0, List.of()), allBut()),
                        ask(POLL_NODE_MESSAGES, new PollNodeMessagesRequest(null, "box", 0), allBut())))
                .allMatch(response -> response.errorCode() == Errors.INVALID_REQUEST.code());
    }

    @Test
    void aListingHasOnlyTheMirrorsWithDescribe() {
        for (List<Acl> acls : List.of(only("MIRROR:DESCRIBE:m"), allBut("MIRROR:DESCRIBE:other"))) {
            assertThat(((ListClusterMirrorsResponse) ask(LIST_CLUSTER_MIRRORS, new ListClusterMirrorsRequest(), acls))
                            .mirrors())
                    .extracting(MirrorListing::mirror)
                    .containsExactly("m");
            assertThat(((DescribeClusterMirrorsResponse)
                                    ask(DESCRIBE_CLUSTER_MIRRORS, new DescribeClusterMirrorsRequest(List.of()), acls))
                            .mirrors())
                    .extracting(MirrorDescription::mirror)
                    .containsExactly("m");
            assertThat(((ApplyClusterMirrorsResponse)
                                    ask(APPLY_CLUSTER_MIRRORS, new ApplyClusterMirrorsRequest(List.of(), true), acls))
                            .unlisted())
                    .containsExactly("m");
        }
    }

    @Test
    void aRangeIsListedAndFoundOnlyWithReadOnItsTopic() {
        for (List<String> names : List.of(List.<String>of(), List.of(RANGE))) {
            Function<List<Acl>, List<?>> ranges = acls -> ((DescribeKeptRangesResponse)
                            ask(DESCRIBE_KEPT_RANGES, new DescribeKeptRangesRequest(names), acls))
                    .ranges();
            assertThat(ranges.apply(only("TOPIC:READ:gone"))).hasSize(1);
            assertThat(ranges.apply(allBut("TOPIC:READ:gone"))).isEmpty();
        }
    }

    @Test
    void theLedgerHidesDeletedMirrorsAndTheClustersEntriesWithoutTheirRights() {
        for (String mirror : List.of("m", "deleted", "")) {
            get(ledger.add(new LedgerEntry(
                    1,
                    mirror,
                    "of-" + mirror,
                    Uuid.randomUuid(),
                    0,
                    LedgerEntry.Kind.RETENTION_GAP,
                    0,
                    1,
                    0,
                    0,
                    "",
                    null,
                    null)));
        }
        BiFunction<String, List<Acl>, List<String>> topics = (mirror, acls) -> ((ReadMirrorLedgerResponse)
                        ask(READ_MIRROR_LEDGER, new ReadMirrorLedgerRequest(false, mirror, List.of(), 0), acls))
                .texts().stream()
                        .map(text -> LedgerJson.readEntry(text).topic())
                        .toList();
        assertThat(topics.apply(null, allBut("MIRROR:DESCRIBE:deleted"))).containsExactly("of-m", "of-");
        assertThat(topics.apply(null, allBut("CLUSTER:DESCRIBE"))).containsExactly("of-m", "of-deleted");
        assertThat(topics.apply("m", allBut())).containsExactly("of-m");
    }

    @Test
    void aPatternSelectsOnlyTopicsWithDescribe() {
        node.createTopic("t2", new Uuid(4, 4), "m");
        node.createTopic("w", new Uuid(5, 5), null);
        node.createTopic("w2", new Uuid(6, 6), null);
        List<Acl> acls = allBut("TOPIC:DESCRIBE:t2", "TOPIC:DESCRIBE:w2");
        ask(UNDO_MIRROR_TOPICS, topics("m", "all"), acls);
        ask(PUSH_MIRROR_TOPICS, topics("m", "w.*"), acls);
        assertThat(calls)
                .map(call -> ((OperationRequest) call.get(1)).selection().topics())
                .containsExactly(List.of("t"), List.of("w"));
    }

    @Test
    void noRightPushesAnInternalTopic() {
        assertThat(ask(PUSH_MIRROR_TOPICS, topics("m", "__consumer_offsets"), allBut())
                        .errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
    }

    @Test
    void aMirrorSyncsAclsOnlyIfItsCreatorMayAlterTheCluster() {
        ask(
                CREATE_CLUSTER_MIRROR,
                new CreateClusterMirrorRequest("a", source("acls.exclude", "TOPIC;x")),
                allBut("CLUSTER:ALTER"));
        ask(
                CREATE_CLUSTER_MIRROR,
                new CreateClusterMirrorRequest("b", new HashMap<>(SOURCE)),
                only("MIRROR:CREATE:b", "CLUSTER:ALTER"));
        assertThat(node.cluster.image().mirrors().get("a").configs()).containsEntry("acls.exclude", "*");
        assertThat(node.cluster.image().mirrors().get("b").configs()).doesNotContainKey("acls.exclude");
    }

    @Test
    void onlyAnAdministratorLearnsWhetherAGuessIsTheStoredSecret() {
        Map<String, String> configs = source(
                "sasl.jaas.config", PlainLoginModule.class.getName() + " required username=\"u\" password=\"p\";");
        configs.putAll(Map.of("security.protocol", "SASL_SSL", "sasl.mechanism", "PLAIN"));
        assertThat(ask(CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest("new", configs), allBut())
                        .errorCode())
                .isZero();
        Function<List<Acl>, List<ConfigDiff>> changes =
                acls -> ((ApplyClusterMirrorsResponse) ask(APPLY_CLUSTER_MIRRORS, applying("new", configs), acls))
                        .mirrors()
                        .getFirst()
                        .changes();
        assertThat(changes.apply(allBut())).isEmpty();
        assertThat(changes.apply(allBut("CLUSTER:ALTER")))
                .containsExactly(new ConfigDiff("sasl.jaas.config", ConfigDiff.Kind.UNDISCLOSED, true, null, null));
    }
}
