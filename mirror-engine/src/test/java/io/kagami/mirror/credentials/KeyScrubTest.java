package io.kagami.mirror.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.FileCheck;
import io.kagami.protocol.security.SecurityPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyScrubTest {
    private static final Map<String, String> SECRET = Map.of("ssl.key.password", "secret");

    @TempDir
    Path directory;

    private Path file() {
        return directory.resolve("mirror-secrets.key");
    }

    private MirrorCredentials start() {
        MirrorCredentials credentials = new MirrorCredentials(
                new SecurityPolicy.AllowList(List.of(), file(), List.of(), List.of(), List.of()),
                List.of(),
                MirrorCredentials.Membership.SINGLE_NODE);
        credentials.rememberKeys();
        return credentials;
    }

    private static FileCheck scrub(MirrorCredentials credentials, Map<String, String> stored, Path own) {
        FileCheck check = new FileCheck();
        credentials.scrubKeys(Map.of("prod", stored), own, check);
        return check;
    }

    @Test
    void aFlippedShortenedOrRemovedKeyIsRestored() throws IOException {
        Map<String, String> stored = start().encrypt("prod", SECRET);
        MirrorCredentials running = start();
        String key = Files.readString(file());
        for (String damaged : List.of((key.startsWith("B") ? "C" : "B") + key.substring(1), key.substring(0, 9), "")) {
            assertThat(scrub(running, stored, directory).repaired()).isEmpty();
            Files.delete(file());
            if (!damaged.isEmpty()) {
                Files.writeString(file(), damaged);
            }
            assertThat(scrub(running, stored, directory).repaired()).containsExactly(file());
            assertThat(start().decrypt("prod", stored)).isEqualTo(SECRET);
        }
    }

    @Test
    void anOperatorsFileAndAnUnknownKeyAreReportedAndAnUnusedKeyStaysRemoved() throws IOException {
        MirrorCredentials running = start();
        Map<String, String> stored = running.encrypt("prod", SECRET);
        Files.delete(file());
        assertThat(scrub(running, stored, directory.resolve("metadata")).unrepaired())
                .containsExactly(file());
        assertThat(scrub(start(), stored, directory).unrepaired()).containsExactly(file());
        assertThat(scrub(running, Map.of(), directory).unrepaired()).isEmpty();
        assertThat(file()).doesNotExist();
    }
}
