package io.kagami.broker.tools.bucket;

import io.kagami.broker.ConfigFault;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ServerFile;
import io.kagami.protocol.platform.Platform;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Option;

/** The options with which every subcommand finds its bucket. An option that is absent is null. */
final class BucketOptions {
    @Option(names = "--config")
    String config;

    @Option(names = "--override")
    List<String> overrides = new ArrayList<>();

    @Option(names = "--url")
    String url;

    @Option(names = "--endpoint")
    String endpoint;

    @Option(names = "--region")
    String region;

    @Option(names = "--path-style")
    String pathStyle;

    @Option(names = "--credentials")
    String credentials;

    @Option(names = "--cluster")
    String cluster;

    @Option(names = "--versions")
    boolean versions;

    /** The options override the server file, of which only the bucket's keys need to work on this machine. */
    BucketConfig bucket() {
        if (config == null && !overrides.isEmpty()) {
            throw CommandRefused.usage("--override needs --config FILE");
        }
        Map<String, String> file = config == null
                ? Map.of()
                : ServerFile.resolve(
                                Platform.current().path(config),
                                overrides.stream().map(ConfigOverride::parse).toList())
                        .values();
        return BucketConfig.read(
                        key -> Objects.requireNonNullElse(given(key), file.getOrDefault(key.key(), key.defaultValue())),
                        (key, violation) -> given(key) == null && file.containsKey(key.key())
                                ? new ConfigFault(config + ": " + key.key() + " " + violation)
                                : CommandRefused.usage(
                                        key.key().replace("bucket.", "--").replace('.', '-') + " " + violation))
                .orElseThrow(() -> CommandRefused.usage(
                        "name the bucket with --url, or with --config and a server file that sets bucket.url"));
    }

    private String given(BrokerKey key) {
        return switch (key) {
            case BUCKET_URL -> url;
            case BUCKET_ENDPOINT -> endpoint;
            case BUCKET_REGION -> region;
            case BUCKET_PATH_STYLE -> pathStyle;
            case BUCKET_CREDENTIALS -> credentials == null ? null : absoluteCredentials();
            default -> null;
        };
    }

    /** Anything but an existing file stays as it is, because it may be a key that no message must repeat. */
    private String absoluteCredentials() {
        Path file = Platform.current().path(credentials);
        return !credentials.equals(BucketConfig.CHAIN) && Files.exists(file)
                ? file.toAbsolutePath().toString()
                : credentials;
    }
}
