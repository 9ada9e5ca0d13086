package io.kagami.broker.group.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.mirror.core.offsets.ShareState.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShareWindowTest {
    private static final ShareRules RULES =
            ShareRules.of(GroupSettings.DEFAULT, Map.of("share.partition.max.record.locks", "100"));

    private final ShareWindow window = new ShareWindow(ShareState.at(0));

    /** Each range as first-last x deliveries. */
    private List<String> acquire(String member, long first, long last, int recordsMax, boolean strict) {
        Acquisition into = new Acquisition(member, RULES.lockMs(), recordsMax, strict, 0);
        window.acquire(first, last, into, RULES);
        return into.ranges().stream()
                .map(range -> range.firstOffset() + "-" + range.lastOffset() + "x" + range.deliveryCount())
                .toList();
    }

    private List<String> acquire(String member, long first, long last) {
        return acquire(member, first, last, 500, false);
    }

    private Errors acknowledge(String member, long first, long last, Acknowledgement.Type type) {
        return window.acknowledge(member, List.of(new Acknowledgement(first, last, type)), RULES, 10_000);
    }

    @ParameterizedTest
    @CsvSource({"false, 0, 0", "false, 3, 0 4", "false, 2, 0 2 4", "true, 2, 0"})
    void aRangeTakesWholeBatchesUntilItHasTheBatchSize(boolean strict, int batchSize, String firstOffsets) {
        Acquisition into = new Acquisition("a", RULES.lockMs(), 500, strict, batchSize);
        List.of(0, 2, 4).forEach(first -> window.acquire(first, first + 1, into, RULES));

        assertThat(into.ranges())
                .extracting(range -> Long.toString(range.firstOffset()))
                .containsExactly(firstOffsets.split(" "));
        assertThat(into.count()).isEqualTo(6);
    }

    @Test
    void onlyTheReleasedRecordIsLeft() {
        acquire("a", 0, 99);
        acknowledge("a", 0, 39, Acknowledgement.Type.ACCEPT);
        acknowledge("a", 40, 40, Acknowledgement.Type.RELEASE);
        acknowledge("a", 41, 41, Acknowledgement.Type.REJECT);
        acknowledge("a", 42, 99, Acknowledgement.Type.ACCEPT);

        assertThat(window.state(3))
                .isEqualTo(new ShareState(
                        40,
                        List.of(
                                new Range(40, 40, Delivery.AVAILABLE, 1),
                                new Range(41, 41, Delivery.ARCHIVED, 1),
                                new Range(42, 99, Delivery.ACKNOWLEDGED, 1)),
                        3));
        assertThat(acquire("b", 0, 99)).containsExactly("40-40x2");
        assertThat(acknowledge("b", 40, 40, Acknowledgement.Type.ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(window.startOffset()).isEqualTo(100);
        assertThat(window.bytes()).isZero();
        assertThat(acknowledge("a", 0, 99, Acknowledgement.Type.ACCEPT)).isEqualTo(Errors.NONE);
    }

    @Test
    void aRequestWithOneWrongOffsetChangesNothing() {
        acquire("a", 0, 4, 3, true);
        acquire("b", 0, 4);
        ShareState before = window.state(0);

        assertThat(window.acknowledge(
                        "a",
                        List.of(
                                new Acknowledgement(0, 1, Acknowledgement.Type.ACCEPT),
                                new Acknowledgement(2, 3, Acknowledgement.Type.ACCEPT)),
                        RULES,
                        0))
                .isEqualTo(Errors.INVALID_RECORD_STATE);
        assertThat(acknowledge("b", 3, Long.MAX_VALUE, Acknowledgement.Type.ACCEPT))
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(window.state(0)).isEqualTo(before);
    }

    @Test
    void aFullWindowTakesNoFurtherBatchUntilItsFirstRecordIsDone() {
        assertThat(acquire("a", 0, 119)).containsExactly("0-119x1");
        acknowledge("a", 1, 119, Acknowledgement.Type.ACCEPT);
        assertThat(window.nextOffset(RULES)).isEqualTo(ShareWindow.FULL);

        acknowledge("a", 0, 0, Acknowledgement.Type.ACCEPT);
        assertThat(window.nextOffset(RULES)).isEqualTo(120);
    }

    @Test
    void aHugeBatchIsLockedOnlyAsFarAsItsStateCanBeStored() {
        assertThat(acquire("a", 0, 99_999)).containsExactly("0-" + (ShareState.SPAN_MAX - 1) + "x1");
        LongStream.range(0, ShareState.SPAN_MAX / 2)
                .forEach(i -> acknowledge("a", 2 * i + 1, 2 * i + 1, Acknowledgement.Type.ACCEPT));

        String metadata = window.state(0).metadata();
        assertThat(metadata.length()).isLessThan(Short.MAX_VALUE);
        assertThat(GroupPosition.fromStored(0, -1, metadata).shareState().doneCount())
                .isEqualTo(ShareState.SPAN_MAX / 2);
    }

    @Test
    void aStoredRangeIsLockedOnlyAsFarAsItsStateCanBeStored() {
        ShareWindow loaded =
                new ShareWindow(ShareState.of(0, List.of(new Range(0, 99_999, Delivery.AVAILABLE, 1)), -1));
        Acquisition into = new Acquisition("a", 0, 500, false, 0);
        loaded.acquire(0, 99_999, into, RULES);

        assertThat(into.count()).isEqualTo(ShareState.SPAN_MAX);
        assertThat(loaded.nextOffset(RULES)).isEqualTo(ShareWindow.FULL);
    }

    @Test
    void aRenewedLockOutlastsTheOthers() {
        acquire("a", 0, 1);
        acknowledge("a", 1, 1, Acknowledgement.Type.RENEW);

        assertThat(window.expire(RULES.lockMs() - 1, RULES)).isFalse();
        assertThat(window.expire(RULES.lockMs(), RULES)).isTrue();
        assertThat(acquire("b", 0, 1)).containsExactly("0-0x2");
    }

    @Test
    void aRecordThatAlwaysFailsIsArchivedWithoutItsNeighbours() {
        List<List<String>> deliveries = new ArrayList<>();
        while (window.startOffset() == 0) {
            deliveries.add(acquire("a", 0, 7));
            window.release("a", RULES);
        }

        assertThat(deliveries)
                .containsExactly(
                        List.of("0-7x1"), List.of("0-7x2"), List.of("0-7x3"), List.of("0-3x4"), List.of("0-0x5"));
        assertThat(window.startOffset()).isEqualTo(1);
    }

    @Test
    void aGapPassesAllButLockedRecords() {
        acquire("a", 0, 1, 1, true);
        window.skip(0, 1_000_000_000);
        assertThat(window.startOffset()).isZero();

        acknowledge("a", 0, 0, Acknowledgement.Type.ACCEPT);
        assertThat(window.startOffset()).isEqualTo(1_000_000_001);
    }

    @Test
    void recordsThatReplaceTruncatedOnesAreNew() {
        acquire("a", 0, 9);
        acknowledge("a", 2, 9, Acknowledgement.Type.ACCEPT);
        window.truncateTo(5);

        assertThat(window.nextOffset(RULES)).isEqualTo(5);
        assertThat(acquire("b", 5, 9)).containsExactly("5-9x1");
    }

    @Test
    void onlyItsHolderAcknowledgesARecordAndOnlyOnce() {
        assertThat(acknowledge("a", 0, 0, Acknowledgement.Type.ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
        acquire("a", 0, 2);
        acknowledge("a", 1, 1, Acknowledgement.Type.RELEASE);

        assertThat(acknowledge("a", 1, 1, Acknowledgement.Type.ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
        assertThat(acknowledge("a", 2, 3, Acknowledgement.Type.ACCEPT)).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(window.release("b", RULES)).isFalse();
        ShareRules unrenewable = ShareRules.of(GroupSettings.DEFAULT, Map.of(GroupKey.SHARE_RENEW.key(), "false"));
        assertThat(window.acknowledge(
                        "a", List.of(new Acknowledgement(0, 0, Acknowledgement.Type.RENEW)), unrenewable, 0))
                .isEqualTo(Errors.INVALID_RECORD_STATE);
    }

    @Test
    void aFailingRecordGoesOutAloneAndALimitIsNotExceeded() {
        ShareWindow loaded = new ShareWindow(ShareState.of(
                0,
                List.of(
                        new Range(0, 0, Delivery.AVAILABLE, 1),
                        new Range(1, 1, Delivery.AVAILABLE, 2),
                        new Range(2, 2, Delivery.AVAILABLE, 4)),
                -1));
        for (Acquisition into : List.of(new Acquisition("a", 0, 1, true, 0), new Acquisition("b", 0, 500, false, 0))) {
            loaded.acquire(0, 2, into, RULES);
            assertThat(into.ranges()).hasSize(1);
        }
        assertThat(loaded.nextOffset(RULES)).isEqualTo(2);
    }

    /** A batch is written first-last:types. */
    @ParameterizedTest
    @CsvSource({
        "5-9:1, true, 5-9:ACCEPT",
        "5-9:1/1/2/3/3 10-10:4, true, 5-6:ACCEPT 7-7:RELEASE 8-9:REJECT 10-10:RENEW",
        "5-6:0/3, false, 5-5:GAP 6-6:REJECT",
        "5-5:4, false,",
        "5-5:5, true,",
        "5-5:-1, true,",
        "5-5:, true,",
        "5-4:1, true,",
        "5-7:1/1, true,",
        "5-6:1/1/1, true,",
        "5-9:1 8-10:1, true,"
    })
    void eachOffsetGetsItsOwnTypeAndAMalformedBatchNone(String batches, boolean mayRenew, String runs) {
        List<Acknowledgement.Batch> parsed = Stream.of(batches.split(" "))
                .map(batch -> batch.split("[-:]", 3))
                .map(batch -> new Acknowledgement.Batch(
                        Long.parseLong(batch[0]),
                        Long.parseLong(batch[1]),
                        Stream.of(batch[2].split("/"))
                                .filter(type -> !type.isEmpty())
                                .map(Byte::valueOf)
                                .toList()))
                .toList();

        assertThat(Acknowledgement.parse(parsed, mayRenew)
                        .map(all -> all.stream()
                                .map(run -> run.first() + "-" + run.last() + ":" + run.type())
                                .collect(Collectors.joining(" "))))
                .isEqualTo(Optional.ofNullable(runs));
    }

    @Test
    void aLimitOfRecordsAlsoStopsAtTheLimitOfLocksAndNeighboursKeepTheirOwnCounts() {
        assertThat(acquire("a", 0, 119, 500, true)).containsExactly("0-99x1");
        assertThat(window.nextOffset(RULES)).isEqualTo(ShareWindow.FULL);
        assertThat(acquire("b", 100, 119)).isEmpty();
        acknowledge("a", 0, 0, Acknowledgement.Type.RELEASE);
        acquire("a", 0, 0);
        window.release("a", RULES);

        assertThat(acquire("b", 0, 1)).containsExactly("0-0x3", "1-1x2");
    }
}
