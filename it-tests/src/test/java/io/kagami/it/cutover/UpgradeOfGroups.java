package io.kagami.it.cutover;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.it.cutover.ShareWorker.Delivery;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Notices;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Three nodes of a release without share and streams groups are upgraded while their source has both. Run it with {@code it-tests/upgrade}. */
class UpgradeOfGroups {
    private static final String MIRROR = "dr";
    private static final String JOBS = "jobs";
    private static final String STOPPED_EARLY = "stopped-early";
    private static final String STOPPED_LATE = "stopped-late";
    private static final List<String> DRAINED =
            List.of(JOBS, "sales", "totals", "totals-total-changelog", "totals-by-shop-repartition");
    private static final Notice SHARE_GROUPS = StatusCode.SHARE_GROUPS.of("before, during");
    private static final Notice STREAMS_GROUPS = StatusCode.STREAMS_GROUPS.of("totals");
    private static final int SALES = 50;

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));
    private final Map<String, Long> sums = new HashMap<>();

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    void theGroupsAreNamedUntilTheyCanMoveAndThenContinue() {
        assumeTrue(
                Cli.run(previous.resolve("bin/kagami").toString(), List.of("mirrors", "--help"))
                        .out()
                        .contains("handover"),
                "mirroring pauses during an upgrade from the earlier release");
        kafka = SourceKafka.start("upgrade-groups", SourceKafka.Spec.of(Sources.NEWEST));
        cluster = new MirroringCluster("upgrade-groups", Map.of(), previous);
        assumeTrue(!hasFeatures(), "the earlier release has these groups");
        startApplications();

        upgrade(1);
        cluster.makeCoordinator(MIRROR, 1);
        createShareGroup("during");
        Eventually.succeeds(SOON, () -> assertThat(findings())
                .filteredOn(each -> each.is(StatusCode.SHARE_GROUPS))
                .map(each -> each.values().get("groups"))
                .containsExactly("before, during"));
        assertThat(hasFeatures()).isFalse();

        kafka.kill(1);
        upgrade(2);
        cluster.makeCoordinator(MIRROR, 2);
        assertThat(failOver(STOPPED_EARLY)).asInstanceOf(LIST).contains(SHARE_GROUPS.text(), STREAMS_GROUPS.text());
        upgrade(3);
        cluster.makeCoordinator(MIRROR, 3);
        Eventually.within(SOON).until(this::hasFeatures);
        assertThat(failOver(STOPPED_LATE))
                .asInstanceOf(LIST)
                .contains(SHARE_GROUPS.text())
                .doesNotContain(STREAMS_GROUPS.text());

        kafka.resume(1);
        run("drain", "--topics", String.join(",", DRAINED), "--timeout", "3m").ok();
        assertThat(differences(JOBS)).asInstanceOf(LIST).doesNotContain(SHARE_GROUPS.text());
        assertThat(consume(cluster.bootstrap(), "before", 1)).containsExactly(1L);
        assertThat(consume(cluster.bootstrap(), "during", 1)).containsExactly(0L, 1L);
        sell(cluster.bootstrap());
        assertThat(StreamsApp.totals(cluster.bootstrap())).hasSize(2 * SALES).doesNotHaveDuplicates();
    }

    private void startApplications() {
        List.of(JOBS, STOPPED_EARLY, STOPPED_LATE).forEach(topic -> Fill.create(kafka.bootstrap(), topic, 1, Map.of()));
        List.of("sales", "totals").forEach(topic -> Fill.create(kafka.bootstrap(), topic, 2, Map.of()));
        sell(kafka.bootstrap());
        createShareGroup("before");
        Fill.one(kafka.bootstrap(), JOBS);
        assertThat(consume(kafka.bootstrap(), "before", 0)).containsExactly(0L);
        Fill.one(kafka.bootstrap(), JOBS);

        List<String> topics = new ArrayList<>(DRAINED);
        topics.addAll(List.of(STOPPED_EARLY, STOPPED_LATE));
        cluster.mirror(MIRROR, kafka, topics, "groups.sync.interval.ms=1000");
    }

    private void createShareGroup(String group) {
        try (Admin admin = Fill.admin(kafka.bootstrap())) {
            Eventually.succeeds(
                    SOON,
                    () -> Fill.get(admin.alterShareGroupOffsets(group, Map.of(new TopicPartition(JOBS, 0), 0L))
                            .all()));
        }
    }

    private static List<Long> consume(String bootstrap, String group, long lastOffset) {
        try (ShareWorker worker = new ShareWorker(ClientProperties.of("bootstrap.servers", bootstrap), group, JOBS)) {
            worker.pollUntil(
                    each -> ACCEPT, done -> done.confirmed().stream().anyMatch(each -> each.offset() == lastOffset));
            return worker.delivered().stream().map(Delivery::offset).toList();
        }
    }

    private void sell(String bootstrap) {
        try (StreamsApp app = StreamsApp.start(bootstrap, "upgrade-groups", "streams");
                var producer = Fill.producer(bootstrap, Map.of())) {
            StreamsApp.sell(producer, SALES, sums);
            app.awaitTotals(sums);
        }
    }

    private void upgrade(int id) {
        cluster.node(id).sigterm();
        cluster.node(id).distribution(Checkout.distribution());
        cluster.heal();
    }

    private boolean hasFeatures() {
        return Fill.get(cluster.nodes().admin().describeFeatures().featureMetadata())
                .finalizedFeatures()
                .keySet()
                .containsAll(List.of("share.version", "streams.version"));
    }

    private List<Notice> findings() {
        return Notices.findings(run("check", "--json").out());
    }

    /** Returns the differences of its receipt. */
    private Object failOver(String topic) {
        run("failover", "--topics", topic).ok();
        return differences(topic);
    }

    private Object differences(String topic) {
        return cluster.ask(1, operator -> operator.receipts(topic)).get(0).get("differences");
    }

    private Cli.Result run(String command, String... options) {
        List<String> all =
                new ArrayList<>(List.of("mirrors", command, MIRROR, "--bootstrap-server", cluster.bootstrap()));
        all.addAll(List.of(options));
        return Cli.run(Checkout.distribution().resolve("bin/kagami").toString(), all, Map.of(), 300);
    }
}
