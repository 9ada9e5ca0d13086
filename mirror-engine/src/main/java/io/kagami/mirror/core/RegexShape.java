package io.kagami.mirror.core;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;

/**
 * Measures an RE2 expression without compiling it. RE2/J expands counted repeats without a limit, so a short expression with nested repeats can
 * exhaust the heap. Malformed expressions are tolerated here; the compiler reports them.
 */
public final class RegexShape {
    /** How much counted repeats may add to an expression. It also bounds the matcher's recursion. */
    private static final int GROWTH_MAX = 3_000;

    private static final int DEPTH_MAX = 200;
    private static final long INFINITE = 1_000_000_000;
    private static final int TOPIC_LENGTH_MAX = 249;
    private static final String TOPIC_CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    private static final java.util.regex.Pattern REPEAT =
            java.util.regex.Pattern.compile("(?:[*+?]|\\{(\\d{1,9})(?:,(\\d{0,9}))?})\\??");
    private static final java.util.regex.Pattern GROUP =
            java.util.regex.Pattern.compile("\\((?:\\?(?:P?<\\w+>|[a-zA-Z-]*:))?");
    /** Flags and empty quotes are no operands: a repeat after them applies to what stands before. */
    private static final java.util.regex.Pattern NO_OPERAND =
            java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*\\)|\\\\Q\\\\E");

    private static final java.util.regex.Pattern ATOM = java.util.regex.Pattern.compile(
            "(?s)\\\\Q.*?(?:\\\\E|\\z)|\\[\\^?+]?+(?:\\[:\\^?\\w+:]|\\\\.|[^]])*+]?|\\\\[pPx]\\{[\\w^]*}|\\\\x\\w\\w|\\\\[pP]\\w|\\\\[0-7]{1,3}|\\\\.|.");

    /** @param lengthMin of a match, or {@link #INFINITE} if nothing can match */
    private record Part(long size, long lengthMin) {
        Part {
            size = Math.min(size, INFINITE);
            lengthMin = Math.min(lengthMin, INFINITE);
        }
    }

    private final String regex;
    private final Predicate<String> possible;
    private final Set<String> impossible = new LinkedHashSet<>();
    private int at;

    private RegexShape(String regex, Predicate<String> possible) {
        this.regex = regex;
        this.possible = possible;
    }

    /** Compiles an expression that came from a user. */
    public static Pattern compile(String regex, int flags) {
        if (size(regex) > (long) regex.length() + GROWTH_MAX) {
            throw new PatternSyntaxException("its counted repeats are too large; use * or +");
        }
        return Pattern.compile(regex, flags);
    }

    /** The approximate number of instructions that the expression compiles to. */
    static long size(String regex) {
        return new RegexShape(regex, atom -> true).alternatives(0).size();
    }

    /** Why a valid expression, or one of its top-level alternatives, can match no topic name. */
    static Optional<String> whyNoTopicMatches(String regex) {
        RegexShape shape = new RegexShape(regex, RegexShape::occursInTopicNames);
        do {
            long length = shape.sequence(0).lengthMin();
            if (length > TOPIC_LENGTH_MAX) {
                return Optional.of("no topic name has "
                        + (shape.impossible.isEmpty()
                                ? "more than " + TOPIC_LENGTH_MAX + " characters"
                                : String.join(" or ", shape.impossible)));
            }
        } while (shape.skip('|'));
        return Optional.empty();
    }

    private static boolean occursInTopicNames(String atom) {
        return atom.startsWith("\\Q")
                ? atom.matches("\\\\Q[\\w.-]*(\\\\E)?")
                : (atom.length() == 1
                        ? TOPIC_CHARACTERS.contains(atom)
                        : Pattern.compile(atom).matcher(TOPIC_CHARACTERS).find());
    }

    private Part alternatives(int depth) {
        if (depth > DEPTH_MAX) {
            throw new PatternSyntaxException("it has more than " + DEPTH_MAX + " nested groups");
        }
        Part all = sequence(depth);
        while (skip('|')) {
            Part next = sequence(depth);
            all = new Part(all.size() + next.size() + 1, Math.min(all.lengthMin(), next.lengthMin()));
        }
        return all;
    }

    private Part sequence(int depth) {
        Part before = new Part(0, 0);
        Part last = before;
        while (at < regex.length() && regex.charAt(at) != '|' && (depth == 0 || regex.charAt(at) != ')')) {
            Matcher repeat = take(REPEAT);
            if (repeat != null) {
                last = repeated(last, repeat);
            } else if (take(NO_OPERAND) == null) {
                before = joined(before, last);
                last = operand(depth);
            }
        }
        return joined(before, last);
    }

    private static Part joined(Part first, Part second) {
        return new Part(first.size() + second.size(), first.lengthMin() + second.lengthMin());
    }

    private static Part repeated(Part part, Matcher repeat) {
        if (repeat.group(1) == null) {
            return new Part(part.size() + 1, repeat.group().startsWith("+") ? part.lengthMin() : 0);
        }
        long min = Long.parseLong(repeat.group(1));
        long max = repeat.group(2) == null || repeat.group(2).isEmpty() ? min : Long.parseLong(repeat.group(2));
        return new Part(part.size() * Math.max(1, max), part.lengthMin() * min);
    }

    private Part operand(int depth) {
        if (take(GROUP) != null) {
            Part inner = alternatives(depth + 1);
            skip(')');
            return new Part(inner.size() + 2, inner.lengthMin());
        }
        String atom = take(ATOM).group();
        if (Set.of("^", "$", "\\A", "\\z", "\\b", "\\B").contains(atom)) {
            return new Part(1, 0);
        }
        if (possible.test(atom)) {
            return new Part(atom.startsWith("\\Q") ? atom.length() : 1, 1);
        }
        impossible.add(atom.equals(" ") ? "a space" : atom);
        return new Part(1, INFINITE);
    }

    private Matcher take(java.util.regex.Pattern token) {
        Matcher matcher = token.matcher(regex).region(at, regex.length());
        if (!matcher.lookingAt()) {
            return null;
        }
        at = matcher.end();
        return matcher;
    }

    private boolean skip(char c) {
        boolean found = at < regex.length() && regex.charAt(at) == c;
        at += found ? 1 : 0;
        return found;
    }
}
