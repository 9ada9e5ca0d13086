package io.kagami.protocol.records;

/** A batch decompresses to more than the reader's limit. */
public final class InflatedTooLarge extends MalformedRecords {
    private static final long serialVersionUID = 1L;

    InflatedTooLarge(String message) {
        super(message);
    }
}
