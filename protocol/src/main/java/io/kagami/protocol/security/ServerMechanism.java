package io.kagami.protocol.security;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;

/** The server side of a SASL mechanism on one listener. */
public interface ServerMechanism extends AutoCloseable {
    List<String> NAMES = List.of("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI");

    /**
     * Loads what a built-in mechanism needs, which can block.
     *
     * @param configs the sasl.* keys for this listener and mechanism, without their prefix
     * @throws SecurityFault if the settings are unusable
     */
    static ServerMechanism open(String name, Map<String, String> configs, ScramCredentials.Store credentials) {
        String jaas = configs.get(SaslConfigs.SASL_JAAS_CONFIG);
        if (jaas != null) {
            new JaasEntry(new Password(jaas))
                    .requireRead(
                            "listener.name.LISTENER." + name.toLowerCase(Locale.ROOT) + "." + LoginPlugins.HANDLER);
        }
        return switch (name) {
            case "PLAIN" -> new PlainMechanism(new SecuritySettings(configs, SecurityPolicy.local()));
            case "OAUTHBEARER" -> new OAuthMechanism(configs);
            case "GSSAPI" -> new KerberosMechanism(configs);
            default -> new ScramServerMechanism(name, credentials, null);
        };
    }

    /** Starts an exchange. The callback receives the user name that the client claims, if the mechanism sends one. */
    SaslServer newServer(Consumer<String> claimedUser) throws IOException;

    /** Whether an exchange is expensive or reads files or the network, and so must not run on an event loop. */
    default boolean blocks() {
        return false;
    }

    /** The user name after a complete exchange. */
    default String user(SaslServer server) throws IOException {
        return server.getAuthorizationID();
    }

    /** When the credential of a complete exchange expires, in milliseconds since the epoch. */
    default OptionalLong expiresAtMs(SaslServer server) {
        return OptionalLong.empty();
    }

    /** Describes a failure for the operator. Library messages can quote the client's token, so they are not used by default. */
    default String reason(Exception failure) {
        return "invalid credentials";
    }

    @Override
    default void close() {}
}
