package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sync of group configs. */
class GroupConfigsTest {
    private static final String SESSION = "consumer.session.timeout.ms";
    private static final String HEARTBEAT = "consumer.heartbeat.interval.ms";
    private static final int DEFAULT_SESSION_MS = 45_000;
    private static final long ROUND_MS = 6_000;

    private static void start(MirrorWorld world, Map<String, String> configs, String... groups) {
        world.source.versionsMax.putIfAbsent(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
        world.source.produce(world.source.create("t0", 1).partitions.get(0), 3);
        for (String group : groups) {
            world.source.groups.commit(group, "t0", 0, 1, 0);
            world.source.groups.configs.put(group, configs);
        }
        world.startMirror();
        world.awaitEqual();
        world.run(ROUND_MS);
    }

    private static int sessionMs(MirrorWorld world, String group) {
        var request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsRequestData.DescribeConfigsResource()
                        .setResourceType(ConfigResource.Type.GROUP.id())
                        .setResourceName(group)
                        .setConfigurationKeys(List.of(SESSION))));
        var response = world.applications.retry(
                () -> world.applications.client.sendToAny(request, DescribeConfigsResponseData.class));
        return Integer.parseInt(response.results().get(0).configs().get(0).value());
    }

    private static void set(MirrorWorld world, String group, String key, String value) {
        world.applications.alterConfig(ConfigResource.Type.GROUP, group, key, value);
    }

    private static List<Notice> verified(MirrorWorld world, Severity severity) {
        return world.operator.verify("t0").findings().stream()
                .filter(finding -> finding.severity() == severity)
                .map(MirrorFinding::notice)
                .toList();
    }

    @Test
    void aDrainTakesTheLastValuesAndMembersGetThem() {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "60000"), world -> {
            world.configs.put("groups.exclude", "excluded");
            start(world, Map.of(SESSION, "59000"), "g", "excluded");
            assertThat(sessionMs(world, "g")).isEqualTo(59_000);
            assertThat(sessionMs(world, "excluded")).isEqualTo(DEFAULT_SESSION_MS);
            assertThat(verified(world, Severity.ERROR)).isEmpty();

            world.source.groups.configs.put("g", Map.of(SESSION, "58000", HEARTBEAT, "7000"));
            ok(world.operator.drain("t0", 30_000));
            world.source.groups.configs.clear();
            world.run(130_000);
            assertThat(sessionMs(world, "g")).isEqualTo(58_000);
            var client = world.applications.client;
            var join = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId("g")
                    .setMemberId("member")
                    .setRebalanceTimeoutMs(60_000)
                    .setSubscribedTopicNames(List.of("t0"))
                    .setTopicPartitions(List.of());
            assertThat(client.send(1, join, ConsumerGroupHeartbeatResponseData.class)
                            .heartbeatIntervalMs())
                    .isEqualTo(7000);

            set(world, "g", SESSION, null);
            set(world, "g", HEARTBEAT, null);
            world.await(
                    "the deletion", () -> world.auditor.image().groupConfigs().isEmpty());
        });
    }

    @Test
    @Tag("full")
    void aClientsValueOrElseTheSourcesAppliesAfterAnyChangesAndCrashes() {
        simulate(2, 3, Map.of(), world -> {
            start(world, Map.of(), "g0", "g1");
            Map<String, String> own = new HashMap<>();
            for (int step = 0; step < 12; step++) {
                String group = "g" + world.random.nextInt(2);
                String value = world.random.nextInt(3) == 0 ? null : Integer.toString(50_000 + step);
                if (world.random.nextInt(3) == 0) {
                    set(world, group, SESSION, value);
                    own.compute(group, (key, before) -> value);
                } else {
                    world.source.groups.configs.put(group, value == null ? Map.of() : Map.of(SESSION, value));
                }
                world.run(world.random.nextInt(3000));
                if (step % 4 == 3) {
                    world.kill(world.world.node(1 + world.random.nextInt(3)), false);
                    world.restartAll();
                    world.run(30_000);
                    world.source.groups.configs.forEach((each, configs) -> assertThat(sessionMs(world, each))
                            .hasToString(
                                    own.getOrDefault(each, configs.getOrDefault(SESSION, "" + DEFAULT_SESSION_MS))));
                }
            }
        });
    }

    @Test
    void aValueBeyondTheBoundsIsClampedAndStaysReportedWithoutTheSource() {
        simulate(world -> {
            start(world, Map.of(SESSION, "90000"), "g");
            var differs = notice(StatusCode.GROUP_CONFIGS_DIFFER, "groups", SESSION, 60_000, 90_000);
            assertThat(sessionMs(world, "g")).isEqualTo(60_000);
            assertThat(verified(world, Severity.ERROR)).singleElement().matches(differs);
            set(world, "g", HEARTBEAT, "6000");

            world.source.dropsConnections = true;
            world.crash(false);
            world.run(ROUND_MS);
            List<Notice> differences = world.operator.sync("groups").details().differences();
            assertThat(differences).singleElement().matches(differs);
            ok(world.operator.stop("t0"));
            assertThat(world.operator.receipts().get(0).differences())
                    .contains(differences.get(0).text());
        });
    }

    @Test
    void aSessionThatIsShorterThanTheHeartbeatIntervalIsNotSynced() {
        simulate(1, 1, Map.of("group.consumer.min.session.timeout.ms", "1000"), world -> {
            world.source.groups.defaults.put(HEARTBEAT, "500");
            start(world, Map.of(SESSION, "2000"), "g");
            assertThat(sessionMs(world, "g")).isEqualTo(DEFAULT_SESSION_MS);
            assertThat(verified(world, Severity.UNKNOWN))
                    .singleElement()
                    .matches(notice(StatusCode.GROUP_CONFIGS_NOT_SYNCED, "groups", "g"));
            assertThat(verified(world, Severity.WARNING))
                    .anyMatch(notice(StatusCode.CONFIG_DIFFERS, "config", "group." + HEARTBEAT));
        });
    }

    @Test
    void aMissingAclIsNamedOnceAndFailsNothing() {
        simulate(world -> {
            start(world, Map.of(SESSION, "59000"), "g0", "g1");
            world.source.groups.configsError = Errors.GROUP_AUTHORIZATION_FAILED;
            int before = world.source.groups.configReads;
            world.run(20_000);
            assertThat(world.source.groups.configReads - before).isBetween(2, 4);
            var denied = notice(StatusCode.GROUP_CONFIGS_DENIED, "groups", "g0", "g1");
            assertThat(world.operator.sync("groups").details().warnings())
                    .singleElement()
                    .matches(denied);
            assertThat(verified(world, Severity.WARNING)).filteredOn(denied).hasSize(1);
            assertThat(world.operator.check("t0").findings()).isEmpty();
            ok(world.operator.drain("t0", 30_000));
            assertThat(sessionMs(world, "g0")).isEqualTo(59_000);
        });
    }

    @Test
    void aShareGroupWithAnUnknownIsolationLevelFailsTheCheck() {
        simulate(world -> {
            world.source.shares.enable();
            world.source.shares.state("workers", "t0", 0).acknowledge(Map.of(0L, Delivery.ACKNOWLEDGED), 0);
            world.source.groups.configsError = Errors.GROUP_AUTHORIZATION_FAILED;
            start(world, Map.of(), "readers");
            assertThat(checkErrors(world)).singleElement().satisfies(error -> {
                assertThat(error.is(StatusCode.GROUP_CONFIGS_DENIED)).isTrue();
                assertThat(error.values()).containsEntry("groups", "workers");
            });

            set(world, "workers", "share.isolation.level", "read_committed");
            world.run(1_000);
            assertThat(checkErrors(world)).isEmpty();
        });
    }

    private static List<Notice> checkErrors(MirrorWorld world) {
        return world.operator.check("t0").findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(MirrorFinding::notice)
                .toList();
    }

    @Test
    void aSourceBeforeKafka4GetsNoRequest() {
        simulate(world -> {
            world.source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0);
            start(world, Map.of(), "g");
            assertThat(verified(world, Severity.UNKNOWN)).isEmpty();
            assertThat(world.source.groups.configReads).isZero();
        });
    }

    @Test
    void syncedValuesEndWithTheGroupsOffsets() {
        simulate(
                1,
                1,
                Map.of("offsets.retention.minutes", "1", "offsets.retention.check.interval.ms", "5000"),
                world -> {
                    start(world, Map.of(SESSION, "59000"), "gone", "kept", "tuned");
                    set(world, "tuned", HEARTBEAT, "6000");
                    world.source.groups.committed.keySet().retainAll(List.of("kept"));
                    world.run(30_000);
                    assertThat(sessionMs(world, "gone")).isEqualTo(59_000);

                    world.crash(false);
                    world.run(150_000);
                    assertThat(world.auditor.image().groupConfigs())
                            .containsOnlyKeys("kept", "tuned")
                            .containsEntry("tuned", Map.of(HEARTBEAT, "6000"));
                });
    }
}
