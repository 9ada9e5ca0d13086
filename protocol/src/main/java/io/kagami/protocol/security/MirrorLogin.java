package io.kagami.protocol.security;

import java.util.Map;
import java.util.TreeMap;

/** How a command, and the broker that it runs, authenticate to the cluster of a mirror. */
public final class MirrorLogin {
    private final SecurityPolicy policy = SecurityPolicy.local();
    private final Map<String, String> mirrorConfig;
    private final ClientSecurity client;

    /** @param clientConfig the user's client configuration with its stores embedded; empty for a plaintext cluster */
    public MirrorLogin(Map<String, String> clientConfig) {
        mirrorConfig = SecurityKeys.select(clientConfig);
        client = ClientSecurity.of(mirrorConfig, policy);
    }

    public ClientSecurity client() {
        return client;
    }

    /** The security keys of the mirror. Values may be secrets. */
    public Map<String, String> mirrorConfig() {
        return mirrorConfig;
    }

    /** Broker settings that allow exactly the files, URLs and classes that the user's configuration names. They contain no secret. */
    public Map<String, String> brokerConfig() {
        Map<String, String> config = new TreeMap<>();
        policy.requiredBrokerSettings().forEach((key, entries) -> config.put(key, String.join(",", entries)));
        return config;
    }
}
