package io.kagami.broker.server.coordinators;

import static io.kagami.broker.server.coordinators.ReplicatedWorld.eventually;
import static io.kagami.broker.server.coordinators.ReplicatedWorld.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.server.coordinators.ReplicatedWorld.Replica;
import io.kagami.broker.server.coordinators.ReplicatedWorld.Sent;
import io.kagami.broker.transaction.Marker;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.api.TransactionalAppends;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A transaction whose coordinator and partitions are on different brokers. */
class CrossNodeTransactionsTest {
    private static final String ID = "x";
    private static final long PRODUCER = ProducerIdRange.of(null).first();
    private static final int PRODUCE_VERIFIES = 11;
    private static final int PRODUCE_ADDS = 12;

    private ReplicatedWorld world;

    @BeforeEach
    void start(@TempDir Path directory) {
        world = new ReplicatedWorld(directory);
    }

    @AfterEach
    void stop() {
        world.close();
    }

    private void begin(String... topics) {
        InitProducerIdRequestData init =
                new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(60_000);
        assertThat(get(world.send(InitProducerIdResponseData.class, init, 4)).producerId())
                .isEqualTo(PRODUCER);
        AddPartitionsToTxnTransaction transaction =
                new AddPartitionsToTxnTransaction().setTransactionalId(ID).setProducerId(PRODUCER);
        for (String topic : topics) {
            transaction
                    .topics()
                    .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
        }
        AddPartitionsToTxnRequestData add = new AddPartitionsToTxnRequestData();
        add.transactions().add(transaction);
        get(world.send(AddPartitionsToTxnResponseData.class, add, 5));
        assertThat(state()).isEqualTo(TxnPhase.ONGOING);
    }

    private CompletableFuture<EndTxnResponseData> commit() {
        EndTxnRequestData end = new EndTxnRequestData()
                .setTransactionalId(ID)
                .setProducerId(PRODUCER)
                .setCommitted(true);
        return world.send(EndTxnResponseData.class, end, 5);
    }

    /** The transaction's phase, or the coordinator's error. */
    private Object state() {
        world.settle();
        return get(world.transactions()
                .find(ID)
                .<Object>handle((txn, failure) ->
                        failure == null ? txn.orElseThrow().phase() : ShardUnavailable.errorOf(failure)));
    }

    private static WritableTxnMarker markerOf(Sent sent) {
        return ((WriteTxnMarkersRequestData) sent.request()).markers().get(0);
    }

    private static void respondToMarker(Sent sent, Errors error) {
        WritableTxnMarkerResult result = new WritableTxnMarkerResult().setProducerId(PRODUCER);
        markerOf(sent)
                .topics()
                .forEach(topic -> result.topics()
                        .add(new WritableTxnMarkerTopicResult()
                                .setName(topic.name())
                                .setPartitions(
                                        List.of(new WritableTxnMarkerPartitionResult().setErrorCode(error.code())))));
        sent.response().complete(new WriteTxnMarkersResponseData().setMarkers(List.of(result)));
    }

    private static List<AddPartitionsToTxnTransaction> additionsOf(Sent sent) {
        return List.copyOf(((AddPartitionsToTxnRequestData) sent.request()).transactions());
    }

    private static void respondToAddition(Sent sent, Errors error) {
        AddPartitionsToTxnResponseData response = new AddPartitionsToTxnResponseData();
        for (AddPartitionsToTxnTransaction transaction : additionsOf(sent)) {
            AddPartitionsToTxnResult result =
                    new AddPartitionsToTxnResult().setTransactionalId(transaction.transactionalId());
            for (AddPartitionsToTxnTopic topic : transaction.topics()) {
                AddPartitionsToTxnTopicResult row = new AddPartitionsToTxnTopicResult().setName(topic.name());
                row.resultsByPartition()
                        .add(new AddPartitionsToTxnPartitionResult().setPartitionErrorCode(error.code()));
                result.topicResults().add(row);
            }
            response.resultsByTransaction().add(result);
        }
        sent.response().complete(response);
    }

    private CompletableFuture<Errors> produce(Replica to, int version) {
        return produce(to, version, ID, PRODUCER);
    }

    private CompletableFuture<Errors> produce(Replica to, int version, String id, long producerId) {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .producer(producerId, (short) 0, 0)
                .transactional()
                .append(1, null, new byte[1])
                .build();
        return new TransactionalAppends(world.transactions()::within)
                .append(to.partition(), batch, id, (short) version)
                .handle((appended, failure) -> failure == null ? Errors.NONE : ShardUnavailable.errorOf(failure))
                .toCompletableFuture();
    }

    /** A marker of the original protocol, which does not fence the producer's late writes. */
    private CompletableFuture<Errors> abort(String topic, int coordinatorEpoch) {
        Marker marker = new Marker(PRODUCER, (short) 0, false, coordinatorEpoch, (short) 0);
        CompletableFuture<Errors> written =
                world.transactions().mark(marker, new TopicPartition(topic, 0)).toCompletableFuture();
        world.settle();
        return written;
    }

    private CompletableFuture<Errors> commitOffset() {
        TxnOffsetCommitRequestData request = new TxnOffsetCommitRequestData()
                .setTransactionalId(ID)
                .setGroupId("g")
                .setProducerId(PRODUCER)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName("t")
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition()))));
        return world.send(TxnOffsetCommitResponseData.class, request, 4)
                .thenApply(response -> Errors.forCode(
                        response.topics().get(0).partitions().get(0).errorCode()));
    }

    @Test
    void markersFollowTheCommittedDecisionInOneRequestPerBroker() {
        Replica log = world.createTopic(TxnTopic.NAME, 1, 2);
        world.createTopic("a", 2);
        world.createTopic("b", 2);
        Replica local = world.createTopic("c", 1, 2);
        begin("a", "b", "c");
        log.holdCommits();
        local.holdCommits();

        CompletableFuture<EndTxnResponseData> ended = commit();
        assertThat(ended).isNotDone();
        assertThat(world.sent).isEmpty();
        assertThat(local.endOffset()).isZero();

        log.commit();
        Sent sent = world.nextSent();
        assertThat(markerOf(sent).topics()).hasSize(2);
        assertThat(markerOf(sent).transactionVersion()).isEqualTo((byte) 2);
        respondToMarker(sent, Errors.NONE);
        assertThat(state()).isEqualTo(TxnPhase.PREPARE_COMMIT);
        local.commit();
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
        assertThat(get(ended).errorCode()).isZero();
    }

    @Test
    void aMarkerIsRetriedAtTheNextLeader() {
        world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2, 3);
        begin("t");
        commit();

        world.nextSent().response().completeExceptionally(new IOException("connection reset"));
        Sent second = world.nextSent();
        world.fence(2);
        respondToMarker(second, Errors.NOT_LEADER_OR_FOLLOWER);
        Sent third = world.nextSent();
        respondToMarker(third, Errors.NONE);

        assertThat(List.of(second.broker(), third.broker())).containsExactly(2, 3);
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    @Test
    void aMarkerIsDroppedOnlyIfCurrentMetadataLacksItsPartition() {
        world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2);
        begin("t");
        commit();

        respondToMarker(world.nextSent(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        world.passBarrier();
        Sent retry = world.nextSent();
        world.deleteTopic("t");
        respondToMarker(retry, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(state()).isEqualTo(TxnPhase.PREPARE_COMMIT);

        world.passBarrier();
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    @Test
    void aFencedCoordinatorResignsAndTheNextOneResumesWithoutARequest() {
        Replica log = world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2);
        begin("t");
        commit();
        long decided = log.endOffset();

        Sent first = world.nextSent();
        respondToMarker(first, Errors.TRANSACTION_COORDINATOR_FENCED);
        assertThat(state()).isEqualTo(Errors.NOT_COORDINATOR);
        world.fence(1);
        world.passBarrier();
        assertThat(log.endOffset()).isEqualTo(decided);

        world.reelect();
        Sent second = world.nextSent();
        assertThat(markerOf(second).coordinatorEpoch())
                .isGreaterThan(markerOf(first).coordinatorEpoch());
        respondToMarker(second, Errors.NONE);
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    @Test
    void aMarkerIsAcknowledgedOnlyByTheLeaderAndAfterItsCommit() {
        Replica offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        world.createTopic("followed", 2, 1);
        offsets.holdCommits();

        CompletableFuture<Errors> marker = abort(OffsetsTopic.NAME, 0);
        assertThat(marker).isNotDone();
        world.fence(1);

        assertThat(get(marker)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(get(abort("followed", 0))).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void theFirstBatchIsAppendedWhenTheRemoteCoordinatorHasAddedItsPartition() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);

        CompletableFuture<Errors> unreachable = produce(topic, PRODUCE_ADDS);
        world.nextSent().response().completeExceptionally(new IOException("connection refused"));
        assertThat(get(unreachable)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(topic.endOffset()).isZero();

        CompletableFuture<Errors> retried = produce(topic, PRODUCE_ADDS);
        Sent sent = world.nextSent();
        assertThat(additionsOf(sent).get(0).verifyOnly()).isFalse();
        respondToAddition(sent, Errors.NONE);
        assertThat(get(retried)).isEqualTo(Errors.NONE);
        assertThat(topic.endOffset()).isEqualTo(1);
    }

    @Test
    void verificationsThatWaitForOneBrokerShareARequest() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        List<CompletableFuture<Errors>> produced = IntStream.range(0, 20)
                .mapToObj(producer -> produce(topic, PRODUCE_ADDS, "id" + producer, producer))
                .toList();
        world.settle();

        int requests = 0;
        for (; !world.sent.isEmpty(); requests++) {
            respondToAddition(world.nextSent(), Errors.NONE);
        }

        assertThat(requests).isEqualTo(5);
        assertThat(produced).allMatch(each -> get(each) == Errors.NONE);
    }

    @Test
    void aMarkerVoidsAVerificationInProgress() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        CompletableFuture<Errors> late = produce(topic, PRODUCE_VERIFIES);
        Sent verification = world.nextSent();

        assertThat(get(abort("t", 0))).isEqualTo(Errors.NONE);
        respondToAddition(verification, Errors.NONE);

        assertThat(get(late)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(topic.endOffset()).as("only the marker").isEqualTo(1);
    }

    @Test
    void aLeaderChangeVoidsAVerificationInProgress() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        CompletableFuture<Errors> late = produce(topic, PRODUCE_VERIFIES);
        Sent verification = world.nextSent();

        world.fence(1);
        world.reelect();
        respondToAddition(verification, Errors.NONE);

        assertThat(get(late)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(topic.endOffset()).isZero();
    }

    @Test
    void aDeposedCoordinatorIsNotAskedAfterItsSuccessorsMarker() {
        world.createTopic(TxnTopic.NAME, 2, 3);
        Replica topic = world.createTopic("t", 1);
        get(abort("t", 1));

        CompletableFuture<Errors> late = produce(topic, PRODUCE_VERIFIES);
        eventually(world.barriers::size, waiting -> waiting == 1);
        world.fence(2);
        world.passBarrier();
        Sent verification = world.nextSent();
        respondToAddition(verification, Errors.TRANSACTION_ABORTABLE);

        assertThat(verification.broker()).isEqualTo(3);
        assertThat(get(late)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
    }

    @Test
    void transactionalOffsetCommitsAreGuardedToo() {
        world.createTopic(TxnTopic.NAME, 2);
        world.createTopic("t", 3);
        Replica offsets = world.createTopic(OffsetsTopic.NAME, 1, 2);
        CompletableFuture<Errors> late = commitOffset();
        Sent verification = world.nextSent();
        get(abort(OffsetsTopic.NAME, 0));
        respondToAddition(verification, Errors.NONE);
        assertThat(get(late)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(offsets.endOffset()).as("only the marker").isEqualTo(1);

        CompletableFuture<Errors> next = commitOffset();
        respondToAddition(world.nextSent(), Errors.NONE);
        assertThat(get(next)).isEqualTo(Errors.NONE);

        world.fence(1);
        assertThat(get(commitOffset())).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void aMarkerIsNotWrittenBelowTheMinimumIsr() {
        Replica topic = world.createTopic("t", 1, 2);
        topic.underMinIsr = true;

        assertThat(get(abort("t", 0))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(topic.endOffset()).isZero();
    }

    @Test
    void aMarkerWaitsForAPartitionWithoutALeader() {
        world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2);
        begin("t");
        world.fence(2);
        commit();
        assertThat(state()).isEqualTo(TxnPhase.PREPARE_COMMIT);

        world.unfence(2);
        respondToMarker(world.nextSent(), Errors.NONE);
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    @Test
    void aPartitionThatThisBrokerDoesNotKnowIsGivenUpOnlyOnCurrentMetadata() {
        world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2);
        begin("t");
        world.deleteTopic("t");
        commit();
        failBarrier();
        assertThat(state()).isEqualTo(TxnPhase.PREPARE_COMMIT);

        world.passBarrier();
        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    private void failBarrier() {
        eventually(world.barriers::poll, Objects::nonNull).completeExceptionally(new IOException("no quorum"));
    }

    @Test
    void aCoordinatorThatIsFencedButStillLeadsServesAgain() {
        world.createTopic(TxnTopic.NAME, 1);
        world.createTopic("t", 2);
        begin("t");
        commit();
        respondToMarker(world.nextSent(), Errors.TRANSACTION_COORDINATOR_FENCED);
        world.passBarrier();

        assertThat(state()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
    }

    @Test
    void nothingIsAppendedWhileTheCoordinatorIsUnknownOrHasNoLeader() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        world.fence(2);
        assertThat(get(produce(topic, PRODUCE_VERIFIES))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        world.unfence(2);
        get(abort("t", 99));
        CompletableFuture<Errors> late = produce(topic, PRODUCE_VERIFIES);
        failBarrier();

        assertThat(get(late)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(topic.endOffset()).as("only the marker").isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "12, PRODUCER_FENCED, INVALID_PRODUCER_EPOCH",
        "12, CONCURRENT_TRANSACTIONS, CONCURRENT_TRANSACTIONS",
        "11, CONCURRENT_TRANSACTIONS, NOT_ENOUGH_REPLICAS",
        "11, TRANSACTION_ABORTABLE, TRANSACTION_ABORTABLE",
        "10, TRANSACTION_ABORTABLE, INVALID_TXN_STATE",
        "11, OPERATION_NOT_ATTEMPTED, NOT_ENOUGH_REPLICAS"
    })
    void aRefusedProducerAppendsNothingAndGetsACodeThatItKnows(int version, Errors refusal, Errors told) {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        CompletableFuture<Errors> produced = produce(topic, version);
        Sent sent = world.nextSent();
        assertThat(additionsOf(sent).get(0).verifyOnly()).isEqualTo(version < PRODUCE_ADDS);
        respondToAddition(sent, refusal);

        assertThat(get(produced)).isEqualTo(told);
        assertThat(topic.endOffset()).isZero();
    }

    @Test
    void aCoordinatorThatDeniesTheWholeRequestConfirmsNothing() {
        world.createTopic(TxnTopic.NAME, 2);
        Replica topic = world.createTopic("t", 1);
        CompletableFuture<Errors> produced = produce(topic, PRODUCE_VERIFIES);
        world.nextSent()
                .response()
                .complete(
                        new AddPartitionsToTxnResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));

        assertThat(get(produced)).isNotEqualTo(Errors.NONE);
        assertThat(topic.endOffset()).isZero();
    }
}
