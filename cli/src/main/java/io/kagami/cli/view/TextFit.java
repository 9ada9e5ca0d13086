package io.kagami.cli.view;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Shortens and wraps text to a number of columns. */
public final class TextFit {
    private static final Pattern WORD = Pattern.compile("(?:[^ `]++|`[^`]*+`|`)++");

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

    /** Escapes control characters and breaks only at spaces outside backticks, so that a path or a command can be pasted. */
    static List<String> wrapWords(String text, int width) {
        List<String> lines = new ArrayList<>();
        String line = "";
        for (String word : WORD.matcher(TerminalText.escape(text))
                .results()
                .map(MatchResult::group)
                .toList()) {
            if (!line.isEmpty() && line.length() + 1 + word.length() > width) {
                lines.add(line);
                line = "";
            }
            line = line.isEmpty() ? word : line + " " + word;
        }
        lines.add(line);
        return lines;
    }

    private static String ellipsis(boolean unicode) {
        return unicode ? "…" : "~";
    }
}
