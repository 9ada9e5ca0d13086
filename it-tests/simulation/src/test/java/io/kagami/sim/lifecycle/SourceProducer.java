package io.kagami.sim.lifecycle;

import io.kagami.log.core.ProducerIdRange;
import io.kagami.sim.source.SourceLog;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Writes to the source directly. It gives up a write after an error, and takes a new epoch for each. */
final class SourceProducer {
    /** Above the first blocks of IDs that Kagami's nodes allocate. */
    private static final long FIRST_ID = 50_000;

    private static final int OPEN_MS_MAX = 1_500;

    private final LifecycleWorld world;
    private final History history;
    private final Traffic traffic;
    private final Write.Kind kind;
    private final long id;
    private short epoch;

    SourceProducer(LifecycleWorld world, History history, Traffic traffic, Write.Kind kind) {
        this.world = world;
        this.history = history;
        this.traffic = traffic;
        this.kind = kind;
        long range = world.mix.sharesIdRange()
                ? ProducerIdRange.of(world.simulated.image().clusterId()).first()
                : 0;
        this.id = range + FIRST_ID + (kind == Write.Kind.TRANSACTIONAL ? 1 : 0);
    }

    void step(TopicPartition partition) {
        SourceLog log = world.sourceLog(partition);
        if (log == null || !traffic.usesSource(partition.topic())) {
            return;
        }
        Write write = history.newWrite(partition, kind, true);
        write.producerId = id;
        epoch++;
        long offset =
                switch (kind) {
                    case PLAIN -> append(log, MemoryRecords.withRecords(Compression.NONE, write.record()));
                    case IDEMPOTENT ->
                        append(
                                log,
                                MemoryRecords.withIdempotentRecords(Compression.NONE, id, epoch, 0, write.record()));
                    case TRANSACTIONAL -> transact(log, write);
                };
        if (offset >= 0 && log == world.sourceLog(partition)) {
            history.acknowledge(write, offset);
        }
    }

    /** Returns -1 unless the transaction is committed. */
    private long transact(SourceLog log, Write write) {
        log.firstUnstable = log.end;
        long offset =
                append(log, MemoryRecords.withTransactionalRecords(Compression.NONE, id, epoch, 0, write.record()));
        world.simulated.sleep(world.random.nextInt(OPEN_MS_MAX));
        write.committable = offset >= 0 && world.random.nextBoolean();
        EndTransactionMarker marker =
                new EndTransactionMarker(write.committable ? ControlRecordType.COMMIT : ControlRecordType.ABORT, 0);
        while (append(log, MemoryRecords.withEndTransactionMarker(world.source.env.wallMs(), id, epoch, marker)) < 0) {
            world.simulated.note("source", "the marker of " + write + " is repeated");
        }
        log.firstUnstable = Long.MAX_VALUE;
        return write.committable ? offset : -1;
    }

    private long append(SourceLog log, MemoryRecords batch) {
        return world.target.writeAndWait(log, batch);
    }
}
