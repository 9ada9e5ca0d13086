package io.kagami.mirror.forward.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.sync.moves.SourceReaders;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Collects the {@link ForwardReport}s from the partition leaders and the source. Used on the mirror's loop only.
 *
 * @param groups finds, by topic, the groups with members on the source
 */
public record ForwardReports(
        PartitionLeaders leaders, Function<Collection<String>, CompletableFuture<Map<String, SourceReaders>>> groups) {
    /** By name, for those of the topics that are forwarded. It never fails. */
    public CompletableFuture<Map<String, ForwardReport>> of(Collection<LocalTopic> topics) {
        List<LocalTopic> forwarded =
                topics.stream().filter(LocalTopic::isForwarded).toList();
        if (forwarded.isEmpty()) {
            return completedFuture(Map.of());
        }
        List<String> names = forwarded.stream().map(LocalTopic::name).toList();
        CompletableFuture<Map<String, SourceReaders>> onSource = groups.apply(names);
        return leaders.forwardStatuses(names)
                .thenCompose(statuses -> onSource.handle((found, failure) -> {
                    Map<String, List<ForwardStatus>> byTopic = statuses.stream()
                            .collect(Collectors.groupingBy(status -> status.id().topic()));
                    Map<String, ForwardReport> reports = new TreeMap<>();
                    forwarded.forEach(topic -> reports.put(
                            topic.name(),
                            new ForwardReport(
                                    topic,
                                    byTopic.getOrDefault(topic.name(), List.of()),
                                    failure == null ? found.get(topic.name()) : SourceReaders.NONE,
                                    failure == null ? null : Texts.reason(failure))));
                    return reports;
                }));
    }
}
