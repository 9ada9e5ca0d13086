package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.core.ConfigRules;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A whole mirror against a scripted source, in one thread and with a clock that jumps. Replay one with {@code -Dseed=N}; {@code -Dseeds=N} runs more. */
class MirrorSimulationTest {
    static final class World extends SimWorld {
        World(long seed) {
            super(seed);
        }
    }

    static List<Long> seeds(int standard) {
        String one = System.getProperty("seed");
        if (one != null) {
            return List.of(Long.parseLong(one));
        }
        long first = Long.getLong("seeds.from", 1);
        List<Long> seeds = new ArrayList<>();
        for (int i = 0; i < Integer.getInteger("seeds", standard); i++) {
            seeds.add(first + i);
        }
        System.out.println(
                "simulation seeds " + first + " to " + (first + seeds.size() - 1) + "; replay with -Dseed=N");
        return seeds;
    }

    @Test
    void everyAnswerIsClosedAndTheBudgetComesBackWhenTheMirrorCloses() {
        for (long seed : seeds(20)) {
            World world = new World(seed);
            world.source.create("t0", 3);
            world.startMirror();
            for (int i = 0; i < 30; i++) {
                world.run(200);
                world.source.produce(world.source.randomLog());
            }
            world.executor.post(world.mirror::close);
            world.run(10_000);
            assertThat(world.client.open).as("open answers, seed " + seed).isEmpty();
            assertThat(world.budget.used()).as("bytes in flight, seed " + seed).isZero();
        }
    }

    @Test
    void aStopEndsFromAnyPointWithTheSourceDeadAndNothingIsAppendedAfterIt() {
        for (long seed : seeds(60)) {
            World world = new World(seed);
            world.source.create("t0", 2);
            world.startMirror();
            for (int i = 0; i < world.sim.random.nextInt(20); i++) {
                world.run(world.sim.random.nextInt(200));
                world.source.produce(world.source.randomLog());
            }
            world.run(world.sim.random.nextInt(1500));
            if (world.broker.topics.isEmpty()) {
                continue; // not discovered yet
            }
            CompletableFuture<List<TopicResult>> stopped = world.command(Desired.STOPPED, "t0");
            world.run(world.sim.random.nextInt(30));
            for (int node = 1; node <= 3; node++) {
                world.source.down.add(node);
                world.client.disconnect(node);
            }
            if (world.sim.chance(0.5)) {
                world.crash();
                world.run(20_000);
                stopped = world.command(Desired.STOPPED, "t0"); // a repeat is a success
            }
            world.run(20_000);
            assertThat(stopped).as("seed " + seed).isCompleted();
            assertThat(stopped.join()).allMatch(result -> result.errorCode() == 0);
            world.broker.logs.forEach((id, log) -> {
                assertThat(world.broker.states.get(id).phase())
                        .as("seed " + seed)
                        .isEqualTo(Phase.STOPPED);
                assertThat(log.writable).as("seed " + seed).isTrue();
                log.batches.values().stream().filter(b -> b.bytes().length > 0).forEach(b -> assertThat(log.leaderEpoch)
                        .isGreaterThan(b.epoch()));
            });
        }
    }

    @Test
    void aStoppedTopicIsLeftAloneUntilItIsStartedByName() {
        World world = new World(42);
        world.source.create("t0", 1);
        world.startMirror();
        world.run(5000);
        world.command(Desired.STOPPED, "t0");
        world.run(10_000);
        world.source.produce(world.source.randomLog());
        world.start("all");
        world.run(10_000);
        LocalTopic topic = world.broker.topics.get("t0");
        assertThat(topic.desired()).isEqualTo(Desired.STOPPED);
        // what the stop wrote behind the records is not at the source, but it is nobody's
        CompletableFuture<List<TopicResult>> started = world.start("t0");
        world.run(10_000);
        assertThat(started.join()).allMatch(result -> result.errorCode() == 0);
        world.assertEqual();
    }

    @Test
    void anotherClusterAtTheSameAddressFailsEveryPartitionAndNothingOfItIsAppended() {
        World world = new World(7);
        world.source.create("t0", 2);
        world.startMirror();
        world.run(5000);
        world.source.produce(world.source.randomLog());
        world.run(5000);
        world.source.clusterId = "another-cluster";
        for (int node = 1; node <= 3; node++) {
            world.client.disconnect(node);
        }
        world.source.produce(world.source.randomLog());
        world.run(10_000);
        world.broker.states.values().forEach(state -> {
            assertThat(state.phase()).isEqualTo(Phase.FAILED);
            assertThat(state.retryAttempt()).isEqualTo(-1);
            assertThat(state.errorMessage()).contains("another-cluster").contains(SimSource.CLUSTER_ID);
        });
    }

    @Test
    void anEmptyLogIsNotPutWhereAnotherClusterAtTheAddressBegins() {
        for (long seed : seeds(40)) {
            World world = new World(seed);
            world.source.create("t0", 1);
            world.startMirror();
            world.run(3000);
            impostor(world, true);
            world.run(3000);
            assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
            impostor(world, false);
            world.recover("t0");
            while (world.phase("t0") == Phase.FAILED) {
                world.run(1);
            }
            // it comes back between the look at the cluster's id and the question for the log start
            impostor(world, true);
            world.source.topics.get("t0").partitions.get(0).trim(Long.MAX_VALUE);
            world.run(3000);
            assertThat(world.broker.restarts).as("seed %d", seed).isZero();
        }
    }

    private static void impostor(World world, boolean there) {
        world.source.impostor(there);
        world.source.nodes.keySet().forEach(world.client::disconnect);
    }

    @Test
    void aMirrorOfTheClusterItselfIsRefusedAndTakesNoTopic() {
        World world = new World(9);
        world.source.create("t0", 1);
        world.source.clusterId = world.broker.clusterId();
        world.startMirror();
        CompletableFuture<List<TopicResult>> started = world.start("t0");
        world.run(10_000);
        assertThat(started).isCompletedExceptionally();
        assertThatThrownBy(started::join).hasMessageContaining("the destination cluster itself");
        assertThat(world.describe(false).sourceStatus())
                .startsWith("the source is the destination cluster itself")
                .contains("delete the mirror and create it with the address of the source")
                .doesNotContain("no connection");
        assertThat(world.broker.topic("t0")).isEmpty();
    }

    @Test
    void aTopicCreatedAnewAtTheSourceIsNeverAppendedToTheOldLog() {
        World world = new World(8);
        world.source.create("t0", 1);
        world.startMirror();
        world.source.produce(world.source.randomLog());
        world.run(5000);
        world.source.topics.clear();
        world.source.create("t0", 1);
        world.source.produce(world.source.randomLog());
        world.run(20_000);
        assertThat(world.broker.states).hasSize(1);
        world.broker.states.values().forEach(state -> {
            assertThat(state.phase()).isEqualTo(Phase.FAILED);
            assertThat(state.errorMessage()).contains("recreated");
        });
    }

    @Test
    void noPermissionCutsRecordsOfATopicThatTheSourceHasCreatedAnew() {
        World world = new World(18);
        world.source.create("t0", 1);
        world.startMirror();
        for (int i = 0; i < 5; i++) {
            world.source.produce(world.source.randomLog());
        }
        world.run(5000);
        long end = world.broker.logs.values().iterator().next().end;
        world.source.topics.clear();
        world.source.create("t0", 1);
        world.source.produce(world.source.randomLog());
        world.run(20_000);
        for (Set<Permit> permits : List.of(Set.<Permit>of(), Set.of(Permit.TRUNCATE_LOCAL))) {
            CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
            MirrorCommands commands = world.mirror.commands();
            world.executor.post(() -> commands.recover(List.of("t0"), List.of(), permits, answer));
            world.run(20_000);
            world.broker.states.values().forEach(state -> {
                assertThat(state.retryAttempt()).isEqualTo(-1);
                assertThat(state.errorMessage()).contains("recreated", "delete the destination topic");
            });
            assertThat(world.broker.logs.values()).singleElement().satisfies(log -> {
                assertThat(log.end).isEqualTo(end);
                assertThat(log.cuts).isZero();
            });
        }
    }

    @Test
    void everyStopWhoseMarkIsCutAgainHasItsOwnEntryInTheLedger() {
        World world = new World(19);
        world.source.create("t0", 1);
        world.startMirror();
        world.source.produce(world.source.randomLog());
        world.run(5000);
        for (int i = 1; i <= 3; i++) {
            world.stop(Set.of(), "t0");
            world.run(10_000);
            CompletableFuture<List<TopicResult>> started = world.start(Set.of(Permit.TRUNCATE_LOCAL), "t0");
            world.run(10_000);
            assertThat(started.join()).allMatch(result -> result.errorCode() == 0);
            assertThat(world.ledger.entries.values()).as("entries").hasSize(i);
        }
        world.assertEqual();
    }

    /** A leader that has been replaced, and does not know it, sends once more what was cut. */
    @Test
    void whatIsCutASecondTimeInOneEpochOfTheSourceIsAnotherLoss() {
        World world = new World(20);
        world.source.create("t0", 1);
        world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
        world.startMirror();
        SimSourceLog log = world.source.topics.get("t0").partitions.get(0);
        for (int i = 0; i < 10; i++) {
            world.source.produce(log);
        }
        world.run(5000);
        SimSourceLog old = log.copy();
        long cut = log.history.floorKey(log.end / 2);
        log.history.tailMap(cut, true).clear();
        log.end = cut;
        world.source.elect(log);
        world.run(10_000);
        long lost = old.end;
        assertThat(world.ledger.entries).hasSize(1);

        List<SimSourceLog> partitions = world.source.topics.get("t0").partitions;
        world.source.produce(old);
        old.epoch = log.epoch; // or nobody would ask it
        old.epochStarts.put(old.epoch, old.end);
        partitions.set(0, old);
        world.run(10_000);
        partitions.set(0, log);
        world.source.produce(log);
        world.run(10_000);
        assertThat(world.ledger.entries.values())
                .extracting(LedgerEntry::lastOffset)
                .containsExactly(lost - 1, old.end - 1);
        world.assertEqual();
    }

    @Test
    void aTopicDeletedAtTheSourceFailsForGoodAfterTwoLooksAndKeepsItsRecords() {
        World world = new World(9);
        world.source.create("t0", 1);
        world.source.create("t1", 1);
        world.startMirror();
        world.source.produce(world.source.topics.get("t0").partitions.get(0));
        world.run(5000);
        world.source.topics.remove("t0");
        world.run(20_000);
        world.broker.states.forEach((id, state) -> {
            if (id.topic().equals("t0")) {
                assertThat(state.phase()).isEqualTo(Phase.FAILED);
                assertThat(state.retryAttempt()).isEqualTo(-1);
                assertThat(world.broker.logs.get(id).end).isPositive();
            } else {
                assertThat(state.phase()).isEqualTo(Phase.MIRRORING);
            }
        });
    }

    @Test
    void kafka7897_kafka7959_anUncleanElectionAtTheSourceFailsThePartitionAndCutsNothing() {
        World world = new World(10);
        world.source.create("t0", 1);
        world.startMirror();
        SimSourceLog log = world.source.topics.get("t0").partitions.get(0);
        for (int i = 0; i < 10; i++) {
            world.source.produce(log);
        }
        world.run(5000);
        long end = log.end;
        // the new leader has only the first half
        long cut = log.history.floorKey(end / 2);
        log.history.tailMap(cut, true).clear();
        log.end = cut;
        world.source.elect(log);
        world.source.produce(log);
        world.run(10_000);
        world.broker.states.values().forEach(state -> {
            assertThat(state.phase()).isEqualTo(Phase.FAILED);
            assertThat(state.retryAttempt()).isEqualTo(-1);
            assertThat(state.errorMessage()).contains("diverge").contains("[" + cut + ", " + end + ")");
        });
        world.broker.logs.values().forEach(here -> assertThat(here.end).isEqualTo(end));
    }

    @Test
    void m6_uncleanElectionsInARowAreFollowedToTheSourcesFinalLogWhereTheTopicAllowsIt() {
        int cuts = 0;
        for (long seed : seeds(100)) {
            World world = new World(seed);
            try {
                world.source.create("t0", 2);
                world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
                world.startMirror();
                for (int i = 0; i < 40; i++) {
                    world.run(world.sim.random.nextInt(300));
                    SimSourceLog log = world.source.randomLog();
                    switch (world.sim.random.nextInt(6)) {
                        case 0 -> world.source.electUnclean(log);
                        case 1 -> world.crash();
                        case 2 -> world.source.elect(log);
                        default -> world.source.produce(log);
                    }
                }
                world.run(5000);
                world.source.topics.get("t0").partitions.forEach(world.source::produce);
                world.run(60_000);
                world.assertEqual();
                for (Map.Entry<MirrorPartition, SimLog> e : world.broker.logs.entrySet()) {
                    SimSourceLog there = world.source
                            .topics
                            .get("t0")
                            .partitions
                            .get(e.getKey().partition());
                    assertThat(e.getValue().batches.keySet())
                            .as("batches of " + e.getKey())
                            .isEqualTo(there.history.tailMap(e.getValue().start).keySet());
                    cuts += e.getValue().cuts;
                }
            } catch (RuntimeException | AssertionError e) {
                throw world.failed(e);
            }
        }
        assertThat(cuts).isPositive();
    }

    @Test
    void m5_afterAnUncleanElectionNothingIsAppendedUntilTheReplicaThatIsAwayIsBack() {
        World world = new World(5);
        world.broker.brokers.addAll(List.of(1, 2));
        world.source.create("t0", 1);
        world.broker.configs.put("t0", Map.of(ConfigRules.UNCLEAN_ELECTION, "true"));
        world.startMirror();
        SimSourceLog log = world.source.randomLog();
        for (int i = 0; i < 10; i++) {
            world.source.produce(log);
        }
        world.run(8000);
        world.assertEqual();
        world.broker.follower(2, false);
        world.run(1000);
        log.loseTail(3);
        long cut = log.end;
        log.lead(1 + log.leader % 3, 1);
        for (int i = 0; i < 10; i++) {
            world.source.produce(log);
            world.run(60_000);
        }
        SimLog here = world.broker.logs.values().iterator().next();
        assertThat(here.end).isLessThanOrEqualTo(cut);
        assertThat(world.broker.states.values())
                .extracting(PartitionState::phase)
                .containsExactly(Phase.ULE_RECOVERY);
        assertThat(world.describe(true).topics().get(0).partitions().get(0).errorMessage())
                .contains("waiting until all assigned replicas", "still waiting for broker 2");
        world.broker.follower(2, true);
        world.run(10_000);
        world.assertEqual();
    }

    @Test
    void m44_aClockThatIsAheadDeletesRecordsHereTooEarlyAndTheMirrorGoesOnBehindThem() {
        World world = new World(44);
        world.source.create("t0", 2);
        world.startMirror();
        List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
        for (int round = 1; round <= 4; round++) {
            for (int i = 0; i < 10; i++) {
                logs.forEach(world.source::produce);
            }
            world.run(8000);
            assertThat(world.copied()).isEqualTo(2);
            // all of it is older than retention.ms, as this broker sees it
            world.broker.logs.values().forEach(log -> log.restartAt(log.end));
            if (round % 2 == 0) {
                world.crash(false);
            }
        }
        logs.forEach(world.source::produce);
        world.run(8000);
        assertThat(world.copied()).isEqualTo(2);
        assertThat(world.broker.logs.values()).allMatch(log -> log.batches.size() == 1);
        assertThat(world.broker.states.values()).allMatch(state -> state.phase() == Phase.MIRRORING);
        assertThat(world.ledger.entries).isEmpty();
    }

    @Test
    void kafka8722_kafka4384_kafka765_aDamagedBatchIsNotAppendedAndFailsItsPartitionAlone() {
        World world = new World(11);
        world.source.create("t0", 2);
        world.startMirror();
        List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
        for (SimSourceLog log : logs) {
            for (int i = 0; i < 10; i++) {
                world.source.produce(log);
            }
        }
        world.run(5000);
        long before = logs.get(0).end;
        logs.forEach(world.source::produce);
        long damaged = logs.get(0).history.lastKey();
        byte[] bytes = logs.get(0).history.get(damaged).bytes();
        bytes[bytes.length - 1] ^= 1;
        for (int i = 0; i < 10; i++) {
            logs.forEach(world.source::produce);
        }
        world.run(60_000);
        world.broker.states.forEach((id, state) -> assertThat(state.phase() == Phase.MIRRORING)
                .as("%s is %s", id, state)
                .isEqualTo(id.partition() == 1));
        world.broker.logs.forEach((id, here) -> assertThat(here.end)
                .as("%s", id)
                .isBetween(
                        id.partition() == 1 ? logs.get(1).end : before,
                        id.partition() == 1 ? logs.get(1).end : damaged));
    }

    @Test
    void anAnswerAboveTheHardLimitFailsTheOnePartitionThatCausesItWithSizes() {
        for (long seed : seeds(20)) {
            World world = new World(seed);
            world.source.create("t0", 6);
            world.startMirror();
            List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
            for (int i = 0; i < 10; i++) {
                logs.forEach(world.source::produce);
            }
            world.run(5000);
            // more than an answer normally has, so only a batch that is larger by itself comes above it
            world.source.frameBytesMax = 10_000;
            world.source.produceLarge(logs.get(2), 20_000);
            for (int i = 0; i < 20; i++) {
                logs.forEach(world.source::produce);
                world.run(world.sim.random.nextInt(300));
            }
            world.run(30_000);
            world.broker.states.forEach((id, state) -> {
                boolean guilty = id.partition() == 2;
                String what = id + " is " + state + ", seed " + seed;
                // one that has failed is also seen while it is being tried again
                boolean well = state.phase() == Phase.MIRRORING && state.retryAttempt() == 0;
                assertThat(well).as(what).isEqualTo(!guilty);
                if (state.phase() == Phase.FAILED) {
                    assertThat(state.errorMessage())
                            .as(what)
                            .contains("a frame of 20", "at most 10000")
                            .contains("mirror.fetch.hard.max.bytes");
                } else if (!guilty) {
                    assertThat(world.broker.logs.get(id).end).as(what).isEqualTo(logs.get(id.partition()).end);
                }
            });
            // and it goes on by itself when the limit is raised
            world.source.frameBytesMax = Integer.MAX_VALUE;
            world.run(700_000);
            world.assertEqual();
        }
    }

    @Test
    void aRateIsKeptToOverAllConnectionsAndNothingIsLost() {
        for (long seed : seeds(10)) {
            World world = new World(seed);
            world.configs.put("throttle.rate", "2000");
            world.source.create("t0", 4);
            List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
            for (int i = 0; i < 40; i++) {
                logs.forEach(world.source::produce);
            }
            long bytes = logs.stream()
                    .flatMap(log -> log.history.values().stream())
                    .mapToLong(batch -> batch.bytes().length)
                    .sum();
            world.startMirror();
            long took = 0;
            while (took < 600_000 && world.copied() < logs.size()) {
                world.run(500);
                took += 500;
            }
            assertThat(took).as("ms for %d bytes, seed %d", bytes, seed).isBetween(bytes / 2 - 8000, 600_000 - 1L);
            world.run(10_000);
            world.assertEqual();
        }
    }
}
