package io.kagami.mirror.failover.tail;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.mirror.core.role.TopicRole;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The repeated commit is that of producer 7 in epoch 3. */
class CommitCheckTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final CommitCheck check = new CommitCheck(fixture.mirror, fixture.source, null);
    private int passes;

    private void coordinatorHas(long producerId, int epoch, String state, Errors error) {
        fixture.client.on(DescribeTransactionsRequestData.class, request -> new DescribeTransactionsResponseData()
                .setTransactionStates(List.of(new TransactionState()
                        .setTransactionalId("id")
                        .setProducerId(producerId)
                        .setProducerEpoch((short) epoch)
                        .setTransactionState(state)
                        .setErrorCode(error.code()))));
    }

    private void partitionHasOpenTransactionOf(long producerId) {
        fixture.client.on(DescribeProducersRequestData.class, request -> {
            passes++;
            var partition = new DescribeProducersResponseData.PartitionResponse()
                    .setActiveProducers(List.of(new ProducerState()
                            .setProducerId(producerId)
                            .setProducerEpoch(3)
                            .setCurrentTxnStartOffset(5)));
            return new DescribeProducersResponseData()
                    .setTopics(List.of(new DescribeProducersResponseData.TopicResponse()
                            .setName("t")
                            .setPartitions(List.of(partition))));
        });
    }

    private SourceCommit outcome() {
        return fixture.result(check.run("id", 7, 3), 20_000);
    }

    @ParameterizedTest
    @CsvSource({
        "3, CompleteCommit, COMMITTED",
        "3, Ongoing, NOT_COMMITTED",
        "3, PrepareCommit, UNKNOWN",
        "4, CompleteCommit, FENCED",
        "2, CompleteCommit, NOT_COMMITTED"
    })
    void theCoordinatorConfirmsOnlyACompleteCommitOfTheSameEpoch(int epoch, String state, SourceCommit expected) {
        coordinatorHas(7, epoch, state, Errors.NONE);
        assertThat(outcome()).isEqualTo(expected);
    }

    @Test
    void thePartitionsDecideIfTheTransactionalIdHasAnotherProducer() {
        coordinatorHas(8, 3, "CompleteCommit", Errors.NONE);
        partitionHasOpenTransactionOf(7);
        assertThat(outcome()).isEqualTo(SourceCommit.NOT_COMMITTED);
        partitionHasOpenTransactionOf(8);
        assertThat(outcome()).isEqualTo(SourceCommit.COMMITTED);
    }

    @Test
    void thePartitionsDoNotDecideForACoordinatorThatIsLoading() {
        partitionHasOpenTransactionOf(8);
        assertThat(outcome()).isEqualTo(SourceCommit.COMMITTED);
        coordinatorHas(7, 3, "", Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(outcome()).isEqualTo(SourceCommit.UNKNOWN);
    }

    @Test
    void concurrentChecksShareOnePassOverThePartitions() {
        partitionHasOpenTransactionOf(8);
        CompletableFuture<SourceCommit> other = check.run("other", 8, 3);
        assertThat(outcome()).isEqualTo(SourceCommit.COMMITTED);
        assertThat(other).isCompletedWithValue(SourceCommit.NOT_COMMITTED);
        assertThat(passes).isEqualTo(1);
    }

    @Test
    void onAnOldSourceATopicThatIsStillMirroredOrDeletedNeedsNoReceipt() {
        assertThat(outcome()).isEqualTo(SourceCommit.COMMITTED);
        fixture.addTopic("u", 1);
        fixture.setRole(new TopicRole.Writable(new TopicRole.Stop("m", true, false, false, Set.of()), null));
        fixture.client.putTopic("t", TOPIC_ID, 0, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(outcome()).isEqualTo(SourceCommit.COMMITTED);
    }
}
