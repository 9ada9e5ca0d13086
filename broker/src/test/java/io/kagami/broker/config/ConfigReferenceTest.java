package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.config.MirrorKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that docs/reference/configuration.md is current. With {@code -Dkagami.docs.update=true} it regenerates the page first. */
class ConfigReferenceTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "configuration.md");

    @BeforeAll
    static void regenerateOnRequest() throws IOException {
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.writeString(PAGE, ConfigReference.render());
        }
    }

    @Test
    void thePageIsCurrent() throws IOException {
        assertThat(Files.readString(PAGE))
                .as("regenerate with -Dkagami.docs.update=true")
                .isEqualTo(ConfigReference.render());
    }

    @Test
    void thePageHasEveryKey() throws IOException {
        String page = Files.readString(PAGE);
        assertThat(Stream.of(BrokerKey.byKey().keySet(), TopicConfigs.names(), MirrorKey.allNames())
                        .flatMap(Collection::stream))
                .isNotEmpty()
                .allMatch(key -> page.contains("| `" + key + "` |")
                        || page.contains("\n" + key + "=")
                        || page.contains("\n" + key + "\n"));
    }

    @Test
    void thePageShowsEachBrokerDefaultAndWhetherTheKeyIsDynamic() throws IOException {
        List<String> lines = Files.readAllLines(PAGE);
        for (BrokerKey key : BrokerKey.values()) {
            String name = "`" + key.key() + "` |";
            String fallback = key.defaultValue().isEmpty() ? " |" : "`" + key.defaultValue() + "` |";
            Predicate<String> ownRow = line ->
                    line.startsWith("| " + name + " " + fallback) && line.endsWith("*Dynamic.* |") == key.dynamic();
            Predicate<String> rowOfTopic = line -> key.dynamic() && line.contains("| " + fallback + " " + name);
            Predicate<String> property = line -> !key.dynamic() && line.equals(key.key() + "=" + key.defaultValue());
            assertThat(lines).as(key.key()).anyMatch(ownRow.or(rowOfTopic).or(property));
        }
    }
}
