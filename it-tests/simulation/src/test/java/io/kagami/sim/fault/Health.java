package io.kagami.sim.fault;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Partition;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.stream.Collectors;

/** Whether the cluster has all its redundancy. */
public final class Health {
    private Health() {}

    /** Every node serves and has the newest metadata, every voter has its seat, and every replica is in sync. */
    public static boolean recovered(World world) {
        ClusterImage image = world.image();
        return world.nodes().stream().allMatch(node -> node.ready() && serves(node, image))
                && image.topics().values().stream()
                        .flatMap(topic -> topic.partitionImages().stream())
                        .allMatch(Health::inSync);
    }

    public static void awaitRecovery(World world) {
        world.await(
                Faults.RECOVERY_MS, () -> recovered(world), () -> "The cluster does not recover: " + describe(world));
    }

    private static boolean serves(Node node, ClusterImage image) {
        return node.cluster().image().index() == image.index()
                && node.cluster().applied().index() == image.index()
                && image.brokers().isActive(node.id())
                && node.cluster().quorum().voter()
                        == node.settings().get("process.roles").contains("controller")
                && node.partitions().replicas().stream().noneMatch(replica -> replica.mode() == Partition.Mode.OFFLINE);
    }

    private static boolean inSync(PartitionImage partition) {
        return !partition.reassigning()
                && partition.isr().size() == partition.replicas().size()
                && partition.mirroring().pending().isEmpty();
    }

    public static String describe(World world) {
        ClusterImage image = world.image();
        String nodes = world.nodes().stream()
                .map(node -> node
                        + (node.ready()
                                ? " at index " + node.cluster().image().index()
                                        + (image.brokers().isActive(node.id()) ? "" : ", fenced")
                                        + (node.cluster().quorum().voter() ? ", voter" : "")
                                : node.running() ? " not ready" : " down"))
                .collect(Collectors.joining("; "));
        return image == null
                ? nodes
                : image.topics().values().stream()
                        .flatMap(topic -> topic.partitionImages().stream()
                                .filter(partition -> !inSync(partition))
                                .map(partition -> "\n" + topic.name() + "-"
                                        + topic.partitionImages().indexOf(partition) + " " + partition))
                        .collect(Collectors.joining("", nodes, ""));
    }
}
