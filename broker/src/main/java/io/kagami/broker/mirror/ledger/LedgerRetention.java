package io.kagami.broker.mirror.ledger;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.partition.CheckedBatches;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.mirror.Texts;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code mirror.ledger.retention.ms} by advancing the ledger's log start offset. A receipt or acknowledgement that is still needed is appended
 * again first. An entry that is still needed holds the start offset, because the order of entries matters. Thread-safe.
 */
final class LedgerRetention implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerRetention.class);
    private static final long INTERVAL_MS_MIN = 1_000;
    private static final long INTERVAL_MS_MAX = 600_000;

    /** @param text null for an acknowledgement */
    record Row(long offset, long timeMs, String key, String text) {}

    private final LedgerLog log;
    private Future<?> timer;
    private boolean closed;

    LedgerRetention(LedgerLog log) {
        this.log = log;
    }

    /** @param retentionMs negative while nothing expires */
    synchronized void schedule(LongSupplier retentionMs, InstantSource settled) {
        if (!closed) {
            long ms = retentionMs.getAsLong();
            long intervalMs = ms < 0 ? INTERVAL_MS_MAX : Math.max(INTERVAL_MS_MIN, Math.min(INTERVAL_MS_MAX, ms));
            timer = Platform.current().schedule(() -> run(retentionMs, settled), intervalMs);
        }
    }

    private void run(LongSupplier retentionMs, InstantSource settled) {
        long ms = retentionMs.getAsLong();
        if (ms < 0) {
            schedule(retentionMs, settled);
            return;
        }
        log.expire(settled.millis() - ms).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.atWarn()
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Failed to delete expired ledger records; retrying later");
            }
            schedule(retentionMs, settled);
        });
    }

    /** The first committed records, up to one chunk, that were appended before that time. */
    static List<Row> olderThan(long cutoffMs, Partition ledger) {
        LogView view = ledger.view();
        List<Row> rows = new ArrayList<>();
        if (view.startOffset() < ledger.highWatermark()) {
            CheckedBatches.readChunk(view, view.startOffset(), ledger.highWatermark(), batch -> {
                if (!batch.control()) {
                    batch.forEach(
                            CheckedBatches.INFLATED_BYTES_MAX,
                            record -> rows.add(new Row(
                                    record.offset(), record.timestamp(), text(record.key()), text(record.value()))));
                }
            });
        }
        return rows.stream()
                .filter(row -> row.offset() >= view.startOffset() && row.key() != null)
                .takeWhile(row -> row.timeMs() < cutoffMs)
                .toList();
    }

    private static String text(ByteBuffer bytes) {
        return bytes == null
                ? null
                : StandardCharsets.UTF_8.decode(bytes.duplicate()).toString();
    }

    /** Without the receipt of a stop that is still in effect, the coordinator would write another. */
    static boolean isNeeded(Receipt receipt, ClusterImage image) {
        return image.topic(receipt.topicId())
                .filter(topic -> topic.desiredIndex() == receipt.stopId())
                .isPresent();
    }

    /** A verification and the scrub rely on the defects of a topic, also on acknowledged ones. */
    static boolean isNeeded(LedgerEntry entry, boolean acknowledged, ClusterImage image) {
        boolean defect = entry.isDefect() || entry.kind() == LedgerEntry.Kind.DAMAGED;
        return !acknowledged || (defect && image.topic(entry.topicId()).isPresent());
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
