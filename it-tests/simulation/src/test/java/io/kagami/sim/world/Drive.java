package io.kagami.sim.world;

import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.Volume;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.runtime.Strand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** A disk of a machine: its volume, and how long its calls take or how they fail. */
public final class Drive {
    public static final long CAPACITY_BYTES = 1L << 30;

    private static final long FORCE_NANOS_MIN = 100_000;
    private static final long FORCE_NANOS_MAX = 2_000_000;

    /** Other threads get a turn during one in this many of the calls that the page cache serves. */
    private static final int PREEMPTED_ONE_IN = 16;

    private static final long PREEMPTED_NANOS_MAX = 200_000;

    private final Scheduler scheduler;
    private final SplittableRandom random;
    private final List<Runnable> hungCalls = new ArrayList<>();
    private Volume volume = new Volume(CAPACITY_BYTES);
    private long forceDelayMs;
    private Predicate<DiskCall> hangs = call -> false;
    private Predicate<DiskCall> fails = call -> false;
    private String faultyPaths = "";
    private Predicate<String> heldReads = path -> false;
    private boolean failedRead;

    Drive(Scheduler scheduler) {
        this.scheduler = scheduler;
        this.random = scheduler.newRandom();
    }

    public Volume volume() {
        return volume;
    }

    /** Takes effect for the next process. The new disk is not full. */
    public void replace(Volume other) {
        other.capacity(CAPACITY_BYTES);
        volume = other;
    }

    public void wipe() {
        replace(new Volume(CAPACITY_BYTES));
    }

    /** Adds to the time of each fsync. */
    public void slow(long delayMs) {
        forceDelayMs = delayMs;
    }

    /** These calls do not return until {@link #repair}. */
    public void hang(Predicate<DiskCall> calls) {
        hangs = calls;
    }

    /** The reads of these paths do not return until the next call of this method or {@link #repair}. The other faults stay as they are. */
    public void holdReads(Predicate<String> paths) {
        heldReads = paths;
        wakeHungCalls();
    }

    /** These calls fail with EIO until {@link #repair}. */
    public void fail(Predicate<DiskCall> calls) {
        fails = calls;
    }

    /** Limits {@link #hang} and {@link #fail} to the paths that contain the text, until {@link #repair}. */
    public Drive under(String text) {
        faultyPaths = text;
        return this;
    }

    /** Whether a call that changes nothing has ever failed. */
    public boolean hasFailedRead() {
        return failedRead;
    }

    /** Shrinks the disk, as another program that fills it would. */
    public void leaveFree(long bytes) {
        volume.capacity(volume.usedBytes() + bytes);
    }

    public void repair() {
        forceDelayMs = 0;
        faultyPaths = "";
        hangs = call -> false;
        fails = call -> false;
        volume.capacity(CAPACITY_BYTES);
        holdReads(path -> false);
    }

    private void wakeHungCalls() {
        hungCalls.forEach(Runnable::run);
        hungCalls.clear();
    }

    /** @param cached whether the page cache serves it, so that it cannot hang */
    void call(DiskCall call, Path path, boolean cached) throws IOException {
        while (!cached && isHeld(call, path)) {
            scheduler.await(Strand.Wait.DISK, Long.MAX_VALUE, hungCalls::add);
        }
        if (call == DiskCall.FORCE) {
            take(forceDelayMs * 1_000_000 + random.nextLong(FORCE_NANOS_MIN, FORCE_NANOS_MAX));
        } else if (random.nextInt(PREEMPTED_ONE_IN) == 0) {
            take(random.nextLong(PREEMPTED_NANOS_MAX));
        }
        if (fails.test(call) && isFaulty(path)) {
            failedRead |= !call.changes();
            throw new IOException("Input/output error");
        }
    }

    private boolean isHeld(DiskCall call, Path path) {
        return (hangs.test(call) && isFaulty(path)) || (call == DiskCall.READ && heldReads.test(String.valueOf(path)));
    }

    private boolean isFaulty(Path path) {
        return String.valueOf(path).contains(faultyPaths);
    }

    private void take(long nanos) {
        scheduler.await(Strand.Wait.DISK, nanos, wake -> {});
    }
}
