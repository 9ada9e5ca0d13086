package io.kagami.mirror.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a log remembers of being cut: another cluster that once mirrored from it does not hear of it, and would take what came afterwards for what
 * it had copied. A value; cuts in order of their time, and so of their offsets, because a deeper one takes those above it with it.
 */
public record Cuts(List<Cut> all) {
    public static final Cuts NONE = new Cuts(List.of());
    /** With more, the two oldest become one that may say less is known than is. */
    static final int MAX = 16;

    public Cuts {
        all = List.copyOf(all);
    }

    /**
     * @param offset at and above it nothing is what it was before
     * @param atMs wall clock of the cluster
     */
    public record Cut(long offset, long atMs) {}

    public Cuts with(long offset, long nowMs) {
        long atMs =
                all.isEmpty() ? nowMs : Math.max(nowMs, all.get(all.size() - 1).atMs());
        List<Cut> kept = new ArrayList<>(all);
        kept.removeIf(cut -> cut.offset() >= offset);
        kept.add(new Cut(offset, atMs));
        if (kept.size() > MAX) {
            Cut oldest = kept.remove(0);
            kept.set(0, new Cut(oldest.offset(), kept.get(0).atMs()));
        }
        return new Cuts(kept);
    }

    /** The truncations that either remembers. */
    public Cuts merge(Cuts other) {
        Cuts merged = NONE;
        for (Cut cut : Stream.concat(all.stream(), other.all.stream())
                .sorted(Comparator.comparingLong(Cut::atMs))
                .toList()) {
            merged = merged.with(cut.offset(), cut.atMs());
        }
        return merged;
    }

    /** Below this offset the log is as it was at that time, but for what retention and compaction took. */
    public long untouchedSince(long ms) {
        return all.stream()
                .filter(cut -> cut.atMs() >= ms)
                .mapToLong(Cut::offset)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
