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
final class RegexShape {
    private static final int DEPTH_MAX = 200;
    private static final long INFINITE = 1_000_000_000;
    private static final int TOPIC_LENGTH_MAX = 249;
    private static final String TOPIC_CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    private static final java.util.regex.Pattern REPEAT =
            java.util.regex.Pattern.compile("(?:[*+?]|\\{(0|[1-9]\\d{0,8})(?:,(|0|[1-9]\\d{0,8}))?})\\??");
    private static final java.util.regex.Pattern GROUP =
            java.util.regex.Pattern.compile("\\((?:\\?(?:P?<\\w+>|[a-zA-Z-]*:))?");
    /** Flags and empty quotes are no operands: a repeat after them applies to what stands before. */
    private static final java.util.regex.Pattern NO_OPERAND =
            java.util.regex.Pattern.compile("\\(\\?[a-zA-Z-]*\\)|\\\\Q\\\\E");

    // A class must end where RE2/J ends it, or repeats could hide in it.
    private static final String CHARACTER = "\\\\x\\{\\p{XDigit}++}|\\\\x\\p{XDigit}{2}|\\\\[0-7]{1,3}|\\\\.|.";
    private static final String UNICODE_CLASS = "\\\\[pP](?:\\{[\\w^]*+}|\\w)";
    private static final java.util.regex.Pattern CLASS_ITEM =
            java.util.regex.Pattern.compile("(?s)\\[:\\^?\\w++:]|\\\\[dDsSwW]|(?<unicode>" + UNICODE_CLASS
                    + ")|(?<first>" + CHARACTER + ")(?:-(?!])(?<last>" + CHARACTER + "))?");
    private static final java.util.regex.Pattern ATOM = java.util.regex.Pattern.compile(
            "(?s)\\\\Q.*?(?:\\\\E|\\z)|(?<unicode>" + UNICODE_CLASS + ")|(?<first>" + CHARACTER + ")");

    // RE2/J follows the cases of a letter until it is back at the first, which never happens for these.
    private static final int UNFOLDABLE_FIRST = 0x1c80;
    private static final int UNFOLDABLE_LAST = 0x1c88;
    /** RE2/J folds a range letter by letter. */
    private static final int SMALL_RANGE_MAX = 256;

    /**
     * Upper bounds for a compiled expression.
     *
     * @param size its instructions
     * @param branches those that consume no character; the matcher follows them by recursion
     * @param floating those that the matcher may visit at every position of the text, and not just at one
     * @param largeClasses Unicode classes and wide case-insensitive ranges
     */
    record Cost(long size, long branches, long floating, int captures, int largeClasses) {}

    /**
     * See {@link Cost}.
     *
     * @param varies whether its matches may differ in length
     * @param lengthMin of a match, or {@link #INFINITE} if nothing can match
     */
    private record Part(long size, long branches, long floating, boolean varies, long lengthMin) {
        static final Part NOTHING = new Part(0, 0, 0, false, 0);
        static final Part ZERO_WIDTH = new Part(1, 1, 0, false, 0);

        Part {
            size = Math.min(size, INFINITE);
            branches = Math.min(branches, INFINITE);
            floating = Math.min(floating, INFINITE);
            lengthMin = Math.min(lengthMin, INFINITE);
        }
    }

    private final String regex;
    private final Predicate<String> possible;
    private final Set<String> impossible = new LinkedHashSet<>();
    private int at;
    private int captures;
    private int largeClasses;
    /** Stays set after the scope of the flag has ended. */
    private boolean foldsCase;

    private RegexShape(String regex, Predicate<String> possible) {
        this.regex = regex;
        this.possible = possible;
    }

    /** @throws PatternSyntaxException if the groups nest too deeply, or the compiler would never return */
    static Cost cost(String regex) {
        RegexShape shape = new RegexShape(regex, atom -> true);
        Part all = shape.alternatives(0);
        return new Cost(all.size(), all.branches(), all.floating(), shape.captures, shape.largeClasses);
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
            all = new Part(
                    all.size() + next.size() + 1,
                    all.branches() + next.branches() + 1,
                    all.floating() + next.floating(),
                    true,
                    Math.min(all.lengthMin(), next.lengthMin()));
        }
        return all;
    }

    private Part sequence(int depth) {
        Part before = Part.NOTHING;
        Part last = before;
        while (at < regex.length() && regex.charAt(at) != '|' && (depth == 0 || regex.charAt(at) != ')')) {
            Matcher repeat = take(REPEAT);
            if (repeat != null) {
                last = repeated(last, repeat);
            } else if (takeFlags(NO_OPERAND) == null) {
                before = joined(before, last);
                last = operand(depth);
            }
        }
        return joined(before, last.size() == 0 ? Part.ZERO_WIDTH : last);
    }

    private static Part joined(Part first, Part second) {
        return new Part(
                first.size() + second.size(),
                first.branches() + second.branches(),
                first.floating() + (first.varies() ? second.size() : second.floating()),
                first.varies() || second.varies(),
                first.lengthMin() + second.lengthMin());
    }

    private static Part repeated(Part part, Matcher repeat) {
        boolean counted = repeat.group(1) != null;
        long min = counted ? Long.parseLong(repeat.group(1)) : repeat.group().startsWith("+") ? 1 : 0;
        boolean endless = counted ? "".equals(repeat.group(2)) : !repeat.group().startsWith("?");
        long copies = Math.max(1, repeat.group(2) == null || endless ? min : Long.parseLong(repeat.group(2)));
        // A loop around a part that can be empty takes two branches.
        long added = endless ? (part.lengthMin() == 0 ? 2 : 1) : Math.max(0, copies - min);
        long size = part.size() * copies + added;
        boolean varies = part.varies() || added > 0;
        return new Part(size, part.branches() * copies + added, varies ? size : 0, varies, part.lengthMin() * min);
    }

    private Part operand(int depth) {
        String group = takeFlags(GROUP);
        if (group != null) {
            Part inner = alternatives(depth + 1);
            skip(')');
            if (group.endsWith(":")) {
                return inner;
            }
            captures++;
            return joined(joined(Part.ZERO_WIDTH, inner), Part.ZERO_WIDTH);
        }
        int start = at;
        if (skip('[')) {
            skipClass();
        } else {
            skipAtom();
        }
        String atom = regex.substring(start, at);
        if (Set.of("^", "$", "\\A", "\\z", "\\b", "\\B").contains(atom)) {
            return Part.ZERO_WIDTH;
        }
        if (possible.test(atom)) {
            return new Part(atom.startsWith("\\Q") ? atom.length() : 1, 0, 0, false, 1);
        }
        impossible.add(atom.equals(" ") ? "a space" : atom);
        return new Part(1, 0, 0, false, INFINITE);
    }

    private void skipAtom() {
        Matcher atom = take(ATOM);
        if (atom.group("unicode") != null) {
            largeClasses++;
        } else if (atom.group("first") != null) {
            int letter = codePoint(atom.group("first"));
            noteRange(letter, letter);
        } else {
            atom.group().codePoints().forEach(quoted -> noteRange(quoted, quoted));
        }
    }

    private void skipClass() {
        skip('^');
        for (Matcher item = take(CLASS_ITEM); item != null; item = skip(']') ? null : take(CLASS_ITEM)) {
            if (item.group("unicode") != null) {
                largeClasses++;
            } else if (item.group("first") != null) {
                noteRange(
                        codePoint(item.group("first")),
                        codePoint(item.group(item.group("last") == null ? "first" : "last")));
            }
        }
    }

    /** Exact from U+0200 on. A shorter escape yields some ASCII character. */
    private static int codePoint(String character) {
        return character.startsWith("\\x{")
                ? character
                        .substring(3, character.length() - 1)
                        .chars()
                        .reduce(
                                0,
                                (value, digit) ->
                                        Math.min(16 * value + Character.digit(digit, 16), Character.MAX_CODE_POINT))
                : character.codePointBefore(character.length());
    }

    private void noteRange(int first, int last) {
        if (foldsCase && first <= UNFOLDABLE_LAST && last >= UNFOLDABLE_FIRST) {
            throw new PatternSyntaxException(
                    "the case of U+1C80 to U+1C88 cannot be ignored; remove the flag i, or these characters");
        }
        if (foldsCase && last - first > SMALL_RANGE_MAX) {
            largeClasses++;
        }
    }

    /** Takes a token that may set flags, and returns its text or null. */
    private String takeFlags(java.util.regex.Pattern token) {
        Matcher taken = take(token);
        if (taken == null) {
            return null;
        }
        foldsCase |= !taken.group().endsWith(">") && taken.group().contains("i");
        return taken.group();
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
