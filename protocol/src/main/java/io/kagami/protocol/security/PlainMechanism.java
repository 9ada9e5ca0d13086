package io.kagami.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import javax.security.auth.callback.NameCallback;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.plain.internals.PlainSaslServer;

/** SASL/PLAIN against a plug-in, or else the {@code user_NAME} options of sasl.jaas.config. */
final class PlainMechanism implements ServerMechanism {
    private static final String USER_PREFIX = "user_";

    private final Map<String, String> passwords = new HashMap<>();

    /** Null without one. */
    private final AuthenticateCallbackHandler plugin;

    PlainMechanism(AuthenticateCallbackHandler plugin) {
        this.plugin = plugin;
    }

    PlainMechanism(SecuritySettings settings) {
        plugin = null;
        JaasEntry jaas = settings.jaas();
        if (jaas != null && jaas.module().equals(JaasEntry.PLAIN)) {
            jaas.options().keySet().stream()
                    .filter(option -> option.startsWith(USER_PREFIX))
                    .forEach(option -> passwords.put(option.substring(USER_PREFIX.length()), jaas.option(option)));
        }
        if (passwords.isEmpty()) {
            throw new SecurityFault(
                    "PLAIN has no users; set listener.name.LISTENER.plain.sasl.jaas.config to: " + JaasEntry.PLAIN
                            + " required user_NAME=\"PASSWORD\"; Or name a JAAS file with a KafkaServer section in KAGAMI_JVM_OPTS=-Djava.security.auth.login.config=FILE");
        }
    }

    @Override
    public boolean blocks() {
        return plugin != null;
    }

    @Override
    public void close() {
        if (plugin != null) {
            plugin.close();
        }
    }

    @Override
    public SaslServer newServer(Consumer<String> claimedUser) {
        return new PlainSaslServer(callbacks -> {
            String user = ((NameCallback) callbacks[0]).getDefaultName();
            claimedUser.accept(user);
            if (plugin != null) {
                plugin.handle(callbacks);
                return;
            }
            PlainAuthenticateCallback attempt = (PlainAuthenticateCallback) callbacks[1];
            // The comparison takes the same time for an unknown user.
            boolean equal = MessageDigest.isEqual(
                    new String(attempt.password()).getBytes(UTF_8),
                    passwords.getOrDefault(user, "unknown").getBytes(UTF_8));
            attempt.authenticated(equal && passwords.containsKey(user));
        });
    }
}
