package io.kagami.protocol.security;

import io.kagami.protocol.Printable;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** The security keys of one client, parsed by Kafka's definitions and checked against a policy. Immutable. */
final class SecuritySettings {
    private static final String OAUTH_HANDLER =
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler";
    /** The name of that handler in Kafka 3.1 to 3.9. */
    private static final String OLD_OAUTH_HANDLER =
            "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler";
    /** Kafka's default is to wait for a token server forever. */
    private static final String LOGIN_TIMEOUT_MS = "5000";
    /** Shorter values would match ordinary words in messages. */
    private static final int REDACTED_LENGTH_MIN = 4;

    private final SecurityPolicy policy;
    private final SecurityProtocol protocol;
    private final Map<String, String> given;
    private final Map<String, Object> values = new HashMap<>();
    private final JaasEntry jaas;

    /** The class names that keys other than {@code sasl.jaas.config} hold. */
    private final Map<String, String> classes = new TreeMap<>();

    /** @throws SecurityFault that lists every invalid value */
    SecuritySettings(Map<String, String> configs, SecurityPolicy policy) {
        this.policy = policy;
        this.protocol = ClientSecurity.protocol(configs);
        this.given = given(configs);
        Map<String, String> effective = effective(given);
        List<String> problems = new ArrayList<>();
        SecurityKeys.definitions().forEach((key, definition) -> {
            String text = effective.get(key);
            if (text != null && definition.type == ConfigDef.Type.CLASS) {
                classes.put(key, text);
                return;
            }
            try {
                values.put(key, text == null ? definition.defaultValue : parse(definition, text));
            } catch (ConfigException | SecurityFault e) {
                problems.add(e.getMessage());
            }
        });
        jaas = parseJaas(problems);
        loadClasses(problems);
        given.forEach((key, value) -> {
            if (SecurityKeys.STORE_LOCATIONS.contains(key) && !value.startsWith(SecurityKeys.EMBEDDED)) {
                SecurityFault.collect(problems, () -> policy.file(key, value));
            }
        });
        SecurityFault.collect(problems, this::checkResources);
        SecurityFault.throwIfAny(problems);
    }

    private JaasEntry parseJaas(List<String> problems) {
        try {
            return values.get(SaslConfigs.SASL_JAAS_CONFIG) instanceof Password text ? new JaasEntry(text) : null;
        } catch (SecurityFault e) {
            problems.add(e.getMessage());
            return null;
        }
    }

    private void loadClasses(List<String> problems) {
        Map<String, String> named = new TreeMap<>(classes);
        if (jaas != null) {
            named.put(SaslConfigs.SASL_JAAS_CONFIG, jaas.module());
        }
        SecurityFault.collect(problems, () -> policy.checkClasses(named));
        classes.forEach((key, name) -> {
            if (policy.allowsClass(name)) {
                SecurityFault.collect(problems, () -> values.put(key, policy.load(key, name)));
            }
        });
        if (jaas != null && policy.allowsClass(jaas.module())) {
            SecurityFault.collect(problems, () -> jaas.checkModule(policy));
        }
    }

    /** The keys that are set. A blank value means unset, except that it turns the host name check off. */
    static Map<String, String> given(Map<String, String> configs) {
        Map<String, String> given = new TreeMap<>();
        SecurityKeys.select(configs).forEach((key, value) -> {
            if (!value.isBlank() || key.equals(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG)) {
                given.put(key, value.strip());
            }
        });
        return given;
    }

    /** Adds Kagami's own defaults and resolves old class names. */
    static Map<String, String> effective(Map<String, String> given) {
        Map<String, String> effective = new HashMap<>(given);
        effective.putIfAbsent(SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS, LOGIN_TIMEOUT_MS);
        effective.putIfAbsent(SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS, LOGIN_TIMEOUT_MS);
        // The connection is retried anyway; long retries inside a login would hide its error behind a timeout.
        effective.putIfAbsent(SaslConfigs.SASL_LOGIN_RETRY_BACKOFF_MAX_MS, "500");
        effective.replace(SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS, OLD_OAUTH_HANDLER, OAUTH_HANDLER);
        return effective;
    }

    private Object parse(ConfigDef.ConfigKey definition, String text) {
        if (definition.name.equals(SaslConfigs.SASL_KERBEROS_KINIT_CMD)
                && policy.isRestricted()
                && !text.equals(SaslConfigs.DEFAULT_KERBEROS_KINIT_CMD)) {
            throw new SecurityFault(
                    definition.name + " is not allowed, because a mirror runs no programs; remove it and use a keytab");
        }
        Object value = ConfigDef.parseType(definition.name, text, definition.type);
        if (definition.validator != null) {
            definition.validator.ensureValid(definition.name, value);
        }
        return value;
    }

    /** Checks the files, URLs and JAAS options of a login. It runs again before each one, since links can change. A store is checked again when it is read. */
    void checkResources() {
        List<String> problems = new ArrayList<>();
        given.forEach((key, value) -> {
            if (isFile(key)) {
                SecurityFault.collect(problems, () -> policy.file(key, value));
            } else if (isUrl(key)) {
                SecurityFault.collect(problems, () -> checkUrl(key, value));
            }
        });
        if (jaas != null) {
            SecurityFault.collect(problems, () -> jaas.checkOptions(policy, namesPlugin()));
        }
        SecurityFault.throwIfAny(problems);
    }

    private boolean namesPlugin() {
        return classes.values().stream().anyMatch(name -> !name.startsWith("org.apache.kafka."));
    }

    /** Refuses settings that appear to protect a connection, but would not. */
    void requireEnforced() {
        List<String> unapplied = unused().stream()
                .filter(key ->
                        key.matches("ssl\\.(keystore|truststore)\\.(location|key|certificates)|sasl\\.jaas\\.config"))
                .toList();
        if (!has(SecurityKeys.PROTOCOL) && !unapplied.isEmpty()) {
            throw new SecurityFault(
                    String.join(", ", unapplied)
                            + " would have no effect, because security.protocol is PLAINTEXT by default; set it to the protocol of the source");
        }
        if (sasl() && jaas != null && jaas.isBuiltIn() && !namesPlugin()) {
            jaas.requireRead(SaslConfigs.SASL_LOGIN_CALLBACK_HANDLER_CLASS);
        }
    }

    private static boolean isFile(String key) {
        return key.endsWith(".file");
    }

    private static boolean isUrl(String key) {
        return key.endsWith(".url");
    }

    private void checkUrl(String key, String text) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException e) {
            throw new SecurityFault(key + " is not a URL: " + e.getReason());
        }
        if (url.getRawUserInfo() != null || text.contains(",")) {
            throw new SecurityFault(
                    key + " must contain neither credentials nor a comma; put credentials in sasl.jaas.config");
        }
        if ("file".equals(url.getScheme())
                && url.getPath() != null
                && url.getRawAuthority() == null
                && url.getPath().equals(url.getRawPath())
                && url.getRawQuery() == null) {
            policy.file(key, url.getPath());
        } else if ("https".equals(url.getScheme()) || "http".equals(url.getScheme())) {
            policy.checkUrl(key, text);
        } else {
            throw new SecurityFault(key + " must be an https: or http: URL, or file:/ABSOLUTE/PATH without escapes");
        }
    }

    /** Kafka's OAuth classes have JVM-wide allow-lists of their own. This adds what the policy has accepted. */
    void registerOAuthResources() {
        given.forEach((key, value) -> {
            if (isUrl(key) || isFile(key)) {
                System.getProperties()
                        .merge(
                                "org.apache.kafka.sasl.oauthbearer.allowed." + (isUrl(key) ? "urls" : "files"),
                                value,
                                (listed, added) ->
                                        List.of(listed.toString().split(",")).contains(value)
                                                ? listed
                                                : listed + "," + added);
            }
        });
    }

    SecurityPolicy policy() {
        return policy;
    }

    SecurityProtocol protocol() {
        return protocol;
    }

    boolean tls() {
        return ClientSecurity.isEncrypted(protocol);
    }

    boolean sasl() {
        return protocol == SecurityProtocol.SASL_SSL || protocol == SecurityProtocol.SASL_PLAINTEXT;
    }

    /** Null without {@code sasl.jaas.config}. */
    JaasEntry jaas() {
        return jaas;
    }

    /** Typed values with defaults, as Kafka's classes expect them. */
    Map<String, Object> values() {
        return Collections.unmodifiableMap(values);
    }

    boolean has(String key) {
        return given.containsKey(key);
    }

    /** A string or password; null if it has no value. */
    String text(String key) {
        Object value = values.get(key);
        return value instanceof Password password ? password.value() : (String) value;
    }

    List<String> list(String key) {
        return values.get(key) instanceof List<?> list
                ? list.stream().map(String::valueOf).toList()
                : List.of();
    }

    /** Keys that are set and have no effect with this protocol. */
    List<String> unused() {
        return given.keySet().stream()
                .filter(key -> SecurityKeys.withoutEffect(key)
                        || (key.startsWith("ssl.") && !tls())
                        || (key.startsWith("sasl.") && !sasl()))
                .toList();
    }

    /** Removes this client's secrets, and anything shaped like a token, from a message of a library or a peer. */
    String redact(String message) {
        return redact(message, List.of());
    }

    String redact(String message, Collection<String> otherSecrets) {
        List<String> secrets = new ArrayList<>(jaas == null ? List.of() : jaas.secrets());
        secrets.addAll(otherSecrets);
        given.forEach((key, value) -> {
            if (SecurityKeys.isSecret(key, value)) {
                secrets.add(value);
            }
        });
        secrets.removeIf(secret -> secret.length() < REDACTED_LENGTH_MIN);
        secrets.sort(Comparator.comparingInt(String::length).reversed());
        String text = message;
        for (String secret : secrets) {
            text = text.replace(secret, Password.HIDDEN)
                    .replace(URLEncoder.encode(secret, StandardCharsets.UTF_8), Password.HIDDEN);
        }
        return Printable.text(text.replaceAll("eyJ[\\w.=-]{10,}|Basic [\\w+/=]{8,}", Password.HIDDEN));
    }
}
