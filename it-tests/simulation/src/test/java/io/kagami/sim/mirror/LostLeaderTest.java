package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A command that first has the partition leaders inspect their logs succeeds, although one of them fails meanwhile. */
@Tag("sampled")
class LostLeaderTest {
    private enum Fault {
        KILL,
        PAUSE
    }

    /** The delays count from the start of the command. */
    static Stream<Arguments> faults() {
        long stepMs = Boolean.getBoolean("test.full") ? 1 : 12;
        return Stream.of(Fault.values())
                .flatMap(fault -> LongStream.iterate(0, delayMs -> delayMs <= 24, delayMs -> delayMs + stepMs)
                        .mapToObj(delayMs -> Arguments.of(fault, delayMs)));
    }

    private static void simulate(Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            new Target(world.source);
            new Transactions(world.source);
            world.source.create("t0", 3).partitions.forEach(log -> log.appendBatch(10, 8));
            world.configs.put("failover.consistent", "true");
            world.startMirror();
            world.awaitEqual();
            world.run(8_000);
            scenario.accept(world);
        });
    }

    private static void assertSucceeds(MirrorWorld world, Fault fault, long delayMs, Callable<MirrorResponse> command) {
        Node coordinator = world.coordinator();
        Node lost = Stream.of(0, 1, 2)
                .map(partition -> world.leader("t0", partition))
                .filter(leader -> leader.id() != coordinator.id())
                .findFirst()
                .orElseThrow();

        world.operator.via(coordinator, () -> {
            CompletableFuture<MirrorResponse> response = world.operator.async(command);
            world.run(delayMs);
            if (fault == Fault.KILL) {
                world.kill(lost, false);
            } else {
                lost.process().pause();
            }
            world.await("the response", response::isDone);
            ok(response.join());
        });

        if (fault == Fault.PAUSE) {
            lost.process().resume();
        }
        world.restartAll();
    }

    @ParameterizedTest
    @MethodSource("faults")
    void aRestore(Fault fault, long delayMs) {
        simulate(world -> {
            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);

            assertSucceeds(world, fault, delayMs, () -> world.operator.restore("t0"));

            world.awaitEqual();
        });
    }

    @ParameterizedTest
    @MethodSource("faults")
    void aConsistentFailover(Fault fault, long delayMs) {
        simulate(world -> {
            world.source.stopAll();

            assertSucceeds(world, fault, delayMs, () -> world.operator.stop("t0", Permit.CONSISTENT));

            assertThat(Stops.receipt(world, "t0").cut()).isNotNull();
        });
    }

    @ParameterizedTest
    @MethodSource("faults")
    void aForward(Fault fault, long delayMs) {
        simulate(world -> {
            assertSucceeds(world, fault, delayMs, () -> world.operator.forward("t0"));

            assertThat(world.topic("t0").role().isForwarded()).isTrue();
        });
    }
}
