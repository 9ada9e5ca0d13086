package io.kagami.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClosedFilesBrokerTest {
    @TempDir
    Path dir;

    @Test
    void aStartClosesWhatAnEarlierReleaseLeftOpenToOtherUsers() throws IOException {
        Path logs = Files.createDirectory(dir.resolve("logs"));
        Path metadata = Files.createDirectory(dir.resolve("metadata"));
        Path audit = Files.createFile(dir.resolve("audit.log"));
        List<Path> paths = List.of(logs, metadata, audit, Files.createFile(dir.resolve("audit.log.9")));
        for (Path path : paths) {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        List<String> lines = List.of(
                "listeners=PLAINTEXT://127.0.0.1:0",
                "metrics.listener=",
                "log.dirs=" + logs,
                "metadata.log.dir=" + metadata,
                "audit.log.file=" + audit);
        List<Throwable> fatal = new CopyOnWriteArrayList<>();

        Broker.start(
                        BrokerConfigReader.parse(lines, "test.properties"),
                        InstantSource.system(),
                        (what, failure) -> fatal.add(failure))
                .close();

        assertThat(fatal).isEmpty();
        for (Path path : paths) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                    .as("%s", path)
                    .isEqualTo("rwxr-x---");
        }
    }
}
