package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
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

    /** Why a client cannot delete the topic or add partitions to it. */
    public static Optional<Refusal> checkDeleteOrGrow(TopicImage topic) {
        return checkDeleteOrGrow(topic, topic.role());
    }

    static Optional<Refusal> checkDeleteOrGrow(TopicImage topic, TopicRole role) {
        return refusal(topic, role, Command.DELETE_OR_GROW, topic.mirror())
                .map(cause -> Refusal.of(Errors.INVALID_REQUEST, cause.text()));
    }

    /** Why the mirror cannot be deleted. */
    public static Optional<Refusal> checkEmpty(ClusterImage image, String mirror) {
        return checkEmpty(image, mirror, TopicImage::role);
    }

    static Optional<Refusal> checkEmpty(ClusterImage image, String mirror, Function<TopicImage, TopicRole> roles) {
        return image.topics().values().stream()
                .filter(topic -> RoleRules.decide(roles.apply(topic), Command.DELETE_MIRROR, mirror)
                        .isRefused())
                .min(Comparator.comparing(TopicImage::name))
                .flatMap(topic -> refusal(topic, roles.apply(topic), Command.DELETE_MIRROR, mirror))
                .map(cause -> Refusal.of(MirrorError.CLUSTER_MIRROR_NOT_EMPTY, cause.text()));
    }

    /** Why the mirror cannot start to copy into this existing topic. */
    public static Optional<Refusal> checkStart(TopicImage topic, String mirror) {
        return checkStart(topic, topic.role(), mirror);
    }

    static Optional<Refusal> checkStart(TopicImage topic, TopicRole role, String mirror) {
        if (role.isMirroredBy(mirror)) {
            return Optional.of(Refusal.of(
                    MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                    about(topic, StatusCode.SUPERSEDED.of()).text()));
        }
        return refusal(topic, role, Command.START, mirror)
                .map(cause -> cause.is(StatusCode.TOPIC_PUSHED)
                        ? Refusal.of(Errors.INVALID_REQUEST, cause.text())
                        : Refusal.of(
                                cause.is(StatusCode.TOPIC_IN_OTHER_MIRROR)
                                        ? MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR
                                        : MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                                cause.text()));
    }

    /** The cause for which {@link RoleRules} refuses the command. */
    static Optional<Notice> refusal(TopicImage topic, TopicRole role, Command command, String mirror) {
        Verdict verdict = RoleRules.decide(role, command, Objects.requireNonNullElse(mirror, ""));
        return verdict.isRefused() ? Optional.of(about(topic, verdict.cause())) : Optional.empty();
    }

    private static Notice about(TopicImage topic, Notice cause) {
        return cause.with(Notice.SUBJECTS, "Topic '" + topic.name() + "'");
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

    /** The log of a single node may date from before releases were recorded, so it replays as if every stop had finished. Its handlers check the real role. */
    static TopicRole replayedRole(ClusterState state, TopicImage topic) {
        return state.brokers().singleNode() && topic.stopping() && !topic.role().isPushed()
                ? new TopicRole.Writable(topic.role().lastStop(), null)
                : topic.role();
    }

    static Refusal unknownTopic(Uuid id) {
        return Refusal.of(Errors.UNKNOWN_TOPIC_ID, "There is no topic with the id " + id + ".");
    }

    static Refusal unknownMirror(String name) {
        return Refusal.of(MirrorError.UNKNOWN_CLUSTER_MIRROR, "There is no mirror '" + name + "'.");
    }

    static Refusal checkTerm(ClusterState state, String mirror, int term) {
        return state.mirrors().containsKey(mirror) && state.coordinatorTerm(mirror) == term
                ? null
                : Refusal.of(Errors.NOT_COORDINATOR, "the mirror has a new coordinator");
    }
}
