package io.kagami.mirror.fetch;

import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.BatchProbe.Outcome;
import io.kagami.protocol.client.Connection;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Before anything that comes on a new connection is appended, the last batch that is here is compared with the source's: a leader that lost its
 * newest records in a crash and has written as many again shows it in nothing else. A partition without news costs nothing. Loop only.
 */
final class TailCheck {
    private final BatchProbe probe;
    /** The callers that wait for each unfinished proof. A future runs its dependents in no defined order, and appends must keep theirs. */
    private final IdentityHashMap<CompletableFuture<Void>, List<CompletableFuture<Void>>> waiting =
            new IdentityHashMap<>();

    /** Nothing is appended. */
    static final class Missing extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final boolean rewritten;

        private Missing(boolean rewritten, String text) {
            super(text, null, false, false);
            this.rewritten = rewritten;
        }

        /** The source has other records there; else it is not known. */
        boolean rewritten() {
            return rewritten;
        }
    }

    /** The tail check of one partition. */
    static final class State {
        /** The check is valid for this connection only: after a reconnect, the leader may have restarted and lost records. */
        private Connection connection;

        private CompletableFuture<Void> result = CompletableFuture.completedFuture(null);

        boolean startedOn(Connection current) {
            return connection == current;
        }

        boolean passedOn(Connection current) {
            return startedOn(current) && result.isDone() && !result.isCompletedExceptionally();
        }
    }

    TailCheck(BatchProbe probe) {
        this.probe = probe;
    }

    /** Fails with {@link Missing}. The results of several calls complete in the order of the calls. */
    CompletableFuture<Void> of(PartitionFetch part, Connection connection, Position at) {
        CompletableFuture<Void> proof = prove(part, connection, at);
        if (proof.isDone()) {
            return proof;
        }
        if (waiting.putIfAbsent(proof, new ArrayList<>()) == null) {
            proof.whenComplete((proven, failure) -> waiting.remove(proof).forEach(caller -> {
                if (failure == null) {
                    caller.complete(null);
                } else {
                    caller.completeExceptionally(failure);
                }
            }));
        }
        CompletableFuture<Void> result = new CompletableFuture<>();
        waiting.get(proof).add(result);
        return result;
    }

    private CompletableFuture<Void> prove(PartitionFetch part, Connection connection, Position at) {
        if (part.tail().connection == connection) {
            return part.tail().result;
        }
        // A pending proof that is only replaced could release its append after the partition has stopped.
        drop(part, part.tail().result, "the connection was replaced");
        CompletableFuture<Void> proof = new CompletableFuture<>();
        part.tail().connection = connection;
        part.tail().result = proof;
        if (at.startOffset() == at.endOffset() || part.sourceStart() >= at.endOffset()) {
            proof.complete(null);
            return proof;
        }
        probe.compare(part.id(), at.endOffset(), outcome -> {
            if (outcome instanceof Outcome.NoAnswer no) {
                drop(part, proof, no.text());
            } else if (outcome instanceof Outcome.Beyond) {
                drop(part, proof, "the destination log changed during the check");
            } else if (outcome instanceof Outcome.Compared compared && compared.verdict() == Verdict.OTHER) {
                part.tail().connection = null;
                proof.completeExceptionally(
                        new Missing(true, "the last destination records differ from the source's at the same offsets"));
            } else {
                proof.complete(null);
            }
        });
        return proof;
    }

    /** The partition leaves its connection: nobody waits for the source any more, and what it is found to be elsewhere does not count here. */
    static void drop(PartitionFetch part) {
        drop(part, part.tail().result, "the check was cancelled");
        part.tail().connection = null;
    }

    private static void drop(PartitionFetch part, CompletableFuture<Void> proof, String why) {
        if (!proof.isDone()) {
            part.tail().connection = part.tail().result == proof ? null : part.tail().connection;
            proof.completeExceptionally(
                    new Missing(false, "the last destination records could not be compared with the source's: " + why));
        }
    }
}
