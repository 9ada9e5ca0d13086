package io.kagami.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileAccessTest {
    @TempDir
    private Path root;

    private static Path withMode(Path path, String octal) throws IOException {
        return Files.setAttribute(path, "unix:mode", Integer.parseInt(octal, 8));
    }

    private static String modeOf(Path path) throws IOException {
        return Integer.toOctalString((Integer) Files.getAttribute(path, "unix:mode") % (1 << 12));
    }

    @Test
    void aClosedDirectoryKeepsItsGroupAndItsSetGroupIdBit() throws IOException {
        FileAccess.closeDirectory(withMode(root, "2775"));

        assertThat(modeOf(root)).isEqualTo("2770");
    }

    @Test
    void aSharedDirectoryStaysOpenAndItsEntriesAreClosed() throws IOException {
        Path partition = withMode(Files.createDirectory(root.resolve("t-0")), "755");

        FileAccess.closeDirectory(withMode(root, "1777"));

        assertThat(modeOf(root)).isEqualTo("1777");
        assertThat(modeOf(partition)).isEqualTo("750");
    }

    @Test
    void theTargetOfALinkIsLeftAlone() throws IOException {
        Path target = withMode(Files.createFile(root.resolve("target")), "644");

        FileAccess.closeEntry(Files.createSymbolicLink(root.resolve("audit.log"), target));

        assertThat(modeOf(target)).isEqualTo("644");
    }
}
