package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.classic.Subscribers;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.MemberProfile;
import io.kagami.log.core.Pause;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;

/**
 * A group whose coordinator computes a target for each member and leads the member to it: exactly what its records say. {@link #replay} alone changes it, and the
 * values in it are never changed, so a copy is cheap.
 *
 * @param <K> see {@link Holding}
 */
public abstract class ReconciledGroup<P extends MemberProfile, K> implements Subscribers {
    /** Replaces the hash of the topics while the group waits for its admission, so that both ends of the wait raise the epoch. */
    public static final long WITHHELD = 1;

    /** Kafka's first epoch of a group; the first member with a subscription raises it. */
    private static final GroupEpoch FIRST = new GroupEpoch(1, 0);

    private static final TargetStamp NO_TARGET = new TargetStamp(0, 0);

    /** A member. */
    public record Seat<P extends MemberProfile, K>(String memberId, P profile, Holding<K> holding) {
        boolean isClassic() {
            return profile.isClassic();
        }

        Seat<P, K> with(Holding<K> other) {
            return new Seat<>(memberId, profile, other);
        }
    }

    private final String groupId;
    private final Map<String, Seat<P, K>> members = new TreeMap<>();
    /** What members have whose profile comes later in the log: compaction keeps the newest record of each kind. */
    private final Map<String, Holding<K>> early = new HashMap<>();

    private final Map<String, String> staticIds = new HashMap<>();
    private final Map<String, Map<K, Set<Integer>>> targets = new HashMap<>();
    private GroupEpoch epoch = FIRST;
    private TargetStamp target = NO_TARGET;
    private boolean stored;
    private long bytes;

    public ReconciledGroup(String groupId) {
        this.groupId = groupId;
        this.bytes = Footprint.group(groupId);
    }

    public ReconciledGroup(ReconciledGroup<P, K> from) {
        this.groupId = from.groupId;
        this.members.putAll(from.members);
        this.early.putAll(from.early);
        this.staticIds.putAll(from.staticIds);
        this.targets.putAll(from.targets);
        this.epoch = from.epoch;
        this.target = from.target;
        this.stored = from.stored;
        this.bytes = from.bytes;
    }

    /** Ignores the records of other types of groups. */
    public abstract void replay(GroupRecord record);

    public abstract long footprint(String memberId, P profile);

    @Override
    public abstract NavigableSet<String> topics();

    /** The topics whose committed offsets the members need. */
    public Set<String> consumedTopics() {
        return topics();
    }

    public final void grow(long moreBytes) {
        bytes += moreBytes;
    }

    public final void setEpoch(GroupEpoch value) {
        stored = value != null;
        epoch = stored ? value : FIRST;
    }

    public final void setTargetEpoch(TargetStamp value) {
        target = value == null ? NO_TARGET : value;
    }

    public final void setTarget(String memberId, Map<K, Set<Integer>> value) {
        bytes += Footprint.target(value) - Footprint.target(targets.get(memberId));
        put(targets, memberId, value);
    }

    public final void setHolding(String memberId, Holding<K> holding) {
        Seat<P, K> seat = members.get(memberId);
        bytes += Footprint.holding(holding) - Footprint.holding(seat == null ? early.get(memberId) : seat.holding());
        if (seat == null) {
            put(early, memberId, holding);
        } else {
            members.put(memberId, seat.with(holding == null ? Holding.none() : holding));
        }
    }

    public final void setProfile(String memberId, P profile) {
        Seat<P, K> before = members.remove(memberId);
        if (before != null) {
            bytes -=
                    footprint(memberId, before.profile()) + (profile == null ? Footprint.holding(before.holding()) : 0);
        }
        if (before != null && before.profile().instanceId() != null) {
            staticIds.remove(before.profile().instanceId(), memberId);
        }
        if (profile != null) {
            bytes += footprint(memberId, profile);
            Holding<K> known = before == null ? early.remove(memberId) : before.holding();
            members.put(memberId, new Seat<>(memberId, profile, known == null ? Holding.none() : known));
            if (profile.instanceId() != null) {
                staticIds.put(profile.instanceId(), memberId);
            }
        }
    }

    /** A null value removes the entry. */
    public static <V> void put(Map<String, V> map, String key, V value) {
        if (value == null) {
            map.remove(key);
        } else {
            map.put(key, value);
        }
    }

    @Override
    public String groupId() {
        return groupId;
    }

    /** The {@link Footprint} of the group without its offsets. */
    long bytes() {
        return bytes;
    }

    public int epoch() {
        return epoch.epoch();
    }

    /** See {@link GroupEpoch}. */
    public long topicsHash() {
        return epoch.topicsHash();
    }

    /** Epoch of the group that the targets were made for; 0 before the first. */
    public int targetEpoch() {
        return target.epoch();
    }

    /** Whether the log has its epoch. */
    boolean isStored() {
        return stored;
    }

    /** Nothing that the log knows of. */
    public boolean isVoid() {
        return !stored && target.epoch() == 0 && members.isEmpty() && early.isEmpty() && targets.isEmpty();
    }

    /** In the order of their ids. */
    public Collection<Seat<P, K>> members() {
        return Collections.unmodifiableCollection(members.values());
    }

    /** Null when unknown. */
    public Seat<P, K> member(String memberId) {
        return members.get(memberId);
    }

    /** Null when no member has this instance id; the id may be null. */
    public Seat<P, K> staticMember(String instanceId) {
        String memberId = instanceId == null ? null : staticIds.get(instanceId);
        return memberId == null ? null : members.get(memberId);
    }

    public Map<K, Set<Integer>> target(String memberId) {
        return targets.getOrDefault(memberId, Map.of());
    }

    public boolean hasTarget(String memberId) {
        return targets.containsKey(memberId);
    }

    /** As clients see it. */
    public String state() {
        if (members.isEmpty()) {
            return "Empty";
        }
        if (!isAssigned()) {
            return "Assigning";
        }
        return isSettled() ? "Stable" : "Reconciling";
    }

    /** Whether the targets are those of the group as it is. */
    public boolean isAssigned() {
        return epoch() <= targetEpoch();
    }

    /** Whether the epoch calls for new targets, and the last ones are old enough. A lost admission takes effect at once. */
    public boolean needsTargets(int intervalMs, long nowMs) {
        return !isAssigned()
                && (!isRunning()
                        || target.atMs() == 0
                        || Pause.of(target.atMs(), intervalMs).isOver(nowMs));
    }

    /** Whether everybody has what it shall have. */
    boolean isSettled() {
        return isAssigned()
                && members.values().stream().allMatch(seat -> seat.holding().reconciledTo(targetEpoch()));
    }

    @Override
    public boolean isRunning() {
        return topicsHash() != WITHHELD;
    }

    @Override
    public boolean isIdle() {
        return members.values().stream()
                .allMatch(seat -> seat.holding().assigned().isEmpty()
                        && seat.holding().revoking().isEmpty());
    }
}
