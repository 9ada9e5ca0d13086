package io.kagami.mirror;

import java.util.Collection;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;

/** Fragments that the messages of several packages share. */
public final class Texts {
    private static final int ITEMS_MAX = 5;
    private static final int NAMES_MAX = 20;

    /** A list ends with the item that reaches this length. */
    private static final int CHARACTERS_MAX = 3_000;

    private Texts() {}

    /** The failure's message, or its class name if it has none. */
    public static String reason(Throwable failure) {
        return failure.getMessage() == null ? failure.getClass().getSimpleName() : failure.getMessage();
    }

    /** The first five items, and the number of the others. */
    public static String some(List<String> items) {
        return list(items, Function.identity(), ITEMS_MAX);
    }

    /** At most twenty items, and the number of the others. */
    public static <T> String named(Collection<T> items, Function<T, String> text) {
        return list(items, text, NAMES_MAX);
    }

    /** The first items, and the number of the others. */
    public static <T> String list(Collection<T> items, Function<T, String> text, int limit) {
        StringJoiner list = new StringJoiner(", ");
        int shown = 0;
        for (T item : items) {
            if (shown == limit || list.length() >= CHARACTERS_MAX) {
                return list + " and " + (items.size() - shown) + " more";
            }
            list.add(text.apply(item));
            shown++;
        }
        return list.toString();
    }
}
