package io.kagami.mirror.runtime;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimImage.Role;
import io.kagami.mirror.status.MirrorPeer.Command;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The {@link Swarm} on three nodes, which crash, pause and trade roles, and which take the commands in turn. */
final class ClusterSwarm extends Swarm {
    /** The faults of a single node have counterparts here. The checks of the others allow a second for a reaction, which a pause exceeds. */
    private static final Set<Trouble> EXCLUDED = EnumSet.of(
            Trouble.CRASH,
            Trouble.FAIL_OVER,
            Trouble.FOLLOWER,
            Trouble.BEGIN_ANEW,
            Trouble.IMPOSTOR,
            Trouble.RECREATE_TOPIC,
            Trouble.DELETE_TOPIC);

    private static final List<Trouble> OF_NODES =
            List.copyOf(EnumSet.range(Trouble.CRASH_NODE, Trouble.MOVE_COORDINATOR));
    private static final int TARGETED_FAULTS_MAX = 12;

    private final ClusterWorld cluster;
    private final Sim sim;
    /** Whether the source often loses records that a group has consumed, which needs four troubles at once. */
    private final boolean rewinds;

    private int targetedFaultsLeft;

    private ClusterSwarm(ClusterWorld cluster, boolean tells) {
        super(cluster, EnumSet.complementOf(EnumSet.copyOf(EXCLUDED)), tells);
        this.cluster = cluster;
        this.sim = cluster.sim;
        cluster.broker.brokers.clear();
        cluster.network.faults = List.of(0.0, 0.0, 0.005, 0.03).get(sim.random.nextInt(4));
        cluster.network.slow = List.of(0.0, 0.02, 0.1).get(sim.random.nextInt(3));
        rewinds = sim.chance(0.4);
        if (rewinds) {
            troubles.addAll(Collections.nCopies(troubles.size() / 8, Trouble.ELECT_UNCLEAN));
        }
        targetedFaultsLeft = sim.random.nextInt(TARGETED_FAULTS_MAX);
        // Faults at random times would seldom hit the few milliseconds of a stop or a truncation.
        cluster.onCriticalStep = id -> target(id, 60);
        cluster.onDrain = () -> target(anyPartition(), 7_000);
    }

    static ClusterWorld run(long seed) {
        return (ClusterWorld) run(seed, tells -> new ClusterSwarm(new ClusterWorld(seed), tells));
    }

    @Override
    public String toString() {
        return super.toString() + ", network faults " + cluster.network.faults + ", slow " + cluster.network.slow;
    }

    /** Null before the first topic exists. */
    private MirrorPartition anyPartition() {
        List<MirrorPartition> all =
                List.copyOf(cluster.controller.image().partitions().keySet());
        return all.isEmpty() ? null : all.get(sim.random.nextInt(all.size()));
    }

    /** Schedules a fault of the partition's leader or of the coordinator, with some probability. */
    private void target(MirrorPartition id, int withinMs) {
        if (targetedFaultsLeft > 0 && sim.chance(0.3)) {
            sim.after(sim.latency(withinMs), () -> {
                if (targetedFaultsLeft > 0) {
                    targetedFaultsLeft--;
                    SimImage image = cluster.controller.image();
                    Role role = sim.chance(0.8) ? image.leader(id) : image.coordinator();
                    inject(OF_NODES.get(sim.random.nextInt(OF_NODES.size())), role.node(), id);
                }
            });
        }
    }

    @Override
    void happen(Trouble trouble) {
        super.happen(trouble);
        if (rewinds && trouble == Trouble.ELECT_UNCLEAN) {
            List.copyOf(cluster.broker.topics.keySet()).forEach(topic -> allowUnclean(topic, true));
        } else if (rewinds && trouble == Trouble.PRODUCE) {
            consumeEverything("g" + sim.random.nextInt(2));
        }
    }

    private void consumeEverything(String group) {
        cluster.source.topics.forEach((name, topic) -> {
            for (int partition = 0; partition < topic.partitions.size(); partition++) {
                SimSourceLog log = topic.partitions.get(partition);
                cluster.source.groups.commit(group, name, partition, log.end, log.epoch);
            }
        });
    }

    @Override
    void here(Trouble trouble) {
        inject(trouble, SimController.NODES.get(sim.random.nextInt(SimController.NODES.size())), anyPartition());
    }

    private void inject(Trouble trouble, int node, MirrorPartition id) {
        long durationMs = 1 + sim.latency(sim.chance(0.2) ? 25_000 : 4_000);
        if (trouble == Trouble.MOVE_COORDINATOR) {
            cluster.controller.moveCoordinator();
        } else if (trouble == Trouble.MOVE_LEADER) {
            Optional.ofNullable(id).ifPresent(cluster.controller::moveLeader);
        } else if (node != Leadership.NONE && !cluster.isSilent(node)) {
            switch (trouble) {
                case CRASH_NODE -> cluster.crashNode(node, durationMs);
                case PAUSE_NODE -> cluster.pauseNode(node, durationMs);
                default -> cluster.isolateNode(node, durationMs);
            }
        }
    }

    @Override
    void command(Trouble trouble, String topic) {
        if (trouble == Trouble.STOP) {
            stopRequested.add(topic);
        }
        StopRequest arguments = new StopRequest(List.of(topic), List.of(), permits(trouble), 15_000);
        cluster.send(Command.valueOf(trouble.name()), arguments);
    }

    @Override
    void recoverAll(Set<Permit> permits) {
        cluster.send(Command.RECOVER, new StopRequest(List.of("all"), List.of(), permits, 0));
    }

    /** Also waits for the commands that are still being repeated, so that the operator has the last word. */
    @Override
    void heal() {
        super.heal();
        targetedFaultsLeft = 0;
        cluster.network.faults = 0;
        cluster.network.slow = 0;
        cluster.run(cluster.silenceMs());
        cluster.awaitCommands();
    }

    @Override
    String problem() {
        String problem = super.problem();
        return problem != null ? problem : cluster.auditor.missingReceipt();
    }
}
