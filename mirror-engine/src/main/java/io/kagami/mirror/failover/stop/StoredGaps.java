package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the offset gaps of a mirror's stops, in one row for each topic ID. Used on the mirror's loop only. */
final class StoredGaps {
    private static final Logger LOG = LoggerFactory.getLogger(StoredGaps.class);
    private static final int PARTITION_BYTES = 2 * Long.BYTES + 1;
    private static final int DELETIONS_MAX = 10_000;

    private final MirrorContext mirror;
    private final Flow flow;
    /** The rows whose write has not succeeded. They replace what the store has of an earlier failover. */
    private final Map<String, ByteBuffer> unwritten = new HashMap<>();

    StoredGaps(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = mirror.flow();
    }

    private CompletableFuture<Map<String, ByteBuffer>> load() {
        return flow.on(mirror.failovers().load(mirror.name(), Table.OFFSET_GAPS));
    }

    /** Omits the partitions that have none. */
    CompletableFuture<Map<MirrorPartition, OffsetGap>> read(List<MirrorPartition> partitions) {
        return load().thenApply(rows -> {
            Map<MirrorPartition, OffsetGap> gaps = new LinkedHashMap<>();
            partitions.forEach(
                    id -> Optional.ofNullable(unwritten.get(id.topicId().toString()))
                            .or(() -> Optional.ofNullable(rows.get(id.topicId().toString())))
                            .map(row -> decode(row.slice(), id.partition()))
                            .ifPresent(gap -> gaps.put(id, gap)));
            return gaps;
        });
    }

    /** A partition that was added after the failover had been admitted gets the gap of the last one. */
    private static OffsetGap decode(ByteBuffer row, int partition) {
        int at = Math.min(partition * PARTITION_BYTES, row.limit() - PARTITION_BYTES);
        return new OffsetGap(row.getLong(at), row.getLong(at + Long.BYTES), row.get(at + 2 * Long.BYTES) != 0);
    }

    private static ByteBuffer encode(List<OffsetGap> gaps) {
        ByteBuffer row = ByteBuffer.allocate(gaps.size() * PARTITION_BYTES);
        gaps.forEach(gap -> row.putLong(gap.knownEnd()).putLong(gap.size()).put((byte) (gap.estimated() ? 1 : 0)));
        return row.flip();
    }

    /** As {@link #write}, but after a failure or this time it goes on, and only this coordinator is sure to know the gaps. */
    CompletableFuture<Void> writeOrRemember(
            List<LocalTopic> topics, Function<LocalTopic, List<OffsetGap>> gaps, long patienceMs) {
        CompletableFuture<Boolean> written = write(topics, gaps).handle((done, failure) -> failure == null);
        return flow.within(patienceMs, written, false).thenAccept(stored -> {
            if (!stored) {
                LOG.atWarn()
                        .addKeyValue("mirror", mirror.name())
                        .log("The offset gaps are not stored yet; the failover continues");
                topics.forEach(topic -> unwritten.put(topic.topicId().toString(), encode(gaps.apply(topic))));
            }
        });
    }

    /** It first deletes the rows that no stop uses any more. */
    CompletableFuture<Void> write(List<LocalTopic> topics, Function<LocalTopic, List<OffsetGap>> gaps) {
        topics.forEach(topic -> unwritten.remove(topic.topicId().toString()));
        CompletableFuture<Void> written = load().thenCompose(this::deleteUnused);
        for (List<LocalTopic> batch : PartitionLeaders.batches(topics)) {
            Map<String, ByteBuffer> rows = new LinkedHashMap<>();
            batch.forEach(topic -> rows.put(topic.topicId().toString(), encode(gaps.apply(topic))));
            written = written.thenCompose(before -> write(rows));
        }
        return written;
    }

    private CompletableFuture<Void> deleteUnused(Map<String, ByteBuffer> stored) {
        Set<String> used = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic ->
                        topic.role().isMirrored() || topic.role().lastStop().hasOffsetGap())
                .map(topic -> topic.topicId().toString())
                .collect(Collectors.toSet());
        Map<String, ByteBuffer> deletions = new LinkedHashMap<>();
        stored.keySet().stream()
                .filter(Predicate.not(used::contains))
                .limit(DELETIONS_MAX)
                .forEach(name -> deletions.put(name, null));
        return deletions.isEmpty() ? CompletableFuture.completedFuture(null) : write(deletions);
    }

    private CompletableFuture<Void> write(Map<String, ByteBuffer> rows) {
        return flow.on(mirror.failovers().write(mirror.name(), Table.OFFSET_GAPS, rows));
    }
}
