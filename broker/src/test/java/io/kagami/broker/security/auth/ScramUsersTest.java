package io.kagami.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.protocol.security.ScramCredentials;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ScramUsersTest {
    @Test
    void aStoredPasswordEndsAllThatItsUserWasStartedWith() {
        AtomicReference<ClusterState> state = new AtomicReference<>(ClusterState.EMPTY);
        Map<String, String> given = Map.of("SCRAM-SHA-256", "old", "SCRAM-SHA-512", "old");
        Map<String, String> stored =
                Map.of("SCRAM-SHA-256", ScramCredentials.fromKeys(new byte[1], new byte[32], new byte[32], 4096));
        ScramUsers users = new ScramUsers(() -> state.get().security(), Map.of("app", given, "other", given));
        assertThat(users.users()).containsEntry("app", given);

        state.set(ClusterState.EMPTY
                .apply(1, new CredentialsChanged("app", stored, "seed"))
                .state());
        assertThat(users.users()).isEqualTo(Map.of("app", stored, "other", given));
    }
}
