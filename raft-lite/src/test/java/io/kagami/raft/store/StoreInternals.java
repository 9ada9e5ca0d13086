package io.kagami.raft.store;

import io.kagami.raft.core.HardState;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.Optional;

/** The package-private parts of the store that the tests of a whole group need. */
public final class StoreInternals {
    public static final String FLUSHED_PROGRESS = ProgressFiles.FLUSHED;

    private StoreInternals() {}

    public static FileRaftStore open(Disk disk, long logFileBytes) {
        return new FileRaftStore(disk, logFileBytes);
    }

    public static Optional<HardState> readState(Disk disk) throws IOException {
        return new StateFile(disk, new SmallFiles(disk)).read();
    }

    public static int crc(byte[] bytes, int from, int length) {
        return Frames.crc(bytes, from, length);
    }
}
