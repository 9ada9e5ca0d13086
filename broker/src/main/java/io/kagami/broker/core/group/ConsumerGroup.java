package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerGroupRecord.Current;
import io.kagami.broker.core.group.ConsumerGroupRecord.Epoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.Holding;
import io.kagami.broker.core.group.ConsumerGroupRecord.Matches;
import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.broker.core.group.ConsumerGroupRecord.OldTopics;
import io.kagami.broker.core.group.ConsumerGroupRecord.Profile;
import io.kagami.broker.core.group.ConsumerGroupRecord.Regex;
import io.kagami.broker.core.group.ConsumerGroupRecord.Target;
import io.kagami.broker.core.group.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.TargetStamp;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * A group of the consumer protocol (KIP-848): exactly what its records say. {@link #replay} alone changes it; the values in it are never
 * changed, so {@link #copy} is cheap.
 */
final class ConsumerGroup implements Subscribers {
    /** Replaces the hash of the topics while the group waits for its admission, so that both ends of the wait raise the epoch. */
    static final long WITHHELD = 1;

    /** Kafka's first epoch of a group; the first member with a subscription raises it. */
    private static final GroupEpoch FIRST = new GroupEpoch(1, 0);

    private static final TargetStamp NO_TARGET = new TargetStamp(0, 0);

    /** A member. */
    record Seat(String memberId, Membership profile, Holding holding) {
        boolean isClassic() {
            return profile.classic() != null;
        }

        Seat with(Holding other) {
            return new Seat(memberId, profile, other);
        }
    }

    private final String groupId;
    private final Map<String, Seat> members;
    /** What members have whose profile comes later in the log: compaction keeps the newest record of each kind. */
    private final Map<String, Holding> early;

    private final Map<String, String> staticIds;
    private final Map<String, Map<Uuid, Set<Integer>>> targets;
    private final Map<String, Matches> regexes;
    private GroupEpoch epoch = FIRST;
    private TargetStamp target = NO_TARGET;
    private boolean stored;
    private boolean oldTopics;
    private long bytes;

    ConsumerGroup(String groupId) {
        this.groupId = groupId;
        this.bytes = Footprint.group(groupId);
        this.members = new TreeMap<>();
        this.early = new HashMap<>();
        this.staticIds = new HashMap<>();
        this.targets = new HashMap<>();
        this.regexes = new TreeMap<>();
    }

    private ConsumerGroup(ConsumerGroup from) {
        this.groupId = from.groupId;
        this.members = new TreeMap<>(from.members);
        this.early = new HashMap<>(from.early);
        this.staticIds = new HashMap<>(from.staticIds);
        this.targets = new HashMap<>(from.targets);
        this.regexes = new TreeMap<>(from.regexes);
        this.epoch = from.epoch;
        this.target = from.target;
        this.stored = from.stored;
        this.oldTopics = from.oldTopics;
        this.bytes = from.bytes;
    }

    ConsumerGroup copy() {
        return new ConsumerGroup(this);
    }

    void replay(ConsumerGroupRecord record) {
        if (record instanceof Epoch row) {
            stored = row.value() != null;
            epoch = stored ? row.value() : FIRST;
        } else if (record instanceof TargetEpoch row) {
            target = row.value() == null ? NO_TARGET : row.value();
        } else if (record instanceof Profile row) {
            seat(row.memberId(), row.value());
        } else if (record instanceof Current row) {
            hold(row.memberId(), row.value());
        } else if (record instanceof Target row) {
            bytes += Footprint.target(row.value()) - Footprint.target(targets.get(row.memberId()));
            put(targets, row.memberId(), row.value());
        } else if (record instanceof Regex row) {
            bytes += Footprint.regex(row.regex(), row.value()) - Footprint.regex(row.regex(), regexes.get(row.regex()));
            put(regexes, row.regex(), row.value());
        } else if (record instanceof OldTopics row) {
            oldTopics = row.present();
        }
    }

    private void hold(String memberId, Holding holding) {
        Seat seat = members.get(memberId);
        bytes += Footprint.holding(holding) - Footprint.holding(seat == null ? early.get(memberId) : seat.holding());
        if (seat == null) {
            put(early, memberId, holding);
        } else {
            members.put(memberId, seat.with(holding == null ? Holding.NONE : holding));
        }
    }

    private void seat(String memberId, Membership profile) {
        Seat before = members.remove(memberId);
        if (before != null) {
            bytes -= Footprint.profile(memberId, before.profile())
                    + (profile == null ? Footprint.holding(before.holding()) : 0);
        }
        if (before != null && before.profile().instanceId() != null) {
            staticIds.remove(before.profile().instanceId(), memberId);
        }
        if (profile != null) {
            bytes += Footprint.profile(memberId, profile);
            Holding known = before == null ? early.remove(memberId) : before.holding();
            members.put(memberId, new Seat(memberId, profile, known == null ? Holding.NONE : known));
            if (profile.instanceId() != null) {
                staticIds.put(profile.instanceId(), memberId);
            }
        }
    }

    private static <K, V> void put(Map<K, V> map, K key, V value) {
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

    int epoch() {
        return epoch.epoch();
    }

    /** See {@link GroupEpoch}. */
    long topicsHash() {
        return epoch.topicsHash();
    }

    /** Epoch of the group that the targets were made for; 0 before the first. */
    int targetEpoch() {
        return target.epoch();
    }

    long targetAtMs() {
        return target.atMs();
    }

    /** Whether the log has its epoch. */
    boolean isStored() {
        return stored;
    }

    boolean hasOldTopics() {
        return oldTopics;
    }

    /** Nothing that the log knows of. */
    boolean isVoid() {
        return !stored
                && !oldTopics
                && target.epoch() == 0
                && members.isEmpty()
                && early.isEmpty()
                && targets.isEmpty()
                && regexes.isEmpty();
    }

    /** In the order of their ids. */
    Collection<Seat> members() {
        return Collections.unmodifiableCollection(members.values());
    }

    /** Null when unknown. */
    Seat member(String memberId) {
        return members.get(memberId);
    }

    /** Null when no member has this instance id; the id may be null. */
    Seat staticMember(String instanceId) {
        String memberId = instanceId == null ? null : staticIds.get(instanceId);
        return memberId == null ? null : members.get(memberId);
    }

    Map<Uuid, Set<Integer>> target(String memberId) {
        return targets.getOrDefault(memberId, Map.of());
    }

    boolean hasTarget(String memberId) {
        return targets.containsKey(memberId);
    }

    Map<String, Matches> regexes() {
        return Collections.unmodifiableMap(regexes);
    }

    /** Regular expressions that a member has now, resolved or not. */
    Set<String> wantedRegexes() {
        Set<String> wanted = new TreeSet<>();
        members.values().stream()
                .filter(seat -> seat.profile().hasRegex())
                .forEach(seat -> wanted.add(seat.profile().regex()));
        return wanted;
    }

    /** Names of the topics that a member reads, existing or not. */
    NavigableSet<String> topicsOf(Membership profile) {
        Matches matches = profile.hasRegex() ? regexes.get(profile.regex()) : null;
        if (matches == null) {
            return profile.topics();
        }
        NavigableSet<String> all = new TreeSet<>(profile.topics());
        all.addAll(matches.topics());
        return all;
    }

    /** Names of all topics that any member reads. */
    @Override
    public NavigableSet<String> topics() {
        NavigableSet<String> all = new TreeSet<>();
        members.values().forEach(seat -> all.addAll(topicsOf(seat.profile())));
        return all;
    }

    /** Whether somebody else has the partition, or has not yet given it up. */
    boolean heldByAnother(String memberId, Uuid topic, int partition) {
        for (Seat seat : members.values()) {
            if (!seat.memberId().equals(memberId)
                    && (has(seat.holding().assigned(), topic, partition)
                            || has(seat.holding().revoking(), topic, partition))) {
                return true;
            }
        }
        return false;
    }

    private static boolean has(Map<Uuid, Map<Integer, Integer>> partitions, Uuid topic, int partition) {
        return partitions.getOrDefault(topic, Map.of()).containsKey(partition);
    }

    /** The assignor that most members ask for. */
    String assignor(String otherwise) {
        Map<String, Integer> votes = new TreeMap<>();
        for (Seat seat : members.values()) {
            if (seat.profile().assignor() != null) {
                votes.merge(seat.profile().assignor(), 1, Integer::sum);
            }
        }
        return votes.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(otherwise);
    }

    /** As clients see it. */
    String state() {
        if (members.isEmpty()) {
            return "Empty";
        }
        if (!isAssigned()) {
            return "Assigning";
        }
        return isSettled() ? "Stable" : "Reconciling";
    }

    /** Whether the targets are those of the group as it is. */
    boolean isAssigned() {
        return epoch() <= targetEpoch();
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
