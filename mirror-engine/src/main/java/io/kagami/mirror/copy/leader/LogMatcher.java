package io.kagami.mirror.copy.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.loop.Windows;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.BatchProbe;
import io.kagami.mirror.source.OffsetLookup;
import io.kagami.mirror.source.SourceCluster;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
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
    public void match(List<MirrorPartition> ids, Consumer<Map<String, LogMatch>> then) {
        Map<String, LogMatch> matches = new TreeMap<>();
        Windows.run(
                List.copyOf(ids.stream()
                        .collect(Collectors.groupingBy(MirrorPartition::topic))
                        .values()),
                TOPICS_IN_FLIGHT,
                (ofTopic, nextTopic) -> Windows.run(
                        ofTopic,
                        1,
                        (id, next) -> {
                            if (matches.getOrDefault(id.topic(), LogMatch.NO_EVIDENCE)
                                            .compareTo(LogMatch.SAME)
                                    >= 0) {
                                next.run();
                                return;
                            }
                            compare(id, match -> {
                                matches.merge(id.topic(), match, LogMatch::and);
                                next.run();
                            });
                        },
                        nextTopic),
                () -> then.accept(matches));
    }

    private void compare(MirrorPartition id, Consumer<LogMatch> then) {
        LedPartition part = partitions.apply(id).orElse(null);
        Position log = mirror.local().position(id).orElse(null);
        if (part == null || log == null) {
            then.accept(LogMatch.UNKNOWN);
        } else if (part.state() == null || Lifecycle.mayHaveForeignRecords(part.state())) {
            then.accept(LogMatch.NO_EVIDENCE);
        } else if (SourceLoss.of(part.state()).isPresent()) {
            then.accept(LogMatch.GONE);
        } else {
            probe.compare(id, log.endOffset(), outcome -> judge(id, outcome, then));
        }
    }

    private void judge(MirrorPartition id, BatchProbe.Outcome outcome, Consumer<LogMatch> then) {
        if (outcome instanceof BatchProbe.Outcome.Compared compared) {
            then.accept(
                    switch (compared.verdict()) {
                        case SAME -> LogMatch.SAME;
                        case OTHER -> LogMatch.DIFFERENT;
                        case UNKNOWN -> LogMatch.NO_EVIDENCE;
                    });
        } else if (outcome instanceof BatchProbe.Outcome.Beyond batch && batch.outOfRange()) {
            // The batch is either below the source's log start offset, or above the end of a shorter log.
            source.offsets()
                    .request(new OffsetLookup.Request(
                            id.topic(),
                            id.partition(),
                            -1,
                            response -> then.accept(
                                    !response.ok()
                                            ? LogMatch.UNKNOWN
                                            : response.sourceStart() >= batch.next()
                                                    ? LogMatch.NO_EVIDENCE
                                                    : LogMatch.DIFFERENT)));
        } else if (outcome instanceof BatchProbe.Outcome.None) {
            then.accept(LogMatch.NO_EVIDENCE);
        } else {
            // No fetcher follows the leader of a paused partition, so the next attempt needs new metadata.
            source.sharedMetadata(
                    List.of(id.topic()),
                    metadata -> then.accept(LogMatch.UNKNOWN),
                    failure -> then.accept(LogMatch.UNKNOWN));
        }
    }
}
