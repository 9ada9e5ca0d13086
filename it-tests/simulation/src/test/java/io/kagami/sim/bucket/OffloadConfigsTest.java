package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.ENABLE;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which topics offload, and what a plan makes of that. */
class OffloadConfigsTest {
    private static final String LOCAL_MS = "local.retention.ms";
    private static final String FILTER = "topics.offload";
    private static final Map<String, String> NO_LOCAL_LIMIT = Map.of("log.local.retention.ms", "-2");

    private static void simulate(int nodes, Map<String, String> settings, Consumer<MirrorWorld> scenario) {
        Seeds.forEach(
                1, seed -> World.run(seed, world -> scenario.accept(new OffloadWorld(world, nodes, settings).mirror)));
    }

    private static void assertRefused(MirrorWorld mirror, String topic, Map<String, String> configs) {
        assertThatThrownBy(() -> mirror.applications.admin.createTopic(topic, 1, 1, configs))
                .isInstanceOfSatisfying(RequestFailed.class, failed -> assertThat(failed.error())
                        .isEqualTo(Errors.INVALID_CONFIG));
    }

    @Test
    void aMirrorTurnsOffloadingOnAndOnlyAnOperatorTurnsItOff() {
        simulate(3, NO_LOCAL_LIMIT, mirror -> {
            List.of("ttiered", "tcompact", "tlater").forEach(topic -> mirror.source.create(topic, 1));
            mirror.source.configs.put("t0", Map.of(ENABLE, "false", "remote.log.copy.disable", "true"));
            mirror.source.configs.put("ttiered", Map.of(ENABLE, "true", LOCAL_MS, "5"));
            mirror.source.configs.put("tcompact", Map.of("cleanup.policy", "compact"));
            mirror.configs.put(FILTER, "t0,tcompact");
            mirror.startMirror();
            mirror.awaitEqual();
            for (String topic : List.of("t0", "ttiered")) {
                assertThat(mirror.topic(topic).configs())
                        .containsEntry(ENABLE, "true")
                        .containsEntry(LOCAL_MS, "3600000")
                        .doesNotContainKey("remote.log.copy.disable");
                assertThat(mirror.operator.verify(topic).findings())
                        .noneMatch(finding -> finding.kind().equals("CONFIG"));
            }
            assertThat(mirror.topic("tcompact").configs()).doesNotContainKey(ENABLE);
            assertThat(mirror.topic("tlater").configs()).doesNotContainKey(ENABLE);

            mirror.source.configs.put("ttiered", Map.of());
            ok(mirror.operator.alter(FILTER, "tlater"));
            mirror.await(
                    "the wider filter", () -> mirror.topic("tlater").configs().containsKey(ENABLE));
            mirror.setTopicConfig("tlater", ENABLE, "false");
            mirror.await("the note", () -> mirror.operator.describe().syncs().stream()
                    .filter(sync -> sync.details() != null)
                    .flatMap(sync -> sync.details().warnings().stream())
                    .anyMatch(note -> note.is(StatusCode.NOT_OFFLOADING)));
            ok(mirror.operator.stop("all"));
            ok(mirror.operator.delete());

            assertThat(List.of("t0", "ttiered", "tlater"))
                    .map(topic -> mirror.topic(topic).configs().get(ENABLE))
                    .containsExactly("true", "true", "false");
        });
    }

    @Test
    void aBackupAloneOffloadsNothing() {
        simulate(1, Map.of("remote.log.storage.system.enable", "false"), mirror -> {
            mirror.source.configs.put("t0", Map.of(ENABLE, "true"));
            mirror.startMirror();
            mirror.awaitEqual();

            assertThat(mirror.topic("t0").configs()).doesNotContainKey(ENABLE);
            assertThat(mirror.operator.alter(FILTER, "t0").errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
            assertRefused(mirror, "own", Map.of(ENABLE, "true"));
        });
    }

    @Test
    void contradictionsAreRefusedButNoChangeOfAnUnawareApplicationIs() {
        simulate(1, Map.of(), mirror -> {
            assertRefused(mirror, "own", Map.of(ENABLE, "true", "cleanup.policy", "compact,delete"));
            assertRefused(mirror, "own", Map.of(ENABLE, "true", "retention.ms", "5", LOCAL_MS, "6"));
            assertRefused(mirror, "own", Map.of(ENABLE, "true", "retention.bytes", "5", "local.retention.bytes", "-1"));
            mirror.applications.admin.createTopic("own", 1, 1, Map.of(ENABLE, "true", LOCAL_MS, "6000"));

            mirror.setTopicConfig("own", "retention.ms", "5");
            mirror.setTopicConfig("own", "cleanup.policy", "compact");
            var replacement = new AlterConfigsRequestData();
            replacement
                    .resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(ConfigResource.Type.TOPIC.id())
                            .setResourceName("own"));
            mirror.applications.client.sendToAny(replacement, AlterConfigsResponseData.class);
            mirror.run(100);

            assertThat(mirror.topic("own").configs()).isEqualTo(Map.of(ENABLE, "true", LOCAL_MS, "6000"));
        });
    }

    /** The topic has 4 PB, and a quarter of its records are recent. */
    @ParameterizedTest
    @CsvSource({"t0, -2, 1000000000000000, true", "t0, 700, 700, true", "other, -2, 4000000000000000, false"})
    void aPlanNeedsNoDiskSpaceForOffloadedRecords(String filter, String localBytes, String perBroker, boolean fits) {
        simulate(1, Map.of("log.local.retention.ms", "3600000", "log.local.retention.bytes", localBytes), mirror -> {
            long nowMs = Machine.EPOCH_MS + mirror.nowMs();
            mirror.source.log("t0", 0).appendAt(1, 2, 3, nowMs);
            mirror.source.versionsMax.put(ApiKeys.DESCRIBE_LOG_DIRS, 4);
            mirror.source.intercept = (request, response) -> {
                if (response instanceof DescribeLogDirsResponseData directories) {
                    var topic = new DescribeLogDirsTopic()
                            .setName("t0")
                            .setPartitions(
                                    List.of(new DescribeLogDirsPartition().setPartitionSize(4_000_000_000_000_000L)));
                    directories.results().add(new DescribeLogDirsResult().setTopics(List.of(topic)));
                }
                return response;
            };
            mirror.configs.remove("topics.include");
            mirror.configs.put(FILTER, filter);
            mirror.startMirror();
            mirror.await("the backup", () -> mirror.auditor.image().bucket().isActive());

            Map<?, ?> plan =
                    mirror.operator.cli("mirrors", "plan", "m", "--json").json();

            assertThat(plan.get("ok")).isEqualTo(fits);
            assertThat(plan.get("bytesPerBroker")).hasToString(perBroker);
            assertThat(plan.get("bucketBytes")).hasToString("4000000000000000");
        });
    }
}
