package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorMeters;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Groups and configs of a scripted source, with a clock that jumps. */
class SyncSimulationTest {
    private static final EngineOptions OPTIONS =
            new EngineOptions(2000, 1, RetryPolicy.DEFAULT, 4 * 1024 * 1024, 128 * 1024 * 1024);
    private static final At AT = new At("t0", 0);

    private static final class World {
        final Sim sim;
        final SimSource source;
        final SimBroker broker;
        final SimGroups groups;
        final SimSynced synced;
        final SimLedger ledger;
        final FlightBudget budget = new FlightBudget(OPTIONS.inFlightBytesMax());
        final Map<String, String> extra = new HashMap<>();
        Sim.SimExecutor executor;
        SimClient client;
        Mirror mirror;

        World(long seed) {
            sim = new Sim(seed);
            source = new SimSource(sim, 3);
            broker = new SimBroker(sim, source);
            groups = new SimGroups(sim);
            synced = new SimSynced(sim);
            ledger = new SimLedger(sim);
            source.create("t0", 2);
        }

        void start() {
            executor = sim.new SimExecutor();
            client = new SimClient(sim, source);
            Map<String, String> configs = new HashMap<>(Map.of(
                    "bootstrap.servers", "host1:9092",
                    "topics.include", "t.*",
                    "fetch.max.bytes", "1024",
                    "fetch.response.max.bytes", "4096"));
            configs.putAll(extra);
            MirrorContext context = new MirrorContext(
                    "m",
                    MirrorConfig.parse(configs),
                    OPTIONS,
                    executor,
                    broker,
                    broker,
                    broker,
                    ledger,
                    groups,
                    synced,
                    new MirrorMeters(new SimpleMeterRegistry(), "m", executor));
            Mirror made =
                    new Mirror(context, budget, client, broker.pinned, SimWorld.NO_PEERS, UnaryOperator.identity());
            mirror = made;
            Sim.SimExecutor own = executor;
            broker.onChange = () -> own.post(made::reconcile);
            executor.post(made::begin);
        }

        void crash() {
            executor.crash();
            client.close();
            start();
        }

        SimSourceLog log(int partition) {
            return source.topics.get("t0").partitions.get(partition);
        }

        void produce(int partition, int batches) {
            for (int i = 0; i < batches; i++) {
                source.produce(log(partition));
            }
        }

        void run(long ms) {
            sim.run(
                    ms,
                    () -> groups.groups.forEach((group, offsets) -> offsets.forEach((at, committed) -> {
                        SimLog here = here(at.partition());
                        broker.require(committed.offset() <= here.end, group + " is ahead of the log: " + committed);
                        broker.require(committed.leaderEpoch() <= here.leaderEpoch, group + " has a future epoch");
                    })));
        }

        SimLog here(int partition) {
            return broker.logs.entrySet().stream()
                    .filter(e -> e.getKey().partition() == partition)
                    .findFirst()
                    .orElseThrow()
                    .getValue();
        }

        Long committed(String group, int partition) {
            Committed found = groups.groups.getOrDefault(group, Map.of()).get(new At("t0", partition));
            return found == null ? null : found.offset();
        }

        MirrorSync sync(String name) {
            return mirror.syncs().report().stream()
                    .filter(s -> s.name().equals(name))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void offsetsOfEveryVersionOfTheSourceArriveAndOnlyThoseOfWantedGroups() {
        for (int version : List.of(10, 17)) {
            World world = new World(version);
            world.source.fetchVersion = version;
            world.extra.put("groups.exclude", "no.*");
            world.produce(0, 20);
            long half = world.log(0).end / 2;
            for (int i = 0; i < 120; i++) {
                world.source.groups.commit("g" + i, "t0", 0, half, 0);
            }
            world.source.groups.commit("not-me", "t0", 0, half, 0);
            world.source.groups.commit("g0", "elsewhere", 3, 5, 0);
            world.source.groups.commit("g0", "t0", 1, 0, -1);
            world.source.groups.commit("g1", "t0", 1, -1, -1);
            world.start();
            world.run(10_000);
            for (int i = 0; i < 120; i++) {
                assertThat(world.committed("g" + i, 0))
                        .as("g%d, version %d", i, version)
                        .isEqualTo(half);
            }
            assertThat(world.groups.groups.get("g0"))
                    .containsOnlyKeys(AT, new At("t0", 1))
                    .containsEntry(AT, new Committed(half, 0, "of g0"));
            assertThat(world.committed("g0", 1)).isZero();
            assertThat(world.groups.groups.get("g1")).containsOnlyKeys(AT);
            assertThat(world.groups.groups).doesNotContainKey("not-me");
            assertThat(world.sync("groups").state()).isEqualTo("OK");
            assertThat(world.sync("groups").lastSuccessAgoMs()).isBetween(0L, 6000L);
        }
    }

    @Test
    void m44_aClockThatIsSetBackByADayStopsNothing() {
        World world = new World(5);
        world.extra.put("throttle.rate", "10000");
        world.produce(0, 20);
        world.start();
        world.run(5000);
        world.sim.wallSetByMs = -86_400_000;
        world.produce(0, 20);
        long end = world.log(0).end;
        world.source.groups.commit("g", "t0", 0, end, 0);
        world.executor.post(() -> world.mirror.syncs().mirroring());
        world.run(20_000);
        assertThat(world.committed("g", 0)).isEqualTo(end);
        assertThat(world.sync("groups").lastSuccessAgoMs()).isBetween(0L, 6000L);
    }

    @Test
    void anOffsetMovesBackOnlyAfterTheSourceDidAlsoAcrossARestart() {
        World world = new World(3);
        world.produce(0, 20);
        long end = world.log(0).end;
        world.source.groups.commit("g", "t0", 0, end, 0);
        world.start();
        world.run(5000);
        assertThat(world.committed("g", 0)).isEqualTo(end);
        world.source.groups.commit("other", "t0", 0, 5, 0);
        world.run(5000);
        // somebody moved it here, by hand
        world.groups.groups.get("other").put(AT, new Committed(end - 1, -1, ""));
        world.run(5000);
        assertThat(world.committed("other", 0)).isEqualTo(end - 1);
        world.crash();
        world.source.groups.commit("g", "t0", 0, 2, 0);
        world.run(5000);
        assertThat(world.committed("g", 0)).isEqualTo(2);
        assertThat(world.committed("other", 0)).isEqualTo(end - 1);
        world.source.groups.commit("other", "t0", 0, 4, 0);
        world.run(5000);
        assertThat(world.committed("other", 0)).isEqualTo(4);
    }

    @Test
    void aGroupWithMembersHereIsNamedAndLeftAlone() {
        World world = new World(4);
        world.produce(0, 20);
        world.source.groups.commit("busy", "t0", 0, 3, 0);
        world.groups.subscriptions.put("busy", Set.of("t0"));
        world.start();
        world.run(5000);
        assertThat(world.committed("busy", 0)).isNull();
        assertThat(world.sync("groups").notes())
                .anyMatch(note -> note.contains("differs: groups skipped") && note.contains("busy"));
        world.groups.subscriptions.remove("busy");
        world.run(5000);
        assertThat(world.committed("busy", 0)).isEqualTo(3);
        assertThat(world.sync("groups").notes()).noneMatch(note -> note.contains("busy"));
    }

    @Test
    void aGroupThatMovedIsAskedForAtItsNewCoordinator() {
        World world = new World(5);
        world.produce(0, 5);
        world.source.groups.commit("g", "t0", 0, 1, 0);
        int before = world.source.groups.coordinator("g");
        int now = before % 3 + 1;
        world.source.groups.listedStill.put(before, "g");
        world.source.groups.movedTo.put("g", now);
        world.start();
        world.run(5000);
        assertThat(world.committed("g", 0)).isEqualTo(1);
    }

    @Test
    void aSyncThatFailsSaysWhyAndStopsNeitherDataNorTheOther() {
        World world = new World(6);
        world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        world.produce(0, 5);
        world.source.groups.commit("g", "t0", 0, 1, 0);
        world.start();
        world.run(10_000);
        assertThat(world.sync("configs").state()).isEqualTo("FAILED");
        assertThat(world.sync("configs").errorMessage())
                .contains("TOPIC_AUTHORIZATION_FAILED")
                .contains("the destination keeps its current configs");
        assertThat(world.sync("configs").lastSuccessAgoMs()).isEqualTo(-1);
        assertThat(world.sync("groups").state()).isEqualTo("OK");
        assertThat(world.committed("g", 0)).isEqualTo(1);
        assertThat(world.here(0).end).isEqualTo(world.log(0).end);
        world.source.configsError = Errors.NONE;
        world.run(10_000);
        assertThat(world.sync("configs").state()).isEqualTo("OK");
    }

    @Test
    void settingsAreFollowedAndWhatMayRemoveRecordsWaitsForAnOperator() {
        World world = new World(7);
        world.source.configs.put("t0", new HashMap<>(Map.of("retention.ms", "1000", "segment.bytes", "5000")));
        world.start();
        world.run(5000);
        assertThat(world.broker.configs("t0")).isEqualTo(Map.of("retention.ms", "1000", "segment.bytes", "5000"));
        world.source.configs.put("t0", new HashMap<>(Map.of("retention.ms", "10", "max.message.bytes", "77")));
        world.run(5000);
        assertThat(world.broker.configs("t0")).isEqualTo(Map.of("retention.ms", "1000", "max.message.bytes", "77"));
        assertThat(world.sync("configs").state()).isEqualTo("CONFIG_HELD");
        assertThat(world.sync("configs").notes())
                .anyMatch(note -> note.contains("t0") && note.contains("from 1000 to 10"));
        world.executor.post(() -> world.mirror.syncs().acceptConfigs(List.of("t0")));
        world.run(1000);
        assertThat(world.broker.configs("t0")).isEqualTo(Map.of("retention.ms", "10", "max.message.bytes", "77"));
        assertThat(world.sync("configs").state()).isEqualTo("OK");
    }

    @Test
    void whatTheSourceKeepsLongerByItsDefaultsIsKeptHere() {
        World world = new World(9);
        world.source.defaults.putAll(Map.of("retention.ms", "-1", "segment.bytes", "5000"));
        world.start();
        world.run(5000);
        assertThat(world.broker.configs("t0")).isEqualTo(Map.of("retention.ms", "-1"));
        world.source.defaults.put("retention.ms", "1000"); // as here
        world.run(5000);
        assertThat(world.broker.configs("t0")).as("held: records might go").isEqualTo(Map.of("retention.ms", "-1"));
    }

    @Test
    void oneLastRoundOnDemandTakesWhatTheIntervalWouldTakeLater() {
        World world = new World(8);
        world.produce(0, 20);
        world.start();
        world.run(20_000);
        world.source.groups.commit("g", "t0", 0, 2, 0);
        world.source.configs.put("t0", Map.of("max.message.bytes", "77"));
        List<List<String>> done = new java.util.ArrayList<>();
        world.executor.post(() -> world.mirror.syncs().now(List.of("t0", "t1"), done::add));
        world.run(400);
        assertThat(done).containsExactly(List.of());
        assertThat(world.committed("g", 0)).isEqualTo(2);
        assertThat(world.broker.configs("t0")).containsEntry("max.message.bytes", "77");
    }

    @Test
    void whateverHappensOffsetsEndWhereTheSourceHasThemAndNeverBeyondTheLog() {
        long first = Long.getLong("seed", 1);
        int count = System.getProperty("seed") == null ? Integer.getInteger("seeds", 60) : 1;
        System.out.println("sync simulation seeds " + first + " to " + (first + count - 1) + "; replay with -Dseed=N");
        for (long seed = first; seed < first + count; seed++) {
            try {
                random(new World(seed));
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
        }
    }

    private static void random(World world) {
        Sim sim = world.sim;
        world.source.fetchVersion = List.of(10, 17).get(sim.random.nextInt(2));
        world.start();
        for (int i = 0; i < 60; i++) {
            world.run(sim.random.nextInt(800));
            SimSource.SimTopic topic = world.source.topics.get("t0");
            int partition = sim.random.nextInt(topic.partitions.size());
            String group = "g" + sim.random.nextInt(3);
            switch (sim.random.nextInt(9)) {
                case 0, 1 -> world.produce(partition, 1 + sim.random.nextInt(10));
                case 2, 3 ->
                    world.source.groups.commit(
                            group,
                            "t0",
                            partition,
                            sim.random.nextInt((int) world.log(partition).end + 1),
                            world.log(partition).epoch);
                case 4 -> world.source.elect(world.log(partition));
                case 5 -> world.client.disconnect(1 + sim.random.nextInt(3));
                case 6 -> world.crash();
                case 7 -> {
                    // its offsets are there before the partition is here
                    world.source.addPartition("t0", topic);
                    int added = topic.partitions.size() - 1;
                    world.produce(added, 5);
                    world.source.groups.commit(group, "t0", added, world.log(added).end, world.log(added).epoch);
                }
                default -> world.source.groups.movedTo.put(group, 1 + sim.random.nextInt(3));
            }
        }
        world.run(60_000);
        world.source.groups.committed.forEach(
                (group, offsets) -> offsets.forEach((at, there) -> assertThat(world.committed(group, at.partition()))
                        .as("%s at %s", group, at)
                        .isEqualTo(there.offset())));
    }

    @Test
    void groupsBeyondTheLimitOnLongIdsAreReportedAndNotStored() {
        World world = new World(5);
        world.produce(0, 20);
        int fitting = (int) (LongNames.CHARACTERS_MAX / Short.MAX_VALUE);
        for (int number = 0; number < fitting + 2; number++) {
            world.source.groups.commit("%04d".formatted(number) + "g".repeat(Short.MAX_VALUE - 4), "t0", 0, 3, 0);
        }
        world.source.groups.commit("ordinary", "t0", 0, 3, 0);
        world.start();
        world.sim.run(3000, () -> {}); // World.run would copy every group ID at each step.
        world.crash();
        world.sim.run(3000, () -> {});
        assertThat(world.committed("ordinary", 0)).isEqualTo(3);
        assertThat(world.groups.groups.size()).isEqualTo(fitting + 1);
        assertThat(world.synced.groupKeys("m").size()).isEqualTo(fitting + 1);
        assertThat(world.sync("groups").errorMessage()).contains("gggg...", "limit on long group IDs");
    }
}
