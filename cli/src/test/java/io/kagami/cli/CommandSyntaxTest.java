package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CommandSyntaxTest {
    private final ShellRun shell = new ShellRun();

    @ParameterizedTest
    @ValueSource(strings = {"--version", "-V", "mirrors -V", "server -V", "storage adopt -V", "salvage list --version"})
    void everyCommandPrintsTheVersion(String line) {
        assertThat(shell.run(line.split(" "))).isZero();
        assertThat(shell.out()).matches("kagami \\d.*\n");
    }

    @ParameterizedTest
    @CsvSource({
        "help, Commands:",
        "help server, --override",
        "help storage adopt, --old-config",
        "help groups, --all-groups"
    })
    void helpDescribesTheNamedCommand(String line, String expected) {
        assertThat(shell.run(line.split(" "))).isZero();
        assertThat(shell.out()).contains(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "help nope, Unknown command",
        "server, Missing configuration file",
        "groups --all-groups --group g, not both"
    })
    void wrongUsageIsExplained(String line, String expected) {
        assertThat(shell.run(line.split(" "))).isEqualTo(2);
        assertThat(shell.err()).contains(expected);
    }
}
