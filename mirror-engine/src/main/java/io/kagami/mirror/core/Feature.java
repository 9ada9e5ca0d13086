package io.kagami.mirror.core;

/**
 * A capability that the previous release lacks, so that it must not be used during a rolling upgrade until every node has it. No node runs beside an
 * earlier release than that. Features are not stored; the nodes register their versions.
 */
public enum Feature {
    /** All that format version 11 adds to the stored forms and to the calls between nodes. */
    FORMAT_11(9);

    private final int metadataVersion;

    Feature(int metadataVersion) {
        this.metadataVersion = metadataVersion;
    }

    /** The first one that has the feature. */
    public int metadataVersion() {
        return metadataVersion;
    }
}
