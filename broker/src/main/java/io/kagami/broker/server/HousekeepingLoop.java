package io.kagami.broker.server;

import io.kagami.broker.node.Clocks;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.broker.storage.move.MoveLoops;
import io.kagami.log.LogDirectory;
import io.kagami.log.ProducerMemory;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code housekeeping}: asks the partition loops to roll and delete old segments, and writes checkpoints. Touches no log itself. */
public final class HousekeepingLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HousekeepingLoop.class);
    private static final long ROLL_EVERY_MS = 10_000;
    private static final long CHECKPOINT_EVERY_MS = 60_000;
    private static final long RESUME_POINTS_EVERY_MS = 1_000;
    private static final long WATERMARKS_EVERY_MS = 5_000;
    private static final long FULL_RETENTION_EVERY_MS = 5_000;
    private static final long REMOVE_EVERY_MS = 1_000;
    private static final long EXPIRE_EVERY_MS = 600_000;
    private static final long EXPIRE_EVERY_MS_MIN = 1_000;
    private static final long EVICTION_WARNING_EVERY_MS = 60_000;
    private static final long FLUSH_EVERY_MS = 500;
    private static final long HEAL_EVERY_MS = 3_000;
    private static final long RECONCILE_EVERY_MS = 1_000;
    private static final long MOVE_EVERY_MS = 1_000;
    private static final long CLOSE_MS = 5_000;

    private final PartitionTable partitions;
    private final LogDirectory logs;
    private final MoveLoops moves;
    private final InstantSource clock;
    private final InstantSource settled;
    private final long retentionEveryMs;
    private final ScheduledExecutorService thread;

    public HousekeepingLoop(
            PartitionTable partitions, LogDirectory logs, MoveLoops moves, Clocks clocks, long retentionEveryMs) {
        this.partitions = partitions;
        this.logs = logs;
        this.moves = moves;
        this.clock = clocks.wall();
        this.settled = clocks.settled();
        this.retentionEveryMs = retentionEveryMs;
        this.thread = Platform.current().newLoop("housekeeping");
    }

    public void start(long producerExpiryMs, Runnable checkpointWatermarks) {
        every(WATERMARKS_EVERY_MS, "Checkpointing the high watermarks", checkpointWatermarks);
        every(ROLL_EVERY_MS, "rolling segments", () -> partitions.upkeep().rollDue(clock.millis()));
        every(
                Math.max(EXPIRE_EVERY_MS_MIN, Math.min(EXPIRE_EVERY_MS, producerExpiryMs / 10)),
                "forgetting idle producers",
                () -> partitions.upkeep().expireProducers(settled.millis()));
        every(EVICTION_WARNING_EVERY_MS, "Reporting evicted producers", ProducerMemory.PROCESS::warnIfEvicted);
        every(
                retentionEveryMs,
                "deleting old segments",
                () -> partitions.upkeep().retain(settled.millis()));
        every(FULL_RETENTION_EVERY_MS, "Deleting old segments for a full disk", this::retainIfFull);
        every(REMOVE_EVERY_MS, "removing files of deleted segments", logs::removeDeleted);
        every(CHECKPOINT_EVERY_MS, "writing checkpoints", logs::checkpoint);
        every(
                RESUME_POINTS_EVERY_MS,
                "Storing resume points",
                () -> partitions.upkeep().storeResumePoints(logs.resumePointsDue(clock.millis())));
        every(FLUSH_EVERY_MS, "forcing what is due by flush.ms", () -> logs.flushDue(clock.millis()));
        every(HEAL_EVERY_MS, "opening what is offline", () -> logs.heal(clock.millis()));
        every(RECONCILE_EVERY_MS, "looking for partitions that are back", partitions.reopening()::reconcile);
        every(MOVE_EVERY_MS, "looking for logs that move", moves::look);
    }

    private void retainIfFull() {
        if (!partitions.fullDisks().isEmpty()) {
            partitions.upkeep().retain(settled.millis());
        }
    }

    /** A failure is told and tried again next time; it must not end the schedule. */
    private void every(long ms, String what, Runnable task) {
        thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException | Error e) {
                        LOG.error("{} failed; it is tried again in {} s", what, ms / 1000, e);
                    }
                },
                ms,
                ms,
                TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("housekeeping does not end");
        }
    }
}
