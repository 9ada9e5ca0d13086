package io.kagami.log.segment;

import io.kagami.log.core.ProducerTable.Aborted;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finds aborted transactions in a log. A transaction is indexed with its marker, which can be in any later segment, but only the blocks whose
 * offset range overlaps the search are read, and only their segments are opened. Any thread.
 */
public final class AbortedSearch {
    private static final Comparator<Aborted> BY_FIRST_OFFSET = Comparator.comparingLong(Aborted::firstOffset);

    private AbortedSearch() {}

    /** Whether a search of {@code [fromOffset, toOffset)} would read a file. If not, it finds nothing. */
    public static boolean readsFile(SegmentList segments, long fromOffset, long toOffset) {
        for (int i = segments.floor(fromOffset); i < segments.count(); i++) {
            AbortedBlocks blocks = segments.get(i).aborted().blocks();
            for (int block = blocks.ceiling(fromOffset); block < blocks.count(); block++) {
                if (blocks.get(block).firstOffset() < toOffset) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The first {@code countMax} transactions that overlap {@code [fromOffset, toOffset)}, ascending by first offset. */
    public static List<Aborted> overlapping(SegmentList segments, long fromOffset, long toOffset, int countMax)
            throws IOException {
        return find(segments, 0, fromOffset, toOffset, countMax);
    }

    /** The first {@code countMax} transactions that begin at or above the offset, ascending by first offset. */
    public static List<Aborted> beginningFrom(SegmentList segments, long offset, int countMax) throws IOException {
        return find(segments, offset, offset, Long.MAX_VALUE, countMax);
    }

    private static List<Aborted> find(
            SegmentList segments, long firstOffsetMin, long fromOffset, long toOffset, int countMax)
            throws IOException {
        List<Aborted> found = new ArrayList<>();
        long bound = toOffset;
        for (int i = segments.floor(fromOffset); i < segments.count(); i++) {
            Segment segment = segments.get(i);
            AbortedBlocks blocks = segment.aborted().blocks();
            if (blocks.firstOffset() >= bound) {
                continue;
            }
            for (int block = blocks.ceiling(fromOffset); block < blocks.count(); block++) {
                if (blocks.get(block).firstOffset() >= bound) {
                    continue;
                }
                List<Aborted> entries = segment.readAborted(blocks.get(block), fromOffset, bound);
                entries.removeIf(entry -> entry.firstOffset() < firstOffsetMin);
                found.addAll(entries);
                if (found.size() > countMax) {
                    found.sort(BY_FIRST_OFFSET);
                    bound = found.get(countMax).firstOffset();
                    found.subList(countMax, found.size()).clear();
                }
            }
        }
        found.sort(BY_FIRST_OFFSET);
        return found;
    }
}
