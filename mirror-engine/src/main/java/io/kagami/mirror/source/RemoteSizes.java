package io.kagami.mirror.source;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.source.EndOffsets.End;
import io.kagami.mirror.source.SourceSizes.Sizes;
import io.kagami.protocol.client.admin.OffsetQuery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Adds the source's remote tier to the sizes of its topics. Kafka reports only local segments, so their bytes per offset are extrapolated. Used on the
 * mirror's loop only.
 */
public final class RemoteSizes {
    /** A few local batches say too little about the remote ones. */
    private static final long SAMPLE_BYTES_MIN = 1 << 20;

    private RemoteSizes() {}

    /** The numbers of offsets in local segments, and only in remote ones. */
    private record Offsets(long local, long remote) {
        Offsets plus(Offsets other) {
            return new Offsets(local + other.local, remote + other.remote);
        }
    }

    public static CompletableFuture<Sizes> add(SourceCluster source, SourceConfigs configs, Sizes local) {
        List<SourceKey> keys = local.bytes().keySet().stream()
                .filter(topic ->
                        configs.last(topic).map(EffectiveConfigs::isTiered).orElse(true))
                .sorted()
                .flatMap(topic -> IntStream.range(0, source.partitions(topic))
                        .mapToObj(partition -> new SourceKey(topic, source.topicId(topic), partition)))
                .toList();
        // In this order, retention between the requests does not look like a remote tier.
        return EndOffsets.read(source, keys, OffsetQuery.LOCAL_LOG_START)
                .thenCompose(localStarts -> EndOffsets.readStarts(source, keys)
                        .thenCompose(starts -> EndOffsets.read(source, keys)
                                .thenApply(ends -> estimate(local, starts, localStarts, ends))));
    }

    private static Sizes estimate(
            Sizes local, Map<SourceKey, End> starts, Map<SourceKey, End> localStarts, Map<SourceKey, End> ends) {
        Map<String, Offsets> topics = new TreeMap<>();
        Map<String, String> unknown = new TreeMap<>();
        starts.forEach((key, start) -> {
            for (End each : List.of(start, localStarts.get(key), ends.get(key))) {
                if (each.error() != null) {
                    unknown.put(key.topic(), each.error());
                }
            }
            long localStart = Math.max(start.offset(), localStarts.get(key).offset());
            topics.merge(
                    key.topic(),
                    new Offsets(ends.get(key).offset() - localStart, localStart - start.offset()),
                    Offsets::plus);
        });
        topics.keySet().removeAll(unknown.keySet());
        topics.values().removeIf(offsets -> offsets.remote() == 0);
        Map<String, Long> bytes = new HashMap<>(local.bytes());
        List<String> estimated = new ArrayList<>();
        topics.forEach((topic, offsets) -> {
            if (offsets.local() <= 0 || bytes.get(topic) < SAMPLE_BYTES_MIN) {
                unknown.put(
                        topic,
                        offsets.remote()
                                + " offsets are only in tiered storage, and too few are local for an estimate");
            } else {
                bytes.put(topic, Math.round(bytes.get(topic) * (1 + (double) offsets.remote() / offsets.local())));
                estimated.add(topic);
            }
        });
        bytes.keySet().removeAll(unknown.keySet());
        List<String> problems = new ArrayList<>();
        if (local.problem() != null) {
            problems.add(local.problem());
        }
        unknown.forEach((topic, reason) -> problems.add("topic " + topic + " (" + reason + ")"));
        return new Sizes(bytes, estimated, problems.isEmpty() ? null : Texts.some(problems));
    }
}
