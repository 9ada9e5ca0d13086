package io.kagami.it.security;

import static io.kagami.it.support.security.SecuredClients.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredClients;
import io.kagami.it.support.security.SecuredKagami;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.security.SourceUsers;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rights on mirrors and internal topics, quotas, the audit log, and their durability. */
class AccessControlIT {
    private static final short DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED.code();

    @AutoClose
    private static SecuredKagami kagami;

    @BeforeAll
    static void start() throws Exception {
        kagami = new SecuredKagami("access-control").scramListener();
        kagami.start();
    }

    private static Cli.Result acls(String arguments) {
        return Cli.kagami(("acls --bootstrap-server " + kagami.process().bootstrap() + " " + arguments).split(" "));
    }

    private static Map<String, String> unreachableSource() {
        return Map.of("bootstrap.servers", "127.0.0.1:" + Ports.free());
    }

    @ParameterizedTest
    @CsvSource({
        "CREATE,CREATE_CLUSTER_MIRROR PLAN_CLUSTER_MIRROR",
        "DELETE,DELETE_CLUSTER_MIRROR DESCRIBE_CLUSTER_MIRRORS READ_MIRROR_LEDGER CHECK_CLUSTER_MIRROR DESCRIBE_MIRROR_OPERATIONS LIST_KEPT_RECORDS",
        "DESCRIBE,DESCRIBE_CLUSTER_MIRRORS READ_MIRROR_LEDGER CHECK_CLUSTER_MIRROR DESCRIBE_MIRROR_OPERATIONS LIST_KEPT_RECORDS",
        "ALTER_CONFIGS,ALTER_CLUSTER_MIRROR",
        "ALTER,.*_MIRROR_TOPICS ACKNOWLEDGE_MIRROR_LEDGER VERIFY_MIRROR_RECORDS DESCRIBE_CLUSTER_MIRRORS READ_MIRROR_LEDGER CHECK_CLUSTER_MIRROR DESCRIBE_MIRROR_OPERATIONS LIST_KEPT_RECORDS"
    })
    void eachMirrorRequestNeedsItsRight(String operation, String allowed) throws Exception {
        acls("--add --mirror " + operation + " --allow-principal User:" + operation + " --operation " + operation)
                .ok();
        try (Operator user = new Operator(kagami.scramClient(operation))) {
            for (PrivateApi api : EnumSet.complementOf(EnumSet.of(
                    PrivateApi.LIST_CLUSTER_MIRRORS,
                    // Its rights depend on whether the mirror exists; see MirrorApplicationTest.
                    PrivateApi.APPLY_CLUSTER_MIRRORS,
                    // These need rights on topics instead; see KeptRangeCliTest.
                    PrivateApi.DESCRIBE_KEPT_RANGES,
                    PrivateApi.READ_KEPT_RANGE,
                    PrivateApi.READ_PRODUCE_JOURNALS,
                    PrivateApi.WRITE_PRODUCE_JOURNAL,
                    PrivateApi.NODE_MESSAGES,
                    PrivateApi.POLL_NODE_MESSAGES,
                    PrivateApi.NODE_CALLS))) {
                assertThat(isDenied(user, api, operation))
                        .as("%s", api)
                        .isEqualTo(!api.name().matches(allowed.replace(' ', '|')));
                assertThat(isDenied(user, api, "foreign"))
                        .as("%s on another mirror", api)
                        .isTrue();
            }
            Body stored = new PlanClusterMirrorRequest(
                    new MirrorTopicsRequest(operation, List.of(), List.of(), List.of()), Map.of());
            assertThat(user.ask(PrivateApi.PLAN_CLUSTER_MIRROR, stored, PlanClusterMirrorResponse.class)
                                    .errorCode()
                            == DENIED)
                    .as("a plan with stored configs")
                    .isEqualTo(!operation.equals("ALTER"));
        }
        assertThat(kagami.audit("mirror.forward").stream()
                        .anyMatch(line -> line.contains("\"User:" + operation + "\"")))
                .as("an allowed forward is audited")
                .isEqualTo(operation.equals("ALTER"));
    }

    @Test
    @FullTier
    void startingAScrubNeedsAlterOnTheClusterAndIsAudited() throws Exception {
        try (Operator user = new Operator(kagami.scramClient("scrubber"))) {
            acls("--add --cluster --allow-principal User:scrubber --operation Describe")
                    .ok();
            assertThat(isDenied(user, PrivateApi.DESCRIBE_SCRUB, "")).isFalse();
            assertThat(isDenied(user, PrivateApi.START_SCRUB, "")).isTrue();
            acls("--add --cluster --allow-principal User:scrubber --operation Alter")
                    .ok();
            assertThat(isDenied(user, PrivateApi.START_SCRUB, "")).isFalse();
        }
        Cli.kagami(
                        "storage",
                        "scrub",
                        "--status",
                        "--bootstrap-server",
                        kagami.process().bootstrap())
                .ok();
        assertThat(kagami.audit("storage.scrub")).singleElement().asString().contains("\"User:scrubber\"");
    }

    @Test
    void theVersionsOfTheNodesNeedDescribeOnTheCluster() throws Exception {
        try (Operator user = new Operator(kagami.scramClient("upgrader"))) {
            assertThat(isDenied(user, PrivateApi.DESCRIBE_NODE_VERSIONS, "")).isTrue();
            acls("--add --cluster --allow-principal User:upgrader --operation Describe")
                    .ok();
            assertThat(isDenied(user, PrivateApi.DESCRIBE_NODE_VERSIONS, "")).isFalse();
        }
    }

    private static boolean isDenied(Operator user, PrivateApi api, String mirror) {
        Body request = switch (api) {
            case CREATE_CLUSTER_MIRROR -> new CreateClusterMirrorRequest(mirror, unreachableSource());
            case ALTER_CLUSTER_MIRROR -> new AlterClusterMirrorRequest(mirror, Map.of("fetch.min.bytes", "2"));
            case DELETE_CLUSTER_MIRROR -> new DeleteClusterMirrorRequest(mirror);
            case DESCRIBE_CLUSTER_MIRRORS -> new DescribeClusterMirrorsRequest(List.of(mirror));
            case DESCRIBE_MIRROR_OPERATIONS -> new DescribeMirrorOperationsRequest(mirror, null);
            case READ_MIRROR_LEDGER -> new ReadMirrorLedgerRequest(false, mirror, List.of(), 0);
            case ACKNOWLEDGE_MIRROR_LEDGER -> new AcknowledgeMirrorLedgerRequest(mirror, List.of());
            case START_SCRUB, DESCRIBE_SCRUB -> new ScrubRequest(List.of(), 0, false);
            case IMPORT_USERS ->
                new ImportUsersRequest(
                        new SourceUsers("source", 0, -1, SourceUsers.Extent.ALL, List.of()),
                        List.of(),
                        false,
                        false,
                        true,
                        false);
            case DESCRIBE_NODE_VERSIONS -> new NodeVersionsRequest(false);
            case PLAN_CLUSTER_MIRROR ->
                new PlanClusterMirrorRequest(
                        new MirrorTopicsRequest(mirror, List.of(), List.of(), List.of()), unreachableSource());
            case VERIFY_MIRROR_RECORDS ->
                new VerifyMirrorRecordsRequest(mirror, "topic", 0, 0, 1, 1, List.of(), List.of(), false, false);
            default -> new MirrorTopicsRequest(mirror, List.of("all"), List.of(), List.of());
        };
        return user.ask(api, request, Body.class).toString().contains("errorCode=" + DENIED + ",");
    }

    @Test
    @FullTier
    void aMirrorOperatorSeesOnlyItsMirrorsAndCannotImportAcls() throws Exception {
        String acl = " --mirror team- --resource-pattern-type prefixed --allow-principal User:team --operation All";
        acls("--add" + acl).ok();
        kagami.process().createMirror("hidden", "127.0.0.1:" + Ports.free());
        kagami.process().createMirror("team-synced", "127.0.0.1:" + Ports.free());
        try (Operator team = new Operator(kagami.scramClient("team"))) {
            assertThat(team.ask(
                                    PrivateApi.CREATE_CLUSTER_MIRROR,
                                    new CreateClusterMirrorRequest("team-own", unreachableSource()),
                                    MirrorResponse.class)
                            .warnings())
                    .anyMatch(warning -> warning.contains("does not sync ACLs"));
            assertThat(alter(team, "team-own", Map.of("acls.exclude", ""))).isEqualTo(DENIED);
            assertThat(alter(team, "team-synced", unreachableSource())).isEqualTo(DENIED);
            assertThat(alter(team, "team-own", unreachableSource())).isZero();
            var withQuotas = new CreateClusterMirrorRequest(
                    "team-quotas", Map.of("bootstrap.servers", "127.0.0.1:" + Ports.free(), "quotas.sync", "true"));
            assertThat(team.ask(PrivateApi.CREATE_CLUSTER_MIRROR, withQuotas, MirrorResponse.class)
                            .errorCode())
                    .isEqualTo(DENIED);
            assertThat(team.ask(
                                    PrivateApi.LIST_CLUSTER_MIRRORS,
                                    new ListClusterMirrorsRequest(),
                                    ListClusterMirrorsResponse.class)
                            .mirrors())
                    .extracting(MirrorListing::mirror)
                    .containsExactly("team-own", "team-synced");
        }
        assertThat(kagami.audit("mirror.alter"))
                .filteredOn(line -> line.contains("\"User:team\"") && line.contains("\"error\":\"NONE\""))
                .singleElement()
                .asString()
                .contains("team-own", "bootstrap.servers");
        assertThat(TestAcls.list(kagami.admin()))
                .as("a stock client's listing")
                .noneMatch(binding -> binding.entry().principal().equals("User:team"));
        assertThat(acls("--list --mirror team-own").ok().out()).contains("CLUSTER_MIRROR", "User:team");
        acls("--remove" + acl).ok();
        assertThat(acls("--remove" + acl).exitCode()).isEqualTo(1);
        assertThat(kagami.audit("acl.deleted"))
                .filteredOn(line -> line.contains("User:team"))
                .hasSize(1);
    }

    private static short alter(Operator user, String mirror, Map<String, String> changes) {
        return user.ask(
                        PrivateApi.ALTER_CLUSTER_MIRROR,
                        new AlterClusterMirrorRequest(mirror, changes),
                        MirrorResponse.class)
                .errorCode();
    }

    @ParameterizedTest
    @ValueSource(strings = {"__mirror_state", "__mirror_ledger"})
    void aWildcardAclDoesNotOpenTheMirrorTopics(String topic) throws Exception {
        TestAcls.create(kagami.admin(), "ALLOW wide ALL TOPIC *", "ALLOW wide ALL GROUP *");
        ClientProperties wide = kagami.scramClient("wide");
        assertThat(SecuredClients.outcome(() -> SecuredClients.read(wide, "wide", topic)))
                .isEqualTo("TopicAuthorizationException");
    }

    @Test
    @FullTier
    void aRegexSubscriptionAndARunningConsumerFollowTheAcls() throws Exception {
        Fill.one(kagami.process().bootstrap(), "regex-a", "regex-b");
        TestAcls.create(kagami.admin(), "ALLOW regex READ GROUP regex", "ALLOW regex READ TOPIC regex-a");
        try (KafkaConsumer<byte[], byte[]> consumer = SecuredClients.consumer(kagami.scramClient("regex")
                .with("group.id", "regex")
                .with("group.protocol", "consumer")
                .with("enable.auto.commit", "false"))) {
            consumer.subscribe(new SubscriptionPattern("regex-.*"));
            assertThat(SecuredClients.poll(consumer).partitions()).containsExactly(new TopicPartition("regex-a", 0));
            TestAcls.create(kagami.admin(), "ALLOW regex READ TOPIC regex-b");
            assertThat(SecuredClients.poll(consumer).partitions()).containsExactly(new TopicPartition("regex-b", 0));
            TestAcls.create(kagami.admin(), "DENY regex READ TOPIC regex-a");
            Fill.one(kagami.process().bootstrap(), "regex-a");
            assertThat(SecuredClients.outcome(() -> SecuredClients.poll(consumer)))
                    .isEqualTo("TopicAuthorizationException");
        }
    }

    @Test
    @FullTier
    void credentialsAclsAndQuotasSurviveAKill() throws Exception {
        ClientProperties client = kagami.scramClient("durable");
        kagami.allowAll("durable", "durable");
        setQuota("durable", "producer_byte_rate", 400_000);
        setQuota("durable", "consumer_byte_rate", 400_000);
        kagami.process().kill9();
        kagami.process().start();
        try (KafkaProducer<byte[], byte[]> producer = SecuredClients.producer(client);
                KafkaConsumer<byte[], byte[]> consumer = SecuredClients.consumer(client)) {
            Fill.get(producer.send(new ProducerRecord<>("durable", new byte[800_000])));
            assertThat(metric(producer.metrics(), "produce-throttle-time-max")).isBetween(1000.0, 1010.0);
            consumer.assign(List.of(new TopicPartition("durable", 0)));
            SecuredClients.poll(consumer);
            assertThat(metric(consumer.metrics(), "fetch-throttle-time-max")).isBetween(1000.0, 1010.0);
        }
        assertThat(kagami.audit("credential.set")).anyMatch(line -> line.contains("\"user\":\"durable\""));
    }

    @Test
    void aThrottledProducerWithoutAcksLosesNothingWhenItDisconnects() throws Exception {
        kagami.allowAll("hasty", "hasty");
        setQuota("hasty", "producer_byte_rate", 1000);
        try (KafkaProducer<byte[], byte[]> producer = SecuredClients.producer(
                kagami.scramClient("hasty").with("acks", "0").with("enable.idempotence", "false"))) {
            for (int i = 0; i < 10; i++) {
                Fill.get(producer.send(new ProducerRecord<>("hasty", new byte[1000])));
            }
        }
        Eventually.succeeds(
                SOON,
                () -> assertThat(Eventually.ends(kagami.process().bootstrap(), List.of("hasty")))
                        .containsEntry("hasty-0", 10L));
    }

    @Test
    void aRequestQuotaThrottlesAnyApi() throws Exception {
        setQuota("busy", "request_percentage", 0.000_001);
        try (Admin admin = Admin.create(kagami.scramClient("busy").configs())) {
            assertThat(Fill.get(admin.listTopics().names())).isEmpty();
        }
        assertThat(kagami.process().http("/metrics").body())
                .containsPattern("kagami_client_throttle_seconds_total\\{quota=\"request_percentage\"} [1-9]");
    }

    private static void setQuota(String user, String key, double value) {
        Fill.get(kagami.admin()
                .alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of("user", user)),
                        List.of(new ClientQuotaAlteration.Op(key, value)))))
                .all());
    }

    private static double metric(Map<MetricName, ? extends Metric> metrics, String name) {
        return metrics.values().stream()
                .filter(metric -> metric.metricName().name().equals(name))
                .mapToDouble(metric -> (Double) metric.metricValue())
                .max()
                .orElseThrow();
    }
}
