package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A set of keys in bounded memory. It covers a range of their hashes, which narrows when the set overflows. The work must then be repeated for
 * the {@linkplain #advance next range}. The hashes rise with the rounds, as a listing does, so each range needs only its part of a listing. A
 * collision only makes a key seem present.
 */
final class KeyWindow {
    /** 8 MiB. */
    static final int CAPACITY = 1 << 20;

    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private final int capacity;
    private long[] hashes = new long[4];
    private int count;
    private boolean sorted;
    private long first;
    private long last = Long.MAX_VALUE;

    KeyWindow(int capacity) {
        this.capacity = capacity;
    }

    void add(ObjectKey key) {
        if (count == hashes.length) {
            makeRoom();
        }
        if (covers(key)) {
            hashes[count++] = hash(key);
            sorted = false;
        }
    }

    private void makeRoom() {
        sort();
        int keptMax = hashes.length / 4 * 3;
        if (count > keptMax && hashes.length < capacity) {
            hashes = Arrays.copyOf(hashes, 2 * hashes.length);
        } else if (count > keptMax) {
            count = keptMax;
            last = hashes[count - 1];
        }
    }

    private void sort() {
        if (!sorted) {
            Arrays.sort(hashes, 0, count);
            int distinct = 0;
            for (int i = 0; i < count; i++) {
                if (distinct == 0 || hashes[i] != hashes[distinct - 1]) {
                    hashes[distinct++] = hashes[i];
                }
            }
            count = distinct;
            sorted = true;
        }
    }

    boolean covers(ObjectKey key) {
        return first <= hash(key) && hash(key) <= last;
    }

    /** Whether the key lies in the range, and was not added. */
    boolean lacks(ObjectKey key) {
        sort();
        return covers(key) && Arrays.binarySearch(hashes, 0, count, hash(key)) < 0;
    }

    /** Empties the set for the next range, or returns false after the last one. */
    boolean advance() {
        if (last == Long.MAX_VALUE) {
            return false;
        }
        first = last + 1;
        last = Long.MAX_VALUE;
        count = 0;
        return true;
    }

    /** Adds the range's objects of a cluster, and returns how many it has listed. */
    long addListed(ObjectStore store, String prefix) throws BucketException {
        AtomicLong listed = new AtomicLong();
        store.list(ObjectKey.directory(prefix), listingStart(prefix), entry -> {
            Optional<ObjectKey> key = ObjectKey.parse(entry.key());
            key.ifPresent(this::add);
            listed.incrementAndGet();
            return key.filter(this::endsBefore).isEmpty();
        });
        return listed.get();
    }

    /** All keys of the range are listed after this path. */
    String listingStart(String prefix) {
        // A round may have been rounded up.
        long round = (long) Math.nextDown(Float.intBitsToFloat((int) (first >>> Integer.SIZE)));
        return first == 0 ? "" : ObjectKey.directory(prefix) + HexFormat.of().toHexDigits(round);
    }

    /** Whether no key of the range is listed from this one on. */
    boolean endsBefore(ObjectKey key) {
        return hash(key) >>> Integer.SIZE > last >>> Integer.SIZE;
    }

    /** The bits of a float keep the order of the rounds, however large they are, and leave half of the hash for the nonce. */
    private static long hash(ObjectKey key) {
        long mixed = (key.nonce() + key.round() * GOLDEN_RATIO) * GOLDEN_RATIO;
        return ((long) Float.floatToIntBits((float) key.round()) << Integer.SIZE) | (mixed >>> Integer.SIZE);
    }
}
