package io.kagami.mirror;

import io.kagami.mirror.loop.Halt;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Reason;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;

/** Fragments that the messages of several packages share. */
public final class Texts {
    private static final int ITEMS_MAX = 5;
    public static final int NAMES_MAX = 20;

    private Texts() {}

    /** The failure's message, or its class name if it has none. */
    public static String reason(Throwable failure) {
        Throwable cause = Causes.of(failure);
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    /** As {@link #reason}, for the value of a notice that the user of a move may read. */
    public static Reason why(Throwable failure) {
        return Causes.of(failure) instanceof Halt halt ? Reason.of(halt.notice()::text) : Reason.plain(reason(failure));
    }

    /** The first five items, and the number of the others. */
    public static String some(List<String> items) {
        return Printable.list(items, Function.identity(), ITEMS_MAX);
    }

    /** At most twenty items, and the number of the others. */
    public static <T> String named(Collection<T> items, Function<T, String> text) {
        return Printable.list(items, text, NAMES_MAX);
    }
}
