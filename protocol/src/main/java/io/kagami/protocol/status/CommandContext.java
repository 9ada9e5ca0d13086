package io.kagami.protocol.status;

import java.util.Collection;
import java.util.List;

/**
 * What the printer of a {@link Notice} knows for the nouns and commands in it.
 *
 * @param mirror null if it is unknown
 * @param topics those that the notice is about; empty if they are unknown
 * @param connection the options that reach the cluster, as words
 * @param move whether the reader moves topics, and has no Kagami cluster
 */
public record CommandContext(String mirror, List<String> topics, List<String> connection, boolean move) {
    public static final CommandContext NONE = new CommandContext(null, List.of(), List.of());

    /** For the user of {@code kagami move}, who reads {@link MoveWords}. */
    public static final CommandContext MOVE = new CommandContext(null, List.of(), List.of(), true);

    /** A command for more topics would fill the screen. */
    private static final int TOPICS_MAX = 10;

    public CommandContext(String mirror, List<String> topics, List<String> connection) {
        this(mirror, topics, connection, false);
    }

    public CommandContext withMirror(String other) {
        return new CommandContext(other, topics, connection, move);
    }

    /** @param topic null if it is unknown */
    public CommandContext withTopic(String topic) {
        return withTopics(topic == null ? List.of() : List.of(topic));
    }

    /** Too many topics count as unknown, because a command must select neither more nor fewer than the notice is about. */
    public CommandContext withTopics(Collection<String> others) {
        List<String> distinct = others.stream().distinct().limit(TOPICS_MAX + 1).toList();
        return new CommandContext(mirror, distinct.size() > TOPICS_MAX ? List.of() : distinct, connection, move);
    }

    /** The text that a broker has sent for these notices. If they suggest a command, it is written anew for this context. */
    public String complete(String sent, List<Notice> notices) {
        return notices.stream().anyMatch(Notice::hasCommand) ? Notice.join(notices, this) : sent;
    }
}
