package io.kagami.mirror.copy.leader;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.utils.Utils;

/**
 * Counts the committed records of one topic that retention and compaction may remove now. Both work on whole segments,
 * so the records go only as their segments roll. It blocks on the disk and the bucket, and is used by one thread at a time.
 */
public final class RemovalCounter {
    private static final int READ_BYTES = 1 << 20;
    private static final int INFLATED_BYTES_MAX = 16 << 20;
    private static final int KEYS_MAX = 200_000;

    private final Map<String, String> configs;
    private final long nowMs;
    /** For all partitions together. Each offset that is not read counts as a record. */
    private long bytesLeft = 256 << 20;

    /** @param configs the effective values of {@link io.kagami.mirror.core.configs.RetentionRules#CLEANING_KEYS} */
    public RemovalCounter(Map<String, String> configs, long nowMs) {
        this.configs = configs;
        this.nowMs = nowMs;
    }

    /** @param sourceStart the log start offset that the log would follow */
    public RemovalCount count(LeaderLog log, long sourceStart) {
        LogView view = log.view();
        long startOffset = reach(log, sourceStart).startOffset();
        long lagMs = number("min.compaction.lag.ms");
        long compactedEnd = !hasPolicy("compact") ? 0 : lagMs == 0 ? view.endOffset() : youngerThan(view, lagMs);
        Scan scan = new Scan(view, startOffset, Math.max(startOffset, Math.min(compactedEnd, log.lastStableOffset())));
        while (scan.offset < scan.endOffset && bytesLeft > 0) {
            bytesLeft -= NotLocalException.await(scan::read);
        }
        long unread = Math.max(0, scan.endOffset - scan.offset);
        // Each unread record can remove itself and, as a tombstone, one that was read.
        long survivors = Math.max(0, scan.liveKeys.size() - unread);
        return new RemovalCount(scan.records + unread - survivors, unread == 0 && !scan.overflowed);
    }

    /** It reads only indexes. See {@link #count} for the argument. */
    public RemovalReach reach(LeaderLog log, long sourceStart) {
        long endOffset = log.lastStableOffset();
        long retained = hasPolicy("delete") ? Math.max(bySize(log.view()), byTime(log.view())) : 0;
        return new RemovalReach(Math.min(endOffset, Math.max(sourceStart, retained)), endOffset);
    }

    /** The offset below which retention certainly keeps nothing with these configs. Without any, it is the log start offset. */
    public static long retainedOffset(LogView view, Map<String, String> configs, long nowMs) {
        RemovalCounter counter = new RemovalCounter(configs, nowMs);
        if (configs.isEmpty() || !counter.hasPolicy("delete")) {
            return view.startOffset();
        }
        long ageMs = counter.number("retention.ms");
        return Math.max(
                counter.bySize(view),
                ageMs < 0
                        ? 0
                        : NotLocalException.await(() -> LogReader.expiredOffset(view, Math.max(0, nowMs - ageMs))));
    }

    private boolean hasPolicy(String policy) {
        return configs.get("cleanup.policy").contains(policy);
    }

    private long number(String key) {
        return Long.parseLong(configs.get(key));
    }

    private long bySize(LogView view) {
        long bytes = number("retention.bytes");
        long low = view.startOffset();
        long high = bytes < 0 ? low : view.endOffset();
        while (low < high) {
            long middle = high - (high - low) / 2;
            if (NotLocalException.await(() -> view.sizeFrom(middle)) >= bytes) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        long limit = low;
        return limit == view.startOffset()
                ? limit
                : Math.max(view.startOffset(), NotLocalException.await(() -> view.endIfTruncated(limit)));
    }

    /** Records without a timestamp may have any age. */
    private long byTime(LogView view) {
        return number("retention.ms") < 0 ? 0 : youngerThan(view, number("retention.ms"));
    }

    private long youngerThan(LogView view, long ageMs) {
        return NotLocalException.await(() -> LogReader.offsetAtOrAfter(view, Math.max(0, nowMs - ageMs)))
                .orElse(view.endOffset());
    }

    /** Every record below the new start offset goes. From there to the end offset, the latest value of each key stays. */
    private static final class Scan {
        private final LogReader log;
        private final long startOffset;
        private final long endOffset;
        private final Set<UUID> liveKeys = new HashSet<>();
        private long offset;
        private long records;
        private boolean overflowed;

        Scan(LogView view, long startOffset, long endOffset) {
            this.log = new LogReader(view, Check.ALL, READ_BYTES);
            this.startOffset = startOffset;
            this.endOffset = endOffset;
            this.offset = view.startOffset();
        }

        /** Returns the size of the batches. It counts nothing before it has them and their aborts. */
        int read() {
            try (Chunk chunk = log.read(offset, endOffset).orThrow()) {
                if (chunk.isEmpty()) {
                    offset = endOffset;
                    return 0;
                }
                CommitFilter filter = new CommitFilter(chunk.aborted().stream()
                        .map(aborted -> new AbortedTransaction()
                                .setProducerId(aborted.producerId())
                                .setFirstOffset(aborted.firstOffset()))
                        .toList());
                for (BatchView batch : RecordBatches.of(chunk.bytes())) {
                    if (filter.isCommitted(batch)) {
                        batch.forEach(INFLATED_BYTES_MAX, this::add);
                    }
                    offset = batch.lastOffset() + 1;
                }
                return chunk.sizeInBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void add(RecordView record) {
            if (record.offset() < offset || record.offset() >= endOffset) {
                return;
            }
            records++;
            if (record.offset() >= startOffset && record.key() != null) {
                UUID key = UUID.nameUUIDFromBytes(Utils.toArray(record.key()));
                if (record.value() == null) {
                    liveKeys.remove(key);
                } else if (liveKeys.size() < KEYS_MAX) {
                    liveKeys.add(key);
                } else {
                    overflowed = true;
                }
            }
        }
    }
}
