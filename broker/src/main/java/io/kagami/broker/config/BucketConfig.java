package io.kagami.broker.config;

import io.kagami.broker.metadata.core.ClusterImage;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code bucket.*} keys. Reading them does no I/O. No valid value is secret, and no error repeats an invalid one, which may be.
 *
 * @param url {@code s3://BUCKET[/PREFIX]} or {@code file:/DIRECTORY}, without a trailing slash
 * @param endpoint empty for Amazon S3
 * @param credentials an absolute path or {@link #CHAIN}; unused for a directory
 * @param encryption the header {@code x-amz-server-side-encryption} of each upload, or empty
 * @param kmsKeyId empty if the bucket or, except on Amazon S3, the server chooses the key
 */
public record BucketConfig(
        String url,
        String endpoint,
        String region,
        boolean pathStyle,
        String credentials,
        String encryption,
        String kmsKeyId,
        long intervalMs,
        long historyMs) {
    /** The value of {@code bucket.credentials} that selects the AWS SDK's default provider chain. */
    public static final String CHAIN = "chain";

    private static final String FILE = "file:";
    private static final String S3 = "s3://";
    private static final String AES256 = "AES256";
    private static final String KMS = "aws:kms";
    private static final Pattern FILE_URL = Pattern.compile("file:(?://)?(/[^/\\p{Cntrl}]\\P{Cntrl}*)");
    private static final Pattern S3_URL = Pattern.compile("s3://\\w[\\w.-]{1,253}\\w(/[\\w.=/-]*)?");

    /** Leaves room for Kagami's part of a key, which S3 limits to 1,024 bytes. */
    private static final int URL_LENGTH_MAX = 512;

    /** Empty if {@code bucket.url} is unset. */
    public static Optional<BucketConfig> of(StaticConfig config) {
        return read(key -> key.valueIn(config), BucketConfig::fault);
    }

    /**
     * @param values by config key; an absent key has its default
     * @throws ConfigFault if a value is invalid, or the URL is absent
     */
    public static BucketConfig of(Map<String, String> values) {
        return read(key -> values.getOrDefault(key.key(), key.defaultValue()), BucketConfig::fault)
                .orElseThrow(() -> fault(BrokerKey.BUCKET_URL, "is required"));
    }

    /** @param fault builds the exception for a key and the requirement that its value violates */
    public static Optional<BucketConfig> read(
            Function<BrokerKey, String> values, BiFunction<BrokerKey, String, ? extends RuntimeException> fault) {
        Function<BrokerKey, String> valid = key -> {
            String value = values.apply(key).strip();
            String violation = violation(key, value);
            if (violation != null) {
                throw fault.apply(key, violation);
            }
            return value;
        };
        String endpoint = valid.apply(BrokerKey.BUCKET_ENDPOINT);
        String pathStyle = valid.apply(BrokerKey.BUCKET_PATH_STYLE);
        String encryption = valid.apply(BrokerKey.BUCKET_ENCRYPTION);
        String kmsKeyId = valid.apply(BrokerKey.BUCKET_KMS_KEY_ID);
        BucketConfig config = new BucketConfig(
                normalized(valid.apply(BrokerKey.BUCKET_URL)),
                endpoint.replaceAll("/+$", ""),
                valid.apply(BrokerKey.BUCKET_REGION),
                pathStyle.equals("auto") ? !endpoint.isEmpty() : Boolean.parseBoolean(pathStyle),
                valid.apply(BrokerKey.BUCKET_CREDENTIALS),
                encryption.isEmpty() && !kmsKeyId.isEmpty() ? KMS : encryption,
                kmsKeyId,
                Long.parseLong(valid.apply(BrokerKey.BUCKET_INTERVAL)),
                Long.parseLong(valid.apply(BrokerKey.BUCKET_HISTORY)));
        if (config.url.startsWith(S3) && config.credentials.isEmpty()) {
            throw fault.apply(
                    BrokerKey.BUCKET_CREDENTIALS,
                    "is required for an s3:// URL; set it to the path of an AWS credentials file, or to " + CHAIN
                            + " for the AWS SDK's default provider chain");
        }
        if (encryption.equals(AES256) && !kmsKeyId.isEmpty()) {
            throw fault.apply(
                    BrokerKey.BUCKET_KMS_KEY_ID,
                    "cannot be used with " + AES256 + "; remove the key, or set the encryption to " + KMS);
        }
        if (config.isDirectory() && !config.encryption.isEmpty()) {
            throw fault.apply(
                    encryption.isEmpty() ? BrokerKey.BUCKET_KMS_KEY_ID : BrokerKey.BUCKET_ENCRYPTION,
                    "needs an s3:// URL, because Kagami does not encrypt a directory; remove it, and encrypt the volume");
        }
        if (config.isAmazon() && config.encryption.startsWith(KMS) && !kmsKeyId.matches("arn:[\\w-]+:kms:.+")) {
            throw fault.apply(
                    BrokerKey.BUCKET_KMS_KEY_ID,
                    "must be the key's whole ARN on Amazon S3, which otherwise takes a key of the writer's account, so that the backup"
                            + " would be lost with that account; to use the bucket's own key, set neither a key nor an encryption");
        }
        if (config.historyMs < config.intervalMs) {
            throw fault.apply(BrokerKey.BUCKET_HISTORY, "must be at least bucket.interval.ms=" + config.intervalMs);
        }
        return config.url.isEmpty() ? Optional.empty() : Optional.of(config);
    }

    /** With the history of the cluster, which can be longer than this node's. */
    public BucketConfig in(ClusterImage image) {
        return new BucketConfig(
                url,
                endpoint,
                region,
                pathStyle,
                credentials,
                encryption,
                kmsKeyId,
                intervalMs,
                SharedRetention.BUCKET_HISTORY.inCluster(image, historyMs));
    }

    public boolean isDirectory() {
        return url.startsWith(FILE);
    }

    private boolean isAmazon() {
        return url.startsWith(S3)
                && (endpoint.isEmpty() || endpoint.matches("(?i).*\\.(amazonaws\\.com(\\.cn)?|api\\.aws)(:\\d+)?"));
    }

    /** The path of a {@code file:} URL, which is taken literally. */
    public String directory() {
        return url.substring(FILE.length());
    }

    /** The bucket of an {@code s3:} URL. */
    public String bucket() {
        return url.substring(S3.length()).split("/", 2)[0];
    }

    /** What precedes every key of an {@code s3:} URL. It is empty or ends with a slash. */
    public String prefix() {
        return (url.substring(S3.length()) + "/").split("/", 2)[1];
    }

    private static String violation(BrokerKey key, String value) {
        return switch (key) {
            case BUCKET_URL ->
                value.isEmpty() || isUrl(value)
                        ? null
                        : "must be s3://BUCKET, s3://BUCKET/PREFIX or file:/DIRECTORY, with at most " + URL_LENGTH_MAX
                                + " characters. A prefix has letters, digits and . _ = - between single slashes."
                                + " The server's address belongs in bucket.endpoint, and keys in the file of bucket.credentials";
            case BUCKET_ENDPOINT ->
                value.isEmpty() || isEndpoint(value)
                        ? null
                        : "must be https://HOST[:PORT] or http://HOST[:PORT], without a user, a path or a query";
            case BUCKET_REGION ->
                value.matches("\\w[\\w-]{0,62}") ? null : "must be a region's name, such as eu-west-1";
            case BUCKET_CREDENTIALS ->
                value.isEmpty() || value.equals(CHAIN) || value.matches("/\\P{Cntrl}{1,4095}")
                        ? null
                        : "must be " + CHAIN
                                + " or the absolute path of an AWS credentials file, never the keys themselves";
            case BUCKET_ENCRYPTION ->
                List.of("", AES256, KMS, KMS + ":dsse").contains(value)
                        ? null
                        : "must be AES256, aws:kms or aws:kms:dsse, or empty for the bucket's default";
            case BUCKET_KMS_KEY_ID ->
                value.matches("[\\w:/.-]{0,2048}")
                        ? null
                        : "must be the ARN, ID or alias of a KMS key, never the key itself";
            default -> key.rule().violation(value);
        };
    }

    private static boolean isUrl(String value) {
        if (value.length() > URL_LENGTH_MAX) {
            return false;
        }
        if (!S3_URL.matcher(value).matches()) {
            return FILE_URL.matcher(value).matches();
        }
        // Some servers and proxies normalize such paths, so that a listing would not show what was stored.
        List<String> parts = List.of(value.substring(S3.length()).split("/"));
        return !parts.contains("") && !parts.contains(".") && !parts.contains("..");
    }

    private static boolean isEndpoint(String value) {
        try {
            URI uri = new URI(value);
            return value.matches("https?://[^/@?#]+/*") && uri.getHost() != null && uri.getPort() <= 65_535;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private static String normalized(String url) {
        Matcher file = FILE_URL.matcher(url);
        return (file.matches() ? FILE + file.group(1).replaceAll("/+", "/") : url).replaceAll("/+$", "");
    }

    private static ConfigFault fault(BrokerKey key, String violation) {
        return new ConfigFault(key.key() + " " + violation);
    }
}
