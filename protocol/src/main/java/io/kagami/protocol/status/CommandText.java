package io.kagami.protocol.status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Fills in the template of a command, word by word. {@code {name}} is a value of the notice. {@code NAME} and {@code TOPICS} are the mirror and the
 * topics of the {@link CommandContext}, and {@code ...} is what only the operator knows.
 */
public final class CommandText {
    private static final Pattern UNQUOTED = Pattern.compile("[\\w.:/,-]+");
    private static final Pattern PLAIN_TOPIC = Pattern.compile("(?!(?i:all)$)\\w[\\w-]*");
    private static final Pattern SLOT = Pattern.compile("\\{\\w+}|NAME|TOPICS|\\.\\.\\.");

    private CommandText() {}

    /** @param template a command with the slot {@code {mirror}} */
    public static String of(String template, String mirror) {
        return of(template, CommandContext.NONE.withMirror(mirror));
    }

    /** @param template a command, or a part of one, with the slots {@code {mirror}} and {@code {topic}} */
    public static String of(String template, String mirror, String topic) {
        return fill(template, Map.of("mirror", mirror, "topic", topic), CommandContext.NONE)
                .orElseThrow()
                .line();
    }

    /** @param context must complete the template */
    public static String of(String template, CommandContext context) {
        return fill(template, Map.of(), context).orElseThrow().line();
    }

    /** Empty if a value is unknown. */
    static Optional<SuggestedCommand> fill(String template, Map<String, String> values, CommandContext context) {
        Map<String, String> known = new HashMap<>(values);
        known.putIfAbsent("mirror", context.mirror());
        List<String> name = new ArrayList<>();
        List<String> operands = new ArrayList<>();
        List<String> options = new ArrayList<>();
        for (String word : words(template, known)) {
            boolean slot = isSlot(word);
            String value = slot ? value(word, known, context) : word;
            if (value == null) {
                return Optional.empty();
            } else if (options.isEmpty() && !word.startsWith("-")) {
                (slot ? operands : name).add(value);
            } else if (slot && value.startsWith("-")) {
                options.add(options.remove(options.size() - 1) + "=" + value);
            } else {
                options.add(value);
            }
        }
        return Optional.of(new SuggestedCommand(name, operands, options).plusOptions(context.connection()));
    }

    /** Names a command that cannot be completed, as in "the mirrors recover command with --recopy". */
    static String mention(String template) {
        List<String> words = words(template, Map.of());
        String name = words.stream()
                .skip(1)
                .takeWhile(word -> !isSlot(word) && !word.startsWith("-"))
                .collect(Collectors.joining(" "));
        String switches = IntStream.range(0, words.size())
                .filter(i -> words.get(i).startsWith("-")
                        && (i + 1 == words.size() || words.get(i + 1).startsWith("-")))
                .mapToObj(words::get)
                .collect(Collectors.joining(" "));
        return "the " + name + " command" + (switches.isEmpty() ? "" : " with " + switches);
    }

    private static List<String> words(String template, Map<String, String> values) {
        return List.of(Template.resolveOptionalParts(template, values).strip().split(" "));
    }

    private static boolean isSlot(String word) {
        return SLOT.matcher(word).matches();
    }

    /** Null if it is unknown. */
    private static String value(String slot, Map<String, String> values, CommandContext context) {
        return switch (slot) {
            case "..." -> null;
            case "NAME" -> context.mirror();
            case "TOPICS" ->
                context.topics().isEmpty()
                        ? null
                        : context.topics().stream()
                                .map(CommandText::onlyMatching)
                                .collect(Collectors.joining(","));
            case "{topic}" -> values.containsKey("topic") ? onlyMatching(values.get("topic")) : null;
            default -> values.get(slot.substring(1, slot.length() - 1));
        };
    }

    /** The word that selects only this topic, because {@code --topics} takes patterns and the keyword {@code all}. */
    public static String onlyMatching(String topic) {
        if (PLAIN_TOPIC.matcher(topic).matches()) {
            return topic;
        }
        String escaped = topic.replaceAll("[\\p{Punct}&&[^_-]]", "\\\\$0");
        return escaped.equals(topic) || topic.startsWith("-") ? "(" + escaped + ")" : escaped;
    }

    /** The name as one entry of {@code --groups}. */
    public static String group(String name) {
        return name.replace(",", "\\,");
    }

    /** The value as one argument. */
    public static String quoted(String value) {
        return UNQUOTED.matcher(value).matches() ? value : "'" + value.replace("'", "'\\''") + "'";
    }
}
