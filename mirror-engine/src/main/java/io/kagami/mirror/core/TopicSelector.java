package io.kagami.mirror.core;

import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.status.CommandText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Include and exclude patterns over topic names: full matches, in time linear in the name; exclude wins. */
public final class TopicSelector {
    public static final String EXCLUDE_DEFAULT = ClusterTopics.PATTERN;
    /** The names that get no prefix. */
    public static final String UNDERSCORED = "__.*";
    /** Stands for every topic that is not excluded. */
    public static final String ALL = "all";
    /** Longest pattern accepted; RE2 programs grow with it. */
    public static final int PATTERN_CHARS_MAX = 1000;
    /** Bounds the memory of one compiled list, in instructions. */
    private static final int LIST_SIZE_MAX = 1_000_000;
    /** Bounds the work of a new list for each character of a name. */
    private static final int LIST_STEPS_MAX = 20_000;

    private static final int NAME_LENGTH_MAX = 249;

    private final List<BoundedRegex> include;
    private final List<BoundedRegex> exclude;
    private final TopicPrefix prefix;

    /** Includes further topics by their destination names; null if there are none. */
    private final Predicate<String> started;

    private TopicSelector(
            List<BoundedRegex> include, List<BoundedRegex> exclude, TopicPrefix prefix, Predicate<String> started) {
        this.started = started;
        this.prefix = prefix;
        this.include = include;
        this.exclude = exclude;
    }

    /** @throws IllegalArgumentException that names the pattern and what is wrong with it */
    public static TopicSelector of(List<String> include, List<String> exclude) {
        return new TopicSelector(compile(include), compile(exclude), TopicPrefix.NONE, null);
    }

    /** A selector of destination names that applies these patterns to their source names. No pattern matches a name without the prefix. */
    public TopicSelector under(TopicPrefix other) {
        return new TopicSelector(include, exclude, other, started);
    }

    /** Also includes the topics that earlier starts select. */
    public TopicSelector with(StartedTopics further) {
        return new TopicSelector(include, exclude, prefix, further.patterns().isEmpty() ? null : further.compile());
    }

    /** Also excludes the {@link #UNDERSCORED} names. */
    public TopicSelector withoutUnderscored() {
        return new TopicSelector(
                include,
                Stream.concat(exclude.stream(), compile(List.of(UNDERSCORED)).stream())
                        .toList(),
                prefix,
                started);
    }

    /** Undoes {@link #with}. */
    public TopicSelector withoutStarted() {
        return new TopicSelector(include, exclude, prefix, null);
    }

    /** Included and not excluded. */
    public boolean matches(String topic) {
        return excludedBy(topic) == null && includes(topic);
    }

    /** As {@link #matches}, but true without a match if that would cost more than any topic name can. A client chooses the length of a group ID. */
    public boolean mayMatch(String name) {
        return (name.length() > NAME_LENGTH_MAX
                        && (steps(include) + steps(exclude)) * name.length() > (long) LIST_STEPS_MAX * NAME_LENGTH_MAX)
                || matches(name);
    }

    private static long steps(List<BoundedRegex> patterns) {
        return patterns.stream().mapToLong(BoundedRegex::stepsPerCharacter).sum();
    }

    /**
     * Compiles a list from a request. A stored list is exempt from the limit on its work, so that its mirror keeps running.
     *
     * @throws IllegalArgumentException as {@link #of}
     */
    public static List<BoundedRegex> admit(List<String> patterns) {
        List<BoundedRegex> compiled = compile(patterns);
        if (steps(compiled) > LIST_STEPS_MAX) {
            throw new IllegalArgumentException(
                    "has patterns that together are too expensive to match; use fewer or simpler ones");
        }
        return compiled;
    }

    /** Whether it includes nothing at all. */
    public boolean isEmpty() {
        return include.isEmpty() && started == null;
    }

    public boolean includes(String topic) {
        return firstMatch(include, topic) != null
                || (started != null && prefix.toSource(topic).isPresent() && started.test(topic));
    }

    /** The exclude pattern that matches, or null. */
    public String excludedBy(String topic) {
        return firstMatch(exclude, topic);
    }

    private String firstMatch(List<BoundedRegex> patterns, String topic) {
        String name = prefix.toSource(topic).orElse(null);
        for (BoundedRegex pattern : patterns) {
            if (name != null && pattern.matches(name)) {
                return pattern.text();
            }
        }
        return null;
    }

    /** Whether a word is the topic's name, either plain or escaped as in a suggested command. */
    public static boolean isNamed(Collection<String> words, String topic) {
        return (words.contains(topic) && !topic.equals(ALL)) || words.contains(CommandText.onlyMatching(topic));
    }

    /** Whether a word of a command can only be a topic name: no character that Kafka forbids in names. */
    public static boolean plainName(String word) {
        if (word.isEmpty() || word.length() > NAME_LENGTH_MAX) {
            return false;
        }
        for (int i = 0; i < word.length(); i++) {
            char c = word.charAt(i);
            boolean legal = (c >= 'a' && c <= 'z')
                    || (c >= 'A' && c <= 'Z')
                    || (c >= '0' && c <= '9')
                    || c == '.'
                    || c == '_'
                    || c == '-';
            if (!legal) {
                return false;
            }
        }
        return !word.equals(".") && !word.equals("..");
    }

    private static List<BoundedRegex> compile(List<String> patterns) {
        List<BoundedRegex> compiled = new ArrayList<>();
        long size = 0;
        for (String pattern : patterns) {
            if (pattern.length() > PATTERN_CHARS_MAX) {
                throw new IllegalArgumentException("a pattern of " + pattern.length()
                        + " characters is longer than the " + PATTERN_CHARS_MAX + " allowed");
            }
            try {
                // Group names may contain line breaks.
                BoundedRegex regex = BoundedRegex.compile(pattern.equals(ALL) ? ".*" : pattern, true);
                compiled.add(regex);
                size += regex.weight();
                if (size > LIST_SIZE_MAX) {
                    throw new IllegalArgumentException(
                            "has too many patterns; replace names by patterns that match several");
                }
            } catch (BoundedRegex.Invalid e) {
                throw new IllegalArgumentException(
                        "bad pattern \"" + pattern + "\": " + e.getMessage()
                                + PatternAdvice.globAsRegex(pattern)
                                        .map(meant -> "; did you mean " + meant + "?")
                                        .orElse(""),
                        e);
            }
        }
        return List.copyOf(compiled);
    }
}
