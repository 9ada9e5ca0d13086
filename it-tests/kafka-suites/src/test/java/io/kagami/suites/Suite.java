package io.kagami.suites;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A file in {@code suites/}. It begins with Kafka's release. Each further line has a class and the number of its tests that must pass. Indented below it
 * are its methods that do not pass, each with the number of cases that fail, a {@link Cause} and the reason.
 */
record Suite(String name, String release, List<Listed> classes) {
    static final String LATEST = "4.4.0";
    private static final Path DIRECTORY =
            Path.of(System.getProperty("kagami.root"), "it-tests/kafka-suites/src/test/resources/suites");

    enum Cause {
        /** It fails on the control too, so it does not count. */
        KAFKA,
        /** It reads an object of Kafka's server, sends a request that only Kafka's nodes send each other, or needs an older feature level, so it does not count. */
        INSIDE,
        /** It compares the text of a message, or the order of a list. */
        WORDING,
        /** It needs a feature that Kagami does not have. */
        UNSUPPORTED,
        /** Kagami answers otherwise. */
        DIFFERS
    }

    record Gap(int cases, Cause cause, String reason) {}

    /** @param gaps by method */
    record Listed(String className, int passing, Map<String, Gap> gaps) {}

    boolean hasGap(String className, String method) {
        return classes.stream()
                .anyMatch(listed ->
                        listed.className().equals(className) && listed.gaps().containsKey(method));
    }

    static List<Suite> all() {
        try (var files = Files.list(DIRECTORY)) {
            return files.map(file -> read(file.getFileName().toString().replace(".txt", "")))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Suite read(String name) {
        try {
            return parse(name, Files.readAllLines(DIRECTORY.resolve(name + ".txt")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Suite parse(String name, List<String> text) {
        List<String> lines = text.stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        List<Listed> classes = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] words = line.strip().split(" +", 4);
            int cases = Integer.parseInt(words[1]);
            if (line.startsWith(" ")) {
                classes.getLast()
                        .gaps()
                        .put(words[0], new Gap(cases, Cause.valueOf(words[2].toUpperCase(Locale.ROOT)), words[3]));
            } else {
                classes.add(new Listed(words[0], cases, new LinkedHashMap<>()));
            }
        }
        return new Suite(name, lines.getFirst(), classes);
    }
}
