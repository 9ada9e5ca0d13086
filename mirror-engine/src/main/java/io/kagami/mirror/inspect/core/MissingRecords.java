package io.kagami.mirror.inspect.core;

import io.kagami.log.core.ControlRecord;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;

/**
 * Follows the source records of a compacted topic that a replica lacks, until a later record replaces them. One that is never replaced was not removed by
 * compaction. Every doubt, such as equal hashes of two keys, counts in favour of the replica.
 */
public final class MissingRecords {
    /** Bounds a request. Further records are followed only when earlier ones have been replaced. */
    public static final int FOLLOWED_MAX = 200;

    private final Map<Integer, MissingRecord> byKey = new LinkedHashMap<>();
    private final SortedMap<Integer, NavigableMap<Long, Long>> lacking;

    private MissingRecords(List<MissingRecord> before, SortedMap<Integer, NavigableMap<Long, Long>> lacking) {
        this.lacking = lacking;
        before.forEach(record -> byKey.put(record.keyHash(), record));
    }

    /**
     * What is still missing after the source's records in [from, to), lowest offset first.
     *
     * @param lacking by broker; see {@link BatchComparison.Result}
     */
    public static List<MissingRecord> after(
            List<MissingRecord> before,
            ByteBuffer sourceBatches,
            long from,
            long to,
            SortedMap<Integer, NavigableMap<Long, Long>> lacking) {
        if (before.isEmpty() && lacking.values().stream().allMatch(Map::isEmpty)) {
            return List.of();
        }
        MissingRecords missing = new MissingRecords(before, lacking);
        List<BatchView> batches = RecordBatches.of(sourceBatches);
        BitSet committed = committed(batches);
        for (int i = 0; i < batches.size(); i++) {
            if (!batches.get(i).control() && batches.get(i).lastOffset() >= from) {
                missing.read(batches.get(i), committed.get(i), from, to);
            }
        }
        return List.copyOf(missing.byKey.values());
    }

    /** The indexes of the batches that belong to no transaction, or to one whose commit marker is among these batches. */
    private static BitSet committed(List<BatchView> batches) {
        BitSet committed = new BitSet();
        Map<Long, Integer> nextMarkers = new HashMap<>();
        for (int i = batches.size() - 1; i >= 0; i--) {
            BatchView batch = batches.get(i);
            if (batch.control()) {
                nextMarkers.put(batch.producerId(), VisibilityCheck.markerType(batch));
            } else if (!batch.transactional()
                    || nextMarkers.getOrDefault(batch.producerId(), ControlRecord.UNKNOWN) == ControlRecord.COMMIT) {
                committed.set(i);
            }
        }
        return committed;
    }

    private void read(BatchView batch, boolean committed, long from, long to) {
        try {
            batch.forEach(BatchComparison.INFLATED_BYTES_MAX, record -> {
                if (record.offset() >= from && record.offset() < to && record.key() != null) {
                    onRecord(record, committed);
                }
            });
        } catch (MalformedRecords unreadable) {
            // Any of its keys may replace a missing record.
            byKey.clear();
        }
    }

    private void onRecord(RecordView record, boolean committed) {
        int keyHash = record.key().hashCode();
        byKey.remove(keyHash);
        // Compaction removes tombstones and aborted records without a replacement.
        if (record.value() != null && committed && byKey.size() < FOLLOWED_MAX) {
            lacking.forEach((broker, ranges) -> {
                Map.Entry<Long, Long> range = ranges.floorEntry(record.offset());
                if (range != null && record.offset() <= range.getValue()) {
                    byKey.putIfAbsent(keyHash, new MissingRecord(broker, record.offset(), keyHash));
                }
            });
        }
    }
}
