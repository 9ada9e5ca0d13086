package io.kagami.log.clean.core;

/** A Bloom filter of key hashes. It never forgets a key, and mistakes more new keys for known ones as it fills. One thread. */
final class KeyFilter {
    private static final int BITS_PER_KEY = 4;

    private final long[] words;

    KeyFilter(long bytes) {
        words = new long[Math.clamp(bytes / Long.BYTES, 1, Integer.MAX_VALUE - 8)];
    }

    /** Returns true only if the hash is certainly new. */
    boolean add(long high, long low) {
        boolean added = false;
        for (int i = 0; i < BITS_PER_KEY; i++) {
            long bit = Long.remainderUnsigned(high + i * low, (long) words.length * Long.SIZE);
            int word = (int) (bit / Long.SIZE);
            long mask = 1L << (bit % Long.SIZE);
            added |= (words[word] & mask) == 0;
            words[word] |= mask;
        }
        return added;
    }
}
