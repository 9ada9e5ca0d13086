package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The source keeps tombstones for {@code delete.retention.ms}. A mirror that stays away for longer cannot know which keys were deleted. */
class CompactionGapTest extends PartitionScenarios {
    private static final long TOMBSTONE_MS = 20_000;
    private static final long LONGER_MS = TOMBSTONE_MS + 5000;

    private void begin() {
        begin("compact", TOMBSTONE_MS);
    }

    private void begin(String policy, long tombstoneMs) {
        world.source.configs.put(
                "t0", Map.of("cleanup.policy", policy, "delete.retention.ms", Long.toString(tombstoneMs)));
        world.source.holes = 0.9;
        mirror(10);
        world.run(3000);
    }

    private void pause(long ms) {
        ok(world.operator.pause("t0"));
        produce(5);
        world.run(ms);
        ok(world.operator.resume("t0"));
    }

    private void sourceOutage() {
        world.source.stopAll();
        world.run(LONGER_MS);
        world.source.startAll();
        produce(5);
    }

    private boolean mayHoldDeletedKeys() {
        return status().notes().contains(StatusCode.COMPACTION_GAP.of());
    }

    private List<LedgerEntry> gaps() {
        return world.ledger().stream()
                .filter(entry -> entry.kind() == Kind.COMPACTION_GAP)
                .toList();
    }

    private List<LedgerEntry> recopies() {
        return world.ledger().stream()
                .filter(entry -> entry.kind() != Kind.COMPACTION_GAP)
                .toList();
    }

    private void assertLedger(int gaps, int recopies, boolean suspect) {
        world.awaitEqual();
        world.run(2000);
        assertThat(gaps()).hasSize(gaps);
        assertThat(recopies()).hasSize(recopies);
        assertThat(mayHoldDeletedKeys()).isEqualTo(suspect);
    }

    private void assertGaps(int count) {
        assertLedger(count, 0, count > 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aLongPauseIsAGapOnlyIfALaterResponseLacksAnOffset(int gaps) {
        simulate(() -> {
            world.configs.put("max.partition.fetch.bytes", "1024");
            begin();
            ok(world.operator.pause("t0"));
            world.source.holes = 0;
            produce(100);
            world.source.holes = 0.9 * gaps;
            produce(5);
            world.run(LONGER_MS);
            ok(world.operator.resume("t0"));
            assertGaps(gaps);
            world.source.holes = 0.9;
            produce(5);
            assertGaps(gaps);
        });
    }

    @Test
    void aPauseLongerThanTombstonesLiveIsRecordedOnce() {
        simulate(() -> {
            begin();
            long end = copy().end();
            pause(LONGER_MS);
            assertGaps(1);
            assertThat(gaps().get(0).firstOffset()).isEqualTo(end);
            // The high watermark of a response may not include the newest batch.
            assertThat(gaps().get(0).lastOffset() + 1).isIn(source.end, source.history.lastKey());
            world.crash(false);
            assertGaps(1);
            world.source.stopAll();
            world.crash(true);
            // A log that the power loss has emptied is copied again, and then has no deleted key.
            boolean kept = copy().end() > 0;
            world.source.startAll();
            produce(5);
            assertLedger(1, 0, kept);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aGapFailsTheCheckUntilARecopyOrAnAcknowledgement(boolean recopy) {
        simulate(() -> {
            begin();
            pause(LONGER_MS);
            assertGaps(1);
            assertThat(checkErrors()).containsExactly(StatusCode.COPY_DEFECT.name());

            if (recopy) {
                ok(world.operator.recover("t0", Permit.RECOPY));
                assertLedger(1, 1, false);
            } else {
                assertThat(world.operator
                                .cli("ledger", "--mirror", "m", "--acknowledge")
                                .exitCode())
                        .isZero();
            }
            assertThat(checkErrors()).isEmpty();
        });
    }

    private List<String> checkErrors() {
        return world.operator.check("t0").findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(finding -> finding.notice().code())
                .toList();
    }

    @Test
    void tombstonesThatLiveShorterThanAFetchTakesDoNotStopTheCopy() {
        simulate(() -> {
            begin("compact", 1);
            pause(LONGER_MS);
            world.awaitEqual();
            assertThat(mayHoldDeletedKeys()).isTrue();
        });
    }

    @Test
    void aRecopyClearsTheGapAndRunsOnce() {
        simulate(() -> {
            begin();
            sourceOutage();
            assertGaps(1);
            long end = copy().end();
            ok(world.operator.recover("t0", Permit.RECOPY));
            assertLedger(1, 1, false);
            assertThat(copy().batches().keySet()).isEqualTo(source.history.keySet());
            assertThat(recopies()).singleElement().satisfies(entry -> {
                assertThat(entry.action()).contains("mirror it again from the source");
                assertThat(entry.firstOffset()).isZero();
                assertThat(entry.lastOffset()).isEqualTo(end - 1);
                assertThat(entry.salvaged()).isNotNull();
            });
            world.crash(false);
            produce(1);
            assertLedger(1, 1, false);
            assertThat(copy().truncations()).isOne();
        });
    }

    @Test
    void aRecopyBetweenAGapAndItsNextBatchDoesNotHideALaterGap() {
        simulate(() -> {
            begin();
            long end = copy().end();
            // The source sends no batch after the response that reveals the gap.
            world.source.intercept =
                    (request, response) -> request instanceof FetchRequestData && !gaps().isEmpty() ? null : response;
            sourceOutage();
            world.await("the gap", () -> !gaps().isEmpty());
            assertThat(copy().end()).isEqualTo(end);
            var recovered = world.operator.async(() -> world.operator.recover("t0", Permit.RECOPY));
            world.await("the permit", () -> world.topic("t0").permits().contains(Permit.RECOPY));
            world.source.intercept = (request, response) -> response;
            world.source.disconnectAll();
            ok(recovered.join());
            assertLedger(1, 1, false);
            sourceOutage();
            assertLedger(2, 1, true);
        });
    }

    @Test
    void recoverRecopiesOnlyARunningTopicAndStartOnlyAStoppedOne() {
        simulate(() -> {
            begin();
            ok(world.operator.pause("t0"));
            assertThat(world.operator.recover("t0", Permit.RECOPY).topics())
                    .flatExtracting(TopicResult::causes)
                    .containsExactly(StatusCode.TOPIC_PAUSED.of());
            assertThat(message(ok(world.operator.recover("t0")))).startsWith("the topic is paused and was not changed");
            ok(world.operator.resume("t0"));
            assertThat(world.operator.start("t0", Permit.RECOPY).topics())
                    .flatExtracting(TopicResult::causes)
                    .containsExactly(StatusCode.ALREADY_MIRRORED.of("mirror", "m", "topic", "t0"));
            assertGaps(0);
            ok(world.operator.stop("t0", Permit.FORCE));
            ok(world.operator.start("t0", Permit.RECOPY));
            assertLedger(0, 1, false);
            assertThat(recopies().get(0).firstOffset()).isZero();
        });
    }

    @Test
    void aShortPauseAndALongSilenceAreNoGap() {
        simulate(() -> {
            begin();
            pause(TOMBSTONE_MS / 2);
            assertGaps(0);
            world.run(2 * TOMBSTONE_MS);
            produce(5);
            assertGaps(0);
            world.run(2 * TOMBSTONE_MS);
            world.crash();
            world.run(1000);
            produce(5);
            assertGaps(0);
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -3_600_000})
    void outagesOfTheSourceAndOfTheBrokerBothCountEvenIfTheClockIsSetBack(long clockOffsetMs) {
        simulate(() -> {
            begin();
            world.world.node(1).machine().setClock(clockOffsetMs);
            sourceOutage();
            assertGaps(1);
            world.kill(world.world.node(1), false);
            produce(2);
            world.run(LONGER_MS);
            world.restartAll();
            assertGaps(2);
        });
    }

    @Test
    void aTopicThatIsNotCompactedHasNoGap() {
        simulate(() -> {
            begin("delete", TOMBSTONE_MS);
            sourceOutage();
            assertGaps(0);
        });
    }

    @Test
    void aFirstCopyMayTakeLongerThanTombstonesLive() {
        simulate(() -> {
            world.configs.put("throttle.rate", "300");
            world.source.configs.put(
                    "t0", Map.of("cleanup.policy", "compact", "delete.retention.ms", Long.toString(TOMBSTONE_MS)));
            create(1);
            produce(110);
            world.startMirror();
            world.run(3 * TOMBSTONE_MS);
            assertThat(copy().end()).isPositive().isLessThan(source.end);
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void aClockThatWasCorrectedCausesNoGap() {
        simulate(() -> {
            world.world.node(1).machine().setClock(3_600_000);
            begin();
            world.world.node(1).machine().setClock(0);
            world.run(3000);
            world.kill(world.world.node(1), false);
            produce(2);
            world.restartAll();
            assertGaps(0);
        });
    }

    @Test
    void aLeaderWhoseClockIsFarBehindItsPredecessorsReportsAGap() {
        simulate(1, 3, () -> {
            begin();
            Node former = world.leader("t0", 0);
            world.world.nodes().forEach(node -> node.machine().setClock(node == former ? 0 : -3_600_000));
            world.source.stopAll();
            world.failOver("t0", 0);
            world.run(LONGER_MS);
            world.source.startAll();
            produce(5);
            world.await("the gap", () -> !gaps().isEmpty());
        });
    }
}
