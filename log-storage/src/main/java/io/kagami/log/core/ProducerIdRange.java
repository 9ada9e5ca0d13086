package io.kagami.log.core;

import java.util.Objects;

/**
 * The producer IDs that one cluster issues. Kafka counts from 0 and never reaches them, so a producer that moves between the clusters keeps a
 * unique ID. They are below 2^53, so that JSON parsers keep them exact.
 */
public record ProducerIdRange(long first) {
    private static final long LOWEST = 1L << 48;
    private static final long SIZE = 1L << 36;
    private static final long COUNT = ((1L << 53) - LOWEST) / SIZE;

    public static ProducerIdRange of(String clusterId) {
        return new ProducerIdRange(LOWEST + Math.floorMod(Objects.hashCode(clusterId), COUNT) * SIZE);
    }

    /** Where a cluster with lower IDs continues. It keeps the gap of a recovery, whose lost nodes may have entered the range already. */
    public long entryFrom(long nextProducerId) {
        return first + nextProducerId % (SIZE / 2);
    }

    public boolean contains(long producerId) {
        return producerId >= first && producerId - first < SIZE;
    }
}
