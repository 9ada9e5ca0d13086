package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The failover of a prefixed copy, whose writes a source that copies this cluster would never get. */
class ActivePairTest {
    private static void simulate(Consumer<MirrorWorld> prepare, Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(world -> {
            world.source.prefix = "a.";
            world.source.holes = 0;
            world.configs.put("topics.prefix", "a.");
            world.source.create("t0", 1).partitions.forEach(world.source::produce);
            prepare.accept(world);
            world.startMirror();
            world.awaitPhase("a.t0", Phase.MIRRORING);
            world.run(5_000);
            world.source.stopAll();
            scenario.accept(world);
        });
    }

    /** Gives the source a mirror from that cluster. */
    private static void copy(MirrorWorld world, String clusterId) {
        MirrorTopicDescription topic =
                new MirrorTopicDescription("b.t0", new Uuid(1, 2), "MIRRORING", List.of(clusterId), List.of());
        MirrorDescription peer = new MirrorDescription(
                "peer",
                (short) 0,
                null,
                clusterId,
                null,
                null,
                List.of(topic),
                List.of(),
                0,
                List.of(),
                null,
                null,
                List.of(),
                List.of());
        world.source.mirrors = request -> new DescribeClusterMirrorsResponse(
                (short) 0, null, world.source.clusterId, List.of(peer), List.of(), List.of());
    }

    private static void createLocal(MirrorWorld world, String topic) {
        world.applications.admin.createTopic(topic, 1, 1, Map.of());
    }

    @Test
    void itIsRefusedInAPairUnlessItIsForced() {
        simulate(world -> copy(world, world.auditor.image().clusterId()), world -> {
            assertThat(refusal(world.operator.stop("all", Permit.DRY_RUN)))
                    .containsExactly(StatusCode.STOP_OF_PEER_COPY);
            assertThat(refusal(world.operator.stop("all"))).containsExactly(StatusCode.STOP_OF_PEER_COPY);
            assertThat(world.writable("a.t0", 0)).isFalse();
            ok(world.operator.stop("all", Permit.FORCE));
        });
    }

    @Test
    void aSourceThatCopiesAnotherClusterIsNoPeer() {
        simulate(
                world -> {
                    copy(world, "third");
                    createLocal(world, "t0");
                },
                world -> ok(world.operator.stop("all")));
    }

    @ParameterizedTest
    @CsvSource({"true, t0", "true, other", "false, t0"})
    void aPairOutlastsARestartInTheOutageAndALocalTopicOfThatNameIsNone(boolean paired, String local) {
        simulate(
                world -> {
                    copy(world, paired ? world.auditor.image().clusterId() : "third");
                    createLocal(world, local);
                },
                world -> {
                    world.crash(false);
                    world.run(5_000);
                    assertThat(codes(world.operator.stop("all")).contains(StatusCode.STOP_OF_PEER_COPY))
                            .isEqualTo(paired);
                    assertThat(world.writable("a.t0", 0)).isEqualTo(!paired);
                });
    }

    @Test
    void aPairEndsWhenTheSourceNoLongerCopiesThisCluster() {
        simulate(world -> copy(world, world.auditor.image().clusterId()), world -> {
            copy(world, "third");
            world.source.startAll();
            world.run(20_000);
            world.source.stopAll();
            world.crash(false);
            world.run(5_000);
            ok(world.operator.stop("all"));
        });
    }

    @Test
    void aMirrorWithoutAPrefixHasNoPeer() {
        MirrorWorld.simulate(world -> {
            world.source.create("t0", 1).partitions.forEach(world.source::produce);
            copy(world, world.auditor.image().clusterId());
            world.startMirror();
            world.awaitEqual();
            world.run(5_000);
            world.source.stopAll();

            ok(world.operator.stop("all"));
        });
    }
}
