package io.kagami.broker.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.transaction.core.TxnShard.Init;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullAndEmptySource;

class TxnShardTest {
    private static final TopicPartition HERE = new TopicPartition("t", 1);
    private static final short OLDER = 0;
    private static final short BUMPS = 2;
    private static final int TIMEOUT_MS = 60_000;

    private boolean room = true;
    private final TxnShard shard = new TxnShard(TxnLimits.DEFAULT, (bytes, existing) -> room);
    private long nowMs = 1_000_000;
    private long nextId = 7;

    private TxnAnswer apply(TxnOutcome outcome) {
        shard.onWritten(outcome, 0);
        return outcome.replies().isEmpty()
                ? null
                : (TxnAnswer) outcome.replies().get(0).body();
    }

    private TxnAnswer init(long producerId, int epoch) {
        Init ask = new Init("id", TIMEOUT_MS, producerId, (short) epoch);
        TxnAnswer answer = apply(shard.onInit(1, ask, -1, nowMs));
        return answer.needsId() ? apply(shard.onInit(1, ask, nextId++, nowMs)) : answer;
    }

    private TxnAnswer add(TxnAnswer who, short version) {
        return apply(shard.onAdd(1, producer(who), Set.of(HERE), version, nowMs));
    }

    private static Producer producer(TxnAnswer who) {
        return new Producer("id", who.producerId(), who.epoch());
    }

    private TxnAnswer end(TxnAnswer who, boolean commit, short version) {
        TxnAnswer answer = apply(shard.onEnd(1, producer(who), commit, version, -1, nowMs));
        return answer.needsId() ? apply(shard.onEnd(1, producer(who), commit, version, nextId++, nowMs)) : answer;
    }

    private void markersWritten() {
        assertThat(shard.get("id").phase().ending()).isTrue();
        assertThat(apply(shard.onEnded(1, shard.get("id"), nowMs)).ok()).isTrue();
    }

    @Test
    void theOlderProtocolNamesPartitionsFirstAndKeepsTheEpoch() {
        TxnAnswer who = init(-1, -1);
        assertThat(who).isEqualTo(TxnAnswer.goOn(7, (short) 0));
        assertThat(end(who, true, OLDER).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(shard.verify(producer(who), HERE)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
        assertThat(add(who, OLDER).ok()).isTrue();
        assertThat(shard.verify(producer(who), HERE)).isEqualTo(Errors.NONE);
        assertThat(end(who, true, OLDER)).isEqualTo(who);
        assertThat(end(who, true, OLDER).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(who, false, OLDER).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(add(who, OLDER).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        markersWritten();
        assertThat(end(who, true, OLDER)).as("its answer got lost").isEqualTo(who);
        assertThat(end(who, false, OLDER).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(shard.get("id").phase()).isEqualTo(TxnPhase.COMPLETE_COMMIT);
        assertThat(add(who, OLDER).ok()).isTrue();
    }

    @Test
    void withTheNewerProtocolEveryEndRaisesTheEpochSoThatARepeatedOneIsNoOther() {
        TxnAnswer first = init(-1, -1);
        add(first, BUMPS);
        TxnAnswer second = end(first, true, BUMPS);
        assertThat(second).isEqualTo(TxnAnswer.goOn(7, (short) 1));
        assertThat(end(first, true, BUMPS).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(second, false, BUMPS).error())
                .as("an early abort of the next transaction must not fence the producer")
                .isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        markersWritten();
        assertThat(end(first, true, BUMPS)).as("its answer got lost").isEqualTo(second);
        assertThat(end(first, false, BUMPS).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(end(first, true, OLDER).error())
                .as("who speaks the older protocol never repeats with the epoch before")
                .isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(add(first, BUMPS).error()).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(end(second, true, BUMPS).error()).as("nothing to commit").isEqualTo(Errors.INVALID_TXN_STATE);
        TxnAnswer third = end(second, false, BUMPS);
        assertThat(third).as("nothing to abort, which is no mistake").isEqualTo(TxnAnswer.goOn(7, (short) 2));
        markersWritten();
        assertThat(end(second, false, BUMPS)).isEqualTo(third);
    }

    @Test
    void whenTheEpochsAreUsedUpTheProducerGoesOnWithAnotherId() {
        init(-1, -1);
        shard.replay(TxnRecord.of(shard.get("id").begun(7, Txn.EPOCH_END, Txn.NO_EPOCH, TIMEOUT_MS, nowMs)));
        TxnAnswer who = TxnAnswer.goOn(7, Txn.EPOCH_END);
        add(who, BUMPS);
        TxnAnswer next = end(who, true, BUMPS);
        assertThat(next).isEqualTo(TxnAnswer.goOn(8, (short) 0));
        assertThat(shard.get("id").epoch()).as("of the markers").isEqualTo(Short.MAX_VALUE);
        assertThat(shard.get("id").producerId()).as("of the markers").isEqualTo(7);
        markersWritten();
        assertThat(end(who, true, BUMPS)).as("its answer got lost").isEqualTo(next);
        assertThat(add(next, BUMPS).ok()).isTrue();
    }

    @Test
    void whoeverComesNextFencesTheOneBeforeAndHisTransactionIsAborted() {
        TxnAnswer first = init(-1, -1);
        add(first, OLDER);
        assertThat(init(-1, -1).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(shard.get("id").phase()).isEqualTo(TxnPhase.PREPARE_ABORT);
        assertThat(shard.get("id").epoch()).isEqualTo((short) 1);
        assertThat(end(first, true, OLDER).error()).isEqualTo(Errors.PRODUCER_FENCED);
        markersWritten();
        TxnAnswer second = init(-1, -1);
        assertThat(second).isEqualTo(TxnAnswer.goOn(7, (short) 2));
        assertThat(init(first.producerId(), first.epoch()).error()).isEqualTo(Errors.PRODUCER_FENCED);
        TxnAnswer again = init(second.producerId(), second.epoch());
        assertThat(again).isEqualTo(TxnAnswer.goOn(7, (short) 3));
        assertThat(init(second.producerId(), second.epoch()))
                .as("its answer got lost")
                .isEqualTo(again);
    }

    @Test
    void aTransactionThatTakesTooLongIsAbortedAndItsProducerIsOver() {
        TxnAnswer who = init(-1, -1);
        assertThat(shard.nextTimerMs()).isEmpty();
        add(who, OLDER);
        assertThat(shard.nextTimerMs()).hasValue(nowMs + TIMEOUT_MS);
        nowMs += TIMEOUT_MS - 1;
        assertThat(shard.onTimer(nowMs).records()).isEmpty();
        nowMs++;
        TxnOutcome abort = shard.onTimer(nowMs);
        shard.onRefused(abort, Errors.KAFKA_STORAGE_ERROR, nowMs);
        assertThat(shard.nextTimerMs().orElseThrow()).as("not in a loop").isGreaterThan(nowMs);
        apply(abort);
        markersWritten();
        assertThat(shard.get("id").phase()).isEqualTo(TxnPhase.COMPLETE_ABORT);
        assertThat(shard.nextTimerMs()).isEmpty();
        assertThat(end(who, true, OLDER).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void m44_aTransactionHasAsMuchTimeWhenTheClockIsSet() {
        for (long jump : new long[] {3_600_000, -3_600_000}) {
            TxnAnswer who = init(-1, -1);
            add(who, OLDER);
            nowMs += TIMEOUT_MS / 2 + jump;
            shard.onClockSet(jump);
            apply(shard.onAdd(1, producer(who), Set.of(new TopicPartition("another", 0)), OLDER, nowMs));
            assertThat(shard.nextTimerMs()).hasValue(nowMs + TIMEOUT_MS - TIMEOUT_MS / 2);
            end(who, true, OLDER);
            assertThat(shard.nextTimerMs()).isEmpty();
            markersWritten();
        }
    }

    @Test
    void whatIsAskedWrongly() {
        assertThat(apply(shard.onInit(1, new Init("", TIMEOUT_MS, -1, (short) -1), 1, nowMs))
                        .error())
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(apply(shard.onInit(1, new Init("id", 0, -1, (short) -1), 1, nowMs))
                        .error())
                .isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
        assertThat(apply(shard.onInit(1, new Init("id", TIMEOUT_MS, 3, (short) -1), 1, nowMs))
                        .error())
                .isEqualTo(Errors.INVALID_REQUEST);
        TxnAnswer unknown = TxnAnswer.goOn(99, (short) 0);
        assertThat(add(unknown, OLDER).error()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(end(unknown, true, OLDER).error()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        init(-1, -1);
        assertThat(add(unknown, OLDER).error()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void idsThatNobodyUsesAreForgotten() {
        TxnAnswer who = init(-1, -1);
        add(who, OLDER);
        nowMs += TxnLimits.DEFAULT.expirationMs();
        assertThat(shard.onExpiry(10, nowMs).records())
                .as("it has a transaction")
                .isEmpty();
        end(who, true, OLDER);
        markersWritten();
        assertThat(shard.onExpiry(10, nowMs).records()).isEmpty();
        nowMs += TxnLimits.DEFAULT.expirationMs();
        apply(shard.onExpiry(10, nowMs));
        assertThat(shard.get("id")).isNull();
    }

    @Test
    void withoutRoomOnlyNewIdsAndLargeTransactionsAreRefused() {
        TxnAnswer who = init(-1, -1);
        long idle = shard.bytes();
        room = false;
        Init other = new Init("other", TIMEOUT_MS, -1, (short) -1);
        assertThat(apply(shard.onInit(1, other, 99, nowMs)).error()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(add(who, OLDER).ok()).isTrue();
        Set<TopicPartition> many = IntStream.range(0, 100)
                .mapToObj(number -> new TopicPartition("t", number))
                .collect(Collectors.toSet());
        assertThat(apply(shard.onAdd(1, producer(who), many, OLDER, nowMs)).error())
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(shard.get("id").partitions()).containsExactly(HERE);
        room = true;
        assertThat(apply(shard.onAdd(1, producer(who), many, OLDER, nowMs)).ok())
                .isTrue();
        assertThat(shard.bytes()).isGreaterThan(idle);

        TxnShard loaded = new TxnShard(TxnLimits.DEFAULT, (bytes, existing) -> false);
        shard.all().forEach(txn -> loaded.replay(TxnRecord.of(txn)));
        assertThat(loaded.bytes()).isEqualTo(shard.bytes());

        room = false;
        assertThat(end(who, true, OLDER).ok()).isTrue();
        markersWritten();
        assertThat(init(-1, -1).ok()).isTrue();
        assertThat(shard.bytes()).isEqualTo(idle);
        apply(shard.onExpiry(10, nowMs + TxnLimits.DEFAULT.expirationMs()));
        assertThat(shard.bytes()).isZero();
    }

    private void useUpEpochs() {
        init(-1, -1);
        shard.replay(
                TxnRecord.of(shard.get("id").begun(7, Txn.EPOCH_END, (short) (Txn.EPOCH_END - 1), TIMEOUT_MS, nowMs)));
    }

    @Test
    void aProducerThatAsksForAnEpochAfterTheLastGetsAnotherIdAndMayAskAgain() {
        useUpEpochs();
        assertThat(init(7, Txn.EPOCH_END - 1))
                .as("it repeats its previous request")
                .isEqualTo(TxnAnswer.goOn(7, Txn.EPOCH_END));
        TxnAnswer next = init(7, Txn.EPOCH_END);
        assertThat(next).isEqualTo(TxnAnswer.goOn(8, (short) 0));
        assertThat(shard.get("id").lastEpoch()).isEqualTo(Txn.EPOCH_END);
        assertThat(init(7, Txn.EPOCH_END)).isEqualTo(next);
        assertThat(init(7, Txn.EPOCH_END - 1).error()).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(init(6, Txn.EPOCH_END).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    /** The producer ID 8 has replaced 7. The last epoch of a producer is 32766, and a timeout raises that once more. */
    @ParameterizedTest
    @CsvSource({
        // The epoch of 8 and the one before it, who asks, and what it gets. A fenced producer gets nothing.
        "5,     4,     -1, -1,    8, 6",
        "5,     4,     8,  5,     8, 6",
        "5,     4,     8,  4,     8, 5",
        "5,     4,     8,  3,      ,",
        "5,     4,     8,  0,      ,",
        "5,     4,     8,  6,      ,",
        "5,     -1,    8,  4,      ,",
        "5,     4,     6,  5,      ,",
        "5,     4,     6,  4,      ,",
        "0,     32766, 7,  32766, 8, 0",
        "0,     32767, 7,  32766, 8, 0",
        "0,     32766, 7,  32765,  ,",
        "0,     -1,    7,  32766,  ,",
        "1,     0,     7,  32766,  ,",
        "32766, 32765, 7,  32766,  ,",
        "32767, 32766, 7,  32766,  ,",
        "32765, 32764, 8,  32765, 8, 32766",
        "32766, 32765, 8,  32766, 9, 0",
        "32766, 32765, 8,  32765, 8, 32766",
        "32766, 32765, 8,  32764,  ,",
        "32767, 32766, 8,  32766, 9, 0",
        "32767, 32766, 8,  32765,  ,"
    })
    void onlyANewProducerOrTheLatestOneGetsAnEpoch(
            short epoch, short lastEpoch, long askingId, short askingEpoch, Long givenId, Short givenEpoch) {
        init(-1, -1);
        shard.replay(TxnRecord.of(shard.get("id").begun(nextId++, epoch, lastEpoch, TIMEOUT_MS, nowMs)));
        Txn before = shard.get("id");

        TxnAnswer answer = init(askingId, askingEpoch);

        if (givenId == null) {
            assertThat(answer).isEqualTo(TxnAnswer.refused(Errors.PRODUCER_FENCED));
            assertThat(shard.get("id")).isEqualTo(before);
        } else {
            assertThat(answer).isEqualTo(TxnAnswer.goOn(givenId, givenEpoch));
            if (askingId >= 0) {
                assertThat(init(askingId, askingEpoch))
                        .as("its answer got lost")
                        .isEqualTo(answer);
            }
        }
    }

    @Test
    void aNewProducerAfterTheLastEpochGetsAnotherId() {
        useUpEpochs();
        assertThat(init(-1, -1)).isEqualTo(TxnAnswer.goOn(8, (short) 0));
        assertThat(shard.get("id").lastEpoch()).isEqualTo(Txn.NO_EPOCH);
        assertThat(init(7, Txn.EPOCH_END).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void thePreviousProducerIdRepeatsOnlyTheEndThatRotatedIt() {
        useUpEpochs();
        TxnAnswer old = TxnAnswer.goOn(7, Txn.EPOCH_END);
        TxnAnswer next = end(old, false, BUMPS);
        markersWritten();
        assertThat(end(old, false, BUMPS)).isEqualTo(next);
        assertThat(end(TxnAnswer.goOn(7, (short) 0), false, BUMPS).error())
                .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(end(next, false, BUMPS)).isEqualTo(TxnAnswer.goOn(8, (short) 1));
        markersWritten();
        assertThat(end(old, false, BUMPS).error()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void aProducerWithAnIdFromAnotherClusterStartsAnUnknownTransactionalId() {
        assertThat(init(99, 5)).isEqualTo(TxnAnswer.goOn(7, (short) 0));
        assertThat(init(99, 0).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void anOlderEpochEndsNoTransactionOfTheNewerProtocol() {
        TxnAnswer first = init(-1, -1);
        assertThat(end(first, true, BUMPS).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        TxnAnswer second = end(first, false, BUMPS);
        assertThat(init(-1, -1).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(first, false, BUMPS).error()).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
        assertThat(end(first, true, BUMPS).error()).isEqualTo(Errors.INVALID_TXN_STATE);
        markersWritten();
        assertThat(add(second, BUMPS).ok()).isTrue();
        assertThat(end(first, false, BUMPS).error()).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(end(second, true, BUMPS).ok()).isTrue();
        markersWritten();
        assertThat(end(first, true, BUMPS).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void onlyTheAddedPartitionsOfTheCurrentEpochAreVerifiedAndARepeatWritesNothing() {
        TxnAnswer who = init(-1, -1);
        add(who, OLDER);
        TxnOutcome repeated = shard.onAdd(1, producer(who), Set.of(HERE), OLDER, nowMs);
        assertThat(repeated.records()).isEmpty();
        assertThat(apply(repeated)).isEqualTo(who);
        assertThat(shard.verify(producer(who), new TopicPartition("t", 2))).isEqualTo(Errors.TRANSACTION_ABORTABLE);
        assertThat(shard.verify(new Producer("id", 7, (short) 1), HERE)).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @ParameterizedTest
    @NullAndEmptySource
    void aRequestWithoutATransactionalIdIsInvalid(String id) {
        Producer who = new Producer(id, 7, (short) 0);
        assertThat(apply(shard.onAdd(1, who, Set.of(HERE), OLDER, nowMs)).error())
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(apply(shard.onEnd(1, who, true, OLDER, -1, nowMs)).error()).isEqualTo(Errors.INVALID_REQUEST);
    }

    @ParameterizedTest
    @CsvSource({"32767, 900000, NONE", "32768, 1, INVALID_REQUEST", "1, 900001, INVALID_TRANSACTION_TIMEOUT"})
    void theIdAndTheTimeoutHaveUpperLimits(int length, int timeoutMs, Errors expected) {
        assertThat(apply(shard.onInit(1, new Init("x".repeat(length), timeoutMs, -1, (short) -1), 7, nowMs))
                        .error())
                .isEqualTo(expected);
    }

    @Test
    void aFullShardRefusesOnlyNewIds() {
        init(-1, -1);
        TxnShard full = new TxnShard(new TxnLimits(TIMEOUT_MS, 1, 1), (bytes, existing) -> true);
        full.replay(TxnRecord.of(shard.get("id")));
        assertThat(full.onInit(1, new Init("id", TIMEOUT_MS, -1, (short) -1), 8, nowMs)
                        .records())
                .hasSize(1);
        assertThat(apply(full.onInit(1, new Init("other", TIMEOUT_MS, -1, (short) -1), 8, nowMs))
                        .error())
                .isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
    }

    @ParameterizedTest
    @CsvSource({
        "NOT_LEADER_OR_FOLLOWER, NOT_COORDINATOR",
        "NOT_ENOUGH_REPLICAS, COORDINATOR_NOT_AVAILABLE",
        "MESSAGE_TOO_LARGE, UNKNOWN_SERVER_ERROR"
    })
    void aWriteThatFailsIsNotAcknowledged(Errors cause, Errors expected) {
        TxnOutcome write = shard.onInit(1, new Init("id", TIMEOUT_MS, -1, (short) -1), 7, nowMs);
        assertThat(apply(shard.onRefused(write, cause, nowMs)).error()).isEqualTo(expected);
        assertThat(shard.get("id")).isNull();
    }

    @Test
    void aLoadedTransactionEndsByItsOwnStartAndWithinItsTimeout() {
        assertThat(shard.onTimer(nowMs).records()).isEmpty();
        TxnAnswer who = init(-1, -1);
        Txn idle = shard.get("id");
        add(who, OLDER);
        // Compaction has removed the end of the first transaction.
        shard.replay(TxnRecord.of(idle.with(Set.of(HERE), OLDER, nowMs + 500)));
        shard.onLoaded(nowMs + 600);
        assertThat(shard.nextTimerMs()).hasValue(nowMs + 500 + TIMEOUT_MS);
        shard.onLoaded(nowMs - 9_000);
        assertThat(shard.nextTimerMs()).hasValue(nowMs - 9_000 + TIMEOUT_MS);
    }

    @Test
    void theMarkersOfAnotherTransactionCompleteNothing() {
        TxnAnswer who = init(-1, -1);
        add(who, OLDER);
        end(who, true, OLDER);
        Txn ending = shard.get("id");
        List<Txn> others = List.of(
                Txn.made("unknown", 7, TIMEOUT_MS, nowMs).ending(true, (short) 0, -1, OLDER, nowMs),
                Txn.made("id", 8, TIMEOUT_MS, nowMs).ending(true, (short) 0, -1, OLDER, nowMs),
                ending.ending(false, (short) 0, -1, OLDER, nowMs),
                ending.ending(true, (short) 1, -1, OLDER, nowMs));
        assertThat(others)
                .map(other -> apply(shard.onEnded(1, other, nowMs)).error())
                .containsOnly(Errors.INVALID_TXN_STATE);
        assertThat(shard.get("id")).isEqualTo(ending);
    }

    @Test
    void anExpiryIsBoundedAndSparesAPreparedTransaction() {
        TxnAnswer who = init(-1, -1);
        end(who, false, BUMPS);
        List.of("a", "b").forEach(id -> shard.replay(TxnRecord.of(Txn.made(id, id.hashCode(), TIMEOUT_MS, nowMs))));
        nowMs += TxnLimits.DEFAULT.expirationMs();
        assertThat(shard.onExpiry(1, nowMs).records()).hasSize(1);
        assertThat(shard.onExpiry(9, nowMs).records()).map(TxnRecord::id).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void aProducerIsToldThatItIsOverOnlyAfterACommitHasShownThatTheCoordinatorStillLeads() {
        TxnAnswer who = init(-1, -1);
        List<TxnOutcome> refusals = List.of(
                shard.onAdd(1, new Producer("id", 8, (short) 0), Set.of(HERE), OLDER, nowMs),
                shard.onAdd(1, new Producer("id", 7, (short) 1), Set.of(HERE), OLDER, nowMs),
                shard.onEnd(1, producer(who), true, OLDER, -1, nowMs),
                shard.onVerify(1, producer(who), HERE));

        assertThat(refusals)
                .allMatch(refusal ->
                        refusal.records().size() == 1 && !apply(refusal).ok());
        add(who, OLDER);
        assertThat(shard.onVerify(1, producer(who), HERE).records()).isEmpty();
    }

    /** Clusters of early releases have given it out. */
    @Test
    void theProducerIdZeroIsFencedLikeAnyOther() {
        assertThat(apply(shard.onInit(1, new Init("id", TIMEOUT_MS, -1, (short) -1), 0, nowMs)))
                .isEqualTo(TxnAnswer.goOn(0, (short) 0));
        assertThat(init(-1, -1)).isEqualTo(TxnAnswer.goOn(0, (short) 1));
        assertThat(init(0, 0).error()).isEqualTo(Errors.PRODUCER_FENCED);

        shard.replay(TxnRecord.of(shard.get("id").begun(7, (short) 1, Txn.NO_EPOCH, TIMEOUT_MS, nowMs)));
        assertThat(init(0, 1).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }

    @Test
    void aFencedProducerDoesNotTakeTheAbortOfItsTransactionForItsOwn() {
        TxnAnswer first = init(-1, -1);
        add(first, OLDER);
        init(-1, -1);
        markersWritten();

        assertThat(end(first, false, BUMPS).error()).isEqualTo(Errors.PRODUCER_FENCED);
    }
}
