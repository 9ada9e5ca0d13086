package io.kagami.protocol.status;

import java.util.Collection;
import java.util.List;

/**
 * What the printer of a {@link Notice} knows for the commands in it.
 *
 * @param mirror null if it is unknown
 * @param topics those that the notice is about; empty if they are unknown
 * @param connection the options that reach the cluster, as words
 */
public record CommandContext(String mirror, List<String> topics, List<String> connection) {
    public static final CommandContext NONE = new CommandContext(null, List.of(), List.of());

    public static final CommandContext MOVE = NONE;

    /** A command for more topics would fill the screen. */
    private static final int TOPICS_MAX = 10;

    public CommandContext withMirror(String other) {
        return new CommandContext(other, topics, connection);
    }

    /** @param topic null if it is unknown */
    public CommandContext withTopic(String topic) {
        return withTopics(topic == null ? List.of() : List.of(topic));
    }

    /** Too many topics count as unknown, because a command must select neither more nor fewer than the notice is about. */
    public CommandContext withTopics(Collection<String> others) {
        List<String> distinct = others.stream().distinct().limit(TOPICS_MAX + 1).toList();
        return new CommandContext(mirror, distinct.size() > TOPICS_MAX ? List.of() : distinct, connection);
    }

    /** The text that a broker has sent for these notices. If they suggest a command, it is written anew for this context. */
    public String complete(String sent, List<Notice> notices) {
        return notices.stream().anyMatch(Notice::hasCommand) ? Notice.join(notices, this) : sent;
    }
}
