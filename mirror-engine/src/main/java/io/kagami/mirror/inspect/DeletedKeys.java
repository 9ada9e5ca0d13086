package io.kagami.mirror.inspect;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the records that the source has, and that the destination has deleted although no setting asks for it. Only the size retention of a
 * compacted topic can do that, because the size of such a log depends on when it was compacted. Used on the mirror's loop only.
 */
final class DeletedKeys {
    /** @param copiedFrom where the mirror's start position has made the log begin */
    private record Candidate(VerifyRange range, long copiedFrom) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    /** By {@code retention.ms}. */
    private final Map<Long, Map<SourceKey, Candidate>> candidates = new TreeMap<>();

    private final List<MirrorFinding> findings = new ArrayList<>();

    private DeletedKeys(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    static CompletableFuture<List<MirrorFinding>> find(
            MirrorContext mirror, SourceCluster source, List<VerifyRange> ranges) {
        DeletedKeys search = new DeletedKeys(mirror, source);
        for (VerifyRange range : ranges) {
            if (range.sourceStartOffset() < range.startOffset()) {
                mirror.cluster()
                        .topic(range.topic())
                        .filter(topic -> !topic.role().isStopped())
                        .ifPresent(topic -> search.consider(topic, range));
            }
        }
        return mirror.flow()
                .each(search.candidates.keySet(), 1, search::askSource)
                .thenApply(all -> search.findings);
    }

    private void consider(LocalTopic topic, VerifyRange range) {
        DestinationConfigs configs =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(topic.name()));
        if (mirror.compacted(topic.name())
                && configs.value("cleanup.policy").contains("delete")
                && !RetentionRules.hasOwnRetention(configs)
                && range.sizeBytes() < number(configs, "retention.bytes")) {
            long copiedFrom = mirror.leftOut(mirror.partitionsOf(topic).get(range.partition()))
                    .endOffset();
            candidates
                    .computeIfAbsent(number(configs, "retention.ms"), any -> new LinkedHashMap<>())
                    .put(SourceKey.of(topic, range.partition()), new Candidate(range, copiedFrom));
        }
    }

    private static long number(DestinationConfigs configs, String key) {
        return Long.parseLong(configs.value(key).trim());
    }

    /** Requests the first offsets that {@code retention.ms} would keep. */
    private CompletableFuture<Void> askSource(long retentionMs) {
        long sinceMs = retentionMs < 0 ? 0 : Math.max(0, mirror.executor().nowMs() - retentionMs);
        Map<SourceKey, Candidate> alike = candidates.get(retentionMs);
        return EndOffsets.readCommitted(source, alike.keySet(), sinceMs)
                .thenAccept(firsts -> alike.forEach(
                        (key, candidate) -> judge(candidate, firsts.get(key)).ifPresent(findings::add)));
    }

    private static Optional<MirrorFinding> judge(Candidate candidate, EndOffsets.End first) {
        VerifyRange range = candidate.range;
        long offset = Math.max(first.offset(), candidate.copiedFrom);
        if (first.error() != null) {
            return Optional.of(FindingKind.RECORDS.of(
                    Severity.UNKNOWN,
                    range.topic(),
                    StatusCode.RECORDS_NOT_COMPARED.of(
                            "partition",
                            range.partition(),
                            "offset",
                            Math.max(0, range.sourceStartOffset()),
                            "reason",
                            first.error())));
        }
        if (first.offset() < 0 || offset >= range.startOffset()) {
            return Optional.empty();
        }
        return Optional.of(FindingKind.RECORDS.of(
                Severity.ERROR,
                range.topic(),
                StatusCode.RECORDS_DIFFER.of(
                        "partition",
                        range.partition(),
                        "offset",
                        offset,
                        "reason",
                        "the destination has deleted the records below offset " + range.startOffset()
                                + ", which the source still has and the topic's retention would keep")));
    }
}
