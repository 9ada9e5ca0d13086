package io.kagami.mirror.kept.core;

import io.kagami.mirror.status.RemovalReach;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * The smallest thing that is accepted or expires: a topic's copy, its hold, its halted partitions, one kept range, or one salvage file.
 *
 * @param lifetimeMs after which it expires without a warning; -1 if only {@code kept.retention.ms} applies
 * @param obstacle why it cannot be accepted now, or null
 * @param detail null if there is none
 */
public record Item(
        String id,
        String topic,
        Uuid topicId,
        Cause cause,
        Amount amount,
        boolean undoable,
        boolean mayExpire,
        long lifetimeMs,
        String detail,
        String obstacle) {
    /** Separates the part of an ID that can change without restarting the item's expiry. */
    private static final String REVISION = "+";

    public Item(
            String id,
            String topic,
            Uuid topicId,
            Cause cause,
            Amount amount,
            boolean undoable,
            boolean mayExpire,
            String detail,
            String obstacle) {
        this(id, topic, topicId, cause, amount, undoable, mayExpire, -1, detail, obstacle);
    }

    public static String id(String topic, Cause cause, KeptId range) {
        return prefix(topic, cause) + range;
    }

    /** Of a predecessor's configs and group offsets. Its ranges are items of their own. */
    public static String idOfPredecessor(String topic, Uuid topicId) {
        return prefix(topic, Cause.RECREATED) + KeptItem.SAVED + "topic-" + topicId;
    }

    public static Optional<KeptId> keptIdOf(String id) {
        return KeptId.parse(id.substring(id.lastIndexOf('/') + 1));
    }

    /** An accept of the ID covers these facts too. */
    public static String revised(String id, Object facts) {
        return id + REVISION + Printable.digest(facts.toString()).substring(0, 8);
    }

    /** The ID without its revision. */
    public String key() {
        return id.contains(REVISION) ? id.substring(0, id.indexOf(REVISION)) : id;
    }

    /**
     * An operator confirms IDs, and the expiry counts time by them. The facts must therefore differ after a further mistake, and be the same on every
     * coordinator.
     */
    public static String id(String topic, Cause cause, Object... facts) {
        return prefix(topic, cause)
                + Printable.digest(List.of(facts).toString()).substring(0, 16);
    }

    private static String prefix(String topic, Cause cause) {
        return topic + "/" + cause + "/";
    }

    public static String topicOf(String id) {
        return id.substring(0, Math.max(0, id.indexOf('/')));
    }

    public static boolean hasCause(String id, Cause cause) {
        return id.startsWith(prefix(topicOf(id), cause));
    }

    /** Whether the ID is that of a range or a file, rather than of records in the topic's log. */
    public static boolean isSaved(String id) {
        return KeptItem.isSaved(id)
                || Stream.of(
                                Cause.DELETED,
                                Cause.RECREATED,
                                Cause.CONFIG_HELD,
                                Cause.RECORDS_HELD,
                                Cause.HELD_AFTER_FAILOVER,
                                Cause.RETENTION_GAP,
                                Cause.UNDOING)
                        .noneMatch(cause -> hasCause(id, cause));
    }

    /** Whether something on the source has caused it, rather than a command on this cluster. */
    boolean isCausedBySource() {
        return !isSaved(id)
                || cause == Cause.RECREATED
                || cause == Cause.UNREAD_DELETED
                || cause == Cause.BEFORE_GAP
                || cause == Cause.SOURCE_TRUNCATED;
    }

    public Item with(Amount counted) {
        return new Item(id, topic, topicId, cause, counted, undoable, mayExpire, lifetimeMs, detail, obstacle);
    }

    /** As an operator gets it; see {@link ListedId}. */
    public Item listed(List<RemovalReach> reaches) {
        return new Item(
                new ListedId(id, reaches).toString(),
                topic,
                topicId,
                cause,
                amount,
                undoable,
                mayExpire,
                lifetimeMs,
                detail,
                obstacle);
    }

    /** Applies the state of the item's topic. It can only take abilities away, and the first obstacle stays. */
    public Item restrict(boolean canUndo, boolean canExpire, String otherObstacle) {
        return new Item(
                id,
                topic,
                topicId,
                cause,
                amount,
                undoable && canUndo,
                mayExpire && canExpire,
                lifetimeMs,
                detail,
                obstacle == null ? otherObstacle : obstacle);
    }
}
