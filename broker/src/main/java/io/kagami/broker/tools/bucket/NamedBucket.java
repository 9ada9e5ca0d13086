package io.kagami.broker.tools.bucket;

import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ServerFile;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.platform.Platform;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Finds the bucket that the options of a subcommand name. */
record NamedBucket(BucketOptions options) {
    /** The {@code cluster.id} of the server file, if it has one. */
    Optional<String> clusterId() {
        return Optional.ofNullable(file().get(BrokerKey.CLUSTER_ID.key()))
                .map(String::strip)
                .filter(id -> !id.isEmpty());
    }

    private Map<String, String> file() {
        if (options.config == null && !options.overrides.isEmpty()) {
            throw CommandRefused.usage("--override needs --config FILE");
        }
        return options.config == null
                ? Map.of()
                : ServerFile.resolve(
                                Platform.current().path(options.config),
                                options.overrides.stream()
                                        .map(ConfigOverride::parse)
                                        .toList())
                        .values();
    }

    /** The options override the server file, of which only the bucket's keys need to work on this machine. */
    BucketConfig config() {
        Map<String, String> file = file();
        return BucketConfig.read(
                        key -> Objects.requireNonNullElse(given(key), file.getOrDefault(key.key(), key.defaultValue())),
                        (key, violation) -> given(key) == null && file.containsKey(key.key())
                                ? new ConfigFault(options.config + ": " + key.key() + " " + violation)
                                : CommandRefused.usage(
                                        key.key().replace("bucket.", "--").replace('.', '-') + " " + violation))
                .orElseThrow(() -> CommandRefused.usage(
                        "name the bucket with --url, or with --config and a server file that sets bucket.url"));
    }

    private String given(BrokerKey key) {
        return switch (key) {
            case BUCKET_URL -> options.url;
            case BUCKET_ENDPOINT -> options.endpoint;
            case BUCKET_REGION -> options.region;
            case BUCKET_PATH_STYLE -> options.pathStyle;
            case BUCKET_CREDENTIALS -> options.credentials == null ? null : absoluteCredentials();
            case BUCKET_ENCRYPTION -> forS3(options.encryption);
            case BUCKET_KMS_KEY_ID -> forS3(options.kmsKeyId);
            default -> null;
        };
    }

    /** The server file's encryption does not apply to a directory that {@code --url} names instead of its bucket. */
    private String forS3(String option) {
        return option == null && options.url != null && options.url.strip().startsWith("file:") ? "" : option;
    }

    /** Anything but an existing file stays as it is, because it may be a key that no message must repeat. */
    private String absoluteCredentials() {
        Path file = Platform.current().path(options.credentials);
        return !options.credentials.equals(BucketConfig.CHAIN) && Files.exists(file)
                ? file.toAbsolutePath().toString()
                : options.credentials;
    }
}
