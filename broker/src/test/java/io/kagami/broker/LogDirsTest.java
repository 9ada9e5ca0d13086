package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDir;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker with two data directories is asked to change where its partitions are. */
class LogDirsTest {
    @TempDir
    Path dir;

    private final AtomicReference<String> fatal = new AtomicReference<>();
    private Path one;
    private Path two;
    private Broker broker;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        one = dir.resolve("one");
        two = dir.resolve("two");
        List<String> lines = List.of(
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=http://127.0.0.1:0",
                "log.dirs=" + one + "," + two);
        broker = Broker.start(
                BrokerConfigReader.parse(lines, "test.properties"),
                InstantSource.system(),
                (what, failure) -> fatal.set(what + ": " + failure));
        client = new RawClient(broker.addresses().get("PLAINTEXT"));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        broker.close();
        assertThat(fatal.get()).isNull();
    }

    private void create(String topic, int partitions) throws IOException {
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(10_000);
        request.topics()
                .add(new CreatableTopic()
                        .setName(topic)
                        .setNumPartitions(partitions)
                        .setReplicationFactor((short) 1));
        CreateTopicsResponseData answer = (CreateTopicsResponseData) client.call(ApiKeys.CREATE_TOPICS, 7, request);
        assertThat(answer.topics().find(topic).errorCode()).isZero();
    }

    private Errors move(String topic, int partition, Path to) throws IOException {
        AlterReplicaLogDirTopic wanted = new AlterReplicaLogDirTopic().setName(topic);
        wanted.partitions().add(partition);
        AlterReplicaLogDir directory = new AlterReplicaLogDir().setPath(to.toString());
        directory.topics().add(wanted);
        AlterReplicaLogDirsRequestData request = new AlterReplicaLogDirsRequestData();
        request.dirs().add(directory);
        AlterReplicaLogDirsResponseData answer =
                (AlterReplicaLogDirsResponseData) client.call(ApiKeys.ALTER_REPLICA_LOG_DIRS, 2, request);
        return Errors.forCode(answer.results().get(0).partitions().get(0).errorCode());
    }

    /** Partitions as {@code t-0}, and copies as {@code t-0 to be}. */
    private Set<String> in(Path directory) throws IOException {
        DescribeLogDirsResponseData answer = (DescribeLogDirsResponseData)
                client.call(ApiKeys.DESCRIBE_LOG_DIRS, 4, new DescribeLogDirsRequestData().setTopics(null));
        List<String> found = new ArrayList<>();
        answer.results().stream()
                .filter(each -> each.logDir().equals(directory.toString()))
                .forEach(each -> each.topics()
                        .forEach(topic -> topic.partitions()
                                .forEach(partition -> found.add(topic.name() + "-" + partition.partitionIndex()
                                        + (partition.isFutureKey() ? " to be" : "")))));
        return new TreeSet<>(found);
    }

    private static void soon(org.awaitility.core.ThrowingRunnable promise) {
        await().atMost(Duration.ofSeconds(60)).untilAsserted(promise);
    }

    @Test
    void aPartitionGoesThereAndBackAgain() throws IOException {
        create("t", 2);
        assertThat(in(one)).containsExactly("t-0");
        assertThat(move("t", 0, two)).isEqualTo(Errors.NONE);
        soon(() -> assertThat(in(two)).containsExactly("t-0", "t-1"));
        assertThat(in(one)).isEmpty();
        assertThat(move("t", 0, two)).isEqualTo(Errors.NONE);
        assertThat(move("t", 0, one)).isEqualTo(Errors.NONE);
        soon(() -> assertThat(in(one)).containsExactly("t-0"));
        soon(() -> assertThat(in(two)).containsExactly("t-1"));
    }

    @Test
    void aTopicIsMadeWhereItWasWishedBefore() throws IOException {
        for (int i = 0; i < 4; i++) {
            assertThat(move("later", i, two)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        create("later", 4);
        assertThat(in(two)).hasSize(4);
    }

    @Test
    @Tag("full")
    void theBrokerStaysReadyWithoutADirectoryAndNamesIt() throws IOException {
        create("t", 2);
        assertThat(readiness()).isEqualTo("ready\n");
        Files.move(two, dir.resolve("away"));
        soon(() -> assertThat(readiness())
                .startsWith("ready\nbut data directory " + two + ": ")
                .endsWith("; 1 of its 1 logs are offline\n"));
        Files.move(dir.resolve("away"), two);
        soon(() -> assertThat(readiness()).isEqualTo("ready\n"));
    }

    @Test
    @Tag("full")
    void aPartitionThatWasAwayComesBackWithANewLeaderEpoch() throws IOException {
        create("t", 2);
        List<Integer> before = leaderEpochs("t");
        Files.move(two, dir.resolve("away"));
        soon(() -> assertThat(readiness()).endsWith(" offline\n"));
        assertThat(leaderEpochs("t")).isEqualTo(before);
        Files.move(dir.resolve("away"), two);
        soon(() -> assertThat(leaderEpochs("t")).containsExactly(before.get(0), before.get(1) + 1));
    }

    private List<Integer> leaderEpochs(String topic) throws IOException {
        MetadataRequestData request =
                new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(topic)));
        MetadataResponseData answer = (MetadataResponseData) client.call(ApiKeys.METADATA, 9, request);
        return answer.topics().find(topic).partitions().stream()
                .sorted(Comparator.comparingInt(MetadataResponsePartition::partitionIndex))
                .map(MetadataResponsePartition::leaderEpoch)
                .toList();
    }

    @Test
    void groupsWhoseOnlyLogIsDamagedWorkAgainAndTheLossIsNamed() throws IOException {
        create("t", 1);
        create("__consumer_offsets", 1);
        OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("t");
        topic.partitions().add(new OffsetCommitRequestPartition().setCommittedOffset(7));
        OffsetCommitRequestData commit = new OffsetCommitRequestData().setGroupId("g");
        commit.topics().add(topic);
        soon(() -> assertThat(((OffsetCommitResponseData) client.call(ApiKeys.OFFSET_COMMIT, 8, commit))
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode())
                .isZero());
        stop();
        Path log = Stream.of(one, two)
                .map(each -> each.resolve("__consumer_offsets-0/00000000000000000000.log"))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
        byte[] bytes = Files.readAllBytes(log);
        bytes[70] ^= 1;
        Files.write(log, bytes);
        start();
        soon(() -> assertThat(((OffsetCommitResponseData) client.call(ApiKeys.OFFSET_COMMIT, 8, commit))
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode())
                .isZero());
        soon(() -> assertThat(readiness()).contains("__consumer_offsets-0"));
    }

    @Test
    void aConsumerOfDamagedBytesRetriesUntilTheLossIsEstablished() throws IOException {
        create("t", 1);
        ProduceRequestData produce =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(10_000);
        TopicProduceData data = new TopicProduceData().setName("t");
        ByteBuffer batch =
                new BatchBuilder(Codec.NONE).append(1, null, new byte[9]).build();
        data.partitionData().add(new PartitionProduceData().setRecords(RecordBatches.toRecords(batch)));
        produce.topicData().add(data);
        client.call(ApiKeys.PRODUCE, 9, produce);
        try (var log = FileChannel.open(one.resolve("t-0/00000000000000000000.log"), StandardOpenOption.WRITE)) {
            log.write(ByteBuffer.allocate(4), 8); // where its length is
        }
        FetchRequestData fetch = new FetchRequestData().setMaxBytes(1000).setSessionEpoch(-1);
        fetch.topics()
                .add(new FetchTopic()
                        .setTopic("t")
                        .setPartitions(List.of(new FetchPartition().setPartitionMaxBytes(1000))));
        FetchResponseData answer = (FetchResponseData) client.call(ApiKeys.FETCH, 12, fetch);
        assertThat(answer.responses().get(0).partitions().get(0).errorCode())
                .isEqualTo(Errors.KAFKA_STORAGE_ERROR.code());
        soon(() -> assertThat(((FetchResponseData) client.call(ApiKeys.FETCH, 12, fetch))
                        .responses()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode())
                .isEqualTo(Errors.CORRUPT_MESSAGE.code()));
        soon(() -> assertThat(readiness()).contains("t-0"));
    }

    /** Fails when the status is not 200. */
    private String readiness() throws IOException {
        URL url = URI.create("http://127.0.0.1:" + broker.metricsAddress().getPort() + "/health/ready")
                .toURL();
        try (InputStream body = url.openStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void nothingGoesToADirectoryThatIsOfflineOrUnknown() throws IOException {
        create("t", 2);
        assertThat(move("t", 0, dir)).isEqualTo(Errors.LOG_DIR_NOT_FOUND);
        Files.move(two, dir.resolve("away"));
        soon(() -> assertThat(move("t", 0, two)).isEqualTo(Errors.KAFKA_STORAGE_ERROR));
        assertThat(in(one)).containsExactly("t-0");
        soon(() -> assertThat(move("t", 1, one)).isEqualTo(Errors.KAFKA_STORAGE_ERROR));
    }
}
