package io.kagami.broker.group.core.consumer;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.broker.core.group.assign.Assignor.Subscriber;
import io.kagami.broker.group.core.classic.Admissions;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.classic.Subscribers;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Matches;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Profile;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Regex;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.StoredGroupConfigs;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.core.Pause;
import io.kagami.mirror.config.MirrorConfig;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The three steps of a consumer group, whoever asks for them: what a member wants raises the group's epoch, a new epoch leads to a new
 * target, and each member is led to its target. All of it happens in a {@link ConsumerDraft}.
 */
public final class ConsumerRules {
    /** The least time between two lookups of one regex of a group. */
    private static final long REGEX_INTERVAL_MS = 2_000;

    /** A member learns of a change of its admission only through a heartbeat. */
    public static final int FORWARDED_HEARTBEAT_MS = 1_000;

    private static final long HASH_START = 0xcbf29ce484222325L;
    private static final long HASH_PRIME = 0x100000001b3L;

    /** When a regex was last looked up, and with which metadata. That is null until the result is in. */
    private record Look(Map<String, TopicImage> topics, AclTable acls, long atMs) {}

    /** By group and regex. */
    private final Map<String, Map<String, Look>> looks = new HashMap<>();
    /** The index of the image whose topics each group was last compared with. */
    private final Map<String, Long> compared = new HashMap<>();

    private final Admissions admissions;
    private ConsumerLimits limits;
    private ClusterImage image;

    public ConsumerRules(ConsumerLimits limits, ClusterImage image, Admissions admissions) {
        this.admissions = admissions;
        this.limits = limits;
        this.image = image;
    }

    public ConsumerLimits limits() {
        return limits;
    }

    public void limits(ConsumerLimits newer) {
        limits = newer;
    }

    public ClusterImage image() {
        return image;
    }

    /** Whether a mirror would sync a group with this ID. */
    public boolean isSynced(String groupId) {
        return image.mirrors().values().stream()
                .anyMatch(mirror ->
                        MirrorConfig.stored(mirror.configs()).syncs().groups().mayMatch(groupId));
    }

    /** What the group has set for itself. */
    public Map<String, String> ownSettings(String groupId) {
        return StoredGroupConfigs.of(image, groupId).overrides();
    }

    public void image(ClusterImage newer) {
        image = newer;
    }

    /** The group is gone, or what followed from the last look could not be written. */
    public void forget(String groupId) {
        looks.remove(groupId);
        compared.remove(groupId);
    }

    /**
     * Takes over what a member says of itself, and raises the epoch when that, or the topics, ask for another assignment.
     *
     * @param resolved may be null
     * @return whether the member reads other topics than before
     */
    boolean update(ConsumerDraft draft, String memberId, Membership next, RegexLookup.Result resolved, long nowMs) {
        Seat<Membership, Uuid> before = draft.group().member(memberId);
        String assignorBefore = draft.group().assignor(defaultAssignor());
        NavigableSet<String> topicsBefore =
                before == null ? new TreeSet<>() : before.profile().topics();
        boolean otherTopics = !topicsBefore.equals(next.topics());
        NavigableSet<String> readBefore =
                before == null ? topicsBefore : draft.group().topicsOf(before.profile());
        String regexBefore = before == null || !before.profile().hasRegex()
                ? null
                : before.profile().regex();
        boolean otherRegex = !Objects.equals(regexBefore, next.hasRegex() ? next.regex() : null);
        boolean otherMatches = next.hasRegex() && storeMatches(draft, next.regex(), otherRegex, resolved, nowMs);
        if (before == null || !before.profile().equals(next)) {
            draft.write(new Profile(draft.group().groupId(), memberId, next));
        }
        dropRegexes(draft);
        boolean compare = !Objects.equals(compared.put(draft.groupId(), image.index()), image.index());
        // another regular expression that brings nothing new asks for no other assignment, as in Kafka
        boolean due = otherTopics
                || otherMatches
                || !readBefore.equals(draft.group().topicsOf(next))
                || !assignorBefore.equals(draft.group().assignor(defaultAssignor()));
        if (due || compare) {
            long hash = hash(draft.group());
            if (due || hash != draft.group().topicsHash()) {
                draft.raise(hash);
            }
        }
        draft.begin();
        return otherTopics || otherRegex;
    }

    private String defaultAssignor() {
        return limits.assignors().get(0).kafkaName();
    }

    /** Empty if the group's matches are current, or were looked up a moment ago. */
    Optional<RegexLookup> beginLookup(ConsumerGroup group, String regex, long nowMs) {
        boolean known = group.regexes().containsKey(regex);
        if (known) {
            Look last = looksOf(group).get(regex);
            if (last != null
                    && (!Pause.of(last.atMs(), REGEX_INTERVAL_MS).isOver(nowMs)
                            || (last.topics() == image.topics()
                                    && last.acls().equals(image.security().acls())))) {
                return Optional.empty();
            }
            looksOf(group).put(regex, new Look(null, null, nowMs));
        }
        return Optional.of(new RegexLookup(regex, image, known));
    }

    private Map<String, Look> looksOf(ConsumerGroup group) {
        return looks.computeIfAbsent(group.groupId(), id -> new HashMap<>());
    }

    /** Returns whether the matches have changed. If a refresh fails, the members that already have the regex keep their topics. */
    private boolean storeMatches(
            ConsumerDraft draft, String regex, boolean subscribes, RegexLookup.Result result, long nowMs) {
        Matches known = draft.group().regexes().get(regex);
        if (result == null
                || !result.lookup().regex().equals(regex)
                || (result.topics() == null && result.error() == null)) {
            if (known == null) {
                throw new GroupRefusal(
                        Errors.COORDINATOR_LOAD_IN_PROGRESS, "The broker is busy with other patterns. Try again.");
            }
            return false;
        }
        if (result.error() != null && (known == null || subscribes)) {
            throw new GroupRefusal(Errors.INVALID_REGULAR_EXPRESSION, result.error());
        }
        ClusterImage seen = result.lookup().image();
        looksOf(draft.group())
                .put(regex, new Look(seen.topics(), seen.security().acls(), nowMs));
        if (result.error() != null || (known != null && known.topics().equals(result.topics()))) {
            return false;
        }
        draft.write(new Regex(draft.groupId(), regex, new Matches(result.topics(), seen.index(), nowMs)));
        return known != null || !result.topics().isEmpty();
    }

    private void dropRegexes(ConsumerDraft draft) {
        Set<String> wanted = draft.group().wantedRegexes();
        for (String regex : List.copyOf(draft.group().regexes().keySet())) {
            if (!wanted.contains(regex)) {
                draft.write(new Regex(draft.groupId(), regex, null));
                looksOf(draft.group()).remove(regex);
            }
        }
    }

    int heartbeatMs(ConsumerGroup group) {
        return heartbeatMs(group, limits.heartbeatMs(ownSettings(group.groupId())));
    }

    public int heartbeatMs(Subscribers group, int configured) {
        return group.isRunning() && admissions.admittedBy(group.groupId()).isEmpty()
                ? configured
                : Math.min(configured, FORWARDED_HEARTBEAT_MS);
    }

    /** Whether the group has not yet followed a change of its admission. */
    boolean admissionChanged(ConsumerGroup group) {
        return group.isRunning() == admissions.mustWait(group);
    }

    public boolean mustWait(Subscribers group) {
        return admissions.mustWait(group);
    }

    long hash(ReconciledGroup<?, ?> group) {
        return mustWait(group) ? ReconciledGroup.WITHHELD : hash(group.topics());
    }

    /** FNV-1a over names, ids and partition counts; 0 when none of the topics exists. */
    public long hash(NavigableSet<String> topics) {
        long hash = 0;
        for (String name : topics) {
            TopicImage topic = image.topics().get(name);
            if (topic != null) {
                hash = hash == 0 ? HASH_START : hash;
                for (int i = 0; i < name.length(); i++) {
                    hash = (hash ^ name.charAt(i)) * HASH_PRIME;
                }
                hash = (hash ^ topic.id().getMostSignificantBits()) * HASH_PRIME;
                hash = (hash ^ topic.id().getLeastSignificantBits()) * HASH_PRIME;
                hash = (hash ^ topic.partitions()) * HASH_PRIME;
            }
        }
        return hash;
    }

    /** Makes new targets when the group's epoch asks for it and the last ones are old enough. */
    void assign(ConsumerDraft draft, long nowMs) {
        ConsumerGroup group = draft.group();
        int interval = limits.assignmentIntervalMs(ownSettings(group.groupId()));
        if (!group.needsTargets(interval, nowMs)) {
            return;
        }
        List<Subscriber> subscribers = new ArrayList<>();
        Map<Uuid, Integer> partitions = new HashMap<>();
        Map<String, Set<Uuid>> matched = new HashMap<>();
        group.regexes().forEach((regex, matches) -> matched.put(regex, idsOf(matches.topics(), partitions)));
        for (Seat<Membership, Uuid> seat : group.members()) {
            Set<Uuid> topics = group.isRunning()
                    ? union(
                            matched.getOrDefault(seat.profile().regex(), Set.of()),
                            idsOf(seat.profile().topics(), partitions))
                    : Set.of();
            subscribers.add(new Subscriber(
                    seat.memberId(), seat.profile().instanceId(), topics, group.target(seat.memberId())));
        }
        Assignor assignor = limits.assignor(group.assignor(defaultAssignor()));
        Map<String, Map<Uuid, Set<Integer>>> targets =
                (assignor == null ? limits.assignors().get(0) : assignor).assign(subscribers, partitions);
        for (Subscriber subscriber : subscribers) {
            Map<Uuid, Set<Integer>> next = targets.get(subscriber.memberId());
            if (!group.hasTarget(subscriber.memberId()) || !next.equals(subscriber.before())) {
                draft.aim(subscriber.memberId(), next);
            }
        }
        draft.write(new TargetEpoch(group.groupId(), new TargetStamp(group.epoch(), nowMs)));
    }

    /** The IDs of those topics that exist. Their partition counts are added to the map. */
    private Set<Uuid> idsOf(Set<String> names, Map<Uuid, Integer> partitions) {
        Set<Uuid> ids = new HashSet<>();
        for (String name : names) {
            TopicImage topic = image.topics().get(name);
            if (topic != null) {
                ids.add(topic.id());
                partitions.put(topic.id(), topic.partitions());
            }
        }
        return ids;
    }

    /** A view, because the memory limit counts the matches of a regex once, however many members share them. */
    private static Set<Uuid> union(Set<Uuid> matched, Set<Uuid> named) {
        List<Uuid> others = named.stream().filter(id -> !matched.contains(id)).toList();
        return new AbstractSet<>() {
            @Override
            public Iterator<Uuid> iterator() {
                return Stream.concat(matched.stream(), others.stream()).iterator();
            }

            @Override
            public int size() {
                return matched.size() + others.size();
            }
        };
    }

    /**
     * Leads a member on to its target.
     *
     * @param narrowed see {@link Reconciler.Goal}
     * @param owned see {@link Reconciler}
     */
    void reconcile(ConsumerDraft draft, String memberId, boolean narrowed, Map<Uuid, Set<Integer>> owned) {
        ConsumerGroup group = draft.group();
        Seat<Membership, Uuid> seat = group.member(memberId);
        if (seat.holding().reconciledTo(group.targetEpoch()) && !narrowed) {
            return;
        }
        Set<Uuid> topics = new HashSet<>();
        for (String name : group.topicsOf(seat.profile())) {
            TopicImage topic = image.topics().get(name);
            if (topic != null) {
                topics.add(topic.id());
            }
        }
        Reconciler.Goal<Uuid> goal =
                new Reconciler.Goal<>(group.targetEpoch(), group.target(memberId), topics, narrowed);
        Holding<Uuid> next = new Reconciler<>(
                        goal, (topic, partition) -> group.heldByAnother(memberId, topic, partition), owned)
                .next(seat.holding());
        if (!next.equals(seat.holding())) {
            draft.hold(memberId, next);
        }
    }

    /** Takes members out, for good; the others get what they had. */
    void remove(ConsumerDraft draft, Set<String> memberIds) {
        memberIds.forEach(draft::remove);
        dropRegexes(draft);
        draft.raise(hash(draft.group()));
        if (draft.group().members().isEmpty()) {
            // nobody waits for a target
            draft.write(new TargetEpoch(
                    draft.group().groupId(), new TargetStamp(draft.group().epoch(), 0)));
        }
    }
}
