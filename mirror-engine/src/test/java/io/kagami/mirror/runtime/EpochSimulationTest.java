package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leader epochs of the source that run away from ours. */
class EpochSimulationTest {
    private final SimWorld world = new SimWorld(12);
    private SimSourceLog log;

    private void begin() {
        world.source.create("t0", 1);
        log = world.source.topics.get("t0").partitions.get(0);
        world.startMirror();
        world.source.produce(log);
        world.run(8000);
    }

    /** Another leader, of that epoch, writes. */
    private void elect(int epoch) {
        log.epoch = epoch;
        log.epochStarts.put(epoch, log.end);
        world.source.produce(log);
    }

    private PartitionState state() {
        return world.broker.states.entrySet().stream()
                .filter(e -> e.getKey().topic().equals("t0"))
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    private SimLog here() {
        return world.broker.logs.entrySet().stream()
                .filter(e -> e.getKey().topic().equals("t0"))
                .findFirst()
                .orElseThrow()
                .getValue();
    }

    @Test
    void m9_aJumpFailsThePartitionBeforeAnythingIsAppendedAndAnOperatorMayAcceptIt() {
        begin();
        long end = here().end;
        elect(log.epoch + 1_000_000);
        world.run(20_000);
        assertThat(state().phase()).isEqualTo(Phase.FAILED);
        assertThat(state().retryAttempt()).isEqualTo(-1);
        assertThat(state().errorMessage()).contains("jumped to " + log.epoch, "--recover");
        assertThat(here().end).isEqualTo(end);
        world.recover("t0");
        world.run(20_000);
        world.assertEqual();
        assertThat(here().leaderEpoch).isEqualTo(log.epoch + EpochFence.HEADROOM);
    }

    @ParameterizedTest
    @ValueSource(ints = {EpochFence.EPOCH_MAX + 1, Integer.MAX_VALUE})
    void m9_anEpochWithoutRoomAboveItIsNeverFollowed(int epoch) {
        begin();
        long end = here().end;
        elect(epoch);
        for (int i = 0; i < 2; i++) {
            world.run(20_000);
            assertThat(state().phase()).isEqualTo(Phase.FAILED);
            assertThat(state().errorMessage()).contains("exceeds the supported maximum");
            assertThat(here().end).isEqualTo(end);
            world.recover("t0");
        }
    }

    @Test
    void m7_aSourceWhoseEpochsFallIsNotFollowedUntilAnOperatorSaysSo() {
        world.source.create("t1", 1);
        begin();
        elect(log.epoch + 5);
        world.run(5000);
        long end = here().end;
        int before = log.epoch;
        // restored from a backup: an older epoch, and what was written since is gone and written anew
        log.epochStarts.tailMap(before, true).clear();
        log.epoch = before - 3;
        log.epochStarts.put(log.epoch, log.end);
        world.source.produce(log);
        world.run(25_000);
        assertThat(state().phase()).as("it may be a broker that lags").isEqualTo(Phase.MIRRORING);
        world.run(20_000);
        assertThat(state().phase()).isEqualTo(Phase.FAILED);
        assertThat(state().retryAttempt()).isEqualTo(-1);
        assertThat(state().errorMessage()).contains("decreased from " + before + " to " + log.epoch);
        assertThat(here().end).isEqualTo(end);
        world.recover("t0");
        world.run(20_000);
        assertThat(state().errorMessage()).as("now the logs are compared").doesNotContain("decreased");
        assertThat(here().end).isEqualTo(end);
    }

    /** As a broker that loses power does it, whose partition has no other replica. */
    private void crash() {
        world.client.disconnect(log.leader);
        log.crash(1);
        log.append(0);
        log.append(0);
    }

    @Test
    void aSourceThatWroteOtherRecordsInTheSameEpochIsNotFollowedUntilAnOperatorSaysSo() {
        begin();
        world.source.produce(log);
        world.run(1000);
        long common = log.history.lastKey();
        long end = here().end;
        crash();
        world.run(20_000);
        assertThat(state().phase()).isEqualTo(Phase.FAILED);
        assertThat(state().retryAttempt()).isEqualTo(-1);
        assertThat(state().errorMessage())
                .contains("from offset " + common + " the source has different records in the same leader epoch");
        assertThat(here().end).as("nothing was cut").isEqualTo(end);
        world.recover("t0", Permit.TRUNCATE_LOCAL);
        world.run(20_000);
        world.assertEqual();
    }

    @Test
    void suchASourceIsFollowedWhereTheTopicAllowsToFollowAnUncleanOne() {
        begin();
        world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
        world.broker.auditor.permitted.add("t0");
        world.source.produce(log);
        world.run(1000);
        crash();
        world.run(20_000);
        assertThat(state().phase()).isEqualTo(Phase.MIRRORING);
        world.assertEqual();
    }

    @Test
    void manyElectionsCostFewRaises() {
        begin();
        Set<Integer> ours = new TreeSet<>();
        for (int i = 0; i < 30; i++) {
            elect(log.epoch + 1);
            world.run(3000);
            ours.add(here().leaderEpoch);
            assertThat(here().leaderEpoch).isGreaterThanOrEqualTo(log.epoch);
        }
        assertThat(ours).hasSizeBetween(3, 6);
        world.assertEqual();
    }
}
