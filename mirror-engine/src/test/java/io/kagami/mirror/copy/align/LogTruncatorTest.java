package io.kagami.mirror.copy.align;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.loop.Stages;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Salvaged;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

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

    /** It is current until the next action. */
    private void run(Removal removal) {
        long action = fixture.fetched.action;
        LogTruncator.Plan plan = new LogTruncator.Plan(removal, new Removal.Extent(3, 9), action, -1, "", false);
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
        fixture.node.journal.put("cuts", any -> new Cuts(List.of(new Cuts.Cut(3, 1))));
        fixture.node.ledger.put("repaired", any -> completedFuture(null));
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
}
