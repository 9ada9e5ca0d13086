package io.kagami.cli.verify;

import java.util.List;
import java.util.Set;

/**
 * What a verification compares, and how fast.
 *
 * @param topics names, patterns or {@code all}; empty for all
 * @param partitions empty for all
 * @param toOffset exclusive
 * @param bytesPerSecond read from the source; 0 for no limit
 * @param compacted compare every topic as a compacted one
 */
public record VerifyScope(
        String mirror,
        List<String> topics,
        List<String> exclude,
        Set<Integer> partitions,
        long fromOffset,
        long toOffset,
        long bytesPerSecond,
        boolean compacted) {
    public static VerifyScope all(String mirror) {
        return new VerifyScope(mirror, List.of(), List.of(), Set.of(), 0, Long.MAX_VALUE, 0, false);
    }

    boolean hasOffsets() {
        return fromOffset > 0 || toOffset < Long.MAX_VALUE;
    }
}
