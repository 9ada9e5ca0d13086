package io.kagami.mirror.credentials;

import io.kagami.protocol.security.SecurityKeys;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;

/** Keeps someone who may alter a mirror, but does not know its secrets, from having them sent to another place or with less protection. */
public final class SecretReuse {
    private SecretReuse() {}

    /**
     * An error if the change needs stored secrets to be given again.
     *
     * @param changes null values delete their keys
     */
    public static Optional<String> error(Map<String, String> stored, Map<String, String> changes) {
        List<String> kept = stored.keySet().stream()
                .filter(key -> !changes.containsKey(key) && MirrorCredentials.isEncrypted(key, stored.get(key)))
                .filter(key -> !key.startsWith("ssl.truststore.")
                        && !key.equals(SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG))
                .sorted()
                .toList();
        if (kept.isEmpty()) {
            return Optional.empty();
        }
        return changes.keySet().stream()
                .sorted()
                .filter(key -> exposes(key, normalized(stored.get(key)), normalized(changes.get(key))))
                .findFirst()
                .map(key -> "this change of " + key + " requires the stored secrets again; set or delete "
                        + String.join(", ", kept) + " in the same request, for example with --add-config-file");
    }

    private static String normalized(String value) {
        return value == null ? null : value.strip();
    }

    private static boolean exposes(String key, String before, String after) {
        return !Objects.equals(before, after)
                && switch (key) {
                    case "bootstrap.servers", SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL -> true;
                    case SecurityKeys.PROTOCOL -> usesTls(before) && !usesTls(after);
                    case SaslConfigs.SASL_MECHANISM -> "PLAIN".equalsIgnoreCase(after);
                    default -> false;
                };
    }

    private static boolean usesTls(String protocol) {
        return "SSL".equalsIgnoreCase(protocol) || "SASL_SSL".equalsIgnoreCase(protocol);
    }
}
