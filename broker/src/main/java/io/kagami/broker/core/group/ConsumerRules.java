package io.kagami.broker.core.group;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.kagami.broker.core.cluster.AclTable;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.StoredGroupConfigs;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.ConsumerGroupRecord.Holding;
import io.kagami.broker.core.group.ConsumerGroupRecord.Matches;
import io.kagami.broker.core.group.ConsumerGroupRecord.Membership;
import io.kagami.broker.core.group.ConsumerGroupRecord.Profile;
import io.kagami.broker.core.group.ConsumerGroupRecord.Regex;
import io.kagami.broker.core.group.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.core.group.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.core.group.ReconciledGroup.Seat;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.broker.core.group.assign.Assignor.Subscriber;
import io.kagami.log.core.Pause;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.RegexShape;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The three steps of a consumer group, whoever asks for them: what a member wants raises the group's epoch, a new epoch leads to a new
 * target, and each member is led to its target. All of it happens in a {@link ConsumerDraft}.
 */
final class ConsumerRules {
    /** The parser's message quotes the expression. */
    private static final int ERROR_CHARACTERS_MAX = 2_000;

    /** Between two looks through all topics for the regular expressions of one group. */
    private static final long REGEX_INTERVAL_MS = 2_000;

    /** A member learns of a change of its admission only through a heartbeat. */
    static final int FORWARDED_HEARTBEAT_MS = 1_000;

    private static final long HASH_START = 0xcbf29ce484222325L;
    private static final long HASH_PRIME = 0x100000001b3L;

    /** When a group was last compared with the cluster's topics, and with which. */
    private record Look(Map<String, TopicImage> topics, AclTable acls, long atMs) {}

    private final Map<String, Look> looks = new HashMap<>();
    private final Admissions admissions;
    private ConsumerLimits limits;
    private ClusterImage image;

    ConsumerRules(ConsumerLimits limits, ClusterImage image, Admissions admissions) {
        this.admissions = admissions;
        this.limits = limits;
        this.image = image;
    }

    ConsumerLimits limits() {
        return limits;
    }

    void limits(ConsumerLimits newer) {
        limits = newer;
    }

    ClusterImage image() {
        return image;
    }

    /** Whether a mirror would sync a group with this ID. */
    boolean isSynced(String groupId) {
        return image.mirrors().values().stream()
                .anyMatch(mirror ->
                        MirrorConfig.read(mirror.configs()).syncs().groups().matches(groupId));
    }

    /** What the group has set for itself. */
    Map<String, String> ownSettings(String groupId) {
        return StoredGroupConfigs.of(image, groupId).overrides();
    }

    void image(ClusterImage newer) {
        image = newer;
    }

    /** The group is gone, or what followed from the last look could not be written. */
    void forget(String groupId) {
        looks.remove(groupId);
    }

    /**
     * Takes over what a member says of itself, and raises the epoch when that, or the topics, ask for another assignment.
     *
     * @return whether the member reads other topics than before
     */
    boolean update(
            ConsumerDraft draft,
            String memberId,
            Membership next,
            Optional<Predicate<String>> visibleTopics,
            long nowMs) {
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
        if (otherRegex && next.hasRegex()) {
            compiled(next.regex());
        }
        if (before == null || !before.profile().equals(next)) {
            draft.write(new Profile(draft.group().groupId(), memberId, next));
        }
        boolean compare = compareNow(draft.group(), nowMs);
        // A classic member brings no topic rights, so regular expressions wait for the next heartbeat of another
        // member.
        boolean otherMatches =
                resolve(draft, compare && visibleTopics.isPresent(), visibleTopics.orElse(topic -> false), nowMs);
        if (compare && visibleTopics.isEmpty() && !draft.group().wantedRegexes().isEmpty()) {
            forget(draft.group().groupId());
        }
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

    /** Whether the cluster's topics have changed since the last look that a member of this group caused. */
    private boolean compareNow(ConsumerGroup group, long nowMs) {
        Look last = looks.get(group.groupId());
        if (last != null) {
            boolean early = !group.wantedRegexes().isEmpty()
                    && !Pause.of(last.atMs(), REGEX_INTERVAL_MS).isOver(nowMs);
            if (early
                    || (last.topics() == image.topics()
                            && last.acls().equals(image.security().acls()))) {
                return false;
            }
        }
        looks.put(group.groupId(), new Look(image.topics(), image.security().acls(), nowMs));
        return true;
    }

    private String defaultAssignor() {
        return limits.assignors().get(0).kafkaName();
    }

    private static Pattern compiled(String regex) {
        try {
            return RegexShape.compile(regex, 0);
        } catch (PatternSyntaxException e) {
            throw new GroupRefusal(
                    Errors.INVALID_REGULAR_EXPRESSION,
                    "The regular expression is not valid: " + Printable.shorten(e.getMessage(), ERROR_CHARACTERS_MAX));
        }
    }

    /** Looks for the topics of the regular expressions where that may bring something new; whether it did. */
    private boolean resolve(ConsumerDraft draft, boolean compare, Predicate<String> visibleTopics, long nowMs) {
        String groupId = draft.group().groupId();
        Set<String> wanted = draft.group().wantedRegexes();
        dropRegexes(draft, wanted);
        boolean other = false;
        for (String regex : wanted) {
            Matches known = draft.group().regexes().get(regex);
            if (known != null && !compare) {
                continue;
            }
            Pattern pattern = compiled(regex);
            NavigableSet<String> topics = new TreeSet<>();
            image.topics().keySet().stream()
                    .filter(pattern::matches)
                    .filter(visibleTopics)
                    .forEach(topics::add);
            if (known == null || !known.topics().equals(topics)) {
                draft.write(new Regex(groupId, regex, new Matches(topics, image.index(), nowMs)));
                other |= known != null || !topics.isEmpty();
            }
        }
        return other;
    }

    private static void dropRegexes(ConsumerDraft draft, Set<String> wanted) {
        for (String regex : List.copyOf(draft.group().regexes().keySet())) {
            if (!wanted.contains(regex)) {
                draft.write(new Regex(draft.group().groupId(), regex, null));
            }
        }
    }

    int heartbeatMs(ConsumerGroup group) {
        return heartbeatMs(group, limits.heartbeatMs(ownSettings(group.groupId())));
    }

    int heartbeatMs(Subscribers group, int configured) {
        return group.isRunning() && admissions.admittedBy(group.groupId()).isEmpty()
                ? configured
                : Math.min(configured, FORWARDED_HEARTBEAT_MS);
    }

    /** Whether the group has not yet followed a change of its admission. */
    boolean admissionChanged(ConsumerGroup group) {
        return group.isRunning() == admissions.mustWait(group);
    }

    long hash(ReconciledGroup<?, ?> group) {
        return admissions.mustWait(group) ? ReconciledGroup.WITHHELD : hash(group.topics());
    }

    /** FNV-1a over names, ids and partition counts; 0 when none of the topics exists. */
    long hash(NavigableSet<String> topics) {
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
        for (Seat<Membership, Uuid> seat : group.members()) {
            Set<Uuid> topics = new HashSet<>();
            for (String name : group.topicsOf(seat.profile())) {
                TopicImage topic = image.topics().get(name);
                if (topic != null && group.isRunning()) {
                    topics.add(topic.id());
                    partitions.put(topic.id(), topic.partitions());
                }
            }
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
        dropRegexes(draft, draft.group().wantedRegexes());
        draft.raise(hash(draft.group()));
        if (draft.group().members().isEmpty()) {
            // nobody waits for a target
            draft.write(new TargetEpoch(
                    draft.group().groupId(), new TargetStamp(draft.group().epoch(), 0)));
        }
    }
}
