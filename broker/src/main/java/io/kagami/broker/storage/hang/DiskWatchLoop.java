package io.kagami.broker.storage.hang;

import io.kagami.broker.node.AwakeTime;
import io.kagami.log.disk.DiskWatch;
import io.kagami.protocol.platform.Platform;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code disk-watch}, which samples the disk calls of this node and never makes one. Its methods are for any thread. */
public final class DiskWatchLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskWatchLoop.class);
    private static final long SAMPLE_EVERY_MS = 250;
    private static final long REPORT_EVERY_MS = 1_000;

    /** A hang is named before it fences the node, because commands wait for it from its start. */
    private static final long NAMED_AFTER_MS = 10_000;

    private final int nodeId;
    private final List<Path> directories;
    private final DiskWatch watch;
    private final long fenceAfterMs;
    private final BiConsumer<String, Throwable> fatal;
    private final ScheduledExecutorService thread;
    private final AwakeTime awake = new AwakeTime(Platform::nanoTime);
    private List<String> logged = List.of();

    public DiskWatchLoop(
            int nodeId, List<Path> logDirs, Path metadataDir, long fenceAfterMs, BiConsumer<String, Throwable> fatal) {
        this.nodeId = nodeId;
        this.directories = Stream.concat(logDirs.stream(), Stream.of(metadataDir))
                .distinct()
                .toList();
        this.watch = new DiskWatch(directories, Platform::nanoTime);
        this.fenceAfterMs = fenceAfterMs;
        this.fatal = fatal;
        this.thread = Platform.current().newLoop("disk-watch");
        every(SAMPLE_EVERY_MS, this::sample);
    }

    private void every(long ms, Runnable task) {
        thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | Error e) {
                        fatal.accept("The disk watch met a broken invariant", e);
                    }
                },
                ms,
                ms,
                TimeUnit.MILLISECONDS);
    }

    private void sample() {
        awake.look();
        watch.sample();
        List<DiskHang> hangs = hangs();
        List<String> hung = hangs.stream().map(DiskHang::directory).toList();
        hangs.stream()
                .filter(hang -> !logged.contains(hang.directory()))
                .forEach(hang -> LOG.error("A disk call is stuck: {}.", hang.text()));
        logged.stream()
                .filter(directory -> !hung.contains(directory))
                .forEach(directory -> LOG.info("The disk of {} responds again.", directory));
        logged = hung;
    }

    /** From now on, the other nodes are told of this node's hangs. */
    public void reportTo(HangReports reports) {
        every(REPORT_EVERY_MS, () -> reports.send(hangs()));
    }

    /** The time in which this process has run. The clock of the clients' deadlines stands still while a network thread is held up; this one does not. */
    public long awakeMs() {
        return TimeUnit.NANOSECONDS.toMillis(awake.getAsLong());
    }

    public DiskWatch watch() {
        return watch;
    }

    /** This node's hangs, at most one for each directory. */
    public List<DiskHang> hangs() {
        return watch.stalls().stream()
                .filter(stall -> stall.ageMs() >= Math.min(NAMED_AFTER_MS, fenceAfterMs))
                .map(stall -> new DiskHang(
                        nodeId,
                        stall.directory().toString(),
                        stall.operation(),
                        stall.file().toString(),
                        stall.ageMs()))
                .toList();
    }

    /** Whether a call is so old that the node must give up its leaderships. */
    public boolean requiresFencing() {
        return watch.stalls().stream().anyMatch(stall -> stall.ageMs() > fenceAfterMs);
    }

    /** A number that grows while the node keeps making disk calls. */
    public long progress() {
        return directories.stream().mapToLong(watch::progress).sum();
    }

    public void bindTo(MeterRegistry registry) {
        for (Path directory : directories) {
            Gauge.builder("kagami.disk.stall.seconds", () -> stallMs(directory) / 1000.0)
                    .tag("directory", directory.toString())
                    .register(registry);
        }
    }

    private long stallMs(Path directory) {
        return watch.stalls().stream()
                .filter(stall -> stall.directory().equals(directory))
                .mapToLong(DiskWatch.Stall::ageMs)
                .max()
                .orElse(0);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
