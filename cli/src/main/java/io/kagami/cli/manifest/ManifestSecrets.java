package io.kagami.cli.manifest;

import io.kagami.cli.wire.Secrets;
import io.kagami.protocol.security.SecurityKeys;
import java.util.Optional;
import java.util.regex.Pattern;

/** Keeps literal secrets out of a manifest, which is meant for version control. */
final class ManifestSecrets {
    static final String STORED = Secrets.STORED;

    private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^{}:]++:[^{}]++}");

    private ManifestSecrets() {}

    /** The rest of a sentence that begins with the key. It never contains the value. */
    static Optional<String> problem(String key, String value) {
        if (value.contains(STORED)) {
            return value.equals(STORED) && SecurityKeys.isSecret(key, SecurityKeys.EMBEDDED)
                    ? Optional.empty()
                    : Optional.of("cannot use " + STORED
                            + ", which stands for the whole value of a secret that describe --yaml lists");
        }
        return Secrets.partsOf(key, value)
                        .allMatch(part ->
                                part.isEmpty() || REFERENCE.matcher(part).matches())
                ? Optional.empty()
                : Optional.of(
                        "contains a literal secret; write ${env:NAME}, ${file:PATH:KEY} or ${directory:PATH:FILE} in its place");
    }
}
