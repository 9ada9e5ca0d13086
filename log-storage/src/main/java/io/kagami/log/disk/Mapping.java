package io.kagami.log.disk;

import java.io.Closeable;

/**
 * The start of a file, mapped into memory. Values are big-endian. The caller keeps every access within the current size of the file, and orders
 * the accesses of all threads before {@link #close()}.
 */
public interface Mapping extends Closeable {
    int readInt(long position);

    long readLong(long position);

    void writeInt(long position, int value);

    void writeLong(long position, long value);
}
