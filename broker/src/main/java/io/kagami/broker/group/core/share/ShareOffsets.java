package io.kagami.broker.group.core.share;

import io.kagami.broker.group.core.classic.Admissions;
import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.CommittedOffsets;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ConsumerGroups;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.RecordSizes;
import io.kagami.broker.group.core.record.ShareGroupRecord;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.protocol.LongNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Changes the offsets of share groups: for the leaders of their partitions, and for operators. An operator's change replies with a {@link Result}. */
public final class ShareOffsets {
    /** @param offsets what the group has afterwards for the requested partitions; empty after an error */
    public record Result(Errors error, String message, Map<PartitionName, GroupPosition> offsets) {
        public static Result failed(Errors error, String message) {
            return new Result(error, message, Map.of());
        }
    }

    /**
     * @param expected null for no offset
     * @param next null to read only
     */
    public record Exchange(PartitionName at, GroupPosition expected, GroupPosition next) {}

    /**
     * @param current null for no offset
     * @param withheld whether the group must get no records, because it does not exist or waits for its admission
     */
    public record Held(GroupPosition current, boolean withheld) {}

    /** @param held lacks the partitions whose exchange must be repeated */
    public record Exchanged(Map<PartitionName, Held> held) {}

    private final ShareGroups shares;
    private final Admissions admissions;
    private final Map<String, ClassicGroup> holders;
    private final Allowance allowance;
    private final ConsumerRules rules;

    public ShareOffsets(
            ShareGroups shares,
            Map<String, ClassicGroup> holders,
            Allowance allowance,
            Admissions admissions,
            ConsumerRules rules) {
        this.rules = rules;
        this.shares = shares;
        this.admissions = admissions;
        this.holders = holders;
        this.allowance = allowance;
    }

    /** Empty unless it is a share group. */
    public Map<PartitionName, GroupPosition> all(String groupId) {
        Map<PartitionName, GroupPosition> offsets = new LinkedHashMap<>();
        if (shares.get(groupId) != null) {
            held(groupId).all().forEach((at, commit) -> offsets.put(at, committed(commit)));
        }
        return offsets;
    }

    private CommittedOffsets held(String groupId) {
        ClassicGroup holder = holders.get(groupId);
        return holder == null ? new CommittedOffsets() : holder.offsets();
    }

    private static GroupPosition committed(Commit commit) {
        return commit == null
                ? null
                : new GroupPosition(commit.offset(), -1, commit.metadata(), GroupPosition.Type.SHARE);
    }

    /**
     * Stores each {@code next} whose {@code expected} is still current, so that a leader does not undo what an operator or a mirror has stored
     * since. Replies with {@link Exchanged}.
     */
    public Outcome exchange(long token, String groupId, List<Exchange> exchanges, long nowMs) {
        Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
        ShareGroup group = shares.get(groupId);
        Map<PartitionName, Held> held = new HashMap<>();
        Set<String> begun = new HashSet<>();
        for (Exchange each : exchanges) {
            PartitionName at = each.at();
            if (group == null) {
                held.put(at, new Held(null, true));
                continue;
            }
            boolean withheld = admissions.mustWait(groupId, Set.of(at.topic()));
            GroupPosition current = committed(held(groupId).get(at.topic(), at.partition()));
            GroupPosition next = current == null && !withheld && isAdded(group, at)
                    ? ShareState.at(0).toOffset()
                    : each.next() != null && Objects.equals(current, each.expected()) ? each.next() : current;
            if (Objects.equals(next, current) || append(groupId, at, next, out)) {
                held.put(at, new Held(next, withheld));
                if (next != null && !has(groupId, at.topic())) {
                    begun.add(at.topic());
                }
            }
        }
        if (!begun.isEmpty()) {
            noteFirstCounts(group, begun, Set.of(), out);
        }
        return out.reply(token, new Exchanged(held)).build();
    }

    private boolean has(String groupId, String topic) {
        return held(groupId).hasTopic(topic);
    }

    /**
     * As in Kafka 4.4, a partition that is new to a topic which the group consumes is read from its start. If a mirror or an operator has set the
     * topic's offsets, that is any partition without one.
     */
    private boolean isAdded(ShareGroup group, PartitionName at) {
        TopicImage topic = rules.image().topics().get(at.topic());
        return topic != null
                && has(group.groupId(), at.topic())
                && at.partition() >= group.firstCounts().getOrDefault(topic.id(), 0);
    }

    /** It also drops the counts of the topics that have no offsets any more. */
    private void noteFirstCounts(ShareGroup group, Set<String> begun, Set<String> deleted, Outcome.Builder out) {
        ClusterImage image = rules.image();
        Map<Uuid, Integer> counts = new HashMap<>(group.firstCounts());
        counts.keySet()
                .removeIf(id -> image.topic(id)
                        .filter(topic -> has(group.groupId(), topic.name()) && !deleted.contains(topic.name()))
                        .isEmpty());
        begun.stream()
                .map(image.topics()::get)
                .filter(Objects::nonNull)
                .forEach(topic -> counts.put(topic.id(), topic.partitions()));
        if (!counts.equals(group.firstCounts())) {
            out.append(new ShareGroupRecord.Epoch(group.groupId(), group.epoch(), counts));
        }
    }

    /** Sets the state of a group without members, and creates the group if necessary. */
    public Outcome alter(long token, String groupId, Map<PartitionName, ShareState> states, long nowMs) {
        return decide(token, groupId, nowMs, out -> {
            Map<PartitionName, GroupPosition> offsets = new LinkedHashMap<>();
            states.forEach((at, state) -> offsets.put(at, state.startOffset() < 0 ? null : state.toOffset()));
            return store(requireEmpty(shares.orNew(groupId)), offsets, out);
        });
    }

    /** Deletes the topics' offsets of a group without members. The result has the deleted ones. */
    public Outcome delete(long token, String groupId, Set<String> topics, long nowMs) {
        return decide(token, groupId, nowMs, out -> {
            noteFirstCounts(requireEmpty(shares.require(groupId)), Set.of(), topics, out);
            held(groupId)
                    .tombstones(groupId, (topic, commit) -> topics.contains(topic))
                    .forEach(out::append);
            Map<PartitionName, GroupPosition> deleted = all(groupId);
            deleted.keySet().removeIf(at -> !topics.contains(at.topic()));
            return deleted;
        });
    }

    private static ShareGroup requireEmpty(ShareGroup group) {
        if (!group.members().isEmpty()) {
            throw new GroupRefusal(Errors.NON_EMPTY_GROUP, Errors.NON_EMPTY_GROUP.message());
        }
        return group;
    }

    /** @param offsets a null value deletes */
    private Map<PartitionName, GroupPosition> store(
            ShareGroup group, Map<PartitionName, GroupPosition> offsets, Outcome.Builder out) {
        if (group.isVoid()) {
            out.append(new ShareGroupRecord.Epoch(group.groupId(), ShareGroups.FIRST));
        }
        long groupBytes = LongNames.bytes(group.groupId());
        long batchBytes = 0;
        Map<PartitionName, GroupPosition> stored = new HashMap<>();
        for (Map.Entry<PartitionName, GroupPosition> each : offsets.entrySet()) {
            PartitionName at = each.getKey();
            GroupPosition next = each.getValue();
            batchBytes += groupBytes + at.topic().length() + Footprint.offset(commit(next, 0));
            if (batchBytes > RecordSizes.COMMIT_BYTES_MAX) {
                throw new GroupRefusal(
                        Errors.INVALID_REQUEST, "The offsets do not fit in one batch. Change fewer at a time.");
            }
            if (!append(group.groupId(), at, next, out)) {
                throw ConsumerGroups.noRoom();
            }
            if (next != null) {
                stored.put(at, next);
            }
        }
        return stored;
    }

    private static Commit commit(GroupPosition offset, long nowMs) {
        return offset == null ? null : new Commit(offset.offset(), -1, offset.metadata(), nowMs, -1);
    }

    /** False if there is no room for it. */
    private boolean append(String groupId, PartitionName at, GroupPosition next, Outcome.Builder out) {
        Commit before = held(groupId).get(at.topic(), at.partition());
        Commit after = commit(next, out.nowMs);
        long growth = Footprint.growth(before, after);
        if (growth > 0 && !allowance.grantsOffset(growth, before != null, false)) {
            return false;
        }
        out.append(new Offset(groupId, at.topic(), at.partition(), after));
        return true;
    }

    private static Outcome decide(
            long token,
            String groupId,
            long nowMs,
            Function<Outcome.Builder, Map<PartitionName, GroupPosition>> change) {
        try {
            Outcome.Builder out = new Outcome.Builder(groupId, nowMs);
            return out.reply(token, new Result(Errors.NONE, null, change.apply(out)))
                    .build();
        } catch (GroupRefusal refusal) {
            return reply(token, groupId, Result.failed(refusal.error(), refusal.getMessage()), nowMs);
        }
    }

    private static Outcome reply(long token, String groupId, Result result, long nowMs) {
        return new Outcome.Builder(groupId, nowMs).reply(token, result).build();
    }
}
