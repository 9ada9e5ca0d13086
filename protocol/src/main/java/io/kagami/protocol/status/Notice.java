package io.kagami.protocol.status;

import io.kagami.protocol.Printable;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One fact about a mirror: a source state, stall, failure, difference or finding. {@link StatusCode#of} creates it.
 *
 * @param code the name of a {@link StatusCode}, possibly one of another release
 */
public record Notice(String code, Map<String, String> values) {
    /** The optional value that names the reporting node. */
    public static final String NODE = "node";
    /** The optional value that lists the topics or partitions concerned. */
    public static final String SUBJECTS = "subjects";
    /** The optional value that counts the attempts after which a failure became permanent. */
    public static final String ATTEMPTS = "attempts";
    /** The optional value that holds a more specific code. */
    public static final String CAUSE = "cause";

    /** These values are one foreign word, as it was received. Sentences quote it. */
    private static final Set<String> WORDS = Set.of("config", "clusterId", "pinnedId");

    /** Beside a {@code config}, these are its values. */
    private static final Set<String> CONFIG_VALUES = Set.of("source", "destination", "value");

    /** These values list names that {@link Printable#of} has quoted. */
    private static final Set<String> NAMES = Set.of(
            "acl",
            "acls",
            "configs",
            "group",
            "groups",
            "names",
            "principal",
            "principals",
            "subject",
            "quotas",
            "resource",
            "resources",
            "rights",
            "sourceValue",
            "value",
            "transactionalIds",
            "user",
            "users",
            SUBJECTS);

    /** Ends the name under which a {@link Reason} has its words for a move, if those differ. */
    private static final String IN_MOVE = "@move";

    private static final int VALUES_MAX = 16;
    private static final int CHARACTERS_MAX = 8_000;
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,18}");

    public Notice {
        Map<String, String> bounded = new TreeMap<>();
        values.forEach((name, value) -> {
            if (value != null && bounded.size() < VALUES_MAX) {
                bounded.put(name, value.substring(0, Math.min(value.length(), CHARACTERS_MAX)));
            }
        });
        values = Collections.unmodifiableMap(bounded);
    }

    /** Transforms each value. */
    public Notice map(Function<String, String> change) {
        Map<String, String> changed = new TreeMap<>(values);
        changed.replaceAll((name, value) -> change.apply(value));
        return new Notice(code, changed);
    }

    /** Sets an optional value; null removes it. */
    public Notice with(String name, Object value) {
        Map<String, String> changed = new TreeMap<>(values);
        if (value instanceof Reason(String text, String inMove)) {
            changed.put(name, text);
            changed.put(name + IN_MOVE, inMove.equals(text) ? null : inMove);
        } else {
            changed.put(name, value == null ? null : value.toString());
            changed.remove(name + IN_MOVE);
        }
        return new Notice(code, changed);
    }

    /** For a mirror that cannot undo. A notice that does not offer an undo stays as it is. */
    public Notice withoutUndo() {
        return offersUndo() ? with(UndoAdvice.UNDOABLE, false) : this;
    }

    public boolean offersUndo() {
        return !UndoAdvice.isRefused(values)
                && (StatusCode.named(code)
                                .map(StatusCode::template)
                                .filter(UndoAdvice::isIn)
                                .isPresent()
                        || remedy().map(Remedy::template)
                                .filter(UndoAdvice::isIn)
                                .isPresent());
    }

    /** Adds the code of the first cause, if there is one. Scripts rely on this notice's own code, so the cause does not replace it. */
    public Notice causedBy(List<Notice> causes) {
        return causes.isEmpty() ? this : with(CAUSE, causes.get(0).code());
    }

    /** The values for programs: names have no quotes. A value that is a sentence keeps them. */
    public Map<String, String> rawValues() {
        Map<String, String> raw = valuesIn(CommandContext.NONE);
        raw.replaceAll((name, value) -> NAMES.contains(name) && !isWord(name) ? Printable.unquoted(value) : value);
        return raw;
    }

    /** A count or offset that a broker has sent. Empty if it is absent, or no whole number. */
    public Optional<Long> number(String name) {
        return Optional.ofNullable(values.get(name))
                .filter(NUMBER.asMatchPredicate())
                .map(Long::valueOf);
    }

    private Map<String, String> valuesIn(CommandContext context) {
        Map<String, String> chosen = new TreeMap<>(values);
        chosen.keySet().removeIf(name -> name.endsWith(IN_MOVE));
        if (context.move()) {
            chosen.replaceAll((name, value) -> values.getOrDefault(name + IN_MOVE, value));
        }
        return chosen;
    }

    private Map<String, String> quotedValues(CommandContext context) {
        Map<String, String> quoted = valuesIn(context);
        quoted.replaceAll((name, value) -> isWord(name) ? Printable.quoted(value) : value);
        return quoted;
    }

    private boolean isWord(String name) {
        return WORDS.contains(name) || (CONFIG_VALUES.contains(name) && values.containsKey("config"));
    }

    public boolean is(StatusCode other) {
        return code.equals(other.name());
    }

    /** The sentence for the cause. A code that this release does not have is spelled out, with its values. */
    public String cause() {
        return cause(CommandContext.NONE);
    }

    public String cause(CommandContext context) {
        Map<String, String> shown = quotedValues(context);
        String node = context.move() ? "" : "<node {node}: >";
        return Template.fill(node + "<{subjects}: >", shown, context)
                + StatusCode.named(code)
                        .flatMap(
                                known -> context.move() ? MoveWords.cause(known, shown) : Optional.of(known.template()))
                        .map(template -> Template.fill(template, shown, context))
                        .orElseGet(() -> spelledOut(shown, context))
                + Template.fill("< (gave up after {attempts} attempts)>", shown, context);
    }

    /** As in "append failed (offset=7): the disk is full". */
    private String spelledOut(Map<String, String> shown, CommandContext context) {
        String words = code.toLowerCase(Locale.ROOT).replace('_', ' ');
        String others = shown.entrySet().stream()
                .filter(value -> !Set.of(NODE, SUBJECTS, ATTEMPTS, "reason").contains(value.getKey()))
                .map(value -> value.getKey() + "=" + value.getValue())
                .collect(Collectors.joining(", "));
        return (context.move() ? MoveWords.withNouns(words) : words)
                + (others.isEmpty() ? "" : " (" + others + ")")
                + Template.fill("<: {reason}>", shown, context);
    }

    public Optional<Remedy> remedy() {
        return StatusCode.named(code).map(StatusCode::remedy);
    }

    /** The cause, followed by the remedy if there is one. */
    public String text() {
        return text(CommandContext.NONE);
    }

    /** The text, with the nouns of the context, and the commands that it completes. */
    public String text(CommandContext context) {
        return cause(context)
                + StatusCode.named(code)
                        .flatMap(known ->
                                context.move() ? MoveWords.remedy(known, values) : remedy().map(Remedy::template))
                        .map(template -> Template.fill(template, valuesIn(context), context))
                        .filter(text -> !text.isEmpty())
                        .map(text -> ". " + text)
                        .orElse("");
    }

    /** Whether the cause or the remedy suggests a command. */
    public boolean hasCommand() {
        return StatusCode.named(code)
                        .map(StatusCode::template)
                        .filter(Template::hasCommand)
                        .isPresent()
                || remedy().map(Remedy::template).filter(Template::hasCommand).isPresent();
    }

    public static String join(Collection<Notice> notices) {
        return join(notices, CommandContext.NONE);
    }

    public static String join(Collection<Notice> notices, CommandContext context) {
        return notices.stream().map(notice -> notice.text(context)).collect(Collectors.joining("; "));
    }
}
