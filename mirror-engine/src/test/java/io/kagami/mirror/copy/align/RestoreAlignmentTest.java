package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.status.DeletionCheck;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a restore takes from a log that ends at offset 8, after a failover at offset 5. */
class RestoreAlignmentTest {

    private final AlignmentFixture fixture = new AlignmentFixture();

    private void restore(long startOffset, long sourceStart) {
        fixture.position = AlignmentFixture.log(startOffset, 8);
        fixture.sourceStartsAt(sourceStart);
        fixture.stoppedAt(5);
        fixture.restore();
        fixture.alignment().align(fixture.part);
    }

    private void restoreCompactedLog() {
        fixture.node.local.put("wasCompacted", any -> true);
        restore(0, 3);
    }

    @Test
    void anIntactCopyLosesOnlyWhatWasWrittenSinceTheFailover() {
        restore(0, 0);

        fixture.assertEnds("aligned", 0, 5, "FAILBACK_CUT 5-7");
        assertThat(fixture.rewinds).containsExactly(5L);
    }

    @ParameterizedTest
    @CsvSource({"true, FAILBACK_CUT 5-7 FAILBACK_CUT 1-7", "false, FAILBACK_CUT 1-7"})
    void aLogThatLacksMirroredRecordsIsCopiedAgainAndItsTailIsSalvagedSeparately(String salvage, String entries) {
        fixture.node.configure("salvage", salvage);
        restore(2, 1);

        fixture.assertEnds("aligned", 1, 1, entries);
        assertThat(fixture.rewinds).containsExactly(5L);
        assertThat(fixture.reviews).isEmpty();
    }

    @Test
    void aRecopyKeepsWhatTheSourceHasDeletedUntilThatIsReviewed() {
        fixture.review = failedFuture(new IllegalStateException());
        restoreCompactedLog();
        fixture.assertEnds("", 0, 8, "");
        assertThat(fixture.reviews).containsOnly(new DeletionCheck.Deletion(PARTITION, 0, 3, -1));

        fixture.review = completedFuture(null);
        fixture.node.loop.run(10_000);
        fixture.assertEnds("aligned", 3, 3, "FAILBACK_CUT 5-7 FAILBACK_CUT 0-7");
    }

    @Test
    void aCompactionHoldPreventsTheRecopy() {
        fixture.kept = new HeldRecords(false, true);
        restoreCompactedLog();

        fixture.assertEnds("aligned", 0, 5, "FAILBACK_CUT 5-7");
    }

    @Test
    void aRecopyKeepsHeldRecordsUpToTheEndOfTheBatchInWhichTheSourceBegins(@TempDir Path directory) {
        fixture.kept = new HeldRecords(true, false);
        try (TemporaryLog local = new TemporaryLog(directory)) {
            local.fillTo(2);
            local.log()
                    .appendMirrored(TemporaryLog.batch(2, 0)
                            .append(1, null, new byte[1])
                            .build());
            local.fillTo(8);
            fixture.node.local.put("log", any -> Optional.of(local.leaderLog()));
            restoreCompactedLog();

            fixture.assertEnds("aligned", 0, 4, "FAILBACK_CUT 5-7 FAILBACK_CUT 4-7");
            assertThat(fixture.reviews).isEmpty();
        }
    }
}
