package io.kagami.it.mirror;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

/** An unclean leader election on the source truncates a mirror partition while one of its followers is down. */
@FullTier
class ClusterUncleanElectionIT {
    private static final String MIRROR = "dr";
    private static final String TOPIC = "unclean";
    private static final List<String> TOPICS = List.of(TOPIC);
    private static final int LEADER = 1;
    private static final int FOLLOWER = 3;
    private static final int COMMON = 50;
    private static final int LOST = 20;

    /** More than were lost, so that the follower's end offset is valid in the new log too. */
    private static final int REPLACING = 30;

    @Test
    void thePartitionWaitsForTheFollowerWhichThenLeadsWithTheNewRecords() {
        SourceKafka.Spec spec = new SourceKafka.Spec(
                Sources.NEWEST,
                3,
                Map.of(
                        "controlled.shutdown.enable", "true",
                        "broker.session.timeout.ms", "4000",
                        "broker.heartbeat.interval.ms", "500"),
                "384m");
        try (SourceKafka source = SourceKafka.start("cluster-unclean", spec);
                MirroringCluster cluster = new MirroringCluster("cluster-unclean", Map.of())) {
            mirrorRecordsThatOnlyTheSourceLeaderHas(source, cluster);
            cluster.node(FOLLOWER).kill9();
            cluster.awaitFenced(LEADER, FOLLOWER);

            source.kill(1);
            source.resume(2);
            awaitSourceIsr(source, 2);
            produce(source, REPLACING, "replacing");

            Eventually.within(SOON)
                    .ignoreExceptions()
                    .during(Duration.ofSeconds(3))
                    .untilAsserted(() -> {
                        MirrorPartitionDescription waiting =
                                cluster.describe(2, MIRROR, TOPIC).get(0);
                        assertThat(waiting.state()).as("%s", waiting).isEqualTo("ULE_RECOVERY");
                        assertThat(waiting.errorMessage()).contains("waiting for broker " + FOLLOWER);
                        assertThat(waiting.destinationOffset()).isEqualTo(COMMON);
                    });

            cluster.heal();
            cluster.awaitState(FOLLOWER, MIRROR, TOPIC, "MIRRORING");
            cluster.assertIdenticalTo(source, TOPICS);

            cluster.makeLeader(new TopicPartition(TOPIC, 0), FOLLOWER);
            produce(source, 5, "later");
            cluster.assertIdenticalTo(source, TOPICS);
            assertThat(Reading.all(cluster.bootstrap(), TOPIC, "read_uncommitted"))
                    .hasSize(1 + COMMON + REPLACING + 5)
                    .noneMatch(line -> line.contains("lost"));
            assertOneTruncationInTheLedger(cluster);
        }
    }

    private static void mirrorRecordsThatOnlyTheSourceLeaderHas(SourceKafka source, MirroringCluster cluster) {
        Fill.create(
                source.bootstrap(),
                List.of(new NewTopic(TOPIC, Map.of(0, List.of(1, 2)))
                        .configs(Map.of("unclean.leader.election.enable", "true"))));
        produce(source, COMMON, "common");
        cluster.mirror(MIRROR, source, TOPICS);
        cluster.configure(TOPIC, "mirror.support.unclean.leader.election", "true");
        cluster.makeLeader(new TopicPartition(TOPIC, 0), LEADER);

        source.stop(2);
        awaitSourceIsr(source, 1);
        produce(source, LOST, "lost");
        cluster.assertIdenticalTo(source, TOPICS);
    }

    private static void awaitSourceIsr(SourceKafka source, int onlyMember) {
        try (Admin admin = Fill.admin(source.bootstrap())) {
            Eventually.succeeds(SOON, () -> {
                TopicPartitionInfo partition = Fill.get(
                                admin.describeTopics(TOPICS).allTopicNames())
                        .get(TOPIC)
                        .partitions()
                        .get(0);
                assertThat(KagamiCluster.ids(partition.isr())).containsExactly(onlyMember);
                assertThat(partition.leader().id()).isEqualTo(onlyMember);
            });
        }
    }

    private static void produce(SourceKafka source, int records, String value) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(source.bootstrap(), Map.of())) {
            IntStream.range(0, records)
                    .forEach(i -> Fill.get(producer.send(new ProducerRecord<>(TOPIC, Fill.bytes(value + " " + i)))));
        }
    }

    private static void assertOneTruncationInTheLedger(MirroringCluster cluster) {
        List<Map<String, Object>> entries = cluster.ask(FOLLOWER, operator -> operator.ledger(TOPIC));
        assertThat(entries).hasSize(1);
        Map<String, Object> entry = entries.get(0);
        assertThat(entry).containsEntry("kind", "TRUNCATED");
        assertThat(((Number) entry.get("firstOffset")).longValue()).isEqualTo(COMMON);
        assertThat(((Number) entry.get("lastOffset")).longValue()).isEqualTo(COMMON + LOST - 1);
        assertThat(entry.get("salvaged")).isNotNull();
    }
}
