package io.kagami.mirror.core;

import java.util.Optional;

/**
 * Up to where two clusters are known to hold the same records of a partition, whichever of them mirrored from the other, and how often. Each stop
 * left a position that was true then, at the cluster that had mirrored; a cut at either of the two since then lowers it. What is left of each is
 * true now, so the largest says most: the other one is older, and would have records cut that both have.
 */
public final class KnownCommon {
    private KnownCommon() {}

    /**
     * What one of the two remembers.
     *
     * @param stopped where its last mirror from the other one ended; its own cuts have lowered it already
     * @param cuts of its own log
     */
    public record Memory(Optional<LastPosition> stopped, Cuts cuts) {
        public static final Memory NONE = new Memory(Optional.empty(), Cuts.NONE);
    }

    /**
     * Empty when neither ever mirrored from the other. A stop and a cut are ordered by the clocks of two clusters, so the result is only where the
     * comparison of epochs and batches begins. That comparison lowers a result that is too high, and one that is too low needs a permit to truncate.
     */
    public static Optional<LastPosition> of(Memory here, Memory there) {
        Optional<LastPosition> ours = here.stopped().map(at -> since(at, there.cuts()));
        Optional<LastPosition> theirs = there.stopped().map(at -> since(at, here.cuts()));
        if (ours.isEmpty() || theirs.isEmpty()) {
            return ours.or(() -> theirs);
        }
        long ahead = ours.get().endOffset() - theirs.get().endOffset();
        boolean later = ours.get().stoppedAtMs() >= theirs.get().stoppedAtMs();
        return ahead > 0 || (ahead == 0 && later) ? ours : theirs;
    }

    private static LastPosition since(LastPosition at, Cuts cuts) {
        return at.lowered(cuts.untouchedSince(at.stoppedAtMs()));
    }
}
