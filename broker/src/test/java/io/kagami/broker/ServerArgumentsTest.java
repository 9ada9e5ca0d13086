package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerArgumentsTest {
    @ParameterizedTest
    @ValueSource(strings = {"f --override a=b", "--config f --override=a=b", "--override a=b --config=f"})
    void theCommandLineTakesEverySpelling(String line) {
        assertThat(ServerArguments.parse(line.split(" "))).isEqualTo(new ServerArguments(Path.of("f"), List.of("a=b")));
    }

    @ParameterizedTest
    @CsvSource({"--config, requires a value", "f g, unknown argument g", "--override=a=b, file is required"})
    void wrongUsageIsExplained(String line, String reason) {
        assertThatThrownBy(() -> ServerArguments.parse(line.split(" "))).hasMessageContaining(reason);
    }
}
