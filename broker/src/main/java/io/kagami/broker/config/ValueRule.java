package io.kagami.broker.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;

/**
 * The type and valid values of a config key.
 *
 * @param min inclusive; null, like {@code max}, if the key has no numeric range
 * @param choices the valid values of an enumerated key, otherwise empty
 * @param validator checks a parsed topic config value and reports errors in Kafka's wording
 */
public record ValueRule(ConfigDef.Type type, Number min, Number max, List<String> choices, Validator validator) {
    /** Leaves validation of the server file's value to the code that reads the key. */
    static ValueRule any(ConfigDef.Type type) {
        return new ValueRule(type, null, null, List.of(), (name, value) -> {});
    }

    static ValueRule bool() {
        return new ValueRule(ConfigDef.Type.BOOLEAN, null, null, List.of("true", "false"), (name, value) -> {});
    }

    static ValueRule oneOf(String... choices) {
        return new ValueRule(ConfigDef.Type.STRING, null, null, List.of(choices), ConfigDef.ValidString.in(choices));
    }

    static ValueRule ints(int min) {
        return ints(min, Integer.MAX_VALUE);
    }

    static ValueRule ints(int min, int max) {
        return range(ConfigDef.Type.INT, min, max);
    }

    static ValueRule shorts(int min) {
        return range(ConfigDef.Type.SHORT, min, (int) Short.MAX_VALUE);
    }

    static ValueRule longs(long min) {
        return longs(min, Long.MAX_VALUE);
    }

    static ValueRule longs(long min, long max) {
        return range(ConfigDef.Type.LONG, min, max);
    }

    static ValueRule doubles(Number min, Number max) {
        return range(ConfigDef.Type.DOUBLE, min, max);
    }

    private static ValueRule range(ConfigDef.Type type, Number min, Number max) {
        return new ValueRule(type, min, max, List.of(), ConfigDef.Range.between(min, max));
    }

    static ValueRule cleanupPolicy() {
        return new ValueRule(
                ConfigDef.Type.LIST,
                null,
                null,
                List.of("delete", "compact", "compact,delete", "delete,compact"),
                ConfigDef.ValidList.in("compact", "delete"));
    }

    static ValueRule roles() {
        return new ValueRule(
                ConfigDef.Type.LIST,
                null,
                null,
                List.of("broker", "controller", "broker,controller", "controller,broker"),
                ConfigDef.ValidList.in("broker", "controller"));
    }

    static ValueRule gzipLevel() {
        List<String> levels = List.of("-1", "1", "2", "3", "4", "5", "6", "7", "8", "9");
        return new ValueRule(ConfigDef.Type.INT, null, null, levels, (name, value) -> {
            if (!levels.contains(value.toString())) {
                throw new ConfigException(name, value, "Value must be between 1 and 9 or equal to -1");
            }
        });
    }

    static ValueRule throttledReplicas() {
        return new ValueRule(ConfigDef.Type.LIST, null, null, List.of(), (name, value) -> {
            List<?> replicas = (List<?>) value;
            boolean all = replicas.equals(List.of("*"));
            boolean pairs = replicas.stream().allMatch(r -> r.toString().matches("\\d+:\\d+"));
            if (!all && !pairs) {
                throw new ConfigException(
                        name,
                        value,
                        name + " must be the literal '*' or a list of replicas in the following format: "
                                + "[partitionId]:[brokerId],[partitionId]:[brokerId],...");
            }
        });
    }

    /** Accepts Kafka's spellings: booleans in any case, and spaces in enumerated lists. */
    public String normalize(String value) {
        if (type == ConfigDef.Type.BOOLEAN) {
            return value.toLowerCase(Locale.ROOT);
        }
        return type == ConfigDef.Type.LIST && !choices.isEmpty() ? String.join(",", split(value)) : value;
    }

    /** The requirement that a normalized value of the server file violates, or null if it is valid. */
    public String violation(String value) {
        if (!choices.isEmpty()) {
            boolean valid = choices.contains(value) || (type == ConfigDef.Type.LIST && value.isEmpty());
            return valid ? null : "must be one of " + String.join("; ", choices);
        }
        if (min == null) {
            return null;
        }
        try {
            return inRange(value) ? null : "must be between " + min + " and " + max;
        } catch (NumberFormatException e) {
            return (type == ConfigDef.Type.DOUBLE ? "must be a number" : "must be an integer") + " between " + min
                    + " and " + max;
        }
    }

    private boolean inRange(String value) {
        if (type == ConfigDef.Type.DOUBLE) {
            double number = Double.parseDouble(value);
            return number >= min.doubleValue() && number <= max.doubleValue();
        }
        long number = Long.parseLong(value);
        return number >= min.longValue() && number <= max.longValue();
    }

    /** Splits a comma-separated list, stripping whitespace and dropping empty entries. */
    public static List<String> split(String list) {
        List<String> parts = new ArrayList<>();
        for (String each : list.split(",")) {
            if (!each.isBlank()) {
                parts.add(each.strip());
            }
        }
        return parts;
    }
}
