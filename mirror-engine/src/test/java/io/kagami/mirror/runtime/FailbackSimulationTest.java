package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Mirroring again after a stop, with records written here meanwhile. */
class FailbackSimulationTest {
    private final SimWorld world = new SimWorld(77);
    private final MirrorPartition id;
    private final long common;
    private final long end;

    FailbackSimulationTest() {
        world.source.create("t0", 1);
        world.startMirror();
        for (int i = 0; i < 8; i++) {
            world.source.produce(world.source.randomLog());
        }
        world.run(8000);
        world.command(Desired.STOPPED, "t0");
        world.run(10_000);
        id = new MirrorPartition("m", "t0", world.broker.topics.get("t0").topicId(), 0);
        SimLog here = world.broker.logs.get(id);
        common = world.broker
                .positions
                .get(List.of(SimSource.CLUSTER_ID, id.topicId(), 0))
                .endOffset();
        world.broker.positions.clear();
        // behind the marks of the stop three records of our own in an epoch of our own, and others at the source
        here.batches.put(here.end, new Batch(here.end, here.end + 3, here.leaderEpoch, new byte[0]));
        here.end += 3;
        end = here.end;
        world.source.produce(world.source.randomLog());
    }

    private void stoppedAt(long offset) {
        world.broker.positions.put(
                List.of(SimSource.CLUSTER_ID, id.topicId(), 0), new LastPosition(1, "m", 0, offset, 1));
    }

    private TopicResult start(Permit... permits) {
        CompletableFuture<List<TopicResult>> answer = world.start(Set.of(permits), "t0");
        world.run(2000);
        List<TopicResult> results = answer.join();
        assertThat(results).hasSize(1);
        return results.get(0);
    }

    @Test
    void m43_whatWasWrittenHereIsCutOnlyWithTheFlagAndAfterLedgerAndSalvage() {
        stoppedAt(common);
        Map<At, Committed> offsets = new HashMap<>();
        offsets.put(new At("t0", 0), new Committed(common + 2, -1, ""));
        world.groups.groups.put("g", offsets);
        TopicResult refused = start();
        assertThat(refused.errorCode()).isNotZero();
        assertThat(refused.errorMessage())
                .contains((end - common) + " destination offsets", "[" + common + ", " + end + ")");
        assertThat(world.broker.logs.get(id).end).isEqualTo(end);

        assertThat(start(Permit.TRUNCATE_LOCAL).errorCode()).isZero();
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactlyInAnyOrder(
                        tuple(LedgerEntry.Kind.GROUP_REWOUND, common, common + 1),
                        tuple(LedgerEntry.Kind.FAILBACK_CUT, common, end - 1));
        assertThat(world.groups.groups.get("g").get(new At("t0", 0)).offset()).isEqualTo(common);
    }

    @Test
    void m28_whatWasWrittenHereIsCutOnceWheneverTheBrokerEnds() {
        CrashSimulationTest.endAtEachEvent(
                () -> {
                    FailbackSimulationTest fresh = new FailbackSimulationTest();
                    fresh.stoppedAt(common);
                    return fresh.world;
                },
                again -> again.start(Set.of(Permit.TRUNCATE_LOCAL), "t0"),
                again -> again.broker.states.get(id).phase() == Phase.MIRRORING && again.copied() == 1,
                again -> {
                    if (again.broker.topics.get("t0").desired() == Desired.STOPPED) {
                        again.start(Set.of(Permit.TRUNCATE_LOCAL), "t0");
                        again.run(10_000);
                    }
                    again.assertEqual();
                    assertThat(again.broker.salvaged.get(id)).containsEntry(common, end);
                    assertThat(again.ledger.entries.values())
                            .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                            .containsExactly(tuple(LedgerEntry.Kind.FAILBACK_CUT, common, end - 1));
                });
    }

    @ParameterizedTest
    @EnumSource(
            value = Desired.class,
            names = {"PAUSED", "STOPPED"})
    void theLedgerTellsOfACutExactlyIfItWasMadeWheneverTheOperatorChangesHisMind(Desired desired) {
        int calledOff = 0;
        for (int events = 0; events < 200; events++) {
            FailbackSimulationTest fresh = new FailbackSimulationTest();
            fresh.stoppedAt(common);
            SimWorld world = fresh.world;
            world.ledger.trouble = 0;
            SimLog here = world.broker.logs.get(fresh.id);
            Batch written = here.batches.get(end - 3);
            world.start(Set.of(Permit.TRUNCATE_LOCAL), "t0");
            int[] left = {events};
            world.sim.run(20_000, () -> {
                if (left[0]-- == 0) {
                    world.command(desired, "t0");
                }
            });
            assertThat(world.ledger.entries.isEmpty())
                    .as("no entry, at event " + events)
                    .isEqualTo(here.batches.get(end - 3) == written);
            calledOff += world.ledger.takenBack;
        }
        assertThat(calledOff).isPositive();
    }

    @Test
    void theLastPositionBoundsTheCutAlthoughTheEpochsAgreeFurther() {
        SimSourceLog there = world.source.randomLog();
        long inside = there.history.lowerKey(common - 1);
        stoppedAt(inside);
        assertThat(start(Permit.TRUNCATE_LOCAL).errorCode()).isZero();
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values()).anyMatch(e -> e.firstOffset() == inside);
    }

    /** The source tells where its own mirror from here ended, and what was cut there. */
    private void sourceRemembers(long offset, long stoppedAtMs, MirroredCut... cuts) {
        world.source.mirrors = asked -> new DescribeClusterMirrorsResponse(
                (short) 0,
                null,
                SimSource.CLUSTER_ID,
                List.of(),
                asked.topicIds().isEmpty()
                        ? List.of()
                        : List.of(new MirroredPosition(id.topicId(), 0, "back", 0, offset, 3, stoppedAtMs)),
                List.of(cuts));
    }

    @Test
    void afterTwoChangesOfDirectionTheOlderPositionIsNoBound() {
        long older = world.source.randomLog().history.lowerKey(common - 1);
        stoppedAt(common);
        sourceRemembers(older, 0);
        assertThat(start().errorMessage()).contains("[" + common + ", " + end + ")");
        assertThat(start(Permit.TRUNCATE_LOCAL).errorCode()).isZero();
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values()).singleElement().satisfies(entry -> assertThat(entry.firstOffset())
                .isEqualTo(common));
    }

    @Test
    void whatTheSourceCutSinceIsNotCommonAnyMore() {
        long cut = world.source.randomLog().history.lowerKey(common - 1);
        stoppedAt(common);
        sourceRemembers(0, 0, new MirroredCut(id.topicId(), 0, cut, 2));
        assertThat(start().errorMessage()).contains("[" + cut + ", " + end + ")");
    }

    @Test
    void aStopBeforeTheFirstAlignmentEndsLeavesThePositionOfTheRunBefore() {
        stoppedAt(common);
        CompletableFuture<List<TopicResult>> started = world.start(Set.of(Permit.TRUNCATE_LOCAL), "t0");
        while (world.broker.topics.get("t0").desired() == Desired.STOPPED) {
            world.run(1);
        }
        world.source.down.addAll(world.source.nodes.keySet());
        world.source.nodes.keySet().forEach(world.client::disconnect);
        world.run(3000);
        assertThat(started.join()).allMatch(result -> result.errorCode() == 0);
        CompletableFuture<List<TopicResult>> stopped = world.command(Desired.STOPPED, "t0");
        world.run(10_000);
        assertThat(stopped.join()).allMatch(result -> result.errorCode() == 0);
        assertThat(world.broker.states.get(id).phase()).isEqualTo(Phase.STOPPED);
        assertThat(world.broker
                        .positions
                        .get(List.of(SimSource.CLUSTER_ID, id.topicId(), 0))
                        .endOffset())
                .isEqualTo(common);
    }

    @Test
    void aCutInsideABatchTakesAllOfItAndEverybodyIsToldSo() {
        Batch batch = world.broker.logs.get(id).batches.headMap(common).values().stream()
                .filter(each -> each.next() - each.base() > 1)
                .reduce((first, last) -> last)
                .orElseThrow();
        stoppedAt(batch.base() + 1);
        Map<At, Committed> offsets = new HashMap<>();
        offsets.put(new At("t0", 0), new Committed(batch.base() + 1, -1, ""));
        world.groups.groups.put("g", offsets);
        String range = "[" + batch.base() + ", " + end + ")";
        assertThat(start().errorMessage()).contains((end - batch.base()) + " destination offsets", range);
        assertThat(start(Permit.TRUNCATE_LOCAL).errorCode()).isZero();
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values())
                .extracting(LedgerEntry::kind, LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                .containsExactlyInAnyOrder(
                        tuple(LedgerEntry.Kind.GROUP_REWOUND, batch.base(), batch.base()),
                        tuple(LedgerEntry.Kind.FAILBACK_CUT, batch.base(), end - 1));
        assertThat(world.broker.salvaged.get(id)).containsEntry(batch.base(), end);
    }

    @Test
    void whereOldMirrorsFromOtherClustersEndedIsForgottenAsFarAsTheLogIsCut() {
        stoppedAt(common);
        List<Object> other = List.of("another cluster", id.topicId(), 0);
        world.broker.positions.put(other, new LastPosition(3, "old", 0, end, 1));
        assertThat(start(Permit.TRUNCATE_LOCAL).errorCode()).isZero();
        world.run(10_000);
        assertThat(world.broker.positions.get(other).endOffset()).isEqualTo(common);
    }

    @Test
    void withoutAPositionNothingIsCutUnlessAllMayGo() {
        TopicResult refused = start(Permit.TRUNCATE_LOCAL);
        assertThat(refused.errorMessage()).contains("no alignment position");
        assertThat(world.broker.states.get(id).phase()).isEqualTo(Phase.STOPPED);
        assertThat(start(Permit.FROM_SCRATCH).errorCode()).isZero();
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values()).anyMatch(e -> e.kind() == LedgerEntry.Kind.FAILBACK_CUT);
    }
}
