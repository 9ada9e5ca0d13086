package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.fetch.FetcherWatch;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Sources that are away, slow, or led by somebody else every moment. Nothing of that is a failure of a partition, and nothing is lost by it. */
class OutageSimulationTest {
    private static final long HOUR_MS = 3_600_000;

    private static SimWorld mirrored(long seed, int partitions) {
        SimWorld world = new SimWorld(seed);
        world.source.create("t0", partitions);
        world.source.topics.get("t0").partitions.forEach(world.source::produce);
        world.startMirror();
        world.run(10_000);
        world.assertEqual();
        return world;
    }

    private static void away(SimWorld world) {
        world.source.nodes.keySet().forEach(node -> {
            world.source.down.add(node);
            world.client.disconnect(node);
        });
    }

    private static void assertUnfailed(SimWorld world) {
        assertThat(world.broker.states.values())
                .allSatisfy(state -> assertThat(state.retryAttempt()).isZero())
                .noneMatch(state -> state.phase() == Phase.FAILED);
    }

    private static MirrorPartitionDescription only(SimWorld world) {
        return described(world).topics().get(0).partitions().get(0);
    }

    private static double failed(SimWorld world) {
        return world.registry
                .get("kagami.mirror.partitions")
                .tag("state", "FAILED")
                .gauge()
                .value();
    }

    private static MirrorDescription described(SimWorld world) {
        return world.describe(true);
    }

    @Test
    void m2_theLeaderMovesAHundredTimesAndNoPartitionEverHasTwoFetchers() {
        SimWorld world = mirrored(22, 3);
        List<SimSourceLog> logs = world.source.topics.get("t0").partitions;
        FetcherWatch seen = new FetcherWatch();
        Set<Integer> leaders = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            SimSourceLog log = logs.get(i % logs.size());
            world.source.elect(log);
            leaders.add(log.leader);
            world.source.produce(log);
            world.sim.run(world.sim.random.nextInt(400), () -> {
                world.broker.auditor.afterEvent();
                seen.assertNoPartitionHasTwoFetchers(world.mirror.leader());
            });
            assertUnfailed(world);
        }
        assertThat(leaders).hasSize(3);
        world.run(10_000);
        world.assertEqual();
        assertThat(world.ledger.entries).isEmpty();
    }

    /** Whenever the mirror hears of it: by a fetch, or by a look at where the source's logs start. */
    @Test
    void m12_withThePolicyHaltNothingIsCutForAGap() {
        for (int wait = 0; wait < 3000; wait += 100) {
            SimWorld world = new SimWorld(wait);
            world.configs.put("retention.gap.policy", "halt");
            SimSourceLog there = world.source.create("t0", 1).partitions.get(0);
            world.source.produce(there);
            world.startMirror();
            world.run(10_000);
            SimLog here = world.broker.logs.values().iterator().next();
            world.command(Desired.PAUSED, "t0");
            world.run(1000 + wait);
            for (int i = 0; i < 5; i++) {
                world.source.produce(there);
            }
            there.trim(there.end);
            long start = here.start;
            world.command(Desired.MIRRORING, "t0");
            world.run(10_000);
            assertThat(world.broker.states.values()).allMatch(state -> state.phase() == Phase.FAILED);
            assertThat(here.start)
                    .as("start after a wait of %s ms", wait)
                    .isEqualTo(start)
                    .isLessThan(here.end);
        }
    }

    /** An answer of the source may come before the append that met the fault has ended, or after it. */
    @Test
    void aLogThatGoesOfflineFailsItsPartitionInWhateverOrderTheNewsCome() {
        for (int seed = 0; seed < 200; seed++) {
            SimWorld world = mirrored(seed, 1);
            SimSourceLog there = world.source.topics.get("t0").partitions.get(0);
            SimLog here = world.broker.logs.values().iterator().next();
            for (int i = 0; i < 20; i++) {
                world.source.produce(there);
                world.run(world.sim.random.nextInt(5));
            }
            here.offlineUntil = world.sim.nowMs() + 20_000;
            world.source.produce(there);
            world.run(10_000);
            assertThat(world.phase("t0")).as("seed %s", seed).isEqualTo(Phase.FAILED);
            assertThat(only(world).errorMessage()).as("seed %s", seed).isNotEmpty();
            world.run(60_000);
            assertThat(world.phase("t0")).as("seed %s", seed).isEqualTo(Phase.MIRRORING);
            world.assertEqual();
        }
    }

    @Test
    void aFailureIsToldThoughTheDiskDoesNotTakeTheState() {
        SimWorld world = new SimWorld(5);
        world.configs.put("retention.gap.policy", "halt");
        SimSourceLog there = world.source.create("t0", 1).partitions.get(0);
        world.source.produce(there);
        world.startMirror();
        world.run(10_000);
        world.command(Desired.PAUSED, "t0");
        world.run(1000);
        world.source.produce(there);
        world.source.produce(there);
        there.trim(there.end);
        world.command(Desired.MIRRORING, "t0");
        double usual = world.broker.journal;

        while (world.status("t0").phase() != Phase.MIRRORING) {
            world.run(1);
        }
        world.broker.journal = 1;
        world.run(10_000);
        assertThat(world.status("t0").phase()).isEqualTo(Phase.MIRRORING);
        assertThat(only(world).state()).isEqualTo("FAILED");
        assertThat(only(world).errorMessage()).contains("partition state FAILED cannot be stored", "not proposed");
        assertThat(failed(world)).isEqualTo(1);
        world.broker.journal = usual;
        world.run(10_000);
        assertThat(world.status("t0").phase()).isEqualTo(Phase.FAILED);
        assertThat(only(world).errorMessage()).isNotEmpty().doesNotContain("cannot be stored");
        assertThat(failed(world)).isEqualTo(1);
    }

    @Test
    void m15_aSourceThatIsAwayForSixHoursIsAskedEveryFewSecondsAndNothingFailsOrGrows() {
        SimWorld world = mirrored(15, 4);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("io.kagami.mirror");
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        log.start();
        logger.addAppender(log);
        try {
            away(world);
            world.run(HOUR_MS);
            int pending = world.sim.pending();
            world.run(5 * HOUR_MS);
            assertThat(world.sim.pending()).as("timers").isLessThan(pending + 20);
            assertThat(log.list).as("lines of six hours").isNotEmpty().hasSizeLessThan(6 * 60);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
            logger.setAdditive(true);
        }
        assertUnfailed(world);
        assertThat(world.broker.states.values()).allMatch(state -> state.phase() == Phase.MIRRORING);
        assertThat(described(world).sourceStatus()).contains("no connection to the source since 1970-01-01T00:1");
        assertThat(described(world).topics().get(0).partitions()).allMatch(p -> p.lag() == -1);
        List<Long> asked = world.source.refusedAtMs;
        for (int i = 1; i < asked.size(); i++) {
            assertThat(asked.get(i) - asked.get(i - 1))
                    .as("ms without a question")
                    .isLessThan(5_100);
        }
        world.source.topics.get("t0").partitions.forEach(world.source::produce);
        world.source.down.clear();
        world.run(6_000);
        world.assertEqual();
        assertThat(described(world).sourceStatus()).isEqualTo("connected");
    }

    @Test
    void aLogThatCannotBeWrittenHereIsNamed() {
        SimWorld world = mirrored(16, 1);
        world.broker.logs.values().iterator().next().offlineUntil = Long.MAX_VALUE;
        assertThat(described(world).sourceStatus())
                .startsWith("connected; not mirroring because the destination log is offline (see the server log): t");
        world.broker.logs.values().forEach(log -> log.offlineUntil = 0);
        assertThat(described(world).sourceStatus()).isEqualTo("connected");
    }

    @Test
    void m25_aQuotaOfTheSourceIsKeptToAndToldAndIsNoTimeout() {
        SimWorld world = mirrored(25, 6);
        world.source.throttleMs = 5_000;
        world.run(10_000);
        int before = world.source.fetches;
        int connections = world.client.fetching.size();
        long minutes = 30;
        for (int i = 0; i < minutes; i++) {
            world.source.produce(world.source.randomLog());
            world.run(60_000);
        }
        assertThat(world.source.fetches - before).isGreaterThan(connections).isLessThanOrEqualTo((int)
                (connections * (minutes * 60 / 5 + 1)));
        assertThat(world.client.fetching).as("connections that were needed").hasSize(connections);
        assertUnfailed(world);
        assertThat(described(world).sourceStatus()).contains("throttled by a source quota");
        world.assertEqual();
        world.source.throttleMs = 0;
        world.run(10_000);
        assertThat(described(world).sourceStatus()).isEqualTo("connected");
    }

    @Test
    void m48_overALinkThatFlapsFiftyTimesAllArrivesBetweenTwoFlaps() {
        SimWorld world = mirrored(50, 3);
        for (int flap = 0; flap < 50; flap++) {
            away(world);
            world.source.topics.get("t0").partitions.forEach(world.source::produce);
            world.run(world.sim.random.nextInt(2_000));
            world.source.down.clear();
            world.run(5_000);
            assertThat(world.copied()).as("partitions after flap %d", flap).isEqualTo(3);
            assertUnfailed(world);
        }
        world.assertEqual();
        assertThat(world.ledger.entries).isEmpty();
    }

    @Test
    void m48_fiveThousandPartitionsThatGoOnAtOnceKeepToTheBudgetAndChangeNoState() {
        SimWorld world = new SimWorld(48);
        world.configs.keySet().removeIf(key -> key.startsWith("fetch."));
        for (int i = 0; i < 5; i++) {
            world.source.create("t" + i, 1_000);
        }
        world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
        world.startMirror();
        world.run(4_000);
        world.assertEqual();
        int states = world.broker.states.values().stream()
                .mapToInt(s -> s.stateEpoch())
                .sum();
        away(world);
        world.source
                .topics
                .values()
                .forEach(topic -> topic.partitions.forEach(log -> {
                    world.source.produceLarge(log, 2_000);
                    world.source.produce(log);
                }));
        world.run(10_000);
        world.source.down.clear();
        long[] most = new long[1];
        world.sim.run(8_000, () -> {
            world.broker.auditor.afterEvent();
            most[0] = Math.max(most[0], world.budget.used());
        });
        world.assertEqual();
        assertThat(most[0]).as("bytes in flight").isBetween(1_000_000L, 4L * 1024 * 1024);
        assertThat(world.broker.states.values().stream()
                        .mapToInt(s -> s.stateEpoch())
                        .sum())
                .as("states that were written")
                .isEqualTo(states);
    }
}
