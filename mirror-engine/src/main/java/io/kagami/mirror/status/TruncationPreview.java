package io.kagami.mirror.status;

import java.util.List;

/**
 * The records that mirroring into an existing topic would truncate.
 *
 * @param problems why partitions could not be checked
 * @param diverged records above the last common offset, which need {@code --truncate-local}
 * @param unrelated logs without a known common offset, which need {@code --from-scratch}
 * @param permitted records whose truncation the command permits
 */
public record TruncationPreview(
        List<String> problems, List<Range> diverged, List<Range> unrelated, List<Range> permitted) {
    public TruncationPreview {
        problems = List.copyOf(problems);
        diverged = List.copyOf(diverged);
        unrelated = List.copyOf(unrelated);
        permitted = List.copyOf(permitted);
    }

    /** The offsets [from, end) of one partition. */
    public record Range(int partition, long from, long end, String detail) {
        public String text() {
            return "partition " + partition + ": " + (end - from) + " destination offsets, [" + from + ", " + end + ")"
                    + detail;
        }
    }
}
