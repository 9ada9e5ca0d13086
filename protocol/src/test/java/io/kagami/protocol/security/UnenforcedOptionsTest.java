package io.kagami.protocol.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UnenforcedOptionsTest {
    private final SecurityPolicy mirror = SecurityPolicy.restricted(
            new SecurityPolicy.AllowList(List.of(), Path.of("key"), List.of(), List.of(), List.of()), List.of());

    @ParameterizedTest
    @ValueSource(strings = {"oauth.ssl.truststore.location", "oauth.scope", "ssl.enabled.protocols"})
    void anUnreadOptionIsRefusedButStopsNoStoredMirror(String option) {
        Map<String, String> configs = Map.of(
                "security.protocol",
                "SASL_SSL",
                "sasl.mechanism",
                "OAUTHBEARER",
                "sasl.jaas.config",
                JaasEntry.OAUTH + " required " + option + "=hunter2;");
        assertThatThrownBy(() -> ClientSecurity.of(configs, mirror))
                .isInstanceOf(SecurityFault.class)
                .hasMessageContaining(option)
                .hasMessageNotContaining("hunter2");
        assertThat(ClientSecurity.deferred(() -> configs, mirror).prepare().usesTls())
                .isTrue();
    }

    @Test
    void aTrustStoreNeedsAProtocol() {
        assertThatThrownBy(() -> ClientSecurity.of(Map.of("ssl.truststore.certificates", "pem"), mirror))
                .isInstanceOf(SecurityFault.class)
                .hasMessageContaining("security.protocol");
    }
}
