package io.kagami.broker.partition.core;

import io.kagami.log.LogView;
import io.kagami.log.Removals;
import java.util.HashMap;
import java.util.Map;

/**
 * On a leader: keeps followers from fetching past tombstones and transaction markers that compaction has removed. One instance serves one
 * election. Not thread-safe.
 *
 * <p>A follower whose log ends below the leader's {@link Removals} may have a record whose tombstone or marker it would never receive, so
 * it must discard its log. Only a copy that began with an empty log may pass through that range, and only while nothing more is removed:
 * what it reads is then consistent in itself. That rule alone keeps the replicas equal. {@link #removalBound} only lets slow copies finish.
 */
public final class CompactionGuard {
    /** A follower that has not advanced for this long no longer delays removals. */
    public static final long HOLD_MAX_MS = 300_000;

    private static final long NO_COPY = -1;

    private final Map<Integer, Position> followers = new HashMap<>();

    /** @param copiedRevision the revision of the removals when the follower's log was empty; {@link #NO_COPY} once it has passed them */
    private record Position(long brokerEpoch, long offset, long advancedMs, long copiedRevision) {}

    /**
     * Whether the follower may append what the view has at its fetch offset.
     *
     * @param lastEpoch of the follower's last batch, or -1
     */
    public boolean mayContinue(FollowerFetch fetch, int lastEpoch, LogView view) {
        if (fetch.offset() >= view.removals().endOffset() || isEmpty(fetch, lastEpoch, view)) {
            return true;
        }
        Position known = followers.get(fetch.replica());
        return known != null
                && known.brokerEpoch() == fetch.brokerEpoch()
                && known.copiedRevision() == view.removals().revision();
    }

    /** Records a fetch for which {@link #mayContinue} holds with the same view. */
    public void onFetch(FollowerFetch fetch, LogView view, long nowMs) {
        Position before = followers.get(fetch.replica());
        if (before != null && fetch.brokerEpoch() < before.brokerEpoch()) {
            return;
        }
        boolean stalled = before != null && before.offset() == fetch.offset() && fetch.offset() < view.endOffset();
        Removals removals = view.removals();
        followers.put(
                fetch.replica(),
                new Position(
                        fetch.brokerEpoch(),
                        fetch.offset(),
                        stalled ? before.advancedMs() : nowMs,
                        fetch.offset() < removals.endOffset() ? removals.revision() : NO_COPY));
    }

    /** A log that retention has emptied keeps its epoch, and may still know an open transaction. */
    private static boolean isEmpty(FollowerFetch fetch, int lastEpoch, LogView view) {
        return lastEpoch < 0 && fetch.offset() == view.startOffset();
    }

    /** The offset from which the cleaner should keep tombstones and markers, so that no follower has to start again. */
    public long removalBound(long nowMs) {
        return followers.values().stream()
                .filter(follower -> nowMs - follower.advancedMs() <= HOLD_MAX_MS)
                .mapToLong(follower -> follower.copiedRevision() == NO_COPY ? follower.offset() : 0)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
