package io.kagami.it.support;

import io.kagami.it.support.ScriptedSource.Log;
import io.kagami.it.support.ScriptedSource.Topic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** The honest answers of a {@link ScriptedSource}: what a broker of Kafka says to a consumer about its logs. Fetch sessions are refused politely. */
final class ScriptedAnswers {
    private static final long EARLIEST = -2;
    private static final List<ApiKeys> SPOKEN = List.of(
            ApiKeys.API_VERSIONS,
            ApiKeys.METADATA,
            ApiKeys.LIST_OFFSETS,
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            ApiKeys.FETCH,
            ApiKeys.LIST_GROUPS,
            ApiKeys.DESCRIBE_CONFIGS);

    private final ScriptedSource source;

    ScriptedAnswers(ScriptedSource source) {
        this.source = source;
    }

    ApiMessage to(int node, ApiKeys api, ApiMessage request) throws IOException, InterruptedException {
        synchronized (source) {
            return switch (api) {
                case API_VERSIONS -> versions();
                case METADATA -> metadata((MetadataRequestData) request);
                case LIST_OFFSETS -> offsets(node, (ListOffsetsRequestData) request);
                case OFFSET_FOR_LEADER_EPOCH -> epochs(node, (OffsetForLeaderEpochRequestData) request);
                case FETCH -> fetch(node, (FetchRequestData) request);
                case LIST_GROUPS -> new ListGroupsResponseData();
                case DESCRIBE_CONFIGS -> configs((DescribeConfigsRequestData) request);
                default -> throw new IOException(api + " is not spoken here");
            };
        }
    }

    private ApiVersionsResponseData versions() {
        ApiVersionsResponseData data = new ApiVersionsResponseData();
        for (ApiKeys api : SPOKEN) {
            data.apiKeys()
                    .add(new ApiVersionsResponseData.ApiVersion()
                            .setApiKey(api.id)
                            .setMinVersion(api.oldestVersion())
                            .setMaxVersion(source.speaks.getOrDefault(api, api.latestVersion())));
        }
        return data;
    }

    private MetadataResponseData metadata(MetadataRequestData request) {
        MetadataResponseData data =
                new MetadataResponseData().setClusterId(source.clusterId).setControllerId(1);
        for (int node = 1; node <= source.nodes(); node++) {
            data.brokers()
                    .add(new MetadataResponseData.MetadataResponseBroker()
                            .setNodeId(node)
                            .setHost("127.0.0.1")
                            .setPort(source.port(node)));
        }
        if (request.topics() == null) {
            source.topics.values().forEach(topic -> data.topics().add(describe(topic)));
            return data;
        }
        for (MetadataRequestData.MetadataRequestTopic asked : request.topics()) {
            Topic topic = find(asked.name(), asked.topicId());
            data.topics()
                    .add(
                            topic != null
                                    ? describe(topic)
                                    : new MetadataResponseData.MetadataResponseTopic()
                                            .setName(asked.name())
                                            .setTopicId(asked.topicId())
                                            .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code()));
        }
        return data;
    }

    private Topic find(String name, Uuid id) {
        if (id == null || id.equals(Uuid.ZERO_UUID)) {
            return source.topics.get(name);
        }
        return source.topics.values().stream()
                .filter(topic -> topic.id.equals(id))
                .findFirst()
                .orElse(null);
    }

    private static MetadataResponseData.MetadataResponseTopic describe(Topic topic) {
        MetadataResponseData.MetadataResponseTopic described = new MetadataResponseData.MetadataResponseTopic()
                .setName(topic.name)
                .setTopicId(topic.id);
        for (int p = 0; p < topic.logs.size(); p++) {
            Log log = topic.log(p);
            described
                    .partitions()
                    .add(new MetadataResponseData.MetadataResponsePartition()
                            .setPartitionIndex(p)
                            .setLeaderId(log.leader)
                            .setLeaderEpoch(log.leaderEpoch)
                            .setReplicaNodes(List.of(log.leader))
                            .setIsrNodes(List.of(log.leader)));
        }
        return described;
    }

    private ListOffsetsResponseData offsets(int node, ListOffsetsRequestData request) {
        ListOffsetsResponseData data = new ListOffsetsResponseData();
        for (ListOffsetsRequestData.ListOffsetsTopic asked : request.topics()) {
            ListOffsetsResponseData.ListOffsetsTopicResponse answered =
                    new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(asked.name());
            for (ListOffsetsRequestData.ListOffsetsPartition p : asked.partitions()) {
                Log log = log(source.topics.get(asked.name()), p.partitionIndex());
                Errors error = error(node, log, p.currentLeaderEpoch());
                boolean latest = p.timestamp() != EARLIEST;
                if (error == Errors.NONE && latest && log.visibleEnd() < begin(log)) {
                    error = Errors.OFFSET_NOT_AVAILABLE;
                }
                ListOffsetsResponseData.ListOffsetsPartitionResponse one =
                        new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                                .setPartitionIndex(p.partitionIndex())
                                .setErrorCode(error.code());
                if (error == Errors.NONE) {
                    one.setLeaderEpoch(log.leaderEpoch).setOffset(latest ? log.visibleEnd() : log.start);
                }
                answered.partitions().add(one);
            }
            data.topics().add(answered);
        }
        return data;
    }

    /** Where the current epoch begins. */
    private static long begin(Log log) {
        return log.epochs.getOrDefault(log.leaderEpoch, log.end);
    }

    private OffsetForLeaderEpochResponseData epochs(int node, OffsetForLeaderEpochRequestData request) {
        OffsetForLeaderEpochResponseData data = new OffsetForLeaderEpochResponseData();
        for (OffsetForLeaderEpochRequestData.OffsetForLeaderTopic asked : request.topics()) {
            OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult answered =
                    new OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult().setTopic(asked.topic());
            for (OffsetForLeaderEpochRequestData.OffsetForLeaderPartition p : asked.partitions()) {
                Log log = log(source.topics.get(asked.topic()), p.partition());
                Errors error = error(node, log, p.currentLeaderEpoch());
                OffsetForLeaderEpochResponseData.EpochEndOffset one =
                        new OffsetForLeaderEpochResponseData.EpochEndOffset()
                                .setPartition(p.partition())
                                .setErrorCode(error.code());
                if (error == Errors.NONE) {
                    EpochEnd end = endOf(log, p.leaderEpoch());
                    one.setLeaderEpoch(end.epoch()).setEndOffset(end.offset());
                }
                answered.partitions().add(one);
            }
            data.topics().add(answered);
        }
        return data;
    }

    private record EpochEnd(int epoch, long offset) {}

    /** The largest epoch with records that is not above this one, and its end. */
    private static EpochEnd endOf(Log log, int epoch) {
        if (epoch > log.leaderEpoch) {
            return new EpochEnd(-1, -1);
        }
        Map.Entry<Integer, Long> known = log.epochs.floorEntry(epoch);
        if (epoch == log.leaderEpoch) {
            return new EpochEnd(epoch, log.end);
        }
        if (known == null) {
            return new EpochEnd(-1, -1);
        }
        Map.Entry<Integer, Long> next = log.epochs.higherEntry(known.getKey());
        return new EpochEnd(known.getKey(), next == null ? log.end : next.getValue());
    }

    private static Log log(Topic topic, int partition) {
        return topic == null || partition >= topic.logs.size() ? null : topic.log(partition);
    }

    private static Errors error(int node, Log log, int currentEpoch) {
        if (log == null) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (log.leader != node) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (currentEpoch >= 0 && currentEpoch < log.leaderEpoch) {
            return Errors.FENCED_LEADER_EPOCH;
        }
        return currentEpoch > log.leaderEpoch ? Errors.UNKNOWN_LEADER_EPOCH : Errors.NONE;
    }

    private FetchResponseData fetch(int node, FetchRequestData request) throws InterruptedException {
        long deadline = System.nanoTime() + Math.min(request.maxWaitMs(), 200) * 1_000_000L;
        FetchResponseData data = read(node, request);
        long left = deadline - System.nanoTime();
        while (left > 0 && !urgent(data)) {
            source.wait(left / 1_000_000, (int) (left % 1_000_000));
            left = deadline - System.nanoTime();
            data = read(node, request);
        }
        return data;
    }

    private static boolean urgent(FetchResponseData data) {
        return data.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(p -> p.errorCode() != 0
                        || p.divergingEpoch().endOffset() >= 0
                        || (p.records() != null && p.records().sizeInBytes() > 0));
    }

    private FetchResponseData read(int node, FetchRequestData request) {
        FetchResponseData data = new FetchResponseData();
        for (FetchRequestData.FetchTopic asked : request.topics()) {
            Topic topic = find(asked.topic(), asked.topicId());
            FetchResponseData.FetchableTopicResponse answered = new FetchResponseData.FetchableTopicResponse()
                    .setTopic(asked.topic())
                    .setTopicId(asked.topicId());
            boolean byId = !asked.topicId().equals(Uuid.ZERO_UUID);
            asked.partitions().forEach(p -> answered.partitions().add(read(node, topic, byId, p, request.maxBytes())));
            data.responses().add(answered);
        }
        return data;
    }

    private FetchResponseData.PartitionData read(
            int node, Topic topic, boolean byId, FetchRequestData.FetchPartition p, int bytesMax) {
        FetchResponseData.PartitionData data = new FetchResponseData.PartitionData()
                .setPartitionIndex(p.partition())
                .setHighWatermark(-1)
                .setLastStableOffset(-1)
                .setLogStartOffset(-1)
                .setRecords(MemoryRecords.EMPTY);
        Log log = log(topic, p.partition());
        Errors error = error(node, log, p.currentLeaderEpoch());
        if (log == null && byId) {
            error = Errors.UNKNOWN_TOPIC_ID;
        }
        if (error != Errors.NONE) {
            return data.setErrorCode(error.code());
        }
        data.setHighWatermark(log.visibleEnd())
                .setLastStableOffset(log.visibleEnd())
                .setLogStartOffset(log.start);
        if (p.lastFetchedEpoch() >= 0) {
            EpochEnd end = endOf(log, p.lastFetchedEpoch());
            if (end.offset() < 0) {
                return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
            }
            if (end.epoch() < p.lastFetchedEpoch() || end.offset() < p.fetchOffset()) {
                return data.setDivergingEpoch(new FetchResponseData.EpochEndOffset()
                        .setEpoch(end.epoch())
                        .setEndOffset(end.offset()));
            }
        }
        if (p.fetchOffset() < log.start || p.fetchOffset() > log.end) {
            return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code())
                    .setHighWatermark(-1)
                    .setLastStableOffset(-1)
                    .setLogStartOffset(-1);
        }
        int most = Math.min(bytesMax, p.partitionMaxBytes());
        return data.setRecords(MemoryRecords.readableRecords(records(log, p.fetchOffset(), most)));
    }

    /** From the batch that holds the offset on; at least one batch. */
    private static ByteBuffer records(Log log, long offset, int bytesMax) {
        if (offset >= log.visibleEnd() || log.batches.isEmpty()) {
            return ByteBuffer.allocate(0);
        }
        Map.Entry<Long, byte[]> floor = log.batches.floorEntry(offset);
        boolean within = floor != null && lastOffset(floor.getKey(), floor.getValue()) >= offset;
        List<byte[]> found = List.copyOf(log.batches
                .subMap(within ? floor.getKey() : offset, true, log.visibleEnd(), false)
                .values());
        int size = 0;
        int count = 0;
        while (count < found.size() && (count == 0 || size + found.get(count).length <= bytesMax)) {
            size += found.get(count++).length;
        }
        ByteBuffer records = ByteBuffer.allocate(size);
        found.subList(0, count).forEach(records::put);
        return records.flip();
    }

    /** No topic overrides anything. */
    private static DescribeConfigsResponseData configs(DescribeConfigsRequestData request) {
        DescribeConfigsResponseData data = new DescribeConfigsResponseData();
        request.resources().forEach(asked -> data.results()
                .add(new DescribeConfigsResponseData.DescribeConfigsResult()
                        .setResourceName(asked.resourceName())
                        .setResourceType(asked.resourceType())));
        return data;
    }

    private static long lastOffset(long base, byte[] batch) {
        return batch[16] >= 2 ? base + ByteBuffer.wrap(batch).getInt(23) : base;
    }
}
