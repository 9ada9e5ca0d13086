package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Settings that are changed while a whole broker runs act at once on topics that are there, and after a restart. */
class ChangedSettingsTest {
    private static final long LONG_AGO_MS = 1_000_000_000_000L;

    @TempDir
    Path dir;

    private Broker broker;
    private RawClient client;

    @BeforeEach
    void start() throws IOException {
        List<String> lines = List.of(
                "log.dirs=" + dir.resolve("data"),
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "num.network.threads=1",
                "log.retention.ms=-1",
                "log.retention.check.interval.ms=50");
        broker = Broker.start(BrokerConfigReader.parse(lines, "test"), InstantSource.system(), (what, failure) -> {
            throw new AssertionError(what, failure);
        });
        client = connect();
    }

    private RawClient connect() throws IOException {
        return new RawClient(broker.addresses().get("PLAINTEXT"));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        broker.close();
    }

    private void create(String topic) throws IOException {
        CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(10_000);
        request.topics()
                .add(new CreatableTopic().setName(topic).setNumPartitions(1).setReplicationFactor((short) 1));
        client.call(ApiKeys.CREATE_TOPICS, 7, request);
    }

    /** @param value null removes it */
    private void change(String brokerId, String key, String value) throws IOException {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType((byte) 4).setResourceName(brokerId);
        resource.configs()
                .add(new AlterableConfig()
                        .setName(key)
                        .setConfigOperation((byte) (value == null ? 1 : 0))
                        .setValue(value));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        IncrementalAlterConfigsResponseData answer =
                (IncrementalAlterConfigsResponseData) client.call(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request);
        assertThat(answer.responses().get(0).errorMessage()).isNull();
    }

    private Errors produce(String topic, int bytes) throws IOException {
        TopicProduceData data = new TopicProduceData().setName(topic);
        data.partitionData()
                .add(new PartitionProduceData()
                        .setIndex(0)
                        .setRecords(RecordBatches.toRecords(new BatchBuilder(Codec.NONE)
                                .append(LONG_AGO_MS, null, new byte[bytes])
                                .build())));
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(10_000);
        request.topicData().add(data);
        ProduceResponseData answer = (ProduceResponseData) client.call(ApiKeys.PRODUCE, 9, request);
        return Errors.forCode(
                answer.responses().iterator().next().partitionResponses().get(0).errorCode());
    }

    private long startOffset(String topic) throws IOException {
        ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(-1);
        request.setTopics(List.of(new ListOffsetsTopic()
                .setName(topic)
                .setPartitions(
                        List.of(new ListOffsetsPartition().setPartitionIndex(0).setTimestamp(-2)))));
        ListOffsetsResponseData answer = (ListOffsetsResponseData) client.call(ApiKeys.LIST_OFFSETS, 7, request);
        return answer.topics().get(0).partitions().get(0).offset();
    }

    private void restart() throws IOException {
        stop();
        start();
    }

    @Test
    void aLoweredSizeOfBatchesIsKeptToAlsoAfterARestart() throws IOException {
        create("t");
        assertThat(produce("t", 2000)).isEqualTo(Errors.NONE);
        change("", "message.max.bytes", "1000");
        assertThat(produce("t", 2000)).isEqualTo(Errors.MESSAGE_TOO_LARGE);
        restart();
        assertThat(produce("t", 2000)).isEqualTo(Errors.MESSAGE_TOO_LARGE);
        change("1", "message.max.bytes", "3000");
        assertThat(produce("t", 2000)).as("what is set of one broker wins").isEqualTo(Errors.NONE);
    }

    @Test
    void aLoweredRetentionDeletesWhatIsThereAlsoAfterARestart() throws IOException {
        create("t");
        produce("t", 1);
        change("1", "log.retention.ms", "60000");
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(startOffset("t")).isEqualTo(1));
        restart();
        create("later");
        produce("later", 1);
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(startOffset("later")).isEqualTo(1));
    }

    @Test
    void moreNetworkThreadsTakeOverNewConnections() throws IOException {
        client.call(ApiKeys.METADATA, 9, new MetadataRequestData());
        Set<Thread> before = networkThreads();
        try (RawClient same = connect()) {
            same.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            assertThat(networkThreads()).isSubsetOf(before);
        }
        change("1", "num.network.threads", "2");
        try (RawClient second = connect();
                RawClient third = connect()) {
            second.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            third.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            assertThat(networkThreads()).anyMatch(each -> !before.contains(each));
        }
    }

    private static Set<Thread> networkThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(each -> each.getName().startsWith("netty-io"))
                .collect(Collectors.toSet());
    }

    @Test
    void connectionsAboveTheLimitOfAnAddressAreClosed() throws IOException {
        try (RawClient second = connect()) {
            second.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            change("1", "max.connections.per.ip", "2");
            try (RawClient third = connect()) {
                assertThat(third.closedByPeer()).isTrue();
            }
            change("1", "max.connections.per.ip.overrides", "127.0.0.1:3");
            try (RawClient third = connect()) {
                third.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            }
        }
    }

    @Test
    void connectionsThatComeTooFastWaitAndAreServed() throws IOException {
        change("1", "max.connection.creation.rate", "1");
        long begin = System.nanoTime();
        for (int i = 0; i < 11; i++) {
            try (RawClient another = connect()) {
                another.call(ApiKeys.METADATA, 9, new MetadataRequestData());
            }
        }
        assertThat(Duration.ofNanos(System.nanoTime() - begin))
                .as("ten were let in at once")
                .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    }
}
