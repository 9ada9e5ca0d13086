package io.kagami.sim.client;

import io.kagami.protocol.client.admin.ShareGroupCalls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** One member of a share group, with one share session at a time. Failures are {@link RequestFailed}. */
public final class ShareMember {
    private static final byte RECORD_LIMIT = 1;

    /** @param record null for an offset that has none */
    public record Delivery(long offset, int count, Record record) {}

    private final Client client;
    private final String group;
    private final String memberId;
    private TopicPartition partition;
    private int leader;
    private int sessionEpoch;
    private int bytesMax = Integer.MAX_VALUE;

    public ShareMember(Client client, String group, String memberId) {
        this.client = client;
        this.group = group;
        this.memberId = memberId;
    }

    /** Returns whether it has got partitions. */
    public boolean join(String topic) {
        return !heartbeat(new ShareGroupHeartbeatRequestData().setSubscribedTopicNames(List.of(topic)))
                .assignment()
                .topicPartitions()
                .isEmpty();
    }

    public void leave() {
        heartbeat(new ShareGroupHeartbeatRequestData().setMemberEpoch(-1));
    }

    private ShareGroupHeartbeatResponseData heartbeat(ShareGroupHeartbeatRequestData request) {
        var response = client.send(
                client.coordinator((byte) 0, group),
                request.setGroupId(group).setMemberId(memberId),
                ShareGroupHeartbeatResponseData.class);
        RequestFailed.check(response.errorCode(), group);
        return response;
    }

    public void limitResponsesTo(int bytes) {
        bytesMax = bytes;
    }

    /** Begins a new session, in which the member keeps the locks that it has. */
    public List<Delivery> fetch(TopicPartition from, int recordsMax, boolean strict, int waitMs) {
        sessionEpoch = 0;
        return fetchInSession(List.of(from), recordsMax, strict, waitMs).getOrDefault(from.partition(), List.of());
    }

    /**
     * Continues the session. The next acknowledgements are for the last partition that has delivered.
     *
     * @param from of one topic and one leader
     */
    public Map<Integer, List<Delivery>> fetchInSession(
            List<TopicPartition> from, int recordsMax, boolean strict, int waitMs) {
        partition = from.getFirst();
        leader = client.leader(partition);
        var topic = new ShareFetchRequestData.FetchTopic().setTopicId(client.topicId(partition.topic()));
        from.forEach(each ->
                topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(each.partition())));
        var request = new ShareFetchRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setShareSessionEpoch(sessionEpoch++)
                .setMaxWaitMs(waitMs)
                .setMinBytes(1)
                .setMaxBytes(bytesMax)
                .setMaxRecords(recordsMax)
                .setBatchSize(recordsMax)
                .setShareAcquireMode(strict ? RECORD_LIMIT : 0);
        request.topics().add(topic);
        var response = client.send(leader, request, ShareFetchResponseData.class);
        RequestFailed.check(response.errorCode(), group);
        Map<Integer, List<Delivery>> found = new TreeMap<>();
        response.responses()
                .forEach(each -> each.partitions().forEach(data -> {
                    List<Delivery> deliveries = deliveries(data);
                    if (!deliveries.isEmpty()) {
                        partition = new TopicPartition(partition.topic(), data.partitionIndex());
                        found.put(data.partitionIndex(), deliveries);
                    }
                }));
        return found;
    }

    private List<Delivery> deliveries(ShareFetchResponseData.PartitionData data) {
        RequestFailed.check(data.errorCode(), partition.toString());
        Map<Long, Record> records = new HashMap<>();
        List<RecordBatch> batches = new ArrayList<>();
        ((MemoryRecords) data.records()).batches().forEach(batches::add);
        client.verify(leader, batches);
        batches.stream()
                .filter(batch -> !batch.isControlBatch())
                .forEach(batch -> batch.forEach(record -> records.put(record.offset(), record)));
        return data.acquiredRecords().stream()
                .flatMap(range -> LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                        .mapToObj(offset -> new Delivery(offset, range.deliveryCount(), records.get(offset))))
                .toList();
    }

    /**
     * Returns the partition's error, and throws that of the session.
     *
     * @param last whether the session ends, which releases the other locks
     */
    public Errors acknowledge(SortedMap<Long, AcknowledgeType> results, boolean last) {
        var row = new ShareAcknowledgeRequestData.AcknowledgePartition().setPartitionIndex(partition.partition());
        results.forEach((offset, type) -> row.acknowledgementBatches()
                .add(new ShareAcknowledgeRequestData.AcknowledgementBatch()
                        .setFirstOffset(offset)
                        .setLastOffset(offset)
                        .setAcknowledgeTypes(List.of(type.id))));
        var topic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(client.topicId(partition.topic()));
        topic.partitions().add(row);
        var request = new ShareAcknowledgeRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setShareSessionEpoch(last ? -1 : sessionEpoch++)
                .setIsRenewAck(results.containsValue(AcknowledgeType.RENEW));
        request.topics().add(topic);
        var response = client.send(leader, request, ShareAcknowledgeResponseData.class);
        RequestFailed.check(response.errorCode(), group);
        return Errors.forCode(
                response.responses().iterator().next().partitions().get(0).errorCode());
    }

    /** The group's start offset and lag, each -1 if it is unknown. */
    public ShareGroupCalls.Start position(TopicPartition of) {
        var request = new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(
                                List.of(new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic()
                                        .setTopicName(of.topic())
                                        .setPartitions(List.of(of.partition()))))));
        var described = client.send(
                        client.coordinator((byte) 0, group), request, DescribeShareGroupOffsetsResponseData.class)
                .groups()
                .get(0);
        RequestFailed.check(described.errorCode(), group);
        var row = described.topics().get(0).partitions().get(0);
        return new ShareGroupCalls.Start(row.startOffset(), row.leaderEpoch(), row.lag());
    }

    public void configure(Map<String, String> configs) {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(group);
        configs.forEach((name, value) -> resource.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(name)
                        .setValue(value)));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        RequestFailed.check(
                client.sendToAny(request, IncrementalAlterConfigsResponseData.class)
                        .responses()
                        .get(0)
                        .errorCode(),
                group);
    }
}
