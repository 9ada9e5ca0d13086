package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TransactionalLoad;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.PushState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

/** Nodes of both clusters are killed in turn while they take part in a push under load. */
@FullTier
class PushKillsIT {
    private static final int KILLS = Integer.getInteger("push.kills", 20);
    private static final String PLAIN = "plain";
    private static final String TRANSACTIONS = "transactions";
    private static final List<String> TOPICS = List.of(PLAIN, TRANSACTIONS);
    /** Each pair of a Kagami and a Kafka node shares one partition of each topic, so a kill leaves running pushers for the next one. */
    private static final int PARTITIONS = 9;

    private final Random random = Seed.random("PushKillsIT");

    @Test
    @SuppressWarnings("try") // The transactional load only has to run.
    void bothClustersEndIdentical() {
        Map<String, String> sessions =
                Map.of("broker.session.timeout.ms", "5000", "broker.heartbeat.interval.ms", "500");
        try (SourceKafka kafka =
                        SourceKafka.start("push-kills", new SourceKafka.Spec(Sources.NEWEST, 3, sessions, "512m"));
                Admin kafkaAdmin = Fill.admin(kafka.bootstrap());
                KagamiCluster kagami = KagamiCluster.start("push-kills", 3, KagamiCluster.SHORT_SESSIONS);
                Pushes home = new Pushes("home", kagami.node(1).bootstrap(), kafka.bootstrap(), TOPICS)) {
            kagami.awaitBrokers();
            createTopics(kagami.bootstrap(), 1);
            createTopics(kafka.bootstrap(), 3);
            home.push();
            try (SteadyLoad steady = new SteadyLoad(kagami.client(), PLAIN, PARTITIONS, 100);
                    TransactionalLoad unused = new TransactionalLoad(kagami.bootstrap(), TRANSACTIONS, PARTITIONS)) {
                for (int kill = 1; kill <= KILLS; kill++) {
                    if (kill % 2 == 0) {
                        int node = busyNode(home, kafkaAdmin, "Kill " + kill + ": Kafka");
                        kafka.kill(node);
                        kafka.resume(node);
                        restoreLeaders(kafkaAdmin);
                    } else {
                        KagamiProcess node = kagami.node(busyNode(home, kagami.admin(), "Kill " + kill + ": Kagami"));
                        node.kill9();
                        node.start();
                        kagami.awaitInSync();
                        restoreLeaders(kagami.admin());
                    }
                }
                steady.stopAndVerify();
            }
            home.awaitPushed();
            home.verify();
            home.handOver(TOPICS);
            home.assertStandby(TOPICS);
            assertThat(home.ledger()).isEmpty();
            // The last nodes of a quorum would wait for a controlled shutdown.
            IntStream.rangeClosed(1, kafka.brokers()).forEach(kafka::kill);
        }
    }

    /** @param run how many consecutive partitions have the same preferred leader */
    private static void createTopics(String bootstrap, int run) {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            List<Integer> nodes = new ArrayList<>(List.of(1, 2, 3));
            Collections.rotate(nodes, partition / run);
            replicas.put(partition, nodes);
        }
        Fill.create(
                bootstrap,
                TOPICS.stream()
                        .map(topic -> new NewTopic(topic, replicas).configs(Map.of("min.insync.replicas", "2")))
                        .toList());
    }

    /** Waits for a node that leads, in each topic, a partition whose push has just advanced. */
    private int busyNode(Pushes home, Admin admin, String label) {
        Map<TopicPartition, MirrorPartitionDescription> before = new HashMap<>();
        Map<Integer, List<TopicPartition>> busy = new TreeMap<>();
        home.await(now -> {
            busy.clear();
            replicas(admin).forEach((partition, info) -> {
                if (info.leader() != null
                        && isPushing(before.get(partition))
                        && isPushing(now.get(partition))
                        && now.get(partition).sourceOffset()
                                > before.get(partition).sourceOffset()) {
                    busy.computeIfAbsent(info.leader().id(), node -> new ArrayList<>())
                            .add(partition);
                }
            });
            before.putAll(now);
            busy.values()
                    .removeIf(led ->
                            !led.stream().map(TopicPartition::topic).toList().containsAll(TOPICS));
            assertThat(busy).as("nodes with running pushers among %s", now).isNotEmpty();
        });
        int node = List.copyOf(busy.keySet()).get(random.nextInt(busy.size()));
        Announce.say(label + " node " + node + ", during the push of " + busy.get(node));
        return node;
    }

    private static boolean isPushing(MirrorPartitionDescription status) {
        return status != null && PushState.PUSHING.name().equals(status.state());
    }

    private static void restoreLeaders(Admin admin) {
        Eventually.within(Pushes.PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .untilAsserted(() -> {
                    Map<TopicPartition, TopicPartitionInfo> partitions = replicas(admin);
                    assertThat(partitions.values()).allMatch(info -> info.isr().size() == 3);
                    Fill.get(admin.electLeaders(ElectionType.PREFERRED, partitions.keySet())
                            .partitions());
                    assertThat(partitions.values())
                            .allMatch(info -> info.replicas().get(0).equals(info.leader()));
                });
    }

    private static Map<TopicPartition, TopicPartitionInfo> replicas(Admin admin) {
        Map<TopicPartition, TopicPartitionInfo> partitions = new HashMap<>();
        Fill.get(admin.describeTopics(TOPICS).allTopicNames()).forEach((topic, description) -> description
                .partitions()
                .forEach(info -> partitions.put(new TopicPartition(topic, info.partition()), info)));
        return partitions;
    }
}
