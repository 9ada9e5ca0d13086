package io.kagami.broker.core.cluster;

import io.kagami.broker.core.cluster.ClusterRecord.AclsChanged;
import io.kagami.broker.core.cluster.ClusterRecord.BrokerConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.ClusterIdSet;
import io.kagami.broker.core.cluster.ClusterRecord.DesiredSet;
import io.kagami.broker.core.cluster.ClusterRecord.GroupConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochRaised;
import io.kagami.broker.core.cluster.ClusterRecord.LeaderEpochsRaised;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorCreated;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorReplacement;
import io.kagami.broker.core.cluster.ClusterRecord.MirrorsApplied;
import io.kagami.broker.core.cluster.ClusterRecord.OperationStored;
import io.kagami.broker.core.cluster.ClusterRecord.ProducerIdsAllocated;
import io.kagami.broker.core.cluster.ClusterRecord.ProducerIdsRaised;
import io.kagami.broker.core.cluster.ClusterRecord.RestoresFinished;
import io.kagami.broker.core.cluster.ClusterRecord.SourceIdsLearned;
import io.kagami.broker.core.cluster.ClusterRecord.SourcePinned;
import io.kagami.broker.core.cluster.ClusterRecord.SubscriptionChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicAdopted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicConfigChanged;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterRecord.TopicDeleted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicGrown;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorOperation;
import io.kagami.protocol.acl.AclOwners;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/**
 * May this change be made to this state? Asked before a proposal, to answer at once, and again when it is applied, because proposals
 * race; the second answer counts. Pure: equal state and record give an equal answer on every broker.
 */
public final class ClusterRules {
    /** Of one topic; keeps one record and what follows from it bounded. Kafka's controller has the same limit per request. */
    public static final int PARTITIONS_MAX = 10_000;

    /** Of one record; with topic ids that is some 120 kB. */
    public static final int RAISES_MAX = 5_000;

    /** Above any block a broker asks for, far below what could exhaust the 63 bits. */
    private static final int PRODUCER_IDS_MAX = 1_000_000;

    private ClusterRules() {}

    /** Empty when the change may be made. */
    public static Optional<Refusal> check(ClusterState state, ClusterRecord record) {
        return Optional.ofNullable(refusal(state, record));
    }

    /** The rule of a topic's name alone: legal, new, and not equal to another's but for dots and underscores. */
    public static Optional<Refusal> checkNewName(ClusterImage state, String name) {
        return Optional.ofNullable(newName(state, name));
    }

    public static Optional<Refusal> checkNewMirror(ClusterImage state, String name) {
        return Optional.ofNullable(newMirror(state, name));
    }

    public static Optional<Refusal> checkApplied(ClusterImage state, MirrorsApplied record) {
        if (!state.brokers().tracksDamage()) {
            return Optional.of(Refusal.of(
                    Errors.UNSUPPORTED_VERSION,
                    "Applying a file needs the same release on every node; finish the upgrade first."));
        }
        return record.mirrors().stream()
                .filter(each -> !Objects.equals(
                        each.expected(),
                        MirrorReplacement.digest(state.mirrors().get(each.name()))))
                .findFirst()
                .map(each -> Refusal.of(
                        Errors.INVALID_UPDATE_VERSION,
                        "Another request has just changed mirror '" + each.name()
                                + "', so nothing was applied. Apply the file again."));
    }

    /** The rules of a new topic's name and partition count. */
    public static Optional<Refusal> checkNewTopic(ClusterImage state, String name, int partitions) {
        return checkNewName(state, name)
                .or(() -> Optional.ofNullable(epochs(Collections.nCopies(partitions, 0), partitions)));
    }

    private static Refusal refusal(ClusterState state, ClusterRecord record) {
        if (record instanceof ClusterIdSet r) {
            return clusterId(state, r);
        } else if (record instanceof ReplicationChange r) {
            return ReplicationRules.check(state, r).orElse(null);
        } else if (record instanceof ForwardingSet r) {
            return r.check(state);
        } else if (record instanceof PushRecord r) {
            return PushRules.check(state, r);
        } else if (record instanceof TopicCreated r) {
            return orBadReplicas(topicCreated(state, r), state, r.replicas());
        } else if (record instanceof TopicDeleted r) {
            return topicDeleted(state, r);
        } else if (record instanceof TopicGrown r) {
            return orBadReplicas(topicGrown(state, r), state, r.replicas());
        } else if (record instanceof TopicConfigChanged r) {
            return state.topic(r.id()).isPresent() ? null : unknownTopic(r.id());
        } else if (record instanceof LeaderEpochRaised r) {
            return leaderEpochRaised(state, r);
        } else if (record instanceof MirrorCreated r) {
            return ReplicationRules.checkMirrorsPossible(state).orElseGet(() -> newMirror(state, r.name()));
        } else if (record instanceof MirrorsApplied r) {
            return checkApplied(state, r).orElse(null);
        } else if (record instanceof MirrorConfigChanged r) {
            return state.mirrors().containsKey(r.mirror()) ? null : unknownMirror(r.mirror());
        } else if (record instanceof AclsChanged r && AclOwners.isSystem(r.owner())) {
            return state.brokers().tracksDamage()
                    ? null
                    : Refusal.of(
                            Errors.UNSUPPORTED_VERSION,
                            "This needs the same release on every node; finish the upgrade first.");
        } else if (record instanceof AclsChanged r) {
            return r.owner().equals(AclTable.MANUAL) || state.mirrors().containsKey(r.owner())
                    ? null
                    : unknownMirror(r.owner());
        } else if (record instanceof BrokerConfigChanged
                || record instanceof ClusterRecord.SecurityChange
                || record instanceof RestoresFinished
                || record instanceof GroupConfigChanged
                || record instanceof SubscriptionChanged) {
            return null;
        } else if (record instanceof SourcePinned r) {
            return sourcePinned(state, r);
        } else if (record instanceof SourceIdsLearned r) {
            return state.mirrors().containsKey(r.mirror()) ? null : unknownMirror(r.mirror());
        } else if (record instanceof MirrorDeleted r) {
            return mirrorDeleted(state, r);
        } else if (record instanceof TopicAdopted r) {
            return topicAdopted(state, r);
        } else if (record instanceof DesiredSet r) {
            return desiredSet(state, r);
        } else if (record instanceof OperationStored r) {
            return state.mirrors().containsKey(r.mirror()) ? OperationTable.check(state, r) : unknownMirror(r.mirror());
        } else if (record instanceof LeaderEpochsRaised r) {
            return leaderEpochsRaised(r);
        } else if (record instanceof ProducerIdsAllocated r) {
            return r.count() >= 1 && r.count() <= PRODUCER_IDS_MAX
                    ? null
                    : Refusal.of(
                            Errors.INVALID_REQUEST,
                            "a block holds 1 to " + PRODUCER_IDS_MAX + " producer ids, not " + r.count());
        } else if (record instanceof ProducerIdsRaised r) {
            return r.nextProducerId() >= 0
                    ? null
                    : Refusal.of(Errors.INVALID_REQUEST, "a producer id must not be negative: " + r.nextProducerId());
        }
        throw new AssertionError(record);
    }

    private static Refusal orBadReplicas(Refusal refusal, ClusterState state, List<List<Integer>> replicas) {
        return refusal != null
                ? refusal
                : replicas.stream()
                        .flatMap(ids -> ReplicationRules.checkReplicas(state, ids).stream())
                        .findFirst()
                        .orElse(null);
    }

    private static Refusal clusterId(ClusterState state, ClusterIdSet record) {
        String known = state.clusterId();
        return known == null || known.equals(record.clusterId())
                ? null
                : Refusal.of(
                        Errors.INCONSISTENT_CLUSTER_ID,
                        "This metadata belongs to the cluster " + known + ", not to " + record.clusterId() + ".");
    }

    private static Refusal newName(ClusterImage state, String name) {
        try {
            Topic.validate(name);
        } catch (InvalidTopicException e) {
            return Refusal.of(Errors.INVALID_TOPIC_EXCEPTION, e.getMessage());
        }
        if (state.topics().containsKey(name)) {
            return Refusal.of(Errors.TOPIC_ALREADY_EXISTS, "Topic '" + name + "' already exists.");
        }
        // a client's topic of such a name must not keep the broker from making its own
        return state.topicLike(name)
                .filter(similar -> !OwnTopics.contains(name))
                .map(similar -> Refusal.of(
                        Errors.INVALID_TOPIC_EXCEPTION,
                        "Topic '" + name + "' collides with existing topic: " + similar))
                .orElse(null);
    }

    private static Refusal topicCreated(ClusterState state, TopicCreated record) {
        Refusal name = newName(state, record.name());
        if (name != null) {
            return name;
        }
        Refusal partitions = epochs(record.leaderEpochs(), record.leaderEpochs().size());
        if (partitions != null) {
            return partitions;
        }
        if (record.mirror() != null && !state.mirrors().containsKey(record.mirror())) {
            return unknownMirror(record.mirror());
        }
        if (record.id().equals(Uuid.ZERO_UUID) || state.topic(record.id()).isPresent()) {
            String holder = state.topic(record.id()).map(TopicImage::name).orElse("no topic, it is reserved");
            return Refusal.of(
                    Errors.INCONSISTENT_TOPIC_ID,
                    "Topic '" + record.name() + "' cannot have the id " + record.id() + ": it belongs to " + holder
                            + ".");
        }
        return null;
    }

    private static Refusal epochs(List<Integer> added, int total) {
        if (added.isEmpty()) {
            return Refusal.of(Errors.INVALID_PARTITIONS, "Number of partitions must be larger than 0.");
        }
        if (total > PARTITIONS_MAX) {
            return Refusal.of(
                    Errors.POLICY_VIOLATION,
                    "A topic has at most " + PARTITIONS_MAX + " partitions here, not " + total + ".");
        }
        for (int epoch : added) {
            if (epoch < 0) {
                return Refusal.of(Errors.INVALID_REQUEST, "A leader epoch must not be negative: " + epoch + ".");
            }
        }
        return null;
    }

    private static Refusal topicDeleted(ClusterState state, TopicDeleted record) {
        TopicImage topic = state.topic(record.id()).orElse(null);
        if (topic == null) {
            return unknownTopic(record.id());
        }
        return topic.mirrored() || stopping(state, topic)
                ? Refusal.of(
                        Errors.INVALID_REQUEST,
                        "Topic '" + topic.name() + "' belongs to the mirror '" + topic.mirror()
                                + "': stop mirroring it before you delete it.")
                : PushRules.ofPushed(topic);
    }

    private static Refusal topicGrown(ClusterState state, TopicGrown record) {
        TopicImage topic = state.topic(record.id()).orElse(null);
        if (topic == null) {
            return unknownTopic(record.id());
        }
        if ((topic.mirrored() || stopping(state, topic)) && !record.byMirror()) {
            return growthOfAMirrorTopic(topic);
        }
        if (topic.pushed()) {
            return PushRules.ofPushed(topic);
        }
        if (record.firstPartition() != topic.partitions()) {
            return Refusal.of(
                    Errors.INVALID_REQUEST,
                    "Topic '" + topic.name() + "' has " + topic.partitions() + " partitions, not "
                            + record.firstPartition() + " as the request assumed.");
        }
        return epochs(
                record.addedLeaderEpochs(),
                topic.partitions() + record.addedLeaderEpochs().size());
    }

    /** Why clients give it no partitions. */
    public static Refusal growthOfAMirrorTopic(TopicImage topic) {
        return Refusal.of(
                Errors.INVALID_REQUEST,
                "Topic '" + topic.name() + "' belongs to the mirror '" + topic.mirror()
                        + "' and follows the source's partition count: add partitions on the source, or stop mirroring it first.");
    }

    private static Refusal leaderEpochRaised(ClusterState state, LeaderEpochRaised record) {
        TopicImage topic = state.topic(record.id()).orElse(null);
        if (topic == null) {
            return unknownTopic(record.id());
        }
        if (record.partition() < 0 || record.partition() >= topic.partitions()) {
            return Refusal.of(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    "Topic '" + topic.name() + "' has no partition " + record.partition() + ".");
        }
        return record.epoch() >= 0
                ? null
                : Refusal.of(Errors.INVALID_REQUEST, "A leader epoch must not be negative: " + record.epoch() + ".");
    }

    private static Refusal newMirror(ClusterImage state, String name) {
        try {
            Topic.validate(name);
        } catch (InvalidTopicException e) {
            return Refusal.of(
                    MirrorError.INVALID_CLUSTER_MIRROR_NAME,
                    "Mirror names follow the rules of topic names. " + e.getMessage());
        }
        return state.mirrors().containsKey(name)
                ? Refusal.of(MirrorError.CLUSTER_MIRROR_ALREADY_EXISTS, "Mirror '" + name + "' already exists.")
                : null;
    }

    private static Refusal sourcePinned(ClusterState state, SourcePinned record) {
        var mirror = state.mirrors().get(record.mirror());
        if (mirror == null) {
            return unknownMirror(record.mirror());
        }
        if (record.sourceClusterId() == null || record.sourceClusterId().isEmpty()) {
            return Refusal.of(
                    Errors.INVALID_REQUEST, "The source of mirror '" + record.mirror() + "' returned no cluster id.");
        }
        String pinned = mirror.sourceClusterId();
        return pinned == null || pinned.equals(record.sourceClusterId())
                ? null
                : Refusal.of(
                        Errors.INCONSISTENT_CLUSTER_ID,
                        "Mirror '" + record.mirror() + "' is pinned to the source cluster " + pinned
                                + "; its source is now " + record.sourceClusterId() + ".");
    }

    private static Refusal mirrorDeleted(ClusterState state, MirrorDeleted record) {
        if (!state.mirrors().containsKey(record.name())) {
            return unknownMirror(record.name());
        }
        Optional<TopicImage> pushed = state.topics().values().stream()
                .filter(topic -> topic.pushedBy(record.name()))
                .min(Comparator.comparing(TopicImage::name));
        if (pushed.isPresent()) {
            return Refusal.of(
                    MirrorError.CLUSTER_MIRROR_NOT_EMPTY,
                    PushRules.ofPushed(pushed.get()).message());
        }
        // A recreate has no active push yet while it deletes the target's topic.
        if (state.brokers().hasFormat8()
                && state.operations().of(record.name()).stream()
                        .anyMatch(each -> !each.hasEnded() && each.status().kind() == MirrorOperation.Kind.PUSH)) {
            return Refusal.of(
                    MirrorError.CLUSTER_MIRROR_NOT_EMPTY,
                    "Mirror '" + record.name() + "' is starting a push. Wait for it with kagami mirrors wait.");
        }
        List<String> active = state.topicsOf(record.name()).values().stream()
                .filter(topic -> topic.mirrored() || stopping(state, topic))
                .map(TopicImage::name)
                .sorted()
                .toList();
        return active.isEmpty()
                ? null
                : Refusal.of(
                        MirrorError.CLUSTER_MIRROR_NOT_EMPTY,
                        "Mirror '" + record.name() + "' has " + active.size() + " topics that are not stopped, '"
                                + active.get(0) + "' among them: stop them first.");
    }

    private static Refusal topicAdopted(ClusterState state, TopicAdopted record) {
        TopicImage topic = state.topic(record.id()).orElse(null);
        if (topic == null) {
            return unknownTopic(record.id());
        }
        if (!state.mirrors().containsKey(record.mirror())) {
            return unknownMirror(record.mirror());
        }
        if (stopping(state, topic)) {
            return Refusal.of(
                    MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                    "Topic '" + topic.name() + "' is still being stopped. Retry when all its partitions are STOPPED.");
        }
        if (topic.pushed()) {
            return PushRules.ofPushed(topic);
        }
        boolean here = record.mirror().equals(topic.mirror());
        if (!here && topic.mirrored()) {
            return Refusal.of(
                    MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR,
                    "Topic '" + topic.name() + "' belongs to the active mirror '" + topic.mirror() + "'.");
        }
        Uuid source = record.sourceTopicId();
        boolean hadNone = here && topic.sourceTopicId().equals(Uuid.ZERO_UUID);
        boolean same = source.equals(Uuid.ZERO_UUID)
                ? hadNone
                : source.equals(topic.id()) || (here && source.equals(topic.sourceTopicId())) || hadNone;
        return same
                ? null
                : Refusal.of(
                        Errors.INCONSISTENT_TOPIC_ID,
                        "Topic '" + topic.name() + "' has the id " + topic.id() + " on the destination and "
                                + (source.equals(Uuid.ZERO_UUID) ? "none" : source)
                                + " on the source, so they may be different topics.");
    }

    private static Refusal desiredSet(ClusterState state, DesiredSet record) {
        if (!state.mirrors().containsKey(record.mirror())) {
            return unknownMirror(record.mirror());
        }
        for (String name : record.topics()) {
            TopicImage topic = state.topics().get(name);
            if (topic == null || !record.mirror().equals(topic.mirror())) {
                return Refusal.of(
                        MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR,
                        "Topic '" + name + "' does not belong to the mirror '" + record.mirror() + "'.");
            }
            if (record.permits().contains(Permit.DRAIN)
                    && topic.mirrored()
                    && topic.forwarding().stage() == Forwarding.Stage.OPEN) {
                return Refusal.of(
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                        "Topic '" + name + "' has begun to forward writes during the drain. Repeat the drain.");
            }
            if (record.desired() == Desired.PAUSED
                    && topic.forwarded()
                    && state.brokers().hasFormat8()) {
                return Refusal.of(
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                        "Topic '" + name + "' has begun to forward writes, so it cannot be paused.");
            }
            if (topic.desired() == Desired.STOPPED && record.desired() != Desired.STOPPED) {
                return Refusal.of(
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                        "Topic '" + name + "' is stopped in the mirror '" + record.mirror() + "': start it again.");
            }
        }
        return null;
    }

    private static Refusal leaderEpochsRaised(LeaderEpochsRaised record) {
        if (record.raises().size() > RAISES_MAX) {
            return Refusal.of(
                    Errors.INVALID_REQUEST,
                    "At most " + RAISES_MAX + " leader epochs can be bumped in one request, not "
                            + record.raises().size() + ".");
        }
        for (LeaderEpochRaised each : record.raises()) {
            if (each.epoch() < 0 || each.partition() < 0) {
                return Refusal.of(
                        Errors.INVALID_REQUEST,
                        "Leader epoch and partition must not be negative: epoch " + each.epoch() + " of partition "
                                + each.partition() + ".");
            }
        }
        return null;
    }

    /** The log of a single node may date from before releases were recorded. Its handlers make this check, on an image that is always current. */
    private static boolean stopping(ClusterState state, TopicImage topic) {
        return !state.brokers().singleNode() && topic.stopping();
    }

    private static Refusal unknownTopic(Uuid id) {
        return Refusal.of(Errors.UNKNOWN_TOPIC_ID, "There is no topic with the id " + id + ".");
    }

    private static Refusal unknownMirror(String name) {
        return Refusal.of(MirrorError.UNKNOWN_CLUSTER_MIRROR, "There is no mirror '" + name + "'.");
    }
}
