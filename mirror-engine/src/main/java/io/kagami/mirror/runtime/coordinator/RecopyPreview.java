package io.kagami.mirror.runtime.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.HeldRecords;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Counts the offsets that {@code recover --recopy} would truncate and could not copy again. It changes nothing. Used on the mirror's loop only. */
record RecopyPreview(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
    /** Completes with a notice for each topic. */
    CompletableFuture<Map<String, Notice>> of(List<LocalTopic> topics) {
        List<SourceKey> keys = SourceKey.of(topics);
        List<String> names = topics.stream().map(LocalTopic::name).toList();
        return EndOffsets.readStarts(source, keys)
                .thenCompose(starts -> EndOffsets.read(source, keys)
                        .thenCompose(ends -> leaders.statuses(names)
                                .thenApply(statuses -> topics.stream()
                                        .collect(Collectors.toMap(
                                                LocalTopic::name,
                                                topic -> count(topic, statuses.of(topic.name()), starts, ends))))));
    }

    private Notice count(
            LocalTopic topic, List<PartitionStatus> statuses, Map<SourceKey, End> starts, Map<SourceKey, End> ends) {
        // The source may have compacted any held record, so its log's bounds say nothing.
        boolean compacted = HeldRecords.marked(mirror.cluster().configs().overrides(topic.name()))
                .compacted();
        long offsets = 0;
        long copied = 0;
        for (int partition = 0; partition < topic.partitions(); partition++) {
            if (partition >= statuses.size() || statuses.get(partition).log().isEmpty()) {
                return StatusCode.START_NOT_COMPARED.of("reason", "partition " + partition + " is offline");
            }
            End start = starts.get(SourceKey.of(topic, partition));
            End end = ends.get(SourceKey.of(topic, partition));
            if (start.error() != null || end.error() != null) {
                return StatusCode.START_NOT_COMPARED.of("reason", start.error() != null ? start.error() : end.error());
            }
            var log = statuses.get(partition).log().get();
            offsets += log.endOffset() - log.startOffset();
            copied +=
                    Math.max(0, Math.min(log.endOffset(), end.offset()) - Math.max(log.startOffset(), start.offset()));
        }
        return StatusCode.RECOPY_TRUNCATES.of("offsets", offsets, "missing", compacted ? offsets : offsets - copied);
    }
}
