package io.kagami.mirror.failover.core;

import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.RetryPolicy;

/**
 * How a mirror partition becomes an ordinary one, once its fetcher is removed: six steps, each durable before the next, none skipped. A value;
 * every event yields the next one. Begun anew after a crash at any point it ends the same, because each step finds what it did before: the
 * position by its stop id, an epoch by what is behind the position, markers and reset by the log itself. The source is never asked.
 *
 * @param step what is to be done now
 * @param stopId of the stop that this is
 * @param position where mirroring ended, or the restored records do; null before {@link Step#EPOCH}
 * @param epoch leader epoch of the control batches; -1 before {@link Step#ABORT}
 * @param maxProducerId largest in the log that a broker can have handed out, -1 when there is none or it is not known yet
 * @param attempts in a row in which the step failed
 */
public record StopSequence(Step step, long stopId, LastPosition position, int epoch, long maxProducerId, int attempts) {
    /** Upper bounds of the pause after a failed step. */
    private static final long PAUSE_FIRST_MS = 50;

    private static final long PAUSE_MAX_MS = 2_000;

    /** In order. */
    public enum Step {
        /** Nothing of the mirror is appended after this. */
        CLOSE("closing the log to mirrored appends"),
        /** All that was mirrored is replicated and on disk. */
        FORCE("flushing the log"),
        /** The end of what was mirrored is stored, once per stop. Handed-over records that are not copied back yet are restored behind it. */
        POSITION("storing the last mirrored position"),
        /** The leader epoch is above every mirrored one. */
        EPOCH("bumping the leader epoch"),
        /** What is open at the source, and will never end here, is aborted. */
        ABORT("aborting open transactions"),
        /** No producer of the source is remembered, and the log ends above the offset gap, if there is one. */
        RESET("resetting producer state"),
        /** No producer id of the source is handed out here. */
        PRODUCER_IDS("reserving the source's producer IDs"),
        DONE("making the partition writable");

        private final String doing;

        Step(String doing) {
            this.doing = doing;
        }

        /** For people: what fails when it fails. */
        public String doing() {
            return doing;
        }
    }

    /** Where the log stands. */
    public record At(long endOffset, long highWatermark, int lastBatchEpoch, int leaderEpoch) {}

    public static StopSequence begin(long stopId) {
        return new StopSequence(Step.CLOSE, stopId, null, -1, -1, 0);
    }

    public StopSequence closed() {
        return to(Step.FORCE, Step.CLOSE);
    }

    /** The log is forced; only when all of it is replicated, the step is done. Otherwise it is asked again. */
    public StopSequence forced(At at) {
        return at.highWatermark() < at.endOffset() ? this : to(Step.POSITION, Step.FORCE);
    }

    /** What to store; what is stored counts, and that may be of an earlier run. */
    public static LastPosition position(long stopId, String mirror, At at, long nowMs) {
        return new LastPosition(stopId, mirror, at.lastBatchEpoch(), at.endOffset(), nowMs);
    }

    public StopSequence positionStored(LastPosition stored) {
        require(Step.POSITION);
        if (stored.stopId() != stopId) {
            throw new IllegalArgumentException("position of stop " + stored.stopId() + " in stop " + stopId);
        }
        return new StopSequence(Step.EPOCH, stopId, stored, -1, maxProducerId, 0);
    }

    /**
     * The leader epoch to raise to. When the log goes on behind the position, an earlier run has been here: its epoch is kept, so that its
     * control batches are recognised.
     *
     * @param seenEpoch largest epoch of the source that was seen, also in batches that were not appended
     */
    public int epochFor(At at, int seenEpoch) {
        require(Step.EPOCH);
        if (at.endOffset() > position.endOffset() && at.lastBatchEpoch() > position.epoch()) {
            return Math.max(at.lastBatchEpoch(), at.leaderEpoch());
        }
        return EpochFence.handOver(
                Math.max(Math.max(at.lastBatchEpoch(), position.epoch()), seenEpoch), at.leaderEpoch());
    }

    /** @param at after the raise */
    public StopSequence epochRaised(At at) {
        require(Step.EPOCH);
        boolean behind = at.endOffset() > position.endOffset() && at.lastBatchEpoch() > position.epoch();
        int marks = behind ? at.lastBatchEpoch() : at.leaderEpoch();
        return new StopSequence(Step.ABORT, stopId, position, marks, maxProducerId, 0);
    }

    public StopSequence aborted() {
        return to(Step.RESET, Step.ABORT);
    }

    /**
     * Only when the marks are replicated as well, the step is done: another leader would not write them. Otherwise it is asked again.
     *
     * @param maxId largest producer id in the log, -1 when there is none
     */
    public StopSequence reset(At at, long maxId) {
        require(Step.RESET);
        if (at.highWatermark() < at.endOffset()) {
            return this;
        }
        return new StopSequence(Step.PRODUCER_IDS, stopId, position, epoch, maxId, 0);
    }

    public StopSequence idsPassed() {
        return to(Step.DONE, Step.PRODUCER_IDS);
    }

    /** The step did not work: it is tried again, for as long as it takes. */
    public StopSequence failed() {
        return new StopSequence(step, stopId, position, epoch, maxProducerId, attempts + 1);
    }

    /** Before the next attempt, in ms; {@code jitter} in [0, 1). */
    public long pauseMs(double jitter) {
        return RetryPolicy.backoffMs(Math.max(1, attempts), PAUSE_FIRST_MS, PAUSE_MAX_MS, jitter);
    }

    private StopSequence to(Step next, Step from) {
        require(from);
        return new StopSequence(next, stopId, position, epoch, maxProducerId, 0);
    }

    private void require(Step expected) {
        if (step != expected) {
            throw new IllegalStateException("stop " + stopId + " is at " + step + ", not at " + expected);
        }
    }
}
