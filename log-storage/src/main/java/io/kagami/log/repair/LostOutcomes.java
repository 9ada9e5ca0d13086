package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.disk.Disk;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.AbortedTxnIndex;
import io.kagami.log.segment.BatchScan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Infers which transactions ended among the lost batches of a segment, and how. Without its marker, a transaction would stay open, or share the
 * outcome of its producer's next one.
 *
 * @param index the segment's transaction index, which need not exist; empty if it cannot be trusted
 * @param openAtEnd the first offsets of the transactions that were open at the end of the segment, by producer ID, if a snapshot tells
 */
public record LostOutcomes(
        Disk disk, BatchScan.Source file, List<Part> parts, Optional<Path> index, Optional<Map<Long, Long>> openAtEnd) {
    /** In the order in which they get the range's offsets for their markers. A late commit marker is harmless. */
    enum Outcome {
        ABORTED,
        UNKNOWN,
        COMMITTED
    }

    /** The transactions, of those that are open at the start of a lost range, that need a marker before its end. */
    List<Map.Entry<ProducerEntry, Outcome>> endedBelow(long endOffset, List<ProducerEntry> open) throws IOException {
        Map<Long, ProducerEntry> byId = new HashMap<>();
        for (ProducerEntry producer : open) {
            long stillOpen = openAtEnd.orElse(Map.of()).getOrDefault(producer.producerId(), Long.MAX_VALUE);
            if (stillOpen > producer.firstOffset()) {
                byId.put(producer.producerId(), producer);
            }
        }
        if (byId.isEmpty()) {
            return List.of();
        }
        Map<Long, Long> abortOffsets = abortOffsets(byId);
        Map<Long, Integer> nextMarkers = nextMarkers(endOffset, byId);
        List<Map.Entry<ProducerEntry, Outcome>> ended = new ArrayList<>();
        for (ProducerEntry producer : byId.values()) {
            Long abortOffset = abortOffsets.get(producer.producerId());
            Integer nextMarker = nextMarkers.get(producer.producerId());
            if (abortOffset != null) {
                if (abortOffset < endOffset) {
                    ended.add(Map.entry(producer, Outcome.ABORTED));
                }
            } else if (index.isEmpty()
                    || beganAmongPlaceholders(producer)
                    || (nextMarker == null && openAtEnd.isEmpty())) {
                ended.add(Map.entry(producer, Outcome.UNKNOWN));
            } else if (nextMarker == null || nextMarker == ControlRecord.ABORT) {
                ended.add(Map.entry(producer, Outcome.COMMITTED));
            }
        }
        ended.sort(Map.Entry.comparingByValue());
        return ended;
    }

    /** The index was rebuilt without such a transaction. */
    private boolean beganAmongPlaceholders(ProducerEntry producer) {
        return parts.stream()
                .anyMatch(part -> part.kind() == Kind.PLACEHOLDER
                        && part.startOffset() <= producer.firstOffset()
                        && producer.firstOffset() < part.endOffset());
    }

    private Map<Long, Long> abortOffsets(Map<Long, ProducerEntry> open) throws IOException {
        Map<Long, Long> offsets = new HashMap<>();
        if (index.isPresent()) {
            AbortedTxnIndex.forEach(disk, index.get(), entry -> {
                ProducerEntry producer = open.get(entry.producerId());
                if (producer != null
                        && entry.firstOffset() <= producer.firstOffset()
                        && producer.firstOffset() <= entry.lastOffset()) {
                    offsets.put(entry.producerId(), entry.lastOffset());
                }
            });
        }
        return offsets;
    }

    private Map<Long, Integer> nextMarkers(long offset, Map<Long, ProducerEntry> open) throws IOException {
        Map<Long, Integer> types = new HashMap<>();
        for (Part part : parts) {
            BatchScan scan = new BatchScan(file, part.position(), part.endPosition(), BatchScan.threadWindow());
            while (part.kind() == Kind.INTACT
                    && part.startOffset() >= offset
                    && types.size() < open.size()
                    && scan.next()) {
                ControlRecord control = scan.control();
                long producerId = BatchHeader.producerId(scan.header(), scan.at());
                if (control.endsTransaction() && open.containsKey(producerId)) {
                    types.putIfAbsent(producerId, control.type());
                }
            }
        }
        return types;
    }
}
