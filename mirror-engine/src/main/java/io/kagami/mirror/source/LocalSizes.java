package io.kagami.mirror.source;

import io.kagami.log.LogOptions.Tiering;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.protocol.client.admin.OffsetQuery;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Estimates what new offloading topics would keep on the destination's disks, from the source's bytes per offset. Used on the mirror's loop only. */
public final class LocalSizes {
    private final SourceCluster source;
    private final Tiering tiering;

    public LocalSizes(SourceCluster source, Tiering tiering) {
        this.source = source;
        this.tiering = tiering;
    }

    /**
     * @param bytes of one replica, by topic
     * @return their local parts; a topic whose offsets are unknown is only limited by size
     */
    public CompletableFuture<Map<String, Long>> read(Map<String, Long> bytes, long nowMs) {
        List<SourceKey> keys = bytes.keySet().stream()
                .filter(topic -> tiering.localMs() >= 0)
                .sorted()
                .flatMap(topic -> IntStream.range(0, source.partitions(topic))
                        .mapToObj(partition -> new SourceKey(topic, source.topicId(topic), partition)))
                .toList();
        OffsetQuery recent = OffsetQuery.committed(Math.max(0, nowMs - tiering.localMs()));
        return EndOffsets.readStarts(source, keys).thenCompose(starts -> EndOffsets.read(source, keys, recent)
                .thenCompose(firsts -> EndOffsets.read(source, keys).thenApply(ends -> {
                    Map<String, Long> local = new HashMap<>(bytes);
                    keys.stream()
                            .collect(Collectors.groupingBy(SourceKey::topic))
                            .forEach((topic, partitions) -> local.put(
                                    topic,
                                    Math.round(bytes.get(topic) * recentShare(partitions, starts, firsts, ends))));
                    local.replaceAll(this::limited);
                    return local;
                })));
    }

    private static double recentShare(
            List<SourceKey> partitions,
            Map<SourceKey, End> starts,
            Map<SourceKey, End> firsts,
            Map<SourceKey, End> ends) {
        long all = 0;
        long recent = 0;
        for (SourceKey key : partitions) {
            End start = starts.get(key);
            End first = firsts.get(key);
            End end = ends.get(key);
            if (start.error() != null || first.error() != null || end.error() != null) {
                return 1;
            }
            all += end.offset() - start.offset();
            recent += first.offset() < 0 ? 0 : Math.max(0, end.offset() - first.offset());
        }
        return recent >= all ? 1 : (double) recent / all;
    }

    private long limited(String topic, long bytes) {
        return tiering.localBytes() < 0
                ? bytes
                : (long) Math.min((double) bytes, (double) tiering.localBytes() * source.partitions(topic));
    }
}
