package io.kagami.sim.fault;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.Optional;

/**
 * Decides when a node may lose data. One node at a time may, until it has recovered. With a minimum ISR of 1, each partition must also have another
 * in-sync replica at that moment.
 */
public final class FaultBudget {
    private final World world;
    private Node damaged;

    /** The damaged node is being repaired, and not merely about to be damaged. */
    private boolean repairing;

    /** Its files may have damage that nothing has found yet. */
    private boolean corrupted;

    private boolean exceeded;

    FaultBudget(World world) {
        this.world = world;
    }

    /** Whether a fault has happened after which acknowledged records may be missing. */
    public boolean exceeded() {
        return exceeded;
    }

    /** To be called before such a fault. */
    public void exceed() {
        exceeded = true;
    }

    /** The node that has lost data and has not recovered yet. */
    public Optional<Node> damaged() {
        if (repairing && !corrupted && Health.recovered(world)) {
            damaged = null;
            repairing = false;
        }
        return Optional.ofNullable(damaged);
    }

    /** If this allows it, the node must stop acknowledging at once, and {@link #repairing} must follow the damage. */
    boolean allowsDamage(Node node) {
        ClusterImage image = world.image();
        if (image == null
                || world.nodes().size() == 1
                || damaged().filter(other -> other != node).isPresent()) {
            return false;
        }
        boolean copied = image.topics().values().stream().allMatch(topic -> topic.partitionImages().stream()
                .allMatch(partition -> image.policy(topic).minIsr(partition) > 1
                        || (partition.replicationFactor() > 1 && Health.recovered(world))));
        if (copied) {
            damaged = node;
            repairing = false;
        }
        return copied;
    }

    /** Whether every partition commits on two replicas, so that the damage may also come later. */
    boolean survivesAnyTime() {
        ClusterImage image = world.image();
        return image != null
                && image.topics().values().stream().allMatch(topic -> topic.partitionImages().stream()
                        .allMatch(partition -> image.policy(topic).minIsr(partition) > 1));
    }

    /** As {@link #allowsDamage}, but the node counts as damaged at least until {@link #healed}. */
    boolean allowsCorruption(Node node) {
        boolean allowed = allowsDamage(node);
        corrupted |= allowed;
        return allowed;
    }

    Optional<Node> corrupted() {
        return corrupted ? Optional.of(damaged) : Optional.empty();
    }

    void healed() {
        corrupted = false;
    }

    void repairing() {
        repairing = true;
    }
}
