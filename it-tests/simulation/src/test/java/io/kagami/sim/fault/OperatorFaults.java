package io.kagami.sim.fault;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;

/** Commands that move replicas and leaders. The cluster may refuse them. */
final class OperatorFaults {
    private OperatorFaults() {}

    /** Keeps the replication factor. One in four commands cancels instead. */
    static void reassign(Faults faults) {
        onAnyPartition(faults, (partition, image) -> {
            List<Integer> replicas = faults.random.nextInt(4) == 0
                    ? null
                    : faults.shuffledNodes().stream()
                            .limit(image.target().size())
                            .map(Node::id)
                            .toList();
            faults.note(partition + " is reassigned to " + replicas);
            new Admin(faults.operator).reassign(partition, replicas);
        });
    }

    static void electPreferred(Faults faults) {
        onAnyPartition(
                faults, (partition, image) -> new Admin(faults.operator).elect(ElectionType.PREFERRED, partition));
    }

    /** Lets one replica fall behind, ends those that have the newer records, and elects it. */
    static void electUncleanly(Faults faults) {
        onAnyPartition(faults, (partition, image) -> {
            List<Node> replicas =
                    image.replicas().stream().map(faults.world::node).toList();
            Node behind = faults.pick(replicas);
            faults.claim(replicas, () -> {
                behind.stop().join();
                faults.hold();
                for (Node other : replicas) {
                    other.stop().join();
                }
                // A majority of the voters must run, so one of the others returns with an empty disk.
                Node empty = faults.pick(replicas);
                faults.budget.exceed();
                if (empty != behind && empty.data() != empty.metadata()) {
                    empty.data().wipe();
                }
                behind.start();
                empty.start();
                faults.hold(10_000, behind::ready);
                attempt(faults, () -> new Admin(faults.operator).elect(ElectionType.UNCLEAN, partition));
                faults.hold();
                replicas.forEach(Node::start);
            });
        });
    }

    private static void onAnyPartition(Faults faults, BiConsumer<TopicPartition, PartitionImage> command) {
        ClusterImage image = faults.world.image();
        if (image != null && !image.topics().isEmpty()) {
            TopicImage topic = faults.pick(List.copyOf(image.topics().values()));
            int number = faults.random.nextInt(topic.partitions());
            attempt(faults, () -> command.accept(new TopicPartition(topic.name(), number), topic.partition(number)));
        }
    }

    private static void attempt(Faults faults, Runnable command) {
        try {
            command.run();
        } catch (RequestFailed e) {
            faults.note("the command failed: " + e.getMessage());
        }
    }
}
