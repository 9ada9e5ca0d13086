package io.kagami.mirror.credentials;

import io.kagami.protocol.security.SecurityKeys;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.SslConfigs;

/** Keeps someone who may alter a mirror, but does not know its secrets, from having them sent to another place or with less protection, and from guessing them. */
public final class SecretReuse {
    /** Each store, with the passwords that open it. */
    private static final List<List<String>> STORES = List.of(
            List.of(
                    SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG,
                    SslConfigs.SSL_KEYSTORE_KEY_CONFIG,
                    SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG,
                    SslConfigs.SSL_KEY_PASSWORD_CONFIG),
            List.of(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_PASSWORD_CONFIG));

    private SecretReuse() {}

    /**
     * The stored secrets that validating the request would test: a store against a password from the request, or a password against a store from
     * the request. No values are compared, because the result would confirm a guess too.
     *
     * @param requested null values delete their keys
     */
    public static List<String> tested(Map<String, String> stored, Map<String, String> requested) {
        return STORES.stream()
                .filter(keys -> keys.stream().anyMatch(key -> hasSecret(requested, key)))
                .flatMap(List::stream)
                .filter(key -> !requested.containsKey(key)
                        && (hasSecret(stored, key) || MirrorCredentials.isEncrypted(key, stored.get(key))))
                .toList();
    }

    private static boolean hasSecret(Map<String, String> configs, String key) {
        return configs.get(key) != null && SecurityKeys.isSecret(key, configs.get(key));
    }

    /**
     * An error if stored secrets would be used on a changed connection.
     *
     * @param kept the stored entries that the request neither sets nor deletes
     * @param connectionKeys the keys with which the request changes the connection
     */
    public static Optional<String> error(Map<String, String> kept, List<String> connectionKeys) {
        List<String> secrets = kept.keySet().stream()
                .filter(key -> MirrorCredentials.isEncrypted(key, kept.get(key)) && authenticatesMirror(key))
                .sorted()
                .toList();
        if (secrets.isEmpty() || connectionKeys.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("this change of " + String.join(", ", connectionKeys)
                + " requires the stored secrets again; set or delete " + String.join(", ", secrets)
                + " in the same request, for example with --add-config-file");
    }

    /** Trust stores and certificates are encrypted too, but nobody can log in with them. */
    private static boolean authenticatesMirror(String key) {
        return !key.startsWith("ssl.truststore.") && !key.equals(SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG);
    }
}
