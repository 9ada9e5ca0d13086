package io.kagami.it.twin;

/** What only some clusters can do. */
enum Ability {
    ACLS,
    SHARE_GROUPS,
    TIERED_STORAGE,
    /** Takes a {@code segment.bytes} below 1 MiB. */
    SMALL_SEGMENTS,
    /** Has {@code message.timestamp.difference.max.ms}. */
    ONE_TIMESTAMP_LIMIT,
    /** Has its two successors. */
    TWO_TIMESTAMP_LIMITS
}
