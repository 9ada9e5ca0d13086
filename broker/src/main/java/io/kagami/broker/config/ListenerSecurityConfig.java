package io.kagami.broker.config;

import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.LoginPlugins;
import io.kagami.protocol.security.SecurityKeys;
import io.kagami.protocol.security.SecurityPolicy;
import io.kagami.protocol.security.ServerTls;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The TLS and SASL settings of one listener. A prefixed key overrides a less specific one. */
public final class ListenerSecurityConfig {
    private final String name;
    private final SecurityProtocol protocol;
    private final UnaryOperator<String> file;

    /** The function returns a key's value in the server file, or null. */
    public ListenerSecurityConfig(String name, SecurityProtocol protocol, UnaryOperator<String> file) {
        this.name = name;
        this.protocol = protocol;
        this.file = file;
    }

    /** The protocol of a listener according to listener.security.protocol.map, or else its own name. */
    public static Optional<SecurityProtocol> protocolOf(String listener, String protocolMap) {
        String mapped = ValueRule.split(protocolMap).stream()
                .map(pair -> pair.split(":", 2))
                .filter(pair -> pair.length == 2 && pair[0].strip().equalsIgnoreCase(listener))
                .map(pair -> pair[1].strip())
                .reduce(listener, (earlier, later) -> later);
        return Stream.of(SecurityProtocol.values())
                .filter(each -> each.name.equalsIgnoreCase(mapped))
                .findFirst();
    }

    /** As in Kafka, a controller listener is PLAINTEXT by default only if no protocol is mapped and no listener is secured. */
    static Optional<SecurityProtocol> controllerProtocolOf(String listener, String protocolMap, String listeners) {
        boolean plain = protocolMap.isEmpty()
                && ValueRule.split(listeners).stream()
                        .flatMap(each -> protocolOf(each.split(":", 2)[0], "").stream())
                        .allMatch(SecurityProtocol.PLAINTEXT::equals);
        return protocolOf(listener, protocolMap)
                .or(() -> plain ? Optional.of(SecurityProtocol.PLAINTEXT) : Optional.empty());
    }

    /** The mechanism with which this node logs in to the same listener of a peer; empty without SASL. */
    public String peerMechanism(String key) {
        String wanted = value(null, key).toUpperCase(Locale.ROOT);
        return wanted.isEmpty() || !usesSasl()
                ? mechanisms().stream().findFirst().orElse("")
                : wanted;
    }

    /** As in Kafka, a node is a client of its peers with the listener's own key store, trust store and JAAS entry. Loaded on first use. */
    ClientSecurity peerLogin(String mechanismKey, Function<String, Optional<ServerTls>> openListeners) {
        return isSecured()
                ? ClientSecurity.ofListener(
                        () -> clientConfigs(peerMechanism(mechanismKey)),
                        peerPolicy(peerMechanism(mechanismKey)),
                        () -> openListeners.apply(name))
                : ClientSecurity.PLAINTEXT;
    }

    private SecurityPolicy peerPolicy(String mechanism) {
        return handlerClass(mechanism).isPresent()
                ? SecurityPolicy.ofListeners(
                        LoginPluginConfig.path(Objects.requireNonNullElse(file.apply(LoginPlugins.PATH), "")))
                : SecurityPolicy.local();
    }

    private Map<String, String> clientConfigs(String mechanism) {
        Map<String, String> configs = new HashMap<>(Map.of(SecurityKeys.PROTOCOL, protocol.name));
        if (usesTls()) {
            configs.putAll(tls());
        }
        if (usesSasl()) {
            configs.putAll(sasl(mechanism));
            configs.put("sasl.mechanism", mechanism);
            if (handlerClass(mechanism).isPresent()) {
                configs.put(ListenerKey.LOGIN_HANDLER, value(mechanism, ListenerKey.LOGIN_HANDLER));
            }
            // Verifying the token is the peer's job.
            configs.keySet().removeIf(key -> key.startsWith("sasl.oauthbearer.jwks."));
        }
        return configs;
    }

    /** Whether a client must present a password, token, ticket or certificate. */
    boolean authenticates() {
        return usesSasl() || (usesTls() && value(null, ServerTls.CLIENT_AUTH).equalsIgnoreCase("required"));
    }

    public String name() {
        return name;
    }

    public boolean usesTls() {
        return ClientSecurity.isEncrypted(protocol);
    }

    public boolean usesSasl() {
        return protocol == SecurityProtocol.SASL_SSL || protocol == SecurityProtocol.SASL_PLAINTEXT;
    }

    public boolean isSecured() {
        return protocol != SecurityProtocol.PLAINTEXT;
    }

    public SecurityProtocol protocol() {
        return protocol;
    }

    /** As in Kafka, a principal builder also applies to a PLAINTEXT listener. */
    public boolean hasLogin() {
        return isSecured() || builderClass().isPresent();
    }

    /** The plug-in that verifies the logins of a mechanism. */
    public Optional<String> handlerClass(String mechanism) {
        return Optional.of(value(mechanism, LoginPlugins.HANDLER)).filter(LoginPlugins::isPlugin);
    }

    /** The plug-in that builds principals. */
    public Optional<String> builderClass() {
        return Optional.of(value(null, LoginPlugins.BUILDER)).filter(LoginPlugins::isPlugin);
    }

    /** All settings without their prefix. The mechanism is null for a principal builder. */
    public Map<String, String> forPlugin(String mechanism) {
        return values(mechanism, "");
    }

    /** Empty without SASL. */
    public List<String> mechanisms() {
        return usesSasl()
                ? ValueRule.split(value(null, "sasl.enabled.mechanisms").toUpperCase(Locale.ROOT)).stream()
                        .distinct()
                        .toList()
                : List.of();
    }

    public int frameBytesMax() {
        return Integer.parseInt(value(null, "sasl.server.max.receive.size"));
    }

    public long reauthMs(String mechanism) {
        return Long.parseLong(value(mechanism, "connections.max.reauth.ms"));
    }

    public Map<String, String> tls() {
        Map<String, String> configs = values(null, "ssl.");
        configs.put(ListenerKey.HOST_NAME_CHECK, value(null, ListenerKey.HOST_NAME_CHECK));
        return configs;
    }

    /** Loads the stores. A reload also follows PEM text that comes from a config provider. */
    public ServerTls openTls(StaticConfig server) {
        Map<String, Supplier<String>> references = new HashMap<>();
        for (String key : ServerTls.INLINE_STORES) {
            BrokerSetting setting = server.shown()
                    .getOrDefault(
                            new ListenerKey.Name(name, null, key).toString(),
                            server.shown().get(key));
            if (!value(null, key).isEmpty() && setting.reference() != null) {
                references.put(key, setting.reference());
            }
        }
        return new ServerTls(tls(), references);
    }

    public boolean hasCertificate() {
        return usesTls() && !(value(null, "ssl.keystore.location") + value(null, "ssl.keystore.key")).isEmpty();
    }

    public Map<String, String> sasl(String mechanism) {
        return values(mechanism, "sasl.");
    }

    /** Kafka applies an unprefixed ssl.client.auth to SSL listeners only, and existing clients rely on that. */
    boolean ignoresClientAuth() {
        return protocol == SecurityProtocol.SASL_SSL
                && file.apply(new ListenerKey.Name(name, null, ServerTls.CLIENT_AUTH).toString()) == null;
    }

    private Map<String, String> values(String mechanism, String prefix) {
        Map<String, String> values = new HashMap<>();
        ListenerKey.ALL.stream()
                .map(ListenerKey::key)
                .filter(key -> key.startsWith(prefix) && !key.equals(ListenerKey.LOGIN_HANDLER))
                .forEach(key -> values.put(key, value(mechanism, key)));
        values.values().removeIf(String::isEmpty);
        return values;
    }

    /** Empty if the key has neither a value nor a default. */
    public String value(String mechanism, String key) {
        if (key.equals(ServerTls.CLIENT_AUTH) && ignoresClientAuth()) {
            return "none";
        }
        ListenerKey.Name general = new ListenerKey.Name(null, null, key);
        return Stream.of(new ListenerKey.Name(name, mechanism, key), new ListenerKey.Name(name, null, key), general)
                .map(each -> file.apply(each.toString()))
                .filter(Objects::nonNull)
                .findFirst()
                .orElseGet(() -> general.definition().orElseThrow().defaultValue());
    }
}
