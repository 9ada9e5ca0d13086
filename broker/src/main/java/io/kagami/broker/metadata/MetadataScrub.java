package io.kagami.broker.metadata;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileCheck;
import io.kagami.raft.runtime.RaftLoop;
import io.kagami.raft.store.StoredFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rereads the Raft store on the calling thread. The Raft loop reads a file only to confirm damage, which a concurrent write can mimic. */
record MetadataScrub(Path directory, RaftLoop raft) {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataScrub.class);

    void run(FileCheck check, Pace pace) throws Pace.Stopped {
        for (StoredFile file : await(raft.files())) {
            Path path = directory.resolve(file.name());
            byte[] bytes = read(path);
            if (!file.intact().test(bytes)) {
                switch (await(raft.repair(file.name()))) {
                    case REPAIRED -> check.onRepaired(path);
                    case NO_SPACE -> check.onUnrepaired(path, "the disk is full");
                    case INTACT -> LOG.debug("{} changed while it was read", path);
                }
            }
            pace.spent(bytes.length);
        }
    }

    private static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            LOG.debug("{} is left to the Raft loop", file, e);
            return new byte[0];
        }
    }

    private static <T> T await(CompletableFuture<T> result) throws Pace.Stopped {
        try {
            return result.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            LOG.info(
                    "The scrub of the metadata log has stopped: {}",
                    e.getCause().getMessage());
        }
        throw new Pace.Stopped();
    }
}
