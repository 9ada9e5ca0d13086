package io.kagami.mirror.core.push;

/** How the common producers choose the partition of a key. The names are stored. */
public enum KeyHash {
    /** The Java client, and most clients that follow it. */
    MURMUR2,
    /** The default of librdkafka. */
    CRC32,
    /** The default of sarama, and the hash balancer of kafka-go. */
    FNV1A,
    /** The reference partitioner of sarama, which drops the sign bit. */
    FNV1A_REFERENCE
}
