package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.copy.align.DivergenceFinder.Found.Point;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.ports.LocalPartitions.EpochEnd;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.TruncationPreview.Identity;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceFinderTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final DivergenceFinder finder =
            new DivergenceFinder(fixture.node.mirror, fixture.node.source, fixture.probe());

    private DivergenceFinder.Found find() {
        CompletableFuture<DivergenceFinder.Found> found = new CompletableFuture<>();
        finder.find(PARTITION, fixture.position.orElseThrow(), Long.MAX_VALUE, found::complete);
        return fixture.node.result(found, 10_000);
    }

    private Optional<Identity> identify(long sourceStart) {
        CompletableFuture<Optional<Identity>> found = new CompletableFuture<>();
        finder.identify(
                PARTITION,
                5,
                sourceStart,
                identity -> found.complete(Optional.of(identity)),
                problem -> found.complete(Optional.empty()));
        return fixture.node.result(found, 10_000);
    }

    @Test
    void theLastMirroredBatchIdentifiesTheTopic() {
        assertThat(identify(0)).contains(Identity.SAME);
        fixture.sourceDiffersFrom(4);
        assertThat(identify(0)).contains(Identity.OTHER);
        fixture.node.local.put("lastBatch", any -> failedFuture(new IllegalStateException()));
        assertThat(identify(0)).isEmpty();
    }

    @Test
    void withoutEpochsASourceThatLagsHasLostNothing() {
        fixture.node.client.onFetch(offset -> new PartitionData().setHighWatermark(3));

        assertThat(find()).isInstanceOf(DivergenceFinder.Found.Unavailable.class);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "5, 5"})
    void aBatchThatIsOutOfRangeIsLostUnlessTheSourceHasDeletedIt(long laterStart, long common) {
        fixture.node.client.onFetch(offset -> {
            fixture.node.client.startOffsets.put(0, laterStart);
            return new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        });

        assertThat(find())
                .isInstanceOfSatisfying(
                        DivergenceFinder.Found.Point.class,
                        point -> assertThat(point.common()).isEqualTo(common));
    }

    @Test
    void aBatchThatIsOutOfRangeIsNotJudgedWithoutTheLogStartOffset() {
        fixture.node.client.onFetch(offset -> {
            fixture.node.client.startOffsets.clear();
            return new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        });

        assertThat(find()).isInstanceOf(DivergenceFinder.Found.Unavailable.class);
    }

    @ParameterizedTest
    @CsvSource({"4, OTHER", "5, UNKNOWN"})
    void aShorterSourceIsAnotherTopicButADeletedBatchProvesNothing(long sourceStart, Identity identity) {
        fixture.fetchesFail(Errors.OFFSET_OUT_OF_RANGE);

        assertThat(identify(sourceStart)).contains(identity);
    }

    @ParameterizedTest
    @CsvSource({"4, 2, true", "5, 5, false"})
    void anEmptyLogWithoutEpochsDivergesIfTheSourceEndsBelowIt(long sourceEnd, long common, boolean unproven) {
        fixture.position = AlignmentFixture.log(5, 5);
        fixture.sourceStartsAt(2);
        fixture.node.client.endEpochs(epoch -> new EpochAnswer(epoch, sourceEnd));

        assertThat(find()).isEqualTo(new Point(common, common, 2, unproven));
    }

    @Test
    void anEpochThatTheSourceLacksLeadsToTheEndOfTheEpochBeforeIt() {
        fixture.position = Optional.of(new Position(0, 5, 5, 2, 3, 500));
        fixture.node.local.put(
                "endOfEpoch",
                arguments -> Optional.of((int) arguments[1] < 2 ? new EpochEnd(0, 3) : new EpochEnd(2, 5)));
        fixture.node.client.endEpochs(epoch -> epoch == 0 ? new EpochAnswer(0, 2) : new EpochAnswer(1, 9));

        assertThat(find()).isEqualTo(new Point(2, 2, 0, false));
    }

    @Test
    void aLogWithoutAnEqualRecordMayAlsoDifferInWhatItHasDeleted() {
        fixture.position = AlignmentFixture.log(2, 5);
        fixture.sourceDiffersFrom(2);

        assertThat(find()).isEqualTo(new Point(0, 0, 0, true));
    }

    @Test
    void onlyADigestProvesADivergenceAtTheLogStartOffset() {
        fixture.position = AlignmentFixture.log(2, 5);
        fixture.node.client.endEpochs(epoch -> new EpochAnswer(0, 2));
        assertThat(find()).isEqualTo(new Point(0, 0, 0, true));

        fixture.keepDigest();
        assertThat(find()).isEqualTo(new Point(2, 2, 0, false));
    }

    @Test
    void aDivergenceInsideABatchTakesTheWholeBatch() {
        fixture.node.client.endEpochs(epoch -> new EpochAnswer(0, 3));
        fixture.node.local.put("endIfTruncated", any -> completedFuture(2L));

        assertThat(find()).isEqualTo(new Point(3, 2, 0, false));
    }
}
