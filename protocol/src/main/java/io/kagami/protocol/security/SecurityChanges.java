package io.kagami.protocol.security;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;

/**
 * Decides whether a new value of a security key can change whom a client connects to, or how it protects its credentials. Values are compared as
 * {@link SecuritySettings} parses them. Every key counts unless it is listed here, so a key that a later Kafka version adds is guarded.
 */
public final class SecurityChanges {
    /** What the client presents to its peer, and the passwords that open its stores. */
    private static final Set<String> CREDENTIALS = Set.of(
            SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG,
            SslConfigs.SSL_KEYSTORE_TYPE_CONFIG,
            SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG,
            SslConfigs.SSL_KEY_PASSWORD_CONFIG,
            SslConfigs.SSL_KEYSTORE_KEY_CONFIG,
            SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG,
            SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG,
            SaslConfigs.SASL_OAUTHBEARER_CLIENT_CREDENTIALS_CLIENT_SECRET);

    private static final Set<String> CERTIFICATE =
            Set.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG);

    private static final Set<String> JAAS_CREDENTIALS = Set.of("username", "password", "clientSecret");

    private static final Set<String> TIMING = Set.of(
            SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS,
            SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS,
            SaslConfigs.SASL_LOGIN_RETRY_BACKOFF_MS,
            SaslConfigs.SASL_LOGIN_RETRY_BACKOFF_MAX_MS,
            SaslConfigs.SASL_LOGIN_REFRESH_WINDOW_FACTOR,
            SaslConfigs.SASL_KERBEROS_TICKET_RENEW_WINDOW_FACTOR);

    /** A value that the client rejects. It equals only the same text. */
    private record Invalid(String text) {}

    private SecurityChanges() {}

    /** Whether no value of the key affects the peer or the protection of a connection. */
    public static boolean isHarmless(String key) {
        return CREDENTIALS.contains(key) || TIMING.contains(key) || SecurityKeys.withoutEffect(key);
    }

    /** Whether both values of a security key give the same connection. They are in clear text, and null means unset. Reads no file. */
    public static boolean sameConnection(String key, String before, String after) {
        return isHarmless(key) || Objects.equals(parse(key, before), parse(key, after));
    }

    public static boolean namesPrincipal(String key) {
        return key.equals(SaslConfigs.SASL_JAAS_CONFIG) || CERTIFICATE.contains(key);
    }

    /** Whether both values of such a key certainly log in as the same principal. The arguments are as for {@link #sameConnection}. */
    public static boolean samePrincipal(String key, String before, String after) {
        return key.equals(SaslConfigs.SASL_JAAS_CONFIG)
                ? Objects.equals(userName(before), userName(after))
                : Objects.equals(before, after);
    }

    private static Object userName(String jaas) {
        try {
            return jaas == null || jaas.isBlank()
                    ? null
                    : new JaasEntry(new Password(jaas)).options().get("username");
        } catch (ConfigException | SecurityFault e) {
            return new Invalid(jaas);
        }
    }

    private static Object parse(String key, String value) {
        Map<String, String> configs = Collections.singletonMap(key, value);
        try {
            return key.equals(SecurityKeys.PROTOCOL)
                    ? ClientSecurity.protocol(configs)
                    : parse(
                            SecurityKeys.definitions().get(key),
                            SecuritySettings.effective(SecuritySettings.given(configs))
                                    .get(key));
        } catch (ConfigException | SecurityFault e) {
            return new Invalid(value);
        }
    }

    private static Object parse(ConfigDef.ConfigKey definition, String text) {
        if (text == null) {
            return definition.defaultValue instanceof Class<?> type ? type.getName() : definition.defaultValue;
        }
        if (definition.type == ConfigDef.Type.CLASS) {
            return text; // The name has not been checked against the policy, so the class must not be loaded.
        }
        Object value = ConfigDef.parseType(definition.name, text, definition.type);
        return switch (definition.name) {
            case SaslConfigs.SASL_JAAS_CONFIG -> withoutCredentials(new JaasEntry((Password) value));
            case SaslConfigs.SASL_MECHANISM -> SaslLogin.mechanismNamed((String) value);
            case SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG ->
                "https".equalsIgnoreCase((String) value) ? "https" : value;
            default -> value;
        };
    }

    private static Object withoutCredentials(JaasEntry entry) {
        Map<String, ?> options = new HashMap<>(entry.options());
        options.keySet().removeAll(JAAS_CREDENTIALS);
        return List.of(entry.module(), options);
    }
}
