package io.kagami.it.monitoring;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.protocol.PrivateApi;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** A real Prometheus scrapes three nodes that mirror a real Kafka. The tests run in order, because each adds a fault. */
@FullTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PrometheusIT {
    private static final Path DOCKER = Checkout.root().resolve("docker");
    private static final String SOURCE_DOWN = "KagamiSourceDown: The source of mirror m does not respond.";

    private final List<AutoCloseable> started = new ArrayList<>();
    private ForkedKafka source;
    private Admin sourceAdmin;
    private MirroringCluster cluster;
    private PrometheusProcess prometheus;

    @BeforeAll
    void start() throws Exception {
        PrometheusProcess.assumeInstalled("the alert rules and the dashboard");
        source = started(ForkedKafka.start(new ForkedKafka.Options(
                Sources.NEWEST, 1, TestDirs.fresh("source-prometheus"), Sources.PROPERTIES, "512m")));
        sourceAdmin = Fill.admin(source.bootstrap());
        started.add(() -> sourceAdmin.close(Duration.ZERO));
        Fill.create(source.bootstrap(), "orders", 3, Map.of());
        Fill.create(source.bootstrap(), "gap", 1, Map.of());
        Fill.create(source.bootstrap(), "doomed", 1, Map.of());
        Fill.one(source.bootstrap(), "orders", "gap", "doomed");

        cluster = started(new MirroringCluster("prometheus", tlsControllers()));
        cluster.nodes().awaitBrokers();
        cluster.node(1).createMirror("m", source.bootstrap());
        cluster.command(2, PrivateApi.START_MIRROR_TOPICS, "m", "orders,gap,doomed");
        List.of("orders", "gap", "doomed").forEach(topic -> cluster.awaitState(3, "m", topic, "MIRRORING"));
        Fill.create(cluster.bootstrap(), List.of(new NewTopic("pushed", 1, (short) 3)));
        Fill.one(cluster.bootstrap(), "pushed");
        cluster.command(2, PrivateApi.PUSH_MIRROR_TOPICS, "m", "pushed");
        Eventually.succeeds(SOON, () -> cluster.command(2, PrivateApi.FORWARD_MIRROR_TOPICS, "m", "orders"));
        commitOnEveryNode();
        cluster.nodes().awaitInSync();
        prometheus = started(PrometheusProcess.impatient(
                cluster.nodes().ids().stream().map(this::metricsAddress).toList()));
    }

    private <T extends AutoCloseable> T started(T part) {
        started.add(part);
        return part;
    }

    @AfterAll
    void stop() {
        List<AutoCloseable> parts = new ArrayList<>(started);
        Collections.reverse(parts);
        Assertions.assertAll(parts.stream().map(part -> part::close));
    }

    /** Gives the dashboard a certificate to show. */
    private static Map<String, String> tlsControllers() throws Exception {
        CertificateAuthority ca = new CertificateAuthority(TestDirs.fresh("prometheus-ca"), "ca", Duration.ofDays(90));
        Map<String, String> config = new HashMap<>(KagamiCluster.SHORT_SESSIONS);
        config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL");
        config.putAll(ca.issue("node", Duration.ofDays(90), "127.0.0.1").keyStore("PKCS12"));
        config.putAll(ca.root().trustStore("JKS"));
        return config;
    }

    /** Each node has the only replica of one topic with three records. Group g has consumed all of on-1 and one record of the others. */
    private void commitOnEveryNode() {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (int id : cluster.nodes().ids()) {
            String topic = "on-" + id;
            NewTopic wanted = new NewTopic(topic, Map.of(0, List.of(id))).configs(Map.of("min.insync.replicas", "1"));
            Fill.create(cluster.bootstrap(), List.of(wanted));
            Fill.one(cluster.bootstrap(), topic, topic, topic);
            offsets.put(new TopicPartition(topic, 0), new OffsetAndMetadata(id == 1 ? 3 : 1));
        }
        Fill.get(cluster.nodes().admin().alterConsumerGroupOffsets("g", offsets).all());
        cluster.nodes().awaitInSync();
        int shards = cluster.nodes().partitions("__consumer_offsets").size();
        cluster.makeLeader(new TopicPartition("__consumer_offsets", "g".hashCode() % shards), 2);
    }

    private String metricsAddress(int id) {
        return PrometheusProcess.target(cluster.node(id));
    }

    private void awaitValues(String query, Double... values) {
        Eventually.succeeds(
                SOON, () -> assertThat(prometheus.query(query)).as(query).containsExactly(values));
    }

    private void awaitFiring(String alert) {
        Eventually.succeeds(
                SOON, () -> assertThat(prometheus.alerts("firing")).anyMatch(each -> each.startsWith(alert)));
    }

    /** The disk of the test machine may really be low on space. */
    private void awaitNoAlerts() {
        File disk = cluster.node(1).data().toFile();
        boolean diskLow = disk.getUsableSpace() < disk.getTotalSpace() / 9;
        String query = diskLow ? "ALERTS{alertname!~\"KagamiDisk(SpaceLow|NearFloor)\"}" : "ALERTS";
        Eventually.succeeds(SOON, () -> assertThat(prometheus.query(query))
                .as("%s %s", prometheus.alerts("pending"), prometheus.alerts("firing"))
                .isEmpty());
    }

    @Test
    @Order(1)
    void noAlertFiresOnAHealthyCluster() throws Exception {
        awaitValues("sum(sum_over_time(up[10m]) >= bool 8)", 3.0);
        awaitNoAlerts();
        assertThat(
                        prometheus.query(
                                "count_over_time(ALERTS{alertstate=\"firing\", alertname!~\"KagamiDisk(SpaceLow|NearFloor)\"}[10m])"))
                .isEmpty();
    }

    @Test
    @Order(2)
    void everyDashboardQueryReturnsData() {
        cluster.node(1).provokeLeakReports(); // forces a GC pause
        assertThatThrownBy(() -> Fill.get(
                        cluster.nodes().admin().deleteTopics(List.of("absent")).all()))
                .isInstanceOf(UnknownTopicOrPartitionException.class);
        List<String> queries = PrometheusProcess.dashboardQueries();
        assertThat(queries).hasSizeGreaterThan(20);
        for (String query : queries) {
            Eventually.succeeds(
                    SOON, () -> assertThat(prometheus.query(query)).as(query).anyMatch(Double::isFinite));
        }
    }

    @Test
    @Order(3)
    void theCoordinatorReportsTheLagOfPartitionsOnOtherNodes() {
        awaitValues("kagami_consumer_group_lag{group=\"g\", topic=\"on-1\"}", 0.0);
        awaitValues("kagami_consumer_group_lag{group=\"g\", topic=~\"on-[23]\"}", 2.0, 2.0);
        awaitValues("{__name__=~\"kagami_.*\", partition!=\"\"}");
    }

    @Test
    @Order(4)
    void aHungSourceFiresAnAlertUntilItResponds() {
        String pid = Long.toString(source.process(1).pid());
        Cli.run("kill", List.of("-STOP", pid)).ok();
        try {
            awaitFiring(SOURCE_DOWN);
        } finally {
            Cli.run("kill", List.of("-CONT", pid)).ok();
        }
        awaitNoAlerts();
    }

    @Test
    @Order(5)
    void aRetentionGapFiresAnAlertAndIsCountedByOneNode() {
        cluster.command(1, PrivateApi.PAUSE_MIRROR_TOPICS, "m", "gap");
        cluster.awaitState(1, "m", "gap", "PAUSED");
        Fill.one(source.bootstrap(), "gap", "gap", "gap");
        Fill.get(sourceAdmin
                .deleteRecords(Map.of(new TopicPartition("gap", 0), RecordsToDelete.beforeOffset(3)))
                .all());
        cluster.command(1, PrivateApi.RESUME_MIRROR_TOPICS, "m", "gap");
        awaitFiring("KagamiMirrorRetentionGap");

        TopicPartition ledger = new TopicPartition("__mirror_ledger", 0);
        int successor = cluster.others(cluster.leader(1, ledger)).get(0);
        awaitValues("kagami_mirror_ledger_entries_total", 1.0);
        cluster.makeLeader(ledger, successor);
        awaitValues("kagami_mirror_ledger_entries_total{instance=\"" + metricsAddress(successor) + "\"}", 1.0);
        awaitValues("sum(kagami_mirror_ledger_entries_total)", 1.0);
    }

    @Test
    @Order(6)
    void aDeletedTopicAndAFailedPushFireTheirOwnAlerts() {
        Fill.get(sourceAdmin.deleteTopics(List.of("doomed")).all());
        awaitFiring("KagamiSourceTopicDeleted");
        awaitValues("ALERTS{alertname=\"KagamiMirrorPartitionFailed\"}");
        Fill.one(source.bootstrap(), "pushed");
        awaitFiring("KagamiPushFailed");
    }

    @Test
    @Order(7)
    void aDeadSourceFiresAnAlert() throws Exception {
        assertThat(prometheus.alerts("firing")).noneMatch(alert -> alert.startsWith(SOURCE_DOWN));
        source.kill(1);
        awaitFiring(SOURCE_DOWN);
        awaitFiring("KagamiForwardingUnavailable");
    }

    /** By now, most counters that appear with their first event exist. */
    @Test
    @Order(8)
    void promtoolFindsNoFaultInTheMetrics() throws IOException {
        for (int id : cluster.nodes().ids()) {
            Scraped scraped = Scraped.of(cluster.node(id));
            scraped.assertDocumented();
            Path file = Files.write(
                    cluster.node(id).dir().resolve("metrics.txt"),
                    scraped.text()
                            .lines()
                            .filter(line -> line.matches("(# \\w+ )?kagami_.*"))
                            .toList());
            Cli.run("sh", List.of("-c", "promtool check metrics < \"$0\"", file.toString()))
                    .ok();
        }
    }

    @Test
    @Order(9)
    void aDeadNodeFiresAnAlertAndMakesItsLagUnknown() {
        cluster.node(1).kill9();
        Eventually.succeeds(SOON, () -> assertThat(
                        Scraped.of(cluster.node(2)).value("kagami_consumer_group_lag{group=\"g\",topic=\"on-1\"}"))
                .isEqualTo(Optional.of(Double.NaN)));
        awaitFiring("KagamiNodeDown: Prometheus cannot reach node " + metricsAddress(1));
        awaitFiring("KagamiPartitionsOffline");
        awaitFiring("KagamiUnderReplicated");
        awaitValues("kagami_consumer_group_lag_unknown_partitions{group=\"g\"}", 1.0);
    }

    @Test
    @Order(10)
    void theRulesAreValidAndFireAfterTheirRealDurations() {
        Path tests = Checkout.root().resolve("it-tests/src/test/resources/alerts-test.yml");
        Cli.run(
                        "promtool",
                        List.of(
                                "check",
                                "rules",
                                "--lint-fatal",
                                DOCKER.resolve("alerts.yml").toString()))
                .ok();
        Cli.run("promtool", List.of("test", "rules", tests.toString())).ok();
    }
}
