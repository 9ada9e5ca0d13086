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
        assertThat(ServerArguments.parse(line.split(" ")))
                .isEqualTo(new ServerArguments(Path.of("f"), List.of("a=b"), null));
    }

    @ParameterizedTest
    @CsvSource({"--config, requires a value", "f g, unknown argument g", "--override=a=b, file is required"})
    void wrongUsageIsExplained(String line, String reason) {
        assertThatThrownBy(() -> ServerArguments.parse(line.split(" "))).hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "f --overide=a=canary",
                "f a=canary",
                "--config f a=canary",
                "--config --override=a=canary",
                "--config="
            })
    void usageErrorsOmitValues(String line) {
        assertThatThrownBy(() -> ServerArguments.parse(line.split(" ")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("canary");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a=${env:PATH}", "a=b,c", "a=\"b c\"", "a=", "@pom.xml"})
    void overridesArePassedOnVerbatim(String value) {
        assertThat(ServerArguments.parse("f", "--override", value, "--override=" + value)
                        .overrides())
                .containsExactly(value, value);
    }
}
