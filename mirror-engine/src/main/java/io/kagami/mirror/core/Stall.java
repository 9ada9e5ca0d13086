package io.kagami.mirror.core;

import java.util.Locale;

/** Why a partition that is behind, or not known to be caught up, makes no progress. */
public enum Stall {
    FAILED("the partition has failed; see --describe --failed"),
    LOG_OFFLINE("the destination log is offline; see the server log"),
    LOG_BLOCKED("writes to the destination log directory do not complete; check whether its disk is full or hangs"),
    SOURCE_UNREACHABLE("the source leader does not respond"),
    ALIGNMENT("the log is not aligned with the source yet"),
    PRIORITY("the partition is waiting for priority.topics to catch up"),
    NOT_FETCHING("no source leader accepts fetch requests for the partition"),
    THROTTLED("a source quota or a mirror throttle delays fetch requests"),
    LINK_BUSY("the backlogs of other partitions fill the link to the source"),
    REPLICATION("the followers have not replicated the fetched records; check the ISR and min.insync.replicas"),
    NO_DATA("the source returns no usable records for the partition"),
    NO_LEADER("the destination partition has no leader; /health/ready names the nodes or disks that it waits for");

    private final String text;

    Stall(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** The value of the metric label. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
