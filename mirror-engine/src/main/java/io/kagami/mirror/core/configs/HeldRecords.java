package io.kagami.mirror.core.configs;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Map;

/** The kinds of records that a topic keeps although the source removes them. */
public record HeldRecords(boolean deleted, boolean compacted) {
    public static final HeldRecords NONE = new HeldRecords(false, false);

    /** What the topic's markers hold. */
    public static HeldRecords marked(DestinationConfigs topic) {
        return marked(topic.overrides());
    }

    public static HeldRecords marked(Map<String, String> overrides) {
        return new HeldRecords(
                Boolean.parseBoolean(overrides.get(RetentionRules.START_HELD)),
                Boolean.parseBoolean(overrides.get(RetentionRules.COMPACTION_HELD)));
    }

    /** Says what clients of a stopped topic cannot do, and how to end the hold. Requires {@link #any}. */
    public Notice afterStop() {
        String start = RetentionRules.START_HELD + "=false";
        String compaction = RetentionRules.COMPACTION_HELD + "=false";
        return StatusCode.HELD_AFTER_STOP.of(
                "removed",
                participle(),
                "config",
                deleted && compacted ? start + "," + compaction : deleted ? start : compaction);
    }

    public boolean any() {
        return deleted || compacted;
    }

    public HeldRecords plus(HeldRecords other) {
        return new HeldRecords(deleted || other.deleted, compacted || other.compacted);
    }

    public HeldRecords minus(HeldRecords other) {
        return new HeldRecords(deleted && !other.deleted, compacted && !other.compacted);
    }

    /** What the source does to them. Requires {@link #any}. */
    public String participle() {
        return deleted && compacted ? "deleted or compacted" : deleted ? "deleted" : "compacted";
    }
}
