package io.kagami.log.disk;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/**
 * Finds disk calls that do not return. Each thread publishes the call that it is in, without a lock or a clock, and {@link #sample} measures
 * how long it finds the same call there. A job of any length is therefore never a hang while its calls complete. Thread-safe.
 */
public final class DiskWatch {
    /** A longer gap between two samples is a pause of the whole process, which says nothing about a disk. */
    private static final long GAP_MS_MAX = 1_000;

    private static final String TASK = "file access";

    private final List<Path> directories;
    private final LongSupplier nanoTime;
    private final Set<Slot> slots = ConcurrentHashMap.newKeySet();
    private final ThreadLocal<AtomicReference<Call>> current = ThreadLocal.withInitial(this::register);
    private final Map<Path, Long> progress = new ConcurrentHashMap<>();
    private long sampledNanos;
    private volatile List<Stall> stalls = List.of();

    /** The oldest unfinished call in a directory. */
    public record Stall(Path directory, String operation, Path file, long ageMs) {}

    /** A disk call. */
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    /** Compared by identity. */
    private static final class Call {
        private final String operation;
        private final Path path;

        Call(String operation, Path path) {
            this.operation = operation;
            this.path = path;
        }
    }

    /** One thread. Only {@link #sample} uses the mutable fields. */
    private static final class Slot {
        private final Thread thread = Thread.currentThread();
        private final AtomicReference<Call> call = new AtomicReference<>();
        private Call seen;
        private long ageMs;
    }

    /** @param directories the roots by which calls are reported; they may be nested */
    public DiskWatch(List<Path> directories, LongSupplier nanoTime) {
        this.directories = directories.stream()
                .sorted(Comparator.comparingInt(Path::getNameCount).reversed())
                .toList();
        this.nanoTime = nanoTime;
        this.sampledNanos = nanoTime.getAsLong();
    }

    private AtomicReference<Call> register() {
        Slot slot = new Slot();
        slots.add(slot);
        return slot.call;
    }

    /** Runs one disk call. Its return counts as progress of the call or task that encloses it. */
    public <T, E extends Exception> T call(String operation, Path path, Work<T, E> work) throws E {
        AtomicReference<Call> slot = current.get();
        Call outer = slot.getPlain();
        slot.lazySet(new Call(operation, path));
        try {
            return work.run();
        } finally {
            slot.lazySet(outer == null ? null : new Call(outer.operation, outer.path));
        }
    }

    /**
     * Runs a task that can also block outside any call, in a page fault of a mapped index. It ages only while it completes no call and does
     * not wait for another thread, whose own calls are watched.
     */
    public void task(Path directory, Runnable task) {
        call(TASK, directory, () -> {
            task.run();
            return null;
        });
    }

    /** Updates {@link #stalls} and {@link #progress}. Must be called at least once a second. */
    public synchronized void sample() {
        long nowNanos = nanoTime.getAsLong();
        long gapMs = Math.min(GAP_MS_MAX, TimeUnit.NANOSECONDS.toMillis(nowNanos - sampledNanos));
        sampledNanos = nowNanos;
        slots.removeIf(slot -> !slot.thread.isAlive());
        Map<Path, Stall> oldest = new HashMap<>();
        for (Slot slot : slots) {
            age(slot, gapMs)
                    .ifPresent(
                            stall -> oldest.merge(stall.directory(), stall, (a, b) -> a.ageMs() >= b.ageMs() ? a : b));
        }
        List<Stall> found = new ArrayList<>(oldest.values());
        found.sort(Comparator.comparing(Stall::directory));
        stalls = List.copyOf(found);
    }

    private Optional<Stall> age(Slot slot, long gapMs) {
        Call call = slot.call.get();
        boolean same = call == slot.seen;
        slot.seen = call;
        if (call == null) {
            return Optional.empty();
        }
        Path directory =
                directories.stream().filter(call.path::startsWith).findFirst().orElse(call.path);
        if (!same) {
            progress.merge(directory, 1L, Long::sum);
        }
        if (!same || (call.operation.equals(TASK) && slot.thread.getState() != Thread.State.RUNNABLE)) {
            slot.ageMs = 0;
            return Optional.empty();
        }
        slot.ageMs += gapMs;
        return Optional.of(new Stall(directory, call.operation, call.path, slot.ageMs));
    }

    /** As of the last sample, ordered by directory. */
    public List<Stall> stalls() {
        return stalls;
    }

    /** A number that grows while the samples find new calls in the directory. */
    public long progress(Path directory) {
        return progress.getOrDefault(directory, 0L);
    }
}
