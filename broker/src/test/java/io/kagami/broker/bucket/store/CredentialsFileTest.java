package io.kagami.broker.bucket.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CredentialsFileTest {
    @ParameterizedTest
    @ValueSource(strings = {"=a/+#=", " = \"a/+#=\"", " = 'a/+#=' ; rotated", "\u00A0=\ta/+#=\r"})
    void quotesAndSpacesAreNotPartOfAKey(String assignment, @TempDir Path dir) throws IOException {
        Path file = Files.writeString(
                dir.resolve("keys"), "[default]\naws_access_key_id=id\naws_secret_access_key" + assignment + "\n");

        assertThat(CredentialsFile.read(file).secretAccessKey()).isEqualTo("a/+#=");
    }
}
