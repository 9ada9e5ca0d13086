package io.kagami.broker.storage.repair;

import io.kagami.log.clean.Pace;
import java.nio.file.Path;
import java.util.List;

/** Verifies files that belong to no segment, and rewrites the damaged ones from memory. It blocks the calling thread. */
public interface FileScrub {
    /**
     * @param unrepaired the files that could not be read or rewritten
     * @param skipped the log directories that are offline
     */
    record Result(List<Path> repaired, List<Path> unrepaired, List<Path> skipped) {}

    Result run(Pace pace) throws Pace.Stopped;
}
