package io.kagami.protocol.status;

import io.kagami.protocol.Printable;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One fact about a mirror: a source state, stall, failure, difference or finding. {@link StatusCode#of} creates it.
 *
 * @param code the name of a {@link StatusCode}, possibly one of a later release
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

    private static final int VALUES_MAX = 16;
    private static final int CHARACTERS_MAX = 8_000;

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
        changed.put(name, value == null ? null : value.toString());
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
        Map<String, String> raw = new TreeMap<>(values);
        raw.replaceAll((name, value) -> NAMES.contains(name) && !isWord(name) ? Printable.unquoted(value) : value);
        return raw;
    }

    private Map<String, String> quotedValues() {
        Map<String, String> quoted = new TreeMap<>(values);
        quoted.replaceAll((name, value) -> isWord(name) ? Printable.quoted(value) : value);
        return quoted;
    }

    private boolean isWord(String name) {
        return WORDS.contains(name) || (CONFIG_VALUES.contains(name) && values.containsKey("config"));
    }

    public boolean is(StatusCode other) {
        return code.equals(other.name());
    }

    /** The sentence for the cause. An unknown code is shown with its values. */
    public String cause() {
        return cause(CommandContext.NONE);
    }

    private String cause(CommandContext context) {
        return StatusCode.named(code)
                .map(known ->
                        "<node {node}: ><{subjects}: >" + known.template() + "< (gave up after {attempts} attempts)>")
                .map(template -> Template.fill(template, quotedValues(), context))
                .orElseGet(() -> code + " " + values);
    }

    public Optional<Remedy> remedy() {
        return StatusCode.named(code).map(StatusCode::remedy);
    }

    /** The cause, followed by the remedy if there is one. */
    public String text() {
        return text(CommandContext.NONE);
    }

    /** The text, with the commands that the context completes. */
    public String text(CommandContext context) {
        return cause(context)
                + remedy().map(remedy -> remedy.text(values, context))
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
