package io.kagami.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Comma-separated lists of names and regular expressions. */
public final class PatternList {
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9._-]+");

    private PatternList() {}

    public static boolean isName(String word) {
        return NAME.matcher(word).matches();
    }

    /**
     * A name matches only itself, and any other word is a pattern for the whole name. The words must be those of this process's own user, because a
     * pattern can take unbounded time.
     *
     * @throws java.util.regex.PatternSyntaxException if a word is neither
     */
    public static Predicate<String> anyOf(List<String> words) {
        List<Pattern> patterns = words.stream()
                .map(word -> Pattern.compile(word, isName(word) ? Pattern.LITERAL : 0))
                .toList();
        return name ->
                patterns.stream().anyMatch(pattern -> pattern.matcher(name).matches());
    }

    /** Splits at commas, except escaped ones and those inside a repeat such as {1,3} or a character class. Entries are stripped and may be empty. */
    public static List<String> split(String text) {
        List<String> entries = new ArrayList<>();
        int start = 0;
        int classDepth = 0;
        int lastClassEnd = text.lastIndexOf(']');
        for (int at = 0; at < text.length(); at++) {
            char c = text.charAt(at);
            if (c == '\\') {
                at++;
            } else if (c == '[' && at < lastClassEnd && (classDepth == 0 || text.startsWith("[:", at))) {
                classDepth++;
            } else if (c == ']' && classDepth > 0) {
                classDepth--;
            } else if (c == ',' && classDepth == 0 && !insideRepeat(text, at)) {
                entries.add(text.substring(start, at).strip());
                start = at + 1;
            }
        }
        entries.add(text.substring(start).strip());
        return entries;
    }

    private static boolean insideRepeat(String text, int comma) {
        int before = comma - 1;
        while (before >= 0 && Character.isDigit(text.charAt(before))) {
            before--;
        }
        int after = comma + 1;
        while (after < text.length() && Character.isDigit(text.charAt(after))) {
            after++;
        }
        return text.startsWith("{", before) && text.startsWith("}", after);
    }
}
