package io.kagami.cli.salvage;

import io.kagami.protocol.client.blocking.Refused;
import java.nio.ByteBuffer;
import java.time.Duration;

/** Where one {@link ProduceJournal} is stored. The methods block, and throw {@link Refused}. Its text names the journal. */
interface JournalBytes extends AutoCloseable {
    long size();

    ByteBuffer read(long position, int bytes);

    /**
     * Replaces everything from the position on. It fails if another command uses the journal.
     *
     * @param flush whether this and the earlier writes must be durable when it returns
     */
    void write(long position, ByteBuffer bytes, boolean flush);

    /** For how long another command may still send the write that it has begun last. */
    Duration writeTimeLeft();

    /** What an operator does if it is corrupt. */
    String remedy();

    @Override
    void close();
}
