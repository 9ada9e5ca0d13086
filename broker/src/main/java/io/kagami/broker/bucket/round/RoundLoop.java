package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Platform;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a round whenever it is this broker's turn. It is idle unless the broker or its cluster has a bucket. Thread-safe. */
public final class RoundLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RoundLoop.class);

    private static final long TICK_MS_MAX = 250;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final BucketAccess access;
    private final InstantSource clock;
    private final Supplier<Map<String, String>> settings;
    private final Turns turns;
    private final ScheduledExecutorService loop = Platform.current().newLoop("bucket-rounds");
    private final Consumer<String> onOwned;
    /** When this broker learned of the last complete point, so that a wrong wall clock cannot keep that point young. */
    private volatile long completeSeenMs = nowMs();

    /** @param onOwned gets the prefix in each round of this broker that finds no foreign point under it */
    public RoundLoop(
            Cluster cluster,
            NodeCalls calls,
            BucketAccess access,
            InstantSource clock,
            Supplier<Map<String, String>> settings,
            Consumer<String> onOwned) {
        this.cluster = cluster;
        this.calls = calls;
        this.access = access;
        this.clock = clock;
        this.settings = settings;
        this.onOwned = onOwned;
        long intervalMs = BackupStatus.intervalOf(access.config());
        turns = new Turns(cluster.nodeId(), intervalMs);
        cluster.listen((before, after) -> {
            if (before.bucket().progress().completeMs()
                            != after.bucket().progress().completeMs()
                    || Freeze.isFrozen(before)) {
                completeSeenMs = nowMs();
            }
        });
        long tickMs = Math.min(TICK_MS_MAX, intervalMs / 4);
        if (hasBucket(cluster.image())) {
            loop.scheduleWithFixedDelay(this::tick, 0, tickMs, TimeUnit.MILLISECONDS);
        }
        if (access.config().isPresent() && cluster.image().bucket().isActive()) {
            warmUp();
        }
    }

    /** The first request builds the S3 client, which can take seconds. The next round would wait for that. */
    private void warmUp() {
        String directory = PointKey.directory(cluster.image().bucket().prefix());
        access.send(BucketAccess.READ_TIMEOUT_MS, store -> {
                    store.list(directory, "", entry -> false);
                    return null;
                })
                .exceptionally(failure -> {
                    LOG.warn("{}", Printable.text(BucketAccess.causeOf(failure).text()));
                    return null;
                });
    }

    private boolean hasBucket(ClusterImage image) {
        return access.config().isPresent() || image.bucket().round() > 0;
    }

    private void tick() {
        ClusterImage image = cluster.image();
        try {
            if (hasBucket(image)
                    && BackupStatus.suspension(image).isEmpty()
                    && turns.isDue(image.bucket().progress(), image.brokers(), nowMs(), clock.millis())) {
                new Round(cluster, calls, access, clock, settings, onOwned)
                        .runAfter(image.bucket().round());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.error("A backup round has failed, and is repeated", e);
        }
    }

    /** See {@link Turns#hurryAfter}. */
    public void hurryAfter(long round) {
        turns.hurryAfter(round);
    }

    public Optional<BackupStatus> status() {
        return Optional.of(cluster.image())
                .filter(this::hasBucket)
                .map(image -> BackupStatus.of(image, access.config(), clock.millis(), nowMs() - completeSeenMs));
    }

    private static long nowMs() {
        return Platform.nanoTime() / 1_000_000;
    }

    @Override
    public void close() {
        loop.shutdownNow();
    }
}
