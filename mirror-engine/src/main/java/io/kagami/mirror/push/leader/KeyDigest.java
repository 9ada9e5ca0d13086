package io.kagami.mirror.push.leader;

import io.kagami.protocol.records.RecordCursor;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Sums a hash of the last record of each key, which is what every correct compaction keeps. Its memory is bounded: one pass over the log covers as
 * many key hashes as fit, and the next continues behind them. Not thread-safe.
 */
final class KeyDigest {
    /** With 16 bytes each. */
    static final int SLOTS_MAX = 1 << 21;

    private static final int SLOTS_MIN = 16;

    /** Key hashes are positive and below this, and 0 is a free slot. */
    private static final long HASH_END = 1L << 62;

    private final int slotsMax;
    private final long tombstoneOffset;
    private final CRC32C crc = new CRC32C();
    private long[] keys = new long[SLOTS_MIN];
    private long[] records = new long[SLOTS_MIN];
    private int size;

    /** The key hashes of this pass. */
    private long low;

    private long high = HASH_END;
    private long sum;

    /** @param tombstoneOffset a tombstone below it may expire, and counts as no record */
    KeyDigest(int slotsMax, long tombstoneOffset) {
        this.slotsMax = slotsMax;
        this.tombstoneOffset = tombstoneOffset;
    }

    /** Takes the records of a pass in the order of their offsets. Compaction keeps none without a key. */
    void add(RecordCursor record) {
        ByteBuffer bytes = record.key();
        long key = bytes == null ? -1 : hash(bytes);
        if (key < low || key >= high) {
            return;
        }
        crc.reset();
        crc.update(record.content());
        boolean expires = record.offset() < tombstoneOffset && record.isTombstone();
        put(key, expires ? 0 : mix(mix(mix(key + record.offset()) + record.timestamp()) + crc.getValue()));
        while (size > keys.length / 4 * 3) {
            if (keys.length == slotsMax) {
                high = low + (high - low) / 2;
            }
            rehash(Math.min(slotsMax, 2 * keys.length));
        }
    }

    /** Returns whether the digest is complete. Otherwise the same log must be read again. */
    boolean endPass() {
        for (long record : records) {
            sum += record;
        }
        long width = high - low;
        low = high;
        high = Math.min(HASH_END, low + width);
        rehash(SLOTS_MIN);
        return low == HASH_END;
    }

    long value() {
        return sum;
    }

    /** Drops the keys that are outside the pass. */
    private void rehash(int slots) {
        long[] oldKeys = keys;
        long[] oldRecords = records;
        keys = new long[slots];
        records = new long[slots];
        size = 0;
        for (int slot = 0; slot < oldKeys.length; slot++) {
            if (oldKeys[slot] != 0 && oldKeys[slot] >= low && oldKeys[slot] < high) {
                put(oldKeys[slot], oldRecords[slot]);
            }
        }
    }

    private void put(long key, long record) {
        int slot = (int) (key & (keys.length - 1));
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = (slot + 1) & (keys.length - 1);
        }
        size += keys[slot] == 0 ? 1 : 0;
        keys[slot] = key;
        records[slot] = record;
    }

    /** It consumes the buffer. */
    static long hash(ByteBuffer key) {
        long hash = mix(key.remaining() + 1L);
        while (key.remaining() >= Long.BYTES) {
            hash = mix(hash + key.getLong());
        }
        long rest = 0;
        while (key.hasRemaining()) {
            rest = rest << 8 | (key.get() & 0xff);
        }
        return Math.max(1, mix(hash + rest) >>> 2);
    }

    /** Each bit of the result depends on all bits of the value. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 32)) * 0x9e3779b97f4a7c15L;
        mixed = (mixed ^ (mixed >>> 29)) * 0xbf58476d1ce4e5b9L;
        return mixed ^ (mixed >>> 32);
    }
}
