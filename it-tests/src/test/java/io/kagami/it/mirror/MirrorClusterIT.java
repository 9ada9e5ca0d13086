package io.kagami.it.mirror;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TransactionalLoad;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * Three nodes mirror three Kafka brokers under load while nodes are killed and paused, and then fail over with one node down. Random faults:
 * {@code -Dmirror.faults=} (3). A run with more faults uses short broker sessions.
 */
@FullTier
class MirrorClusterIT {
    private static final int DEFAULT_FAULTS = 3;
    private static final int PARTITIONS = 3;
    private static final String MIRROR = "dr";
    private static final String EVENTS = "events";
    private static final String PAYMENTS = "payments";
    private static final List<String> TOPICS = List.of(EVENTS, PAYMENTS);
    private static final String GROUP = "readers";

    private enum Fault {
        KILL,
        PAUSE,
        KILL_AND_RESTART_AT_ONCE
    }

    private final Random random = Seed.random("mirror cluster");

    @Test
    void everyReplicaMatchesTheSourceAfterFaultsAndAFailoverWorksWithOneNodeDown() {
        int faults = Integer.getInteger("mirror.faults", DEFAULT_FAULTS);
        Map<String, String> sessions = faults > DEFAULT_FAULTS ? KagamiCluster.SHORT_SESSIONS : Map.of();
        SourceKafka.Spec spec = new SourceKafka.Spec(Sources.NEWEST, 3, Map.of(), "384m");
        try (SourceKafka source = SourceKafka.start("mirror-cluster", spec);
                MirroringCluster cluster = new MirroringCluster("mirror-cluster", sessions)) {
            Fill.create(
                    source.bootstrap(),
                    TOPICS.stream()
                            .map(topic -> new NewTopic(topic, PARTITIONS, (short) 3))
                            .toList());
            assertEveryNodeKnowsANewMirror(source, cluster);
            cluster.mirror(MIRROR, source, TOPICS, "groups.sync.interval.ms=1000");
            injectFaultsUnderLoad(source, cluster, faults);

            cluster.assertIdenticalTo(source, TOPICS);
            assertNoLosses(cluster, anyNode());

            failOver(source, cluster);
        }
    }

    /** The connections are opened first, so that the requests arrive while the other nodes are still applying the creation. */
    private static void assertEveryNodeKnowsANewMirror(SourceKafka source, MirroringCluster cluster) {
        cluster.nodes().awaitBrokers();
        try (Operator first = new Operator(cluster.node(1));
                Operator second = new Operator(cluster.node(2));
                Operator third = new Operator(cluster.node(3))) {
            List<Operator> nodes = List.of(first, second, third);
            for (int round = 0; round < 9; round++) {
                String name = "new-" + round;
                nodes.get(round % 3).create(name, source.bootstrap());
                assertThat(nodes.get((round + 1) % 3).describe(name).errorCode())
                        .as("error code for %s", name)
                        .isZero();
                nodes.get((round + 2) % 3).delete(name);
            }
        }
    }

    private int anyNode() {
        return 1 + random.nextInt(3);
    }

    private int anyOf(List<Integer> nodes) {
        return nodes.get(random.nextInt(nodes.size()));
    }

    @SuppressWarnings("try") // The transactional load only has to run.
    private void injectFaultsUnderLoad(SourceKafka source, MirroringCluster cluster, int faults) {
        ClientProperties client = ClientProperties.of("bootstrap.servers", source.bootstrap());
        try (SteadyLoad events = new SteadyLoad(client, EVENTS, PARTITIONS);
                TransactionalLoad payments = new TransactionalLoad(source.bootstrap(), PAYMENTS, PARTITIONS)) {
            try (GroupMember member = new GroupMember(
                    source.bootstrap(),
                    GROUP,
                    "classic",
                    Map.of(ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG, 500),
                    (consumer, listener) -> consumer.subscribe(List.of(EVENTS), listener))) {
                awaitProgress(source, cluster, anyNode());
                deposeAPausedLeader(source, cluster);

                injectRandomFaults(faults, source, cluster);
                assertThat(member.records()).as("records that the group read").isPositive();
            }
            // Leaves records behind the group's offsets.
            events.awaitProgress();
        }
    }

    /** Each round of three faults has every kind and hits every node. */
    private void injectRandomFaults(int faults, SourceKafka source, MirroringCluster cluster) {
        List<Fault> kinds = new ArrayList<>(List.of(Fault.values()));
        List<Integer> victims = new ArrayList<>(cluster.nodes().ids());
        for (int i = 0; i < faults; i++) {
            int turn = i % victims.size();
            if (turn == 0) {
                Collections.shuffle(kinds, random);
                Collections.shuffle(victims, random);
            }
            Announce.say("fault " + (i + 1) + " of " + faults + ": " + kinds.get(turn) + ", node " + victims.get(turn));
            inject(kinds.get(turn), victims.get(turn), source, cluster);
        }
    }

    private void inject(Fault fault, int victim, SourceKafka source, MirroringCluster cluster) {
        int via = anyOf(cluster.others(victim));
        switch (fault) {
            case KILL -> {
                cluster.node(victim).kill9();
                awaitProgress(source, cluster, via);
            }
            case PAUSE -> {
                cluster.node(victim).pause();
                try {
                    assertThat(cluster.describe(via, MIRROR, EVENTS))
                            .hasSize(PARTITIONS)
                            .allMatch(partition -> !partition.state().equals("UNKNOWN") || partition.lag() == -1);
                    cluster.awaitFenced(via, victim);
                    awaitProgress(source, cluster, via);
                } finally {
                    cluster.node(victim).resume();
                }
            }
            case KILL_AND_RESTART_AT_ONCE -> cluster.node(victim).kill9();
        }
        cluster.heal();
        awaitProgress(source, cluster, victim);
        // A fenced node leads nothing, and the next fault should hit a leader whichever node it picks.
        cluster.makeLeader(new TopicPartition(TOPICS.get(random.nextInt(TOPICS.size())), victim - 1), victim);
    }

    /**
     * The topics are paused while the leader is frozen, so nobody else appends or changes a state when it wakes up with fetch responses in its
     * sockets. Whatever is committed after that must come from the former leader.
     */
    private void deposeAPausedLeader(SourceKafka source, MirroringCluster cluster) {
        int leader = cluster.leader(1, new TopicPartition(EVENTS, 0));
        int coordinator = cluster.others(leader).get(0);
        int via = cluster.others(leader).get(1);
        cluster.makeCoordinator(MIRROR, coordinator);
        awaitProgress(source, cluster, via);

        Map<String, String> logs;
        List<StoredState> states;
        cluster.node(leader).pause();
        try {
            MirrorPartitionDescription silent =
                    cluster.describe(via, MIRROR, EVENTS).get(0);
            assertThat(silent.state()).as("%s", silent).isEqualTo("UNKNOWN");
            assertThat(List.of(silent.lag(), silent.lagBytes(), silent.lagMs(), silent.destinationOffset()))
                    .as("%s", silent)
                    .containsOnly(-1L);

            cluster.awaitFenced(via, leader);
            awaitProgress(source, cluster, via);
            cluster.command(via, PrivateApi.PAUSE_MIRROR_TOPICS, MIRROR, String.join(",", TOPICS));
            TOPICS.forEach(topic -> cluster.awaitState(via, MIRROR, topic, "PAUSED"));
            Eventually.succeeds(
                    SOON, () -> assertThat(logs(cluster.node(via))).isEqualTo(logs(cluster.node(coordinator))));
            logs = logs(cluster.node(via));
            states = storedStates(cluster, via);
        } finally {
            cluster.node(leader).resume();
        }
        cluster.heal();
        cluster.nodes().assertReplicasIdentical();

        assertThat(logs(cluster.node(leader))).isEqualTo(logs);
        assertThat(storedStates(cluster, leader)).isNotEmpty().containsExactlyInAnyOrderElementsOf(states);
        assertNoLosses(cluster, leader);

        cluster.command(leader, PrivateApi.RESUME_MIRROR_TOPICS, MIRROR, String.join(",", TOPICS));
        cluster.makeLeader(new TopicPartition(EVENTS, 0), leader);
        awaitProgress(source, cluster, leader);
    }

    /** The size and checksum of each mirrored log on a node. */
    private static Map<String, String> logs(KagamiProcess node) {
        Map<String, String> logs = new TreeMap<>();
        for (String topic : TOPICS) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                String log = topic + "-" + partition;
                try {
                    logs.put(log, KagamiCluster.content(node.data().resolve(log)));
                } catch (IOException e) {
                    throw new UncheckedIOException("cannot read " + log + " in " + node.data(), e);
                }
            }
        }
        return logs;
    }

    private static List<StoredState> storedStates(MirroringCluster cluster, int via) {
        return cluster.stateRecords(via, key -> key instanceof StoreKey.OfState).stream()
                .map(StoreRecords::state)
                .toList();
    }

    private static void assertNoLosses(MirroringCluster cluster, int via) {
        for (String topic : TOPICS) {
            List<Map<String, Object>> entries = cluster.ask(via, operator -> operator.ledger(topic));
            assertThat(entries).as("ledger entries of %s", topic).isEmpty();
        }
    }

    /** Waits until every partition has committed a record that reached the source after this call. */
    private static void awaitProgress(SourceKafka source, MirroringCluster cluster, int via) {
        Map<String, Long> before = Eventually.ends(source.bootstrap(), TOPICS);
        for (String topic : TOPICS) {
            Eventually.succeeds(SOON, () -> assertThat(cluster.describe(via, MIRROR, topic))
                    .hasSize(PARTITIONS)
                    .allSatisfy(partition -> assertThat(partition.destinationOffset())
                            .as("%s: %s", topic, partition)
                            .isGreaterThan(before.get(topic + "-" + partition.partition()))));
        }
    }

    private void failOver(SourceKafka source, MirroringCluster cluster) {
        Map<TopicPartition, Long> committed = committedOffsets(source.bootstrap());
        assertThat(committed).hasSize(PARTITIONS);
        Eventually.succeeds(
                SOON, () -> assertThat(committedOffsets(cluster.bootstrap())).isEqualTo(committed));
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), TOPICS);

        IntStream.rangeClosed(1, source.brokers()).forEach(source::kill);
        int victim = cluster.leader(1, new TopicPartition(EVENTS, random.nextInt(PARTITIONS)));
        cluster.node(victim).kill9();
        cluster.command(anyOf(cluster.others(victim)), PrivateApi.STOP_MIRROR_TOPICS, MIRROR, String.join(",", TOPICS));

        assertThat(firstOffsetsOfTheGroup(cluster)).isEqualTo(committed);
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(cluster.bootstrap(), Map.of())) {
            for (String topic : TOPICS) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    long offset = Fill.get(
                                    producer.send(new ProducerRecord<>(topic, partition, null, Fill.bytes("local"))))
                            .offset();
                    assertThat(offset)
                            .as("offset after the gap in %s-%d", topic, partition)
                            .isGreaterThanOrEqualTo(ends.get(topic + "-" + partition) + 1_000);
                }
            }
        }
    }

    private static Map<TopicPartition, Long> committedOffsets(String bootstrap) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        try (Admin admin = Fill.admin(bootstrap)) {
            Fill.get(admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata())
                    .forEach((partition, committed) -> offsets.put(partition, committed.offset()));
        }
        return offsets;
    }

    /** Joins the group without a reset policy, so that a missing or invalid offset is an error. */
    private static Map<TopicPartition, Long> firstOffsetsOfTheGroup(MirroringCluster cluster) {
        Map<TopicPartition, Long> first = new HashMap<>();
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                cluster.bootstrap(),
                Map.of(ConsumerConfig.GROUP_ID_CONFIG, GROUP, ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none"))) {
            consumer.subscribe(List.of(EVENTS));
            while (first.size() < PARTITIONS) {
                Reading.poll(consumer, 1)
                        .forEach(record ->
                                first.putIfAbsent(new TopicPartition(EVENTS, record.partition()), record.offset()));
            }
        }
        return first;
    }
}
