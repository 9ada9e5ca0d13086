package io.kagami.mirror.sync.core;

/** Why a partition may lack records that the source had at a sync round. The codes are stored. */
public enum Shortfall {
    PAUSED(0, "paused"),
    FAILED(1, "failed"),
    STOPPED(2, "failed over earlier"),
    OPEN_TRANSACTION(3, "open transaction"),
    BEHIND(4, "behind"),
    UNKNOWN(5, "lag unknown"),
    NOT_MIRRORED(6, "not mirrored");

    private final int code;
    private final String text;

    Shortfall(int code, String text) {
        this.code = code;
        this.text = text;
    }

    public int code() {
        return code;
    }

    public String text() {
        return text;
    }
}
