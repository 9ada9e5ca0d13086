package io.kagami.protocol.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;

/** Resolves <code>${provider:[path:]key}</code> with Kafka's three config providers. No class is loaded by name. */
final class ConfigProviders {
    private static final String PREFIX = "config.providers";
    private static final Map<String, String> KIND_BY_CLASS = Map.of(
            EnvVarConfigProvider.class.getName(), "env",
            FileConfigProvider.class.getName(), "file",
            DirectoryConfigProvider.class.getName(), "directory");

    private final Map<String, String> configs;

    /** @param configs the whole configuration, which may declare aliases and their parameters */
    ConfigProviders(Map<String, String> configs) {
        this.configs = configs;
    }

    static boolean isDeclaration(String key) {
        return key.equals(PREFIX) || key.startsWith(PREFIX + ".");
    }

    boolean supports(String alias) {
        String declared = configs.get(PREFIX + "." + alias + ".class");
        return declared == null ? KIND_BY_CLASS.containsValue(alias) : KIND_BY_CLASS.containsKey(declared.strip());
    }

    /** Replaces each reference once; text that a provider returns is not searched for further references. */
    String resolve(String value, Consumer<String> errors) {
        return ConfigTransformer.DEFAULT_PATTERN.matcher(value).replaceAll(reference -> {
            try {
                return Matcher.quoteReplacement(lookUp(reference));
            } catch (InvalidConfig e) {
                errors.accept(e.getMessage());
                return "";
            }
        });
    }

    private String lookUp(MatchResult reference) {
        String alias = reference.group(1);
        String path = Objects.requireNonNullElse(reference.group(3), "");
        String name = reference.group(4);
        String kind = kind(alias);
        String failed = "cannot resolve the config provider reference " + ConfigText.escape(reference.group()) + ": ";
        boolean env = kind.equals("env");
        if (env != path.isEmpty()) {
            // The reference is not shown: in ${env:NAME:-default} the default may be a secret.
            throw new InvalidConfig("malformed config provider reference; write ${" + ConfigText.escape(alias)
                    + (env ? ":VARIABLE}" : ":PATH:NAME}"));
        }
        Map<String, String> params = params(alias);
        String missing;
        try (ConfigProvider provider = create(kind)) {
            if (env || Files.isReadable(Path.of(path))) {
                provider.configure(params);
                String value = provider.get(path, Set.of(name)).data().get(name);
                if (value != null) {
                    return value.replaceFirst("\r?\n\\z", "");
                }
                missing = whyMissing(kind)
                        + (params.isEmpty()
                                ? ""
                                : ", or " + PREFIX + "." + ConfigText.escape(alias) + ".param.* does not allow it");
            } else {
                missing = "the " + kind + " does not exist or is not readable";
            }
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            throw new InvalidConfig(failed + ConfigText.escape(String.valueOf(e.getMessage())), e);
        }
        throw new InvalidConfig(failed + missing);
    }

    private String kind(String alias) {
        String declared = configs.get(PREFIX + "." + alias + ".class");
        if (declared == null) {
            if (KIND_BY_CLASS.containsValue(alias)) {
                return alias;
            }
            throw new InvalidConfig("${...} names an unknown config provider; use env, file or directory, or declare"
                    + " an alias with config.providers.NAME.class");
        }
        String kind = KIND_BY_CLASS.get(declared.strip());
        if (kind == null) {
            throw new InvalidConfig("config provider " + ConfigText.escape(declared)
                    + " is not supported; use Kafka's env, file or directory provider");
        }
        return kind;
    }

    private Map<String, String> params(String alias) {
        String prefix = PREFIX + "." + alias + ".param.";
        Map<String, String> params = new HashMap<>();
        configs.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                params.put(key.substring(prefix.length()), value);
            }
        });
        return params;
    }

    private static ConfigProvider create(String kind) {
        return switch (kind) {
            case "env" -> new EnvVarConfigProvider();
            case "file" -> new FileConfigProvider();
            default -> new DirectoryConfigProvider();
        };
    }

    private static String whyMissing(String kind) {
        return switch (kind) {
            case "env" -> "the environment variable is not set";
            case "file" -> "the file has no such key";
            default -> "the directory has no such file";
        };
    }
}
