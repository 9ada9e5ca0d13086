package io.kagami.mirror.core.offsets;

import io.kagami.mirror.core.offsets.SyncedOffset.State;

/**
 * Decides which offset a group gets on the destination: the source's offset, clamped to the destination's log.
 * An offset that is ahead of the source's moves back only when the source's changes.
 */
public final class GroupRules {
    private GroupRules() {}

    /** The destination's log of the partition. */
    public record Log(long startOffset, long highWatermark, int leaderEpoch) {
        /** Also accepts the offsets from this one on, which the target of a relay has. */
        public Log from(long offset) {
            return new Log(Math.min(startOffset, offset), highWatermark, leaderEpoch);
        }

        public long clamp(long offset) {
            return Math.max(startOffset, Math.min(offset, highWatermark));
        }
    }

    /**
     * @param commit false if the destination's offset stays
     * @param back whether the offset moves backwards
     * @param offset the destination's offset afterwards
     * @param after what is stored once the commit is made
     */
    public record Verdict(boolean commit, boolean back, long offset, SyncedOffset after) {
        /** What is stored before the commit. Any round repeats a lost forward commit; a backward commit is repeated only while it is PENDING. */
        public SyncedOffset before() {
            return back ? after.with(State.PENDING) : after;
        }
    }

    /**
     * @param source the source's offset, not negative
     * @param last null if the offset was never read
     * @param destination the destination's offset, or -1
     * @param subscribed whether a live member on the destination subscribes to the topic
     */
    public static Verdict judge(long source, SyncedOffset last, long destination, boolean subscribed, Log log) {
        SyncedOffset read = new SyncedOffset(source, State.SYNCED);
        boolean changed = last != null && (last.state() == State.PENDING || last.sourceOffset() != read.sourceOffset());
        if (subscribed) {
            return new Verdict(
                    false, false, destination, changed && destination != source ? read.with(State.PENDING) : read);
        }
        long target = log.clamp(source);
        boolean ahead = destination > Math.max(source, target);
        boolean back = ahead && changed;
        long offset = back ? target : Math.max(destination, target);
        return new Verdict(offset != destination, back, offset, offset < source ? read.with(State.CLAMPED) : read);
    }

    /**
     * As {@link #judge}, for a topic that has been forwarded. The source's offset then also advances because the destination's earlier offsets are written back, so
     * only a decrease rewinds a group. While the group is consuming, the higher offset stays stored, so that every coordinator finds the decrease.
     */
    public static Verdict judgeForwarded(
            long source, SyncedOffset last, long destination, boolean subscribed, Log log) {
        if (subscribed && last != null && source < last.sourceOffset() && source != destination) {
            return new Verdict(false, false, destination, last.with(State.SYNCED));
        }
        boolean reset = last != null && !subscribed && (last.state() == State.PENDING || source < last.sourceOffset());
        return judge(source, reset ? last : null, destination, subscribed, log);
    }

    /**
     * The offset with which a synced group leaves the mirror: within the log, and as close to the source's as the records allow that arrived
     * since it was clamped.
     *
     * @param follows whether the group still follows the source
     * @param mirroredEnd end offset of the mirrored records; the stop's control records lie above it
     */
    public static long atStop(SyncedOffset last, long destination, boolean follows, long mirroredEnd, Log log) {
        long offset = destination > log.highWatermark() ? mirroredEnd : destination;
        if (follows && last.state() == State.CLAMPED) {
            offset = Math.max(offset, Math.min(last.sourceOffset(), mirroredEnd));
        }
        return log.clamp(offset);
    }

    /**
     * Whether the destination's offset is the group's own progress there.
     *
     * @param startOffset of the log, to which a sync raises a lower offset
     */
    public static boolean hasMoved(SyncedOffset last, long destination, boolean subscribed, long startOffset) {
        return subscribed || destination > Math.max(last.sourceOffset(), startOffset);
    }
}
