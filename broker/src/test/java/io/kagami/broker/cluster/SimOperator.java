package io.kagami.broker.cluster;

import io.kagami.broker.core.cluster.ClusterRecord.DesiredSet;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicAdopted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicDeleted;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.mirror.core.Desired;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/** Creates, stops, restarts and deletes the mirror topic of a {@link SimCluster}. The topic always gets the same id, as it would from its source. */
final class SimOperator {
    static final Uuid TOPIC = new Uuid(8, 8);

    private static final String MIRROR = "m";
    private static final String NAME = "mirrored";
    private static final long ISOLATION_MS = 13_000;

    private final SimCluster world;
    private int isolated;
    private long isolatedUntilMs;

    SimOperator(SimCluster world) {
        this.world = world;
    }

    Optional<TopicImage> topic() {
        return world.image().topic(TOPIC);
    }

    void createMirror() {
        world.propose(new MirrorCreated(MIRROR, Map.of()));
        world.at(500, this::createTopic);
    }

    void createTopicIfMissing() {
        if (topic().isEmpty()) {
            createTopic();
        }
    }

    private void createTopic() {
        List<List<Integer>> replicas = List.of(world.threeBrokers(), world.threeBrokers());
        world.propose(new TopicCreated(NAME, TOPIC, List.of(0, 0), Map.of(), MIRROR, TOPIC, replicas));
    }

    void stop() {
        world.propose(new DesiredSet(MIRROR, List.of(NAME), Desired.STOPPED, Set.of()));
    }

    private void start() {
        world.propose(new TopicAdopted(TOPIC, MIRROR, TOPIC, Set.of()));
    }

    /** Takes a random step. The rules refuse some, for example a deletion during a stop. */
    void act() {
        TopicImage topic = topic().orElse(null);
        if (topic == null) {
            createTopic();
        } else if (topic.mirrored()) {
            if (world.random.nextInt(6) == 0) {
                stop();
            }
        } else if (world.nowMs >= isolatedUntilMs) {
            switch (world.random.nextInt(6)) {
                case 0 -> start();
                case 1 -> {
                    world.propose(new TopicDeleted(TOPIC));
                    world.at(world.random.nextInt(1_000), this::createTopic);
                }
                case 2 -> startWithoutLeader(topic.partition(0));
                default -> {}
            }
        }
    }

    /** The isolated leader keeps its clients, so it has uncommitted writes in the epoch in which its successor's log ends. */
    private void startWithoutLeader(PartitionImage partition) {
        if (partition.leader() != PartitionImage.NO_LEADER
                && !partition.mirroring().readOnly()) {
            isolated = partition.leader();
            isolatedUntilMs = world.nowMs + ISOLATION_MS;
            world.isolate(isolated, isolatedUntilMs);
            world.at(ISOLATION_MS - 3_000, this::start);
        }
    }

    boolean clientsReach(int leader, PartitionId partition) {
        return !partition.topicId().equals(TOPIC) || world.nowMs >= isolatedUntilMs || leader == isolated;
    }
}
