package io.kagami.mirror.copy.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.SourceCluster;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Recognizes a source topic without an ID by the last batches of its copy. Used on the mirror's loop only. */
public record LogMatcher(
        LeaderContext mirror,
        SourceCluster source,
        BatchProbe probe,
        Function<MirrorPartition, Optional<? extends LedPartition>> partitions) {
    private static final int TOPICS_IN_FLIGHT = 256;

    /** It stops at the first partition of each topic that decides. */
    public CompletableFuture<Map<String, LogMatch>> match(List<MirrorPartition> ids) {
        Map<String, LogMatch> matches = new TreeMap<>();
        return mirror.flow()
                .each(
                        ids.stream()
                                .collect(Collectors.groupingBy(MirrorPartition::topic))
                                .values(),
                        TOPICS_IN_FLIGHT,
                        ofTopic -> mirror.flow()
                                .each(
                                        ofTopic,
                                        1,
                                        id -> matches.getOrDefault(id.topic(), LogMatch.NO_EVIDENCE)
                                                                .compareTo(LogMatch.SAME)
                                                        >= 0
                                                ? completedFuture(null)
                                                : compare(id)
                                                        .thenAccept(match ->
                                                                matches.merge(id.topic(), match, LogMatch::and))))
                .thenApply(all -> matches);
    }

    private CompletableFuture<LogMatch> compare(MirrorPartition id) {
        LedPartition part = partitions.apply(id).orElse(null);
        Position log = mirror.local().position(id).orElse(null);
        if (part == null || log == null) {
            return completedFuture(LogMatch.UNKNOWN);
        } else if (part.state() == null || Lifecycle.mayHaveForeignRecords(part.state())) {
            return completedFuture(LogMatch.NO_EVIDENCE);
        } else if (SourceLoss.of(part.state()).isPresent()) {
            return completedFuture(LogMatch.GONE);
        }
        return probe.compare(id, log.endOffset()).thenCompose(outcome -> judge(id, outcome));
    }

    private CompletableFuture<LogMatch> judge(MirrorPartition id, BatchProbe.Outcome outcome) {
        if (outcome instanceof BatchProbe.Outcome.Compared compared) {
            return completedFuture(
                    switch (compared.verdict()) {
                        case SAME -> LogMatch.SAME;
                        case OTHER -> LogMatch.DIFFERENT;
                        case UNKNOWN -> LogMatch.NO_EVIDENCE;
                    });
        } else if (outcome instanceof BatchProbe.Outcome.Beyond batch && batch.outOfRange()) {
            // The batch is either below the source's log start offset, or above the end of a shorter log.
            return source.offsets()
                    .logStart(id.topic(), id.partition())
                    .thenApply(response -> !response.ok()
                            ? LogMatch.UNKNOWN
                            : response.sourceStart() >= batch.next() ? LogMatch.NO_EVIDENCE : LogMatch.DIFFERENT);
        } else if (outcome instanceof BatchProbe.Outcome.None) {
            return completedFuture(LogMatch.NO_EVIDENCE);
        } else {
            // No fetcher follows the leader of a paused partition, so the next attempt needs new metadata.
            return source.refresh(id.topic()).thenApply(refreshed -> LogMatch.UNKNOWN);
        }
    }
}
