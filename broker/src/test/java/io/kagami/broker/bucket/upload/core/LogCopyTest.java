package io.kagami.broker.bucket.upload.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.log.Removals;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The head has one chunk with the offsets 0 to 9, and the log ends at 30. */
class LogCopyTest {
    private static final long ROUND = 7;
    private static final BucketHead HEAD = new BucketHead(
            1, 1, 0, 10, new ChunkList(List.of(), List.of(chunk(0, 10))), Optional.empty(), 0, BucketHead.Facts.NONE);

    private final LogCopy copy = new LogCopy(HEAD, HEAD);

    private static ChunkRef chunk(long from, long to) {
        return new ChunkRef(new ObjectRef(new ObjectKey("p", ROUND, from), 1, 1), from, to, 0);
    }

    private void plan(long removedEnd, long revision, long floor) {
        copy.plan(
                new LogState(0, 0, 30, 100, -1, true, 0, new Removals(removedEnd, revision), OffsetRanges.NONE),
                "p",
                floor,
                1);
    }

    private LogCopy.Order next() {
        return copy.next(0, 30, 30, true).orElseThrow();
    }

    private void storeUpTo(long offset) {
        LogCopy.Order order = next();
        Contents contents = new Contents(order.from(), offset, LastBatch.UNKNOWN, 0, OffsetRanges.NONE);
        order.run().onRead(contents, ROUND);
        order.run().onStored(contents, chunk(order.from(), offset));
    }

    @ParameterizedTest
    @CsvSource({"10, 10, true", "11, 0, false"})
    void aCopyThatWouldMissARemovedTombstoneIsReplacedAsAWhole(long removedEnd, long from, boolean mayPack) {
        plan(removedEnd, 1, 0);

        assertThat(next().from()).isEqualTo(from);
        assertThat(copy.mayPack(copy.draft(30, ROUND, 1))).isEqualTo(mayPack);
    }

    @ParameterizedTest
    @CsvSource({"20, 1, 7, 15", "20, 1, 8, 0", "15, 2, 7, 15", "16, 2, 7, 0"})
    void aRenewalBeginsAgainIfItMissesARemovalOrItsChunksMayBeCollected(
            long removedEnd, long revision, long floor, long from) {
        plan(12, 1, 0);
        storeUpTo(15);

        plan(removedEnd, revision, floor);

        assertThat(next().from()).isEqualTo(from);
    }

    @ParameterizedTest
    @CsvSource({"7, 15", "8, 10"})
    void chunksBelowTheFloorAreUploadedAgain(long floor, long from) {
        plan(0, 0, 0);
        storeUpTo(15);

        plan(0, 0, floor);

        assertThat(next().from()).isEqualTo(from);
    }

    @ParameterizedTest
    @CsvSource({"1, 4, 4, 6", "1, 5, 0, 30", "2, 4, 10, 30"})
    void damageIsPatchedOnlyInItsGenerationAndAboveTheRemovals(long generation, long removedEnd, long from, long to) {
        copy.onDamaged(generation, 4, 6);
        plan(removedEnd, 1, 0);

        assertThat(next()).returns(from, LogCopy.Order::from).returns(to, LogCopy.Order::to);
    }

    @Test
    void onlyChunksThatEqualTheLogAreOffloadedAndNoneDuringARenewal() {
        plan(0, 0, 0);
        assertThat(copy.offloadableEnd()).isZero();
        copy.beginOffloading();
        assertThat(copy.offloadableEnd()).isZero();

        copy.onCompared(0, 4, true);
        assertThat(copy.offloadableEnd()).isEqualTo(4);
        copy.onCompared(4, 6, false);
        copy.onCompared(6, 10, true);
        assertThat(copy.offloadableEnd()).isEqualTo(4);
        plan(20, 1, 0);
        assertThat(copy.offloadableEnd()).isZero();
    }
}
