package io.kagami.cli.shell;

import io.kagami.cli.view.TerminalText;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * A line split into words, with the quoting rules of a POSIX shell. Outside quotes, Unicode escapes stand for their character, so a name can be
 * typed as tables print it.
 *
 * @param comment the text from an unquoted {@code #} at the start of a word; empty if there is none
 */
public record Words(String line, List<Word> all, String comment, Ending ending) {
    private static final String NEEDS_ESCAPE = " '\"\\#|<>&;";

    /** {@code start} and {@code end} are positions in the line and include the quotes. */
    public record Word(String text, int start, int end) {}

    public enum Ending {
        COMPLETE,
        OPEN_QUOTE,
        /** The line ends with a backslash. */
        CONTINUED
    }

    public static Words parse(String line) {
        List<Word> words = new ArrayList<>();
        Ending ending = Ending.COMPLETE;
        int at = 0;
        while (at < line.length() && line.charAt(at) != '#') {
            if (Character.isWhitespace(line.charAt(at))) {
                at++;
                continue;
            }
            int start = at;
            StringBuilder text = new StringBuilder();
            char quote = 0;
            while (at < line.length() && (quote != 0 || !Character.isWhitespace(line.charAt(at)))) {
                char c = line.charAt(at++);
                if (c == '\\' && quote != '\'') {
                    if (at == line.length()) {
                        ending = Ending.CONTINUED;
                    } else {
                        at = unescape(line, at, quote != 0, text);
                    }
                } else if (quote == 0 && (c == '\'' || c == '"')) {
                    quote = c;
                } else if (quote != 0 && c == quote) {
                    quote = 0;
                } else {
                    text.append(c);
                }
            }
            words.add(new Word(text.toString(), start, at));
            if (quote != 0 && ending == Ending.COMPLETE) {
                ending = Ending.OPEN_QUOTE;
            }
        }
        return new Words(line, List.copyOf(words), line.substring(at), ending);
    }

    /** Appends the meaning of the escape whose backslash precedes {@code at}, and returns the position after it. */
    private static int unescape(String line, int at, boolean quoted, StringBuilder text) {
        char c = line.charAt(at);
        if (!quoted
                && c == 'u'
                && at + 5 <= line.length()
                && line.substring(at + 1, at + 5).chars().allMatch(HexFormat::isHexDigit)) {
            text.append((char) HexFormat.fromHexDigits(line, at + 1, at + 5));
            return at + 5;
        }
        if (quoted && "\"\\$`".indexOf(c) < 0) {
            text.append('\\');
        }
        text.append(c);
        return at + 1;
    }

    /** Returns printable text that parses as exactly this word. */
    public static String escape(String word) {
        StringBuilder escaped = new StringBuilder();
        word.codePoints().forEach(codePoint -> {
            String character = Character.toString(codePoint);
            if (NEEDS_ESCAPE.contains(character)) {
                escaped.append('\\').append(character);
            } else if (Character.isWhitespace(codePoint)
                    || !TerminalText.escape(character).equals(character)) {
                character.chars().forEach(c -> escaped.append("\\u")
                        .append(HexFormat.of().toHexDigits((char) c)));
            } else {
                escaped.append(character);
            }
        });
        return escaped.toString();
    }

    /** The words without a leading {@code kagami}, which lets commands be pasted from the manual. */
    public List<Word> command() {
        return !all.isEmpty() && all.get(0).text().equals("kagami") ? all.subList(1, all.size()) : all;
    }

    /** The command and its arguments. An unquoted {@code ~/} becomes the home directory, unless that is null. */
    public List<String> arguments(String home) {
        return command().stream()
                .map(word -> home != null && line.startsWith("~/", word.start())
                        ? home + word.text().substring(1)
                        : word.text())
                .toList();
    }

    /** Whether the line has an unquoted operator of a system shell, such as a pipe. */
    public boolean hasOperator() {
        return all.stream()
                .anyMatch(word -> line.substring(word.start(), word.end()).matches("[|&;]+|[12]?[<>].*|\\|\\w+"));
    }
}
