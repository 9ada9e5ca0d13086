package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.log.Appended;
import io.kagami.log.PartitionLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.SpaceFloor.Writer;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.KafkaStorageException;

/**
 * Stops the appends of records at the free-space floor, and leaves the logs online. Internal topics and control batches always pass. One gate
 * serves all partitions of a broker; the appends run on their loops.
 */
final class SpaceGate {
    /** By default, only a catch-up fetches so much of one partition. */
    private static final int BACKLOG_BYTES_MIN = 2 << 20;

    /** Smaller appends always use the page cache, because a direct write waits for the disk. */
    private static final int UNCACHED_BYTES_MIN = 128 << 10;

    /** A source that is faster than the followers would otherwise push them out of the ISR, and their records out of memory. */
    private static final long UNREPLICATED_BYTES_MAX = 16 << 20;

    private static final long BACKPRESSURE_MS = 500;

    /** How long after a disk was full the records of mirror topics can still be deleted, so that a command for many partitions can finish. */
    private static final long DELETION_GRACE_MS = 600_000;

    private static final long REPLICATION_TIMEOUT_MS = 30_000;

    private final LocalNode node;
    private final UploadGate uploads = new UploadGate();

    /**
     * The bytes that followers have yet to copy of what mirrors appended here. Other leaders are about as far ahead of this node, so mirrors
     * leave that much room: equal disks then reach the floor together, and no follower is left without space for its leader's log.
     */
    private final AtomicLong unreplicatedBytes = new AtomicLong();

    private volatile FullDisks disks = FullDisks.NONE;
    private volatile long deletableUntilMs = Long.MIN_VALUE;

    SpaceGate(LocalNode node) {
        this.node = node;
    }

    UploadGate uploads() {
        return uploads;
    }

    FullDisks disks() {
        return disks;
    }

    void update(FullDisks now) {
        if (!now.isEmpty()) {
            deletableUntilMs = node.nowMs().getAsLong() + DELETION_GRACE_MS;
        }
        disks = now;
    }

    boolean allowsDeletingMirroredRecords() {
        return node.nowMs().getAsLong() < deletableUntilMs;
    }

    /**
     * Appends the batches of a producer or a coordinator.
     *
     * @throws KafkaStorageException if a disk is full; clients retry it
     */
    Appended produce(Replica replica, PartitionLog log, ByteBuffer batches, int leaderEpoch) {
        if (OwnTopics.holdsState(replica.topic()) || onlyControl(batches)) {
            return log.append(batches, leaderEpoch);
        }
        return lead(replica, log, batches.remaining(), () -> log.append(batches, leaderEpoch));
    }

    /** As {@link #produce}, for handed-over batches, which keep their offsets. */
    void restore(Replica replica, PartitionLog log, ByteBuffer batches, long removedOffset) {
        Appended appended = lead(
                replica,
                log,
                batches.remaining(),
                () -> log.appendReplicated(replica.leaderEpoch(), batches, removedOffset)
                        .orElseThrow());
        countUntilReplicated(replica, appended);
    }

    private Appended lead(Replica replica, PartitionLog log, int bytes, Supplier<Appended> append) {
        DiskSpace space = log.space();
        if (lacksReplicas(replica) || !space.claim(Writer.LEADER, bytes)) {
            throw refusal(replica, space);
        }
        return write(space, bytes, append);
    }

    /** How many leading bytes of a mirror's batches may be appended now. Unless it is 0, {@link #appendMirrored} must follow. */
    int claimMirrored(Replica replica, PartitionLog log, ByteBuffer batches) {
        boolean offloads = log.options().tiering().enabled();
        if (lacksReplicas(replica) || (offloads && uploads.delays(replica.id(), log))) {
            return 0;
        }
        DiskSpace space = log.space();
        long unreplicated = unreplicatedBytes.get();
        // One large response must not take an offloading log from its margin to the floor.
        long shareBytes = (space.room() - unreplicated) / (1 + followers(replica)) / (offloads ? 2 : 1);
        int bytes = batches.remaining() <= shareBytes ? batches.remaining() : prefix(batches, shareBytes);
        if (bytes > shareBytes && unreplicated > 0) {
            return 0;
        }
        return space.claim(Writer.LEADER, bytes) ? bytes : 0;
    }

    /**
     * As {@link PartitionLog#appendMirroredUpTo}, for the bytes that were claimed. A backlog bypasses the page cache, and the followers get it
     * from memory.
     *
     * @param sourceEnd the source's log end offset, or -1
     */
    Optional<Appended> appendMirrored(
            Replica replica, PartitionLog log, ByteBuffer batches, int bytes, long sourceEnd) {
        ByteBuffer claimed = batches.slice(batches.position(), bytes);
        boolean uncached = !log.options().isBuffer()
                && (bytes >= BACKLOG_BYTES_MIN || (bytes >= UNCACHED_BYTES_MIN && isFarBehind(claimed, sourceEnd)));
        int epoch = replica.leaderEpoch();
        CompletableFuture<Void> replicated = new CompletableFuture<>();
        Optional<Appended> appended = Optional.empty();
        try {
            appended = write(
                    log.space(),
                    bytes,
                    () -> uncached
                            ? log.appendUncached(epoch, claimed, replicated)
                            : log.appendMirroredUpTo(epoch, claimed));
            return appended;
        } finally {
            appended.ifPresentOrElse(
                    done -> countUntilReplicated(replica, done).thenRun(() -> replicated.complete(null)),
                    () -> replicated.complete(null));
        }
    }

    /** Whether the source has at least as much again, as estimated from the first batch. */
    private static boolean isFarBehind(ByteBuffer batches, long sourceEnd) {
        double offsetsPerByte = (BatchHeader.lastOffsetDelta(batches, 0) + 1.0) / BatchHeader.sizeInBytes(batches, 0);
        return sourceEnd - BatchHeader.baseOffset(batches, 0) >= 2 * offsetsPerByte * batches.limit();
    }

    /** Completes when the append is committed, or the leader has stopped waiting for that. */
    private CompletionStage<?> countUntilReplicated(Replica replica, Appended appended) {
        long copiesBytes = (long) appended.bytes() * followers(replica);
        unreplicatedBytes.addAndGet(copiesBytes);
        return replica.committed(replica.tenure(), appended.endOffset(), REPLICATION_TIMEOUT_MS)
                .handle((committed, abandoned) -> unreplicatedBytes.addAndGet(-copiesBytes));
    }

    /** Delays the result of a mirror's append until it is committed, for a bounded time, while this node is far ahead of its followers. */
    <T> CompletionStage<T> pace(Replica replica, long endOffset, T result) {
        return unreplicatedBytes.get() <= UNREPLICATED_BYTES_MAX
                ? CompletableFuture.completedFuture(result)
                : replica.committed(replica.tenure(), endOffset, BACKPRESSURE_MS)
                        .handle((done, notYet) -> result);
    }

    /**
     * Applies a leader's response. Without room for its records, the follower still moves its log start offset, which is how it gets room.
     *
     * @throws KafkaStorageException if the records were left out
     */
    void replicate(Replica replica, PartitionLog log, LeaderResponse response) {
        ReplicaRole role = replica.role();
        int bytes = response.records().remaining();
        if (bytes == 0 || OwnTopics.holdsState(replica.topic()) || onlyControl(response.records())) {
            response.applyTo(log, replica, false);
            return;
        }
        DiskSpace space = log.space();
        boolean claimed = space.claim(Writer.FOLLOWER, bytes)
                || (disks.needs(node.id(), replica.id(), role.image(), role.minIsr())
                        && space.claim(Writer.NEEDED_FOLLOWER, bytes));
        if (!claimed) {
            response.withoutRecords().applyTo(log, replica, false);
            throw refusal(replica, space);
        }
        try {
            // No producer waits for a mirror's records, and nobody reads them from a follower that serves no consumers.
            boolean unread = replica.mode() == Partition.Mode.MIRRORED
                    && !role.lease().isHeld(replica.leaderEpoch(), Platform.nanoTime());
            response.applyTo(log, replica, bytes >= (unread ? UNCACHED_BYTES_MIN : BACKLOG_BYTES_MIN));
            if (log.options().tiering().enabled()) {
                uploads.onReplicated(replica, log, node.id());
            }
        } finally {
            space.release(bytes);
        }
    }

    /** A partition has no replicas in metadata without registered brokers. */
    private static int followers(Replica replica) {
        return Math.max(0, replica.role().image().replicas().size() - 1);
    }

    private boolean lacksReplicas(Replica replica) {
        FullDisks known = disks;
        ReplicaRole role = replica.role();
        return !known.isEmpty() && known.lacksReplicas(replica.id(), role.image(), role.minIsr());
    }

    private static <T> T write(DiskSpace space, int claimedBytes, Supplier<T> append) {
        try {
            return append.get();
        } finally {
            space.release(claimedBytes);
        }
    }

    /** The first refusal comes before the disk is among the known ones. */
    private KafkaStorageException refusal(Replica replica, DiskSpace space) {
        String cause = space.isFull()
                ? "full disk on node " + node.id() + ": " + space.usage() + ". " + FullDisks.REMEDY
                : disks.describe().orElse("a disk was full");
        return new KafkaStorageException(replica + " takes no records: " + cause + ".");
    }

    private static boolean onlyControl(ByteBuffer batches) {
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchWalker.faultOrTorn(batches, at) != null
                    || BatchHeader.magic(batches, at) < 2
                    || !BatchHeader.control(batches, at)) {
                return false;
            }
        }
        return true;
    }

    /** The size of the whole batches within the limit, but at least of the first. The log refuses malformed ones, so they are left in. */
    private static int prefix(ByteBuffer batches, long bytesMax) {
        int bytes = 0;
        while (bytes < batches.remaining()) {
            int at = batches.position() + bytes;
            if (BatchWalker.faultOrTorn(batches, at) != null) {
                return batches.remaining();
            }
            int next = bytes + BatchHeader.sizeInBytes(batches, at);
            if (bytes > 0 && next > bytesMax) {
                break;
            }
            bytes = next;
        }
        return bytes;
    }
}
