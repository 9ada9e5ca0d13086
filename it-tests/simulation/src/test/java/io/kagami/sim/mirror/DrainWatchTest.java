package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A producer that nobody has moved writes to the source after a drain. */
class DrainWatchTest {
    private static final long ROUND_MS = 17_000;

    private static void drained(int nodes, Consumer<MirrorWorld> scenario) {
        simulate(1, nodes, Map.of(), world -> {
            world.source.holes = 0;
            world.source.create("t0", 2).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            ok(world.operator.drain("t0", 30_000));
            scenario.accept(world);
        });
    }

    private static long produce(MirrorWorld world, int partition) {
        SourceLog log = world.source.log("t0", partition);
        long before = log.end;
        world.source.produce(log);
        return log.end - before;
    }

    private static void assertWritten(MirrorWorld world, long records) {
        world.run(ROUND_MS);
        assertThat(world.operator.describe().health().notes())
                .isEqualTo(
                        records == 0
                                ? List.of()
                                : List.of(StatusCode.SOURCE_WRITTEN.of(
                                        "records", records, "topics", "t0 (" + records + ")")));
        assertThat(world.world.nodes().stream()
                        .filter(node -> node.running())
                        .mapToDouble(DrainWatchTest::gauge)
                        .sum())
                .isEqualTo((double) records);
    }

    private static double gauge(Node node) {
        return node.mirrorGauge("source.records.after.drain");
    }

    @Test
    void recordsAreCountedAcrossARestartFor24Hours() {
        drained(1, world -> {
            assertWritten(world, 0);
            long records = produce(world, 0);
            assertWritten(world, records);

            world.crash();
            records += produce(world, 1);
            world.world.node(1).machine().setClock(Duration.ofHours(23).toMillis());
            assertWritten(world, records);

            world.world.node(1).machine().setClock(Duration.ofHours(24).toMillis());
            world.run(ROUND_MS);
            assertThat(gauge(world.world.node(1))).isZero();
            assertThat(world.operator.describe().health().notes())
                    .containsExactly(StatusCode.SOURCE_TAIL.of("records", records, "topics", "t0 (" + records + ")"));

            ok(world.operator.alter("topics.exclude", "t0"));
            assertWritten(world, 0);
        });
    }

    @Test
    void aNewCoordinatorContinuesToCount() {
        drained(3, world -> {
            long records = produce(world, 0);
            assertWritten(world, records);

            world.kill(
                    world.world.nodes().stream()
                            .filter(node -> gauge(node) > 0)
                            .findAny()
                            .orElseThrow(),
                    false);
            world.run(ROUND_MS);
            world.restartAll();
            assertWritten(world, records + produce(world, 1));
        });
    }

    @Test
    void aSourceThatIsSwitchedOffAddsNoNoteAndRemovesNone() {
        drained(1, world -> {
            world.source.stopAll();
            assertWritten(world, 0);

            world.source.startAll();
            long records = produce(world, 0);
            world.run(ROUND_MS);
            assertWritten(world, records);
            world.source.stopAll();
            assertWritten(world, records);
        });
    }
}
