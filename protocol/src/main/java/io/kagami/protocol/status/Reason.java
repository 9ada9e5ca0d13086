package io.kagami.protocol.status;

import java.util.function.Function;

/**
 * The words of one notice as a value of another. A value is never rewritten, and a notice is stored and sent before its reader is known. So a reason is
 * worded at once for both kinds of reader.
 */
public record Reason(String text, String inMove) {
    /** @param words such as {@code notice::cause} */
    public static Reason of(Function<CommandContext, String> words) {
        return new Reason(words.apply(CommandContext.NONE), words.apply(CommandContext.MOVE));
    }

    public static Reason plain(String text) {
        return new Reason(text, text);
    }

    public String in(CommandContext context) {
        return context.move() ? inMove : text;
    }
}
