package io.kagami.mirror.copy.fetch.core;

import io.kagami.log.core.BatchHeader;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;

/**
 * Holes between offsets in what a source sends. Compaction makes them, and a base offset that was damaged on the way looks the same, because
 * no checksum covers it. So a hole counts only when the source shows it twice, and none may reach to its high watermark. A partition
 * that has shown a number of them is compacted, and is believed from then on, but for the last batch of an answer.
 */
public final class HoleCheck {
    /** Holes that are asked about twice before a partition is believed. */
    public static final int BELIEVED_AFTER = 8;

    private long suspectFrom = -1;
    private long suspectTo = -1;
    private int confirmed;

    /** What to do with the batches of an answer. */
    public sealed interface Verdict {
        /** The first {@code bytes} have no hole that is not confirmed; 0 = ask again from the same offset. */
        record Take(int bytes) implements Verdict {}

        record Refuse(Notice cause) implements Verdict {}
    }

    /**
     * @param batches good batches from its position on
     * @param validBytes their size
     * @param asked offset the fetch began at
     * @param highWatermark of the same answer; -1 when it does not say
     * @param compacted whether the topic is known to be compacted, so that holes are usual
     */
    public Verdict judge(ByteBuffer batches, int validBytes, long asked, long highWatermark, boolean compacted) {
        long expected = asked;
        int start = batches.position();
        int at = start;
        while (at < start + validBytes) {
            long base = BatchHeader.baseOffset(batches, at);
            // a compressed message of v0/v1 carries its last offset: nothing to tell a hole by
            if (base > expected && BatchHeader.magic(batches, at) >= 2) {
                if (highWatermark >= 0 && base >= highWatermark) {
                    return new Verdict.Refuse(
                            StatusCode.BATCH_TOO_HIGH.of("offset", base, "highWatermark", highWatermark));
                }
                // what follows in the same answer would contradict a damaged offset; behind the last batch nothing does
                boolean vouched = at + BatchHeader.sizeInBytes(batches, at) < start + validBytes;
                boolean believed = vouched && (compacted || confirmed >= BELIEVED_AFTER);
                if (!believed && !seenBefore(expected, base)) {
                    suspectFrom = expected;
                    suspectTo = base;
                    return new Verdict.Take(at - start);
                }
            }
            expected = BatchHeader.lastOffset(batches, at) + 1;
            at += BatchHeader.sizeInBytes(batches, at);
        }
        return new Verdict.Take(validBytes);
    }

    private boolean seenBefore(long from, long to) {
        boolean same = from == suspectFrom && to == suspectTo;
        if (same) {
            confirmed++;
            suspectFrom = -1;
        }
        return same;
    }
}
