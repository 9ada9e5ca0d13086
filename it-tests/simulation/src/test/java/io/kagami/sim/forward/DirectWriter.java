package io.kagami.sim.forward;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.source.SourceLog;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** An application that has not moved, and writes to each partition of the source. */
final class DirectWriter {
    private static final int PAUSE_MS = 900;

    private final TargetWorld world;
    private final long producerId;
    private Scheduler.Event next;

    /** @param producerId -1 for a producer without idempotence */
    DirectWriter(TargetWorld world, long producerId) {
        this.world = world;
        this.producerId = producerId;
    }

    void start() {
        world.source.logs(TOPIC).forEach(this::write);
        next = world.simulated.scheduler().after(PAUSE_MS, this::start);
    }

    void stop() {
        next.cancel();
    }

    /** The sequence comes from the log, because an election may have dropped the last batch. */
    private void write(SourceLog log) {
        int sequence = log.history.descendingMap().values().stream()
                .map(SourceLog.Batch::decode)
                .filter(batch -> batch.producerId() == producerId)
                .findFirst()
                .map(batch -> batch.lastSequence() + 1)
                .orElse(0);
        SimpleRecord record = new SimpleRecord(world.source.env.wallMs(), Utils.utf8("direct"), new byte[1]);
        world.target.write(
                log,
                producerId < 0
                        ? MemoryRecords.withRecords(Compression.NONE, record)
                        : MemoryRecords.withIdempotentRecords(
                                Compression.NONE, producerId, (short) 0, sequence, record));
    }
}
