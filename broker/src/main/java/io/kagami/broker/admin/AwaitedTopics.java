package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.protocol.status.KeptItem;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The topic names that must not be created automatically. One that a running mirror would discover, or is replacing after a recreation on the source, would block the mirror topic.
 * While writes are forwarded, any name may be a source topic of a moved application, whose records would be split between the clusters. Thread-safe.
 */
final class AwaitedTopics {
    /** The compiled filters of the image with this index. */
    private record Filters(long index, boolean forwarding, List<TopicSelector> selectors, Set<String> replaced) {}

    private volatile Filters filters = new Filters(Long.MIN_VALUE, false, List.of(), Set.of());

    boolean contains(ClusterImage image, String name) {
        return filters(image).forwarding() || filters(image).replaced().contains(name) || isDiscoverable(image, name);
    }

    /** Whether a running mirror would copy a source topic with this name. */
    boolean isDiscoverable(ClusterImage image, String name) {
        return filters(image).selectors().stream().anyMatch(selector -> selector.matches(name));
    }

    private Filters filters(ClusterImage image) {
        Filters current = filters;
        if (current.index() != image.index()) {
            current = new Filters(
                    image.index(),
                    image.topics().values().stream()
                            .anyMatch(topic -> topic.role().isForwarded()),
                    image.mirrors().values().stream()
                            .filter(mirror -> isRunning(image, mirror))
                            .map(mirror -> MirrorConfig.stored(mirror.configs()).discovery())
                            .filter(Objects::nonNull)
                            .toList(),
                    image.topicIndex().keptRanges().stream()
                            .filter(range -> range.cause() == KeptItem.Cause.RECREATED)
                            .map(range -> range.origin().topic())
                            .collect(Collectors.toSet()));
            filters = current;
        }
        return current;
    }

    /** A mirror runs until it has topics and all of them are stopped. */
    private static boolean isRunning(ClusterImage image, MirrorSpec mirror) {
        Collection<TopicImage> topics = image.topicsOf(mirror.name()).values();
        return topics.isEmpty() || topics.stream().anyMatch(TopicImage::mirrored);
    }
}
