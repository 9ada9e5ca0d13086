package io.kagami.broker.mirror.verify;

import io.kagami.broker.mirror.verify.ReplicaLogs.Batches;
import io.kagami.broker.mirror.verify.ReplicaLogs.Digest;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.mirror.Texts;
import io.kagami.mirror.inspect.core.VisibilityCheck.Outcomes;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.zip.CRC32;
import org.apache.kafka.common.protocol.Errors;

/** Reads this broker's replicas for a verification. Thread-safe. */
final class LocalReplicas implements ReplicaLogs {
    /** Bounds one {@link Outcomes}. */
    private static final int ABORTED_MAX = 50_000;

    private final Partitions partitions;
    private final Executor loop;

    /** Batches in a pooled buffer. */
    record Lease(Batches batches, ByteBuf buffer, boolean fromBucket) implements AutoCloseable {
        Digest digest() {
            CRC32 crc = new CRC32();
            crc.update(batches.bytes().duplicate());
            // A read without batches has no digest that another could match, because its end offset matters.
            return new Digest(
                    batches.startOffset(),
                    batches.bytes().hasRemaining() ? batches.bytes().remaining() : -1,
                    crc.getValue(),
                    false);
        }

        @Override
        public void close() {
            buffer.release();
        }
    }

    LocalReplicas(Partitions partitions, Executor loop) {
        this.partitions = partitions;
        this.loop = loop;
    }

    @Override
    public CompletionStage<Digest> digest(Range range) {
        return afterDownloads(() -> {
            LogView view = view(range);
            if (range.to() > view.startOffset() && !view.isLocalFrom(range.to() - 1)) {
                return new Digest(Math.max(range.from(), view.startOffset()), 0, 0, true);
            }
            try (Lease lease = lease(range)) {
                return lease.digest();
            }
        });
    }

    @Override
    public CompletionStage<Batches> read(Range range) {
        return afterDownloads(() -> {
            try (Lease lease = lease(range)) {
                Batches read = lease.batches();
                return new Batches(
                        read.startOffset(),
                        read.endOffset(),
                        ByteBuffer.wrap(ByteBufUtil.getBytes(lease.buffer())),
                        read.fault());
            }
        });
    }

    @Override
    public CompletionStage<Outcomes> outcomes(Range range) {
        return afterDownloads(() -> outcomesNow(range));
    }

    /** Repeats a read after each download that it needs. */
    <T> CompletableFuture<T> afterDownloads(Supplier<T> read) {
        return NotLocalException.retry(read, loop)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        Causes.of(failure) instanceof NotLocalException evicted
                                ? unavailable(evicted.getMessage())
                                : failure));
    }

    @Override
    public CompletionStage<Void> examine(Range range) {
        if (partitions.replica(range.topic(), range.partition()).orElse(null) instanceof Replica replica) {
            replica.integrity().ifPresent(log -> log.requestVerification(range.from()));
        }
        return CompletableFuture.completedFuture(null);
    }

    private Outcomes outcomesNow(Range range) {
        LogView view = view(range);
        List<AbortedTxn> aborted;
        try {
            aborted = view.abortedIn(Math.max(range.from(), view.startOffset()), range.to(), ABORTED_MAX + 1);
        } catch (StorageFault | StaleViewException e) {
            throw unavailable(Texts.reason(e));
        }
        return aborted.size() <= ABORTED_MAX
                ? new Outcomes(view.lastStableOffset(), aborted)
                : new Outcomes(
                        Math.min(
                                view.lastStableOffset(),
                                aborted.get(ABORTED_MAX).firstOffset()),
                        List.copyOf(aborted.subList(0, ABORTED_MAX)));
    }

    private LogView view(Range range) {
        Partition replica = partitions
                .replica(range.topic(), range.partition())
                .filter(found -> found.topicId().equals(range.topicId()))
                .orElseThrow(() -> unavailable("the broker does not have the replica yet"));
        if (!replica.readable() || !replica.settled()) {
            throw unavailable(replica.readable() ? "the replica is being truncated" : "the replica's log is offline");
        }
        return replica.view();
    }

    /**
     * Blocks while the disk reads.
     *
     * @throws Refused if the replica is absent, offline or being truncated
     * @throws NotLocalException if it has evicted the records
     */
    Lease lease(Range range) {
        LogView view = view(range);
        long from = Math.max(range.from(), view.startOffset());
        try {
            ByteBuf buffer = from < Math.min(range.to(), view.endOffset())
                    ? copy(new LogReader(view, Check.COLD, range.bytes()).read(from, range.to()))
                    : Unpooled.EMPTY_BUFFER;
            return new Lease(
                    new Batches(from, view.endOffset(), buffer.nioBuffer(), null), buffer, !view.isLocalFrom(from));
        } catch (StorageFault | IOException e) {
            return new Lease(
                    new Batches(from, view.endOffset(), ByteBuffer.allocate(0), Texts.reason(e)),
                    Unpooled.EMPTY_BUFFER,
                    false);
        } catch (StaleViewException e) {
            throw unavailable("the log has changed during the read: " + e.getMessage());
        }
    }

    private static ByteBuf copy(LogReader.Result result) throws IOException {
        try (Chunk chunk = result.orThrow()) {
            int size = chunk.sizeInBytes();
            ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer(size, size);
            try {
                chunk.readInto(buffer.nioBuffer(0, size), 0);
                return buffer.writerIndex(size).retain();
            } finally {
                buffer.release();
            }
        }
    }

    private static Refused unavailable(String reason) {
        return new Refused(Errors.REPLICA_NOT_AVAILABLE.code(), reason);
    }
}
