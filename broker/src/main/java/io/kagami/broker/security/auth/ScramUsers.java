package io.kagami.broker.security.auth;

import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.protocol.security.ScramCredentials;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;

/** The SCRAM credentials in the metadata log, and those that the node was started with. A stored user takes precedence. */
final class ScramUsers implements ScramCredentials.Store {
    private final Supplier<SecurityState> state;
    private final Map<String, Map<String, String>> given;
    private final String ownSeed;
    private Map<String, Map<String, String>> stored;
    private Map<String, Map<String, String>> all;

    ScramUsers(Supplier<SecurityState> state, Map<String, Map<String, String>> given) {
        this.state = state;
        this.given = given;
        // The salts of the given users change with each start, so those of unknown users must too.
        ownSeed = given.isEmpty() ? "" : ScramCredentials.randomSeed();
    }

    @Override
    public Map<String, Map<String, String>> users() {
        return given.isEmpty() ? state.get().credentials() : merged();
    }

    @SuppressWarnings("ReferenceEquality") // the state keeps its map until a credential changes
    private synchronized Map<String, Map<String, String>> merged() {
        Map<String, Map<String, String>> latest = state.get().credentials();
        if (latest != stored) {
            Map<String, Map<String, String>> users = new HashMap<>(given);
            // A changed password must not leave the old one valid with the other mechanism.
            users.putAll(latest);
            all = users;
            stored = latest;
        }
        return all;
    }

    @Override
    public String decoySeed() {
        String seed = state.get().decoySeed();
        return seed.isEmpty() ? ownSeed : seed;
    }
}
