package io.kagami.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.KeptRange.Tally;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeptRangeTest {
    private static final String NAME = "0123456789ab";
    private static final MirrorPartition ORIGIN = new MirrorPartition("m", "t", new Uuid(1, 2), 3);
    private static final Purpose PURPOSE = new Purpose(Cause.PURGED, 0, 4, 5);
    private static final Optional<PinnedRange> PINNED = Optional.of(new PinnedRange("pin", 100, 120, 6));

    private static KeptRange range(long from, long to, boolean shortened, Tally tally) {
        return new KeptRange(NAME, ORIGIN, PURPOSE, 7, from, to, shortened, PINNED, tally);
    }

    @ParameterizedTest
    @CsvSource({
        // Each offset has a record, so the rest needs no count.
        "200, 100, 200, 60",
        "200, 99, 140, 0",
        "199, 100, 140, 0"
    })
    void theRestOfARangeKeepsItsCountOnlyIfThatIsCertain(
            long countedOffset, long records, long restCountedOffset, long restRecords) {
        KeptRange range = range(100, 200, false, new Tally(countedOffset, records, 1_000));

        assertThat(range.from(140)).contains(range(140, 200, true, new Tally(restCountedOffset, restRecords, 600)));
    }

    @Test
    void aRangeEndsOnlyWithItsLastOffset() {
        KeptRange range = range(100, 200, false, new Tally(200, 100, 1_000));

        assertThat(range.from(100)).contains(range);
        assertThat(range.from(199).map(KeptRange::id)).contains(new KeptId(NAME, 199, 200));
        assertThat(range.from(200)).isEmpty();
        assertThat(range.isEmpty()).isFalse();
        assertThat(range.upTo(100, range.tally()).isEmpty()).isTrue();
    }

    @Test
    void eachOffsetThatIsNotCountedYetMayHaveARecord() {
        KeptRange range = range(100, 200, false, new Tally(150, 20, 0));

        assertThat(range.records()).isEqualTo(70);
        assertThat(range.isCounted()).isFalse();
        assertThat(range.upTo(140, range.tally()))
                .returns(20L, KeptRange::records)
                .matches(KeptRange::isCounted);
    }

    @Test
    void theLogBeginsAfterThePinnedAndTheAcceptedOffsets() {
        KeptRange range = range(100, 200, false, new Tally(100, 0, 0));

        assertThat(range.logFromOffset()).isEqualTo(120);
        assertThat(range.from(130).map(KeptRange::logFromOffset)).contains(130L);
    }

    @Test
    void aChangeKeepsAllOtherFields() {
        Tally tally = new Tally(150, 20, 30);
        KeptRange range = range(100, 200, true, tally);
        Purpose owned = Purpose.ownedBy(Cause.HANDOVER, 8);

        assertThat(range.upTo(300, new Tally(1, 2, 3))).isEqualTo(range(100, 300, true, new Tally(1, 2, 3)));
        assertThat(range.with(owned)).isEqualTo(new KeptRange(NAME, ORIGIN, owned, 7, 100, 200, true, PINNED, tally));
    }

    @Test
    void onlyAPurgeHasLimitsAndADuplicateHasNoOwner() {
        assertThat(Purpose.of(Cause.UNDONE)).isEqualTo(new Purpose(Cause.UNDONE, 0, -1, -1));
        assertThat(Purpose.of(Cause.UNDONE).isOwned()).isFalse();
        assertThat(Purpose.ownedBy(Cause.HANDOVER, 1).isOwned()).isTrue();
        assertThat(Purpose.DUPLICATE).isNotEqualTo(Purpose.of(Cause.TAIL)).returns(false, Purpose::isOwned);
    }
}
