package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The size of a loss outlasts the nodes that have measured it. */
class KnownLossTest {
    private static final Map<String, String> ONE_SHARD = Map.of("mirror.state.topic.num.partitions", "1");

    private static FailoverLoss loss(MirrorWorld world, String topic) {
        return world.operator.describe().health().losses().stream()
                .filter(each -> each.topic().equals(topic))
                .findAny()
                .orElseThrow()
                .loss();
    }

    private static SourceLog fallBehind(MirrorWorld world) {
        SourceLog log = Stops.mirrored(world);
        world.run(10_000);
        ok(world.operator.alter("throttle.rate", "1"));
        world.source.produce(log, 100);
        return log;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void itSurvivesKillsAndOtherClocks(boolean allNodes) {
        MirrorWorld.simulate(1, 3, ONE_SHARD, world -> {
            world.world.nodes().forEach(node -> node.machine().setClock(-40_000L * node.id()));
            SourceLog log = fallBehind(world);
            long behindAtMs = world.nowMs();
            world.run(12_000);
            world.source.stopAll();
            long deadAtMs = world.nowMs();
            if (allNodes) {
                world.crash(false);
            } else {
                world.failOver(OwnTopics.MIRROR_STATE, 0);
                world.restartAll();
                world.run(10_000);
                world.failOver("t1", 0);
            }
            world.run(20_000);

            long missing = log.end - world.log("t1", 0).end();
            assertThat(missing).isPositive();
            for (boolean stopped : List.of(false, true)) {
                long nowMs = world.nowMs();
                if (stopped) {
                    ok(world.operator.stop("all"));
                }
                FailoverLoss loss = loss(world, "t1");
                assertThat(loss.records()).isEqualTo(missing);
                assertThat(loss.exact()).isFalse();
                assertThat(loss.windowMs() - (nowMs - behindAtMs)).isBetween(0L, 10_000L);
                Long offsetsAgeMs = stopped
                        ? Stops.receipt(world, "t1").offsetsAgeMs()
                        : world.operator.describe().health().offsetsAgeMs();
                assertThat(offsetsAgeMs - (nowMs - deadAtMs)).isBetween(0L, 45_000L);
                if (!stopped) {
                    long checkedAgeMs = world.operator.check("all").offsetsAgeMs();
                    assertThat(checkedAgeMs - offsetsAgeMs).isBetween(0L, world.nowMs() - nowMs);
                }
            }
        });
    }

    @Test
    void aShutdownStoresTheLatestFiguresForTheDryRun() {
        MirrorWorld.simulate(world -> {
            SourceLog log = fallBehind(world);
            world.await("the lag", () -> world.operator.status("t1", 0).sourceOffset() == log.end);
            world.await("the shutdown", world.world.node(1).stop()::isDone);
            world.source.stopAll();
            world.restartAll();
            var preview = ok(world.operator.stop("t1", Permit.DRY_RUN));
            assertThat(preview.notices()).anyMatch(notice -> notice.is(StatusCode.STOP_WITHOUT_SOURCE));
            StopForecast forecast =
                    StopForecast.of(Stops.result(preview, "t1").causes().get(0)).orElseThrow();
            assertThat(forecast.loss().exact()).isFalse();
            assertThat(forecast.loss().records())
                    .isEqualTo(log.end - world.log("t1", 0).end());
            assertThat(Stops.result(preview, "t1").errorMessage())
                    .contains(ReceiptText.atLeast(log.end - world.log("t1", 0).end()));
            assertThat(loss(world, "t1").records()).isPositive();
        });
    }

    @Test
    void idlePartitionsShareOneRecordAndADeadSourceNeedsNone() {
        MirrorWorld.simulate(1, 1, ONE_SHARD, world -> {
            world.source.create("t0", 12).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            world.run(20_000);
            LongSupplier records = () ->
                    world.auditor.log(1, world.topic(OwnTopics.MIRROR_STATE), 0).end();
            long before = records.getAsLong();
            world.run(90_000);
            world.source.stopAll();
            world.run(20_000);
            assertThat(records.getAsLong() - before).isBetween(3L, 6L);

            before = records.getAsLong();
            world.crash(false);
            world.run(40_000);
            assertThat(records.getAsLong()).isEqualTo(before);
            assertThat(loss(world, "t0")).matches(loss -> !loss.exact() && loss.records() == 0);
            assertThat(loss(world, "t0").windowMs()).isBetween(60_000L, 70_000L);
        });
    }
}
