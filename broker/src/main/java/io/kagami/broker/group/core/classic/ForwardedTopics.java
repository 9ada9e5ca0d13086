package io.kagami.broker.group.core.classic;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.config.MirrorConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The topics that a synced group may consume only after their mirror has admitted it.
 *
 * @param mirrors the mirror of each topic
 * @param synced the groups that each of those mirrors syncs
 */
public record ForwardedTopics(Map<String, String> mirrors, Map<String, Predicate<String>> synced) {
    public static final ForwardedTopics NONE = new ForwardedTopics(Map.of(), Map.of());

    public static ForwardedTopics of(ClusterImage image) {
        Map<String, String> mirrors = new HashMap<>();
        Map<String, Predicate<String>> synced = new HashMap<>();
        for (TopicImage topic : image.topics().values()) {
            if (includes(topic) && image.mirrors().containsKey(topic.mirror())) {
                mirrors.put(topic.name(), topic.mirror());
                synced.computeIfAbsent(
                        topic.mirror(),
                        name -> MirrorConfig.stored(image.mirrors().get(name).configs())
                                .syncs()
                                .groups()::mayMatch);
            }
        }
        return mirrors.isEmpty() ? NONE : new ForwardedTopics(mirrors, synced);
    }

    public static boolean mayDiffer(ClusterImage before, ClusterImage after) {
        return before.mirrors() != after.mirrors()
                || TopicChange.between(before, after).stream()
                        .anyMatch(change -> includes(change.before()) != includes(change.after()));
    }

    /** A stop clamps the offsets before it makes a partition writable, so groups wait until it has finished. */
    private static boolean includes(TopicImage topic) {
        return topic != null && topic.role().isOrWasForwarded() && topic.role().isWrittenByMirror();
    }

    /** The mirrors that must admit the group. */
    Set<String> mirrorsOf(Subscribers group) {
        return mirrors.isEmpty()
                ? Set.of()
                : mirrorsOf(group.groupId(), group.isOpaque() ? mirrors.keySet() : group.topics());
    }

    Set<String> mirrorsOf(String groupId, Set<String> topics) {
        return topics.stream()
                .map(mirrors::get)
                .filter(Objects::nonNull)
                .distinct()
                .filter(mirror -> synced.get(mirror).test(groupId))
                .collect(Collectors.toSet());
    }
}
