package io.kagami.broker.cluster;

import io.kagami.raft.FileRaftStore;
import io.kagami.raft.QuorumRecovery;
import io.kagami.raft.Superseded;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the metadata of a node whose cluster may have been recovered on another node meanwhile. */
public final class Rejoin {
    private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

    private Rejoin() {}

    /**
     * A node moves into the recovered quorum if it was named as a survivor, or if it has never learned its cluster id and so has no data. A
     * node that learns of the recovery after its start ends, and decides this at its next one.
     *
     * @param start opens the metadata with the given handler of fatal failures
     * @throws Superseded if the node may not join with its data
     */
    public static RaftCluster start(
            Path directory, int nodeId, Consumer<Throwable> fatal, Function<Consumer<Throwable>, RaftCluster> start) {
        try {
            return attempt(fatal, start);
        } catch (Superseded superseded) {
            if (!superseded.survivor() && IdentityFile.read(directory, nodeId).clusterId() != null) {
                throw superseded;
            }
            try (FileRaftStore store = FileRaftStore.open(directory)) {
                new QuorumRecovery(store).rejoin(superseded);
            }
            LOG.warn("The cluster was recovered on another node. This node joins the new quorum as an observer");
            return attempt(fatal, start);
        }
    }

    private static RaftCluster attempt(Consumer<Throwable> fatal, Function<Consumer<Throwable>, RaftCluster> start) {
        // Completes with null when the start is over.
        CompletableFuture<Superseded> outcome = new CompletableFuture<>();
        RaftCluster cluster;
        try {
            cluster = start.apply(failure -> {
                if (!(failure instanceof Superseded superseded && outcome.complete(superseded))) {
                    fatal.accept(failure);
                }
            });
        } catch (RuntimeException e) {
            throw outcome.isDone() ? outcome.join() : e;
        }
        if (!outcome.complete(null)) {
            cluster.close();
            throw outcome.join();
        }
        return cluster;
    }
}
