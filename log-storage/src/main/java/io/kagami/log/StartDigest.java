package io.kagami.log;

/**
 * A digest of the last deleted record of a log. It lets a mirror compare that record with the source's.
 *
 * @param startOffset the offset after the record
 * @param value not negative; the log does not interpret it
 */
public record StartDigest(long startOffset, int value) {}
