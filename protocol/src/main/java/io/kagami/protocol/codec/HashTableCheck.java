package io.kagami.protocol.codec;

import java.util.BitSet;

/** Plays the growth of the library's hash collection with given hash codes and tells whether keys pile up; pure. */
final class HashTableCheck {
    /** Below it even equal keys cost nothing to speak of. */
    static final int HARMLESS = 64;

    /**
     * Keys that do not conspire still meet: names with a counter have neighbouring hash codes and fill long runs of slots; 961 topics called
     * many-0 to many-960 take 93 steps each, and 480 called tenant-0-v1 to tenant-479-v1 take 240, because their first table has 961 slots, the
     * square of the factor of their hash codes.
     */
    private static final int STEPS_PER_KEY = 400;

    /** Some milliseconds, which any keys may take. */
    private static final long STEPS_FREE = 2_000_000;

    private static final int FIRST_HINT_MAX = 1_000;
    private static final int CAPACITY_MIN = 5;

    private HashTableCheck() {}

    /** Slots of all tables that a collection of that size goes through, the first sized by a hint of at most a thousand. */
    static long slots(int count) {
        int capacity = first(count);
        long sum = capacity;
        while (count >= capacity / 2) {
            capacity = 2 * capacity + 1;
            sum += capacity;
        }
        return sum;
    }

    static int first(int count) {
        return Math.max(CAPACITY_MIN, 2 * Math.min(count, FIRST_HINT_MAX) + 1);
    }

    static boolean pilesUp(int[] hashes) {
        int capacity = first(hashes.length);
        while (true) {
            // the collection grows before it would be half full
            int held = Math.min(hashes.length, Math.max(0, capacity / 2 - 1));
            if (pilesUp(hashes, held, capacity)) {
                return true;
            }
            if (held == hashes.length) {
                return false;
            }
            capacity = 2 * capacity + 1;
        }
    }

    private static boolean pilesUp(int[] hashes, int count, int capacity) {
        BitSet used = new BitSet(capacity);
        long most = STEPS_FREE + (long) STEPS_PER_KEY * count;
        long steps = 0;
        for (int i = 0; i < count; i++) {
            int slot = (hashes[i] & Integer.MAX_VALUE) % capacity;
            steps++;
            while (used.get(slot)) {
                slot = slot + 1 == capacity ? 0 : slot + 1;
                if (++steps > most) {
                    return true;
                }
            }
            used.set(slot);
        }
        return false;
    }
}
