package io.kagami.mirror.core.role;

/** What an operator, a mirror's config or a client can ask of a topic. An option is a command of its own if it has other rules. */
public enum Command {
    START,
    RESTORE,
    PAUSE,
    RESUME,
    RECOVER,
    /** A recover with {@code --recopy}. */
    RECOPY,
    /** {@code topics.exclude} has come to match the topic. */
    EXCLUDE,
    FAILOVER,
    DRAIN,
    FORWARD,
    FORWARD_OFF,
    PUSH,
    PUSH_OFF,
    HANDOVER,
    /** A client deletes the topic or adds partitions. */
    DELETE_OR_GROW,
    DELETE_MIRROR
}
