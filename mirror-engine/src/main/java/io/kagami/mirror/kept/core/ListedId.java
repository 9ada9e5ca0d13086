package io.kagami.mirror.kept.core;

import io.kagami.mirror.status.RemovalReach;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The ID of an item as an operator has got it. That of a held config also tells what its count has covered, so that any coordinator can keep the rest.
 *
 * @param reaches by partition; empty for any other item, and for an expiry
 */
public record ListedId(String itemId, List<RemovalReach> reaches) {
    private static final String SEPARATOR = "+@";
    private static final int RADIX = Character.MAX_RADIX;
    private static final Pattern REACH = Pattern.compile("([0-9a-z]{1,12})\\.([0-9a-z]{1,12})");

    /** An ID is one string of Kafka's protocol. The partitions that do not fit count as not seen. */
    private static final int CHARACTERS_MAX = 32_000;

    /** Whatever is malformed counts as not seen, which only keeps more. */
    public static ListedId parse(String text) {
        int at = text.indexOf(SEPARATOR);
        return at < 0
                ? new ListedId(text, List.of())
                : new ListedId(
                        text.substring(0, at),
                        Stream.of(text.substring(at + SEPARATOR.length()).split(",", -1))
                                .map(REACH::matcher)
                                .map(each -> each.matches()
                                        ? new RemovalReach(
                                                Long.parseLong(each.group(1), RADIX),
                                                Long.parseLong(each.group(2), RADIX))
                                        : RemovalReach.NONE)
                                .toList());
    }

    public RemovalReach reach(int partition) {
        return partition < reaches.size() ? reaches.get(partition) : RemovalReach.NONE;
    }

    @Override
    public String toString() {
        String all = reaches.stream()
                .map(each -> Long.toString(each.startOffset(), RADIX) + "." + Long.toString(each.endOffset(), RADIX))
                .collect(Collectors.joining(","));
        return reaches.isEmpty()
                ? itemId
                : itemId
                        + SEPARATOR
                        + (all.length() <= CHARACTERS_MAX
                                ? all
                                : all.substring(0, all.lastIndexOf(',', CHARACTERS_MAX)));
    }
}
