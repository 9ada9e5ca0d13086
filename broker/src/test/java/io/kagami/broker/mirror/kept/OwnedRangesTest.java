package io.kagami.broker.mirror.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class OwnedRangesTest extends HandoverFixture {
    private Optional<KeptRange> next(KeptRange of, long highWatermark, boolean still) {
        return OwnedRanges.next(of, cluster.state(), LEADER, highWatermark, still);
    }

    private static Optional<KeptRange> ordinary(KeptRange range, long fromOffset) {
        return Optional.of(range.from(fromOffset).orElseThrow().with(Purpose.of(Cause.HANDOVER)));
    }

    @Test
    void theHighWatermarkOfTheOriginalLogEndsNothing() {
        assertThat(next(range, 200, true)).contains(range);
        handOver(false);
        assertThat(next(range, 200, true)).contains(range);
        truncate();
        assertThat(next(range, 200, true)).isEmpty();
    }

    @Test
    void aCopyBackShortensItsRangeInStepsAndWhenItStandsStill() {
        handOver(false);
        truncate();

        assertThat(next(range, 50, false)).contains(range);
        assertThat(next(range, 51, false)).isEqualTo(range.from(51));
        assertThat(next(range, 41, true)).isEqualTo(range.from(41));
    }

    @Test
    void aCompactedLogKeepsItsWholeRangeUntilAllHasReturned() {
        handOver(true);
        truncate();

        assertThat(next(range, 199, true)).contains(range);
        assertThat(next(range, 200, false)).isEmpty();
    }

    @Test
    void whatAFailoverHasNotRestoredStaysWhateverClientsWriteAtThoseOffsets() {
        handOver(false);
        truncate();
        apply(new PushRecord.Restored(List.of(new PushRecord.RestoredLog(
                TestCluster.PARTITION, cluster.partition().electedEpoch(), stop(Permit.FORCE), 90))));

        assertThat(next(range, 300, true)).isEqualTo(ordinary(range, 90));
    }

    @Test
    void theRangeOfAnEarlierPushKeepsWhatTheLogLacks() {
        KeptRange earlier = range(ID, Cause.HANDOVER, topic().push().id() + 1);

        assertThat(next(earlier, 90, false)).isEqualTo(ordinary(earlier, 90));
        handOver(false);
        truncate();
        assertThat(next(earlier, 10, false)).isEqualTo(ordinary(earlier, 40));
    }

    @Test
    void theCopyBackOfAnotherPartitionDecidesNothing() {
        handOver(false);
        truncate();
        apply(new TopicRecord.TopicGrown(ID, 1, List.of(0), true));
        KeptRange second = range(ID, 1, Cause.HANDOVER, range.purpose().owner());

        assertThat(next(second, 100, true)).isNotEqualTo(second.from(100)).isPresent();
    }

    @Test
    void theRangeOutlastsItsTopic() {
        KeptRange orphan = range(new Uuid(7, 7), Cause.HANDOVER, 1);

        assertThat(next(orphan, 300, true)).isEqualTo(ordinary(orphan, 40));
    }

    @Test
    void theRangeOfARewriteLastsAsLongAsTheStopOfItsUndo() {
        handOver(false);
        long stopId = stop(Mark.UNDO);
        KeptRange rewritten = range(ID, Cause.UNDOING, stopId);

        assertThat(next(rewritten, 300, true)).contains(rewritten);
        assertThat(next(range(ID, Cause.UNDOING, stopId - 1), 0, true)).isEmpty();
    }
}
