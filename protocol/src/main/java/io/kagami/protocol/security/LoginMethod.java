package io.kagami.protocol.security;

import static io.kagami.protocol.security.LoginPlugins.BUILDER;
import static io.kagami.protocol.security.LoginPlugins.HANDLER;

import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * One way to log in to a listener of Kafka or Kagami. It holds no secret.
 *
 * @param address the advertised one; empty if it is unknown
 * @param mechanism a SASL mechanism, {@link #CERTIFICATE} or {@link #ANONYMOUS}
 * @param settings the configs that admit or name clients, unless they have their defaults
 */
public record LoginMethod(
        int node, String listener, String address, String protocol, String mechanism, Map<String, String> settings) {
    public static final String CERTIFICATE = "a certificate";
    public static final String ANONYMOUS = "no login";

    private static final Map<String, String> NAMING_KEYS = Map.of(
            CERTIFICATE,
            ServerTls.MAPPING_RULES,
            "GSSAPI",
            "sasl.kerberos.principal.to.local.rules",
            "OAUTHBEARER",
            "sasl.oauthbearer.sub.claim.name");
    private static final Set<String> DEFAULTS = Set.of("", "DEFAULT", "sub");

    /** Bounds the listeners and mechanisms of a source. */
    private static final int ENTRIES_MAX = 32;

    /** The methods of all listeners but the controller's, according to a broker's configs. */
    public static List<LoginMethod> of(int node, Map<String, String> configs) {
        Map<String, String> protocols = pairs(configs.get("listener.security.protocol.map"), ":");
        Map<String, String> addresses = pairs(configs.get("advertised.listeners"), "://");
        Map<String, String> listeners = pairs(configs.get("listeners"), "://");
        entries(configs.get("controller.listener.names")).forEach(name -> listeners.remove(upper(name)));
        List<LoginMethod> methods = new ArrayList<>();
        listeners.forEach((name, bound) -> {
            ListenerConfigs listener = new ListenerConfigs(name, upper(protocols.getOrDefault(name, name)), configs);
            listener.mechanisms()
                    .forEach(mechanism -> methods.add(new LoginMethod(
                            node,
                            name,
                            addresses.getOrDefault(name, bound),
                            listener.protocol(),
                            mechanism,
                            listener.settings(mechanism))));
        });
        return methods;
    }

    /** The method that a client's configs ask for at this address. */
    public static LoginMethod ofClient(String address, Map<String, String> configs) {
        Map<String, String> given = SecuritySettings.given(configs);
        SecurityProtocol protocol = ClientSecurity.protocol(configs);
        String mechanism =
                switch (protocol) {
                    case PLAINTEXT -> ANONYMOUS;
                    case SSL ->
                        given.containsKey("ssl.keystore.location") || given.containsKey("ssl.keystore.key")
                                ? CERTIFICATE
                                : ANONYMOUS;
                    default -> upper(given.getOrDefault("sasl.mechanism", "GSSAPI"));
                };
        return new LoginMethod(-1, "", address, protocol.name(), mechanism, Map.of());
    }

    /** The users in the JAAS entry of a PLAIN listener. */
    public static Set<String> plainUsers(String jaasConfig) {
        return new JaasEntry(new Password(jaasConfig))
                .options().keySet().stream()
                        .filter(option -> option.startsWith("user_"))
                        .map(option -> option.substring("user_".length()))
                        .collect(Collectors.toSet());
    }

    public LoginMethod at(String otherAddress) {
        return new LoginMethod(node, listener, otherAddress, protocol, mechanism, settings);
    }

    /** Whether the same client configs fit both. */
    public boolean fits(LoginMethod other) {
        return protocol.equals(other.protocol) && mechanism.equals(other.mechanism);
    }

    public boolean authenticates() {
        return !mechanism.equals(ANONYMOUS);
    }

    /** Whether a plug-in admits or names the clients, so that stored users say nothing about its principals. */
    public boolean hasPlugin() {
        return hasHandler() || hasBuilder();
    }

    /** Whether a plug-in replaces the stored credentials. */
    public boolean hasHandler() {
        return settings.containsKey(HANDLER);
    }

    /** Whether a client's principal may differ from the name that it logs in with. */
    public boolean hasBuilder() {
        return settings.containsKey(BUILDER);
    }

    public boolean isScram() {
        return mechanism.startsWith("SCRAM-");
    }

    public String text() {
        return Printable.of(protocol) + " with "
                + (authenticates() && !mechanism.equals(CERTIFICATE) ? Printable.of(mechanism) : mechanism);
    }

    private record ListenerConfigs(String name, String protocol, Map<String, String> configs) {
        String prefixed(String key) {
            return configs.get(("listener.name." + name + "." + key).toLowerCase(Locale.ROOT));
        }

        String value(String key, String fallback) {
            return Objects.requireNonNullElse(prefixed(key), configs.getOrDefault(key, fallback))
                    .strip();
        }

        List<String> mechanisms() {
            if (protocol.startsWith("SASL_")) {
                return entries(upper(value("sasl.enabled.mechanisms", "GSSAPI")));
            }
            return switch (protocol.equals("SSL") ? upper(value(ServerTls.CLIENT_AUTH, "")) : "") {
                case "REQUIRED" -> List.of(CERTIFICATE);
                case "REQUESTED" -> List.of(CERTIFICATE, ANONYMOUS);
                default -> List.of(ANONYMOUS);
            };
        }

        Map<String, String> settings(String mechanism) {
            Map<String, String> settings = new TreeMap<>(Map.of(BUILDER, value(BUILDER, "")));
            Stream.of(protocol.startsWith("SASL_") ? HANDLER : null, NAMING_KEYS.get(mechanism))
                    .filter(Objects::nonNull)
                    .forEach(key -> settings.put(
                            key, Objects.requireNonNullElse(prefixed(mechanism + "." + key), value(key, ""))));
            if (protocol.equals("SASL_SSL") && "required".equalsIgnoreCase(prefixed(ServerTls.CLIENT_AUTH))) {
                settings.put(ServerTls.CLIENT_AUTH, "required");
            }
            settings.entrySet()
                    .removeIf(setting -> setting.getKey().endsWith(".class")
                            ? !LoginPlugins.isPlugin(setting.getValue())
                            : DEFAULTS.contains(setting.getValue()));
            return settings;
        }
    }

    private static List<String> entries(String list) {
        return Stream.of(Objects.requireNonNullElse(list, "").split(","))
                .map(String::strip)
                .filter(entry -> !entry.isEmpty())
                .limit(ENTRIES_MAX)
                .toList();
    }

    private static Map<String, String> pairs(String list, String separator) {
        Map<String, String> pairs = new LinkedHashMap<>();
        entries(list).stream()
                .map(entry -> entry.split(separator, 2))
                .filter(pair -> pair.length == 2)
                .forEach(pair -> pairs.put(upper(pair[0].strip()), pair[1].strip()));
        return pairs;
    }

    private static String upper(String text) {
        return text.toUpperCase(Locale.ROOT);
    }
}
