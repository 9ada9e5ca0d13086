package io.kagami.sim.source;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** Groups of the simulated source, each with one of its brokers as coordinator. */
public final class SourceGroups {
    public final Map<String, Map<PartitionName, GroupPosition>> committed = new TreeMap<>();
    /** Coordinators that are not the one that the hash says. */
    public final Map<String, Integer> movedTo = new TreeMap<>();
    /** What a broker lists beside its own, because it does not know better yet. */
    public final Map<Integer, String> listedStill = new TreeMap<>();
    /** Groups that the mirror may not describe. */
    public final Set<String> denied = new HashSet<>();
    /** Groups whose coordinator does not finish loading. */
    public final Set<String> loading = new HashSet<>();
    /** A partition for which the group has committed in an open transaction. */
    public final Map<String, PartitionName> pending = new TreeMap<>();

    /** Those of {@link #committed} that use the streams protocol. */
    public final Set<String> streamsGroups = new TreeSet<>();

    /** Groups with a member, which refuse the commits of others. */
    public final Set<String> active = new TreeSet<>();

    /** The topics of active groups. The others show no subscription, as in a rebalance. */
    public final Map<String, List<String>> subscriptions = new TreeMap<>();

    /** Groups whose consumers use {@code assign()}. */
    public final Set<String> standalone = new TreeSet<>();
    /** The protocol types other than {@code consumer}. */
    public final Map<String, String> protocolTypes = new TreeMap<>();
    /** Config overrides by group. */
    public final Map<String, Map<String, String>> configs = new TreeMap<>();

    public final Map<String, String> defaults = new TreeMap<>();
    /** Config keys that the brokers do not know. Those that they know and hide are just absent from {@link #defaults}. */
    public final Set<String> unknownKeys = new TreeSet<>();

    public Errors configsError = Errors.NONE;
    public int configReads;
    public int requests;
    /** The offsets that the mirror has read or written for each group and partition. */
    private final Map<List<?>, Set<Long>> served = new HashMap<>();

    /** The groups and partitions whose offsets a {@link TransactionalId} has sent and not ended. */
    private final Set<List<?>> unstable = new HashSet<>();

    /** The partitions of {@code __consumer_offsets}; none without {@link Transactions}. */
    private List<SourceLog> logs = List.of();

    private Environment env;

    void logTo(Environment environment, List<SourceLog> partitions) {
        env = environment;
        logs = partitions;
    }

    /** The group's partition of {@code __consumer_offsets}. */
    public SourceLog log(String group) {
        return logs.get(Math.floorMod(group.hashCode(), logs.size()));
    }

    /** Returns the record of an offset that a transaction sends. */
    SimpleRecord prepare(String group, PartitionName at, GroupPosition offset) {
        unstable.add(List.of(group, at));
        return encode(group, at, offset);
    }

    /** @param offset null if the transaction has aborted */
    void decide(String group, PartitionName at, GroupPosition offset) {
        unstable.remove(List.of(group, at));
        if (offset != null) {
            apply(group, at, offset);
        }
    }

    void deleteOffsets(String topic) {
        committed.forEach((group, offsets) -> List.copyOf(offsets.keySet()).stream()
                .filter(at -> at.topic().equals(topic))
                .forEach(at -> {
                    offsets.remove(at);
                    append(group, at, null);
                }));
    }

    private void append(String group, PartitionName at, GroupPosition offset) {
        if (!logs.isEmpty()) {
            log(group).putReplicated(MemoryRecords.withRecords(Compression.NONE, encode(group, at, offset)));
        }
    }

    private SimpleRecord encode(String group, PartitionName at, GroupPosition offset) {
        GroupRecord record = new GroupRecord.Offset(
                group,
                at.topic(),
                at.partition(),
                offset == null
                        ? null
                        : new GroupRecord.Commit(
                                offset.offset(), offset.leaderEpoch(), offset.metadata(), env.wallMs(), -1));
        return new SimpleRecord(env.wallMs(), GroupRecords.key(record), GroupRecords.value(record));
    }

    public void commit(String group, String topic, int partition, long offset, int epoch) {
        commit(group, new PartitionName(topic, partition), GroupPosition.consumer(offset, epoch, "of " + group));
    }

    public void commit(String group, PartitionName at, GroupPosition offset) {
        append(group, at, offset);
        apply(group, at, offset);
    }

    private void apply(String group, PartitionName at, GroupPosition offset) {
        committed
                .computeIfAbsent(group, g -> new TreeMap<>(Comparator.comparing(PartitionName::toString)))
                .put(at, offset);
    }

    private void noteServed(String group, PartitionName at, long offset) {
        served.computeIfAbsent(List.of(group, at), key -> new HashSet<>()).add(offset);
    }

    /** Whether the mirror has ever seen the offset change. After a crash it may follow the same change again. */
    public boolean changed(String group, PartitionName at) {
        return served.getOrDefault(List.of(group, at), Set.of()).size() > 1;
    }

    public int coordinator(String group) {
        return movedTo.getOrDefault(group, logs.isEmpty() ? 1 + Math.floorMod(group.hashCode(), 3) : log(group).leader);
    }

    DescribeConfigsResult describeConfigs(String group) {
        configReads++;
        var result = new DescribeConfigsResult()
                .setResourceType(ConfigResource.Type.GROUP.id())
                .setResourceName(group)
                .setErrorCode(configsError.code());
        if (configsError == Errors.NONE) {
            Map<String, String> own = configs.getOrDefault(group, Map.of());
            Map<String, String> all = new TreeMap<>(defaults);
            all.putAll(own);
            all.forEach((key, value) -> result.configs()
                    .add(new DescribeConfigsResourceResult()
                            .setName(key)
                            .setValue(value)
                            .setConfigSource(
                                    (own.containsKey(key) ? ConfigSource.GROUP_CONFIG : ConfigSource.DEFAULT_CONFIG)
                                            .id())));
        }
        return result;
    }

    ListGroupsResponseData list(int node, List<ListedGroup> others) {
        requests++;
        ListGroupsResponseData body = new ListGroupsResponseData();
        Set<String> all = new TreeSet<>(committed.keySet());
        all.addAll(active);
        for (String group : all) {
            if (coordinator(group) == node || group.equals(listedStill.get(node))) {
                body.groups()
                        .add(new ListedGroup()
                                .setGroupId(group)
                                .setProtocolType(
                                        streamsGroups.contains(group)
                                                ? "streams"
                                                : standalone.contains(group)
                                                        ? ""
                                                        : protocolTypes.getOrDefault(group, "consumer"))
                                .setGroupState(active.contains(group) ? "Stable" : "Empty"));
            }
        }
        body.groups().addAll(others);
        body.groups().removeIf(group -> denied.contains(group.groupId()));
        return body;
    }

    OffsetFetchResponseData fetch(int node, OffsetFetchRequestData request) {
        requests++;
        OffsetFetchResponseData body = new OffsetFetchResponseData();
        if (!request.groups().isEmpty()) {
            request.groups().forEach(asked -> body.groups().add(offsets(node, asked, request.requireStable())));
            return body;
        }

        OffsetFetchResponseGroup group = offsets(
                node,
                new OffsetFetchRequestGroup().setGroupId(request.groupId()).setTopics(null),
                request.requireStable());
        group.topics()
                .forEach(topic -> topic.partitions()
                        .forEach(row -> body.topics()
                                .add(new OffsetFetchResponseTopic()
                                        .setName(topic.name())
                                        .setPartitions(List.of(new OffsetFetchResponsePartition()
                                                .setPartitionIndex(row.partitionIndex())
                                                .setCommittedOffset(row.committedOffset())
                                                .setCommittedLeaderEpoch(row.committedLeaderEpoch())
                                                .setErrorCode(row.errorCode())
                                                .setMetadata(row.metadata()))))));
        return body.setErrorCode(group.errorCode());
    }

    DescribeGroupsResponseData describe(int node, DescribeGroupsRequestData request, int operations) {
        var body = new DescribeGroupsResponseData();
        for (String id : request.groups()) {
            var group = new DescribeGroupsResponseData.DescribedGroup()
                    .setGroupId(id)
                    .setErrorCode(refusal(node, id).code())
                    .setGroupState(committed.containsKey(id) ? "Empty" : "Dead");
            if (active.contains(id)) {
                group.setGroupState("Stable")
                        .setProtocolType(protocolTypes.getOrDefault(id, "consumer"))
                        .members()
                        .add(new DescribeGroupsResponseData.DescribedGroupMember()
                                .setMemberId("member")
                                .setMemberMetadata(subscription(id)));
            }
            body.groups()
                    .add(request.includeAuthorizedOperations() ? group.setAuthorizedOperations(operations) : group);
        }
        return body;
    }

    private byte[] subscription(String group) {
        return subscriptions.containsKey(group)
                ? MessageUtil.toVersionPrefixedBytes(
                        (short) 0, new ConsumerProtocolSubscription().setTopics(subscriptions.get(group)))
                : new byte[0];
    }

    OffsetCommitResponseData store(int node, OffsetCommitRequestData request, boolean allowed) {
        Errors error = allowed ? refusal(node, request.groupId()) : Errors.GROUP_AUTHORIZATION_FAILED;
        if (error == Errors.NONE && active.contains(request.groupId())) {
            error = Errors.UNKNOWN_MEMBER_ID;
        }
        var body = new OffsetCommitResponseData();
        for (var topic : request.topics()) {
            var result = new OffsetCommitResponseData.OffsetCommitResponseTopic().setName(topic.name());
            for (var row : topic.partitions()) {
                if (error == Errors.NONE) {
                    commit(
                            request.groupId(),
                            new PartitionName(topic.name(), row.partitionIndex()),
                            GroupPosition.consumer(
                                    row.committedOffset(),
                                    row.committedLeaderEpoch(),
                                    Objects.requireNonNullElse(row.committedMetadata(), "")));
                    noteServed(
                            request.groupId(),
                            new PartitionName(topic.name(), row.partitionIndex()),
                            row.committedOffset());
                }
                result.partitions()
                        .add(new OffsetCommitResponseData.OffsetCommitResponsePartition()
                                .setPartitionIndex(row.partitionIndex())
                                .setErrorCode(error.code()));
            }
            body.topics().add(result);
        }
        return body;
    }

    Errors refusal(int node, String group) {
        if (denied.contains(group)) {
            return Errors.GROUP_AUTHORIZATION_FAILED;
        }
        if (loading.contains(group)) {
            return Errors.COORDINATOR_LOAD_IN_PROGRESS;
        }
        return coordinator(group) == node ? Errors.NONE : Errors.NOT_COORDINATOR;
    }

    private OffsetFetchResponseGroup offsets(int node, OffsetFetchRequestGroup asked, boolean stable) {
        String id = asked.groupId();
        OffsetFetchResponseGroup group = new OffsetFetchResponseGroup().setGroupId(id);
        if (refusal(node, id) != Errors.NONE) {
            return group.setErrorCode(refusal(node, id).code());
        }
        Map<PartitionName, GroupPosition> offsets = committed.getOrDefault(id, Map.of());
        List<PartitionName> partitions = asked.topics() == null
                ? List.copyOf(offsets.keySet())
                : asked.topics().stream()
                        .flatMap(
                                topic -> topic.partitionIndexes().stream().map(p -> new PartitionName(topic.name(), p)))
                        .toList();
        for (PartitionName at : partitions) {
            OffsetFetchResponsePartitions row = new OffsetFetchResponsePartitions()
                    .setPartitionIndex(at.partition())
                    .setCommittedOffset(-1);
            GroupPosition there = offsets.get(at);
            if (stable && (at.equals(pending.get(id)) || unstable.contains(List.of(id, at)))) {
                row.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code());
            } else if (there != null) {
                noteServed(id, at, there.offset());
                row.setCommittedOffset(there.offset())
                        .setCommittedLeaderEpoch(there.leaderEpoch())
                        .setMetadata(there.metadata());
            }
            group.topics()
                    .add(new OffsetFetchResponseTopics().setName(at.topic()).setPartitions(List.of(row)));
        }
        return group;
    }
}
