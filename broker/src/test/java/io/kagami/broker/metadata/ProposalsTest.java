package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.raft.ProposalFailed;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProposalsTest {
    private static final long SESSION = 7;

    private final Proposals proposals = new Proposals(SESSION);

    private CompletionStage<Errors> propose(CompletableFuture<Long> appended) {
        return proposals
                .propose(entry -> appended, new ClusterRecord.ProducerIdsAllocated(1), (before, after) -> Errors.NONE)
                .exceptionally(failure -> Errors.forCode(Refused.codeOf(Causes.of(failure))));
    }

    @Test
    void onlyItsOwnEntryDecidesAProposal() {
        CompletionStage<Errors> outcome = propose(CompletableFuture.completedFuture(1L));
        ClusterState.Applied accepted = ClusterState.EMPTY.apply(1, new ClusterRecord.ProducerIdsAllocated(1));

        proposals.applied(SESSION + 1, 1, ClusterState.EMPTY, accepted);
        proposals.applied(SESSION, 2, ClusterState.EMPTY, accepted);
        assertThat(outcome).isNotDone();

        proposals.applied(
                SESSION, 1, ClusterState.EMPTY, ClusterState.EMPTY.apply(1, new ClusterRecord.ProducerIdsAllocated(0)));
        assertThat(outcome).isCompletedWithValue(Errors.INVALID_REQUEST);
    }

    @ParameterizedTest
    @CsvSource({
        "NOT_LEADER, NOT_CONTROLLER",
        "OVERLOADED, THROTTLING_QUOTA_EXCEEDED",
        "TOO_LARGE, INVALID_REQUEST",
        "REFUSED, INVALID_REQUEST",
        "OUTCOME_UNKNOWN, REQUEST_TIMED_OUT"
    })
    void onlyAnUnknownOutcomeIsATimeout(ProposalFailed.Reason reason, Errors error) {
        assertThat(propose(CompletableFuture.failedFuture(new ProposalFailed(reason, "it failed"))))
                .isCompletedWithValue(error);
    }
}
