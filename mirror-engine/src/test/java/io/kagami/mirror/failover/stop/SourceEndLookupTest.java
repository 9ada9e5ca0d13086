package io.kagami.mirror.failover.stop;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.client.ClusterMetadata;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mirroring has ended at offset 5 and at time 100. The source's leader has the epoch 3. */
class SourceEndLookupTest {
    private final MirrorFixture fixture = new MirrorFixture();

    /** @param common the source's response for the epoch of the last mirrored batch */
    private StopFigures find(
            Uuid topicId, int lastEpoch, EpochAnswer common, long sourceEnd, StopReport.Before before) {
        fixture.client.topics.put(
                "t",
                new ClusterMetadata.Topic(
                        "t",
                        topicId,
                        false,
                        (short) 0,
                        List.of(new ClusterMetadata.PartitionInfo(0, (short) 0, 1, 3))));
        fixture.client.startOffsets.put(0, 0L);
        fixture.client.endEpochs(epoch -> epoch == 3 ? new EpochAnswer(3, sourceEnd) : common);
        StopReport stop = new StopReport(PARTITION, new LastPosition(1, "m", lastEpoch, 5, 100), null, null, before);
        return fixture.result(
                        new SourceEndLookup(fixture.mirror, fixture.source)
                                .find(List.copyOf(fixture.topics.values()), List.of(stop)),
                        3_000)
                .get(PARTITION);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 2, 5, 5, 101",
        "2, 2, 5, 6, -1",
        "2, 2, 4, 6, ",
        "2, 1, 5, 6, ",
        "2, 2, 5, 4, ",
        "4, 4, 5, 6, ",
        "-1, -1, 5, 6, "
    })
    void theSourcesEndCountsOnlyIfItsLogContinuesTheCopy(
            int lastEpoch, int commonEpoch, long commonEnd, long sourceEnd, Long hadAllAtMs) {
        assertThat(find(
                        TOPIC_ID,
                        lastEpoch,
                        new EpochAnswer(commonEpoch, commonEnd),
                        sourceEnd,
                        StopReport.Before.UNKNOWN))
                .isEqualTo(hadAllAtMs == null ? null : new StopFigures(sourceEnd, 101, hadAllAtMs, -1, false));
    }

    @ParameterizedTest
    @CsvSource({"1, false, , true", "1, true, , false", "1, false, the logs diverge, false", "2, false, , false"})
    void itReplacesOnlyOutdatedFiguresOfAnIntactCopy(long topicId, boolean current, String failure, boolean replaced) {
        StopReport.Before before = new StopReport.Before(new StopFigures(5, 0, 0, 1, false), current, failure);
        assertThat(find(new Uuid(0, topicId), 2, new EpochAnswer(2, 5), 6, before) != null)
                .isEqualTo(replaced);
    }
}
