package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Salvaged;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogTruncatorTest {

    private final AlignmentFixture fixture = new AlignmentFixture();
    private final LogTruncator truncator = new LogTruncator(fixture.node.mirror);
    private final List<String> outcomes = new ArrayList<>();
    private final CompletableFuture<Optional<Salvaged>> salvage = new CompletableFuture<>();
    private final List<LedgerEntry> retracted = new ArrayList<>();

    @BeforeEach
    void start() {
        fixture.node.local.put("salvage", any -> salvage);
        fixture.node.ledger.put("takeBack", arguments -> Stages.after(() -> retracted.add((LedgerEntry) arguments[0])));
    }

    private void run(Removal removal) {
        run(removal, -1);
    }

    /** It is current until the next action. */
    private void run(Removal removal, long rewindTo) {
        long action = fixture.fetched.action;
        LogTruncator.Plan plan = new LogTruncator.Plan(removal, new Removal.Extent(3, 9), action, rewindTo, "", false);
        truncator.run(
                fixture.part,
                plan,
                () -> fixture.fetched.action == action,
                () -> outcomes.add("done " + action),
                failure -> outcomes.add("failed " + action));
        fixture.settle();
    }

    private void truncate() {
        run(Removal.from(3, Removal.Reason.SOURCE_TRUNCATION));
    }

    private void finishSalvage() {
        salvage.complete(Optional.empty());
        fixture.settle();
    }

    @Test
    void aRunWaitsUntilTheCancelledOnesBeforeItHaveRetractedTheirEntries() {
        truncate();
        fixture.fetched.action++;
        truncate();
        fixture.fetched.action++;
        truncate();
        assertThat(fixture.ledger).isEmpty();
        finishSalvage();

        assertThat(fixture.ledger).extracting(LedgerEntry::mark).containsExactly(1L, 3L);
        assertThat(retracted).extracting(LedgerEntry::mark).containsExactly(1L);
        assertThat(fixture.removals).hasSize(1);
        assertThat(outcomes).containsExactly("done 3");
    }

    @Test
    void aCancelledRestartKeepsItsEntryBecauseTheGapIsLostAnyway() {
        run(Removal.restartAt(9, Removal.Reason.SOURCE_START));
        fixture.fetched.action++;
        finishSalvage();

        assertThat(fixture.ledger).extracting(LedgerEntry::kind).containsExactly(Kind.RETENTION_GAP);
        assertThat(retracted).isEmpty();
        assertThat(fixture.removals).isEmpty();
    }

    @Test
    void anOfflineLogIsNotTruncated() {
        fixture.position = Optional.empty();
        truncate();

        assertThat(outcomes).containsExactly("failed 1");
        assertThat(fixture.ledger).isEmpty();
    }

    @Test
    void aMirrorWithoutSalvageDoesNotWaitForAFile() {
        fixture.node.configure("salvage", "false");
        truncate();

        assertThat(outcomes).containsExactly("done 1");
        assertThat(fixture.ledger)
                .singleElement()
                .extracting(LedgerEntry::salvaged)
                .isNull();
    }

    @Test
    void aTruncationIsDoneOnlyOnceTheLeaderEpochHasRisen() {
        fixture.cuts = Cuts.NONE.with(3, 1);
        fixture.position = Optional.empty();
        truncator.awaitReplicas(fixture.part, false, () -> true, () -> outcomes.add("done"));
        fixture.settle();
        fixture.position = AlignmentFixture.log(0, 3);
        fixture.node.local.put("raiseLeaderEpoch", any -> failedFuture(new IllegalStateException()));
        fixture.settle();
        assertThat(outcomes).isEmpty();

        fixture.node.local.put("raiseLeaderEpoch", any -> completedFuture(fixture.position.orElseThrow()));
        fixture.settle();
        assertThat(outcomes).containsExactly("done");
    }

    @ParameterizedTest
    @CsvSource({"SOURCE_TRUNCATION, TAIL, 3, 3, 200", "SOURCE_START, ALL, 9, 0, -1"})
    void aRetentionGapHasNoSizeAndInvalidatesEveryStopPosition(
            Removal.Reason reason, Removal.Shape shape, long offset, long validEnd, long bytes) {
        salvage.complete(Optional.of(new Salvaged(0, "file", "", 200)));
        run(new Removal(reason, shape, offset, Long.MAX_VALUE));

        assertThat(fixture.cuts.all()).extracting(Cuts.Cut::offset).containsExactly(validEnd);
        assertThat(fixture.ledger).extracting(LedgerEntry::bytes).containsExactly(bytes);
    }

    @ParameterizedTest
    @CsvSource({"RESUMED_MIRRORING, ALL, 3", "RESUMED_MIRRORING, TAIL, 0", "SOURCE_START, ALL, 0"})
    void onlyARecopyExemptsTheSourcesEarlierDeletionsFromReview(
            Removal.Reason reason, Removal.Shape shape, long reviewed) {
        fixture.part.fetch().onSourceStart(3);
        finishSalvage();
        run(new Removal(reason, shape, 3, Long.MAX_VALUE));

        assertThat(fixture.part.fetch().reviewedOffset()).isEqualTo(reviewed);
    }

    @Test
    void onlyGroupsAboveTheTruncationAreReportedAsRewound() {
        fixture.node.groups.put(
                "committed",
                any -> completedFuture(
                        Map.of("at", GroupPosition.consumer(3, 0, ""), "above", GroupPosition.consumer(5, 0, ""))));
        finishSalvage();
        run(Removal.from(3, Removal.Reason.SOURCE_TRUNCATION), 3);

        assertThat(fixture.rewinds).containsExactly(3L);
        assertThat(fixture.entries()).isEqualTo("GROUP_REWOUND 3-4 TRUNCATED 3-8");
    }

    @Test
    void theNextActionContinuesOnceACancelledTruncationIsWritten() {
        CompletableFuture<Position> removed = new CompletableFuture<>();
        fixture.node.local.put("remove", any -> removed);
        finishSalvage();
        truncate();
        fixture.fetched.action++;
        assertThat(fixture.outcome()).isEmpty();

        removed.complete(AlignmentFixture.log(0, 3).orElseThrow());
        assertThat(fixture.outcome()).isEqualTo("resumeFetching");
        assertThat(outcomes).isEmpty();
    }

    /** The log ends at offset 5 after its truncation. */
    @ParameterizedTest
    @CsvSource({
        "0, 0, false, COPY_DIFFERS, 5, 6, true",
        "0, 0, false, COPY_DIFFERS, 4, 6, false",
        "5, 2, false, COPY_DIFFERS, 3, 4, false",
        "5, 5, false, COPY_SUSPECT, 0, 1, true",
        "5, 5, true, COPY_DIFFERS, 0, 1, true",
        "5, 5, true, COPY_SUSPECT, 0, 4, false",
        "5, 5, true, COPY_SUSPECT, 0, 5, true"
    })
    void aFindingIsWithdrawnOnlyIfTheNewCopyRepairsIt(
            long startOffset, long sourceStart, boolean restores, Kind kind, long first, long last, boolean withdrawn) {
        LedgerEntry finding = PARTITION.ledgerEntry(0, kind, first, last, 0, -1, "", null);
        List<LedgerEntry> open = new ArrayList<>(List.of(finding));
        fixture.node.ledger.put("repaired", arguments -> {
            @SuppressWarnings("unchecked")
            Predicate<LedgerEntry> which = (Predicate<LedgerEntry>) arguments[2];
            return Stages.after(() -> open.removeIf(which));
        });
        if (restores) {
            fixture.restore();
        }
        fixture.position = AlignmentFixture.log(startOffset, 5);
        fixture.cuts = Cuts.NONE.with(5, 0);
        fixture.part.fetch().onSourceStart(sourceStart);
        truncator.awaitReplicas(fixture.part, false, () -> true, () -> {});
        fixture.settle();

        assertThat(open).hasSize(withdrawn ? 0 : 1);
    }
}
