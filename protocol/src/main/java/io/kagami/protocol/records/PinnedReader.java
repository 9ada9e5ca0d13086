package io.kagami.protocol.records;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Lets the CLI read a {@link PinnedRange} without the bucket's format. The broker's jar provides it as a service. */
public interface PinnedReader {
    /**
     * Passes on all batches in order, or fails.
     *
     * @param serverFile has the bucket's configs
     */
    void read(Path serverFile, PinnedRange range, Consumer<ByteBuffer> sink, Consumer<String> warnings)
            throws IOException;
}
