package io.kagami.broker;

import io.kagami.protocol.config.ConfigText;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** The command line of {@code kagami server}. An option's value follows a space or an equals sign. */
record ServerArguments(Path file, List<String> overrides) {
    /** @throws IllegalArgumentException on wrong usage */
    static ServerArguments parse(String... args) {
        Path file = null;
        List<String> overrides = new ArrayList<>();
        Deque<String> rest = new ArrayDeque<>(List.of(args));
        while (!rest.isEmpty()) {
            String arg = rest.remove();
            String[] option = arg.split("=", 2);
            if (option[0].equals("--config")) {
                file = Path.of(value(option, rest));
            } else if (option[0].equals("--override")) {
                overrides.add(value(option, rest));
            } else if (file == null && !arg.startsWith("-")) {
                file = Path.of(arg);
            } else {
                throw new IllegalArgumentException("unknown argument " + ConfigText.escape(option[0]));
            }
        }
        if (file == null) {
            throw new IllegalArgumentException("a configuration file is required");
        }
        return new ServerArguments(file, List.copyOf(overrides));
    }

    private static String value(String[] option, Deque<String> rest) {
        String value = option.length == 2 ? option[1] : rest.poll();
        if (value == null || value.isEmpty()) {
            throw new IllegalArgumentException(option[0] + " requires a value");
        }
        return value;
    }
}
