package io.kagami.sim.mirror.swarm;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RackReads;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;

/** Reads the mirror's topics from the rack of one node until the run ends, and starts again at the log start now and then. */
final class RackConsumer {
    private static final int FETCH_BYTES = 4 << 10;
    private static final int PAUSE_MS_MAX = 600;

    private final World world;
    private final Client client;
    private final RackReads reads;
    private final SplittableRandom random;
    private final Map<TopicPartition, Long> positions = new HashMap<>();

    RackConsumer(World world, Node near) {
        this.world = world;
        this.client = new Client(world, "consumer in " + near.rack(), Duration.ofSeconds(7));
        this.reads = new RackReads(world, client, near);
        this.random = world.scheduler().newRandom();
        client.process().spawn("main", this::run);
    }

    boolean hasReadFromFollower() {
        return reads.followerReads() > 0;
    }

    private void run() {
        while (client.process().alive()) {
            world.sleep(random.nextInt(PAUSE_MS_MAX));
            ClusterImage image = world.image();
            List<TopicImage> topics = image == null
                    ? List.of()
                    : image.topics().values().stream()
                            .filter(topic -> topic.mirror() != null)
                            .toList();
            if (!topics.isEmpty()) {
                TopicImage topic = topics.get(random.nextInt(topics.size()));
                read(new TopicPartition(topic.name(), random.nextInt(topic.partitions())));
            }
        }
    }

    private void read(TopicPartition partition) {
        try {
            Long known = positions.remove(partition);
            long position = known == null || random.nextInt(4) == 0
                    ? new Records(client).offset(partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED)
                    : known;
            positions.put(
                    partition,
                    reads.fetch(partition, position, FETCH_BYTES).batches().stream()
                            .mapToLong(batch -> batch.nextOffset())
                            .max()
                            .orElse(position));
        } catch (RequestFailed e) {
            world.note(client.process(), e.getMessage());
            client.backOff();
        }
    }
}
