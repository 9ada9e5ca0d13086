package io.kagami.broker.network;

import com.sun.management.UnixOperatingSystemMXBean;
import io.kagami.protocol.platform.Platform;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps some of the process's file descriptors from connections: a log that can open no file is taken offline, while a client that is turned away comes
 * back. On the one thread that accepts.
 */
final class DescriptorRoom {
    private static final Logger LOG = LoggerFactory.getLogger(DescriptorRoom.class);

    static final int KEPT = 64;

    /** To count them takes a millisecond when there are thousands. */
    private static final long COUNT_EVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int PART = 4;

    /** For the connections, and for the threads and listeners that a broker starts after its logs. */
    private static final int FOR_NETWORK = 64;

    private static final int FOR_LOGS_MIN = 16;

    private final long most;
    private final LongSupplier open;
    private final LongSupplier nanoTime;
    private long countedNanos;
    private long unchecked;

    /**
     * @param most descriptors that the process may have
     * @param open how many it has
     */
    DescriptorRoom(long most, LongSupplier open, LongSupplier nanoTime) {
        this.most = most;
        this.open = open;
        this.nanoTime = nanoTime;
    }

    /** @param reserved descriptors that count as open */
    static DescriptorRoom ofThisProcess(LongSupplier reserved) {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? new DescriptorRoom(
                        unix.getMaxFileDescriptorCount(),
                        () -> unix.getOpenFileDescriptorCount() + reserved.getAsLong(),
                        Platform::nanoTime)
                : new DescriptorRoom(Long.MAX_VALUE, () -> 0, Platform::nanoTime);
    }

    /** How many files the logs can open and still leave room for connections. Any thread. */
    long logFilesMax() {
        long spare = Math.min(most, Integer.MAX_VALUE) - open.getAsLong() - KEPT - FOR_NETWORK;
        if (spare < FOR_LOGS_MIN) {
            LOG.warn("The limit of {} open files leaves few for logs and connections. Raise it with ulimit -n.", most);
        }
        return Math.max(FOR_LOGS_MIN, spare);
    }

    /** Any thread. */
    long used() {
        return open.getAsLong();
    }

    long limit() {
        return most - KEPT;
    }

    /** Why a connection that was just accepted can't stay; empty when it can. */
    Optional<String> refusal() {
        long now = nanoTime.getAsLong();
        if (unchecked > 0 && now - countedNanos < COUNT_EVERY_NANOS) {
            unchecked--;
            return Optional.empty();
        }
        countedNanos = now;
        long there = open.getAsLong();
        long free = most - there - KEPT;
        unchecked = free / PART; // others take some meanwhile
        return free >= 0
                ? Optional.empty()
                : Optional.of(there + " of the " + most
                        + " files that this process may have (ulimit -n) are open, and the logs need the rest");
    }
}
