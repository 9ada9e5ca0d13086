package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a coordinator requests for many topics, and how it treats a leader that responds slowly. */
class CoordinatorLoadTest {
    private static void mirror(MirrorWorld world, int topics) {
        mirror(world, topics, 1);
    }

    private static void mirror(MirrorWorld world, int topics, int partitions) {
        for (int i = 0; i < topics; i++) {
            world.source.produce(
                    world.source.create("t" + i, partitions).partitions.get(0));
        }
        world.startMirror();
        world.awaitEqual();
    }

    private static <T> List<T> recorded(MirrorWorld world, Class<T> type) {
        List<T> requests = new ArrayList<>();
        world.source.intercept = (request, response) -> {
            if (type.isInstance(request)) {
                requests.add(type.cast(request));
            }
            return response;
        };
        return requests;
    }

    @Test
    void aStartReadsOnlyTheConfigsOfItsTopicAndDoesNotPostponeTheOthers() {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "20000"), world -> {
            mirror(world, 21);
            world.run(12_000);
            List<DescribeConfigsRequestData> requests = recorded(world, DescribeConfigsRequestData.class);
            world.source.create("new", 1);
            ok(world.operator.start("new"));
            world.run(2_000);
            assertThat(requests)
                    .flatExtracting(DescribeConfigsRequestData::resources)
                    .extracting(resource -> resource.resourceName())
                    .containsOnly("new");

            world.run(13_000);
            assertThat(requests)
                    .filteredOn(request -> request.resources().size() == 22)
                    .hasSize(1);
        });
    }

    @Test
    void aNewCoordinatorLoadsTheReceiptsWithoutTheSource() {
        simulate(world -> {
            mirror(world, 3);
            var first = ok(world.operator.stop("all")).topics().stream()
                    .map(topic -> topic.loss())
                    .toList();
            List<OffsetForLeaderEpochRequestData> requests = recorded(world, OffsetForLeaderEpochRequestData.class);
            world.crash();
            world.run(3_000);

            assertThat(ok(world.operator.stop("all")).topics())
                    .extracting(topic -> topic.loss())
                    .isEqualTo(first);
            assertThat(requests).isEmpty();
            assertThat(world.operator.receipts()).hasSize(3);
        });
    }

    /** Delays all that a leader sends to the coordinator, and returns the coordinator. */
    private static Node slowDownLeader(MirrorWorld world, int delayMs) {
        Node coordinator = world.coordinator();
        Node slow = Stream.of(world.leader("t0", 0), world.leader("t0", 1))
                .filter(node -> node != coordinator)
                .findFirst()
                .orElseThrow();
        world.world
                .network()
                .link(slow.machine().address(), coordinator.machine().address())
                .delay(delayMs, 0);
        return coordinator;
    }

    /** The statuses take two round trips, so the first attempt times out. */
    @Test
    @Tag("full")
    void aStopNeedsNoForceForALeaderThatRespondsSlowly() {
        simulate(1, 3, Map.of("default.replication.factor", "1"), world -> {
            mirror(world, 3, 2);
            world.operator.via(
                    slowDownLeader(world, 1_600),
                    () -> assertThat(ok(world.operator.stop("all")).topics()).hasSize(3));
        });
    }

    @Test
    @Tag("full")
    void aForcedStopFinishesAlthoughEveryStatusRequestTimesOut() {
        simulate(1, 3, Map.of("default.replication.factor", "1"), world -> {
            mirror(world, 3, 2);
            world.operator.via(slowDownLeader(world, 3_100), () -> {
                world.operator.stop("all", Permit.FORCE);
                world.await(
                        "all receipts", 120_000, () -> world.operator.receipts().size() == 3);
            });
        });
    }
}
