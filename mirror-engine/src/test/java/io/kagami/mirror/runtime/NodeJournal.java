package io.kagami.mirror.runtime;

import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.runtime.ClusterAuditor.Seen;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * One node's copy of the stored state, which {@code load} fills and the results of its own writes update. A write is refused unless the store's
 * metadata shows the writer in its role.
 */
final class NodeJournal implements MirrorJournal, SyncedOffsets {
    private final SimNode node;
    private final ClusterWorld world;
    private final SimBroker broker;
    private final Map<MirrorPartition, Claim> claims = new HashMap<>();
    private Map<Key, Long> offsets = new LinkedHashMap<>();

    /** @param version orders the copies of one partition */
    private record Rows(
            long version, PartitionState state, Map<Object, LastPosition> positions, Cuts cuts, Long completeness) {
        static final Rows NONE = new Rows(-1, null, Map.of(), Cuts.NONE, null);

        Rows newer(Rows other) {
            return other.version >= version ? other : this;
        }
    }

    private record Claim(int tenure, Rows rows) {}

    private record Written<T>(T result, Rows rows) {}

    NodeJournal(SimNode node) {
        this.node = node;
        this.world = node.world;
        this.broker = world.broker;
        node.listen(image -> claims.keySet().removeIf(id -> image.leader(id).node() != node.id));
    }

    private Rows stored(MirrorPartition id) {
        Map<Object, LastPosition> positions = new HashMap<>();
        broker.positions.forEach((key, position) -> {
            if (key.subList(1, 3).equals(List.of(id.topicId(), id.partition()))) {
                positions.put(key.get(0), position);
            }
        });
        return new Rows(
                world.sim.steps,
                broker.states.get(id),
                positions,
                broker.cuts(id.topicId(), id.partition()),
                world.storedOffsets.get(Key.ofCompleteness(id.topicId(), id.partition())));
    }

    private Rows rows(Uuid topicId, int partition) {
        Claim claim = claims.get(node.image().id(topicId, partition));
        return claim == null ? Rows.NONE : claim.rows();
    }

    private static Refused notLeader() {
        return new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "this node does not lead the partition");
    }

    @Override
    public CompletionStage<Void> load(MirrorPartition partition) {
        int tenure = node.tenure(partition);
        if (tenure == Leadership.NONE) {
            return CompletableFuture.failedFuture(notLeader());
        }
        return node.callStore(() -> stored(partition))
                .thenAccept(rows -> claims.merge(
                        partition,
                        new Claim(tenure, rows),
                        (known, fresh) -> new Claim(
                                Math.max(known.tenure(), tenure), known.rows().newer(rows))));
    }

    /** @param change is given the writer's tenure */
    private <T> CompletionStage<T> write(MirrorPartition id, IntFunction<T> change) {
        Claim claim = claims.get(id);
        if (claim == null) {
            return CompletableFuture.failedFuture(notLeader());
        }
        return node.callStore(() -> {
                    if (world.network.storeImage().leader(id).tenureOf(node.id) != claim.tenure()) {
                        world.auditor.count(Seen.FENCED_WRITE);
                        throw new Refused(
                                Errors.FENCED_LEADER_EPOCH.code(), "the writer no longer leads the partition");
                    }
                    return new Written<>(change.apply(claim.tenure()), stored(id));
                })
                .thenApply(written -> {
                    claims.computeIfPresent(
                            id,
                            (key, known) ->
                                    new Claim(known.tenure(), known.rows().newer(written.rows())));
                    return written.result();
                });
    }

    @Override
    public Optional<PartitionState> state(MirrorPartition partition) {
        return Optional.ofNullable(
                rows(partition.topicId(), partition.partition()).state());
    }

    @Override
    public CompletionStage<PartitionState> propose(
            MirrorPartition partition, PartitionState next, int expectedStateEpoch) {
        return write(partition, tenure -> store(partition, next, expectedStateEpoch, tenure))
                .thenApply(outcome -> {
                    PartitionState accepted = outcome.orElseThrow(() -> new Fenced("the state epoch has changed"));
                    node.executor.after(1, () -> {
                        if (accepted.equals(broker.states.get(partition))) {
                            broker.auditor.acknowledged(partition);
                        }
                    });
                    return accepted;
                });
    }

    private Optional<PartitionState> store(
            MirrorPartition id, PartitionState next, int expectedStateEpoch, int tenure) {
        PartitionState before = broker.states.get(id);
        if (expectedStateEpoch != (before == null ? 0 : before.stateEpoch())) {
            return Optional.empty();
        }
        PartitionState after = SimBroker.withStateEpoch(next, expectedStateEpoch + 1);
        broker.auditor.changed(id, before, after, true);
        if (tenure == broker.logs.get(id).tenure) {
            broker.auditor.checkReplicas(id, before, after);
        }
        broker.states.put(id, after);
        world.auditor.changed(before, after);
        if (after.phase() != Phase.MIRRORING) {
            world.onCriticalStep.accept(id);
        }
        return Optional.of(after);
    }

    @Override
    public Optional<LastPosition> lastPosition(String sourceClusterId, Uuid topicId, int partition) {
        return Optional.ofNullable(sourceClusterId).map(rows(topicId, partition).positions()::get);
    }

    @Override
    public CompletionStage<LastPosition> putLastPosition(
            String sourceClusterId, Uuid topicId, int partition, LastPosition position) {
        MirrorPartition id = node.image().id(topicId, partition);
        return write(id, tenure -> {
            LastPosition stored = broker.storePosition(sourceClusterId, topicId, partition, position);
            world.auditor.positionStored(id, stored);
            world.onCriticalStep.accept(id);
            return stored;
        });
    }

    @Override
    public CompletionStage<Void> lowerPositions(Uuid topicId, int partition, long endOffset) {
        return write(node.image().id(topicId, partition), tenure -> {
            broker.storeTruncation(topicId, partition, endOffset);
            return null;
        });
    }

    @Override
    public Cuts cuts(Uuid topicId, int partition) {
        return rows(topicId, partition).cuts();
    }

    @Override
    public CompletionStage<Void> load(String mirror) {
        return node.callStore(() -> new LinkedHashMap<>(world.storedOffsets)).thenAccept(read -> {
            read.keySet().removeIf(key -> key.group() == null);
            offsets = read;
        });
    }

    @Override
    public OptionalLong last(String mirror, Key key) {
        Long value = key.group() == null ? rows(key.topicId(), key.partition()).completeness() : offsets.get(key);
        return value == null ? OptionalLong.empty() : OptionalLong.of(value);
    }

    @Override
    public List<Key> groupKeys(String mirror) {
        return List.copyOf(offsets.keySet());
    }

    @Override
    public CompletionStage<Void> put(String mirror, Map<Key, Long> values) {
        List<CompletionStage<?>> writes = new ArrayList<>();
        Map<Key, Long> ofGroups = new LinkedHashMap<>();
        values.forEach((key, value) -> {
            if (key.group() == null) {
                writes.add(write(
                        node.image().id(key.topicId(), key.partition()),
                        tenure -> world.storedOffsets.put(key, value)));
            } else {
                ofGroups.put(key, value);
            }
        });
        if (!ofGroups.isEmpty()) {
            writes.add(putOffsets(ofGroups));
        }
        return CompletableFuture.allOf(
                writes.stream().map(CompletionStage::toCompletableFuture).toArray(CompletableFuture<?>[]::new));
    }

    private CompletionStage<Void> putOffsets(Map<Key, Long> values) {
        Map<Key, Long> copy = offsets;
        return node.callStore(() -> {
                    if (world.network.storeImage().coordinator().node() != node.id) {
                        throw new Refused(Errors.FENCED_LEADER_EPOCH.code(), "the writer is no longer the coordinator");
                    }
                    world.storedOffsets.putAll(values);
                    return values;
                })
                .thenAccept(copy::putAll);
    }
}
