package io.kagami.mirror.sync.moves;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds source topics that a moved application would miss on this cluster. Used on the mirror's loop only. */
final class ForgottenTopics {
    private static final long RECHECK_MS = 60_000;
    private static final long RETRY_MS = 5_000;

    private static final class Reader {
        private Arrival arrival;
        private Set<String> committedOnSource = Set.of();
        private long recheckAtMs;
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final TargetGroups onSource;
    private final Map<String, Reader> readers = new TreeMap<>();

    private boolean metadataChanged = true;
    private List<String> checked = List.of();
    private long recheckAtMs;
    private List<String> onBothClusters = List.of();

    ForgottenTopics(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.onSource = new TargetGroups(new TargetClient(mirror.flow(), source));
    }

    /** Whether no mirror has ever copied the topic, and the operator has not excluded it. */
    static boolean isForgotten(MirrorContext mirror, String topic) {
        return !mirror.cluster().wasCopied(topic) && mirror.config().exclude().excludedBy(topic) == null;
    }

    void onMetadata() {
        metadataChanged = true;
    }

    /** Asks the source for the names of this cluster's own topics, when those have changed. */
    void refresh() {
        boolean due = mirror.executor().elapsedMs() >= recheckAtMs;
        if (!metadataChanged && !due) {
            return;
        }
        metadataChanged = false;
        List<String> own = mirror.cluster().topicNames().stream()
                .filter(name -> !ClusterTopics.contains(name) && isForgotten(mirror, name))
                .sorted()
                .toList();
        if (due || !own.equals(checked)) {
            checked = own;
            recheckAtMs = mirror.executor().elapsedMs() + RECHECK_MS;
            mirror.whenDone(
                    source.metadata(own),
                    metadata -> onBothClusters = own.stream()
                            .filter(name -> isNamesake(metadata.topics().get(name)))
                            .toList(),
                    unreachable -> recheckAtMs = mirror.executor().elapsedMs() + RETRY_MS);
        }
    }

    /** With the same ID, the source's topic is a copy of this cluster's. */
    private boolean isNamesake(ClusterMetadata.Topic topic) {
        return topic != null
                && topic.errorCode() == 0
                && mirror.cluster()
                        .topic(topic.name())
                        .filter(own -> !own.topicId().equals(topic.topicId()))
                        .isPresent();
    }

    /** A subscription by pattern does not show the topics that this cluster lacks, but the group's offsets on the source do. */
    void onArrivals(Map<String, Arrival> arrivals) {
        readers.keySet().retainAll(arrivals.keySet());
        arrivals.forEach((group, arrival) -> {
            Reader reader = readers.computeIfAbsent(group, any -> new Reader());
            boolean justAdmitted = reader.arrival != null && !reader.arrival.admitted() && arrival.admitted();
            reader.arrival = arrival;
            if (justAdmitted || mirror.executor().elapsedMs() >= reader.recheckAtMs) {
                reader.recheckAtMs = Long.MAX_VALUE;
                mirror.onLoop(
                        onSource.offsets(group),
                        offsets -> {
                            reader.committedOnSource = offsets.keySet().stream()
                                    .map(PartitionName::topic)
                                    .collect(Collectors.toSet());
                            reader.recheckAtMs = mirror.executor().elapsedMs() + RECHECK_MS;
                        },
                        // The sync of the same offsets reports the failure.
                        failure -> reader.recheckAtMs = mirror.executor().elapsedMs() + RETRY_MS);
            }
        });
    }

    private List<String> notForwarded(Reader reader) {
        return Stream.concat(
                        reader.committedOnSource.stream()
                                .filter(topic -> isForgotten(mirror, topic) || isReadOnly(mirror, topic)),
                        reader.arrival.topics().stream().filter(topic -> isReadOnly(mirror, topic)))
                .distinct()
                .sorted()
                .toList();
    }

    static boolean isReadOnly(MirrorContext mirror, String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.role().isMirrored() && !topic.isForwarded())
                .isPresent();
    }

    List<Notice> warnings() {
        List<Notice> notices = new ArrayList<>();
        if (!onBothClusters.isEmpty()) {
            notices.add(StatusCode.TOPICS_ON_BOTH_CLUSTERS.of("topics", Texts.some(onBothClusters)));
        }
        Set<String> groups = new TreeSet<>();
        Set<String> topics = new TreeSet<>();
        readers.forEach((group, reader) -> notForwarded(reader).forEach(topic -> {
            groups.add(group);
            topics.add(topic);
        }));
        if (!groups.isEmpty()) {
            notices.add(StatusCode.GROUP_TOPICS_NOT_FORWARDED.of(
                    "groups", Texts.named(groups, Printable::of), "topics", Texts.named(topics, Printable::of)));
        }
        return notices;
    }
}
