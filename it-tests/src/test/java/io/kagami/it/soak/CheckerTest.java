package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Receipt;
import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.soak.Checker.Write;
import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.soak.Sampler.Measure;
import io.kagami.it.soak.Sampler.Sample;
import io.kagami.it.support.Announce;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plants each kind of fault in a history, and expects exactly its finding. */
class CheckerTest {
    private static final TopicPartition IN = new TopicPartition("in", 0);
    private static final TopicPartition OUT = new TopicPartition("out", 0);
    private static final long NONE = Checker.NONE;

    private long nowMs = 1_000;
    private long number;
    private final Findings findings = new Findings(Announce::say);
    private final Checker checker = new Checker(findings, () -> nowMs);
    private final Seen first = commit(IN, NONE, NONE);
    private final Seen second = commit(IN, NONE, NONE);

    private Write send(TopicPartition partition, long transaction, long input) {
        Write write = new Write(partition, number++, 7, transaction, input);
        checker.sent(write);
        return write;
    }

    /** A record's offset is its number. */
    private Seen commit(TopicPartition partition, long transaction, long input) {
        Write write = send(partition, transaction, input);
        checker.acknowledged(write, write.number());
        return at(write, write.number());
    }

    private Seen resultOf(Seen input) {
        return commit(OUT, number, input.number());
    }

    private static Seen at(Write write, long offset) {
        return new Seen(write.partition(), offset, write.number(), write.checksum());
    }

    private void audit(Seen... content) {
        checker.audit(List.of(content), nowMs + 1);
    }

    private void expect(Kind... kinds) {
        assertThat(findings.kinds()).containsExactlyInAnyOrder(kinds);
        assertThat(findings.json()).containsEntry("ok", kinds.length == 0);
    }

    @Test
    void unacknowledgedWritesAndUncommittedReadsMayGoEitherWay() {
        send(IN, NONE, NONE);
        checker.receivedInOrder("g", first);
        checker.rewound("g");
        checker.receivedInOrder("g", first);
        audit(first, second, at(send(IN, NONE, NONE), 2), resultOf(first), resultOf(second));
        expect();
    }

    @Test
    void anAcknowledgedRecordIsMissing() {
        audit(first);
        expect(Kind.LOST);
    }

    @Test
    void aReceivedRecordIsMissing() {
        checker.received("g", at(send(IN, NONE, NONE), 2));
        audit(first, second);
        expect(Kind.LOST);
    }

    @Test
    void aReportedLossIsAllowedButMustNotReturn() {
        assertThat(checker.failedOver(List.of(first), Map.of(IN, new Receipt(1, 1, nowMs))))
                .hasSize(1);
        audit(first);
        expect();
        audit(first, second);
        expect(Kind.WRONG);
    }

    @ParameterizedTest
    @CsvSource({"in,2,2,0", "in,2,0,0", "in,1,1,1001", "out,0,0,0"})
    void theReceiptUnderstatesTheLoss(String topic, long mirroredTo, long abortedFrom, long beginsMs) {
        checker.failedOver(
                List.of(first), Map.of(new TopicPartition(topic, 0), new Receipt(mirroredTo, abortedFrom, beginsMs)));
        expect(Kind.LOST);
    }

    @ParameterizedTest
    @CsvSource({"in,0,8", "out,0,7", "in,99,7"})
    void aRecordDiffersFromItsWrite(String topic, long key, int checksum) {
        checker.received("g", new Seen(new TopicPartition(topic, 0), 0, key, checksum));
        expect(Kind.WRONG);
    }

    @Test
    void aRecordOfADrillSurvives() {
        Write write = new Write(IN, 9, 7, NONE, NONE);
        checker.fork().sent(write);
        audit(first, second, at(write, 2));
        expect(Kind.WRONG);
    }

    @Test
    void anAbortedRecordIsVisible() {
        Write write = send(IN, 5, NONE);
        checker.aborted(write);
        audit(first, second, at(write, 2));
        expect(Kind.ABORTED);
    }

    @Test
    void aRecordIsVisibleBeforeItsAbort() {
        Write write = send(IN, 5, NONE);
        checker.received("g", at(write, 2));
        checker.aborted(write);
        expect(Kind.ABORTED);
    }

    @Test
    void theLogIsReordered() {
        Write earlier = send(IN, NONE, NONE);
        audit(first, second, at(send(IN, NONE, NONE), 2), at(earlier, 3));
        expect(Kind.REORDERED);
    }

    @Test
    void deliveriesAreReordered() {
        checker.receivedInOrder("g", second);
        checker.receivedInOrder("g", first);
        expect(Kind.REORDERED);
    }

    @Test
    void aRecordHasASecondOffset() {
        checker.received("g", new Seen(IN, 2, second.number(), second.checksum()));
        expect(Kind.REPEATED);
    }

    @Test
    void aGroupLosesItsCommit() {
        checker.confirmed("g", first);
        checker.received("g", first);
        expect(Kind.REPEATED);
    }

    @Test
    void anInputHasTwoResults() {
        audit(first, second, resultOf(first), resultOf(first));
        expect(Kind.REPEATED);
    }

    @Test
    void anInputIsSkipped() {
        checker.received("g", second);
        audit(first, second, resultOf(second));
        expect(Kind.SKIPPED);
        assertThat(checker.unprocessed("in", nowMs + 1)).map(Write::number).containsExactly(first.number());
        assertThat(checker.unreceived("g", "in", nowMs + 1)).map(Write::number).containsExactly(first.number());
    }

    @Test
    void aResultOutlivesItsInput() {
        checker.failedOver(List.of(first, resultOf(first), resultOf(second)), Map.of(IN, new Receipt(1, 1, 0)));
        expect(Kind.WRONG);
    }

    @Test
    void aTransactionIsTorn() {
        commit(OUT, 5, NONE);
        checker.failedOver(List.of(first, second, commit(IN, 5, NONE)), Map.of(OUT, new Receipt(3, 2, 0)));
        expect(Kind.TORN);
    }

    @Test
    void onePartitionIsIdleAndThenStalled() {
        Progress progress = new Progress("app", 2, findings, () -> nowMs);
        nowMs += Progress.STALL.toMillis();
        progress.advanced(0);
        progress.stopped();
        expect(Kind.IDLE);
        nowMs++;
        progress.advanced(1);
        expect(Kind.IDLE, Kind.STALLED);
    }

    @ParameterizedTest
    @CsvSource({
        "1,LIVE_HEAP_MIB,110",
        "1,OPEN_FILES,110",
        "1,THREADS,110",
        "1,RSS_MIB,125",
        "2,LIVE_HEAP_MIB,125",
        "2,THREADS,125",
        "2,RSS_MIB,125"
    })
    void aNodeGrowsAfterTheFirstRound(int node, Measure measure, double limit) {
        assertThat(Growth.judge(rounds(node, measure, 50, 100, 100, 20, limit, 900, limit), findings))
                .containsValue(limit - 100);
        expect();
        Growth.judge(rounds(node, measure, 100, 100, 100, 100, limit + 1, 20, limit + 1), findings);
        expect(Kind.GROWTH);
    }

    @Test
    void aRestartedNodeNeedsMuchMoreThanTheSurvivor() {
        List<Sample> samples = new ArrayList<>(rounds(Faults.SURVIVOR, Measure.RSS_MIB, 10, 10, 10, 10, 10, 10));
        samples.addAll(rounds(2, Measure.RSS_MIB, 10, 10, 10, 15, 15, 15));
        assertThat(Growth.judgeRestarted(samples, findings)).isEqualTo(Map.of("node2.RSS_MIB", 50.0));
        expect();
        samples.addAll(rounds(3, Measure.RSS_MIB, 10, 10, 10, 16, 16, 10));
        Growth.judgeRestarted(samples, findings);
        expect(Kind.GROWTH);
    }

    @Test
    void theFilesThatARestartOpensAreNoGrowthUnlessTheyStayOpen() {
        assertThat(Growth.judge(rounds(3, Measure.OPEN_FILES, 345, 270, 400, 272, 402, 270, 400), findings))
                .containsValue(0.0);
        expect();
        Growth.judge(rounds(3, Measure.OPEN_FILES, 345, 270, 400, 272, 402, 399, 400), findings);
        expect(Kind.GROWTH);
    }

    @Test
    void aLongRunHasTooFewRounds() {
        assertThat(Growth.judge(rounds(Faults.SURVIVOR, Measure.THREADS, 100, 100, 100), findings))
                .isEmpty();
        expect(Kind.IDLE);
    }

    @ParameterizedTest
    @CsvSource({"-1,1", "3,1", "2,2"})
    void aBrokerIsFencedWithoutItsOwnFault(int struck, long added) {
        Fencings fencings = new Fencings(findings);
        fencings.review(Map.of(2, 1L), 2);
        fencings.review(Map.of(2, 1L), 2);
        expect();
        fencings.review(Map.of(2, 1 + added), struck);
        expect(Kind.FALSE_FENCING);
    }

    @Test
    void aReaderGetsOtherRecordsThanExpected() {
        Records.compare("reader", List.of(first, second), List.of(first, second), findings);
        expect();
        Records.compare("reader", List.of(first, second), List.of(second), findings);
        expect(Kind.WRONG);
        Records.compare("reader", List.of(second), List.of(first, second), findings);
        expect(Kind.WRONG, Kind.LOST);
    }

    private static List<Sample> rounds(int node, Measure measure, double... values) {
        return IntStream.range(0, values.length)
                .mapToObj(i -> new Sample(1_200L * (i + 1), node, "DRILL", measure, values[i]))
                .toList();
    }
}
