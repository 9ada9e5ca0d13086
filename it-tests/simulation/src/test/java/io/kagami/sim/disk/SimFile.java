package io.kagami.sim.disk;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Answers the questions about space that the broker asks of a {@link File}. No other method of it is simulated. */
final class SimFile extends File {
    private static final long serialVersionUID = 1L;

    private final transient SimPath simulated;

    private interface Question {
        long ask() throws IOException;
    }

    SimFile(SimPath simulated) {
        // File treats a name with a NUL as invalid, so the inherited methods cannot reach a real file.
        super(simulated + "\0");
        this.simulated = simulated;
    }

    /** {@link File} reports every failure as 0. */
    private static long orZero(Question question) {
        try {
            return question.ask();
        } catch (IOException e) {
            return 0;
        }
    }

    @Override
    public long length() {
        return orZero(() -> Files.size(simulated));
    }

    @Override
    public long getTotalSpace() {
        return orZero(() -> Files.getFileStore(simulated).getTotalSpace());
    }

    @Override
    public long getUsableSpace() {
        return orZero(() -> Files.getFileStore(simulated).getUsableSpace());
    }

    @Override
    public long getFreeSpace() {
        return getUsableSpace();
    }

    @Override
    public Path toPath() {
        return simulated;
    }

    @Override
    public String toString() {
        return simulated.toString();
    }
}
