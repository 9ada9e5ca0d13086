package io.kagami.broker.core.cluster;

import io.kagami.protocol.MirrorError;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/** The rules and limits that several {@link ClusterRecord records} share, or that a handler checks before it proposes one. */
public final class ClusterRules {
    /** Of one topic; keeps one record and what follows from it bounded. Kafka's controller has the same limit per request. */
    public static final int PARTITIONS_MAX = 10_000;

    /** Of one record; with topic ids that is some 120 kB. */
    public static final int RAISES_MAX = 5_000;

    private ClusterRules() {}

    /** Empty when the change may be made. */
    public static Optional<Refusal> check(ClusterState state, ClusterRecord record) {
        return Optional.ofNullable(record.check(state));
    }

    /** The rule of a topic's name alone: legal, new, and not equal to another's but for dots and underscores. */
    public static Optional<Refusal> checkNewName(ClusterImage state, String name) {
        return Optional.ofNullable(newName(state, name));
    }

    public static Optional<Refusal> checkNewMirror(ClusterImage state, String name) {
        return Optional.ofNullable(newMirror(state, name));
    }

    /** The rules of a new topic's name and partition count. */
    public static Optional<Refusal> checkNewTopic(ClusterImage state, String name, int partitions) {
        return checkNewName(state, name)
                .or(() -> Optional.ofNullable(epochs(Collections.nCopies(partitions, 0), partitions)));
    }

    static Refusal newName(ClusterImage state, String name) {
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

    static Refusal epochs(List<Integer> added, int total) {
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

    /** Why clients give it no partitions. */
    public static Refusal growthOfAMirrorTopic(TopicImage topic) {
        return Refusal.of(
                Errors.INVALID_REQUEST,
                "Topic '" + topic.name() + "' belongs to the mirror '" + topic.mirror()
                        + "' and follows the source's partition count: add partitions on the source, or stop mirroring it first.");
    }

    static Refusal newMirror(ClusterImage state, String name) {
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

    /** The log of a single node may date from before releases were recorded. Its handlers make this check, on an image that is always current. */
    static boolean stopping(ClusterState state, TopicImage topic) {
        return !state.brokers().singleNode() && topic.stopping();
    }

    static Refusal unknownTopic(Uuid id) {
        return Refusal.of(Errors.UNKNOWN_TOPIC_ID, "There is no topic with the id " + id + ".");
    }

    static Refusal unknownMirror(String name) {
        return Refusal.of(MirrorError.UNKNOWN_CLUSTER_MIRROR, "There is no mirror '" + name + "'.");
    }

    /** Why the topic cannot be deleted, grown or mirrored; null unless it is pushed. */
    static Refusal ofPushed(TopicImage topic) {
        return topic.pushed()
                ? Refusal.of(
                        Errors.INVALID_REQUEST,
                        StatusCode.TOPIC_PUSHED
                                .of(topic.push().mirror())
                                .with(Notice.SUBJECTS, topic.name())
                                .text())
                : null;
    }

    static Refusal checkTerm(ClusterState state, String mirror, int term) {
        return state.mirrors().containsKey(mirror) && state.coordinatorTerm(mirror) == term
                ? null
                : Refusal.of(Errors.NOT_COORDINATOR, "the mirror has a new coordinator");
    }
}
