package io.kagami.mirror.core;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds filter patterns that are valid but probably do not mean what their author intended. */
public final class PatternAdvice {
    /** A star at the start, or after a literal character of a name. */
    private static final Pattern GLOB_STAR = Pattern.compile("(^|(?<!\\\\)[\\w-]|\\\\[.-])\\*");

    private PatternAdvice() {}

    /** The regular expression that was probably meant, if the pattern looks like a shell glob. */
    public static Optional<String> globAsRegex(String pattern) {
        String regex = GLOB_STAR.matcher(pattern).replaceAll("$1.*");
        return regex.equals(pattern) ? Optional.empty() : Optional.of(regex);
    }

    public static Optional<Notice> globWarning(String key, String pattern) {
        return globAsRegex(pattern)
                .map(regex -> StatusCode.PATTERN_GLOB
                        .of("config", key, "pattern", pattern, "regex", regex)
                        .map(Printable::text));
    }

    /** An error for a valid pattern that no topic name could match. */
    public static Optional<String> topicError(String pattern) {
        return RegexShape.whyNoTopicMatches(pattern)
                .map(why -> "has the pattern " + pattern + ", but " + why
                        + "; write patterns without quotes or trailing comments, and separate them with commas");
    }

    /**
     * A warning about a pattern that matches nothing or looks like a glob.
     *
     * @param subject what the pattern selects, such as "topic of the source"
     */
    public static Optional<Notice> warning(String key, String pattern, boolean matchesNothing, String subject) {
        if (!matchesNothing) {
            return globWarning(key, pattern);
        }
        Optional<String> meant = globAsRegex(pattern);
        boolean quoted = meant.isEmpty() && (pattern.startsWith("\"") || pattern.startsWith("'"));
        Notice unmatched = StatusCode.PATTERN_UNMATCHED
                .of("config", key, "pattern", pattern, "subject", subject)
                .with("reason", quoted ? "its quotes are part of the pattern" : null);
        return Optional.of(
                unmatched.with("regex", quoted ? null : meant.orElse(null)).map(Printable::text));
    }
}
