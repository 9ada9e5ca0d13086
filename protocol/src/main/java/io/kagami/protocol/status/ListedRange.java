package io.kagami.protocol.status;

import org.apache.kafka.common.Uuid;

/**
 * A kept range with its present offsets, and the partition that it came from.
 *
 * @param name see {@link KeptId#range}
 * @param mirror empty if it is unknown
 * @param records those that a {@code read_committed} consumer would get
 * @param exact false if {@code records} is only an upper bound
 * @param backup whether it is a second copy of a tail, which must not be produced
 */
public record ListedRange(
        String name,
        long fromOffset,
        long toOffset,
        String mirror,
        String topic,
        Uuid topicId,
        int partition,
        KeptItem.Cause cause,
        long records,
        boolean exact,
        long bytes,
        boolean backup,
        long begunAtMs) {
    public KeptId id() {
        return new KeptId(name, fromOffset, toOffset);
    }
}
