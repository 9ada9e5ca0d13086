package io.kagami.cli.admin;

import java.util.LinkedHashMap;
import java.util.Map;

/** Parses the value of {@code --add-config}. Errors do not quote it, since it may contain a password. */
final class ConfigPairs {
    private ConfigPairs() {}

    /** Commas inside brackets, braces or double quotes belong to the value. Brackets around a whole value are removed. */
    static Map<String, String> parse(String text) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (int start = 0; start < text.length(); ) {
            int end = start;
            while (end < text.length() && text.charAt(end) != ',') {
                end = skip(text, end);
            }
            String pair = text.substring(start, end).strip();
            start = end + 1;
            if (pair.isEmpty()) {
                continue;
            }
            int equals = pair.indexOf('=');
            if (equals <= 0) {
                throw new IllegalArgumentException("entry " + (pairs.size() + 1)
                        + " is not KEY=VALUE; put a value with commas in brackets: k=[a,b]");
            }
            String value = pair.substring(equals + 1).strip();
            boolean bracketed = value.startsWith("[") && skip(value, 0) == value.length();
            pairs.put(pair.substring(0, equals).strip(), bracketed ? value.substring(1, value.length() - 1) : value);
        }
        return pairs;
    }

    /** The position after the character at {@code at}, or after the section that it opens. */
    private static int skip(String text, int at) {
        char c = text.charAt(at);
        if (c == '\\') {
            return Math.min(text.length(), at + 2);
        }
        if (c == '{') {
            return Math.max(at, text.indexOf('}', at)) + 1;
        }
        if (c != '[' && c != '"') {
            return at + 1;
        }
        int end = at + 1;
        while (end < text.length() && text.charAt(end) != (c == '[' ? ']' : '"')) {
            end = c == '[' || text.charAt(end) == '\\' ? skip(text, end) : end + 1;
        }
        if (end == text.length() && c == '[') {
            throw new IllegalArgumentException("a bracket is not closed");
        }
        return end == text.length() ? at + 1 : end + 1;
    }
}
