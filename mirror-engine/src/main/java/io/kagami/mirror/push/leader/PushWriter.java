package io.kagami.mirror.push.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.push.leader.ChunkEncoder.Chunk;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.records.PlainBatches;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** Writes one partition in one generation. It never resends: the first error or unexpected offset ends it. Used on the mirror's loop only. */
final class PushWriter {
    /** As many batches can be misplaced behind a foreign write. */
    static final int IN_FLIGHT_MAX = 5;

    /** A round advances an empty target by at most about 40 MB, which the next round deletes. */
    private static final int ADVANCED_OFFSETS_MAX = 1 << 26;

    /** This cluster's log as it was when the target was checked. */
    record Checked(int leaderEpoch, long removedOffset, long startOffset) {
        static Checked of(LeaderLog log) {
            return new Checked(
                    log.leaderEpoch(),
                    log.view().removals().endOffset(),
                    log.view().startOffset());
        }

        /** A new epoch can follow a loss of records. A deletion, or a compaction that began before the push, can remove tombstones ahead of it. */
        boolean covers(LeaderLog log, long fromOffset) {
            return log.leaderEpoch() == leaderEpoch
                    && log.view().removals().endOffset() <= Math.max(removedOffset, fromOffset)
                    && log.view().startOffset() <= Math.max(startOffset, fromOffset);
        }
    }

    private final PushContext context;
    private final PartitionPush owner;
    private final int generation;
    /** Raised only after {@link #onCollision}, because a new epoch does not recognize a late batch as a duplicate. */
    private final short producerEpoch;

    private final int broker;

    private final Checked checked;
    private final PartitionSweep sweep;
    private final Batching batching;

    /** Unless it is 0, the writer only advances the target to this offset. */
    private final long fillOffset;

    /** Where the real records begin, which can be several rounds later. */
    private final long leadingEnd;

    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private final Deque<Write> queued = new ArrayDeque<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private PushConnection connection;
    private boolean sharesConnection;

    /** Null unless a read is running. */
    private CompletableFuture<Chunk> reading;

    /** Null unless it waits for the log to grow. */
    private Runnable cancelWait;

    private long readOffset;
    private int readBytes = ChunkEncoder.READ_BYTES_MAX;
    private int sequence;
    private int inFlight;

    /** By when the target may have forgotten the sequence of the last write, by the wall clock. */
    private long forgottenAtMs = Long.MIN_VALUE;

    /** Whether the target would reject a batch behind those in flight, if one of them fails. */
    private boolean ordered;

    /** Whether it has read a chunk with markers. */
    private boolean marked;

    private boolean stopped;
    private Throwable failure;

    PushWriter(
            PushContext context,
            PartitionPush owner,
            TargetLog log,
            PushProgress claim,
            Checked checked,
            PartitionSweep sweep) {
        this.sweep = sweep;
        this.context = context;
        this.owner = owner;
        this.generation = claim.generation();
        this.broker = log.leader();
        this.checked = checked;
        this.leadingEnd = claim.origin().fillOffset();
        this.fillOffset = log.endOffset() < claim.origin().fillOffset()
                ? Math.min(claim.origin().fillOffset(), log.endOffset() + ADVANCED_OFFSETS_MAX)
                : 0;
        this.readOffset = log.endOffset();
        this.batching = Batching.of(owner.configs(), owner.target().batchBytes());
        this.marked = claim.traces().marked();
        TargetLog.Producer producer = log.producer(owner.target().producerId());
        boolean collides = owner.collidedAt() == log.endOffset();
        this.producerEpoch = (short) (producer.epoch() + (collides ? 1 : 0));
        this.sequence = collides ? 0 : (producer.lastSequence() + 1) & Integer.MAX_VALUE;
    }

    PartitionName at() {
        return owner.at();
    }

    Push.Target target() {
        return owner.target();
    }

    short producerEpoch() {
        return producerEpoch;
    }

    int generation() {
        return generation;
    }

    /** Completes when the writer has stopped and nothing is in flight. It fails with the first error. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    boolean isIdle() {
        return !stopped && inFlight == 0;
    }

    /** Whether it waits for the log to grow. */
    boolean hasCaughtUp() {
        return inFlight == 0 && cancelWait != null;
    }

    /** Reads and sends what is possible now. */
    void pump() {
        if (stopped) {
            return;
        }
        if (canSend()) {
            boolean shares = queued.peek().isSmall() && context.window().isShortLink();
            if (connection == null || (inFlight == 0 && (connection.isClosed() || shares != sharesConnection))) {
                connection = context.connection(at().topic(), broker, shares);
                sharesConnection = shares;
            }
            connection.offer(this);
        }
        if (reading == null
                && queued.size() <= 1
                && (queued.isEmpty() || queued.peek().requests() == 1)) {
            read();
        }
    }

    private void read() {
        long from = readOffset;

        if (fillOffset > 0) {
            if (sweep.isFrozen()) {
                return;
            } else if (from < fillOffset) {
                await(context.window()
                        .read((encoder, bytes) -> encoder.advance(
                                from,
                                fillOffset,
                                batching.mergedBytes(),
                                ChunkEncoder.emptyTimestamp(context.log(owner.id()), leadingEnd))));
            } else if (chunks.isEmpty()) {
                stop(null);
            }
            return;
        }
        LeaderLog log = context.mirror()
                .pushes()
                .log(owner.id())
                .filter(now -> checked.covers(now, from))
                .map(now -> now.upToLoss(from))
                .orElse(null);
        if (log == null) {
            stop(null);
        } else if (from < sweep.limit(log)) {
            int wanted = readBytes;
            Function<LeaderLog, Filling> filling = sweep.filling(log, marked);
            Batching limits = batching.sharedFrom(context.shares().first(at()));
            await(context.window().read((encoder, bytes) -> {
                LeaderLog now = checkedLog(from).pushable();
                return encoder.read(now, from, Math.min(wanted, bytes), limits, filling.apply(now));
            }));
        } else if (cancelWait == null) {
            cancelWait = context.mirror()
                    .local()
                    .onCommit(
                            owner.id(),
                            log.highWatermark(),
                            () -> context.flow().loop().post(() -> {
                                cancelWait = null;
                                owner.lookAhead();
                                pump();
                            }));
        }
    }

    /** On a reader thread. */
    private LeaderLog checkedLog(long from) {
        LeaderLog log = context.log(owner.id()).upToLoss(from);
        if (!checked.covers(log, from) || from >= log.pushableOffset()) {
            throw new Refused(Errors.FENCED_LEADER_EPOCH.code(), "the log has changed since the target was checked");
        }
        return log;
    }

    private void await(CompletableFuture<Chunk> read) {
        reading = read;
        read.thenAccept(this::onChunk).exceptionally(cause -> {
            if (!stopped) {
                stop(cause);
            }
            return null;
        });
    }

    private void onChunk(Chunk chunk) {
        reading = null;
        if (chunk.writes().isEmpty()) {
            context.window().release(chunk);
            sweep.begin(readOffset);
            owner.checkpoint();
            return;
        }
        chunks.add(chunk);
        marked |= chunk.traces().marked();
        queued.addAll(chunk.writes());
        readOffset = chunk.endOffset();
        readBytes = (int)
                Math.min(ChunkEncoder.READ_BYTES_MAX, 2 * (chunk.partial() ? chunk.sizeInBytes() + 1 : readBytes));
        pump();
    }

    /** A marker has no sequence, so it would take the offset of a failed batch before it, and a batch that of a failed marker. */
    private boolean canSend() {
        return !stopped
                && !queued.isEmpty()
                && (inFlight == 0
                        || (ordered
                                && inFlight < IN_FLIGHT_MAX
                                && !queued.peek().isMarkers()));
    }

    /** Returns the write that the caller must send at once, or null. */
    Write take(PushConnection via, long markersMax) {
        if (!via.equals(connection) || !canSend() || !context.lease().isHeldFor(this)) {
            return null;
        }
        if (!owner.mayWrite()) {
            stop(null);
            return null;
        }
        Write write = queued.remove();
        long nowMs = context.flow().loop().nowMs();
        long timestamp = write.isMarkers() ? nowMs : BatchHeader.maxTimestamp(write.batch(), 0);
        // Kafka expires a producer by the time of its last record, and then accepts any sequence. Half of that period
        // is the margin for clocks.
        ordered = write.kind() == Write.Kind.LEADING
                ? forgottenAtMs != Long.MIN_VALUE
                : write.kind() == Write.Kind.RECORDS && nowMs < forgottenAtMs;
        forgottenAtMs = Math.min(nowMs, timestamp) + target().producerExpiryMs() / 2;
        inFlight++;
        if (!write.isMarkers()) {
            PlainBatches.stampIntact(write.batch(), target().producerId(), producerEpoch, sequence);
            sequence = (int) ((sequence + write.count()) & Integer.MAX_VALUE);
        } else if (write.count() > markersMax) {
            queued.addFirst(Write.markers(write.kind(), write.offset() + markersMax, write.endOffset()));
            return Write.markers(write.kind(), write.offset(), write.offset() + markersMax);
        }
        return write;
    }

    void onAppended(Write write, long offset) {
        if (offset != write.offset()) {
            // A late or lost marker can be harmless, and the comparison names a foreign writer.
            String reason = "the write for offset " + write.offset() + " has landed at " + offset;
            onFailed(
                    write.kind() == Write.Kind.RECORDS && offset < write.offset()
                            ? new Diverged(new Divergence.Differs(offset, reason))
                            : new Refused(Errors.OFFSET_OUT_OF_RANGE.code(), reason));
            return;
        }
        inFlight--;
        if (failure == null) {
            owner.onConfirmed(write);
            if (write.endOffset() == chunks.peek().endOffset()) {
                owner.onTraces(chunks.peek().traces());
                context.window().release(chunks.remove());
            }
        }
        pump();
        endIfDrained();
    }

    /**
     * The target has taken the batch for a duplicate of an earlier one. Sequences restart when a producer expires, but another replica can still
     * remember the old ones, and would then discard this batch every time.
     */
    void onCollision(Write write) {
        owner.onCollision(write.offset());
    }

    /** A quota of the target delays the connection's next request. */
    void onThrottled(long delayMs) {
        owner.onThrottled(delayMs);
    }

    void onFailed(Throwable cause) {
        inFlight--;
        if (cause instanceof AnswerLost) {
            owner.onUnanswered();
        }
        stop(cause);
    }

    /** @param cause null for no error */
    void stop(Throwable cause) {
        stopped = true;
        failure = failure == null ? cause : failure;
        if (reading != null) {
            reading.cancel(false);
        }
        if (cancelWait != null) {
            cancelWait.run();
        }
        endIfDrained();
    }

    private void endIfDrained() {
        if (!stopped || inFlight > 0) {
            return;
        }
        while (!chunks.isEmpty()) {
            context.window().release(chunks.remove());
        }
        if (failure == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(failure);
        }
    }
}
