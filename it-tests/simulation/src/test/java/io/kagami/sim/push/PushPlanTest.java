package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;

/** What a push checks before it changes the target. */
class PushPlanTest {
    @Test
    void aDryRunChangesNothing() {
        simulate(world -> {
            world.source.defaults.put("min.insync.replicas", "2");
            world.configs.put("min.insync.replicas", "1");
            world.createLocalTopic(10_500);
            world.writer.transact(0, false);
            world.writer.write(4);
            assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN))))
                    .contains(
                            StatusCode.PUSH_CREATES,
                            StatusCode.PUSH_BACKLOG,
                            StatusCode.PUSH_ADVANCES,
                            StatusCode.PUSH_HOLES,
                            StatusCode.PUSH_MARKER_CLIENTS,
                            StatusCode.PUSH_CONFIG_DIFF,
                            StatusCode.PUSH_CONFIGS);
            world.mirror.run(2_000);
            assertThat(world.source.topics).isEmpty();
            assertThat(world.describe()).isEmpty();

            ok(world.operator.push(TOPIC));
            world.awaitPushed();
            world.commitOffsets();
            unchanged(world, () -> ok(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN)));
            unchanged(world, () -> ok(world.operator.push(TOPIC, Permit.OFF, Permit.DRY_RUN)));
            world.requireWritable();
        });
    }

    @Test
    void aDryRunNamesTheOverridesOfANewTopic() {
        simulate(world -> {
            world.source.defaults.put("retention.ms", "3600000");
            world.configs.put("retention.ms", "-1");
            world.createLocalTopic(0);
            assertThat(ok(world.operator.push(TOPIC, Permit.DRY_RUN))
                            .topics()
                            .get(0)
                            .causes())
                    .filteredOn(notice -> notice.is(StatusCode.PUSH_CREATES))
                    .extracting(notice -> notice.values().get("configs"))
                    .containsExactly("retention.ms=-1");
        });
    }

    @Test
    void eachMissingAclIsRefused() {
        simulate(world -> {
            world.mirrorTopic();
            world.drain();
            for (AclOperation operation : List.of(
                    AclOperation.READ, AclOperation.WRITE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS)) {
                world.target.deny(ResourceType.TOPIC, operation);
                assertRefused(world, StatusCode.PUSH_DENIED);
                world.target.allowAll();
            }
            world.target.deny(ResourceType.CLUSTER, AclOperation.ALTER);
            assertRefused(world, StatusCode.PUSH_NEEDS_MARKERS);
            world.target.allowAll();

            List.of(AclOperation.CREATE, AclOperation.DELETE, AclOperation.ALTER)
                    .forEach(operation -> world.target.deny(ResourceType.TOPIC, operation));
            world.target.deny(ResourceType.CLUSTER, AclOperation.DESCRIBE_CONFIGS);
            ok(world.operator.push(TOPIC));
            world.handOver();
        });
    }

    @Test
    void aTopicIsNotDeletedIfItCannotBeCreatedAgain() {
        simulate(world -> {
            world.mirrorTopic();
            world.failOver(() -> world.source.produce(world.log(0)));
            world.target.deny(ResourceType.TOPIC, AclOperation.CREATE);
            assertRefused(world, StatusCode.PUSH_DENIED, Permit.RECREATE);
        });
    }

    @Test
    void aSlowWriterMustMissTwoWrites() {
        simulate(world -> {
            world.mirrorTopic();
            world.drain();
            for (int write = 0; write < 3; write++) {
                world.mirror.run(20_000);
                world.source.produce(world.log(0));
            }
            world.mirror.run(30_000);
            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE)))
                    .containsExactly(StatusCode.PUSH_SLOW_WRITERS);
            world.mirror.run(10_000);
            ok(world.operator.push(TOPIC, Permit.RECREATE));
        });
    }

    @Test
    void activeWritersAreRefused() {
        simulate(world -> {
            world.mirrorTopic();
            assertRefused(world, StatusCode.PUSH_OF_READ_ONLY);
            world.drain();
            world.log(0).appendTransactional(901);
            assertRefused(world, StatusCode.PUSH_ACTIVE_WRITERS, Permit.RECREATE);
            world.log(0).endTransaction(901, false);

            SourceLog written = world.log(1);
            world.target.faults = request -> {
                world.source.produce(written);
                return WriteFault.NONE;
            };
            assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE))).contains(StatusCode.PUSH_ACTIVE_WRITERS);
            assertThat(world.log(1)).isSameAs(written);
        });
    }

    @Test
    void aTailIsSalvagedBeforeTheTopicIsRecreated() {
        simulate(world -> {
            world.mirrorTopic();
            long mirrored = world.log(0).end;
            world.failOver(() -> world.source.produce(world.log(0), 3));
            world.writer.write(20);
            assertRecreated(world, mirrored);
        });
    }

    /** Both logs have a marker at the same offset, and differ only in its type. */
    @Test
    void aTransactionThatOnlyTheSourceCommittedIsATail() {
        simulate(world -> {
            world.mirrorTopic();
            long first = world.log(0).end;
            world.log(0).appendTransactional(901);
            world.mirror.awaitEqual();
            world.failOver(() -> world.log(0).endTransaction(901, true));
            assertRecreated(world, first);
        });
    }

    @Test
    void aHighStartOffsetIsForecast() {
        simulate(world -> {
            drainAndDelete(world, log -> {
                log.end = 2_000_000_000L;
                log.trim(log.end);
            });
            assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN)))).contains(StatusCode.PUSH_ADVANCES);
        });
    }

    @Test
    void manyHolesAreForecast() {
        simulate(world -> {
            drainAndDelete(world, log -> {
                world.source.produce(log);
                log.appendCompacted(20_000_000, 0, 0);
            });
            assertThat(codes(ok(world.operator.push(TOPIC, Permit.DRY_RUN)))).contains(StatusCode.PUSH_HOLES);
        });
    }

    @Test
    void aTargetIsGrownButNotShrunk() {
        simulate(world -> {
            world.createLocalTopic(0);
            world.writer.write(6);
            world.source.create(TOPIC, PARTITIONS + 1);
            assertRefused(world, StatusCode.PUSH_MORE_PARTITIONS);
            world.source.create(TOPIC, PARTITIONS - 1);
            assertThat(codes(ok(world.operator.push(TOPIC)))).contains(StatusCode.PUSH_ADDS_PARTITIONS);
            world.handOver();
        });
    }

    @Test
    void aTargetWithoutDescribeProducersIsRefused() {
        simulate(world -> {
            world.source.versionsMax.put(ApiKeys.DESCRIBE_PRODUCERS, -1);
            world.createLocalTopic(0);
            assertRefused(world, StatusCode.PUSH_UNSUPPORTED);
        });
    }

    private static void drainAndDelete(PushWorld world, Consumer<SourceLog> history) {
        world.source.create(TOPIC, 1);
        history.accept(world.log(0));
        world.source.produce(world.log(0));
        world.mirror.startMirror();
        world.mirror.awaitEqual();
        world.drain();
        world.source.topics.clear();
    }

    private static void assertRecreated(PushWorld world, long tailStart) {
        assertRefused(world, StatusCode.PUSH_TAIL);
        unchanged(
                world,
                () -> assertThat(codes(ok(world.operator.push(TOPIC, Permit.RECREATE, Permit.DRY_RUN))))
                        .contains(StatusCode.PUSH_RECREATES));
        Map<Long, SimpleRecord> tail = PushAudit.visible(world.log(0).history.tailMap(tailStart).values().stream()
                .map(SourceLog.Batch::decode)
                .toList());
        Map<Long, SimpleRecord> salvagedAtDeletion = new TreeMap<>();
        world.target.faults = request -> {
            if (request instanceof DeleteTopicsRequestData) {
                salvagedAtDeletion.putAll(world.salvaged(0));
            }
            return WriteFault.NONE;
        };
        assertThat(codes(ok(world.operator.push(TOPIC, Permit.RECREATE)))).contains(StatusCode.PUSH_SALVAGED);
        assertThat(salvagedAtDeletion).isNotEmpty().isEqualTo(tail);
        world.commitOffsets();
        world.handOver();
    }

    private static void assertRefused(PushWorld world, StatusCode reason, Permit... permits) {
        unchanged(
                world,
                () -> assertThat(refusal(world.operator.push(TOPIC, permits))).contains(reason));
    }

    private static void unchanged(PushWorld world, Runnable command) {
        Supplier<String> state = () -> List.of(
                        world.source.topics.values().stream()
                                .map(topic -> List.of(
                                        topic.id,
                                        topic.partitions.stream()
                                                .map(log -> log.end)
                                                .toList()))
                                .toList(),
                        world.source.configs,
                        world.source.groups.committed,
                        world.mirror.ledger(),
                        world.describe().map(MirrorTopicDescription::desiredState))
                .toString();
        String before = state.get();
        command.run();
        world.mirror.run(1_000);
        assertThat(state.get()).isEqualTo(before);
    }
}
