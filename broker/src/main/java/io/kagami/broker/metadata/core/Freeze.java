package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.status.FrozenMark;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A cluster that was recovered from a bucket is frozen until it takes over: it keeps the state of its point, and only a new push reaches a source.
 * Clients can delete its {@link FrozenMark}, but not set it.
 */
public final class Freeze {
    private Freeze() {}

    /** The time of the point, or empty unless the cluster is frozen. */
    public static Optional<Instant> pointOf(ClusterImage image) {
        return Optional.ofNullable(image.brokerConfigs().get(ClusterImage.ALL_BROKERS))
                .flatMap(configs -> FrozenMark.pointOf(configs.get(FrozenMark.KEY)));
    }

    public static boolean isFrozen(ClusterImage image) {
        return pointOf(image).isPresent();
    }

    /** Adds the mark to the {@link ClusterImage#brokerConfigs} of a point. */
    public static Map<String, Map<String, String>> mark(Map<String, Map<String, String>> brokerConfigs, long pointMs) {
        Map<String, String> clusterWide = new HashMap<>(brokerConfigs.getOrDefault(ClusterImage.ALL_BROKERS, Map.of()));
        clusterWide.put(FrozenMark.KEY, Long.toString(pointMs));
        Map<String, Map<String, String>> marked = new HashMap<>(brokerConfigs);
        marked.put(ClusterImage.ALL_BROKERS, Map.copyOf(clusterWide));
        return marked;
    }

    /** Ends the push and the forwarding of a point's topic, because the original cluster has continued them since. */
    public static TopicImage withoutWritesToSource(TopicImage topic) {
        Forwarding forwarding = topic.forwarding();
        TopicImage unforwarded =
                topic.withForwarding(new Forwarding(Forwarding.Stage.OFF, forwarding.namespace(), forwarding.index()));
        Push push = topic.push();
        return push == null
                ? unforwarded
                : unforwarded.withPush(new Push(
                        push.mirror(),
                        push.id(),
                        push.index(),
                        Push.Stage.OFF,
                        false,
                        push.target(),
                        push.partitions(),
                        push.memory().withRecreation(null)));
    }
}
