package io.kagami.protocol.status;

import io.kagami.protocol.Layout;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;

/**
 * What a cluster keeps of one topic for one cause, although the source no longer has it.
 *
 * @param ids identify its parts, such as ranges. An accept removes only the parts that it names, and a further mistake has a new ID.
 * @param records what an accept removes; -1 if that is unknown
 * @param exact false if {@code records} is only an upper bound
 * @param bytes of one replica, or -1; an estimate for a part of a log
 * @param expiresAtMs the earliest time at which a part expires, or -1
 * @param detail the held changes, or null
 * @param obstacle why an accept would be refused now, or null
 */
public record KeptItem(
        String topic,
        Cause cause,
        List<String> ids,
        long records,
        boolean exact,
        long bytes,
        boolean undoable,
        Expiry expiry,
        long expiresAtMs,
        @Layout.Nullable String detail,
        @Layout.Nullable String obstacle) {
    /** The optional value of a dry run's count, which the request that confirms it sends back. */
    public static final String ID = "keptId";

    /** Begins the last part of the ID of whatever has left its topic, also if its cause {@link Cause#isInLog}. */
    public static final String SAVED = "kept-";

    /** The names are published. */
    public enum Cause {
        DELETED("deleted on the source", "deletes the copy and its group offsets"),
        RECREATED("recreated on the source", "deletes the old topic and its group offsets, and mirrors the new topic"),
        CONFIG_HELD(
                "its config was changed on the source",
                "applies the source's configs, which remove these records, and later ones as on the source"),
        /** The source has reverted its change, or the records could not be saved to a file. */
        RECORDS_HELD("removed on the source", "removes the records"),
        HELD_AFTER_FAILOVER("held since before the failover", "lets retention and compaction run again"),
        RETENTION_GAP("halted at a retention gap", "removes the records before the gap, and resumes mirroring"),
        /** The whole log, while its undo is running or unfinished. */
        UNDOING("its undo has not finished", "is refused"),
        /** The log that a retention gap has emptied, if no group needed it. */
        BEFORE_GAP("removed at a retention gap"),
        UNREAD_DELETED("deleted before they were read"),
        /** By a DeleteRecords that has passed no group. */
        PURGED("purged on the source"),
        SOURCE_TRUNCATED("lost in an election on the source"),
        /** By a restore, a recopy or a consistent failover. */
        DISCARDED("truncated by a command"),
        UNDONE("removed by an undo"),
        TAIL("saved from the source"),
        DAMAGE("damaged or invalid"),
        UNRECORDED("saved without a ledger entry"),
        /** They were not copied back, and the source may have lost them. */
        HANDOVER("handed over, and not mirrored back"),
        /** Offsets in which an accepted config removes more than its preview has counted. */
        UNCOUNTED("saved before a config was accepted"),
        UNKNOWN("kept by a later release", "removes the records");

        private final String text;
        private final String effect;

        Cause(String text) {
            this(text, "deletes the kept records");
        }

        Cause(String text, String effect) {
            this.text = text;
            this.effect = effect;
        }

        public String text() {
            return text;
        }

        /** Whether an undo can put such records back below the log's start. */
        public boolean isPurge() {
            return this == UNREAD_DELETED || this == PURGED || this == BEFORE_GAP;
        }

        /** Whether such a range needs no decision: it has no ledger entry, and ends after its lifetime, or on a full disk. */
        public boolean endsByItself() {
            return this == PURGED || this == UNCOUNTED;
        }

        /** Whether such records can be in the topic's log. */
        public boolean isInLog() {
            return compareTo(UNDOING) <= 0;
        }

        /** What an accept does. */
        public String effect() {
            return effect;
        }
    }

    /** The most urgent comes first. The names are published. */
    public enum Expiry {
        /** The warning before the expiry has begun. */
        IMMINENT,
        /** So much is affected at once that an operator must decide. */
        STOPPED,
        SCHEDULED,
        /** {@code kept.exempt} matches the topic. */
        EXEMPT,
        /** The mirror has no {@code kept.retention.ms}, or such an item never expires. */
        NEVER,
        UNKNOWN
    }

    public static boolean isSaved(String id) {
        return id.startsWith(SAVED, id.lastIndexOf('/') + 1);
    }

    /** Whether records are still in the topic's log. Such items of one topic overlap, so they are accepted together. */
    public boolean isInLog() {
        return cause.isInLog() && !ids.stream().allMatch(KeptItem::isSaved);
    }

    /** The kept ranges among its parts. */
    public List<KeptId> ranges() {
        return ids.stream()
                .flatMap(id -> KeptId.parse(id.substring(id.lastIndexOf('/') + 1)).stream())
                .toList();
    }

    public KeptItem withoutIds() {
        return new KeptItem(
                topic, cause, List.of(), records, exact, bytes, undoable, expiry, expiresAtMs, detail, obstacle);
    }

    /** The number of records as people read it. */
    public String recordsText() {
        return records < 0 ? "?" : (exact ? "" : "up to ") + String.format(Locale.ROOT, "%,d", records);
    }

    /** A time is rounded down, so that nothing expires before it. */
    public String untilText() {
        return switch (expiry) {
            case IMMINENT, SCHEDULED ->
                Instant.ofEpochMilli(expiresAtMs)
                        .truncatedTo(ChronoUnit.MINUTES)
                        .toString();
            case STOPPED -> "no expiry: too much is affected";
            case EXEMPT -> "you decide (exempt)";
            case NEVER, UNKNOWN -> "you decide";
        };
    }

    /** Describes what an accept removes. */
    public Notice toNotice() {
        return StatusCode.KEPT_RECORDS
                .of("why", cause.text(), "records", recordsText(), "effect", cause.effect())
                .with("kind", cause);
    }
}
