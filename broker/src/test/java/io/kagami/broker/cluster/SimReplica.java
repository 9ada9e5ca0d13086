package io.kagami.broker.cluster;

import io.kagami.broker.cluster.SimCluster.Fault;
import io.kagami.broker.cluster.SimLog.Batch;
import io.kagami.broker.cluster.SimLog.Kind;
import io.kagami.broker.core.cluster.Mirroring.Pending;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicationChange.TruncationPoint;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.cluster.Truncation;
import io.kagami.broker.core.replication.BrokerReports.LocalReplica;
import io.kagami.broker.core.replication.Divergence;
import io.kagami.broker.core.replication.FollowerFetch;
import io.kagami.broker.core.replication.ReplicaState;
import io.kagami.broker.core.replication.Watermarks;
import io.kagami.log.LogView.EpochEnd;
import java.util.List;

/** One replica in one run of a simulated broker: the real {@link ReplicaState}, {@link Divergence} and truncations around a {@link SimLog}. */
final class SimReplica {
    private static final long FETCH_TIMEOUT_MS = 1_500;
    private static final int BATCHES_MAX = 8;

    private static final Truncation NOTHING = new Truncation(Long.MAX_VALUE, Integer.MAX_VALUE);

    private record Response(
            boolean outOfRange, EpochEnd diverging, List<Batch> batches, long highWatermark, long startOffset) {}

    final PartitionId id;
    final SimLog log;
    final ReplicaState state;
    TopicImage topic;
    PartitionImage image;
    boolean offline;
    /** The last leader epoch in which the log is known to have matched the leader's. */
    int matchedEpoch = -1;
    /** The auditor has compared the records below this offset. */
    long auditedOffset;

    private final SimCluster world;
    private final SimBroker broker;
    private long fetchDueMs;
    /** Counts requests and responses. As on a connection, a response is received once, and only for the last request. */
    private long correlationId;

    /** Null unless this replica leads. */
    private SimMirrorLeader mirror;
    /** Whether the last point became due through an election, and not through the start of a mirror. */
    private boolean dueByElection;

    private long appliedIndex = -1;
    private long durableIndex = -1;
    private long flushedAtMs;
    /** A truncation is applied, and the directory has not been stamped since. */
    private boolean stampOwed;

    private boolean stamping;

    SimReplica(SimCluster world, SimBroker broker, PartitionId id, SimLog log) {
        this.world = world;
        this.broker = broker;
        this.id = id;
        this.log = log.recovered();
        long end = log.endOffset();
        this.state = new ReplicaState(id, broker.id, Watermarks.ZERO.within(log.startOffset(), end, end), end, end);
    }

    void follow(TopicImage next, int minIsr) {
        PartitionImage before = image;
        topic = next;
        image = next.partition(id.partition());
        if (before == null || before.electedEpoch() != image.electedEpoch()) {
            mirror = image.leader() == broker.id ? new SimMirrorLeader(world, broker, this) : null;
            dueByElection = true;
        } else if (!before.mirroring().pointDue()) {
            dueByElection = false;
        }
        applyPendingTruncation();
        state.follow(image, world.planted == Fault.HIGH_WATERMARK_BELOW_MIN_ISR ? 1 : minIsr, world.nowMs);
        audit();
    }

    /** As {@code LocalPartition} does with its {@code PendingTruncation}. */
    private void applyPendingTruncation() {
        Pending pending = image.mirroring().pending().get(broker.id);
        if (offline || pending == null || pending.index() == appliedIndex) {
            return;
        }
        appliedIndex = pending.index();
        if (world.planted == Fault.REPORT_BEFORE_TRUNCATION) {
            broker.later(world.diskDelayMs(), () -> truncate(pending.truncation()));
        } else if (world.planted != Fault.RECREATED_TOPIC_KEEPS_LOG || pending.index() != topic.incarnation()) {
            truncate(pending.truncation());
        }
    }

    private void truncate(Truncation truncation) {
        if (log.apply(truncation)) {
            flushedAtMs = Math.max(flushedAtMs, world.nowMs + world.diskDelayMs());
            stampOwed = true;
        }
        stampOwed |= truncation.restarts();
        replaced();
    }

    private void replaced() {
        state.replaced(log.startOffset(), log.endOffset(), log.endOffset());
        auditedOffset = 0;
    }

    boolean settled() {
        return image.settled(broker.id);
    }

    LocalReplica describe() {
        if (offline) {
            return LocalReplica.offline(id);
        }
        long truncatedIndex = world.planted == Fault.REPORT_BEFORE_FLUSH ? appliedIndex : durableIndex;
        LocalReplica report =
                LocalReplica.of(id, broker.id, image, log, state.watermarks().high(), null, truncatedIndex);
        if (report.point() != null
                && world.planted == (dueByElection ? Fault.NO_POINT_AFTER_ELECTION : Fault.NO_POINT_AT_START)) {
            TruncationPoint none = new TruncationPoint(id, image.leaderEpoch(), NOTHING, false);
            return new LocalReplica(id, report.end(), null, truncatedIndex, none);
        }
        return report;
    }

    /** A leader mirrors or takes a write, as with acks=1, and a follower fetches. */
    void work() {
        if (offline) {
            if (image.offline().contains(broker.id)) {
                reopen();
            }
            return;
        }
        if (world.nowMs >= flushedAtMs) {
            log.flushed();
            if (stampOwed && !stamping) {
                stampOwed = false;
                stamping = true;
                broker.restamp(() -> stamping = false);
            } else if (!stamping) {
                durableIndex = appliedIndex;
            }
        }
        if (!settled()) {
            return;
        }
        if (!state.leads()) {
            if (image.leader() != PartitionImage.NO_LEADER && world.nowMs >= fetchDueMs && !stampOwed && !stamping) {
                fetch(log.endOffset(), log.lastEpoch());
            }
        } else if (image.mirroring().readOnly()) {
            mirror.work();
        } else if (world.clientWrites(broker.id, id)) {
            world.auditor.checkClientWrite(this);
            write(Kind.CLIENT, image.leaderEpoch());
        }
    }

    private void reopen() {
        offline = false;
        world.interruptFlush(log);
        log.recovered();
        replaced();
        appliedIndex = -1;
        durableIndex = -1;
        applyPendingTruncation();
    }

    void write(Kind kind, int epoch) {
        append(List.of(new Batch(epoch, world.random.nextLong(), kind, image.leaderEpoch())));
    }

    private void append(List<Batch> batches) {
        log.append(batches);
        batches.forEach(batch -> world.auditor.stored(broker.id, batch));
        state.appended(log.endOffset(), log.endOffset());
        audit();
    }

    private void fetch(long offset, int lastEpoch) {
        fetchDueMs = world.nowMs + FETCH_TIMEOUT_MS;
        FollowerFetch fetch = new FollowerFetch(broker.id, broker.epoch, image.leaderEpoch(), offset, 0);
        int leaderId = image.leader();
        long sent = ++correlationId;
        world.send(broker.id, leaderId, leader -> {
            SimReplica served = leader.replicas.get(id);
            Response response = served == null ? null : served.serve(fetch, lastEpoch);
            world.send(leaderId, broker.id, follower -> {
                if (follower.replicas.get(id) == this && correlationId == sent) {
                    correlationId++;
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
        long from = fetch.offset();
        EpochEnd diverging = from < log.startOffset()
                ? null
                : Divergence.find(log, from, lastEpoch).orElse(null);
        if (diverging != null && world.planted != Fault.NO_TRUNCATION) {
            return new Response(false, diverging, List.of(), 0, log.startOffset());
        }
        if (from < log.startOffset() || from > log.endOffset()) {
            return new Response(true, null, List.of(), 0, log.startOffset());
        }
        state.onFetch(fetch, world.nowMs);
        audit();
        List<Batch> batches = log.slice(from, Math.min(log.endOffset(), from + BATCHES_MAX));
        return new Response(false, null, batches, state.watermarks().high(), log.startOffset());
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
                    || !settled()
                    || broker.replicas.get(id) != this
                    || fetch.leaderEpoch() != image.leaderEpoch()
                    || fetch.offset() != log.endOffset()) {
                return;
            }
            if (response.outOfRange()) {
                log.restartAt(response.startOffset());
                replaced();
            } else if (response.diverging() != null) {
                log.truncateTo(Divergence.truncationOffset(log, response.diverging()));
                stampOwed = true;
                replaced();
            } else {
                matchedEpoch = fetch.leaderEpoch();
                log.deleteBelow(Math.min(response.startOffset(), log.endOffset()));
                append(response.batches());
                state.onLeaderWatermark(response.highWatermark());
                audit();
            }
        });
    }

    void audit() {
        // An offline log is truncated only when it returns, and a lost one serves nobody.
        if (!image.lost().contains(broker.id)
                && (!offline || !image.mirroring().pending().containsKey(broker.id))) {
            world.auditor.check(broker.id, this);
        }
    }
}
