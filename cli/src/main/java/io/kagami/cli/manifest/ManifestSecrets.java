package io.kagami.cli.manifest;

import io.kagami.protocol.security.SecurityKeys;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;

/** Keeps literal secrets out of a manifest, which is meant for version control. */
final class ManifestSecrets {
    /** Stands for the value that the broker has. */
    static final String STORED = "${stored}";

    private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^{}:]++:[^{}]++}");
    private static final Pattern SECRET_KEY =
            Pattern.compile("(password|passphrase|secret|keystore\\.key|key\\.pem|user\\.info)$");
    private static final Pattern SECRET_OPTION = Pattern.compile(
            "(?i)(?:password|passphrase|secret\\w{0,20}|token)[\"']?\\s*+=\\s*+(?:\"([^\"]*+)|'([^']*+)|([^\\s;]*+))");

    private ManifestSecrets() {}

    /** The rest of a sentence that begins with the key. It never contains the value. */
    static Optional<String> problem(String key, String value) {
        if (value.contains(STORED)) {
            return value.equals(STORED) && SecurityKeys.isSecret(key, SecurityKeys.EMBEDDED)
                    ? Optional.empty()
                    : Optional.of("cannot use " + STORED
                            + ", which stands for the whole value of a secret that describe --yaml lists");
        }
        return secretParts(key, value)
                        .allMatch(part ->
                                part.isEmpty() || REFERENCE.matcher(part).matches())
                ? Optional.empty()
                : Optional.of(
                        "contains a literal secret; write ${env:NAME}, ${file:PATH:KEY} or ${directory:PATH:FILE} in its place");
    }

    private static Stream<String> secretParts(String key, String value) {
        if (key.endsWith(SaslConfigs.SASL_JAAS_CONFIG)) {
            return SECRET_OPTION
                    .matcher(value)
                    .results()
                    .flatMap(option -> Stream.of(option.group(1), option.group(2), option.group(3)))
                    .filter(Objects::nonNull);
        }
        if (key.equals(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG) && value.startsWith(SecurityKeys.EMBEDDED)) {
            return Stream.of(value.substring(SecurityKeys.EMBEDDED.length()));
        }
        return SECRET_KEY.matcher(key).find() || value.contains("PRIVATE KEY-----") ? Stream.of(value) : Stream.empty();
    }
}
