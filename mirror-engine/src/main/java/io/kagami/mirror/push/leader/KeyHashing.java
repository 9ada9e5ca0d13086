package io.kagami.mirror.push.leader;

import io.kagami.mirror.core.push.KeyHash;
import java.util.zip.CRC32;
import org.apache.kafka.common.utils.Utils;

/** Computes each {@link KeyHash} as its producers do. */
public final class KeyHashing {
    private static final int FNV_BASIS = 0x811c9dc5;
    private static final int FNV_PRIME = 0x01000193;

    private KeyHashing() {}

    public static int partitionOf(KeyHash hash, byte[] key, int partitions) {
        return switch (hash) {
            case MURMUR2 -> Utils.toPositive(Utils.murmur2(key)) % partitions;
            case CRC32 -> (int) (crc32(key) % partitions);
            case FNV1A -> Math.abs(fnv1a(key) % partitions);
            case FNV1A_REFERENCE -> Utils.toPositive(fnv1a(key)) % partitions;
        };
    }

    private static long crc32(byte[] key) {
        CRC32 crc = new CRC32();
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
