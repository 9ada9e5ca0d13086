package io.kagami.broker.bucket.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CredentialsFileTest {
    private static final String HEAD = "[default]\naws_access_key_id=id\naws_secret_access_key";

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"=a/+#=", " = a/+#= ; rotated", "=\ta/+#=\r"})
    void spacesAndCommentsAreNotPartOfAKey(String assignment) throws IOException {
        Path file = Files.writeString(dir.resolve("keys"), HEAD + assignment + "\n");

        assertThat(CredentialsFile.read(file).secretAccessKey()).isEqualTo("a/+#=");
    }

    @Test
    void theOnlyProfileOfAWindowsFileIsUsed() throws IOException {
        String text = "\ufeff" + HEAD.replace("default", "backup") + "=secret";
        Path file = Files.writeString(dir.resolve("keys"), text, StandardCharsets.UTF_16LE);

        assertThat(CredentialsFile.read(file).secretAccessKey()).isEqualTo("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"=\"canary\"", "='canary'", "=canary\n  aws_session_token=canary", "=", " canary"})
    void aKeyThatWouldBeMisreadIsRefused(String assignment) throws IOException {
        Path file = Files.writeString(dir.resolve("keys"), HEAD + assignment + "\n");

        assertThatThrownBy(() -> CredentialsFile.read(file))
                .isInstanceOfSatisfying(
                        BucketException.class, e -> assertThat(e.kind()).isEqualTo(BucketException.Kind.DENIED))
                .hasMessageNotContaining("canary");
    }
}
