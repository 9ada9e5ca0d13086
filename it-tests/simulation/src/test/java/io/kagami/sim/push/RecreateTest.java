package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A recreated topic gets back what Kafka held for it, or the command names the loss. */
class RecreateTest {
    /** Leaves a tail, and two groups that only Kafka has. Returns the offset at which the tail begins. */
    private static long failOver(PushWorld world) {
        world.configs.put("min.insync.replicas", "2");
        world.mirrorTopic();
        long common = world.log(0).end;
        world.failOver(() -> world.source.produce(world.log(0), 3));
        world.commitOnTarget("behind", 2);
        world.commitOnTarget("ahead", world.log(0).end);
        world.writer.write(10);
        return common;
    }

    private static void onFirst(PushWorld world, ApiKeys api, BooleanSupplier condition, Runnable action) {
        world.target.faults = request -> {
            if (request.apiKey() == api.id && condition.getAsBoolean()) {
                world.target.faults = any -> WriteFault.NONE;
                action.run();
            }
            return WriteFault.NONE;
        };
    }

    private static Notice notice(MirrorResponse response, StatusCode code) {
        return response.topics().get(0).causes().stream()
                .filter(cause -> cause.is(code))
                .findAny()
                .orElseThrow();
    }

    @Test
    void groupOffsetsAreRestoredOrNamed() {
        simulate(world -> {
            long common = failOver(world);
            world.commitOnTarget("running", 2);
            world.source.groups.active.add("running");
            world.commitOnTarget("quick", 2);

            MirrorResponse plan = ok(world.operator.push(TOPIC, Permit.RECREATE, Permit.DRY_RUN));
            assertThat(notice(plan, StatusCode.PUSH_ACTIVE_CONSUMERS).values()).containsEntry("groups", "running");
            assertThat(notice(plan, StatusCode.PUSH_DROPS_OFFSETS).values()).containsEntry("groups", "running");
            assertThat(notice(plan, StatusCode.PUSH_RESTORES_OFFSETS).values().get("groups"))
                    .contains("ahead", "behind");

            onFirst(world, ApiKeys.CREATE_TOPICS, world.source.topics::isEmpty, () -> world.commitOnTarget("quick", 0));
            MirrorResponse result = ok(world.operator.push(TOPIC, Permit.RECREATE));
            world.handOver();

            assertThat(notice(result, StatusCode.PUSH_LOWERED_OFFSETS).values().get("offsets"))
                    .contains("ahead");
            assertThat(notice(result, StatusCode.PUSH_OFFSETS_NOT_RESTORED)
                            .values()
                            .get("offsets"))
                    .contains("running", "quick");
            assertThat(Stream.of("behind", "ahead", "quick", "running").map(world::offsetOnTarget))
                    .containsExactly(2L, common, 0L, -1L);
        });
    }

    @ParameterizedTest
    @CsvSource({"DELETE_TOPICS, false", "DELETE_TOPICS, true", "OFFSET_COMMIT, false"})
    @Tag("full")
    void aCrashLosesNothing(ApiKeys crashAt, boolean autoCreated) {
        simulate(world -> {
            long common = failOver(world);
            Node node = world.simulated.node(1);
            onFirst(world, crashAt, () -> true, () -> world.simulated
                    .scheduler()
                    .after(0, node::kill));
            var push = world.operator.async(() -> world.operator.push(TOPIC, Permit.RECREATE));
            world.mirror.await("the crash", () -> push.isDone() && !node.running());
            if (autoCreated) {
                world.source.create(TOPIC, PushWorld.PARTITIONS);
            }
            world.mirror.restartAll();

            world.insist(() -> world.operator.push(TOPIC));
            world.handOver();

            assertThat(world.source.configs.get(TOPIC)).isEqualTo(world.configs);
            assertThat(Stream.of("behind", "ahead").map(world::offsetOnTarget)).containsExactly(2L, common);
        });
    }

    @Test
    void theMirrorCannotBeDeletedWhileItRecreatesATopic() {
        simulate(world -> {
            long common = failOver(world);
            world.source.links().forEach(link -> link.delay(200, 0));
            var push = world.operator.async(() -> world.operator.push(TOPIC, Permit.RECREATE));
            world.mirror.await("the deletion on the target", world.source.topics::isEmpty);

            assertThat(world.operator.delete().errorCode()).isEqualTo(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code());

            ok(push.join());
            assertThat(Stream.of("behind", "ahead").map(world::offsetOnTarget)).containsExactly(2L, common);
        });
    }

    @Test
    void anotherMirrorCannotTakeTheTopicWhileTheTargetsTopicIsRecreated() {
        simulate(world -> {
            long common = failOver(world);
            Source next = world.source.newCluster("next-cluster");
            Target nextTarget = new Target(next);
            Operator other = new Operator(world.simulated, "next", world.mirror.auditor);
            ok(other.create(Map.of("bootstrap.servers", next.bootstrapServers())));
            world.source.links().forEach(link -> link.delay(200, 0));
            var push = world.operator.async(() -> world.operator.push(TOPIC, Permit.RECREATE));
            world.mirror.await("the deletion on the target", world.source.topics::isEmpty);

            assertThat(refusal(other.push(TOPIC))).containsExactly(StatusCode.PUSH_STARTING);

            ok(push.join());
            assertThat(nextTarget.find(TOPIC, 0)).isNull();
            assertThat(Stream.of("behind", "ahead").map(world::offsetOnTarget)).containsExactly(2L, common);
        });
    }

    @Test
    void aRestoreIsRefusedWhileTheTargetsTopicIsRecreated() {
        simulate(world -> {
            failOver(world);
            world.source.links().forEach(link -> link.delay(200, 0));
            var push = world.operator.async(() -> world.operator.push(TOPIC, Permit.RECREATE));
            world.mirror.await("the salvage", () -> !world.mirror.ledger().isEmpty());

            assertThat(refusal(world.operator.restore(TOPIC, Permit.DRY_RUN)))
                    .containsExactly(StatusCode.PUSH_STARTING);

            ok(push.join());
        });
    }

    @Test
    void aRestoreThatIsOvertakenByARecreateChangesNothing() {
        // Without an authorizer, the push would first ask the slow source for its ACLs.
        Map<String, String> settings = Map.of(
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS");
        World.run(1, simulated -> {
            PushWorld world = new PushWorld(simulated, 1, settings);
            failOver(world);
            world.source.links().forEach(link -> link.delay(200, 0));
            List<CompletableFuture<MirrorResponse>> push = new ArrayList<>();
            onFirst(
                    world,
                    ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                    () -> true,
                    () -> push.add(world.operator.async(() -> world.operator.push(TOPIC, Permit.RECREATE))));

            assertThat(world.operator.restore(TOPIC).topics().get(0).errorCode())
                    .isEqualTo(MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());

            ok(push.get(0).join());
            world.handOver();
        });
    }

    @Test
    void aConfigThatChangesAfterThePlanStopsTheDeletion() {
        simulate(world -> {
            failOver(world);
            SourceLog before = world.log(0);
            onFirst(world, ApiKeys.CREATE_TOPICS, () -> true, () -> world.source
                    .configs
                    .get(TOPIC)
                    .put("delete.retention.ms", "5000"));

            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_PLAN_OUTDATED);
            assertThat(world.log(0)).isSameAs(before);

            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.source.configs.get(TOPIC)).containsEntry("delete.retention.ms", "5000");
        });
    }

    @ParameterizedTest
    @CsvSource({"cleanup.policy, compact", "max.message.bytes, 2000"})
    @Tag("full")
    void recordsFromBeforeAConfigChangeArePushed(String key, String value) {
        simulate(world -> {
            world.configs.put("max.message.bytes", "2000000");
            failOver(world);
            world.writer.produce(0, Compression.NONE, new SimpleRecord(world.source.env.wallMs(), new byte[1_100_000]));
            world.setConfig(key, value);
            world.source.configs.get(TOPIC).put(key, value);

            ok(world.operator.push(TOPIC, Permit.RECREATE));

            assertThat(world.awaitPushed()).isEmpty();
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
            world.requireConfigsRestored();
        });
    }

    @Test
    void aRecordThatNoFollowerCouldCopyIsRefusedBeforeTheDeletion() {
        simulate(world -> {
            world.configs.put("max.message.bytes", "2000000");
            failOver(world);
            world.writer.produce(0, Compression.NONE, new SimpleRecord(world.source.env.wallMs(), new byte[1_100_000]));
            world.setConfig("segment.bytes", "1048576");
            SourceLog before = world.log(0);

            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE))).contains(StatusCode.PUSH_RECORD_TOO_LARGE);
            assertThat(world.log(0)).isSameAs(before);

            world.setConfig("segment.bytes", "2000000");
            ok(world.operator.push(TOPIC, Permit.RECREATE));
            assertThat(world.awaitPushed()).isEmpty();
        });
    }

    @Test
    void pushedRecordsThatOnlyTheTargetStillHasAreSalvaged() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.writer.produce(0);
            world.awaitPushed();
            ok(world.operator.push(TOPIC, Permit.OFF));
            world.deleteRecords(0, world.audit(0).end());
            world.source.produce(world.log(0));
            Map<Long, SimpleRecord> onTarget = RelayWorld.visible(world.log(0));

            ok(world.operator.push(TOPIC, Permit.RECREATE));

            assertThat(world.salvaged(0)).isEqualTo(onTarget);
        });
    }
}
