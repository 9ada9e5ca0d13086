package io.kagami.mirror.credentials;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.SslConfigs;

/** Keeps someone who may alter a mirror, but does not know its secrets, from having them sent to another place or with less protection. */
public final class SecretReuse {
    private SecretReuse() {}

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
