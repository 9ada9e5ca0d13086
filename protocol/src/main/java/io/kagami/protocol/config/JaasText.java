package io.kagami.protocol.config;

import java.util.Map;
import java.util.stream.Collectors;

/** Writes values of {@code sasl.jaas.config}. */
public final class JaasText {
    private JaasText() {}

    /** Names and values of options may contain any character. */
    public static String entry(String module, Map<String, ?> options) {
        return options.entrySet().stream()
                .map(option -> " " + name(option.getKey()) + "=" + quoted(String.valueOf(option.getValue())))
                .collect(Collectors.joining("", module + " required", ";"));
    }

    private static String name(String text) {
        return text.matches("[A-Za-z][\\w.]*") ? text : quoted(text);
    }

    private static String quoted(String text) {
        return '"'
                + text.replace("\\", "\\\\")
                        .replace("\"", "\\\"")
                        .replace("\n", "\\n")
                        .replace("\r", "\\r")
                + '"';
    }
}
