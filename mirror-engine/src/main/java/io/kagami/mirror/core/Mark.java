package io.kagami.mirror.core;

/** What the engine notes on a stored operation or a topic's desired state. No request can name one. */
public enum Mark implements Flag {
    /** The desired state of a recover request, which each partition applies once. */
    RECOVER("recover"),
    /** A topic from the start of a restore to its end, also through a pause or a recover. */
    RESTORE("restore"),
    /** The desired state that a handover has set. */
    HANDOVER("handover"),
    /** A topic from a handover until it has copied the pushed records back, also through a pause or a recover. */
    COPY_BACK("copy-back"),
    /** An unfinished recopy whose permit a later command has withdrawn. It permits nothing. */
    RECOPYING("recopying"),
    /** A failover whose mode comes from the mirror's configs. This and the next are stored from format version 9. */
    STORED_MODE("stored-mode"),
    /** A failover whose offset gap comes from the mirror's configs. */
    STORED_GAP("stored-gap"),
    /** The stop, the push and the handover of an undo. This and the next two are stored from format version 10. */
    UNDO("undo"),
    /** An undo that returns to a point of the backup. */
    TO_POINT("to-point"),
    /** An accept that {@code kept.retention.ms} has begun. */
    EXPIRED("expired");

    private final String storedName;

    Mark(String storedName) {
        this.storedName = storedName;
    }

    @Override
    public String storedName() {
        return storedName;
    }
}
