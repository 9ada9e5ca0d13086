package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Receipt.AbortedTransaction;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecopyCheckTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final RecopyCheck check =
            new RecopyCheck(fixture.node.mirror, fixture.node.source, fixture.retention, fixture.deletions);

    /** The mirror stopped at offset 5, when its log began at 0. */
    private RecopyCheck.Log log(long startOffset, long sourceStart) {
        return new RecopyCheck.Log(
                PARTITION,
                MirrorFixture.TOPIC_ID,
                AlignmentFixture.log(startOffset, 8).orElseThrow(),
                new DivergenceFinder.Found.Point(5, 5, sourceStart, false),
                new LastPosition(1, "m", 0, 5, 0, 0L));
    }

    /** Empty after a failure. */
    private <T> Optional<T> result(BiConsumer<Consumer<T>, Consumer<String>> step) {
        CompletableFuture<Optional<T>> result = new CompletableFuture<>();
        step.accept(value -> result.complete(Optional.of(value)), problem -> result.complete(Optional.empty()));
        return fixture.node.result(result, AlignmentFixture.SETTLE_MS);
    }

    /** Null if the log needs no recopy. */
    private RecopyReason reason(RecopyCheck.Log log) {
        return this.<Optional<RecopyReason>>result((then, failed) -> check.run(log, false, then, failed))
                .orElseThrow()
                .orElse(null);
    }

    @ParameterizedTest
    @CsvSource({
        "COPY_DIFFERS, 0, 2, 2, true",
        "COPY_DIFFERS, 0, 4, 6, true",
        "COPY_DIFFERS, 0, 0, 1, false",
        "COPY_DIFFERS, 0, 5, 6, false",
        "COPY_DIFFERS, 1, 2, 2, false",
        "QUARANTINED, 0, 2, 2, false"
    })
    void aRestoreCopiesAgainForAFindingInTheCommonRange(
            Kind kind, int partition, long first, long last, boolean copies) {
        LedgerEntry entry = new MirrorPartition("m", "t", MirrorFixture.TOPIC_ID, partition)
                .ledgerEntry(0, kind, first, last, 0, -1, "", null);
        fixture.node.ledger.put("defects", any -> completedFuture(List.of(entry)));

        assertThat(this.<Optional<RecopyReason>>result((then, failed) -> check.run(log(2, 2), true, then, failed)))
                .contains(copies ? Optional.of(RecopyReason.RECORDED) : Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({"false, true, 4, 5", "false, true, 5, 0", "true, false, 3, 0", "false, false, 0, 0", "true, false, 2, "
    })
    void aRecopyKeepsOnlyHeldRecordsAndNeedsTheLogToFindThem(
            boolean deleted, boolean compacted, long startOffset, Long kept) {
        fixture.kept = new HeldRecords(deleted, compacted);

        assertThat(this.<Long>result((then, failed) -> check.keptOffset(log(startOffset, 3), then, failed)))
                .isEqualTo(Optional.ofNullable(kept));
    }

    @ParameterizedTest
    @CsvSource({"delete, false, false", "delete, true, true", "compact, false, true"})
    void consumedRecordsThatBothClustersHaveDeletedAreLostIfTheTopicKeepsThem(
            String policy, boolean held, boolean lost, @TempDir Path directory) {
        fixture.node.client.endOffsets.put(0, 5L);
        fixture.node.overrides.put("cleanup.policy", policy);
        fixture.kept = new HeldRecords(held, false);

        try (TemporaryLog local = new TemporaryLog(directory)) {
            fixture.node.local.put("log", any -> Optional.of(local.leaderLog()));
            assertThat(this.<Optional<TruncationPreview.Recopy>>result(
                            (then, failed) -> check.findLost(log(3, 4), then, failed)))
                    .contains(
                            lost
                                    ? Optional.of(new TruncationPreview.Recopy(0, RecopyReason.LOST, 0, 3))
                                    : Optional.empty());
        }
    }

    @Test
    void whetherDeletedRecordsHaveExpiredIsNotGuessed() {
        fixture.node.overrides.put("retention.ms", "1");
        fixture.node.loop.run(10);
        fixture.node.client.startOffsets.clear();
        fixture.stopMarksEndAt(8);

        assertThat(this.<Optional<RecopyReason>>result((then, failed) -> check.run(log(2, 0), false, then, failed)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "compact, 8, false, 1000, ",
        "compact, 8, false, 1001, TOMBSTONES_EXPIRED",
        "compact, 6, false, 0, COMPACTED",
        "compact, 8, true, 0, COMPACTED",
        "delete, 8, false, 0, COMPACTED"
    })
    void aCompactedLogStaysOnlyIfTheStopChangedNothingAndNoTombstoneWasMissed(
            String policy, long marksEnd, boolean aborted, long stoppedMs, RecopyReason reason) {
        fixture.node.overrides.put("cleanup.policy", policy);
        fixture.node.local.put("wasCompacted", any -> true);
        if (aborted) {
            fixture.stopMarksEndAt(marksEnd, new AbortedTransaction(1, 0, 4));
        } else {
            fixture.stopMarksEndAt(marksEnd);
        }
        fixture.node.loop.run(stoppedMs);

        assertThat(reason(log(0, 0))).isEqualTo(reason);
    }

    /** Each offset takes 100 bytes. */
    @ParameterizedTest
    @CsvSource({
        "delete, 2, 600, 8, ",
        "delete, 2, 601, 8, DELETED",
        "delete, 2, -1, 8, DELETED",
        "delete, 2, 600, 6, DELETED",
        "delete, 5, 300, 8, DELETED",
        "compact, 2, 600, 8, DELETED"
    })
    void theSizeLimitExplainsADeletionOnlyInAFullLogOfMirroredRecords(
            String policy, long startOffset, String retentionBytes, long marksEnd, RecopyReason reason) {
        fixture.node.overrides.put("cleanup.policy", policy);
        fixture.node.overrides.put("retention.bytes", retentionBytes);
        fixture.stopMarksEndAt(marksEnd);

        assertThat(reason(log(startOffset, 0))).isEqualTo(reason);
    }

    /** @param firstUnexpired on the source; -1 if all of its records have expired */
    @ParameterizedTest
    @CsvSource({"1, DELETED", "2, ", "-1, "})
    void deletedRecordsAreCopiedAgainUnlessTheyHaveExpired(long firstUnexpired, RecopyReason reason) {
        fixture.node.overrides.put("retention.ms", "1");
        fixture.node.loop.run(10);
        fixture.node.client.startOffsets.put(0, firstUnexpired);
        fixture.node.client.listOffsetsError = Errors.NONE;

        assertThat(reason(log(2, 0))).isEqualTo(reason);
    }

    @ParameterizedTest
    @CsvSource({"DELETED, 3", "COMPACTED, 5"})
    void thePreviewNamesOnlyTheOffsetsThatMayDiffer(RecopyReason reason, long endOffset) {
        assertThat(check.range(log(3, 1), reason)).isEqualTo(new TruncationPreview.Recopy(0, reason, 1, endOffset));
    }
}
