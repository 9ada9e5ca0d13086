package io.kagami.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.security.SecurityKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CommandHistoryTest {
    @TempDir
    Path dir;

    private final List<IOException> failures = new ArrayList<>();

    private CommandHistory history(Path file) {
        return new CommandHistory(file, Set.of("configs", "topics", "users"), failures::add);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "configs --alter --add-config ssl.key.password=x",
                "configs --alter --add-config=retention.ms=1,SSL.KEYSTORE.KEY=x",
                "configs --add-config 'SCRAM-SHA-512=[iterations=8192,x]'",
                "configs --add-config sasl.vendor.pin=1234",
                "configs --add-config vendor.api.key=x",
                "configs --add-config vendor.pa'ss'wo\\rd=x",
                "configs --add-config vendor.pa\\\nssword=x",
                "configs --add-config \\\n secret=x \\\n --alter",
                "configs --add-config url=https://alice:x@idp/",
                "configs --add-config 'pem=-----BEGIN x'",
                "configs --add-config vendor.jwt=eyJhbGciOi",
                "configs --topic 'orders --add-config token=x",
                "configs --topic --add-config password=x",
                "topics --password x",
                "users create app hunter2",
                "kagami users create app --json -phunter2",
                "configs alter --add-config ssl.key.password=x",
                "topics # the password is x",
                " topics --list",
                "hunter2",
                ""
            })
    void secretsAndNonCommandsAreNotStored(String text) {
        CommandHistory history = history(dir.resolve("history"));
        history.load();
        assertThat(Script.split(text + "\n")).singleElement().matches(line -> !history.add(line));
        assertThat(dir.resolve("history")).isEmptyFile();
    }

    @Test
    void noSecurityKeyIsStored() {
        assertThat(SecurityKeys.names())
                .filteredOn(key -> !key.startsWith("security."))
                .isNotEmpty()
                .noneMatch(key -> history(null).add(Words.parse("configs --add-config " + key + "=x")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kagami topics --describe --topic password-resets,tokens",
                "topics --command-config ~/secrets/sasl.properties --bootstrap-server dr1:9093",
                "configs --alter --topic orders --add-config retention.ms=1 # one millisecond",
                "users delete app --yes --bootstrap-server dr1:9093",
                "configs --alter --delete-config sasl.jaas.config"
            })
    void otherLinesAreStoredOnceForTheOwnerOnly(String line) throws IOException {
        Path file = dir.resolve("history");
        CommandHistory history = history(file);
        assertThat(history.add(Words.parse(line))).isTrue();
        assertThat(history.add(Words.parse(line))).isFalse();
        assertThat(history(file).load()).containsExactly(line);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @Test
    void anExistingFileIsProtectedAndTrimmed() throws IOException {
        Path file = Files.write(
                dir.resolve("history"),
                IntStream.range(0, 2_500).mapToObj(i -> "topics " + i).toList());
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        List<String> lines = history(file).load();
        assertThat(lines)
                .hasSize(CommandHistory.LINES_MAX)
                .endsWith("topics 2499")
                .isEqualTo(Files.readAllLines(file));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing/history", "."})
    void anUnusableFileIsReportedOnceAndLinesAreStillRecalled(String name) {
        CommandHistory history = history(dir.resolve(name));
        assertThat(history.load()).isEmpty();
        assertThat(history.add(Words.parse("topics"))).isTrue();
        assertThat(failures).hasSize(1);
        assertThat(dir).isEmptyDirectory();
    }
}
