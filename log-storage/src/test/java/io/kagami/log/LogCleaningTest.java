package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has nine values of one key, four in each segment. */
class LogCleaningTest {
    private static final LogOptions PLAIN = new LogOptions(700, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path root;

    private RepairedLog replica;

    private static LogOptions compacted(double minDirtyRatio) {
        return PLAIN.with(new LogOptions.Compaction(true, 1_000, 0, Long.MAX_VALUE, minDirtyRatio))
                .with(new LogOptions.Retention(true, -1, 1 << 20, 0));
    }

    @BeforeEach
    void fill() {
        replica = new RepairedLog(root, compacted(0.5));
        append(9);
    }

    private void append(int batches) {
        for (int i = 0; i < batches; i++) {
            replica.log().append(Keyed.batch().put("k", "x".repeat(100)).build(), 0);
        }
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void compact(Executor writer) throws Exception {
        Compactor compactor =
                new Compactor(new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 12, 0.9, 512, 1 << 20));
        replica.log().compact(compactor, 2_000, () -> Long.MAX_VALUE, writer);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "policy", "offline", "evicted", "suspect"})
    void aLogKeepsItsRecordsIfSomethingForbidsCompactionAtItsStart(String obstacle) throws Exception {
        compactWith(obstacle, 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "policy", "offline", "suspect"})
    void aLogKeepsItsRecordsIfSomethingForbidsCompactionAtTheSwap(String obstacle) throws Exception {
        compactWith(obstacle, 1);
    }

    private void compactWith(String obstacle, int step) throws Exception {
        AtomicInteger left = new AtomicInteger(step);
        compact(task -> {
            if (left.getAndDecrement() == 0) {
                switch (obstacle) {
                    case "policy" -> replica.log().reconfigure(PLAIN);
                    case "offline" ->
                        ((SegmentedLog) replica.log()).fence(new StorageFault("the disk has failed", null));
                    case "evicted" -> {
                        replica.log().reconfigure(PLAIN);
                        replica.log().evictBelow(4);
                        replica.log().reconfigure(compacted(0.5));
                    }
                    case "suspect" -> replica.integrity().suspect(8);
                    default -> {}
                }
            }
            task.run();
        });
        assertThat(replica.view().replacedTo() > 0).isEqualTo(obstacle.equals("nothing"));
    }

    @Test
    void recordsThatFollowATruncationAtTheEndOfARoundAreStillDirty() throws Exception {
        AtomicInteger tasks = new AtomicInteger();
        compact(task -> {
            // The picture and the swaps of two segments come first.
            if (tasks.incrementAndGet() == 4) {
                replica.log().truncateTo(4);
                append(5);
            }
            task.run();
        });
        assertThat(tasks).hasValue(4);
        assertThat(replica.log().dirty(2_000, Long.MAX_VALUE).orElseThrow().firstDirtyOffset())
                .isLessThanOrEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.99, 1})
    void aLogThatWasFilledFromACopyIsDueUnlessItsRatioForbidsCompaction(double ratio) throws Exception {
        compact(Runnable::run);
        append(4);
        replica.log().reconfigure(compacted(ratio));
        assertThat(replica.log().dirty(2_000, Long.MAX_VALUE).orElseThrow().isDue(ratio))
                .isFalse();
        replica.log().onFilledFromCopy();
        assertThat(replica.log().dirty(2_000, Long.MAX_VALUE).orElseThrow().isDue(ratio))
                .isEqualTo(ratio < 1);
    }

    @Test
    void anErrorOnTheWriterReachesTheCleanerUnwrapped() {
        Error broken = new InternalError();
        assertThatThrownBy(() -> LogCleaning.onWriter(Runnable::run, () -> {
                    throw broken;
                }))
                .isSameAs(broken);
    }
}
