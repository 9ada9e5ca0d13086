package io.kagami.broker.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.transaction.core.LostMarkers.End;
import io.kagami.broker.transaction.core.LostMarkers.Open;
import io.kagami.broker.transaction.core.LostMarkers.Verdict;
import io.kagami.broker.transaction.core.TxnShard.Init;
import io.kagami.broker.transaction.core.TxnShard.Producer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log that is read is one that a coordinator wrote; what a partition has open is made up. */
class LostMarkersTest {
    private static final TopicPartition HERE = new TopicPartition("t", 1);
    private static final TopicPartition ELSEWHERE = new TopicPartition("t", 2);
    private static final short OLDER = 0;
    private static final short BUMPS = 2;
    private static final long ID = 7;
    private static final long NOW_MS = 5_000;

    private final TxnShard writer = new TxnShard(TxnLimits.DEFAULT, Allowance.UNLIMITED);
    private final List<TxnRecord> log = new ArrayList<>();

    @BeforeEach
    void aProducerIsLetIn() {
        write(writer.onInit(1, new Init("id", 60_000, -1, (short) -1), ID, 0));
    }

    private void write(TxnOutcome outcome) {
        assertThat(outcome.records()).as("%s", outcome.replies()).isNotEmpty();
        writer.onWritten(outcome, 0);
        log.addAll(outcome.records());
    }

    private Producer now() {
        return new Producer(
                "id", writer.get("id").producerId(), writer.get("id").epoch());
    }

    private void begin(short version, TopicPartition at) {
        write(writer.onAdd(1, now(), Set.of(at), version, 0));
    }

    private void decide(short version, boolean commit) {
        write(writer.onEnd(1, now(), commit, version, -1, 0));
    }

    private void complete() {
        write(writer.onEnded(1, writer.get("id"), 0));
    }

    private void transaction(short version, TopicPartition at, boolean commit) {
        begin(version, at);
        decide(version, commit);
        complete();
    }

    private static Open open(int epoch) {
        return new Open(HERE, ID, (short) epoch, 40);
    }

    private Verdict verdict(Open... open) {
        LostMarkers lost = new LostMarkers(List.of(open));
        TxnShard loaded = new TxnShard(TxnLimits.DEFAULT, Allowance.UNLIMITED);
        for (TxnRecord each : log) {
            loaded.replay(each);
            lost.replay(each);
        }
        return lost.verdict(loaded, NOW_MS);
    }

    private void assertEnded(Open open, boolean commit) {
        Verdict verdict = verdict(open);
        assertThat(verdict.going()).isEmpty();
        assertThat(verdict.forgotten()).isEmpty();
        assertThat(verdict.ended()).isEqualTo(Map.of(open, new End("id", ID, (short) (open.epoch() + 1), commit)));
    }

    private void assertNothingKnown(Open... open) {
        assertThat(verdict(open)).isEqualTo(new Verdict(Map.of(), Set.of(), List.of()));
    }

    @Test
    void theEpochTellsWhichTransactionItWas() {
        transaction(BUMPS, HERE, true);
        transaction(BUMPS, HERE, false);
        transaction(BUMPS, ELSEWHERE, true); // the record that named this partition is lost
        assertEnded(open(0), true);
        assertEnded(open(1), false);
        assertEnded(open(2), true);
        log.subList(0, log.size() - 1).clear(); // compaction leaves the last one
        assertEnded(open(2), true);
        assertNothingKnown(open(1));
        assertNothingKnown(new Open(HERE, ID + 1, (short) 0, 40));
    }

    @Test
    void aTransactionThatHasNotEndedIsLeftAlone() {
        transaction(BUMPS, HERE, true);
        begin(BUMPS, HERE);
        assertThat(verdict(open(1)).going()).containsExactly(open(1));
        assertEnded(open(0), true);
        decide(BUMPS, false);
        assertThat(verdict(open(1))).isEqualTo(new Verdict(Map.of(), Set.of(open(1)), List.of()));
        complete();
        assertEnded(open(1), false);
    }

    @Test
    void aFencedProducersTransactionWasAborted() {
        begin(BUMPS, HERE);
        write(writer.onInit(1, new Init("id", 60_000, -1, (short) -1), -1, 0));
        complete();
        write(writer.onInit(1, new Init("id", 60_000, -1, (short) -1), -1, 0));
        assertEnded(open(0), false);
    }

    @Test
    void anIdThatIsForgottenStillSaysHowItsTransactionsEnded() {
        transaction(BUMPS, HERE, true);
        write(writer.onExpiry(1, TxnLimits.DEFAULT.expirationMs()));
        assertEnded(open(0), true);
    }

    @Test
    void inTheOlderProtocolAnEpochSaysTooLittle() {
        transaction(OLDER, HERE, true);
        assertNothingKnown(open(0));
        begin(OLDER, HERE);
        assertThat(verdict(open(0)).going()).containsExactly(open(0));
        decide(OLDER, true);
        assertThat(verdict(open(0)).going()).containsExactly(open(0));
        complete();
        transaction(BUMPS, HERE, true); // the client learnt the newer one
        assertNothingKnown(open(0));
    }

    private Txn known(Open... open) {
        Verdict verdict = verdict(open);
        assertThat(verdict.ended()).isEmpty();
        assertThat(verdict.going()).containsExactlyInAnyOrder(open);
        assertThat(verdict.forgotten()).hasSize(1);
        return verdict.forgotten().get(0).value();
    }

    @Test
    void aTransactionWhoseBeginWasLostCanStillBeEndedByItsProducer() {
        assertThat(known(open(0)).phase()).as("the first of all").isEqualTo(TxnPhase.ONGOING);
        transaction(BUMPS, HERE, true);
        Txn next = known(open(1));
        assertThat(next.phase()).isEqualTo(TxnPhase.ONGOING);
        assertThat(next.epoch()).isEqualTo((short) 1);
        assertThat(next.startMs()).isEqualTo(NOW_MS);
        assertThat(next.partitions()).containsExactly(HERE);
        begin(BUMPS, ELSEWHERE);
        assertThat(known(open(1)).partitions()).containsExactlyInAnyOrder(HERE, ELSEWHERE);
    }

    @Test
    void theNextTransactionProvesThatAPreparedOneCompleted() {
        begin(BUMPS, ELSEWHERE);
        decide(BUMPS, true);
        Txn next = known(open(1));
        assertThat(next.phase()).isEqualTo(TxnPhase.ONGOING);
        assertThat(next.partitions()).containsExactly(HERE);
        Open prepared = new Open(ELSEWHERE, ID, (short) 0, 3);
        assertThat(verdict(prepared, open(1)).ended()).isEqualTo(Map.of(prepared, new End("id", ID, (short) 1, true)));
    }

    @Test
    void oneOfAnEpochThatTheCoordinatorForgotIsAborted() {
        transaction(BUMPS, ELSEWHERE, true);
        begin(BUMPS, ELSEWHERE);
        Txn aborted = known(open(5), new Open(new TopicPartition("u", 0), ID, (short) 4, 3));
        assertThat(aborted.phase()).isEqualTo(TxnPhase.PREPARE_ABORT);
        assertThat(aborted.epoch()).isEqualTo((short) 6);
        assertThat(aborted.partitions()).containsExactlyInAnyOrder(HERE, ELSEWHERE, new TopicPartition("u", 0));
    }

    @ParameterizedTest
    @CsvSource({"true, 1, 2, false", "false, 1, 2, true", "false, 1, 0, false", "false, 5, 0, true"})
    void anEndIsKnownOnlyIfNoOtherRecordCastsDoubtOnIt(boolean abort, short epoch, short version, boolean known) {
        transaction(BUMPS, HERE, true);
        log.add(TxnRecord.of(
                writer.get("id").ending(!abort, epoch, -1, version, 0).ended(0)));
        assertThat(verdict(open(0)).ended().containsKey(open(0))).isEqualTo(known);
    }

    @Test
    void theTransactionsOfAReplacedProducerIdAreNotGivenToItsSuccessor() {
        log.add(TxnRecord.of(writer.get("id").begun(ID + 1, (short) 0, Txn.NO_EPOCH, 60_000, 0)));
        assertNothingKnown(open(0));
    }

    @Test
    void anEpochThatNoProducerGetsIsNotRevivedAndProvesNoCompletion() {
        assertNothingKnown(open(Short.MAX_VALUE));
        begin(BUMPS, HERE);
        decide(BUMPS, true);
        assertThat(verdict(open(0), open(Short.MAX_VALUE)))
                .isEqualTo(new Verdict(Map.of(), Set.of(open(0)), List.of()));
    }

    @Test
    void aPreparedTransactionOfTheOlderProtocolEndsNoLaterEpoch() {
        begin(OLDER, HERE);
        decide(OLDER, true);
        assertNothingKnown(open(1));
    }
}
