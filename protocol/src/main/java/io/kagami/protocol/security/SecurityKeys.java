package io.kagami.protocol.security;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;

/** Kafka's security keys for clients: their definitions, and which of them hold secrets or name files. */
public final class SecurityKeys {
    public static final String PROTOCOL = "security.protocol";

    /** A store location with this prefix is the content of the store instead of a path. */
    public static final String EMBEDDED = "base64:";

    /** Largest key store or trust store. */
    public static final int STORE_BYTES_MAX = 1 << 20;

    public static final List<String> STORE_LOCATIONS =
            List.of(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG);

    /** Credentials are renewed when a connection needs them, so the settings of Kafka's renewal threads do not apply. Nothing runs kinit. */
    private static final Set<String> WITHOUT_EFFECT = Set.of(
            SaslConfigs.SASL_KERBEROS_KINIT_CMD,
            SaslConfigs.SASL_KERBEROS_TICKET_RENEW_JITTER,
            SaslConfigs.SASL_KERBEROS_MIN_TIME_BEFORE_RELOGIN,
            SaslConfigs.SASL_LOGIN_REFRESH_WINDOW_JITTER,
            SaslConfigs.SASL_LOGIN_REFRESH_MIN_PERIOD_SECONDS,
            SaslConfigs.SASL_LOGIN_REFRESH_BUFFER_SECONDS,
            SslConfigs.SSL_SECURE_RANDOM_IMPLEMENTATION_CONFIG);

    private SecurityKeys() {}

    /** A holder, so that plaintext clients do not load the definitions. */
    private static final class Definitions {
        static final Map<String, ConfigDef.ConfigKey> ALL = Collections.unmodifiableMap(
                new ConfigDef().withClientSslSupport().withClientSaslSupport().configKeys());
    }

    /** The {@code ssl.*} and {@code sasl.*} keys. */
    public static Map<String, ConfigDef.ConfigKey> definitions() {
        return Definitions.ALL;
    }

    /** All keys, including {@code security.protocol}. */
    public static Set<String> names() {
        Set<String> names = new TreeSet<>(definitions().keySet());
        names.add(PROTOCOL);
        return names;
    }

    public static boolean contains(String key) {
        return key.equals(PROTOCOL)
                || ((key.startsWith("ssl.") || key.startsWith("sasl."))
                        && definitions().containsKey(key));
    }

    /** The security entries of a configuration. */
    public static Map<String, String> select(Map<String, String> configs) {
        Map<String, String> selected = new TreeMap<>(configs);
        selected.entrySet().removeIf(entry -> !contains(entry.getKey()) || entry.getValue() == null);
        return selected;
    }

    /** Whether the value must be encrypted at rest and never shown. */
    public static boolean isSecret(String key, String value) {
        if (STORE_LOCATIONS.contains(key)) {
            return value != null && value.strip().startsWith(EMBEDDED);
        }
        return contains(key) && !key.equals(PROTOCOL) && definitions().get(key).type == ConfigDef.Type.PASSWORD;
    }

    /** Whether Kagami ignores the key, whatever the security protocol is. */
    public static boolean withoutEffect(String key) {
        return WITHOUT_EFFECT.contains(key);
    }
}
