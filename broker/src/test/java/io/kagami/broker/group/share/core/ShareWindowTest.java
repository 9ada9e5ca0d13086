package io.kagami.broker.group.share.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.GroupSettings;
import io.kagami.mirror.sync.offsets.core.GroupPosition;
import io.kagami.mirror.sync.offsets.core.ShareState;
import io.kagami.mirror.sync.offsets.core.ShareState.Delivery;
import io.kagami.mirror.sync.offsets.core.ShareState.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class ShareWindowTest {
    private static final ShareRules RULES =
            ShareRules.of(GroupSettings.DEFAULT, Map.of("share.partition.max.record.locks", "100"));

    private final ShareWindow window = new ShareWindow(ShareState.at(0));

    /** Each range as first-last x deliveries. */
    private List<String> acquire(String member, long first, long last, int recordsMax, boolean strict) {
        Acquisition into = new Acquisition(member, RULES.lockMs(), recordsMax, strict);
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
        Acquisition into = new Acquisition("a", 0, 500, false);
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
}
