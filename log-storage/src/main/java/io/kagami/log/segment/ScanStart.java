package io.kagami.log.segment;

/**
 * A batch before which a search touches neither the segment file nor its index.
 *
 * @param offset its base offset
 * @param entry the first entry of the offset index that does not lie before it
 */
public record ScanStart(long offset, int position, int entry) {
    /** A search of the whole segment. */
    public static final ScanStart SEGMENT = new ScanStart(Long.MIN_VALUE, 0, 0);
}
