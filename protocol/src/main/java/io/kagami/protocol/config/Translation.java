package io.kagami.protocol.config;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A configuration whose keys are being replaced by those of the Java client. Each error and warning begins with the key as it was written. */
final class Translation {
    final Map<String, String> values;

    /** For each key that was produced, the written keys that it comes from. */
    final Map<String, List<String>> sources = new HashMap<>();

    final List<String> errors = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();

    Translation(Map<String, String> written) {
        values = new LinkedHashMap<>(written);
    }

    boolean has(String key) {
        return !values.getOrDefault(key, "").isEmpty();
    }

    /** Removes the key and returns its value, or null if it is unset or empty. */
    String take(String key) {
        String value = values.remove(key);
        return value == null || value.isEmpty() ? null : value;
    }

    void rename(String from, String to) {
        String value = take(from);
        if (value != null) {
            put(to, value, List.of(from));
        }
    }

    /** A different value that is already there is an error, because either could be the intended one. */
    void put(String key, String value, List<String> from) {
        if (has(key) && !values.get(key).equals(value)) {
            errors.add(from.get(0) + " conflicts with "
                    + sources.getOrDefault(key, List.of(key)).get(0) + "; remove one of them");
        } else {
            values.put(key, value);
            sources.put(key, from);
        }
    }

    void ignore(String key, String reason) {
        if (take(key) != null) {
            warnings.add(key + " is ignored, because " + reason);
        }
    }

    void refuse(String key, String remedy) {
        if (take(key) != null) {
            errors.add(key + " is not supported; " + remedy);
        }
    }

    /** Removes a key with a fixed set of values and returns its value as listed. The first choice is the default. */
    String choice(String key, String... choices) {
        String value = take(key);
        for (String choice : choices) {
            if (value == null || choice.equalsIgnoreCase(value)) {
                return choice;
            }
        }
        errors.add(key + " must be one of " + String.join(", ", choices));
        return choices[0];
    }

    /** Removes a key with one of librdkafka's spellings of a boolean. */
    boolean flag(String key, boolean fallback) {
        boolean set = has(key);
        String value = choice(key, "true", "false", "t", "f", "1", "0");
        return set ? List.of("true", "t", "1").contains(value) : fallback;
    }
}
