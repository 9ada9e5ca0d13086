package io.kagami.broker.partition.shard.core;

/** Decides whether the state of a shard may grow. All amounts are estimated bytes of heap, as in {@link Shard#bytes}. */
@FunctionalInterface
public interface Allowance {
    Allowance UNLIMITED = (bytes, existing) -> true;

    /**
     * @param bytes positive
     * @param existing whether a known member, offset or transactional ID grows, which may use a reserve above the limit
     */
    boolean grants(long bytes, boolean existing);

    /**
     * As {@link #grants}, for a committed offset. Offsets cannot take the room that is guaranteed to other state.
     *
     * @param synced whether a mirror commits it, so that a new one must fit into the {@link #syncedShare} of the limit
     */
    default boolean grantsOffset(long bytes, boolean existing, boolean synced) {
        return grants(bytes, existing);
    }

    /** The part of a limit that mirrors may fill. The rest is guaranteed to the members and transactional IDs that arrive after a failover. */
    static long syncedShare(long limit) {
        return limit - limit / 4;
    }

    /** As {@link #grants}, and true for a change that adds nothing. */
    default boolean admits(long bytes, boolean existing) {
        return bytes <= 0 || grants(bytes, existing);
    }

    /** The estimate for the characters of a text, or 0 for null. One character outside Latin-1 makes all take two bytes. */
    static long text(String text) {
        return text == null ? 0 : 2L * text.length();
    }

    /** An ID counts twice, because keys, timers and the responses that list all IDs have copies of it. */
    static long id(String id) {
        return 2 * text(id);
    }
}
