package io.kagami.protocol.status;

import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Fills in sentences. {@code {name}} stands for a value, and a part in angle brackets is omitted unless its value is present. A part in backticks is a {@link CommandText}. */
final class Template {
    private static final Pattern SLOT = Pattern.compile("\\{(\\w+)}|<([^{]*)\\{(\\w+)}([^>]*)>");

    private Template() {}

    /** The values that are not optional. */
    static Set<String> names(String template) {
        return SLOT.matcher(template)
                .results()
                .map(slot -> slot.group(1))
                .filter(name -> name != null)
                .collect(Collectors.toUnmodifiableSet());
    }

    static boolean hasCommand(String template) {
        return template.indexOf('`') >= 0;
    }

    /** A complete command keeps its backticks, so that it is not wrapped. Any other is only mentioned. */
    static String fill(String template, Map<String, String> values, CommandContext context) {
        StringBuilder text = new StringBuilder();
        String[] parts = UndoAdvice.adapt(template, values).split("`", -1);
        for (int i = 0; i < parts.length; i++) {
            String part = parts[i];
            text.append(
                    i % 2 == 0
                            ? fillSlots(part, values)
                            : CommandText.fill(part, values, context)
                                    .map(command -> "`" + command.line() + "`")
                                    .orElseGet(() -> CommandText.mention(part)));
        }
        return text.toString();
    }

    /** Keeps the optional parts whose values are present, and fills in nothing. */
    static String resolveOptionalParts(String template, Map<String, String> values) {
        return SLOT.matcher(template).replaceAll(slot -> {
            String part = slot.group();
            if (slot.group(1) != null) {
                return part;
            }
            return values.get(slot.group(3)) == null ? "" : part.substring(1, part.length() - 1);
        });
    }

    /** Takes one pass, so a value is never read as a template. */
    private static String fillSlots(String template, Map<String, String> values) {
        return SLOT.matcher(template).replaceAll(slot -> {
            if (slot.group(1) != null) {
                return Matcher.quoteReplacement(values.getOrDefault(slot.group(1), "?"));
            }
            String value = values.get(slot.group(3));
            return value == null ? "" : Matcher.quoteReplacement(slot.group(2) + value + slot.group(4));
        });
    }
}
