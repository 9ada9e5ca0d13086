package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.PreparedLogs;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics with very high start offsets or many holes are relayed from one Kafka to another, through a node that is only a buffer. */
@FullTier
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class OldTopicsIT {
    private static final long START = Long.getLong("old.start", (1L << 31) + 1_000_000);
    private static final long HOLES = Long.getLong("old.holes", 100_000_000);
    private static final String TOPIC = "old";
    private static final List<String> TOPICS = List.of(TOPIC);
    private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");
    private static final Duration PATIENCE = Duration.ofMinutes(25);

    @AutoClose
    private ForkedKafka source;

    @AutoClose
    private ForkedKafka target;

    @AutoClose
    private KagamiCluster kagami;

    @AutoClose
    private Operator operator;

    private void start(String version, int brokers, boolean cleans) {
        source = kafka("old-source", Sources.NEWEST, 1, false);
        target = kafka("old-target", version, brokers, cleans);
        kagami = KagamiCluster.start("old", 1, Map.of("mirror.buffer.bytes", "16777216"));
        operator = new Operator(kagami.bootstrap());
    }

    private static ForkedKafka kafka(String name, String version, int brokers, boolean cleans) {
        Map<String, String> configs = Map.of(
                "auto.create.topics.enable", "false",
                "default.replication.factor", Integer.toString(brokers),
                "log.cleaner.enable", Boolean.toString(cleans),
                "log.cleaner.backoff.ms", "1000",
                "log.cleaner.dedupe.buffer.size", "16777216");
        return ForkedKafka.start(new ForkedKafka.Options(version, brokers, TestDirs.fresh(name), configs, "384m"));
    }

    private Path partition(int number) {
        return source.dataOf(1).resolve(TOPIC + "-" + number);
    }

    /** Returns the codes of the plan. */
    private List<StatusCode> relay(int partitions, Map<String, String> configs, String... options) {
        Fill.create(source.bootstrap(), TOPIC, partitions, configs);
        operator.create("from", source.bootstrap());
        operator.create("to", target.bootstrap());
        operator.done(PrivateApi.START_MIRROR_TOPICS, "from", TOPIC);
        Eventually.succeeds(PATIENCE, () -> assertThat(
                        operator.describe("from").topics().get(0).partitions())
                .hasSize(partitions)
                .allMatch(partition -> partition.destinationOffset() > partition.sourceStartOffset()
                        && partition.sourceStartOffset() >= 0));
        return Pushes.codes(operator.done(PrivateApi.PUSH_MIRROR_TOPICS, "to", TOPIC, options)
                .get(0));
    }

    private void awaitPushed(Predicate<MirrorPartitionDescription> test) {
        Eventually.within(PATIENCE).pollInterval(Duration.ofMillis(300)).until(() -> {
            List<MirrorPartitionDescription> partitions =
                    operator.describe("to").pushes().get(0).partitions();
            assertThat(partitions).allMatch(partition -> partition.error() == null);
            return partitions.stream().allMatch(test);
        });
    }

    private void handOver() {
        long began = System.nanoTime();
        Map<String, Long> ends = Eventually.ends(source.bootstrap(), TOPICS);
        awaitPushed(partition -> partition.sourceOffset() == ends.get(TOPIC + "-" + partition.partition())
                && partition.notes().isEmpty());
        Announce.say("The relay has caught up after " + Duration.ofNanos(System.nanoTime() - began));
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, "from", TOPIC, "drain");
        operator.done(PrivateApi.HAND_OVER_MIRROR_TOPICS, "to", TOPIC);

        assertThat(Eventually.ends(target.bootstrap(), TOPICS)).isEqualTo(ends);
        VisibleRecord.assertSame(
                VisibleRecord.read(target.bootstrap(), TOPICS), VisibleRecord.read(source.bootstrap(), TOPICS));
        // A relay carries the source's default retention over.
        Map<String, String> configs = new TreeMap<>(Map.of("retention.ms", "604800000"));
        configs.putAll(TopicConfigs.read(source.bootstrap(), TOPICS).get(TOPIC));
        assertThat(TopicConfigs.read(target.bootstrap(), TOPICS)).isEqualTo(Map.of(TOPIC, configs));
    }

    @Test
    void aPartitionThatStartsAboveTheLargestSequenceMovesDespiteAKill() {
        start(Sources.NEWEST, 1, true);
        PreparedLogs.sparse(partition(0), START, 1_000, 1);

        assertThat(relay(1, Map.of())).contains(StatusCode.PUSH_ADVANCES);
        awaitPushed(partition -> partition.sourceStartOffset() > 0);
        assertThat(Eventually.ends(target.bootstrap(), TOPICS).get(TOPIC + "-0"))
                .as("the end at the first deletion")
                .isLessThan(START);
        kagami.node(1).kill9();
        kagami.start();
        operator.close();
        operator = new Operator(kagami.bootstrap());
        handOver();
    }

    @Test
    void aPartitionWithManyHolesMoves() {
        start(Sources.NEWEST, 1, true);
        PreparedLogs.sparse(partition(0), 0, HOLES / 500 + 1, 501);

        assertThat(relay(1, COMPACTED)).contains(StatusCode.PUSH_FILLERS);
        handOver();
    }

    /** The partitions have short gaps behind a start offset, long gaps, and no gap. */
    @ParameterizedTest
    @ValueSource(strings = {Sources.NEWEST, "2.8.2"})
    void noReplicaKeepsAFiller(String version) throws IOException {
        start(version, 2, true);
        PreparedLogs.sparse(partition(0), 50_000, 20_000, 4);
        PreparedLogs.sparse(partition(1), 0, 5, 250_000);
        PreparedLogs.sparse(partition(2), 0, 100, 1);

        assertThat(relay(3, COMPACTED)).contains(StatusCode.PUSH_FILLERS);
        handOver();

        for (int broker = 1; broker <= 2; broker++) {
            assertThat(List.of(stored(broker, 0, 50_000), stored(broker, 1, 0), stored(broker, 2, 0)))
                    .containsExactly(20_000L, 5L, 100L);
        }
    }

    /** The records in the files of a replica. */
    private long stored(int broker, int partition, long fromOffset) throws IOException {
        long records = 0;
        try (DirectoryStream<Path> segments =
                Files.newDirectoryStream(target.dataOf(broker).resolve(TOPIC + "-" + partition), "*.log")) {
            for (Path segment : segments) {
                for (var record : MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(segment)))
                        .records()) {
                    records += record.offset() >= fromOffset ? 1 : 0;
                }
            }
        }
        return records;
    }

    @Test
    void aTargetWithoutACleanerGetsMarkers() {
        start(Sources.NEWEST, 1, false);
        PreparedLogs.sparse(partition(0), 0, 11, 6_000);

        assertThat(relay(1, COMPACTED, "accept-markers"))
                .contains(StatusCode.PUSH_NO_FILLERS, StatusCode.PUSH_HOLES)
                .doesNotContain(StatusCode.PUSH_FILLERS);
        handOver();
    }
}
