package io.kagami.mirror.push.core;

import org.apache.kafka.common.utils.Utils;

/** How the common producers choose the partition of a key. The names are stored. */
public enum KeyHash {
    /** The Java client, and most clients that follow it. */
    MURMUR2,
    /** The default of librdkafka. */
    CRC32,
    /** The default of sarama, and the hash balancer of kafka-go. */
    FNV1A,
    /** The reference partitioner of sarama, which drops the sign bit. */
    FNV1A_REFERENCE;

    private static final int FNV_BASIS = 0x811c9dc5;
    private static final int FNV_PRIME = 0x01000193;

    public int partitionOf(byte[] key, int partitions) {
        return switch (this) {
            case MURMUR2 -> Utils.toPositive(Utils.murmur2(key)) % partitions;
            case CRC32 -> (int) (crc32(key) % partitions);
            case FNV1A -> Math.abs(fnv1a(key) % partitions);
            case FNV1A_REFERENCE -> Utils.toPositive(fnv1a(key)) % partitions;
        };
    }

    private static long crc32(byte[] key) {
        var crc = new java.util.zip.CRC32();
        crc.update(key);
        return crc.getValue();
    }

    private static int fnv1a(byte[] key) {
        int hash = FNV_BASIS;
        for (byte each : key) {
            hash = (hash ^ (each & 0xff)) * FNV_PRIME;
        }
        return hash;
    }
}
