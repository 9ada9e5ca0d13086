package io.kagami.mirror.failover.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.records.BatchSuffix;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** Appends batches at their original offsets to a log that a stop has closed. Used on the mirror's loop only. */
final class ClosedLog {
    /** If the upload stands still for this long, the stop is worth the disk's margin. */
    private static final long UPLOAD_PATIENCE_MS = 60_000;

    private static final long UPLOAD_POLL_MS = 250;

    private final LeaderContext mirror;
    private final LedPartition part;
    private final long action;
    private long uploadWaitMs;

    ClosedLog(LeaderContext mirror, LedPartition part) {
        this.mirror = mirror;
        this.part = part;
        this.action = part.action();
    }

    Position position() {
        requireCurrent();
        return mirror.local()
                .position(part.id())
                .orElseThrow(() -> new Refused(Errors.KAFKA_STORAGE_ERROR.code(), "the log takes no writes"));
    }

    /** Whether the next append must wait until older records are offloaded. */
    boolean awaitsUpload() {
        uploadWaitMs = mirror.cluster().awaitsUpload(part.id()) ? uploadWaitMs + UPLOAD_POLL_MS : 0;
        return uploadWaitMs > 0 && uploadWaitMs <= UPLOAD_PATIENCE_MS;
    }

    /** Completes with true after a pause. */
    CompletableFuture<Boolean> awaitUpload(String note) {
        requireCurrent();
        part.note(note + " as fast as they are offloaded to the bucket");
        return mirror.flow().delay(UPLOAD_POLL_MS).thenApply(waited -> true);
    }

    /** Appends at least the first batch. See {@link io.kagami.mirror.ports.LocalPartitions#appendRestored}. */
    CompletableFuture<?> append(Position log, ByteBuffer batches, long removedOffset) {
        return CompletableFuture.supplyAsync(
                        () -> continuing(log, batches), mirror.pushes().readers())
                .thenCompose(next -> mirror.local().appendRestored(part.id(), log.endOffset(), next, removedOffset));
    }

    /** The batches keep their leader epochs where that is possible, because committed group offsets refer to them. */
    private static ByteBuffer continuing(Position log, ByteBuffer retained) {
        ByteBuffer batches = BatchSuffix.from(log.endOffset(), retained);
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchHeader.magic(batches, at) >= 2 && BatchHeader.leaderEpoch(batches, at) < log.lastBatchEpoch()) {
                BatchHeader.stampLeaderEpoch(batches, at, log.lastBatchEpoch());
            }
        }
        return batches;
    }

    void requireCurrent() {
        if (part.action() != action) {
            throw new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the stop has been superseded");
        }
    }
}
