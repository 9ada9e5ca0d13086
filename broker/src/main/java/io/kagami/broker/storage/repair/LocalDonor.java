package io.kagami.broker.storage.repair;

import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.log.repair.Donor.Chunk;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.Errors;

/** Serves verified batches to damaged replicas. It does not use the repair thread, because two replicas may repair each other. Thread-safe. */
record LocalDonor(Partitions partitions, Executor reader) implements RepairCalls {
    static final int CHUNK_BYTES = 1 << 20;

    @Override
    public CompletionStage<Chunk> read(Range range) {
        return CompletableFuture.supplyAsync(() -> readNow(range, false), reader);
    }

    @Override
    public CompletionStage<Chunk> readLocal(Range range) {
        return CompletableFuture.supplyAsync(() -> readNow(range, true), reader);
    }

    private Chunk readNow(Range range, boolean onlyLocal) {
        if (!(partitions.replica(range.topic(), range.partition()).orElse(null) instanceof Replica replica)
                || !replica.topicId().equals(range.topicId())
                || !replica.readable()) {
            throw new Refused(Errors.REPLICA_NOT_AVAILABLE.code(), "its replica is offline");
        }
        requireSettled(replica, range);
        LogView view = replica.view();
        if (range.from() >= view.endOffset()) {
            return Chunk.NONE;
        }
        try {
            long start = onlyLocal ? view.localStartOffset() : view.startOffset();
            ByteBuffer batches = range.from() < start ? ByteBuffer.allocate(0) : read(view, range);
            requireSettled(replica, range);
            return new Chunk(
                    start, batches, view.endOffset(), replica.watermarks(view).high(), view.removals());
        } catch (IOException | StorageFault | StaleViewException | NotLocalException e) {
            throw new Refused(Errors.KAFKA_STORAGE_ERROR.code(), e.getMessage());
        }
    }

    private static ByteBuffer read(LogView view, Range range) throws IOException {
        LogReader.Result result = new LogReader(view, Check.FOR_REPAIR, CHUNK_BYTES).read(range.from(), range.to());

        try (LogReader.Chunk chunk = result.orThrow()) {
            return chunk.bytes();
        }
    }

    /** Until a replica has applied a mirror's truncation, it can have other records at the same offset and epoch. */
    static void requireSettled(Replica replica, Range range) {
        if (!replica.settled()
                || replica.leaderEpoch() != range.leaderEpoch()
                || replica.role().image().leaderEpoch() != range.leaderEpoch()) {
            throw new Refused(Errors.FENCED_LEADER_EPOCH.code(), "the partition is in an election or a truncation");
        }
    }
}
