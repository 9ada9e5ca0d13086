package io.kagami.cli.view;

import java.util.ArrayList;
import java.util.List;

/** Shortens and wraps text to a number of columns. */
public final class TextFit {
    private TextFit() {}

    static String truncate(String text, int width, boolean unicode) {
        return text.length() <= width ? text : text.substring(0, Math.max(0, width - 1)) + ellipsis(unicode);
    }

    /** Removes the middle, since names often differ only at one end. */
    static String abbreviate(String name, int width, boolean unicode) {
        return name.length() <= width
                ? name
                : name.substring(0, (width - 1) / 2) + ellipsis(unicode) + name.substring(name.length() - width / 2);
    }

    /** Escapes control characters, breaks at spaces where possible, and truncates the last line that is allowed. */
    public static List<String> wrap(String text, int width, int linesMax, boolean unicode) {
        List<String> lines = new ArrayList<>();
        String rest = TerminalText.escape(text);
        while (rest.length() > width && lines.size() < linesMax - 1) {
            int space = rest.lastIndexOf(' ', width);
            int end = space > 0 ? space : width;
            lines.add(rest.substring(0, end));
            rest = rest.substring(end).stripLeading();
        }
        lines.add(truncate(rest, width, unicode));
        return lines;
    }

    private static String ellipsis(boolean unicode) {
        return unicode ? "…" : "~";
    }
}
