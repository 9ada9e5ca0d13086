package io.kagami.mirror.undo.core;

/** What has happened to a topic on the source. */
public enum Mistake {
    DELETED("was deleted"),
    RECREATED("was recreated"),
    CONFIG("had its retention or cleanup policy changed"),
    DELETE_RECORDS("has lost records");

    private final String phrase;

    Mistake(String phrase) {
        this.phrase = phrase;
    }

    /** It follows "the topic". */
    public String phrase() {
        return phrase;
    }

    /** Whether the source's topic is no longer the one that was mirrored. */
    public boolean replacesTopic() {
        return this == DELETED || this == RECREATED;
    }
}
