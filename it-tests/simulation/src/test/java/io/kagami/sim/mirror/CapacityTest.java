package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The check names a limit before applications meet it. */
class CapacityTest {
    private static void mirrorGroups(MirrorWorld world, int groups) {
        world.source.produce(world.source.create("t0", 1).partitions.get(0), 3);
        for (int i = 0; i < groups; i++) {
            world.source.groups.commit("g" + i, "t0", 0, 1, -1);
        }
        world.startMirror();
        world.awaitEqual();
        for (int i = 0; i < groups; i++) {
            String group = "g" + i;
            world.await("the offset of " + group, () -> world.committed(group, "t0", 0) == 1);
        }
    }

    private static List<Notice> warnings(MirrorWorld world) {
        return world.operator.check("all").findings().stream()
                .filter(found -> found.kind().equals("CAPACITY") && found.severity() == Severity.WARNING)
                .map(MirrorFinding::notice)
                .toList();
    }

    @Test
    void offsetsThatFitAreAWarningIfTheirMembersWouldNot() {
        simulate(1, 1, Map.of("coordinator.state.max.bytes", "40000"), world -> {
            mirrorGroups(world, 10);

            assertThat(warnings(world)).singleElement().matches(notice -> notice.is(StatusCode.COORDINATOR_NEAR_LIMIT));
        });
    }

    @Test
    void theCheckPredictsTheStateAfterTheLossOfANode() {
        simulate(1, 3, Map.of("coordinator.state.max.bytes", "100000", "offsets.topic.num.partitions", "3"), world -> {
            mirrorGroups(world, 30);
            List<Notice> before = warnings(world);
            assertThat(before).isNotEmpty().allMatch(notice -> notice.values().containsKey("lostNode"));
            Notice predicted = before.get(0);
            Node lost = IntStream.range(0, 3)
                    .mapToObj(partition -> world.leader("__consumer_offsets", partition))
                    .filter(node -> predicted.values().get("lostNode").equals(String.valueOf(node.id())))
                    .findFirst()
                    .orElseThrow();

            world.kill(lost, false);
            world.run(30_000);

            assertThat(warnings(world)).contains(predicted.with("lostNode", null));
        });
    }

    @Test
    void everyNodeReportsLimitsThatExceedItsHeap() {
        simulate(1, 3, Map.of("log.cleaner.dedupe.buffer.size", String.valueOf(1L << 50)), world -> {
            mirrorGroups(world, 0);

            assertThat(warnings(world))
                    .hasSize(3)
                    .doesNotHaveDuplicates()
                    .allMatch(notice -> notice.is(StatusCode.HEAP_OVERCOMMITTED));
        });
    }
}
