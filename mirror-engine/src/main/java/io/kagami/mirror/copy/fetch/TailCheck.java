package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.BatchProbe.Outcome;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Compares a log's last batch with the source's before the first append from a new connection. Nothing else reveals a leader that lost its newest
 * records in a crash and has since written as many. Used on the mirror's loop only.
 */
@SuppressWarnings("ReferenceEquality") // a check holds for one connection
final class TailCheck {

    private final MirrorExecutor loop;
    private final BatchProbe probe;
    /** The callers that wait for each unfinished proof. A future runs its dependents in no defined order, and appends must keep theirs. */
    private final IdentityHashMap<CompletableFuture<Void>, List<CompletableFuture<Void>>> waiting =
            new IdentityHashMap<>();

    /** The check did not pass, so nothing is appended. */
    static final class NotPassed extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final boolean rewritten;

        private NotPassed(boolean rewritten, String text) {
            super(text, null, false, false);
            this.rewritten = rewritten;
        }

        /** True if the source has different records; false if they could not be compared. */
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

    TailCheck(MirrorExecutor loop, BatchProbe probe) {
        this.loop = loop;
        this.probe = probe;
    }

    /** Fails with {@link Missing}. The results of several calls complete in the order of the calls. */
    CompletableFuture<Void> of(PartitionFetch part, Connection connection, Position at) {
        CompletableFuture<Void> check = checkTail(part, connection, at);
        if (check.isDone()) {
            return check;
        }
        if (waiting.putIfAbsent(check, new ArrayList<>()) == null) {
            check.whenComplete((passed, failure) -> waiting.remove(check).forEach(caller -> {
                if (failure == null) {
                    caller.complete(null);
                } else {
                    caller.completeExceptionally(failure);
                }
            }));
        }
        CompletableFuture<Void> result = new CompletableFuture<>();
        waiting.get(check).add(result);
        return result;
    }

    private CompletableFuture<Void> checkTail(PartitionFetch part, Connection connection, Position at) {
        if (part.tail().connection == connection) {
            return part.tail().result;
        }
        // A pending proof that is only replaced could release its append after the partition has stopped.
        drop(part, part.tail().result, "the connection was replaced");
        CompletableFuture<Void> check = new CompletableFuture<>();
        part.tail().connection = connection;
        part.tail().result = check;
        if (!probe.canCompare(part.id(), at, part.sourceStart())) {
            check.complete(null);
            return check;
        }
        loop.whenDone(probe.compare(part.id(), at.endOffset()), outcome -> {
            if (outcome instanceof Outcome.Unavailable no) {
                drop(part, check, no.text());
            } else if (outcome instanceof Outcome.Beyond) {
                drop(part, check, "the local log changed during the check");
            } else if (outcome instanceof Outcome.Compared compared && compared.verdict() == Verdict.OTHER) {
                part.tail().connection = null;
                check.completeExceptionally(
                        new NotPassed(true, StatusCode.TAIL_DIFFERS.of().text()));
            } else {
                check.complete(null);
            }
        });
        return check;
    }

    /** Cancels a pending check and forgets a finished one, when the partition leaves its connection. */
    static void drop(PartitionFetch part) {
        drop(part, part.tail().result, "the check was cancelled");
        part.tail().connection = null;
    }

    private static void drop(PartitionFetch part, CompletableFuture<Void> check, String why) {
        if (!check.isDone()) {
            part.tail().connection = part.tail().result == check ? null : part.tail().connection;
            check.completeExceptionally(
                    new NotPassed(false, "the last local records could not be compared with the source's: " + why));
        }
    }
}
