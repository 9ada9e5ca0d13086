package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import io.kagami.mirror.sync.configs.core.HeldRecords;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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
        fixture.node.local.put("log", any -> Optional.empty());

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
        fixture.node.local.put("stopMarks", any -> completedFuture(new LocalPartitions.StopMarks(0, List.of(), 8)));

        assertThat(this.<Optional<RecopyReason>>result((then, failed) -> check.run(log(2, 0), false, then, failed)))
                .isEmpty();
    }
}
