package io.kagami.mirror;

import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/** Fragments that the messages of several packages share. */
public final class Texts {
    private static final int ITEMS_MAX = 5;
    private static final int NAMES_MAX = 20;

    private Texts() {}

    /** The failure's message, or its class name if it has none. */
    public static String reason(Throwable failure) {
        return failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    }

    /** The first five items, and the number of the others. */
    public static String some(List<String> items) {
        return list(items, Function.identity(), ITEMS_MAX);
    }

    /** The first twenty items, and the number of the others. */
    public static <T> String named(Collection<T> items, Function<T, String> text) {
        return list(items, text, NAMES_MAX);
    }

    private static <T> String list(Collection<T> items, Function<T, String> text, int limit) {
        return items.stream().limit(limit).map(text).collect(Collectors.joining(", "))
                + (items.size() > limit ? " and " + (items.size() - limit) + " more" : "");
    }

    public static String recreated(Uuid is, Uuid was) {
        return "the topic was recreated on the source: its ID is " + is + ", was " + was
                + ". The destination keeps its records; to mirror the new topic, stop and "
                + "delete the destination topic, then start it again";
    }
}
