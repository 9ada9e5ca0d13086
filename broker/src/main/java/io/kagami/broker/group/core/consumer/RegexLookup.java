package io.kagami.broker.group.core.consumer;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.BoundedRegex;
import io.kagami.protocol.Printable;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * A shard's reply to a heartbeat whose regex must first be matched against the topics. The shard runs on a partition loop, so the caller
 * resolves the regex on another thread and repeats the heartbeat with the {@link Result}.
 *
 * @param refresh whether the group has earlier matches, with which the heartbeat can go on
 */
public record RegexLookup(String regex, ClusterImage image, boolean refresh) {
    /** The parser's message quotes the expression. */
    private static final int ERROR_CHARACTERS_MAX = 2_000;

    /**
     * @param topics null if the lookup failed or was skipped
     * @param error null unless it failed
     */
    public record Result(RegexLookup lookup, NavigableSet<String> topics, String error) {}

    /** @param matches whether a topic matches and the member may see it */
    public Result resolve(BiPredicate<BoundedRegex, String> matches) {
        try {
            BoundedRegex compiled = BoundedRegex.compile(regex, false);
            return new Result(
                    this,
                    image.topics().keySet().stream()
                            .filter(topic -> !OwnTopics.isKept(topic) && matches.test(compiled, topic))
                            .collect(Collectors.toCollection(TreeSet::new)),
                    null);
        } catch (BoundedRegex.Invalid e) {
            return new Result(
                    this,
                    null,
                    "The regular expression is not valid: " + Printable.shorten(e.getMessage(), ERROR_CHARACTERS_MAX));
        }
    }

    /** A later heartbeat repeats the lookup. */
    public Result skip() {
        return new Result(this, null, null);
    }
}
