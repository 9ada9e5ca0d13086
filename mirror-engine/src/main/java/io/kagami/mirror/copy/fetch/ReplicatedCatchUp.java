package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.loop.Moment;

/**
 * When the committed log last had every record of the source. The leader's log can stay caught up while a follower holds the high watermark back, and
 * a change of leader would lose the records in between.
 */
final class ReplicatedCatchUp {
    private record Mark(long endOffset, Moment at) {}

    private Moment committedAt = Moment.NEVER;
    /** The oldest and the newest catch-up that were not committed when last seen, or null. */
    private Mark oldest;

    private Mark newest;

    void onLeaderCaughtUp(long endOffset, Moment at, long committedEnd) {
        advance(committedEnd);
        newest = new Mark(endOffset, at);
        if (oldest == null) {
            oldest = newest;
        }
    }

    Moment at(long committedEnd) {
        advance(committedEnd);
        return committedAt;
    }

    private void advance(long committedEnd) {
        while (oldest != null && oldest.endOffset() <= committedEnd) {
            committedAt = committedAt.max(oldest.at());
            oldest = newest;
            newest = null;
        }
    }
}
