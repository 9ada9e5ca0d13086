package io.kagami.it.mirror;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.bench.MirrorMaker;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Operator;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Clusters that copy all topics from each other. */
@FullTier
class ActiveActiveIT {
    private static final Map<String, String> REFRESH = Map.of("mirror.metadata.refresh.interval.ms", "500");
    private static final Duration TEN_REFRESHES = Duration.ofSeconds(5);

    private static void write(String bootstrap, String topic) {
        Fill.create(bootstrap, topic, 1, Map.of());
        Fill.one(bootstrap, topic);
    }

    private static void mirror(KagamiProcess destination, String source, String prefix) {
        try (Operator operator = new Operator(destination)) {
            operator.create("peer", source, "topics.include=.*", "topics.prefix=" + prefix);
        }
    }

    /** Without MirrorMaker's own. */
    private static List<String> topics(Admin admin) {
        return Fill.get(admin.listTopics().names()).stream()
                .filter(name -> !name.endsWith(".internal") && !name.endsWith("heartbeats"))
                .sorted()
                .toList();
    }

    private static void assertSettles(String first, List<String> inFirst, String second, List<String> inSecond) {
        try (Admin one = Fill.admin(first);
                Admin other = Fill.admin(second)) {
            Eventually.within(SOON).during(TEN_REFRESHES).untilAsserted(() -> {
                assertThat(topics(one)).isEqualTo(inFirst);
                assertThat(topics(other)).isEqualTo(inSecond);
            });
        }
    }

    @Test
    void twoKagamiClustersCopyEachTopicOnce() {
        try (KagamiProcess a = KagamiProcess.start("active-a", REFRESH);
                KagamiProcess b = KagamiProcess.start("active-b", REFRESH)) {
            write(a.bootstrap(), "orders");
            write(b.bootstrap(), "orders");
            mirror(a, b.bootstrap(), "b.");
            mirror(b, a.bootstrap(), "a.");

            assertSettles(a.bootstrap(), List.of("b.orders", "orders"), b.bootstrap(), List.of("a.orders", "orders"));
            RawComparer.assertIdentical(a.bootstrap(), "orders", b.bootstrap(), "a.orders");
            RawComparer.assertIdentical(b.bootstrap(), "orders", a.bootstrap(), "b.orders");
            for (KagamiProcess each : List.of(a, b)) {
                assertThat(each.mirrors("check", "peer", "--json").ok().out())
                        .doesNotContain("a.b.orders", "b.a.orders");
                each.mirrors("plan", "peer").ok();
                each.mirrors("verify", "peer").ok();
                each.mirrors("start", "peer", "--topics", "all").ok();
            }
            assertThat(a.mirrors("failover", "peer", "--topics", "all", "--yes", "--json")
                            .out())
                    .contains(StatusCode.STOP_OF_PEER_COPY.name());
            assertThat(a.mirrors("failover", "peer", "--topics", "all", "--force", "--yes", "--json")
                            .ok()
                            .out())
                    .doesNotContain("b.a.orders");
        }
    }

    /** MirrorMaker knows Kafka by another alias than the prefix, so it copies the mirror's topics back too. */
    @Test
    @SuppressWarnings("try")
    void theCopiesOfAMirrorMakerThatRunsTheOtherWayDoNotComeBack() throws IOException {
        Map<String, String> flow = Map.of(
                "replication.policy.class", "org.apache.kafka.connect.mirror.DefaultReplicationPolicy",
                "refresh.topics.interval.seconds", "1");
        try (SourceKafka kafka = SourceKafka.start(
                        "active-kafka", new SourceKafka.Spec(Sources.NEWEST, 1, Sources.PROPERTIES, "384m"));
                KagamiProcess kagami = KagamiProcess.start("active-kagami", REFRESH);
                MirrorMaker ignored = MirrorMaker.start(
                        TestDirs.fresh("active-mm2"), kagami.bootstrap(), kafka.bootstrap(), ".*", flow)) {
            write(kagami.bootstrap(), "orders");
            write(kafka.bootstrap(), "orders");
            write(kafka.bootstrap(), "shop.orders");
            mirror(kagami, kafka.bootstrap(), "k.");

            assertSettles(
                    kagami.bootstrap(),
                    List.of("k.orders", "k.shop.orders", "orders"),
                    kafka.bootstrap(),
                    List.of("orders", "shop.orders", "src.k.orders", "src.k.shop.orders", "src.orders"));
            Eventually.succeeds(SOON, () -> kagami.mirrors("check", "peer").ok());
        }
    }
}
