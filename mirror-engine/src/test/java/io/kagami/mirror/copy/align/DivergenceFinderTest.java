package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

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

    private Optional<Identity> identify() {
        CompletableFuture<Optional<Identity>> found = new CompletableFuture<>();
        finder.identify(
                PARTITION,
                5,
                0,
                identity -> found.complete(Optional.of(identity)),
                problem -> found.complete(Optional.empty()));
        return fixture.node.result(found, 10_000);
    }

    @Test
    void theLastMirroredBatchIdentifiesTheTopic() {
        assertThat(identify()).contains(Identity.SAME);
        fixture.sourceDiffersFrom(4);
        assertThat(identify()).contains(Identity.OTHER);
        fixture.node.local.put("lastBatch", any -> failedFuture(new IllegalStateException()));
        assertThat(identify()).isEmpty();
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
                .isInstanceOfSatisfying(DivergenceFinder.Found.Point.class, point -> assertThat(point.common())
                        .isEqualTo(common));
    }

    @Test
    void aBatchThatIsOutOfRangeIsNotJudgedWithoutTheLogStartOffset() {
        fixture.node.client.onFetch(offset -> {
            fixture.node.client.startOffsets.clear();
            return new PartitionData().setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        });

        assertThat(find()).isInstanceOf(DivergenceFinder.Found.Unavailable.class);
    }
}
