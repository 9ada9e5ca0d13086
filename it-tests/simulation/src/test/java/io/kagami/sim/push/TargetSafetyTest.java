package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.codes;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.WriteFault;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A push deletes no record on the target unasked, and overwrites no change of somebody else. */
class TargetSafetyTest {
    @ParameterizedTest
    @CsvSource({"retention.ms, 3600000", "retention.bytes, 1000000", "cleanup.policy, 'compact,delete'"})
    @Tag("full")
    void aConfigThatDeletesRecordsReachesTheTargetOnlyWhenItIsAccepted(String key, String value) {
        simulate(world -> {
            world.configs.put("retention.ms", "-1");
            world.pushDrainedTopic();
            world.mirror.setTopicConfig(TOPIC, key, value);
            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN)))
                    .contains(StatusCode.HANDOVER_SHORTENS_RETENTION);
            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.FORCE)))
                    .contains(StatusCode.HANDOVER_SHORTENS_RETENTION);
            ok(world.operator.push(TOPIC, Permit.OFF));
            world.requireConfigsRestored();

            ok(world.operator.push(TOPIC));
            ok(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.ACCEPT_CONFIG));
            assertThat(world.source.configs.get(TOPIC)).containsEntry(key, value);
        });
    }

    @Test
    void thePreviewOfAnAcceptedConfigCountsWhatTheTargetWouldDelete() {
        simulate(world -> {
            world.configs.put("retention.ms", "-1");
            world.pushDrainedTopic();
            world.mirror.setTopicConfig(TOPIC, "retention.ms", "1000");
            world.mirror.run(5_000);
            long offsets = IntStream.range(0, PushWorld.PARTITIONS)
                    .mapToLong(partition -> world.source.log(TOPIC, partition).end)
                    .sum();

            assertThat(world.operator
                            .handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN, Permit.ACCEPT_CONFIG)
                            .topics()
                            .get(0)
                            .causes())
                    .filteredOn(cause -> cause.is(StatusCode.ACCEPT_REMOVES_AT_MOST))
                    .map(cause -> Long.valueOf(cause.values().get("records")))
                    .singleElement()
                    .matches(records -> records > offsets / 2 && records <= offsets, "most of " + offsets);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aConfigThatSomebodySetsDuringThePushStays(boolean handOver) {
        simulate(world -> {
            world.configs.put("segment.ms", "5000");
            world.pushDrainedTopic();
            world.source.configs.get(TOPIC).put("retention.ms", "999000000");
            world.source.configs.get(TOPIC).remove("segment.ms");
            revertHandover(world);
            world.awaitPushed();
            if (handOver) {
                assertThat(codes(ok(world.operator.handOver(TOPIC, HANDOVER_MS))))
                        .contains(StatusCode.PUSH_CONFIGS_CHANGED);
            } else {
                assertThat(codes(ok(world.operator.push(TOPIC, Permit.OFF, Permit.DRY_RUN))))
                        .containsExactly(StatusCode.PUSH_CONFIGS_CHANGED);
                assertThat(codes(ok(world.operator.push(TOPIC, Permit.OFF))))
                        .containsExactly(StatusCode.PUSH_CONFIGS_CHANGED);
            }
            assertThat(world.source.configs.get(TOPIC)).isEqualTo(Map.of("retention.ms", "999000000"));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theConfigOfARevertedHandoverIsNoForeignChange(boolean handOver) {
        simulate(world -> {
            world.source.defaults.put("segment.ms", "604800000");
            world.pushDrainedTopic();
            world.mirror.setTopicConfig(TOPIC, "segment.ms", "5000");
            var reverted = world.operator.async(() -> world.operator.handOver(TOPIC, 10_000));
            world.mirror.await(
                    "the config",
                    () -> "5000".equals(world.source.configs.get(TOPIC).get("segment.ms")));
            world.source.stopAll();
            assertThat(refusal(reverted.join())).contains(StatusCode.NOT_HANDED_OVER);
            world.mirror.setTopicConfig(TOPIC, "segment.ms", "6000");
            world.simulated.node(1).kill();
            world.mirror.restartAll();
            world.source.startAll();
            world.awaitPushed();

            assertThat(codes(ok(
                            handOver
                                    ? world.operator.handOver(TOPIC, HANDOVER_MS)
                                    : world.operator.push(TOPIC, Permit.OFF))))
                    .doesNotContain(StatusCode.PUSH_CONFIGS_CHANGED);
            assertThat(world.source.configs.get(TOPIC)).isEqualTo(handOver ? Map.of("segment.ms", "6000") : Map.of());
        });
    }

    @ParameterizedTest
    @CsvSource({"cleanup.policy, compact", "retention.ms, -1"})
    @Tag("full")
    void aCreatedTopicKeepsItsRecordsBetweenTwoPushes(String key, String value) {
        simulate(world -> {
            world.configs.put(key, value);
            world.createLocalTopic(0);
            world.writer.write(6);
            ok(world.operator.push(TOPIC));
            world.awaitPushed();

            ok(world.operator.push(TOPIC, Permit.OFF));
            world.requireConfigsRestored();

            ok(world.operator.push(TOPIC));
            world.handOver();
        });
    }

    /** The push sets its configs again after this. */
    private static void revertHandover(PushWorld world) {
        world.applications.join(PushWorld.GROUP, TOPIC);
        assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).contains(StatusCode.NOT_HANDED_OVER);
        world.applications.leave(PushWorld.GROUP);
    }

    @Test
    @Tag("full")
    void aForeignConfigThatWouldAlterRecordsHoldsThePush() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.source.configs.get(TOPIC).put("message.timestamp.type", "LogAppendTime");
            revertHandover(world);
            world.writer.write(4);
            assertThat(refusal(world.operator.handOver(TOPIC, 5_000))).contains(StatusCode.PUSH_PENDING);

            ok(world.operator.push(TOPIC, Permit.OFF));
            assertThat(world.source.configs.get(TOPIC)).isEqualTo(Map.of("message.timestamp.type", "LogAppendTime"));
            ok(world.operator.push(TOPIC));
            assertThat(world.awaitPushed()).isEmpty();
        });
    }

    @Test
    void noRecordGetsTheAppendTimeOfATargetThatIsSlowToApplyConfigs() {
        simulate(world -> {
            world.configs.put("message.timestamp.type", "LogAppendTime");
            world.target.configLagMs = 8_000;
            world.pushDrainedTopic();
            world.writer.write(4);
            assertThat(world.awaitPushed()).isEmpty();
            world.handOver();
        });
    }

    @Test
    void markersMustFitIntoTheSizeLimit() {
        simulate(world -> {
            world.source.create(TOPIC, 1);
            world.source.configs.put(
                    TOPIC, new TreeMap<>(Map.of("cleanup.policy", "compact,delete", "retention.bytes", "5000")));
            world.source.produce(world.log(0));
            world.log(0).appendCompacted(100, 0, 0);
            world.source.produce(world.log(0));
            world.mirror.startMirror();
            world.mirror.awaitEqual();
            world.drain();
            world.source.topics.clear();
            assertThat(refusal(world.operator.push(TOPIC, Permit.ACCEPT_MARKERS)))
                    .contains(StatusCode.PUSH_EXCEEDS_RETENTION);
            ok(world.operator.push(TOPIC, Permit.ACCEPT_MARKERS, Permit.ACCEPT_CONFIG));
            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS)))
                    .contains(StatusCode.PUSH_EXCEEDS_RETENTION);
            world.mirror.setTopicConfig(TOPIC, "retention.bytes", "50000");
            ok(world.operator.handOver(TOPIC, HANDOVER_MS));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aTopicThatAClientCreatesFirstIsRepairedOrRefused(boolean oneReplica) {
        simulate(world -> {
            world.configs.put("min.insync.replicas", "2");
            world.mirrorTopic();
            world.failOver(() -> world.source.produce(world.log(0)));
            world.target.faults = request -> {
                if (request instanceof CreateTopicsRequestData && !world.source.topics.containsKey(TOPIC)) {
                    world.source.create(TOPIC, 1);
                    world.source.intercept = (any, response) -> {
                        if (oneReplica && response instanceof MetadataResponseData metadata) {
                            metadata.topics()
                                    .forEach(topic -> topic.partitions()
                                            .forEach(each -> each.setReplicaNodes(List.of(each.leaderId()))));
                        }
                        return response;
                    };
                }
                return WriteFault.NONE;
            };
            if (oneReplica) {
                assertThat(refusal(world.operator.push(TOPIC, Permit.RECREATE))).contains(StatusCode.PUSH_TOPIC_TAKEN);
                assertThat(refusal(world.operator.push(TOPIC))).contains(StatusCode.PUSH_TOPIC_TAKEN);
                ok(world.operator.push(TOPIC, Permit.OFF, Permit.FORCE));
                ok(world.operator.push(TOPIC));
            } else {
                ok(world.operator.push(TOPIC, Permit.RECREATE));
                world.handOver();
            }
        });
    }

    @Test
    void aPushEndsAfterItsTopicWasDeleted() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.source.topics.clear();
            ok(world.operator.push(TOPIC, Permit.OFF));
            assertThat(world.describe()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void theDryRunFindsAnAddedPartition() {
        simulate(world -> {
            world.pushDrainedTopic();
            world.source.addPartition(TOPIC, world.source.topics.get(TOPIC));
            assertThat(refusal(world.operator.handOver(TOPIC, HANDOVER_MS, Permit.DRY_RUN)))
                    .contains(StatusCode.PUSH_MORE_PARTITIONS);
        });
    }
}
