package io.kagami.sim.source;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.protocol.PrivateMessage;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.ReadStateResult;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData.WriteStateResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** The share groups of the simulated source. As in Kafka, a stored start offset is that from before the last acknowledgements. */
public final class SourceShareGroups {
    private static final Set<ApiKeys> APIS = EnumSet.of(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            ApiKeys.READ_SHARE_GROUP_STATE,
            ApiKeys.WRITE_SHARE_GROUP_STATE);

    private record Entry(Delivery state, int count) {}

    /** One partition of one group. */
    public static final class State {
        /** -1 until the first acknowledgement. */
        private long start = -1;

        private int leaderEpoch;
        private final NavigableMap<Long, Entry> entries = new TreeMap<>();

        public long startOffset() {
            return start;
        }

        public boolean isDone(long offset) {
            return offset < start
                    || (entries.containsKey(offset) && entries.get(offset).state() != Delivery.AVAILABLE);
        }

        private long doneCount() {
            return entries.keySet().stream().filter(this::isDone).count();
        }

        /** Stores one request of a consumer. */
        public void acknowledge(Map<Long, Delivery> results, int epoch) {
            start = Math.max(0, start);
            while (isDone(start)) {
                entries.remove(start++);
            }
            results.forEach((offset, state) ->
                    entries.merge(offset, new Entry(state, 1), (before, next) -> new Entry(state, before.count() + 1)));
            leaderEpoch = epoch;
        }
    }

    private final Source source;
    private final Map<String, Map<PartitionName, State>> groups = new TreeMap<>();

    /** Groups with a member, by their topic. */
    public final Map<String, String> active = new TreeMap<>();

    /** While it is false, start offsets are described as -1 and the state cannot be read. */
    public boolean coordinatorAvailable = true;

    /** Whether a group with a member reports a lag of 0, as Kafka can while the member acknowledges. */
    public boolean understatesLag;

    /** The reads with a leader epoch that would have fenced the partition's leader. */
    public int fencingReads;

    SourceShareGroups(Source source) {
        this.source = source;
    }

    /** Only connections that are opened later see the APIs. */
    public void enable() {
        APIS.forEach(api -> source.versionsMax.put(api, (int) api.latestVersion()));
    }

    public State state(String group, String topic, int partition) {
        return groups.computeIfAbsent(group, any -> new TreeMap<>(Comparator.comparing(PartitionName::toString)))
                .computeIfAbsent(new PartitionName(topic, partition), any -> new State());
    }

    public void clear() {
        groups.clear();
    }

    void deleteOffsets(String topic) {
        groups.values()
                .forEach(states -> states.keySet().removeIf(at -> at.topic().equals(topic)));
    }

    List<ListedGroup> list(int node) {
        return groups.keySet().stream()
                .filter(group -> source.groups.coordinator(group) == node)
                .map(group -> new ListedGroup()
                        .setGroupId(group)
                        .setGroupType("share")
                        .setProtocolType("share")
                        .setGroupState(stateOf(group)))
                .toList();
    }

    private String stateOf(String group) {
        return active.containsKey(group) ? "Stable" : "Empty";
    }

    static boolean serves(ApiMessage request) {
        return !(request instanceof PrivateMessage) && APIS.contains(ApiKeys.forId(request.apiKey()));
    }

    ApiMessage respond(int node, ApiMessage request) {
        if (request instanceof ShareGroupDescribeRequestData describe) {
            return new ShareGroupDescribeResponseData()
                    .setGroups(describe.groupIds().stream()
                            .map(group -> describe(node, group))
                            .toList());
        } else if (request instanceof DescribeShareGroupOffsetsRequestData offsets) {
            return new DescribeShareGroupOffsetsResponseData()
                    .setGroups(offsets.groups().stream()
                            .map(group -> offsets(node, group.groupId()))
                            .toList());
        } else if (request instanceof AlterShareGroupOffsetsRequestData alter) {
            return alter(node, alter);
        }
        return request instanceof ReadShareGroupStateRequestData read
                ? read(read)
                : write((WriteShareGroupStateRequestData) request);
    }

    private ShareGroupDescribeResponseData.DescribedGroup describe(int node, String group) {
        Errors error = source.groups.refusal(node, group);
        return new ShareGroupDescribeResponseData.DescribedGroup()
                .setGroupId(group)
                .setGroupState(stateOf(group))
                .setErrorCode(
                        (error == Errors.NONE && !groups.containsKey(group) ? Errors.GROUP_ID_NOT_FOUND : error).code())
                .setMembers(Stream.ofNullable(active.get(group))
                        .map(topic ->
                                new ShareGroupDescribeResponseData.Member().setSubscribedTopicNames(List.of(topic)))
                        .toList());
    }

    private DescribeShareGroupOffsetsResponseGroup offsets(int node, String group) {
        var response = new DescribeShareGroupOffsetsResponseGroup()
                .setGroupId(group)
                .setErrorCode(source.groups.refusal(node, group).code());
        groups.getOrDefault(group, Map.of()).forEach((at, state) -> {
            if (response.errorCode() == 0 && source.topics.containsKey(at.topic())) {
                boolean known = coordinatorAvailable && state.start >= 0;
                response.topics()
                        .add(new DescribeShareGroupOffsetsResponseTopic()
                                .setTopicName(at.topic())
                                .setTopicId(source.topics.get(at.topic()).id)
                                .setPartitions(List.of(new DescribeShareGroupOffsetsResponsePartition()
                                        .setPartitionIndex(at.partition())
                                        .setStartOffset(known ? state.start : -1)
                                        .setLeaderEpoch(state.leaderEpoch)
                                        .setLag(known ? lag(group, at, state) : -1))));
            }
        });
        return response;
    }

    private long lag(String group, PartitionName at, State state) {
        return understatesLag && active.containsKey(group)
                ? 0
                : source.log(at.topic(), at.partition()).end - state.start - state.doneCount();
    }

    private ApiMessage alter(int node, AlterShareGroupOffsetsRequestData request) {
        Errors refusal = source.groups.refusal(node, request.groupId());
        Errors error =
                refusal == Errors.NONE && active.containsKey(request.groupId()) ? Errors.NON_EMPTY_GROUP : refusal;
        var response = new AlterShareGroupOffsetsResponseData().setErrorCode(error.code());
        if (error != Errors.NONE) {
            return response;
        }
        request.topics()
                .forEach(topic -> response.responses()
                        .add(new AlterShareGroupOffsetsResponseTopic()
                                .setTopicName(topic.topicName())
                                .setPartitions(topic.partitions().stream()
                                        .map(row -> {
                                            boolean exists = source.topics.containsKey(topic.topicName());
                                            if (exists) {
                                                State state = state(
                                                        request.groupId(), topic.topicName(), row.partitionIndex());
                                                state.start = row.startOffset();
                                                state.entries.clear();
                                            }
                                            return new AlterShareGroupOffsetsResponsePartition()
                                                    .setPartitionIndex(row.partitionIndex())
                                                    .setErrorCode(
                                                            (exists ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION)
                                                                    .code());
                                        })
                                        .toList())));
        return response;
    }

    /** Null unless the state can be used. */
    private State find(String group, Uuid topicId, int partition, int leaderEpoch) {
        Source.Topic topic = source.topics.values().stream()
                .filter(each -> each.id.equals(topicId))
                .findAny()
                .orElse(null);
        if (topic == null || !coordinatorAvailable) {
            return null;
        }
        fencingReads += leaderEpoch > topic.partitions.get(partition).epoch ? 1 : 0;
        return groups.getOrDefault(group, Map.of()).get(new PartitionName(topic.name, partition));
    }

    private static short error(State state, int leaderEpoch) {
        return (state == null
                        ? Errors.COORDINATOR_NOT_AVAILABLE
                        : leaderEpoch < state.leaderEpoch ? Errors.FENCED_LEADER_EPOCH : Errors.NONE)
                .code();
    }

    private ApiMessage read(ReadShareGroupStateRequestData request) {
        var topic = request.topics().get(0);
        var asked = topic.partitions().get(0);
        State state = find(request.groupId(), topic.topicId(), asked.partition(), asked.leaderEpoch());
        var result = new ReadShareGroupStateResponseData.PartitionResult()
                .setPartition(asked.partition())
                .setErrorCode(error(state, asked.leaderEpoch()));
        if (result.errorCode() == 0) {
            result.setStartOffset(state.start);
            state.entries.forEach((offset, entry) -> result.stateBatches()
                    .add(new ReadShareGroupStateResponseData.StateBatch()
                            .setFirstOffset(offset)
                            .setLastOffset(offset)
                            .setDeliveryState(entry.state().code())
                            .setDeliveryCount((short) entry.count())));
        }
        return new ReadShareGroupStateResponseData()
                .setResults(List.of(
                        new ReadStateResult().setTopicId(topic.topicId()).setPartitions(List.of(result))));
    }

    private ApiMessage write(WriteShareGroupStateRequestData request) {
        var topic = request.topics().get(0);
        var row = topic.partitions().get(0);
        State state = find(request.groupId(), topic.topicId(), row.partition(), row.leaderEpoch());
        short error = error(state, row.leaderEpoch());
        if (error == 0) {
            state.start = row.startOffset();
            row.stateBatches()
                    .forEach(batch -> LongStream.rangeClosed(batch.firstOffset(), batch.lastOffset())
                            .forEach(offset -> state.entries.put(
                                    offset, new Entry(Delivery.of(batch.deliveryState()), batch.deliveryCount()))));
        }
        return new WriteShareGroupStateResponseData()
                .setResults(List.of(new WriteStateResult()
                        .setTopicId(topic.topicId())
                        .setPartitions(List.of(new WriteShareGroupStateResponseData.PartitionResult()
                                .setPartition(row.partition())
                                .setErrorCode(error)))));
    }
}
