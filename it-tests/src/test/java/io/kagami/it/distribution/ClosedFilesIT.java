package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.KagamiProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The launcher's umask covers every program of the distribution. The test's own is normally 022. */
class ClosedFilesIT {
    @Test
    void nothingThatAServerCreatesIsOpenToOtherUsers() throws IOException {
        try (KagamiProcess kagami = KagamiProcess.start("closed-files")) {
            kagami.sigterm();
            try (Stream<Path> files = Files.walk(kagami.data())) {
                assertThat(files).hasSizeGreaterThan(3).allSatisfy(file -> assertThat(
                                PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .as("%s", file)
                        .endsWith("---"));
            }
        }
    }
}
