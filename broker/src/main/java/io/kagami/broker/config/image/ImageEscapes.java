package io.kagami.broker.config.image;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kafka's images write variables into a properties file, whose syntax consumes backslashes. Kagami's takes values literally, so it follows
 * that syntax only for a value that would be invalid otherwise.
 */
final class ImageEscapes {
    private static final Pattern ADDRESSES = Pattern.compile(
            "(advertised\\.)?listeners|listener\\.security\\.protocol\\.map|controller\\.quorum\\.(voters|bootstrap\\.servers)");
    private static final Pattern QUOTED_OR_BACKSLASH =
            Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+'|\\\\", Pattern.DOTALL);
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:\\R\\h*|(.)|\\z)");

    private ImageEscapes() {}

    static String read(String key, String value) {
        boolean escaped = key.endsWith("sasl.jaas.config")
                ? QUOTED_OR_BACKSLASH.matcher(value).results().anyMatch(token -> token.group()
                        .equals("\\"))
                : value.startsWith("-----BEGIN ") || ADDRESSES.matcher(key).matches();
        return escaped ? ESCAPE.matcher(value).replaceAll(escape -> unescaped(escape.group(1))) : value;
    }

    /** @param character null at the end of a line */
    private static String unescaped(String character) {
        return switch (character == null ? "" : character) {
            case "n" -> "\n";
            case "r" -> "\r";
            case "t" -> "\t";
            case "" -> "";
            default -> Matcher.quoteReplacement(character);
        };
    }
}
