package io.kagami.broker.mirror.kept;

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
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords.Range;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.KeptItem.Cause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the records of handovers and undos for the partitions that this node leads. Its thread {@code retain} reads, imports and deletes the files in
 * which an earlier release has retained them, and ends when it is idle. Callers bound the number of their calls.
 */
final class RetainLoop implements RetainCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RetainLoop.class);
    private static final long SWEEP_MS = 1_000;
    private static final long RETRY_MS = 30_000;

    /** The next holder imports its files only if the earlier ones have not. */
    private static final int SWEEPS_PER_HOLDER = 30;

    private static final long CLOSE_MS = 5_000;

    private interface DiskCall<T> {
        T call() throws IOException;
    }

    private final ShardContext node;
    private final RetainedSegments files;
    private final RangeWriter writer;
    private final Runnable onSalvaged;
    private final Optional<OffloadedRanges> offloaded;

    /** By key, the number of its sweeps that found it ready for an import. */
    private final Map<TailId, Integer> waited = new HashMap<>();

    /** The keys whose own sweep is running. */
    private final Set<TailId> releasing = new HashSet<>();

    private final ExecutorService thread = Platform.current().newPool("retain", 1);

    private volatile boolean closed;

    /** @param onSalvaged runs when files have become salvage files */
    RetainLoop(ShardContext node, RetainedSegments files, RangeWriter writer, Runnable onSalvaged) {
        this.node = node;
        this.files = files;
        this.writer = writer;
        this.offloaded = writer.offloaded();
        this.onSalvaged = onSalvaged;
    }

    void start() {
        node.calls().serve(RetainCalls.class, key -> this);
        sweep();
    }

    @Override
    public CompletionStage<Void> retain(MirrorPartition id, Range range) {
        return Flow.attempt(() -> {
            ClusterImage image = node.cluster().image();
            if (!image.brokers().supports(Feature.FORMAT_11)) {
                throw new Refused(
                        Errors.UNSUPPORTED_VERSION.code(),
                        "a handover and an undo need the same release on every node; finish the upgrade first");
            }
            boolean rewriting = isRewriting(image, keyOf(id, range.pushId()));
            // A late call must not keep what was copied back, or what a rewrite has put into the log.
            Partition log = node.partitions()
                    .get(id.topicId(), id.partition())
                    .filter(found -> found.settled() && (rewriting || found.mode() == Partition.Mode.WRITABLE))
                    .filter(found -> found.highWatermark() >= (range.ahead() ? 0 : range.to()))
                    .orElseThrow(() -> new Refused(
                            Errors.NOT_LEADER_OR_FOLLOWER.code(),
                            "node " + node.cluster().nodeId() + " does not lead " + id
                                    + " with all records committed"));
            if (rewriting && writer.store().owned(id, range.pushId()).isPresent()) {
                return completedFuture(null);
            }
            Purpose purpose = Purpose.ownedBy(rewriting ? Cause.UNDOING : Cause.HANDOVER, range.pushId());
            return NotLocalException.retry(
                            () -> range.from() <= log.view().startOffset()
                                    ? 0
                                    : log.view().endIfTruncated(range.from()),
                            log.loop())
                    .thenCompose(from -> writer.keep(log, new RangeWriter.Request(id, purpose, from, range.to())))
                    .thenAccept(kept -> {});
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
                            : writer.store()
                                    .bucket()
                                    .read(key, span, offset)
                                    .thenCompose(pinned -> pinned.hasRemaining()
                                            ? completedFuture(pinned)
                                            : read(id, pushId, span.to()));
                })
                .thenCompose(batches -> batches);
    }

    /** Whether the key is that of an undo's stop, which may still need the records to refill the log. */
    private static boolean isRewriting(ClusterImage image, TailId key) {
        return image.topic(Uuids.toKafka(key.topicId()))
                .filter(topic -> OwnedRanges.isRewriting(topic, key.id()))
                .isPresent();
    }

    private static TailId keyOf(MirrorPartition id, long pushId) {
        return new TailId(Uuids.toJava(id.topicId()), id.partition(), pushId);
    }

    /** Repeats for as long as this node has files. */
    private void sweep() {
        call(() -> {
                    return files.keys().stream().map(this::sweepApart).toList();
                })
                .thenCompose(Tasks::all)
                .whenComplete((swept, failure) -> {
                    if (failure != null || !swept.isEmpty()) {
                        afterPause(failure, this::sweep);
                    }
                });
    }

    /** The other keys do not wait for the bucket or an import. */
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
                || (topic != null && OwnedRanges.isPushing(topic, key.id()))) {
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
        MirrorPartition id = new MirrorPartition(topic.mirror(), topic.name(), topic.id(), key.partition());
        Span span = files.span(key);
        Optional<KeptRange> range = writer.store().owned(id, key.id());
        if (range.filter(kept -> kept.toOffset() >= Math.min(span.to(), copy.endOffset()))
                .isPresent()) {
            return deleteBelow(key, Long.MAX_VALUE, Optional.empty());
        } else if (image.brokers().supports(Feature.FORMAT_11)
                && waited.merge(key, 1, Integer::sum)
                        > SWEEPS_PER_HOLDER
                                * copy.holders().indexOf(node.cluster().nodeId())
                && replica.filter(log -> log.highWatermark() >= span.to()).isEmpty()) {
            return writer.keep(
                            new RangeWriter.Request(
                                    id,
                                    Purpose.ownedBy(Cause.HANDOVER, key.id()),
                                    Math.max(span.from(), copy.original().startOffset()),
                                    span.to()),
                            Batches.of(offset -> read(id, key.id(), Math.max(offset, span.from()))
                                    .toCompletableFuture()
                                    .join()),
                            Optional.empty())
                    .thenAccept(kept -> {});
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
                    .log("A failover did not restore these handed-over records, so they stay kept");
        }
        onSalvaged.run();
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
