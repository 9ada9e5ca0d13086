package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ObjectKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Deletes objects in batches. A few that cannot be deleted do not hold up the others. */
public final class Deletions {
    private static final int BATCH_KEYS = 1_000;
    /** So many failures in a row are the bucket's. */
    private static final int FAILURES_MAX = 8;

    private final ObjectStore store;
    private int failuresInRow;
    private BucketException failure;
    private long count;

    public Deletions(ObjectStore store) {
        this.store = store;
    }

    public void delete(List<String> keys) throws BucketException {
        for (int from = 0; from < keys.size(); from += BATCH_KEYS) {
            List<String> batch = keys.subList(from, Math.min(keys.size(), from + BATCH_KEYS));
            if (attempt(batch).isPresent()) {
                for (String key : batch) {
                    attempt(List.of(key)).ifPresent(cause -> failure = cause);
                }
            }
        }
    }

    private Optional<BucketException> attempt(List<String> keys) throws BucketException {
        try {
            store.delete(keys);
            count += keys.size();
            failuresInRow = 0;
            return Optional.empty();
        } catch (BucketException e) {
            if (++failuresInRow > FAILURES_MAX) {
                throw e;
            }
            return Optional.of(e);
        }
    }

    /** Deletes the selected packs, chunks and pages of a cluster below a round, and no foreign file. */
    public void deleteData(String prefix, long belowRound, Predicate<ObjectKey> selected) throws BucketException {
        deleteData(prefix, new KeyWindow(KeyWindow.CAPACITY), belowRound, selected);
    }

    /** Lists only the window's range. */
    void deleteData(String prefix, KeyWindow window, long belowRound, Predicate<ObjectKey> selected)
            throws BucketException {
        for (String after = window.listingStart(prefix); ; ) {
            List<String> batch = new ArrayList<>();
            store.list(ObjectKey.directory(prefix), after, entry -> {
                Optional<ObjectKey> key = ObjectKey.parse(entry.key());
                if (key.isPresent() && (key.get().round() >= belowRound || window.endsBefore(key.get()))) {
                    return false;
                }
                key.filter(selected).ifPresent(any -> batch.add(entry.key()));
                return batch.size() < BATCH_KEYS;
            });
            delete(batch);
            if (batch.size() < BATCH_KEYS) {
                return;
            }
            after = batch.get(BATCH_KEYS - 1);
        }
    }

    /** Returns the number of deleted objects, or throws if one has remained. */
    public long requireAll() throws BucketException {
        if (failure != null) {
            throw failure;
        }
        return count;
    }
}
