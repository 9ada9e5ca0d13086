package io.kagami.broker.mirror.retain;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.partition.Partition;
import io.kagami.log.NotLocalException;
import io.kagami.log.RetainedSegments;
import io.kagami.log.RetainedSegments.Span;
import io.kagami.log.RetainedSegments.TailId;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.FileReason;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.core.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords.Range;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code retain}, which writes, reads and deletes this node's retained segments. It ends when it is idle. Callers bound the number of their calls. */
public final class RetainLoop implements RetainCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RetainLoop.class);
    private static final long SWEEP_MS = 1_000;
    private static final long RETRY_MS = 30_000;
    private static final long CLOSE_MS = 5_000;

    private interface DiskCall<T> {
        T call() throws IOException;
    }

    private final ShardContext node;
    private final RetainedSegments files;
    private final Optional<OffloadedRanges> offloaded;

    /** The keys with pins whose own sweep is running. */
    private final Set<TailId> releasing = new HashSet<>();

    private final ExecutorService thread = Platform.current().newPool("retain", 1);

    /** Whether a sweep is running or scheduled. */
    private boolean sweeping = true;

    private volatile boolean closed;

    public RetainLoop(ShardContext node, RetainedSegments files, Optional<OffloadedRanges> offloaded) {
        this.node = node;
        this.files = files;
        this.offloaded = offloaded;
    }

    public void start() {
        node.calls().serve(RetainCalls.class, key -> this);
        sweep();
    }

    @Override
    public CompletionStage<Void> retain(MirrorPartition id, Range range) {
        return retainLocal(id, range)
                .exceptionallyCompose(failure -> Causes.of(failure) instanceof NotLocalException
                        ? pinGap(id, range).thenCompose(pinned -> retain(id, range))
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Void> pinGap(MirrorPartition id, Range range) {
        TailId key = keyOf(id, range.pushId());
        return call(() -> {
                    Span gap = files.firstGap(key, range.from(), range.to());
                    Partition replica = node.partitions()
                            .replica(id.topic(), id.partition())
                            .orElseThrow(() -> new IOException("it has no replica of " + id));
                    return bucket().retain(replica, key, gap)
                            .thenCompose(pinned -> run(() -> {
                                files.addPinned(
                                        key, id.topic(), new Span(gap.from(), pinned.toOffset()), pinned.header());
                                startSweeping();
                            }));
                })
                .thenCompose(added -> added);
    }

    private OffloadedRanges bucket() {
        return offloaded.orElseThrow(() -> new Refused(
                Errors.KAFKA_STORAGE_ERROR.code(),
                "handed-over records are in the bucket, but node "
                        + node.cluster().nodeId() + " has no bucket.url"));
    }

    private CompletableFuture<Void> retainLocal(MirrorPartition id, Range range) {
        return run(() -> {
            // Only committed records are the same on all replicas, and a late call must not retain what was copied
            // back.
            long committed = node.partitions()
                    .replica(id.topic(), id.partition())
                    .filter(replica -> replica.settled()
                            && (replica.mode() == Partition.Mode.WRITABLE
                                    || isRewriting(node.cluster().image(), keyOf(id, range.pushId()))))
                    .map(Partition::highWatermark)
                    .orElse(-1L);
            if (committed < (range.ahead() ? 0 : range.to())) {
                throw new IOException("its replica of " + id + " has not committed all records yet");
            }
            startSweeping();
            files.retain(
                    keyOf(id, range.pushId()),
                    id.topic(),
                    range.from(),
                    Math.min(committed, range.to()),
                    range.ahead());
        });
    }

    @Override
    public CompletionStage<ByteBuffer> read(MirrorPartition id, long pushId, long offset) {
        TailId key = keyOf(id, pushId);
        return call(() -> {
                    ByteBuffer local = files.read(key, offset);
                    Span span = local.hasRemaining()
                            ? null
                            : files.pinnedFrom(key, offset).orElse(null);
                    return span == null
                            ? completedFuture(local)
                            : bucket().read(key, span, offset)
                                    .thenCompose(pinned -> pinned.hasRemaining()
                                            ? completedFuture(pinned)
                                            : read(id, pushId, span.to()));
                })
                .thenCompose(batches -> batches);
    }

    /** Whether the key is that of an undo's stop, which may still need the records to refill the log. */
    private static boolean isRewriting(ClusterImage image, TailId key) {
        return image.topic(Uuids.toKafka(key.topicId()))
                .filter(topic ->
                        topic.stopping() && topic.role().lastStop().isUndo() && topic.desiredIndex() == key.id())
                .isPresent();
    }

    private static TailId keyOf(MirrorPartition id, long pushId) {
        return new TailId(Uuids.toJava(id.topicId()), id.partition(), pushId);
    }

    private void startSweeping() {
        if (!sweeping) {
            sweeping = true;
            sweep();
        }
    }

    /** Repeats for as long as this node has files. */
    private void sweep() {
        call(() -> {
                    List<TailId> keys = files.keys();
                    sweeping = !keys.isEmpty();
                    return keys.stream()
                            .map(key -> files.pinned(key).isEmpty() ? sweep(key) : sweepApart(key))
                            .toList();
                })
                .thenCompose(Tasks::all)
                .whenComplete((swept, failure) -> {
                    if (failure != null || !swept.isEmpty()) {
                        afterPause(failure, this::sweep);
                    }
                });
    }

    /** The other keys do not wait for the bucket. */
    private CompletableFuture<Void> sweepApart(TailId key) {
        if (releasing.add(key)) {
            Flow.attempt(() -> sweep(key))
                    .whenComplete((swept, failure) -> afterPause(failure, () -> run(() -> releasing.remove(key))));
        }
        return completedFuture(null);
    }

    private void afterPause(Throwable failure, Runnable next) {
        if (closed) {
            return;
        }
        if (failure != null) {
            LOG.atWarn()
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Failed to delete the retained segments of a handover; retrying");
        }
        Tasks.delayed(failure == null ? SWEEP_MS : RETRY_MS).execute(next);
    }

    private CompletableFuture<Void> sweep(TailId key) {
        ClusterImage image = node.cluster().image();
        TopicImage topic = image.topic(Uuids.toKafka(key.topicId()))
                .filter(found -> key.partition() < found.partitions())
                .orElse(null);
        if (image.index() < key.id()
                || isRewriting(image, key)
                || (topic != null && topic.role().isPushed() && topic.push().id() == key.id())) {
            return completedFuture(null);
        }
        Mirroring mirroring = topic == null
                ? Mirroring.NONE
                : topic.partition(key.partition()).mirroring();
        Optional<Partition> replica = Optional.ofNullable(topic)
                .flatMap(found -> node.partitions().replica(found.name(), key.partition()))
                .filter(found -> found.mode() != Partition.Mode.OFFLINE);
        CopyBack copy = mirroring.copyBack();
        if (copy == null || copy.pushId() != key.id()) {
            return deleteBelow(key, Long.MAX_VALUE, replica);
        } else if (!copy.isPending()) {
            return deleteBelow(key, copy.restoredOffset(), replica)
                    .thenCompose(deleted -> run(() -> salvage(key, topic, copy)));
        }
        // Before its truncation, the replica still has the high watermark of the original log.
        return replica.isPresent() && mirroring.settled(node.cluster().nodeId())
                ? deleteBelow(key, copy.dispensableBelow(replica.get().highWatermark()), replica)
                : completedFuture(null);
    }

    /** The replica is flushed first, because its records replace those of the files. */
    private CompletableFuture<Void> deleteBelow(TailId key, long offset, Optional<Partition> replica) {
        List<Span> pinned =
                files.pinned(key).stream().filter(span -> span.to() <= offset).toList();
        return offset < files.firstEndOffset(key)
                ? completedFuture(null)
                : Flow.attempt(() -> replica.map(Partition::force).orElse(completedFuture(null)))
                        .thenCompose(flushed -> Tasks.all(pinned.stream()
                                .flatMap(span -> offloaded.stream().map(pins -> pins.release(key, span)))
                                .toList()))
                        .thenCompose(released -> run(() -> files.deleteBelow(key, offset)));
    }

    private void salvage(TailId key, TopicImage topic, CopyBack copy) throws IOException {
        for (Path file : files.salvage(key, topic.name(), copy.restoredOffset())) {
            LOG.atWarn()
                    .addKeyValue("file", file)
                    .log("A failover did not restore these handed-over records, so they are kept in a salvage file");
        }
    }

    private CompletableFuture<Void> run(DiskAction work) {
        return call(() -> {
            work.run();
            return null;
        });
    }

    private <T> CompletableFuture<T> call(DiskCall<T> work) {
        return Flow.attempt(() -> CompletableFuture.supplyAsync(
                () -> {
                    try {
                        if (closed) {
                            throw new IOException("it is shutting down");
                        }
                        return work.call();
                    } catch (IOException e) {
                        throw new Refused(
                                Errors.KAFKA_STORAGE_ERROR.code(),
                                "node " + node.cluster().nodeId() + " cannot retain or read the pushed records: "
                                        + FileReason.of(e));
                    }
                },
                thread));
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        closed = true;
        thread.shutdown();
        Tasks.awaitTermination(thread, CLOSE_MS);
    }
}
