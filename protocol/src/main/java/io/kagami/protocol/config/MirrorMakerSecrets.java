package io.kagami.protocol.config;

import io.kagami.protocol.security.SecurityKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.config.ConfigTransformer;

/** Replaces the secrets of a MirrorMaker 2 file with config provider references, so that the mirror file can be printed. */
final class MirrorMakerSecrets {
    private final Path file;
    private final Map<String, String> configs;
    private final ConfigProviders providers;

    /** The provider declarations that the returned values need. */
    final Map<String, String> declarations = new LinkedHashMap<>();

    /** What the user must supply, because no provider can read it from the file. */
    final List<String> notes = new ArrayList<>();

    MirrorMakerSecrets(Path file, Map<String, String> configs) {
        this.file = file.toAbsolutePath();
        this.configs = configs;
        this.providers = new ConfigProviders(configs);
    }

    /**
     * @param written the key in the MirrorMaker file
     * @param key the key in the mirror file
     */
    String printable(String written, String key) {
        String value = configs.get(written);
        List<String> aliases = ConfigTransformer.DEFAULT_PATTERN
                .matcher(value)
                .results()
                .map(reference -> reference.group(1))
                .toList();
        if (aliases.stream().allMatch(providers::supports) && !revealsSecret(key, value)) {
            aliases.forEach(this::declare);
            return value;
        }
        String reference = "${file:" + file + ":" + written + "}";
        // The provider reads neither JSON nor UTF-16, and what it returns is not resolved again.
        if (aliases.isEmpty()
                && Files.isRegularFile(file)
                && !file.startsWith("/dev")
                && value.equals(new ConfigProviders(Map.of())
                        .resolve(reference, unreadable -> {})
                        .strip())) {
            return reference;
        }
        String variable = "SOURCE_" + key.toUpperCase(Locale.ROOT).replace('.', '_');
        notes.add("Set the environment variable " + variable + " to the value of " + ConfigText.escape(written) + ".");
        return "${env:" + variable + "}";
    }

    private static boolean revealsSecret(String key, String value) {
        // A reference with a default, as in ${env:NAME:-secret}, is not one of Kafka's and may hold the secret.
        String reference = "\\$\\{[\\w.-]+:(/[\\w./-]*:)?\\w[\\w.-]*}";
        if (key.equals("sasl.jaas.config")) {
            String option = "\\s+(username=\"[\\w.@-]*\"|\\w+=([\"']?)" + reference + "\\3)";
            return !value.matches("[\\w.]+LoginModule\\s+required(" + option + "){0,16}\\s*;|" + reference);
        }
        boolean secret = SecurityKeys.isSecret(key, value)
                || value.contains("${")
                || (key.matches(".*\\.(servers|url)") && value.matches("(?s).*[@?].*"));
        return secret && !value.isEmpty() && !value.matches(reference);
    }

    private void declare(String alias) {
        String prefix = "config.providers." + alias + ".";
        for (String key : List.of("class", "param.allowed.paths", "param.allowlist.pattern")) {
            if (configs.containsKey(prefix + key)) {
                declarations.put(prefix + key, configs.get(prefix + key));
            }
        }
    }
}
