package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.copy.fetch.FetcherWatch;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.source.SourceLog;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Sources that are unreachable, throttled or changing leaders, and destination logs that go offline. */
class OutageTest {
    private static final int OUTAGE_MINUTES = Integer.getInteger("outage.minutes", 10);

    private static SourceLog mirrored(MirrorWorld world, int partitions) {
        world.source.create("t0", partitions).partitions.forEach(world.source::produce);
        world.startMirror();
        world.awaitEqual();
        return world.source.log("t0", 0);
    }

    private static void neverFails(MirrorWorld world) {
        world.auditor.always(() -> assertThat(world.states("t0"))
                .allMatch(state -> state.retryAttempt() == 0 && state.phase() != Phase.FAILED));
    }

    private static double failedPartitions(MirrorWorld world) {
        return world.world.node(1).mirrorGauge("partitions", "state", "FAILED");
    }

    private static MirrorHealth health(MirrorWorld world) {
        return world.operator.describe().health();
    }

    @Test
    void m2_theLeaderMovesAHundredTimesAndNoPartitionEverHasTwoFetchers() {
        simulate(world -> {
            mirrored(world, 3);
            neverFails(world);
            FetcherWatch watch = new FetcherWatch(world.world.node(1));
            world.auditor.always(watch::assertNoPartitionHasTwoFetchers);
            Set<Integer> leaders = new HashSet<>();
            for (int i = 0; i < 100; i++) {
                SourceLog log = world.source.log("t0", i % 3);
                world.source.elect(log);
                leaders.add(log.leader);
                world.source.produce(log);
                world.run(world.random.nextInt(400));
            }
            assertThat(leaders).hasSize(3);
            world.run(10_000);
            world.assertEqual();
            assertThat(world.ledger()).isEmpty();
        });
    }

    /** The wait decides whether a fetch or the periodic check of the log start finds the gap. */
    @Test
    void m12_withThePolicyHaltNothingIsCutForAGap() {
        simulate(3, world -> {
            world.configs.put("retention.gap.policy", "halt");
            SourceLog log = mirrored(world, 1);
            ok(world.operator.pause("t0"));
            world.run(1000 + world.random.nextInt(3000));
            world.source.produce(log, 5);
            log.trim(log.end);
            long start = world.log("t0", 0).start();
            world.operator.resume("t0");
            world.run(10_000);
            assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
            assertThat(world.log("t0", 0).start())
                    .isEqualTo(start)
                    .isLessThan(world.log("t0", 0).end());
        });
    }

    /** The next response of the source may arrive before or after the append has failed. */
    @Test
    void aLogThatGoesOfflineFailsItsPartitionUntilTheDiskIsRepaired() {
        simulate(3, world -> {
            SourceLog log = mirrored(world, 1);
            for (int i = 0; i < 20; i++) {
                world.source.produce(log);
                world.run(world.random.nextInt(5));
            }
            world.world.node(1).data().under("/t0-").fail(call -> true);
            world.source.produce(log);
            world.run(10_000);
            assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
            assertThat(world.operator.status("t0", 0).errorMessage()).isNotEmpty();
            world.world.node(1).data().repair();
            world.awaitEqual();
        });
    }

    @Test
    void aLogThatCannotBeOpenedIsNamed() {
        simulate(world -> {
            mirrored(world, 1);
            world.world.node(1).data().under("/t0-").fail(call -> true);
            world.crash(false);
            world.run(2_000);
            assertThat(health(world).source()).isEqualTo(StatusCode.CONNECTED.of());
            assertThat(health(world).notes()).anyMatch(notice(StatusCode.NOT_MIRRORING, "partitions", "t0-0"));
            world.world.node(1).data().repair();
            world.await(
                    "the log", () -> !world.topic("t0").partition(0).offline().contains(1));
            world.run(10_000);
            assertThat(health(world)).matches(MirrorHealth::isHealthy);
        });
    }

    @Test
    void aLedgerThatCannotBeOpenedIsNotReadAsEmpty() {
        simulate(world -> {
            SourceLog log = mirrored(world, 1);
            world.source.produce(log, 2);
            log.trim(log.end);
            world.await("the gap", () -> !world.ledger().isEmpty());
            world.world.node(1).data().under(OwnTopics.MIRROR_LEDGER).fail(call -> true);
            world.crash(false);
            assertThatThrownBy(world.operator::ledger)
                    .isInstanceOfSatisfying(RequestFailed.class, failed -> assertThat(failed.error())
                            .isEqualTo(Errors.KAFKA_STORAGE_ERROR));
            world.world.node(1).data().repair();
            world.run(10_000);
            assertThat(world.operator.ledger()).hasSize(1);
        });
    }

    @Test
    void aFailureIsReportedWhileItsStateCannotBeStored() {
        simulate(world -> {
            world.configs.put("retention.gap.policy", "halt");
            SourceLog log = mirrored(world, 1);
            world.run(3_000);
            world.world.node(1).data().under(OwnTopics.MIRROR_STATE).fail(call -> call == DiskCall.WRITE);
            world.source.produce(log, 2);
            log.trim(log.end);
            world.run(10_000);
            assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);
            MirrorPartitionDescription unstored = world.operator.status("t0", 0);
            assertThat(unstored.state()).as("%s", unstored).isEqualTo("FAILED");
            assertThat(unstored.notes()).anyMatch(notice(StatusCode.STATE_NOT_STORED, "state", Phase.FAILED));
            assertThat(failedPartitions(world)).isOne();
            world.world.node(1).data().repair();
            world.awaitPhase("t0", Phase.FAILED);
            world.run(2_000);
            assertThat(world.operator.status("t0", 0).error()).isNotNull();
            assertThat(world.operator.status("t0", 0).notes()).noneMatch(notice(StatusCode.STATE_NOT_STORED));
            assertThat(failedPartitions(world)).isOne();
        });
    }

    @Test
    @Tag("full")
    void m15_anUnreachableSourceIsRetriedEveryFewSecondsAndNothingFailsOrGrows() {
        simulate(world -> {
            mirrored(world, 4);
            assertThat(logLinesDuring(() -> {
                        world.source.dropsConnections = true;
                        world.source.disconnectAll();
                        world.run(120_000);
                    }))
                    .isNotEmpty()
                    .hasSizeLessThan(20);
            int events = world.world.scheduler().queuedEvents();
            assertThat(logLinesDuring(() -> world.run(OUTAGE_MINUTES * 60_000L)))
                    .hasSizeLessThan(OUTAGE_MINUTES);
            assertThat(world.world.scheduler().queuedEvents()).as("timers").isLessThan(events + 20);
            assertThat(world.states("t0"))
                    .allMatch(state -> state.phase() == Phase.MIRRORING && state.retryAttempt() == 0);
            assertThat(health(world).source())
                    .matches(notice(StatusCode.SOURCE_UNREACHABLE, "since", "2026-01-01T00:00"));
            assertThat(world.operator.describe().topics().get(0).partitions()).allMatch(each -> each.lag() == -1);
            List<Long> attempts = world.source.refusedAtMs;
            assertThat(attempts).hasSizeGreaterThan(OUTAGE_MINUTES * 12);
            // The client's backoff is 5 seconds at most, with 20 % jitter.
            for (int i = 1; i < attempts.size(); i++) {
                assertThat(attempts.get(i) - attempts.get(i - 1)).isLessThan(6_100);
            }
            world.source.logs("t0").forEach(world.source::produce);
            world.source.dropsConnections = false;
            world.run(7_000);
            world.assertEqual();
            assertThat(health(world)).matches(MirrorHealth::isHealthy);
        });
    }

    static List<ILoggingEvent> logLinesDuring(Runnable action) {
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger("io.kagami.mirror");
        Level before = logger.getLevel();
        logger.setLevel(Level.INFO);
        lines.start();
        logger.addAppender(lines);
        try {
            action.run();
        } finally {
            logger.detachAppender(lines);
            logger.setLevel(before);
        }
        return lines.list;
    }

    @Test
    void m25_aQuotaOfTheSourceIsKeptToAndToldAndIsNoTimeout() {
        simulate(world -> {
            mirrored(world, 6);
            neverFails(world);
            world.source.throttleMs = 5_000;
            world.run(10_000);
            int before = world.source.fetches;
            int connections = world.source.fetchConnections;
            int minutes = 2;
            for (int i = 0; i < minutes; i++) {
                world.source.produce(world.source.randomLog());
                world.run(60_000);
            }
            assertThat(world.source.fetches - before).isBetween(connections + 1, connections * (minutes * 60 / 5 + 1));
            assertThat(world.source.fetchConnections).isEqualTo(connections);
            assertThat(health(world).notes()).contains(StatusCode.SOURCE_QUOTA.of());
            world.assertEqual();
            world.source.throttleMs = 0;
            world.run(10_000);
            assertThat(health(world)).matches(MirrorHealth::isHealthy);
        });
    }

    @Test
    @Tag("full")
    void m48_overALinkThatFlapsFiftyTimesAllArrivesBetweenTwoFlaps() {
        simulate(world -> {
            mirrored(world, 3);
            neverFails(world);
            for (int flap = 0; flap < 50; flap++) {
                world.source.stopAll();
                world.source.logs("t0").forEach(world.source::produce);
                world.run(world.random.nextInt(2_000));
                world.source.startAll();

                world.await("the records of flap " + flap, 8_000, () -> IntStream.range(0, 3)
                        .allMatch(p -> world.log("t0", p).end() == world.source.log("t0", p).end));
            }
            world.assertEqual();
            assertThat(world.ledger()).isEmpty();
        });
    }

    @Test
    void m48_manyPartitionsThatResumeAtOnceKeepToTheBudgetAndChangeNoState() {
        long budget = 4 << 20;
        simulate(1, 1, Map.of("mirror.fetch.in.flight.max.bytes", Long.toString(budget)), world -> {
            world.configs.keySet().removeIf(key -> key.startsWith("fetch."));
            mirrored(world, 100);
            List<PartitionState> states = world.states("t0");
            world.source.stopAll();
            world.source.logs("t0").forEach(log -> {
                log.appendLarge(80_000);
                world.source.produce(log);
            });
            world.run(3_000);
            AtomicLong most = new AtomicLong();
            world.auditor.always(() -> most.accumulateAndGet(world.world.node(1).fetchBytesInFlight(), Math::max));
            world.source.startAll();
            world.run(8_000);
            world.assertEqual();
            assertThat(most.get()).as("bytes in flight").isBetween(1_000_000L, budget);
            assertThat(world.states("t0")).isEqualTo(states);
        });
    }
}
