package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.ClusterAuditor.Seen;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/** The consumer groups as one node reaches them. Their coordinator refuses a commit that was decided in an earlier leader epoch. */
final class NodeGroups implements LocalGroups {
    private final SimNode node;
    private final ClusterWorld world;
    private final LocalPartitions logs;

    NodeGroups(SimNode node) {
        this.node = node;
        this.world = node.world;
        this.logs = NodePartitions.of(node);
    }

    @Override
    public CompletionStage<Standing> standing(String group, Collection<At> partitions) {
        return node.callStoreAsync(() -> world.groups.standing(group, partitions));
    }

    @Override
    public CompletionStage<Map<String, Standing>> standings(Set<String> topics) {
        return node.callStoreAsync(() -> world.groups.standings(topics));
    }

    @Override
    public CompletionStage<Map<String, Committed>> committed(String topic, int partition) {
        return node.callStoreAsync(() -> {
            world.onCriticalStep.accept(node.image().id(topic, partition));
            return world.groups.committed(topic, partition);
        });
    }

    @Override
    public CompletionStage<Void> flush() {
        return node.callStoreAsync(world.groups::flush);
    }

    @Override
    public CompletionStage<Set<At>> commit(String group, Map<At, Change> changes) {
        long decidedAtStep = world.sim.steps;
        return node.callStore(() -> {
            SimImage image = world.network.storeImage();
            Map<At, Change> current = new HashMap<>(changes);
            if (current.entrySet()
                    .removeIf(change -> change.getValue().partitionEpoch()
                            < image.partition(image.id(
                                            change.getKey().topic(),
                                            change.getKey().partition()))
                                    .leaderEpoch())) {
                world.auditor.count(Seen.FENCED_COMMIT);
            }
            Set<At> applied = world.groups.commitNow(group, current);
            applied.forEach(at -> world.auditor.committed(group, at, decidedAtStep));
            return applied;
        });
    }

    @Override
    public CompletionStage<Void> fenceCommits(MirrorPartition partition) {
        return logs.position(partition)
                .map(log ->
                        logs.raiseLeaderEpoch(partition, log.leaderEpoch() + 1).<Void>thenApply(raised -> null))
                .orElseGet(() -> CompletableFuture.failedFuture(notLeader()));
    }

    @Override
    public CompletionStage<List<Rewound>> rewind(String topic, int partition, long toOffset, int leaderEpoch) {
        return node.callStore(() -> {
            SimImage image = world.network.storeImage();
            if (image.leader(image.id(topic, partition)).node() != node.id) {
                throw notLeader();
            }
            At at = new At(topic, partition);
            List<Rewound> rewound = world.groups.rewindNow(at, toOffset, leaderEpoch);
            world.auditor.rewound(node.id, at, toOffset, rewound);
            return rewound;
        });
    }

    private static Refused notLeader() {
        return new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the node no longer leads the partition");
    }
}
