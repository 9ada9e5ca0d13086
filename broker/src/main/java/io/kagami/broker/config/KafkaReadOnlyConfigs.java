package io.kagami.broker.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Kafka's read-only broker configs. As in Kafka, a dynamic update of one is rejected, while unknown keys are accepted. */
final class KafkaReadOnlyConfigs {
    static final Set<String> NAMES = lines("fixed-configs.txt").collect(Collectors.toUnmodifiableSet());

    private KafkaReadOnlyConfigs() {}

    /** Those of a file of this package that are no comments. */
    static Stream<String> lines(String file) {
        try (InputStream in = KafkaReadOnlyConfigs.class.getResourceAsStream(file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().filter(line -> !line.startsWith("#"));
        } catch (IOException e) {
            throw new UncheckedIOException("the list " + file + " of this program cannot be read", e);
        }
    }
}
