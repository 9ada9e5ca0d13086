package io.kagami.broker.config;

import io.kagami.protocol.config.ConfigText;

/**
 * A config that takes precedence over the server file.
 *
 * @param value may contain config provider references
 * @param origin stands in messages where a key of the file has its line, for example the name of a variable
 * @param literal whether text that looks like a reference is part of the value
 */
public record ConfigOverride(String key, String value, String origin, boolean literal) {
    public static final String COMMAND_LINE = "--override";

    public ConfigOverride(String key, String value, String origin) {
        this(key, value, origin, false);
    }

    /** @throws ConfigFault unless the argument of {@code --override} is {@code key=value} */
    public static ConfigOverride parse(String assignment) {
        int at = assignment.indexOf('=');
        if (at <= 0) {
            throw new ConfigFault(COMMAND_LINE + " needs key=value, not \"" + ConfigText.key(assignment) + "\"");
        }
        return new ConfigOverride(
                assignment.substring(0, at).strip(),
                assignment.substring(at + 1).strip(),
                COMMAND_LINE);
    }

    /** The value may be a secret. */
    @Override
    public String toString() {
        return origin + ": " + key;
    }
}
