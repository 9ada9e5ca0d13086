package io.kagami.broker.bucket.store;

import io.kagami.broker.config.BucketConfig;
import io.kagami.protocol.platform.Platform;
import java.time.Duration;

/** Opens the store of a URL. That does no I/O and cannot fail: the calls report a bad bucket or bad credentials. */
public final class ObjectStores {
    /** How long a call may go without progress. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Duration BACKOFF = Duration.ofMillis(100);

    private ObjectStores() {}

    public static ObjectStore open(BucketConfig config) {
        return create(config, false);
    }

    /**
     * Reads and listings show the oldest version of each key, even if it was overwritten or deleted since. That includes expired points and
     * removed pins. A directory has only one version.
     */
    public static ObjectStore openOldestVersions(BucketConfig config) {
        return create(config, true);
    }

    private static ObjectStore create(BucketConfig config, boolean oldestVersions) {
        return new BoundedStore(
                config.isDirectory()
                        ? new DirectoryBackend(Platform.current().path(config.directory()))
                        : new S3Backend(config, oldestVersions, TIMEOUT, BACKOFF),
                TIMEOUT);
    }
}
