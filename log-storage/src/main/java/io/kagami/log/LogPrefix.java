package io.kagami.log;

import java.nio.ByteBuffer;

/**
 * What a log needs in order to continue after batches that it does not have.
 *
 * @param producers a producer snapshot at the end of the range
 */
public record LogPrefix(EvictedRange range, ByteBuffer producers) {}
