package io.kagami.mirror.core.config;

/** The kinds of records that a topic keeps although the source removes them. */
public record HeldRecords(boolean deleted, boolean compacted) {
    public static final HeldRecords NONE = new HeldRecords(false, false);

    /** What the topic's markers hold. */
    public static HeldRecords marked(DestinationConfigs topic) {
        return new HeldRecords(
                RetentionRules.isStartHeld(topic),
                Boolean.parseBoolean(topic.overrides().get(RetentionRules.COMPACTION_HELD)));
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
