package io.kagami.cli.demo;

import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import java.util.Map;
import java.util.TreeMap;

/** How the demo and its broker authenticate to the source. */
public final class SourceSecurity {
    private final SecurityPolicy policy = SecurityPolicy.local();
    private final Map<String, String> mirrorConfig;
    private final ClientSecurity client;

    /** @param clientConfig the user's client configuration with its stores embedded; empty for a plaintext source */
    public SourceSecurity(Map<String, String> clientConfig) {
        mirrorConfig = SecurityKeys.select(clientConfig);
        client = ClientSecurity.of(mirrorConfig, policy);
    }

    ClientSecurity client() {
        return client;
    }

    /** The security keys of the mirror. Values may be secrets. */
    Map<String, String> mirrorConfig() {
        return mirrorConfig;
    }

    /** Broker settings that allow exactly the files, URLs and classes that the user's configuration names. They contain no secret. */
    Map<String, String> brokerConfig() {
        Map<String, String> config = new TreeMap<>();
        policy.requiredBrokerSettings().forEach((key, entries) -> config.put(key, String.join(",", entries)));
        return config;
    }
}
