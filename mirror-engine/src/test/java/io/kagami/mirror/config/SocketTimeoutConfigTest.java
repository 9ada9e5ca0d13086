package io.kagami.mirror.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class SocketTimeoutConfigTest {
    private static final MirrorConfig DEFAULTS = MirrorConfig.parse(Map.of("bootstrap.servers", "a:1"));

    private static MirrorConfig with(String key, String value) {
        return MirrorConfig.read(Map.of("bootstrap.servers", "a:1", key, value));
    }

    @Test
    void theSocketTimeoutAppliesToFetchesAndDefaultsToTheRequestTimeout() {
        MirrorConfig config = with("socket.timeout.ms", "5000");
        assertThat(config.fetchTimeoutMs()).isEqualTo(5000);
        assertThat(config.requestTimeoutMs()).isEqualTo(DEFAULTS.requestTimeoutMs());
        assertThat(config.sameConnectionSettings(DEFAULTS)).isFalse();
        assertThat(with("request.timeout.ms", "7000").fetchTimeoutMs()).isEqualTo(7000);
        assertThat(with("socket.timeout.ms", "1000").problems())
                .containsExactly("socket.timeout.ms must be above fetch.wait.max.ms (1000), not 1000");
    }

    @Test
    void aChangedSetupTimeoutReconnects() {
        MirrorConfig config = with("socket.connection.setup.timeout.ms", "2000");
        assertThat(config.setupTimeoutMs()).isEqualTo(2000);
        assertThat(config.sameConnectionSettings(DEFAULTS)).isFalse();
    }
}
