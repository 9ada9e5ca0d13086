package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.log.LogView;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The size retention of compacted topics, whose copies can be larger than their logs. */
class SurplusTest {
    private static final TopicPartition STATE = new TopicPartition("state", 0);
    private static final int KEYS = 10;
    private static final int LIMIT_BYTES = 4_500;

    private static LogView view(Node node, String topic) {
        return node.partitions().replica(topic, 0).orElseThrow().view();
    }

    private static void put(MirrorWorld mirror, int key) {
        SimpleRecord record = new SimpleRecord(
                mirror.source.env.wallMs(), ("k" + key).getBytes(StandardCharsets.UTF_8), new byte[230]);
        mirror.applications.retry(() ->
                mirror.applications.records.produce(STATE, null, MemoryRecords.withRecords(Compression.NONE, record)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecoveredTopicKeepsItsKeys(boolean lazily) {
        World.run(1, world -> {
            Map<String, String> settings = new TreeMap<>(SimBucket.settings(500, 3_600_000));
            settings.putAll(Map.of(
                    "log.retention.check.interval.ms", "100", "log.cleaner.backoff.ms", "1000", "log.roll.ms", "1000"));
            if (lazily) {
                world.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, 512);
                world.scheduler().hooks().lower(Threshold.SMALL_LOGS_BYTES, 1);
            }
            SimBucket bucket = new SimBucket(world);
            MirrorWorld mirror = new MirrorWorld(world, 1, settings);
            mirror.applications.admin.createTopic(
                    STATE.topic(),
                    1,
                    1,
                    Map.of(
                            "cleanup.policy", "compact,delete",
                            "retention.bytes", Integer.toString(LIMIT_BYTES),
                            "min.cleanable.dirty.ratio", "0.01"));
            for (int i = 0; i < KEYS + 9; i++) {
                put(mirror, Math.min(i, KEYS - 1));
                world.sleep(i < KEYS ? 1_100 : 3_000);
            }
            PointKey point = bucket.awaitPoint();
            assertThat(view(world.node(1), STATE.topic()).startOffset()).isZero();
            world.node(1).kill();

            // Retention runs many times before the first compaction.
            settings.put("log.cleaner.backoff.ms", "20000");
            Recovered copy = new Recovered(world, "copy", settings).open(point);
            Supplier<LogView> log = () -> view(copy.node, STATE.topic());
            assertThat(log.get().sizeInBytes()).isGreaterThan(LIMIT_BYTES + 500);
            assertThat(log.get().evicted().isEmpty()).isEqualTo(!lazily);
            mirror.operator.via(copy.node, () -> assertThat(mirror.operator.cli("bucket", "take-over", "--yes"))
                    .matches(run -> run.exitCode() == 0));
            world.await(120_000, () -> log.get().compactedTo() > 0, () -> "The log is not compacted");
            world.sleep(1_000);
            assertThat(log.get().startOffset()).isZero();
            assertThat(copy.applications.countCommitted(STATE)).isEqualTo(KEYS);
        });
    }

    /** Without a cleaner, size retention counts every byte. The higher limit then stands for a compaction. */
    @Test
    void aVerificationFailsForKeysThatOnlyTheCopyHasDeleted() {
        Map<String, String> settings =
                Map.of("log.cleaner.enable", "false", "log.retention.check.interval.ms", "500", "log.roll.ms", "1000");
        MirrorWorld.simulate(1, 1, settings, mirror -> {
            SourceLog source = mirror.source.create("t0", 1).partitions.get(0);
            Map<String, String> configs = new TreeMap<>(
                    Map.of("cleanup.policy", "compact,delete", "retention.ms", "-1", "retention.bytes", "500"));
            mirror.source.configs.put("t0", configs);
            mirror.startMirror();
            for (int i = 0; i < 5; i++) {
                source.appendBatch(1, 300);
                mirror.run(2_000);
            }
            mirror.await("retention", () -> view(mirror.world.node(1), "t0").startOffset() > 0);
            assertThat(mirror.operator.cli("mirrors", "verify", "m").exitCode()).isZero();

            configs.put("retention.bytes", "5000");
            mirror.run(5_000);
            assertThat(mirror.operator.verify("t0").findings())
                    .anyMatch(found -> found.notice().is(StatusCode.RECORDS_DIFFER));
            assertThat(mirror.operator.cli("mirrors", "verify", "m").exitCode()).isEqualTo(1);
        });
    }
}
