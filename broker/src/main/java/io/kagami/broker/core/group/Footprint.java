package io.kagami.broker.core.group;

import static io.kagami.broker.core.shard.Allowance.id;
import static io.kagami.broker.core.shard.Allowance.text;

import io.kagami.broker.core.group.ConsumerGroupRecord.Holding;
import io.kagami.broker.core.group.ConsumerGroupRecord.Matches;
import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.broker.core.group.GroupRecord.Offset;
import io.kagami.broker.core.group.Member.Protocol;
import io.kagami.broker.core.group.ShareGroupRecord.Subscription;
import io.kagami.protocol.LongNames;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * Estimates the bytes of heap that the parts of a group take, with their map entries and timers. An absent part is null and takes none. The minimums
 * leave room for ordinary changes, which therefore do not count as growth.
 */
final class Footprint {
    private static final long GROUP = 800;
    private static final long MEMBER = 800;
    private static final long PENDING_MEMBER = 400;
    private static final long OFFSET = 150;
    private static final long OPEN_OFFSET = 600;
    /** A map or set of partitions, with its key. */
    private static final long TOPIC = 160;
    /** A name in a collection. */
    private static final long NAME = 80;

    private static final long PARTITION = 64;
    private static final long PROTOCOLS_MIN = 2048;
    private static final long ASSIGNMENT_MIN = 512;
    private static final long OFFSET_METADATA_MIN = 64;

    /** A member of a classic group, with 300 bytes for its IDs. */
    static final long TYPICAL_MEMBER = MEMBER + PROTOCOLS_MIN + ASSIGNMENT_MIN + 300;

    private Footprint() {}

    static long group(String groupId) {
        return GROUP + id(groupId);
    }

    static long pending(String memberId) {
        return PENDING_MEMBER + id(memberId);
    }

    static long member(Member member) {
        return MEMBER
                + id(member.id())
                + id(member.instanceId())
                + text(member.clientId())
                + protocols(member.protocols)
                + assignment(member.assignment);
    }

    static long protocols(List<Protocol> protocols) {
        long bytes = 0;
        for (Protocol protocol : protocols) {
            bytes += NAME + text(protocol.name()) + protocol.metadata().length;
        }
        return Math.max(PROTOCOLS_MIN, bytes);
    }

    static long assignment(byte[] assignment) {
        return Math.max(ASSIGNMENT_MIN, assignment.length);
    }

    static long profile(String memberId, Membership profile) {
        return MEMBER
                + id(memberId)
                + id(profile.instanceId())
                + text(profile.clientId())
                + text(profile.rackId())
                + text(profile.regex())
                + names(profile.topics())
                + (profile.classic() == null ? 0 : protocols(profile.classic().protocols()));
    }

    static long subscription(String memberId, Subscription value) {
        return value == null
                ? 0
                : MEMBER + id(memberId) + text(value.clientId()) + text(value.rackId()) + names(value.topics());
    }

    static long holding(Holding holding) {
        long bytes = 0;
        if (holding != null) {
            for (Map<Uuid, Map<Integer, Integer>> topics : List.of(holding.assigned(), holding.revoking())) {
                for (Map<Integer, Integer> partitions : topics.values()) {
                    bytes += TOPIC + PARTITION * partitions.size();
                }
            }
        }
        return bytes;
    }

    static long target(Map<Uuid, Set<Integer>> target) {
        return target == null
                ? 0
                : target.values().stream()
                        .mapToLong(partitions -> TOPIC + PARTITION * partitions.size())
                        .sum();
    }

    static long regex(String regex, Matches matches) {
        return matches == null ? 0 : TOPIC + text(regex) + names(matches.topics());
    }

    private static long names(Collection<String> names) {
        return names.stream().mapToLong(name -> NAME + text(name)).sum();
    }

    /** What a group's first offset for a topic adds. */
    static long topic(String topic) {
        return TOPIC + text(topic);
    }

    static long offset(GroupRecord.Commit commit) {
        return commit == null ? 0 : OFFSET + Math.max(OFFSET_METADATA_MIN, text(commit.metadata()));
    }

    /** A record of an open transaction. It counts more than the offset that it becomes, so the commit of the transaction adds nothing. */
    static long open(GroupRecord record) {
        long bytes = OPEN_OFFSET + Math.min(text(record.groupId()), 2L * LongNames.UNSHARED_CHARACTERS_MAX);
        return record instanceof Offset offset ? bytes + text(offset.topic()) + offset(offset.value()) : bytes;
    }
}
