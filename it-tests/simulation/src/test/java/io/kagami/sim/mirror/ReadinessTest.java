package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Situations in which a mirror once looked ready, and was not. */
class ReadinessTest {
    private static void mirror(MirrorWorld world, String... topics) {
        for (String topic : topics) {
            world.source.produce(world.source.create(topic, 1).partitions.get(0), 3);
        }
        world.startMirror();
        world.awaitEqual();
        world.run(3_000);
    }

    private static List<String> findings(MirrorWorld world, String topics) {
        return world.operator.check(topics).findings().stream()
                .map(finding -> finding.severity() + " " + finding.kind())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"1, 1, true", "2, 2, true", "2, 1, false"})
    void theCheckWarnsOfPartitionsThatCannotLoseANode(String replicas, String minIsr, boolean warns) {
        simulate(1, 3, Map.of("default.replication.factor", replicas, "min.insync.replicas", minIsr), world -> {
            mirror(world, "t0");
            assertThat(findings(world, "all")).isEqualTo(warns ? List.of("WARNING REPLICAS") : List.of());
        });
    }

    @Test
    void theCheckWarnsOfStoppedTopicsThatItCovers() {
        simulate(world -> {
            mirror(world, "t0", "t1");
            ok(world.operator.stop("t0"));
            assertThat(findings(world, "all")).containsExactly("WARNING STOPPED");
            assertThat(findings(world, "t1")).isEmpty();
        });
    }

    @Test
    void theAgeOfAMeasurementDoesNotDependOnTheLeadersClock() {
        simulate(1, 3, Map.of(), world -> {
            world.world.nodes().forEach(node -> node.machine().setClock(node.id() * 100_000L));
            mirror(world, "t0", "t1", "t2");
            world.source.intercept = (request, response) -> null;
            world.run(2_000);
            assertThat(world.operator.describe().topics())
                    .flatMap(MirrorMessages.MirrorTopicDescription::partitions)
                    .hasSize(3)
                    .allSatisfy(
                            partition -> assertThat(partition.measuredAgoMs()).isBetween(1_500L, 10_000L));
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {-3_600_000, 3_600_000})
    void theAgeOfAMeasurementSurvivesAJumpOfTheClock(long jumpMs) {
        simulate(world -> {
            mirror(world, "t0");
            world.world.node(1).machine().setClock(jumpMs);
            world.run(2_000);
            assertThat(described(world).lag()).isZero();
            world.source.intercept = (request, response) -> null;
            world.run(2_000);
            assertThat(described(world).measuredAgoMs()).isBetween(1_500L, 4_000L);
            world.world.node(1).machine().setClock(2 * jumpMs);
            assertThat(described(world).measuredAgoMs()).isBetween(1_500L, 4_000L);
            world.run(6_000);
            assertThat(described(world).lag()).isEqualTo(-1);
        });
    }

    private static MirrorMessages.MirrorPartitionDescription described(MirrorWorld world) {
        return world.operator.describe().topics().get(0).partitions().get(0);
    }

    @Test
    void aRecoverMakesEveryNodeTrustTheSourceAgain() {
        simulate(1, 3, Map.of(), world -> {
            mirror(world, "t0");
            world.source.impostor(true);
            world.awaitPhase("t0", Phase.FAILED);
            world.run(5_000);
            world.source.impostor(false);
            ok(world.operator.recover("t0"));
            world.awaitEqual();
            world.run(3_000);
            assertThat(findings(world, "all")).isEmpty();
            world.failOver("t0", 0);
            world.source.produce(world.source.log("t0", 0), 3);
            world.restartAll();
            world.awaitEqual();
        });
    }

    @Test
    void aNodeThatMissedTheRecoverTrustsTheSourceAgain() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0", "t1", "t2");
            world.source.impostor(true);
            world.run(5_000);
            world.source.impostor(false);
            Node coordinator = world.leader("__mirror_state", 0);
            Node absent = world.world.node(coordinator.id() % 3 + 1);
            absent.metadata().hang(call -> true);
            world.await("the fencing", () -> !world.auditor.image().brokers().isActive(absent.id()));

            world.operator.via(coordinator, () -> ok(world.operator.recover("all")));
            absent.metadata().repair();

            world.run(15_000);
            assertThat(findings(world, "all")).isEmpty();
        });
    }

    @Test
    void aTopicThatIsDiscoveredDuringTheCheckIsNotOverlooked() {
        simulate(world -> {
            mirror(world, "t0");
            world.source.longLink(400, 100, 100);
            world.source.produce(world.source.create("t1", 1).partitions.get(0), 3);

            for (int checks = 0; checks < 10; checks++) {
                CheckClusterMirrorResponse check = world.operator.check("all");
                assertThat(check.topics() == 2 || !check.findings().isEmpty())
                        .as("%s", check)
                        .isTrue();
            }
        });
    }

    @Test
    void theAgeOfAMeasurementSurvivesAJumpOfTheClockWhileANodeIsAwaited() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0", "t1", "t2");
            Node coordinator = world.leader("__mirror_state", 0);
            world.world.node(coordinator.id() % 3 + 1).process().pause();
            for (long afterMs = 700; afterMs < 15_000; afterMs += 1_000) {
                long offsetMs = -1_000 * afterMs;
                world.world
                        .scheduler()
                        .after(afterMs, () -> coordinator.machine().setClock(offsetMs));
            }

            world.operator.via(
                    coordinator, () -> assertThat(world.operator.describe().topics())
                            .flatMap(MirrorMessages.MirrorTopicDescription::partitions)
                            .filteredOn(partition -> partition.lag() == 0)
                            .isNotEmpty()
                            .allSatisfy(partition ->
                                    assertThat(partition.measuredAgoMs()).isBetween(2_000L, 10_000L)));
        });
    }

    @Test
    void aDeposedCoordinatorDoesNotReportThatThereIsNothingToDo() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0");
            Node deposed = world.leader("__mirror_state", 0);
            deposed.metadata().hang(call -> true);
            world.await(
                    "a successor",
                    () -> world.topic("__mirror_state").partition(0).leader() != deposed.id());
            world.operator.via(world.leader("__mirror_state", 0), () -> ok(world.operator.pause("t0")));

            world.operator.via(deposed, () -> assertThat(Operator.errorOf(world.operator.resume("t0")))
                    .isNotZero());
        });
    }
}
