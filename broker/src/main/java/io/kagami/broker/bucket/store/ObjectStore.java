package io.kagami.broker.bucket.store;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The objects under a bucket's URL. Keys are ASCII and relative to it. Thread-safe; each call blocks for a bounded time. */
public interface ObjectStore extends AutoCloseable {
    /** @param modifiedMs by the store's clock */
    record Entry(String key, long sizeInBytes, long modifiedMs) {}

    /** Stores the remaining bytes of the parts as one object, atomically and durably. It neither changes nor keeps the buffers. */
    void put(String key, List<ByteBuffer> parts) throws BucketException;

    /** A whole object, which must be small enough for the heap. */
    ByteBuffer get(String key) throws BucketException;

    /** Fills the buffer from its position to its limit. An object that ends earlier is damaged. */
    void read(String key, long position, ByteBuffer target) throws BucketException;

    /** Gets each range once and in order, on any thread, and before the call returns. It must not block for long. */
    interface RangeSink {
        void accept(int index, ByteBuffer bytes) throws BucketException;
    }

    /** Reads adjacent ranges, each into the start of the buffer that is supplied then, in a single request if the store can. None may be empty. */
    default void readEach(String key, long position, int[] lengths, Supplier<ByteBuffer> buffers, RangeSink sink)
            throws BucketException {
        long at = position;
        for (int i = 0; i < lengths.length; i++) {
            ByteBuffer buffer = buffers.get();
            read(key, at, buffer.slice(0, lengths[i]));
            sink.accept(i, buffer.slice(0, lengths[i]));
            at += lengths[i];
        }
    }

    /**
     * Visits the objects below a directory in the order of their keys, until the visitor returns false. Servers differ in the order of two
     * subdirectories if one's name begins with the other's.
     *
     * @param directory ends in a slash
     * @param afterKey only later keys are visited; empty for all
     */
    void list(String directory, String afterKey, Predicate<Entry> visitor) throws BucketException;

    /** The first segments of all keys that have a slash. */
    List<String> directories() throws BucketException;

    /** A missing object is no error. After a failure, any of them may remain. */
    void delete(List<String> keys) throws BucketException;

    /** Fails the calls in flight. */
    @Override
    void close();
}
