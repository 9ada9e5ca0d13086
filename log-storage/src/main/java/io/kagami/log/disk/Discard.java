package io.kagami.log.disk;

import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.WritableByteChannel;
import org.slf4j.LoggerFactory;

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
            LoggerFactory.getLogger(Discard.class).debug("Without /dev/null, loading the page cache costs a copy", e);
            return Channels.newChannel(OutputStream.nullOutputStream());
        }
    }
}
