package io.kagami.protocol.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a mirror's configuration may make a broker read, contact and load. */
class SecurityPolicyTest {
    private static final String URL = "https://login.invalid/token";

    @TempDir
    static Path dir;

    private static SecurityPolicy policy;

    @BeforeAll
    static void createFiles() throws IOException {
        for (String name : List.of("allowed/store", "allowed/key", "allowed-not/store", "secret")) {
            Files.createDirectories(dir.resolve(name).getParent());
            Files.createFile(dir.resolve(name));
        }
        Files.createSymbolicLink(dir.resolve("allowed/inward"), dir.resolve("allowed/store"));
        Files.createSymbolicLink(dir.resolve("allowed/outward"), dir.resolve("secret"));
        Files.createLink(dir.resolve("allowed/key-again"), dir.resolve("allowed/key"));
        policy = SecurityPolicy.restricted(
                new SecurityPolicy.AllowList(
                        List.of(dir.resolve("allowed")),
                        dir.resolve("allowed/key"),
                        List.of(URL),
                        List.of("java.lang.String"),
                        List.of("region")),
                List.of());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "secret",
                "allowed-not/store",
                "allowed/../secret",
                "allowed/outward",
                "allowed/key",
                "allowed/key-again",
                "allowed/missing",
                "allowed"
            })
    void noFileOutsideTheListIsRead(String name) {
        assertThatThrownBy(() -> policy.file("key", dir.resolve(name).toString()))
                .isInstanceOf(SecurityFault.class);
    }

    @Test
    void onlyWhatIsListedExactlyIsUsed() throws IOException {
        assertThat(policy.file("key", dir.resolve("allowed/inward").toString()))
                .isEqualTo(dir.resolve("allowed/store").toRealPath());
        policy.checkUrl("key", URL);
        assertThatThrownBy(() -> policy.checkUrl("key", URL + "/more")).isInstanceOf(SecurityFault.class);
        assertThat(policy.load("key", "java.lang.String")).isEqualTo(String.class);
        assertThatThrownBy(() -> policy.load("key", "java.lang.StringBuilder")).isInstanceOf(SecurityFault.class);
        assertThat(List.of("region", "regions"))
                .filteredOn(policy::allowsJaasOption)
                .containsExactly("region");
    }
}
