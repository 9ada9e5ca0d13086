package io.kagami.broker.cluster;

import io.kagami.broker.cluster.SimCluster.Fault;
import io.kagami.broker.cluster.SimLog.Batch;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicationChange.Failure;
import io.kagami.broker.core.replication.BrokerReports.LocalReplica;
import io.kagami.broker.core.replication.Divergence;
import io.kagami.broker.core.replication.FollowerFetch;
import io.kagami.broker.core.replication.ReplicaState;
import io.kagami.broker.core.replication.Watermarks;
import io.kagami.log.LogView.EpochEnd;
import java.util.List;

/** One replica in one run of a simulated broker: the real {@link ReplicaState} and {@link Divergence} around a {@link SimLog}. */
final class SimReplica {
    private static final long FETCH_TIMEOUT_MS = 1_500;
    private static final int BATCHES_MAX = 8;

    private record Response(EpochEnd diverging, List<Batch> batches, long highWatermark) {}

    final PartitionId id;
    final SimLog log;
    final ReplicaState state;
    PartitionImage image;
    Failure unreported;
    boolean offline;

    private final SimCluster world;
    private final SimBroker broker;
    private long fetchDueMs;

    SimReplica(SimCluster world, SimBroker broker, PartitionId id, SimLog log) {
        this.world = world;
        this.broker = broker;
        this.id = id;
        this.log = log.recovered();
        this.state = new ReplicaState(id, broker.id, Watermarks.ZERO, log.endOffset(), log.endOffset());
    }

    void follow(PartitionImage next, int minIsr) {
        image = next;
        state.follow(next, world.planted == Fault.HIGH_WATERMARK_BELOW_MIN_ISR ? 1 : minIsr, world.nowMs);
        audit();
    }

    LocalReplica describe() {
        return offline ? LocalReplica.offline(id) : LocalReplica.of(id, broker.id, image, log, unreported, -1);
    }

    /** A leader takes a write, as with acks=1, and a follower fetches. */
    void work() {
        if (offline) {
            if (image.offline().contains(broker.id)) {
                offline = false;
                state.replaced(0, log.recovered().endOffset(), log.endOffset());
            }
        } else if (state.leads()) {
            if (world.producing && world.random.nextInt(3) == 0) {
                append(List.of(new Batch(image.leaderEpoch(), world.random.nextLong())));
            }
        } else if (image.leader() != PartitionImage.NO_LEADER && world.nowMs >= fetchDueMs) {
            fetch(log.endOffset(), log.lastEpoch());
        }
    }

    private void append(List<Batch> batches) {
        log.batches.addAll(batches);
        batches.forEach(batch -> world.auditor.stored(broker.id, batch));
        state.appended(log.endOffset(), log.endOffset());
        audit();
    }

    private void fetch(long offset, int lastEpoch) {
        fetchDueMs = world.nowMs + FETCH_TIMEOUT_MS;
        FollowerFetch fetch = new FollowerFetch(broker.id, broker.epoch, image.leaderEpoch(), offset, 0);
        int leaderId = image.leader();
        world.send(broker.id, leaderId, leader -> {
            SimReplica served = leader.replicas.get(id);
            Response response = served == null ? null : served.serve(fetch, lastEpoch);
            world.send(leaderId, broker.id, follower -> {
                if (follower.replicas.get(id) == this) {
                    onResponse(fetch, response);
                }
            });
        });
    }

    /** Null stands for an error. */
    private Response serve(FollowerFetch fetch, int lastEpoch) {
        if (offline || !state.leads() || fetch.leaderEpoch() != image.leaderEpoch()) {
            return null;
        }
        EpochEnd diverging = Divergence.find(log, fetch.offset(), lastEpoch).orElse(null);
        if (diverging != null && world.planted != Fault.NO_TRUNCATION) {
            return new Response(diverging, List.of(), 0);
        }
        state.onFetch(fetch, world.nowMs);
        audit();
        int from = (int) Math.min(fetch.offset(), log.endOffset());
        List<Batch> batches = List.copyOf(log.batches.subList(from, Math.min(log.batches.size(), from + BATCHES_MAX)));
        return new Response(null, batches, state.watermarks().high());
    }

    private void onResponse(FollowerFetch fetch, Response response) {
        fetchDueMs = 0;
        if (response == null || fetch.leaderEpoch() != image.leaderEpoch()) {
            return;
        }
        if (world.planted == Fault.ACKNOWLEDGE_BEFORE_APPEND
                && !response.batches().isEmpty()) {
            fetch(
                    fetch.offset() + response.batches().size(),
                    response.batches().get(response.batches().size() - 1).epoch());
        }
        // The append waits for the partition's loop.
        broker.later(world.random.nextInt(20), () -> {
            if (offline
                    || broker.replicas.get(id) != this
                    || fetch.leaderEpoch() != image.leaderEpoch()
                    || fetch.offset() != log.endOffset()) {
                return;
            }
            if (response.diverging() != null) {
                log.truncateTo(Divergence.truncationOffset(log, response.diverging()));
                state.replaced(0, log.endOffset(), log.endOffset());
            } else {
                append(response.batches());
                state.onLeaderWatermark(response.highWatermark());
                audit();
            }
        });
    }

    void audit() {
        world.auditor.check(broker.id, this);
    }
}
