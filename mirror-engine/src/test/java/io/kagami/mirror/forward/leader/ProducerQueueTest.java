package io.kagami.mirror.forward.leader;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.TailSearch.Verdict;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.ForwardStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The topic holds its writes, so the test gives the queue the source's responses itself. */
class ProducerQueueTest {
    private static final ProducerEntry.Batch COPY = new ProducerEntry.Batch(0, 4, 0, 1);

    private final MirrorFixture fixture = new MirrorFixture();
    private final ForwardContext context = new ForwardContext(fixture.mirror, fixture.source, id -> Optional.empty());
    private final ProducerQueue queue = new ProducerQueue(new PartitionForward(context, PARTITION, 0, 0), context);

    @BeforeEach
    void start() {
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, true));
        fixture.local.put("producer", arguments -> ProducerEntry.unknown((Long) arguments[1]));
    }

    private static ClientWrite write(int sequence, boolean fits) {
        return new ClientWrite(
                PARTITION,
                "connection",
                TemporaryLog.batch(0, 0).producer(7, (short) 0, sequence).build(),
                5_000,
                false,
                fits,
                new CompletableFuture<>());
    }

    private ClientWrite add(int sequence, boolean fits) {
        ClientWrite write = write(sequence, fits);
        queue.add(write);
        return write;
    }

    private Errors errorOf(ClientWrite write) {
        return Errors.forCode(fixture.result(write.result()).orElseThrow().errorCode());
    }

    private Errors relayed(Errors ofSource) {
        ClientWrite write = write(0, true);
        queue.onResponse(
                PendingWrite.of(write, queue, fixture.loop.elapsedMs()),
                new PartitionProduceResponse().setErrorCode(ofSource.code()));
        return errorOf(write);
    }

    @Test
    void aWriteThatDoesNotFitIsRefusedUnlessItGoesToTheLocalLog() {
        assertThat(errorOf(add(0, false))).isEqualTo(ClientWrite.NOT_SENT);
        fixture.topics.put("t", new LocalTopic("t", TOPIC_ID, 1, MIRRORED, TOPIC_ID, 1, 0, 0));
        assertThat(fixture.result(add(0, false).result())).isEmpty();
    }

    @Test
    void aBatchThatArrivesBeforeItsPredecessorIsRefused() {
        assertThat(errorOf(add(1, true))).isEqualTo(ClientWrite.NOT_SENT);
        assertThat(add(0, true).result()).isNotDone();
        assertThat(add(1, true).result()).isNotDone();
    }

    @Test
    void aHeldWriteIsNotSentAndIsRefusedAtItsDeadline() {
        assertThat(queue.take(null)).isNull();
        ClientWrite write = add(0, true);
        assertThat(queue.take(null)).isNull();
        fixture.loop.run(4_999);
        assertThat(queue.take(null)).isNull();
        queue.advance();
        assertThat(write.result()).isNotDone();
        fixture.loop.run(1);
        queue.advance();
        assertThat(errorOf(write)).isEqualTo(ClientWrite.NOT_SENT);
    }

    @ParameterizedTest
    @CsvSource({
        "DUPLICATE_SEQUENCE_NUMBER, REQUEST_TIMED_OUT",
        "NOT_LEADER_OR_FOLLOWER, REQUEST_TIMED_OUT",
        "CORRUPT_MESSAGE, CORRUPT_MESSAGE",
        "UNKNOWN_PRODUCER_ID, UNKNOWN_PRODUCER_ID",
        "INVALID_RECORD, INVALID_RECORD"
    })
    void onlyADefiniteRejectionReachesTheClientAndEveryErrorFailsTheSuccessors(Errors ofSource, Errors expected) {
        ClientWrite successor = add(0, true);
        assertThat(relayed(ofSource)).isEqualTo(expected);
        assertThat(errorOf(successor)).isEqualTo(ClientWrite.NOT_SENT);
    }

    @Test
    void aRejectedSequenceIsRetriedUntilTheMirrorMustHaveCopiedAnEarlierBatch() {
        assertThat(relayed(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER)).isEqualTo(ClientWrite.UNKNOWN_OUTCOME);
        fixture.loop.run(ForwardStatus.LAG_MS_MAX - 1);
        assertThat(relayed(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER)).isEqualTo(ClientWrite.UNKNOWN_OUTCOME);
        fixture.loop.run(1);
        assertThat(relayed(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVerdictOnARetryHoldsOnlyForOneStoredBatchAndForAWriteWithoutAResponse(boolean responded) {
        fixture.local.put(
                "lastBatch",
                any -> completedFuture(
                        Optional.of(TemporaryLog.batch(0, 0).baseOffset(4).build())));
        RetryCheck retries = new RetryCheck(fixture.mirror, PARTITION, () -> {});
        PendingWrite write = PendingWrite.of(write(0, true), queue, 0);
        assertThat(retries.judge(write, COPY)).isNull();
        if (responded) {
            write.client().refuse(ClientWrite.NOT_SENT, "it has timed out");
        }
        fixture.loop.run(0);
        assertThat(retries.judge(write, COPY)).isEqualTo(responded ? null : Verdict.SAME);
        assertThat(retries.judge(write, new ProducerEntry.Batch(0, 9, 0, 1))).isNull();
    }
}
