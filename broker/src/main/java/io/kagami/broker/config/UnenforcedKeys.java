package io.kagami.broker.config;

import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.ServerTls;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the keys of a server file that restrict access, but apply to no listener that would enforce them. They have no
 * effect in Kafka either, and released server files have them, so they do not prevent the start.
 */
final class UnenforcedKeys {
    private static final Set<String> NO_RESTRICTION = Set.of("", "0", "none", "requested", "default");

    private record Requirement(String listenerWith, Predicate<ListenerSecurityConfig> isMet) {}

    private UnenforcedKeys() {}

    /**
     * The rest of a sentence that begins with the key, or empty if the key is enforced or harmless.
     *
     * @param onlyController such a node may share the unprefixed keys of brokers, and its listener has a check of its own
     */
    static Optional<String> warning(
            ListenerKey.Name name, String value, List<ListenerSecurityConfig> listeners, boolean onlyController) {
        List<ListenerSecurityConfig> covered = listeners.stream()
                .filter(listener -> name.listener() == null
                        ? !onlyController
                        : listener.name().equals(name.listener()))
                .toList();
        if (covered.isEmpty() || NO_RESTRICTION.contains(value.toLowerCase(Locale.ROOT))) {
            return Optional.empty();
        }
        return requirement(name)
                .filter(requirement -> covered.stream().noneMatch(requirement.isMet()))
                .map(requirement -> "has no effect, because it applies to no listener with "
                        + requirement.listenerWith()
                        + ". Correct the listener or the key's prefix, or remove the key");
    }

    private static Optional<Requirement> requirement(ListenerKey.Name name) {
        return Optional.ofNullable(
                switch (name.key()) {
                    case ServerTls.CLIENT_AUTH, ServerTls.MAPPING_RULES, "ssl.cipher.suites", "ssl.enabled.protocols" ->
                        new Requirement("TLS", ListenerSecurityConfig::usesTls);
                    case "sasl.enabled.mechanisms",
                            "sasl.jaas.config",
                            "connections.max.reauth.ms",
                            LoginPlugins.HANDLER,
                            "sasl.kerberos.principal.to.local.rules",
                            "sasl.oauthbearer.jwks.endpoint.url",
                            "sasl.oauthbearer.expected.audience",
                            "sasl.oauthbearer.expected.issuer" ->
                        new Requirement("SASL", ListenerSecurityConfig::usesSasl);
                    default -> null;
                });
    }
}
