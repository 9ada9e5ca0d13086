package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failover needs --force for exactly as long as a recopy is unfinished. */
class RecopyGuardTest {
    private static void assertGuarded(MirrorWorld world) {
        assertThat(Stops.result(world.operator.stop("t1"), "t1").causes())
                .containsExactly(StatusCode.STOP_OF_RECOPY.of("mirror", "m"));
    }

    @Test
    @Tag("full")
    void noCommandOrRestartEndsTheGuardButCatchingUpDoes() {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            world.source.produce(Stops.mirrored(world), 100);
            world.awaitEqual();
            ok(world.operator.alter("throttle.rate", "1"));
            ok(world.operator.recover("t1", Permit.RECOPY));
            world.run(2_000);
            ok(world.operator.recover("t1"));
            assertGuarded(world);
            ok(world.operator.pause("t1"));
            assertGuarded(world);
            ok(world.operator.resume("t1"));
            assertGuarded(world);
            ok(world.operator.alter("topics.exclude", "t1"));
            world.awaitPhase("t1", Phase.PAUSED);
            world.crash(false);
            world.run(5_000);
            assertGuarded(world);

            ok(world.operator.alter("topics.exclude", null));
            ok(world.operator.alter("throttle.rate", null));
            ok(world.operator.resume("t1"));
            world.await(
                    "the end of the recopy", () -> world.topic("t1").permits().isEmpty());
            world.assertEqual();
            assertThat(world.ledger()).hasSize(1);
            ok(world.operator.stop("t1"));
        });
    }

    @Test
    void theDryRunCountsTheHeldOffsetsAndChangesNothing() {
        MirrorWorld.simulate(world -> {
            world.source.holes = 0;
            SourceLog log = world.source.create("t1", 1).partitions.get(0);
            IntStream.range(0, 10).forEach(batch -> log.appendBatch(1, 10));
            world.startMirror();
            world.awaitEqual();
            assertThat(recopyPreview(world))
                    .containsExactly(StatusCode.RECOPY_TRUNCATES.of("offsets", 10, "missing", 0));

            world.source.configs.put("t1", Map.of("retention.ms", "1000"));
            world.run(10_000);
            log.trim(7);
            world.run(5_000);
            assertThat(recopyPreview(world))
                    .containsExactly(StatusCode.RECOPY_TRUNCATES.of("offsets", 10, "missing", 7));
            assertThat(world.topic("t1").permits()).isEmpty();
            assertThat(world.log("t1", 0).start()).isZero();

            world.source.stopAll();
            assertThat(TargetWorld.codes(recopyPreview(world))).containsExactly(StatusCode.START_NOT_COMPARED);
        });
    }

    private static List<Notice> recopyPreview(MirrorWorld world) {
        return Stops.result(world.operator.recover("t1", Permit.RECOPY, Permit.DRY_RUN), "t1")
                .causes();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2, 5, 10, 20, 50})
    @Tag("full")
    void ofAConcurrentRecopyAndFailoverOnlyOneSucceeds(long delayMs) {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            world.source.produce(Stops.mirrored(world), 100);
            world.awaitEqual();
            ok(world.operator.alter("throttle.rate", "1"));
            CompletableFuture<MirrorResponse> stop = world.operator.async(() -> world.operator.stop("t1"));
            world.run(delayMs);
            MirrorResponse recopy = world.operator.recover("t1", Permit.RECOPY);
            world.await("the response to the failover", stop::isDone);
            assertThat(List.of(stop.join(), recopy))
                    .filteredOn(response -> response.errorCode() == 0
                            && Stops.result(response, "t1").errorCode() == 0)
                    .hasSize(1);
        });
    }

    @Test
    @Tag("full")
    void aRecopyThatOvertakesAFailoverWithAGapSparesTheOtherTopics() {
        List<Notice> causes = new ArrayList<>();
        for (long delayMs : List.of(0, 2, 5, 10)) {
            MirrorWorld.simulate(1, 3, Map.of(), world -> {
                world.source.produce(Stops.mirrored(world), 100);
                world.awaitEqual();
                ok(world.operator.alter("throttle.rate", "1"));
                CompletableFuture<MirrorResponse> stop =
                        world.operator.async(() -> world.operator.stopWithGap("all", 1000L));
                world.run(delayMs);
                world.operator.recover("t1", Permit.RECOPY);
                world.await("the response to the failover", stop::isDone);
                assertThat(Stops.result(stop.join(), "t0").errorCode()).isZero();
                causes.addAll(Stops.result(stop.join(), "t1").causes());
            });
        }

        assertThat(causes).contains(StatusCode.RECOPY_BEGAN.of("topics", "t1"));
    }

    @Test
    void aFinishedRecopyStaysFinishedThroughAPauseAndARestart() {
        MirrorWorld.simulate(world -> {
            Stops.mirrored(world);
            ok(world.operator.recover("t1", Permit.RECOPY));
            world.run(5_000);
            ok(world.operator.pause("t1"));
            world.source.stopAll();
            world.crash(false);
            ok(world.operator.stop("t1"));
        });
    }
}
