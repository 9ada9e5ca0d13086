package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetentionRules;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topic configs and retention, with the default refresh interval of 60 s: no test can rely on a periodic sync. */
class RetentionSimulationTest {
    private static final String RETENTION = "retention.ms";
    private static final long SETTLE_MS = 7000;

    private final SimWorld world = new SimWorld(1);
    private final SimSourceLog source = world.source.create("t0", 1).partitions.get(0);

    private void begin() {
        world.source.holes = 0;
        world.source.defaults.putIfAbsent(RETENTION, "1000");
        produce();
        world.startMirror();
        configure();
    }

    private void configure() {
        world.executor.post(() -> world.mirror.configure(EngineOptions.DEFAULT));
        world.run(SETTLE_MS);
    }

    private void restart() {
        world.crash(false);
        configure();
    }

    private void produce() {
        for (int i = 0; i < 5; i++) {
            world.source.produce(source);
        }
    }

    private void deleteAllOnSource() {
        source.trim(source.end);
        world.run(SETTLE_MS);
    }

    private void shortenSourceRetention() {
        world.source.configs.put("t0", Map.of(RETENTION, "10"));
    }

    private void beginWithOwnRetention() {
        world.configs.put("topic.properties.exclude", "retention.*");
        begin();
        world.broker.configs.put("t0", Map.of(RETENTION, "-1"));
    }

    private void stop() {
        world.command(Desired.STOPPED, "t0");
        world.run(70_000);
        assertThat(world.phase("t0")).isEqualTo(Phase.STOPPED);
    }

    private MirrorPartition id() {
        return new MirrorPartition("m", "t0", world.source.topics.get("t0").id, 0);
    }

    private SimLog copy() {
        return world.broker.logs.get(id());
    }

    private List<String> differences() {
        return world.mirror.syncs().configSync().differences("t0");
    }

    private MirrorSync sync() {
        return world.mirror.syncs().report().stream()
                .filter(sync -> sync.name().equals("configs"))
                .findFirst()
                .orElseThrow();
    }

    private void assertKeepsAllAndStillCopies() {
        produce();
        world.run(SETTLE_MS);
        assertThat(world.phase("t0")).isEqualTo(Phase.MIRRORING);
        assertThat(copy().start).isZero();
        assertThat(copy().end).isEqualTo(source.end);
    }

    @Test
    void theShorterDefaultOfAnExcludedKeyDeletesNothing() {
        world.source.defaults.put(RETENTION, "5000");
        world.configs.put("topic.properties.exclude", "retention.*");
        begin();
        assertThat(world.broker.cleaning).doesNotContainKey("t0");
        world.broker.configs.put("t0", Map.of(RETENTION, "2000"));
        world.run(70_000);
        assertThat(world.broker.cleaning).containsKey("t0");
    }

    @Test
    void aDefaultSourceHasNoDifferenceAndItsLogStartIsFollowed() {
        begin();
        deleteAllOnSource();
        assertThat(copy().start).isEqualTo(source.end);
        assertThat(world.broker.configs("t0")).isEmpty();
        assertThat(world.broker.cleaning).containsEntry("t0", Map.of(RETENTION, "1000"));
        stop();
        assertThat(differences()).isEmpty();
    }

    @Test
    void inheritedValuesAndTimestampConfigsOutliveTheStopAndARestart() {
        Map<String, String> inherited =
                Map.of(RETENTION, "-1", "cleanup.policy", "compact", "min.compaction.lag.ms", "604800000");
        world.source.defaults.putAll(inherited);
        world.source.configs.put("t0", Map.of("message.timestamp.type", "LogAppendTime"));
        begin();
        stop();
        assertThat(differences()).isEmpty();
        restart();
        assertThat(world.broker.configs("t0"))
                .containsAllEntriesOf(inherited)
                .containsEntry("message.timestamp.type", "LogAppendTime");
    }

    @Test
    void anExcludedValueThatDiffersIsNamedBeforeAndAfterTheStop() {
        world.source.defaults.put("min.insync.replicas", "2");
        world.broker.defaults.put("min.insync.replicas", "1");
        begin();
        String text = "min.insync.replicas is 2 on the source and 1 on the destination (topic.properties.exclude)";
        assertThat(sync().notes()).containsExactly("differs: topic t0: " + text);
        assertThat(world.mirror.syncs().problems(List.of("t0"))).isEmpty();
        stop();
        assertThat(differences()).containsExactly(text);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeldRetentionKeepsRecordsAcrossARestartUntilItIsAccepted(boolean reverted) {
        begin();
        shortenSourceRetention();
        deleteAllOnSource();
        assertThat(sync().state()).isEqualTo("CONFIG_HELD");
        if (reverted) {
            world.source.configs.remove("t0");
        }
        restart();
        assertKeepsAllAndStillCopies();
        assertThat(sync().state()).isEqualTo("CONFIG_HELD");
        assertThat(sync().notes()).isNotEmpty().allMatch(note -> note.contains("--accept-config"));
        world.recover("t0", Permit.ACCEPT_CONFIG);
        world.run(70_000);
        assertThat(copy().start).isEqualTo(source.start);
        assertThat(differences()).isEmpty();
    }

    @Test
    void aRetentionThatWasShortenedWhileTheBrokerWasDownIsHeld() {
        begin();
        shortenSourceRetention();
        source.trim(source.end);
        restart();
        assertKeepsAllAndStillCopies();
    }

    @Test
    void withTheApplyPolicyNothingIsHeld() {
        world.configs.put("config.sync.destructive", "apply");
        begin();
        shortenSourceRetention();
        deleteAllOnSource();
        assertThat(copy().start).isEqualTo(source.end);
    }

    @Test
    void aDestinationWithItsOwnRetentionKeepsWhatTheSourceDeletes() {
        beginWithOwnRetention();
        deleteAllOnSource();
        world.source.elect(source);
        restart();
        assertKeepsAllAndStillCopies();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetentionGapDeletesKeptRecordsOnlyOnRequest(boolean held) {
        if (held) {
            begin();
        } else {
            beginWithOwnRetention();
        }
        shortenSourceRetention();
        produce();
        deleteAllOnSource();
        assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
        assertThat(world.broker.states.get(id()).errorMessage())
                .contains(held ? "is held" : "its own retention", "--truncate-local");
        assertThat(copy().batches).hasSize(5);
        world.recover("t0", Permit.TRUNCATE_LOCAL);
        produce();
        world.run(SETTLE_MS);
        world.assertEqual();
        assertThat(world.broker.salvaged).containsKey(id());
    }

    @Test
    void whileDescribeConfigsFailsTheLogStartWaitsAndCopyingContinues() {
        begin();
        world.source.configsError = Errors.UNKNOWN_SERVER_ERROR;
        deleteAllOnSource();
        assertKeepsAllAndStillCopies();
        world.source.configsError = Errors.NONE;
        world.run(SETTLE_MS);
        world.assertEqual();
    }

    @Test
    void withoutTheAclTheStartWarnsAndPlaceholdersOutliveTheStop() {
        world.configs.remove("topics.include");
        world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        begin();
        CompletableFuture<List<TopicResult>> started = world.start("t0");
        world.run(SETTLE_MS);
        assertThat(started.getNow(List.of())).singleElement().satisfies(result -> {
            assertThat(result.errorCode()).isZero();
            assertThat(result.errorMessage()).contains("DESCRIBE_CONFIGS");
        });
        assertThat(world.broker.cleaning).isEmpty();
        deleteAllOnSource();
        assertThat(copy().start).isEqualTo(source.end);
        stop();
        restart();
        assertThat(world.broker.configs("t0")).containsEntry(RETENTION, "-1").containsEntry("retention.bytes", "-1");
        assertThat(String.join("; ", differences())).contains("not read since the broker started", "retention.ms=-1");
    }

    @Test
    void aStoredTopicGetsPlaceholdersWhichTheFirstReadReplacesWithoutAHold() {
        begin();
        world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        restart();
        assertThat(world.broker.configs("t0"))
                .containsKey(RetentionRules.PLACEHOLDERS)
                .containsEntry(RETENTION, "-1");
        world.source.configsError = Errors.NONE;
        restart();
        assertThat(world.broker.configs("t0")).isEmpty();
        assertThat(sync().state()).isEqualTo("OK");
    }

    @Test
    void theConfigsOfARecreatedSourceTopicDoNotReachTheOldCopy() {
        begin();
        world.source.create("t0", 1);
        world.source.configs.put("t0", Map.of("cleanup.policy", "compact"));
        world.run(130_000);
        assertThat(world.phase("t0")).isEqualTo(Phase.FAILED);
        assertThat(world.broker.configs("t0")).isEmpty();
    }

    @Test
    void aRevokedAclSuspendsCleaning() {
        begin();
        world.source.configsError = Errors.TOPIC_AUTHORIZATION_FAILED;
        world.run(70_000);
        assertThat(world.broker.cleaning).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "-1"})
    void aChangedBrokerDefaultIsOverriddenWhileTheSourceIsDown(String changed) {
        begin();
        world.source.down.addAll(world.source.nodes.keySet());
        world.broker.defaults.put(RETENTION, changed);
        configure();
        assertThat(world.broker.configs("t0")).isEqualTo(Map.of(RETENTION, "1000"));
        assertThat(differences()).isEmpty();
    }

    @Test
    void aVendorsInternalTopicIsMirroredAndNamed() {
        world.configs.put("topics.include", ".*");
        world.source.create("_confluent-metrics", 1);
        world.source.create("_schemas", 1);
        begin();
        assertThat(world.phase("_confluent-metrics")).isEqualTo(Phase.MIRRORING);
        assertThat(world.mirror.coordinator().notes())
                .containsExactly(
                        "_confluent-metrics: named like a vendor's internal topic; to exclude such topics, set topics.exclude=__.*,_confluent.*,_redpanda.*");
    }

    @Test
    void kafkasInternalTopicIsSkippedSilentlyWithACustomExclusion() {
        world.configs.put("topics.include", ".*");
        world.configs.put("topics.exclude", "pii-.*");
        world.source.create("__consumer_offsets", 1);
        world.source.create("__mine", 1);
        begin();
        assertThat(world.phase("__mine")).isEqualTo(Phase.MIRRORING);
        assertThat(world.broker.topics).doesNotContainKey("__consumer_offsets");
        assertThat(world.mirror.coordinator().notes()).isEmpty();
    }
}
