package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Finds source topics that a moved application would miss or find incomplete on this cluster. Used on the mirror's loop only. */
final class ForgottenTopics {
    private static final long RECHECK_MS = 60_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;

    private List<String> checked = List.of();
    private long recheckAtMs;
    private List<String> onBothClusters = List.of();

    ForgottenTopics(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
    }

    /** Asks the source for the names of this cluster's own topics, when those have changed. */
    void refresh() {
        List<String> own = mirror.cluster().topicNames().stream()
                .filter(name -> !name.startsWith("__") && isForgotten(name))
                .sorted()
                .toList();
        if (!own.equals(checked) || mirror.executor().elapsedMs() >= recheckAtMs) {
            checked = own;
            recheckAtMs = mirror.executor().elapsedMs() + RECHECK_MS;
            source.metadata(
                    own,
                    metadata -> onBothClusters = own.stream()
                            .filter(name -> metadata.topics().containsKey(name)
                                    && metadata.topics().get(name).errorCode() == 0)
                            .toList(),
                    unreachable -> recheckAtMs = 0);
        }
    }

    private boolean isForgotten(String name) {
        return mirror.cluster().topic(name).map(LocalTopic::mirror).isEmpty()
                && mirror.config().exclude().excludedBy(name) == null;
    }

    Optional<Notice> warning() {
        return onBothClusters.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.TOPICS_ON_BOTH_CLUSTERS.of(Texts.some(onBothClusters)));
    }

    /** Reports, by group, why Kafka Streams would restore an outdated state. The groups must have left the source. */
    void checkChangelogs(Collection<String> groups, Consumer<Map<String, String>> done) {
        source.allTopics(List.of(), metadata -> compare(groups, SourceCluster.userTopics(metadata), done), failure -> {
            if (source.isReachable()) {
                // The source has too many topics to list them.
                compare(groups, Set.copyOf(mirror.topicNames()), done);
            } else {
                Map<String, String> reasons = new HashMap<>();
                groups.forEach(group -> reasons.put(group, Texts.reason(failure)));
                done.accept(reasons);
            }
        });
    }

    private static boolean isChangelog(String topic, String group) {
        return topic.endsWith("-changelog") && topic.startsWith(group + "-");
    }

    private void compare(Collection<String> groups, Set<String> sourceTopics, Consumer<Map<String, String>> done) {
        List<String> changelogs = sourceTopics.stream()
                .filter(topic -> groups.stream().anyMatch(group -> isChangelog(topic, group)))
                .sorted()
                .toList();
        if (changelogs.isEmpty()) {
            done.accept(Map.of());
            return;
        }
        List<LocalTopic> mirrored = changelogs.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> mirror.name().equals(topic.mirror()) && topic.desired() != Desired.STOPPED)
                .toList();
        EndOffsets.read(
                source,
                SourceKey.of(mirrored),
                ends -> leaders.statuses(mirrored.stream().map(LocalTopic::name).toList(), statuses -> {
                    Map<String, String> problems = new HashMap<>();
                    changelogs.stream()
                            .filter(this::isForgotten)
                            .forEach(name -> problems.put(
                                    name, "is not mirrored; mirror and forward it, or add it to topics.exclude"));
                    mirrored.stream()
                            .filter(topic -> !hasCaughtUp(topic, ends, statuses))
                            .forEach(topic -> problems.put(topic.name(), "has not caught up"));
                    Map<String, String> reasons = new HashMap<>();
                    problems.forEach((topic, problem) -> groups.stream()
                            .filter(group -> isChangelog(topic, group))
                            .forEach(group -> reasons.put(group, "its changelog " + topic + " " + problem)));
                    done.accept(reasons);
                }));
    }

    private static boolean hasCaughtUp(LocalTopic topic, Map<SourceKey, EndOffsets.End> ends, StatusSnapshot statuses) {
        return statuses.of(topic.name()).stream().allMatch(part -> {
            EndOffsets.End end = ends.get(SourceKey.of(topic, part.id().partition()));
            return end != null
                    && end.error() == null
                    && part.log()
                            .filter(log -> log.highWatermark() >= end.offset())
                            .isPresent();
        });
    }
}
