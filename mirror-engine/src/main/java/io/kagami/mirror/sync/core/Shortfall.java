package io.kagami.mirror.sync.core;

/** Why a partition may lack records that the source had at a sync round. The ordinals are stored. */
public enum Shortfall {
    PAUSED("paused"),
    FAILED("failed"),
    STOPPED("failed over earlier"),
    OPEN_TRANSACTION("open transaction"),
    BEHIND("behind"),
    UNKNOWN("lag unknown");

    private final String text;

    Shortfall(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }
}
