package io.kagami.mirror.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SecretReuseTest {
    private static final String STORE = "ssl.keystore.key";
    private static final String PASSWORD = "ssl.key.password";

    @Test
    void aRequestCannotTryAPasswordOrAStoreAgainstAStoredSecret() {
        Map<String, String> stored =
                Map.of(STORE, "a key", PASSWORD, "a password", "ssl.truststore.password", "another");
        assertThat(SecretReuse.tested(stored, Map.of(PASSWORD, "a guess"))).containsExactly(STORE);
        assertThat(SecretReuse.tested(stored, Map.of(STORE, "another key"))).containsExactly(PASSWORD);
        assertThat(SecretReuse.tested(stored, Map.of(STORE, "another key", PASSWORD, "its password")))
                .isEmpty();
        assertThat(SecretReuse.tested(stored, Collections.singletonMap(PASSWORD, null)))
                .isEmpty();
        assertThat(SecretReuse.tested(Map.of(), Map.of(PASSWORD, "a password"))).isEmpty();
    }
}
