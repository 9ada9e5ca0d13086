package io.kagami.mirror.config;

import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.CutEntries;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.protocol.client.AdvertisedHosts;

/**
 * Engine settings that apply to all mirrors of this broker.
 *
 * @param refreshIntervalMs {@code mirror.metadata.refresh.interval.ms}
 * @param adaptsRefresh whether topics and offsets are synced more often than that, because it is not set
 * @param fetchersPerBroker {@code mirror.num.replica.fetchers}: connections from one mirror to one source broker
 * @param retry {@code mirror.failed.retry.*}
 * @param inFlightBytesMax bytes requested or not yet appended, across all mirrors
 * @param frameBytesMax {@code mirror.fetch.hard.max.bytes}: a larger response fails the partition
 * @param bytesPerSecond {@code mirror.replication.throttled.rate} across all mirrors, or {@link ByteRate#UNLIMITED}
 * @param sourceHosts {@code mirror.source.allowed.hosts}: the hosts that a source may advertise
 * @param extraConnections whether a catch-up may open more connections, because {@code mirror.num.replica.fetchers} is not set
 * @param bufferBytes {@code mirror.buffer.bytes}
 * @param cutBytes the heap that the offsets and the waiting transactions of one cut may take
 */
public record EngineOptions(
        long refreshIntervalMs,
        boolean adaptsRefresh,
        int fetchersPerBroker,
        RetryPolicy retry,
        long inFlightBytesMax,
        int frameBytesMax,
        long bytesPerSecond,
        AdvertisedHosts sourceHosts,
        boolean extraConnections,
        long bufferBytes,
        long cutBytes) {
    private static final long FRESH_INTERVAL_MS = 5_000;

    public static final EngineOptions DEFAULT = new EngineOptions(
            60_000,
            true,
            1,
            RetryPolicy.DEFAULT,
            128L * 1024 * 1024,
            128 * 1024 * 1024,
            ByteRate.UNLIMITED,
            AdvertisedHosts.ANY,
            true,
            0,
            128L * 1024 * 1024);

    public EngineOptions {
        require(bytesPerSecond >= 1, "mirror.replication.throttled.rate must be positive");
        require(refreshIntervalMs >= 100, "mirror.metadata.refresh.interval.ms must be at least 100");
        require(
                fetchersPerBroker >= 1 && fetchersPerBroker <= 64,
                "mirror.num.replica.fetchers must be between 1 and 64");
        require(inFlightBytesMax >= 1024 * 1024, "the limit on in-flight fetch bytes must be at least 1 MiB");
        require(frameBytesMax >= 1024 * 1024, "mirror.fetch.hard.max.bytes must be at least 1 MiB");
    }

    /** The limit on the bytes in flight. A buffer can overflow by that much, so it keeps them to a quarter of its size. */
    public long fetchedBytesMax() {
        return bufferBytes == 0 ? inFlightBytesMax : Math.min(inFlightBytesMax, Math.max(1 << 16, bufferBytes / 4));
    }

    /** The number of offsets that a sync works on at a time. Each takes about a kilobyte meanwhile. */
    public int offsetsAtOnce() {
        return Math.clamp(cutBytes >> 12, 1_000, 100_000);
    }

    /** The size that one cut may have. A waiting transaction takes an entry for each of its partitions, and about twenty offsets take one. */
    public long cutEntriesMax() {
        return CutEntries.ofBytes(cutBytes);
    }

    /**
     * The interval of a sync whose age a failover turns into lost topics or repeated records.
     *
     * @param spacingMs the pause that keeps its rounds a small load on both clusters
     */
    public long freshIntervalMs(long spacingMs) {
        return adaptsRefresh ? Math.min(refreshIntervalMs, Math.max(FRESH_INTERVAL_MS, spacingMs)) : refreshIntervalMs;
    }

    /** A pause between two steps. The applications of a move wait for each step, and its buffer has no other work or nodes to spare. */
    public long pauseMs(long usualMs) {
        return bufferBytes == 0 ? usualMs : usualMs / 10;
    }

    /** These options, with the dynamic ones taken from {@code live}. */
    public EngineOptions with(EngineOptions live) {
        return new EngineOptions(
                live.refreshIntervalMs,
                live.adaptsRefresh,
                live.fetchersPerBroker,
                retry,
                inFlightBytesMax,
                frameBytesMax,
                live.bytesPerSecond,
                sourceHosts,
                live.extraConnections,
                bufferBytes,
                cutBytes);
    }

    private static void require(boolean condition, String text) {
        if (!condition) {
            throw new IllegalArgumentException(text);
        }
    }
}
