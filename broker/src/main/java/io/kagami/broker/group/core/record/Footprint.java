package io.kagami.broker.group.core.record;

import static io.kagami.broker.partition.shard.core.Allowance.id;
import static io.kagami.broker.partition.shard.core.Allowance.text;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Matches;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.ShareGroupRecord.Subscription;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.protocol.LongNames;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;

/**
 * Estimates the bytes of heap that the parts of a group take, with their map entries and timers. An absent part is null and takes none. The minimums
 * leave room for ordinary changes, which therefore do not count as growth.
 */
public final class Footprint {
    private static final long GROUP = 800;
    private static final long MEMBER = 800;
    private static final long PENDING_MEMBER = 400;
    /** Packed, without its metadata. */
    private static final long OFFSET = 22;

    private static final long OPEN_OFFSET = 600;
    /** A map or set of partitions, with its key. */
    private static final long TOPIC = 160;
    /** A name in a collection. */
    private static final long NAME = 80;

    private static final long PARTITION = 64;
    private static final long PROTOCOLS_MIN = 2048;
    private static final long ASSIGNMENT_MIN = 512;
    /** Kafka Streams and other libraries commit no more metadata than this. */
    private static final long ORDINARY_METADATA_MAX = 32;

    /** A member of a classic group, with 300 bytes for its IDs. */
    public static final long TYPICAL_MEMBER = MEMBER + PROTOCOLS_MIN + ASSIGNMENT_MIN + 300;

    private Footprint() {}

    public static long group(String groupId) {
        return GROUP + id(groupId);
    }

    public static long pending(String memberId) {
        return PENDING_MEMBER + id(memberId);
    }

    public static long member(
            String id, String instanceId, String clientId, List<Protocol> protocols, byte[] assignment) {
        return MEMBER + id(id) + id(instanceId) + text(clientId) + protocols(protocols) + assignment(assignment);
    }

    public static long protocols(List<Protocol> protocols) {
        long bytes = 0;
        for (Protocol protocol : protocols) {
            bytes += NAME + text(protocol.name()) + protocol.metadata().length;
        }
        return Math.max(PROTOCOLS_MIN, bytes);
    }

    public static long assignment(byte[] assignment) {
        return Math.max(ASSIGNMENT_MIN, assignment.length);
    }

    public static long profile(String memberId, Membership profile) {
        return MEMBER
                + id(memberId)
                + id(profile.instanceId())
                + text(profile.clientId())
                + text(profile.rackId())
                + text(profile.regex())
                + names(profile.topics())
                + (profile.classic() == null ? 0 : protocols(profile.classic().protocols()));
    }

    public static long subscription(String memberId, Subscription value) {
        return value == null
                ? 0
                : MEMBER + id(memberId) + text(value.clientId()) + text(value.rackId()) + names(value.topics());
    }

    public static long firstCounts(Map<?, Integer> counts) {
        return PARTITION * counts.size();
    }

    public static long holding(Holding<?> holding) {
        return holding == null
                ? 0
                : partitions(holding.assigned(), Map::size) + partitions(holding.revoking(), Map::size);
    }

    public static long target(Map<?, Set<Integer>> target) {
        return target == null ? 0 : partitions(target, Set::size);
    }

    private static <V> long partitions(Map<?, V> byKey, ToIntFunction<V> count) {
        long bytes = 0;
        for (Map.Entry<?, V> entry : byKey.entrySet()) {
            bytes += TOPIC + PARTITION * count.applyAsInt(entry.getValue());
            if (entry.getKey() instanceof TaskKey key) {
                bytes += NAME + text(key.subtopology());
            }
        }
        return bytes;
    }

    public static long streamsMember(String memberId, StreamsMember member) {
        return MEMBER
                + id(memberId)
                + id(member.instanceId())
                + text(member.clientId())
                + text(member.rackId())
                + text(member.processId())
                + (member.endpoint() == null ? 0 : NAME + text(member.endpoint().host()))
                + names(member.tags().keySet())
                + names(member.tags().values());
    }

    public static long topology(StreamsTopology topology) {
        long bytes = 0;
        for (Subtopology each : topology.subtopologies()) {
            bytes += 3 * TOPIC
                    + text(each.subtopologyId())
                    + names(each.sourceTopics())
                    + names(each.repartitionSinkTopics());
            // The cached layout has entries for each internal topic.
            bytes += NAME
                    * (each.repartitionSinkTopics().size()
                            + 2L * StreamsTopology.internalTopics(each).size());
            for (TopicInfo topic : StreamsTopology.internalTopics(each)) {
                bytes += TOPIC + text(topic.name());
                bytes += topic.topicConfigs().stream()
                        .mapToLong(config -> TOPIC + text(config.key()) + text(config.value()))
                        .sum();
            }
            for (CopartitionGroup group : each.copartitionGroups()) {
                bytes += 2 * TOPIC
                        + PARTITION
                                * (group.sourceTopics().size()
                                        + group.repartitionSourceTopics().size());
            }
        }
        return bytes;
    }

    public static long taskOffsets(List<TaskOffset> offsets) {
        return offsets.stream()
                .mapToLong(each -> 2 * NAME + text(each.subtopologyId()))
                .sum();
    }

    public static long regex(String regex, Matches matches) {
        return matches == null ? 0 : TOPIC + text(regex) + names(matches.topics());
    }

    private static long names(Collection<String> names) {
        return names.stream().mapToLong(name -> NAME + text(name)).sum();
    }

    /** What a group's first offset for a topic adds. */
    public static long topic(String topic) {
        return topic.length();
    }

    public static long offset(GroupRecord.Commit commit) {
        return commit == null ? 0 : OFFSET + LongNames.bytes(commit.metadata());
    }

    /** What a commit must be granted. One that replaces an offset needs nothing for ordinary metadata. */
    public static long growth(GroupRecord.Commit before, GroupRecord.Commit after) {
        long bytes = offset(after) - offset(before);
        return before != null && offset(after) <= OFFSET + ORDINARY_METADATA_MAX ? Math.min(0, bytes) : bytes;
    }

    /** A record of an open transaction. It counts more than the offset that it becomes, so the commit of the transaction adds nothing. */
    public static long open(GroupRecord record) {
        long bytes = OPEN_OFFSET + Math.min(text(record.groupId()), 2L * LongNames.UNSHARED_CHARACTERS_MAX);
        return record instanceof Offset offset ? bytes + text(offset.topic()) + 2 * offset(offset.value()) : bytes;
    }
}
