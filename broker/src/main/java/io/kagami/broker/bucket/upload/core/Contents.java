package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.OffsetRanges;

/**
 * What a read of {@code [startOffset, endOffset)} has found.
 *
 * @param compactedTo records below this offset may have replaced some in the range; 0 if compaction has not reached it
 * @param lost the offsets that have placeholders
 */
public record Contents(long startOffset, long endOffset, LastBatch last, long compactedTo, OffsetRanges lost) {}
