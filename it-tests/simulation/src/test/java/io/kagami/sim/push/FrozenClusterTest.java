package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.push.PushWorld.GROUP;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.bucket.Recovered;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In most tests the standby itself restarts frozen, so that the auditors apply and it can have three nodes. */
class FrozenClusterTest {
    private static final long SYNCS_MS = 15_000;
    private static final String LOCAL = "local";

    /** Those that the source has received since the freeze. */
    private final List<ApiMessage> requests = new ArrayList<>();

    private long committed;
    private long end;

    private void simulate(int nodes, Consumer<PushWorld> scenario) {
        Seeds.range(1)
                .forEach(seed -> World.run(seed, simulated -> {
                    PushWorld world = new PushWorld(
                            simulated,
                            nodes,
                            Map.of(
                                    "log.retention.check.interval.ms",
                                    "1000",
                                    "offsets.retention.check.interval.ms",
                                    "1000"));
                    world.source.holes = 0;
                    world.mirror.configs.put("failover.mode", "covered");
                    world.mirrorTopic();
                    committed = world.log(0).end;
                    world.source.produce(world.log(0), 20);
                    world.commitOnTarget(GROUP, committed);
                    world.mirror.awaitEqual();
                    world.mirror.run(SYNCS_MS);
                    end = world.log(0).end;
                    world.mirror.freeze();
                    // The source still responds to the fetches of the killed processes.
                    world.mirror.run(1_000);
                    requests.clear();
                    var intercept = world.source.intercept;
                    world.source.intercept = (request, response) -> {
                        requests.add(request);
                        return intercept.apply(request, response);
                    };
                    scenario.accept(world);
                }));
    }

    private void spoil(PushWorld world) {
        world.source.produce(world.log(0), 5);
        world.log(0).trim(end);
        world.commitOnTarget(GROUP, world.log(0).end);
    }

    private void assertAtPoint(PushWorld world) {
        assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
        assertThat(world.applications.committed(GROUP, TOPIC, 0)).isEqualTo(committed);
        assertThat(requests).isEmpty();
        assertThat(world.source.openConnections()).isZero();
    }

    private static void takeOver(PushWorld world) {
        assertThat(world.operator.cli("bucket", "take-over", "--yes").exitCode())
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void theSourceIsFollowedOnlyAfterAConfirmedTakeOver(int nodes) {
        simulate(nodes, world -> {
            spoil(world);
            world.source.create("t-new", 1);
            ok(world.operator.alter("request.timeout.ms", "20000"));
            assertThat(world.operator.cli("bucket", "take-over").exitCode()).isOne();
            assertThat(world.operator.cli("bucket", "take-over", "--dry-run").out())
                    .contains(TOPIC);
            world.mirror.run(SYNCS_MS);

            assertAtPoint(world);
            assertThat(world.mirror.log(TOPIC, 0).end()).isEqualTo(end);
            assertThat(world.mirror.topic("t-new")).isNull();

            takeOver(world);
            world.mirror.awaitEqual();
            world.mirror.await("the sync", () -> world.mirror.committed(GROUP, TOPIC, 0) == world.log(0).end);
            assertThat(world.operator.describe().health().isConnected()).isTrue();
            assertThat(world.operator.check(TOPIC).findings()).noneMatch(found -> found.severity() == Severity.ERROR);
        });
    }

    @Test
    void reportsAndRefusalsNameTheFreeze() {
        simulate(1, world -> {
            Operator operator = world.operator;
            world.mirror.run(90_000);
            assertThat(operator.describe().health().isFrozen()).isTrue();
            assertThat(operator.describe().health().notes()).isEmpty();
            assertThat(operator.check(TOPIC).findings())
                    .filteredOn(found -> found.severity() != Severity.WARNING)
                    .extracting(found -> found.notice().code())
                    .containsExactly(StatusCode.CLUSTER_FROZEN.name());
            assertThat(gauge(world, "kagami.frozen")).isOne();
            assertThat(gauge(world, "kagami.frozen.writable.topics")).isZero();

            assertThat(List.of(
                            operator.start("all"),
                            operator.restore(TOPIC),
                            operator.drain(TOPIC, HANDOVER_MS),
                            operator.forward(TOPIC),
                            operator.recover(TOPIC, Permit.RECOPY),
                            operator.salvage(TOPIC),
                            operator.resume(TOPIC)))
                    .extracting(Operator::errorOf)
                    .containsOnly(Errors.POLICY_VIOLATION.code());
            assertThat(operator.verify(TOPIC).errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
            assertThat(operator.cli(
                                    "mirrors",
                                    "plan",
                                    "other",
                                    "--source",
                                    world.source.bootstrapServers(),
                                    "--topics",
                                    TOPIC)
                            .exitCode())
                    .isOne();
            assertAtPoint(world);
        });
    }

    private static double gauge(PushWorld world, String name) {
        return BrokerAccess.metrics(world.simulated.nodes().get(0).broker())
                .get(name)
                .gauge()
                .value();
    }

    @Test
    void nothingExpiresWeeksLaterUntilTheTakeOver() {
        simulate(1, world -> {
            world.applications.admin.createTopic(LOCAL, 1, 1, Map.of("retention.ms", "1000"));
            world.applications.produce(LOCAL, 0);
            world.applications.commit("own", LOCAL, 0, 1);
            long laterMs = Duration.ofDays(30).toMillis();
            world.simulated.nodes().forEach(node -> node.machine().setClock(laterMs));
            world.mirror.crash(false);
            world.mirror.run(SYNCS_MS);

            MirrorResponse failover = ok(world.operator.stop(TOPIC));
            assertThat(codes(failover.notices())).contains(StatusCode.FROZEN_FAILOVER);
            assertThat(failover.topics().get(0).loss().exact()).isFalse();
            assertThat(failover.topics().get(0).loss().windowMs()).isGreaterThan(laterMs);
            assertThat(gauge(world, "kagami.frozen.writable.topics")).isEqualTo(2);
            world.mirror.setTopicConfig(LOCAL, "retention.bytes", "0");
            world.mirror.run(SYNCS_MS);
            assertAtPoint(world);
            assertThat(localStart(world)).isZero();
            assertThat(world.applications.committed("own", LOCAL, 0)).isOne();

            takeOver(world);
            world.mirror.run(SYNCS_MS);
            assertThat(localStart(world)).isPositive();
            assertThat(world.applications.committed("own", LOCAL, 0)).isEqualTo(-1);
        });
    }

    @Test
    void aPushContinuesThroughATakeOver() {
        simulate(1, world -> {
            spoil(world);
            ok(world.operator.stop(TOPIC));
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            takeOver(world);
            world.writer.write(3);
            assertThat(world.awaitPushed()).isEmpty();
            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                    .doesNotContain(StatusCode.FROZEN_HANDOVER);
            world.mirror.awaitPhase(TOPIC, Phase.MIRRORING);
            world.mirror.awaitEqual();
        });
    }

    @Test
    void aNewMirrorCanPush() {
        simulate(1, world -> {
            ok(world.operator.stop(TOPIC));
            world.source.delete(TOPIC);
            world.operator = new Operator(world.simulated, "next", world.mirror.auditor);
            ok(world.operator.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            ok(world.operator.push(TOPIC));
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
            world.requireIdentical(0, world.log(0).end);
            assertThat(world.offsetOnTarget(GROUP)).isEqualTo(committed);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveredClusterResumesNoPushOrForwarding(boolean forwarded) {
        Seeds.range(1)
                .forEach(seed -> World.run(seed, simulated -> {
                    SimBucket bucket = new SimBucket(simulated);
                    Map<String, String> settings = SimBucket.settings(2_000, 600_000);
                    PushWorld world = new PushWorld(simulated, 1, settings);
                    if (forwarded) {
                        world.mirrorTopic();
                        ok(world.operator.forward(TOPIC));
                    } else {
                        world.pushDrainedTopic();
                    }
                    var point = bucket.awaitPoint();
                    world.mirror.kill(simulated.nodes().get(0), false);
                    Recovered recovered = new Recovered(simulated, "drill", settings).open(point);
                    simulated.sleep(SYNCS_MS);

                    assertThat(recovered
                                    .node
                                    .cluster()
                                    .image()
                                    .topics()
                                    .get(TOPIC)
                                    .role())
                            .matches(role -> !role.isPushed() && !role.isForwarded());
                    assertThat(world.source.openConnections()).isZero();
                }));
    }

    private static long localStart(PushWorld world) {
        return world.mirror.log(LOCAL, 0).start();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "3, true", "1, false"})
    void aHandoverReturnsThePointWithItsGroupOffsets(int nodes, boolean spoiled) {
        simulate(nodes, world -> {
            if (spoiled) {
                spoil(world);
            } else {
                world.commitOnTarget(GROUP, end);
            }
            ok(world.operator.stop(TOPIC));
            assertAtPoint(world);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.awaitPushed()).isEmpty();
            assertThat(world.operator
                            .cli("mirrors", "verify", "m", "--topics", TOPIC)
                            .exitCode())
                    .isZero();
            assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS)))).contains(StatusCode.FROZEN_HANDOVER);

            long handedOver = world.log(0).end;
            world.requireIdentical(0, handedOver);
            world.requireConfigsRestored();
            assertThat(world.log(0).start).isZero();
            assertThat(world.offsetOnTarget(GROUP)).isEqualTo(committed);

            world.source.produce(world.log(0), 3);
            world.mirror.crash(false);
            world.mirror.run(SYNCS_MS);
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
            assertThat(world.mirror.log(TOPIC, 0).end()).isEqualTo(handedOver);
            assertThat(world.mirror.topic(TOPIC).role().isHandingOver()).isTrue();

            takeOver(world);
            world.mirror.awaitPhase(TOPIC, Phase.MIRRORING);
            world.mirror.awaitEqual();
        });
    }
}
