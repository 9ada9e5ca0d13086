package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nothing of a recreated topic reaches the old copy. Groups are synced far more often than the metadata is refreshed. */
class RecreatedSourceTopicTest extends PartitionScenarios {
    enum Role {
        MIRRORED,
        PAUSED,
        STOPPED
    }

    RecreatedSourceTopicTest() {
        settings.putAll(Map.of(
                "mirror.metadata.refresh.interval.ms",
                "",
                "offsets.retention.minutes",
                "3",
                "offsets.retention.check.interval.ms",
                "10000"));
    }

    private void create(boolean hasId, int partitions, int batches) {
        source = world.source
                .create("t0", partitions, hasId ? world.source.env.uuid() : Uuid.ZERO_UUID)
                .partitions
                .get(0);
        produce(batches);
    }

    private void begin(boolean hasId) {
        world.configs.put("groups.sync.interval.ms", "1000");
        world.source.holes = 0;
        if (!hasId) {
            world.source.fetchVersion = 12;
        }
        create(hasId, 1, 20);
        world.source.groups.commit("billing", "t0", 0, 15, -1);
        world.source.groups.commit("idle", "t0", 0, 10, -1);
        world.startMirror();
        world.awaitEqual();
        world.run(7_000);
    }

    private void assertFailsOverUnchanged(long endOffset) {
        ok(world.operator.stop("t0"));
        world.run(15_000);
        assertThat(world.writable("t0", 0)).isTrue();
        assertThat(world.topic("t0").configs()).isEmpty();
        assertThat(world.topic("t0").partitions()).isEqualTo(1);
        assertThat(copy().start()).isZero();
        assertThat(Stops.receipt(world, "t0").partitions().get(0).lastMirroredOffset())
                .isEqualTo(endOffset);
        assertThat(Stream.of("billing", "idle", "new").map(group -> world.committed(group, "t0", 0)))
                .containsExactly(15L, 10L, -1L);
    }

    @ParameterizedTest
    @CsvSource({
        "true, MIRRORED, 3, 5",
        "true, PAUSED, 1, 5",
        "true, STOPPED, 1, 5",
        "false, MIRRORED, 1, 5",
        "false, MIRRORED, 1, 90",
        "false, PAUSED, 3, 5",
        "false, PAUSED, 1, 90"
    })
    @Tag("full")
    void theOldCopyKeepsItsOffsetsConfigsPartitionsAndRecords(boolean hasId, Role role, int nodes, int newBatches) {
        simulate(1, nodes, () -> {
            begin(hasId);
            long endOffset = source.end;
            if (role != Role.MIRRORED) {
                ok(role == Role.PAUSED ? world.operator.pause("t0") : world.operator.stop("t0"));
            }
            create(hasId, 2, newBatches);
            source.trim(2);
            world.source.configs.put("t0", Map.of("max.message.bytes", "2000000"));
            world.source.groups.committed.clear();
            world.source.groups.commit("billing", "t0", 0, 3, -1);
            world.source.groups.commit("new", "t0", 0, 4, -1);
            world.operator.verify("t0"); // It runs every sync at once.
            world.run(70_000);
            assertFailsOverUnchanged(endOffset);
        });
    }

    @Test
    void aSlowFailoverTakesNoOffsetOfARecreatedTopic() {
        simulate(() -> {
            begin(true);
            world.world.node(1).data().under(OwnTopics.MIRROR_STATE).fail(call -> call == DiskCall.WRITE);
            var failover = world.operator.async(() -> world.operator.stop("t0"));
            world.await("the stop", () -> world.topic("t0").role().isStopping());
            create(true, 1, 5);
            world.source.groups.committed.clear();
            world.source.groups.commit("billing", "t0", 0, 3, -1);
            world.source.groups.commit("new", "t0", 0, 4, -1);
            world.run(2_000);
            world.world.node(1).data().repair();
            world.await("the failover", failover::isDone);
            world.run(15_000);
            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(Stream.of("billing", "new").map(group -> world.committed(group, "t0", 0)))
                    .containsExactly(15L, -1L);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theOffsetsOfADeletedTopicOutlastTheirRetention(boolean paused) {
        simulate(() -> {
            begin(true);
            if (paused) {
                ok(world.operator.pause("t0"));
            }
            world.source.topics.remove("t0");
            world.source.groups.committed.clear();
            world.run(240_000);
            assertThat(status().error()).isEqualTo(StatusCode.TOPIC_DELETED.of());
            assertThat(orphans("DELETED")).isOne();
            assertThat(world.operator.check("t0").findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.TOPIC_DELETED));
            world.source.create("t0", 1);
            world.run(65_000);
            assertThat(List.of(orphans("DELETED"), orphans("RECREATED"))).containsExactly(0.0, 1.0);
            assertThat(world.world.node(1).mirrorGauge("recreated.partitions", "topic", "t0"))
                    .isOne();
            assertFailsOverUnchanged(source.end);
            assertThat(orphans("RECREATED")).isZero();
        });
    }

    @Test
    void aTopicThatIsResumedAfterItsRecreationFailsOver() {
        simulate(() -> {
            begin(true);
            long endOffset = source.end;
            ok(world.operator.pause("t0"));
            create(true, 1, 5);
            world.operator.resume("t0");
            awaitPermanentFailure();
            world.operator.recover("t0");
            assertFailsOverUnchanged(endOffset);
        });
    }

    private double orphans(String reason) {
        return world.world.node(1).mirrorGauge("orphaned.partitions", "reason", reason);
    }
}
