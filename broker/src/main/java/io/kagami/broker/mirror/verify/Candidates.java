package io.kagami.broker.mirror.verify;

import io.kagami.broker.mirror.verify.ReplicaLogs.Range;
import io.kagami.mirror.inspect.core.VisibilityCheck;
import io.kagami.mirror.inspect.core.VisibilityCheck.Candidate;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** Reads one replica again before a {@link Candidate} is reported, because its cleaner may have run during the verification. */
record Candidates(ReplicaLogs replica, Range partition, List<Candidate> lowestFirst, Executor loop) {
    /** Bounds the reads of one request for one replica. */
    private static final int READS_MAX = 64;

    /** The first that the replica still has. The stage fails if the replica is unavailable, and the client repeats the request. */
    CompletionStage<Optional<ReplicaFinding>> confirm() {
        return confirm(0);
    }

    private CompletionStage<Optional<ReplicaFinding>> confirm(int index) {
        if (index == Math.min(READS_MAX, lowestFirst.size())) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        Candidate candidate = lowestFirst.get(index);
        long offset = candidate.suspect().offset();
        return replica.read(
                        new Range(partition.topic(), partition.topicId(), partition.partition(), offset, offset + 1, 1))
                .thenComposeAsync(
                        read -> VisibilityCheck.stillHas(candidate.suspect(), read.bytes())
                                ? CompletableFuture.completedFuture(Optional.of(new ReplicaFinding(
                                        candidate.suspect().broker(), true, offset, candidate.text())))
                                : confirm(index + 1),
                        loop);
    }
}
