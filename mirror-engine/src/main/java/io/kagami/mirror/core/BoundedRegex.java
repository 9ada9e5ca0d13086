package io.kagami.mirror.core;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;

/**
 * An RE2 expression from a request, a config or a stored record. RE2/J limits neither its heap nor its recursion, so
 * every such expression is compiled here. Thread-safe.
 */
public final class BoundedRegex {
    /** How many instructions counted repeats may add. */
    private static final int GROWTH_MAX = 8_000;
    /** Keeps the matcher's recursion within three quarters of a thread's default stack of 1 MiB. */
    private static final int BRANCHES_MAX = 3_200;

    private static final int WEIGHT_MAX = 100_000;
    private static final int LARGE_CLASS_WEIGHT = 1_000;
    /** Each active instruction has a slot for every capture, and so many slots weigh as much as an instruction. */
    private static final int SLOTS_PER_INSTRUCTION = 16;

    /** The expression is malformed or too expensive. */
    public static final class Invalid extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        public Invalid(String message) {
            super(message);
        }
    }

    private final String text;
    private final boolean dotAll;
    private final RegexShape.Cost cost;
    /** Null if the text is a topic name, whose only operator is the dot, or matches everything. */
    private final Pattern pattern;

    private BoundedRegex(String text, boolean dotAll) {
        this.text = text;
        this.dotAll = dotAll;
        if (matchesAll() || TopicSelector.plainName(text)) {
            cost = new RegexShape.Cost(text.length(), 0, 0, 0, 0);
            pattern = null;
            return;
        }
        require(text.length() <= Short.MAX_VALUE, "it is longer than " + Short.MAX_VALUE + " characters; shorten it");
        cost = RegexShape.cost(text);
        require(cost.size() <= text.length() + GROWTH_MAX, "its repeats are too large; use * or + instead of counts");
        require(
                cost.branches() <= BRANCHES_MAX,
                "it has more than " + BRANCHES_MAX + " alternatives, repeats, anchors and parentheses; simplify it");
        require(weight() <= WEIGHT_MAX, "it has too many Unicode classes or capturing groups; use fewer, or (?:...)");
        pattern = Pattern.compile(text, dotAll ? Pattern.DOTALL : 0);
    }

    /**
     * @param dotAll whether a dot also matches a line break
     * @throws Invalid with the cause and the remedy
     */
    public static BoundedRegex compile(String text, boolean dotAll) {
        try {
            return new BoundedRegex(text, dotAll);
        } catch (PatternSyntaxException e) {
            throw new Invalid(e.getMessage());
        } catch (StackOverflowError e) {
            // The parser recurses once for each element of a prefix that alternatives share.
            throw tooDeep();
        }
    }

    private static void require(boolean valid, String otherwise) {
        if (!valid) {
            throw new Invalid(otherwise);
        }
    }

    private static Invalid tooDeep() {
        return new Invalid("it is too complex for the stack; simplify it");
    }

    public String text() {
        return text;
    }

    /** The heap that it needs, in instructions. */
    long weight() {
        return cost.size()
                + (long) LARGE_CLASS_WEIGHT * cost.largeClasses()
                + cost.captures() * (cost.floating() + cost.branches()) / SLOTS_PER_INSTRUCTION;
    }

    /** How much each character of a name can add to the work of a match. */
    public long stepsPerCharacter() {
        return pattern == null ? 0 : cost.floating() + 1;
    }

    /**
     * Whether it matches the whole name.
     *
     * @throws Invalid if the thread's stack is unusually small
     */
    public boolean matches(String name) {
        if (pattern == null) {
            return matchesAll() || matchesPlain(name);
        }
        try {
            return pattern.matches(name);
        } catch (StackOverflowError e) {
            // RE2/J reuses the state of a match only after that has returned.
            throw tooDeep();
        }
    }

    private boolean matchesAll() {
        return dotAll && text.equals(".*");
    }

    private boolean matchesPlain(String name) {
        int at = 0;
        for (int i = 0; i < text.length(); i++) {
            if (at == name.length()) {
                return false;
            }
            int found = name.codePointAt(at);
            if (text.charAt(i) == '.' ? (found == '\n' && !dotAll) : found != text.charAt(i)) {
                return false;
            }
            at += Character.charCount(found);
        }
        return at == name.length();
    }
}
