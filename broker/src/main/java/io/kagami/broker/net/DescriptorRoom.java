package io.kagami.broker.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.kagami.protocol.platform.Platform;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps some of the process's file descriptors from connections: a log that can open no file is taken offline, while a client that is turned away comes
 * back. On the one thread that accepts.
 */
final class DescriptorRoom {
    static final int KEPT = 64;

    /** To count them takes a millisecond when there are thousands. */
    private static final long COUNT_EVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int PART = 4;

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
