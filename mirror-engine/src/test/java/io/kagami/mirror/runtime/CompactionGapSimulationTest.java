package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tombstones live at the source for {@code delete.retention.ms}, here a minute; who comes later can't know what was deleted. */
class CompactionGapSimulationTest {
    private static final Map<String, String> COMPACTED =
            Map.of("cleanup.policy", "compact", "delete.retention.ms", "60000");

    private final SimWorld world = new SimWorld(99);
    private SimSourceLog log;

    private void begin(Map<String, String> configs) {
        world.ledger.trouble = 0;
        world.source.create("t0", 1);
        world.source.configs.put("t0", configs);
        world.broker.configs.put("t0", configs);
        log = world.source.topics.get("t0").partitions.get(0);
        world.startMirror();
        write(10);
        world.run(10_000);
    }

    private void write(int batches) {
        for (int i = 0; i < batches; i++) {
            world.source.produce(log);
        }
    }

    private void away(long ms) {
        for (int node : world.source.nodes.keySet()) {
            world.source.down.add(node);
            world.client.disconnect(node);
        }
        world.run(ms);
        world.source.down.clear();
    }

    private void assertGaps(int count) {
        world.run(30_000);
        world.assertEqual();
        assertThat(world.ledger.entries.values())
                .extracting(LedgerEntry::kind)
                .hasSize(count)
                .allMatch(kind -> kind == LedgerEntry.Kind.COMPACTION_GAP);
        assertThat(mayHoldDeletedKeys()).isEqualTo(count > 0);
    }

    @Test
    void aPauseLongerThanTombstonesLiveIsWrittenDownBeforeTheFirstRecordThatComesAfterIt() {
        begin(COMPACTED);
        long end = world.broker.logs.values().iterator().next().end;
        world.command(Desired.PAUSED, "t0");
        world.run(1000);
        write(5);
        world.run(90_000);
        world.command(Desired.MIRRORING, "t0");
        assertGaps(1);
        LedgerEntry gap = world.ledger.entries.values().iterator().next();
        assertThat(gap.firstOffset()).isEqualTo(end);
        // The high watermark of a response may not include the newest batch.
        assertThat(gap.lastOffset() + 1).isIn(log.end, log.history.lastKey());
        // it stays known over a restart, and is not written again
        world.crash();
        write(5);
        assertGaps(1);
    }

    @Test
    void tombstonesThatLiveShorterThanAFetchTakesDoNotStopTheCopy() {
        begin(Map.of("cleanup.policy", "compact", "delete.retention.ms", "1"));
        world.command(Desired.PAUSED, "t0");
        world.run(1000);
        write(5);
        world.run(90_000);
        world.command(Desired.MIRRORING, "t0");
        world.run(30_000);
        world.assertEqual();
        assertThat(mayHoldDeletedKeys()).isTrue();
    }

    @Test
    void aPartitionThatIsCopiedAnewHoldsNothingSuspectAnyMore() {
        begin(COMPACTED);
        away(100_000);
        write(5);
        assertGaps(1);
        SimLog here = world.broker.logs.values().iterator().next();
        long end = here.end;
        assertThat(world.recover("t0", Permit.RECOPY)).isNotDone();
        world.run(30_000);
        world.assertEqual();
        assertThat(here.batches.keySet()).isEqualTo(log.history.keySet());
        assertThat(world.broker.restarts).isEqualTo(1);
        assertThat(world.ledger.entries.values()).hasSize(2).anySatisfy(entry -> {
            assertThat(entry.action()).contains("mirror it again from the source");
            assertThat(entry.firstOffset()).isZero();
            assertThat(entry.lastOffset()).isEqualTo(end - 1);
            assertThat(entry.salvaged()).isNotNull();
        });
        assertThat(mayHoldDeletedKeys()).isFalse();
        world.crash();
        write(1);
        world.run(10_000);
        world.assertEqual();
        assertThat(world.broker.restarts).as("the permit holds once").isEqualTo(1);
        assertThat(mayHoldDeletedKeys()).isFalse();
    }

    @Test
    void aCopyAnewBetweenAGapAndItsNextBatchDoesNotHideALaterGap() {
        begin(COMPACTED);
        away(100_000);
        write(5);
        while (!mayHoldDeletedKeys()) {
            world.run(1);
        }
        world.recover("t0", Permit.RECOPY);
        world.run(30_000);
        world.assertEqual();
        world.ledger.entries.clear();
        away(100_000);
        write(5);
        assertGaps(1);
    }

    @Test
    void onlyWhatRunsIsCopiedAnewAndAStartDoesItForAStoppedTopic() {
        begin(COMPACTED);
        world.command(Desired.PAUSED, "t0");
        world.run(1000);
        CompletableFuture<List<TopicResult>> refused = world.recover("t0", Permit.RECOPY);
        world.run(1000);
        assertThat(refused.join()).allMatch(result -> result.errorMessage().contains("resume it"));
        CompletableFuture<List<TopicResult>> recovered = world.recover("t0");
        world.run(1000);
        assertThat(recovered.join())
                .allMatch(result -> result.errorCode() == 0
                        && result.errorMessage().startsWith("the topic is paused and was not changed"));
        world.command(Desired.MIRRORING, "t0");
        world.run(1000);
        refused = world.start(Set.of(Permit.RECOPY), "t0");
        world.run(1000);
        assertThat(refused.join())
                .allMatch(result -> result.errorMessage().contains("--recover --mirror m --topics t0 --recopy"));
        assertThat(world.broker.restarts).isZero();
        world.command(Desired.STOPPED, "t0");
        world.run(10_000);
        CompletableFuture<List<TopicResult>> started = world.start(Set.of(Permit.RECOPY), "t0");
        world.run(30_000);
        assertThat(started.join()).allMatch(result -> result.errorCode() == 0);
        world.assertEqual();
        assertThat(world.broker.restarts).isEqualTo(1);
    }

    @Test
    void aShortPauseALongSilenceAndAnotherPolicyAreNoGap() {
        begin(COMPACTED);
        world.command(Desired.PAUSED, "t0");
        write(5);
        world.run(40_000);
        world.command(Desired.MIRRORING, "t0");
        assertGaps(0);
        world.run(500_000);
        write(5);
        assertGaps(0);
        world.run(500_000);
        world.crash();
        world.run(1000);
        write(5);
        assertGaps(0);
    }

    @Test
    void anOutageOfTheSourceCountsAndSoDoesOneOfTheBrokerItself() {
        begin(COMPACTED);
        away(100_000);
        // Two batches: the simulated source may report the newest as written during the fetch.
        write(2);
        assertGaps(1);
        world.ledger.entries.clear();
        world.executor.crash();
        world.broker.lives++;

        write(2);
        world.run(100_000);
        world.startMirror();
        assertGaps(1);
    }

    @Test
    void aTopicThatIsNotCompactedHasNoTombstones() {
        begin(Map.of("delete.retention.ms", "60000"));
        away(100_000);
        write(5);
        assertGaps(0);
    }

    @Test
    void aFirstCopyMayTakeLongerThanTombstonesLive() {
        world.configs.put("throttle.rate", "100");
        begin(COMPACTED);
        write(100);
        world.run(300_000);
        assertThat(world.copied()).isZero();
        assertThat(world.ledger.entries).isEmpty();
    }

    private boolean mayHoldDeletedKeys() {
        return world.status("t0").details().stream().anyMatch(detail -> detail.contains("may contain deleted keys"));
    }
}
