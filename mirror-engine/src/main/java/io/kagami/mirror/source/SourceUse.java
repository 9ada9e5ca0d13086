package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.protocol.use.TopicUse;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/** The {@link TopicUse} of the source's topics during one command, with the reads of their history. Used on the mirror's loop only. */
public final class SourceUse {
    /** @param ends by partition */
    public record Reading(String topic, Uuid topicId, List<Long> ends, boolean inTransaction) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final long quietMs;
    private final Map<String, TopicUse> uses = new HashMap<>();
    private final Map<String, Throwable> failures = new HashMap<>();

    public SourceUse(MirrorContext mirror, SourceCluster source, long quietMs) {
        this.mirror = mirror;
        this.source = source;
        this.quietMs = quietMs;
    }

    private TopicUse use(String topic) {
        return uses.computeIfAbsent(topic, any -> new TopicUse(quietMs));
    }

    /** @param askedMs when the end offsets were requested */
    public CompletableFuture<Void> observe(Collection<Reading> readings, long askedMs) {
        long nowMs = mirror.executor().elapsedMs();
        Map<SourceKey, Long> unread = new LinkedHashMap<>();
        for (Reading reading : readings) {
            TopicUse use = use(reading.topic());
            use.onEnds(List.of(reading.topicId(), reading.ends()), reading.inTransaction(), askedMs, nowMs);
            failures.remove(reading.topic());
            for (int partition = 0;
                    use.needsHistory() && partition < reading.ends().size();
                    partition++) {
                unread.put(
                        new SourceKey(reading.topic(), reading.topicId(), partition),
                        reading.ends().get(partition));
            }
        }
        if (unread.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return new RecentWrites(mirror, source, RangeReader.ofSource(mirror, source))
                .read(unread)
                .thenAccept(read -> {
                    read.histories().forEach((topic, history) -> use(topic).onHistory(history, nowMs));
                    failures.putAll(read.failures());
                });
    }

    public TopicUse.Producers producers(String topic) {
        return use(topic).producers();
    }

    /** Why the last reading has not got the topic's history. */
    public Optional<Throwable> failure(String topic) {
        return Optional.ofNullable(failures.get(topic));
    }
}
