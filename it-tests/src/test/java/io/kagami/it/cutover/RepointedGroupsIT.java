package io.kagami.it.cutover;

import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.cutover.ShareWorker.Delivery;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Relay;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The source fails, and a load balancer then sends its running clients to three Kagami nodes. No application is restarted. */
@FullTier
class RepointedGroupsIT {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final String MIRROR = "dr";
    private static final String JOBS = "jobs";
    private static final int SALES = 50;

    private final int port = Ports.free();
    private final String address = "127.0.0.1:" + port;
    private volatile InetSocketAddress backend;

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private MirroringCluster cluster;

    @AutoClose
    private Relay balancer;

    @BeforeEach
    void start() throws IOException {
        kafka = SourceKafka.start("repointed-groups", SourceKafka.Spec.of(Sources.NEWEST));
        cluster = new MirroringCluster("repointed-groups", Map.of());
        backend = RawKafka.address(kafka.bootstrap());
        balancer = new Relay(port);
        balancer.forwardTo(() -> backend);
    }

    @Test
    void aShareConsumerGetsExactlyTheUnprocessedRecords() {
        Fill.create(kafka.bootstrap(), JOBS, 1, Map.of());
        try (Admin admin = Fill.admin(kafka.bootstrap())) {
            Eventually.succeeds(
                    SOON,
                    () -> Fill.get(admin.alterShareGroupOffsets("workers", Map.of(new TopicPartition(JOBS, 0), 0L))
                            .all()));
        }
        try (ShareWorker worker = new ShareWorker(ClientProperties.of("bootstrap.servers", address), "workers", JOBS)) {
            Fill.one(address, JOBS);
            worker.pollUntil(each -> ACCEPT, done -> !done.confirmed().isEmpty());
            Fill.one(address, JOBS);

            failOver(List.of(JOBS));
            long afterFailover = Eventually.ends(address, List.of(JOBS)).get(JOBS + "-0");
            Fill.one(address, JOBS);
            worker.pollUntil(each -> ACCEPT, done -> done.confirmed().size() >= 3);
            assertThat(worker.confirmed()).map(Delivery::offset).containsExactlyInAnyOrder(0L, 1L, afterFailover);
        }
    }

    @Test
    void aStreamsApplicationContinuesWithItsState() {
        Map<String, Long> sums = new HashMap<>();
        List.of("sales", "totals").forEach(topic -> Fill.create(kafka.bootstrap(), topic, 2, Map.of()));
        try (StreamsApp app = StreamsApp.start(address, "repointed-groups", "streams")) {
            sell(app, sums);

            failOver(List.of("sales", "totals", "totals-total-changelog", "totals-by-shop-repartition"));
            sell(app, sums);
        }
        assertThat(StreamsApp.totals(cluster.bootstrap())).hasSize(2 * SALES).doesNotHaveDuplicates();
    }

    private void sell(StreamsApp app, Map<String, Long> sums) {
        try (var producer = Fill.producer(address, Map.of())) {
            StreamsApp.sell(producer, SALES, sums);
        }
        app.awaitTotals(sums);
    }

    /** A verification syncs the groups, so the failover loses none of their progress. */
    private void failOver(List<String> topics) {
        cluster.mirror(MIRROR, kafka, topics, "groups.sync.interval.ms=1000");
        Eventually.succeeds(SOON, () -> assertThat(Eventually.ends(cluster.bootstrap(), topics))
                .isEqualTo(Eventually.ends(kafka.bootstrap(), topics)));
        run("verify");
        kafka.kill(1);
        run("failover");
        backend = RawKafka.address(cluster.node(1).bootstrap());
    }

    private void run(String command) {
        Cli.run(
                        Checkout.distribution().resolve("bin/kagami").toString(),
                        List.of(
                                "mirrors",
                                command,
                                MIRROR,
                                "--topics",
                                "all",
                                "--bootstrap-server",
                                cluster.bootstrap()))
                .ok();
    }
}
