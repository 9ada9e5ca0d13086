package io.kagami.log.disk;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.WritableByteChannel;

/** A target for sendfile, which then reads the file into the page cache without copying it. A thread that uses it must never be interrupted. */
final class Discard {
    static final WritableByteChannel CHANNEL = open();

    private Discard() {}

    /** Runs the static initializer, while descriptors are not scarce. */
    static void load() {}

    private static WritableByteChannel open() {
        try {
            return new FileOutputStream("/dev/null").getChannel();
        } catch (FileNotFoundException e) {
            throw new UncheckedIOException(e);
        }
    }
}
