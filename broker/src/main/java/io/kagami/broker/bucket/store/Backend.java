package io.kagami.broker.bucket.store;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.Supplier;

/** The I/O of an {@link ObjectStore}. A method that takes a {@link Call} runs on a thread of {@link BoundedStore}, and may hang. */
interface Backend {
    /** The length that asks for a whole object. */
    int WHOLE = -1;

    /** S3's limit for one DeleteObjects request. */
    int DELETIONS_MAX = 1_000;

    /** Takes the requested bytes. After a broken transfer, it can be called again. */
    interface Receiver<T> {
        /** @param objectSize that of the whole object, or -1 if it is unknown */
        T receive(InputStream bytes, long objectSize) throws IOException;
    }

    /** A position in a listing. */
    interface Cursor {
        Page next(Call call) throws IOException;
    }

    /** @param entries can be empty on any page */
    record Page(List<ObjectStore.Entry> entries, boolean last) {}

    /** @param content each stream starts at the first byte */
    void put(Call call, String key, Supplier<InputStream> content, long length) throws IOException;

    <T> T read(Call call, String key, long position, int length, Receiver<T> receiver) throws IOException;

    Cursor list(String directory, String afterKey);

    /** May include names that have no objects below them. */
    List<String> directories(Call call) throws IOException;

    void delete(Call call, List<String> keys) throws IOException;

    /** Does not wait for calls. */
    default void close() {}
}
