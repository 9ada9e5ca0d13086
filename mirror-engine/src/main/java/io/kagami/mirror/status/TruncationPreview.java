package io.kagami.mirror.status;

import java.util.List;
import java.util.stream.Stream;

/**
 * The records that mirroring into an existing topic would truncate.
 *
 * @param problems why partitions could not be checked
 * @param diverged records above the last common offset, which need {@code --truncate-local}
 * @param unrelated logs without a known common offset, which need {@code --from-scratch}
 * @param permitted records whose truncation the command permits
 * @param recopies partitions that differ from the source below their tail
 * @param identity meaningful only if the source topic had no ID while it was mirrored; since format version 9
 */
public record TruncationPreview(
        List<String> problems,
        List<Range> diverged,
        List<Range> unrelated,
        List<Range> permitted,
        List<Recopy> recopies,
        Identity identity) {
    public static final TruncationPreview NOTHING =
            new TruncationPreview(List.of(), List.of(), List.of(), List.of(), List.of(), Identity.NO_RECORDS);

    public TruncationPreview {
        problems = List.copyOf(problems);
        diverged = List.copyOf(diverged);
        unrelated = List.copyOf(unrelated);
        permitted = List.copyOf(permitted);
        recopies = List.copyOf(recopies);
        identity = identity == null ? Identity.UNKNOWN : identity;
    }

    public static TruncationPreview failed(String problem) {
        return new TruncationPreview(List.of(problem), List.of(), List.of(), List.of(), List.of(), Identity.UNKNOWN);
    }

    /** Combines the previews of different partitions. */
    public TruncationPreview plus(TruncationPreview other) {
        return new TruncationPreview(
                both(problems, other.problems),
                both(diverged, other.diverged),
                both(unrelated, other.unrelated),
                both(permitted, other.permitted),
                both(recopies, other.recopies),
                identity.and(other.identity));
    }

    private static <T> List<T> both(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    /** The offsets [from, end) of one partition. */
    public record Range(int partition, long from, long end, String detail) {
        public String text() {
            return "partition " + partition + ": " + (end - from) + " destination offsets, [" + from + ", " + end + ")"
                    + detail;
        }
    }

    /** The offsets [from, end) may differ. */
    public record Recopy(int partition, RecopyReason reason, long from, long end) {}

    /** Whether the source's topic is the one that was mirrored, by the last mirrored batches. A later constant outweighs an earlier one. */
    public enum Identity {
        /** Nothing was mirrored, so another topic would replace nothing. */
        NO_RECORDS,
        UNKNOWN,
        SAME,
        OTHER;

        public Identity and(Identity other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    public enum RecopyReason {
        DELETED("mirrored records were deleted on the destination"),
        COMPACTED("compaction may have removed mirrored records on the destination"),
        TOMBSTONES_EXPIRED("the topic was stopped for longer than the source keeps tombstones"),
        RECORDED("the loss ledger has an unacknowledged finding for it"),
        /** The restore leaves the difference. */
        HELD("the log may differ from the source's; a recopy would have removed held records"),
        /** As {@link #HELD}. */
        REPLACED("writes since the failover may have replaced values that the source has deleted"),
        /** As {@link #HELD}. */
        LOST("mirrored records were deleted on the destination since the failover, and the source no longer has them"),
        UNKNOWN("its leader found a difference");

        private final String text;

        RecopyReason(String text) {
            this.text = text;
        }

        public boolean outlastsRestore() {
            return this == HELD || this == REPLACED || this == LOST;
        }

        public String text() {
            return text;
        }
    }
}
