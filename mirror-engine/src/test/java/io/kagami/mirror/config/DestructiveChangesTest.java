package io.kagami.mirror.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DestructiveChangesTest {
    @ParameterizedTest
    @CsvSource({
        "config.sync.destructive, hold, apply", "retention.gap.policy, halt, continue",
                "topic.properties.exclude, retention.ms, segment.ms",
        "topic.properties.exclude, retention.*, retention.ms", "topic.properties.exclude, cleanup.policy, segment.ms",
                "topic.properties.exclude, delete.retention.ms, segment.ms"
    })
    void onlyTheChangeThatKeepsLessIsDestructive(String key, String keepsMore, String keepsLess) {
        MirrorConfig more = MirrorConfig.parse(Map.of("bootstrap.servers", "127.0.0.1:1", key, keepsMore));
        MirrorConfig less = MirrorConfig.parse(Map.of("bootstrap.servers", "127.0.0.1:1", key, keepsLess));
        assertThat(DestructiveChanges.between(more, less)).hasSize(1);
        assertThat(DestructiveChanges.between(less, more)).isEmpty();
        assertThat(DestructiveChanges.between(less, less)).isEmpty();
        assertThat(DestructiveChanges.between(more, more)).isEmpty();
    }
}
