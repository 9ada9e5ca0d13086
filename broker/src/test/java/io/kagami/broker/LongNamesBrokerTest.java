package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Group requests with an ID of the maximum length, against a broker in this process. */
class LongNamesBrokerTest {
    private static final String GROUP = "g".repeat(Short.MAX_VALUE);
    private static final int PARTITIONS = 100;

    @TempDir
    Path dir;

    private final AtomicReference<String> fatal = new AtomicReference<>();
    private Broker broker;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        List<String> config = List.of(
                "log.dirs=" + dir,
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "offsets.topic.num.partitions=1");
        broker = Broker.start(
                BrokerConfigReader.parse(config, "test.properties"),
                InstantSource.system(),
                (what, failure) -> fatal.set(what + ": " + failure));
        client = new RawClient(broker.addresses().get("PLAINTEXT"));
        Awaitility.await().until(() -> {
            client.call(ApiKeys.FIND_COORDINATOR, 3, new FindCoordinatorRequestData().setKey(GROUP));
            return fetch(List.of(new OffsetFetchRequestGroup().setGroupId(GROUP)))
                            .groups()
                            .get(0)
                            .errorCode()
                    == 0;
        });
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        broker.close();
        assertThat(fatal.get()).isNull();
    }

    private void createTopic(int partitions) throws IOException {
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(60_000);
        request.topics()
                .add(new CreatableTopic()
                        .setName("t")
                        .setNumPartitions(partitions)
                        .setReplicationFactor((short) 1));
        assertThat(((CreateTopicsResponseData) client.call(ApiKeys.CREATE_TOPICS, 7, request))
                        .topics()
                        .find("t")
                        .errorCode())
                .isZero();
    }

    private List<Errors> commit(List<Integer> partitions) throws IOException {
        OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("t");
        partitions.forEach(partition -> topic.partitions()
                .add(new OffsetCommitRequestPartition()
                        .setPartitionIndex(partition)
                        .setCommittedOffset(5)));
        OffsetCommitRequestData request =
                new OffsetCommitRequestData().setGroupId(GROUP).setTopics(List.of(topic));
        return ((OffsetCommitResponseData) client.call(ApiKeys.OFFSET_COMMIT, 8, request))
                .topics().get(0).partitions().stream()
                        .map(row -> Errors.forCode(row.errorCode()))
                        .distinct()
                        .toList();
    }

    private OffsetFetchResponseData fetch(List<OffsetFetchRequestGroup> groups) throws IOException {
        return (OffsetFetchResponseData)
                client.call(ApiKeys.OFFSET_FETCH, 8, new OffsetFetchRequestData().setGroups(groups));
    }

    private int committedOffsets() throws IOException {
        return fetch(List.of(new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(null)))
                .groups()
                .get(0)
                .topics()
                .stream()
                .mapToInt(topic -> topic.partitions().size())
                .sum();
    }

    private List<Integer> batchSizes() throws IOException {
        List<Integer> sizes = new ArrayList<>();
        byte[] log = Files.readAllBytes(dir.resolve("__consumer_offsets-0/00000000000000000000.log"));
        for (BatchView batch : RecordBatches.of(ByteBuffer.wrap(log))) {
            sizes.add(batch.sizeInBytes());
        }
        return sizes;
    }

    @Test
    void aCommitThatRepeatsTheGroupIdTooOftenIsRefusedBeforeItIsEncoded() throws IOException {
        createTopic(1);
        assertThat(commit(Collections.nCopies(100_000, 0))).containsExactly(Errors.INVALID_COMMIT_OFFSET_SIZE);
        assertThat(committedOffsets()).isZero();
        assertThat(commit(List.of(0))).containsExactly(Errors.NONE);
    }

    @Test
    void aDeletionIsWrittenInBoundedBatchesAndSurvivesARestart() throws IOException {
        createTopic(PARTITIONS);
        assertThat(commit(IntStream.range(0, PARTITIONS).boxed().toList())).containsExactly(Errors.NONE);
        assertThat(committedOffsets()).isEqualTo(PARTITIONS);
        DeleteGroupsResponseData deleted = (DeleteGroupsResponseData)
                client.call(ApiKeys.DELETE_GROUPS, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP)));
        assertThat(deleted.results().find(GROUP).errorCode()).isZero();
        assertThat(committedOffsets()).isZero();
        assertThat(batchSizes().stream().skip(1)).hasSize(4).allMatch(bytes -> bytes < 1_100_000);
        assertThat(commit(List.of(7))).containsExactly(Errors.NONE);
        stop();
        start();
        assertThat(committedOffsets()).isEqualTo(1);
    }

    @Test
    void anErrorMessageThatNamesTheGroupCanBeSent() throws IOException {
        DescribeGroupsResponseData classic = (DescribeGroupsResponseData)
                client.call(ApiKeys.DESCRIBE_GROUPS, 6, new DescribeGroupsRequestData().setGroups(List.of(GROUP)));
        ConsumerGroupDescribeResponseData consumer = (ConsumerGroupDescribeResponseData) client.call(
                ApiKeys.CONSUMER_GROUP_DESCRIBE, 1, new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP)));
        ConsumerGroupHeartbeatResponseData heartbeat = (ConsumerGroupHeartbeatResponseData) client.call(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                1,
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(GROUP)
                        .setMemberEpoch(1));
        assertThat(List.of(
                        classic.groups().get(0).errorCode(),
                        consumer.groups().get(0).errorCode(),
                        heartbeat.errorCode()))
                .containsOnly(Errors.GROUP_ID_NOT_FOUND.code());
    }

    @Test
    void repeatsInARequestDoNotMultiplyTheResponse() throws IOException {
        List<String> names = Collections.nCopies(100, "name");
        assertThat(((DescribeGroupsResponseData) client.call(
                                ApiKeys.DESCRIBE_GROUPS, 6, new DescribeGroupsRequestData().setGroups(names)))
                        .groups())
                .hasSize(Repeats.RESPONSES_MAX);
        assertThat(((ConsumerGroupDescribeResponseData) client.call(
                                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                                1,
                                new ConsumerGroupDescribeRequestData().setGroupIds(names)))
                        .groups())
                .hasSize(Repeats.RESPONSES_MAX);
        assertThat(((DescribeTransactionsResponseData) client.call(
                                ApiKeys.DESCRIBE_TRANSACTIONS,
                                0,
                                new DescribeTransactionsRequestData().setTransactionalIds(names)))
                        .transactionStates())
                .hasSize(Repeats.RESPONSES_MAX);
        OffsetFetchRequestTopics topic =
                new OffsetFetchRequestTopics().setName("t").setPartitionIndexes(Collections.nCopies(100, 0));
        OffsetFetchRequestGroup group =
                new OffsetFetchRequestGroup().setGroupId("name").setTopics(List.of(topic));
        assertThat(fetch(Collections.nCopies(20, group)).groups())
                .hasSize(Repeats.RESPONSES_MAX)
                .allSatisfy(
                        each -> assertThat(each.topics().get(0).partitions()).hasSize(Repeats.RESPONSES_MAX));
    }

    @Test
    void repeatedConfigResourcesAreBounded() throws IOException {
        createTopic(1);
        for (int times : List.of(2, 100)) {
            var resource = new DescribeConfigsRequestData.DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName("t");
            var request = new DescribeConfigsRequestData().setResources(Collections.nCopies(times, resource));
            assertThat(((DescribeConfigsResponseData) client.call(ApiKeys.DESCRIBE_CONFIGS, 4, request)).results())
                    .hasSize(Math.min(times, Repeats.RESPONSES_MAX));
        }
    }

    @Test
    @Tag("full")
    void theConfigsOfAtMostTenThousandGroupsAreDescribedAtOnce() throws IOException {
        var request = new DescribeConfigsRequestData()
                .setResources(IntStream.range(0, 10_002)
                        .mapToObj(number -> new DescribeConfigsRequestData.DescribeConfigsResource()
                                .setResourceType(ConfigResource.Type.GROUP.id())
                                .setResourceName("group-" + number))
                        .toList());

        assertThat(((DescribeConfigsResponseData) client.call(ApiKeys.DESCRIBE_CONFIGS, 4, request)).results())
                .hasSize(10_002)
                .filteredOn(result -> result.errorCode() == Errors.INVALID_REQUEST.code())
                .hasSize(2);
    }

    private List<DescribeProducersResponseData.PartitionResponse> producers(String topic, int times)
            throws IOException {
        var entry = new DescribeProducersRequestData.TopicRequest()
                .setName(topic)
                .setPartitionIndexes(Collections.nCopies(times, 0));
        var request = new DescribeProducersRequestData();
        request.topics().add(entry.duplicate());
        request.topics().add(entry);
        return ((DescribeProducersResponseData) client.call(ApiKeys.DESCRIBE_PRODUCERS, 0, request))
                .topics().stream().flatMap(each -> each.partitions().stream()).toList();
    }

    @Test
    void describeProducersRepeatsNeitherPartitionsNorALongTopicName() throws IOException {
        createTopic(1);
        assertThat(producers("t", 1)).hasSize(2);
        assertThat(producers("t", 100)).hasSize(Repeats.RESPONSES_MAX);
        assertThat(producers("t".repeat(30_000), 1)).hasSize(2).allSatisfy(row -> {
            assertThat(row.errorCode()).isEqualTo(Errors.INVALID_TOPIC_EXCEPTION.code());
            assertThat(row.errorMessage()).hasSizeLessThan(300);
        });
    }

    private MetadataResponseData metadata(MetadataRequestData.MetadataRequestTopic topic) throws IOException {
        return (MetadataResponseData)
                client.call(ApiKeys.METADATA, 12, new MetadataRequestData().setTopics(Collections.nCopies(100, topic)));
    }

    @Test
    void metadataDescribesARepeatedTopicOnce() throws IOException {
        createTopic(1);
        var byName = metadata(new MetadataRequestData.MetadataRequestTopic().setName("t"))
                .topics();
        assertThat(byName).hasSize(1);
        var byId = new MetadataRequestData.MetadataRequestTopic()
                .setTopicId(byName.find("t").topicId());
        assertThat(metadata(byId).topics()).hasSize(1);
    }

    @Test
    void repeatedQuorumPartitionsAreBounded() throws IOException {
        var topic = new DescribeQuorumRequestData.TopicData()
                .setTopicName("__cluster_metadata")
                .setPartitions(Collections.nCopies(100, new DescribeQuorumRequestData.PartitionData()));
        var response = (DescribeQuorumResponseData)
                client.call(ApiKeys.DESCRIBE_QUORUM, 2, new DescribeQuorumRequestData().setTopics(List.of(topic)));
        assertThat(response.topics().get(0).partitions()).hasSize(Repeats.RESPONSES_MAX);
    }
}
