package io.kagami.broker.mirror.verify;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.log.AbortedTxn;
import io.kagami.log.core.BatchWalker;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** Identifies what a replica has at one offset. That shows without the source whether replicas agree, and whether one has been repaired. Thread-safe. */
record Fingerprints(NodeCalls calls) {
    private static final long TIMEOUT_MS = 5_000;
    private static final int INFLATED_BYTES_MAX = 128 << 20;

    /** The mark of a REPLICA_DIFFERS entry. */
    static long mark(int broker, int fingerprint) {
        return ((long) broker << Integer.SIZE) | Integer.toUnsignedLong(fingerprint);
    }

    static int brokerOf(long mark) {
        return (int) (mark >> Integer.SIZE);
    }

    /** Empty if the replica is unavailable, is corrupt at the offset, or does not span it. */
    CompletableFuture<OptionalInt> read(int broker, TopicImage topic, int partition, long offset) {
        ReplicaLogs.Range range = new ReplicaLogs.Range(topic.name(), topic.id(), partition, offset, offset + 1, 1);
        ReplicaLogs logs = calls.on(broker, ReplicaLogs.class, "", TIMEOUT_MS);
        return logs.read(range)
                .thenCombineAsync(
                        logs.outcomes(range),
                        (batches, outcomes) -> of(batches, outcomes.aborted(), offset),
                        Tasks.blocking("verify"))
                .exceptionally(unavailable -> OptionalInt.empty())
                .toCompletableFuture();
    }

    /** False if the replica is unavailable, or the first batches of the range are corrupt. */
    CompletableFuture<Boolean> isIntact(int broker, ReplicaLogs.Range range) {
        return calls.on(broker, ReplicaLogs.class, "", TIMEOUT_MS)
                .read(range)
                .handleAsync((read, unavailable) -> unavailable == null && isIntact(read), Tasks.blocking("verify"))
                .toCompletableFuture();
    }

    private static boolean isIntact(ReplicaLogs.Batches read) {
        return read.fault() == null && BatchWalker.walk(read.bytes(), true).fault() == null;
    }

    /** It covers one record and not its batch, which compaction may rewrite. */
    private static OptionalInt of(ReplicaLogs.Batches read, List<AbortedTxn> aborted, long offset) {
        if (!isIntact(read) || read.startOffset() > offset || read.endOffset() <= offset) {
            return OptionalInt.empty();
        }
        CRC32 crc = new CRC32();
        for (BatchView batch : RecordBatches.of(read.bytes())) {
            if (batch.baseOffset() == offset) {
                crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, batch.leaderEpoch()));
            }
            batch.forEach(INFLATED_BYTES_MAX, record -> {
                if (record.offset() == offset) {

                    crc.update(aborted.stream().anyMatch(txn -> txn.producerId() == batch.producerId()) ? 1 : 0);
                    Stream.of(record.key(), record.value())
                            .filter(Objects::nonNull)
                            .forEach(bytes -> crc.update(bytes.duplicate()));
                }
            });
        }
        return OptionalInt.of((int) crc.getValue());
    }
}
