package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The source deletes t1, and t0 remains. */
class DeletedSourceTopicTest {
    private static void delete(MirrorWorld world) {
        Stops.mirrored(world);
        world.source.groups.commit("billing", "t1", 0, 1, -1);
        world.await("the offset", () -> world.committed("billing", "t1", 0) == 1);
        world.source.topics.remove("t1");
        world.await(
                "the failure",
                () -> StatusCode.TOPIC_DELETED.of().equals(world.state("t1", 0).error()));
    }

    private static List<String> kinds(MirrorWorld world, String topics, Severity severity) {
        return world.operator.check(topics).findings().stream()
                .filter(finding -> finding.severity() == severity)
                .map(MirrorFinding::kind)
                .toList();
    }

    @Test
    void theOtherTopicsStayReadyAndTheCopyIsKept() {
        MirrorWorld.simulate(1, 3, Map.of(), world -> {
            delete(world);
            long endOffset = world.log("t1", 0).end();
            world.crash(false);
            world.source.configs.put("t0", Map.of("max.message.bytes", "2000000"));
            world.source.groups.commit("billing", "t0", 0, 2, -1);
            world.run(15_000);

            assertThat(world.topic("t0").configs()).containsEntry("max.message.bytes", "2000000");
            assertThat(world.committed("billing", "t0", 0)).isEqualTo(2);
            assertThat(world.operator.describe().syncs()).allMatch(sync -> sync.errorMessage() == null);
            assertThat(world.operator.describe().health().offsetsAgeMs()).isBetween(0L, 10_000L);
            assertThat(kinds(world, "all", Severity.ERROR)).isEmpty();
            assertThat(kinds(world, "all", Severity.WARNING)).contains("DELETED");
            assertThat(kinds(world, "t1", Severity.ERROR)).containsExactly("NO_MATCH");
            ok(world.operator.stop("all"));
            assertThat(Stops.receipt(world, "t1").partitions().get(0).lastMirroredOffset())
                    .isEqualTo(endOffset);
        });
    }

    @Test
    void aRecreatedTopicIsNotReadyUntilItIsMirrored() {
        MirrorWorld.simulate(world -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            world.configs.put("salvage", "false");
            delete(world);
            world.source.create("t1", 1).partitions.forEach(world.source::produce);
            assertThat(kinds(world, "all", Severity.ERROR)).contains("NOT_MIRRORED");
            world.await("the new cause", () -> world.state("t1", 0).error().is(StatusCode.TOPIC_RECREATED));
            assertThat(kinds(world, "t0", Severity.ERROR)).isEmpty();

            ok(world.operator.stop("t1"));
            assertThat(kinds(world, "all", Severity.ERROR)).contains("NOT_MIRRORED");
            world.applications.admin.deleteTopic("t1");
            world.awaitEqual();
            world.run(10_000);
            assertThat(kinds(world, "all", Severity.ERROR)).isEmpty();
        });
    }
}
