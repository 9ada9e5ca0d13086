package io.kagami.raft.store;

import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file of the store at one moment. Any thread may test its content, but a later write can make an intact file fail the test. */
public record StoredFile(String name, Predicate<byte[]> intact) {
    private static final Logger LOG = LoggerFactory.getLogger(StoredFile.class);

    public enum Outcome {
        INTACT,
        REPAIRED,
        NO_SPACE
    }

    boolean isIntactOn(Disk disk) {
        try {
            return intact.test(disk.read(name));
        } catch (IOException e) {
            LOG.warn("{} cannot be read: {}", disk.describe(name), e.toString());
            return false;
        }
    }
}
