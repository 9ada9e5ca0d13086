package io.kagami.protocol.status;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes commands that an operator can paste into a shell: each value stays one argument, and {@code {topic}} selects only that topic. */
public final class CommandText {
    private static final Pattern UNQUOTED = Pattern.compile("[\\w.:/,-]+");
    private static final Pattern PLAIN_TOPIC = Pattern.compile("(?!(?i:all)$)\\w[\\w-]*");
    private static final Pattern MIRROR_OPTION = Pattern.compile("(--mirror|--entity-name) \\{mirror}");
    private static final String MIRROR_ARGUMENT = " {mirror}";

    private CommandText() {}

    /** @param template a command with the slot {@code {mirror}} */
    public static String of(String template, String mirror) {
        return fill(template, Map.of("mirror", mirror));
    }

    /** @param template a command with the slots {@code {mirror}} and {@code {topic}} */
    public static String of(String template, String mirror, String topic) {
        return fill(template, Map.of("mirror", mirror, "topic", topic));
    }

    static String fill(String template, Map<String, String> values) {
        Map<String, String> arguments = new HashMap<>(values);
        arguments.replaceAll((name, value) -> quoted(name.equals("topic") ? onlyMatching(value) : value));
        boolean hyphen = values.getOrDefault("mirror", "").startsWith("-");
        return Template.fillSlots(hyphen ? withHyphenatedMirror(template) : template, arguments);
    }

    /** Keeps a mirror name with a leading hyphen from being read as an option. */
    private static String withHyphenatedMirror(String template) {
        String attached = MIRROR_OPTION.matcher(template).replaceAll("$1={mirror}");
        return attached.contains(MIRROR_ARGUMENT)
                ? attached.replace(MIRROR_ARGUMENT, "") + " --" + MIRROR_ARGUMENT
                : attached;
    }

    /** {@code --topics} takes patterns and the keyword {@code all}. */
    private static String onlyMatching(String topic) {
        if (PLAIN_TOPIC.matcher(topic).matches()) {
            return topic;
        }
        String escaped = topic.replaceAll("[\\p{Punct}&&[^_-]]", "\\\\$0");
        return escaped.equals(topic) || topic.startsWith("-") ? "(" + escaped + ")" : escaped;
    }

    /** The value as one argument. */
    public static String quoted(String value) {
        return UNQUOTED.matcher(value).matches() ? value : "'" + value.replace("'", "'\\''") + "'";
    }
}
