package io.kagami.mirror.failover.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogView;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptItem.Cause;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the purged ranges whose records a log has again after the stop of an undo, which may end only those. Offsets prove nothing, because a source
 * that has lost records uses theirs again. It can be repeated. Used on the mirror's loop only.
 *
 * @param prefix what the stop has taken from ranges
 */
record ReturnedRanges(
        LeaderContext mirror, Flow.Gate chunks, MirrorPartition id, LogView log, Optional<Prefix> prefix, long stopId) {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedRanges.class);
    private static final int READ_BYTES = 1 << 20;
    private static final int INFLATED_BYTES_MAX = 256 << 20;
    private static final long DIFFERS = Long.MAX_VALUE;

    CompletableFuture<?> mark() {
        return mirror.flow()
                .each(
                        mirror.saved().keptOf(id).stream()
                                .filter(range -> range.cause().isPurge()
                                        && log.startOffset() <= range.fromOffset()
                                        && range.fromOffset() < log.endOffset())
                                .toList(),
                        1,
                        this::mark);
    }

    private CompletionStage<Void> mark(KeptRange range) {
        long taken = prefix.map(used -> used.takenEnd(range.name())).orElse(0L);
        return mirror.flow()
                .iterate(
                        Math.max(taken, range.fromOffset()),
                        offset -> offset >= range.toOffset(),
                        offset -> chunks.run(() -> compareNext(range, offset)))
                .handle((end, failure) -> {
                    if (failure != null) {
                        LOG.atWarn()
                                .addKeyValue("range", range.id())
                                .addKeyValue("reason", Texts.reason(failure))
                                .log("Cannot compare a kept range with what an undo returns, so it stays");
                        return CompletableFuture.<Void>completedFuture(null);
                    }
                    return end == DIFFERS
                            ? mirror.saved().relabel(range.id(), Cause.SOURCE_TRUNCATED)
                            : mirror.saved().markReturned(range.id(), stopId);
                })
                .thenCompose(stored -> stored);
    }

    /** Completes with the offset at which to continue, or with {@link #DIFFERS}. */
    private CompletableFuture<Long> compareNext(KeptRange range, long offset) {
        boolean compacted = mirror.compacted(id.topic());
        return mirror.flow()
                .on(mirror.saved().read(range.id(), offset))
                .thenCompose(batches -> batches.hasRemaining()
                        ? mirror.flow()
                                .on(CompletableFuture.supplyAsync(
                                        () -> compare(batches, offset, range.toOffset(), compacted),
                                        mirror.pushes().readers()))
                        : completedFuture(range.toOffset()));
    }

    /** A log that was copied back has other batches, and markers in place of aborted records. It blocks. */
    private long compare(ByteBuffer batches, long from, long to, boolean compacted) {
        Map<Long, List<?>> expected = new HashMap<>();
        Set<Long> missing = new HashSet<>();
        long end = from;
        for (BatchView batch : RecordBatches.of(batches)) {
            end = Math.min(to, batch.lastOffset() + 1);
            for (RecordView row : rows(batch)) {
                if (from <= row.offset() && row.offset() < to) {
                    expected.put(row.offset(), content(row));
                    if (row.offset() >= log.endOffset() || !(compacted || batch.transactional())) {
                        missing.add(row.offset());
                    }
                }
            }
        }
        try {
            new LogReader(log, Check.COLD, READ_BYTES)
                    .scan(Math.min(from, log.endOffset()), Math.min(end, log.endOffset()), found -> {
                        RecordBatches.of(found)
                                .forEach(batch -> rows(batch).forEach(row -> {
                                    if (content(row).equals(expected.get(row.offset()))) {
                                        missing.remove(row.offset());
                                    } else if (expected.containsKey(row.offset())) {
                                        missing.add(row.offset());
                                    }
                                }));
                        return true;
                    });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return missing.isEmpty() ? end : DIFFERS;
    }

    private static List<RecordView> rows(BatchView batch) {
        return batch.control() ? List.of() : batch.records(INFLATED_BYTES_MAX);
    }

    private static List<?> content(RecordView row) {
        return Arrays.asList(row.key(), row.value(), row.headers());
    }
}
