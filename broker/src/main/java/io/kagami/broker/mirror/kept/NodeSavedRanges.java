package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.log.LogName;
import io.kagami.log.SalvageInventory;
import io.kagami.log.SavedRange;
import io.kagami.log.disk.FileReason;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.SavedRanges.Inventory;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.PinnedRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves this node's salvage files and their pins on the thread {@code saved-ranges}, which never waits for the bucket or another node. */
final class NodeSavedRanges implements SavedRangeCalls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeSavedRanges.class);
    private static final long CLOSE_MS = 5_000;

    private interface DiskCall<T> {
        CompletionStage<T> call() throws IOException;
    }

    private final int nodeId;
    private final ClusterSavedRanges cluster;
    private final SalvageInventory files;
    private final KeptStore store;
    private final ExecutorService thread = Platform.current().newPool("saved-ranges", 1);

    NodeSavedRanges(ShardContext node, SalvageInventory files, KeptStore store, ClusterSavedRanges cluster) {
        this.nodeId = node.cluster().nodeId();
        this.cluster = cluster;
        this.files = files;
        this.store = store;
    }

    @Override
    public CompletionStage<Inventory> list() {
        return call(() -> {
            boolean complete = files.isComplete();
            List<Located> located = new ArrayList<>();
            for (SavedRange range : files.list()) {
                try {
                    located.add(describe(range));
                } catch (IOException e) {
                    LOG.atDebug().addKeyValue("file", range.file()).setCause(e).log("A salvage file cannot be read");
                    complete &= e instanceof NoSuchFileException;
                }
            }
            return completedFuture(new Inventory(located, complete ? List.of() : List.of(nodeId)));
        });
    }

    private Located describe(SavedRange range) throws IOException {
        return new Located(
                nodeId,
                range.file().toString(),
                range.log().topic(),
                Uuids.toKafka(range.topicId()),
                range.log().partition(),
                range.from(),
                range.to(),
                files.size(range)
                        + pinOf(range.file()).map(PinnedRange::sizeInBytes).orElse(0L));
    }

    private Optional<PinnedRange> pinOf(Path file) throws IOException {
        return PinnedRange.parse(files.head(file, PinnedRange.HEADER_BYTES_MAX));
    }

    @Override
    public CompletionStage<ByteBuffer> read(String path, long offset) {
        return call(() -> {
            SavedRange range = files.locate(path)
                    .filter(files::exists)
                    .orElseThrow(() -> new Refused(
                            Errors.RESOURCE_NOT_FOUND.code(), "node " + nodeId + " has no salvage file " + path));
            PinnedRange pinned = pinOf(range.file()).orElse(null);
            if (pinned != null && offset < pinned.toOffset()) {
                return store.bucket()
                        .read(pinned, offset)
                        .thenCompose(batches ->
                                batches.hasRemaining() ? completedFuture(batches) : read(path, pinned.toOffset()));
            }
            return completedFuture(
                    files.read(range, pinned == null ? 0 : pinned.header().remaining(), offset));
        });
    }

    SavedRange.Reason reasonOf(Located file) {
        return parse(file).reason();
    }

    boolean hasBatches(Located file) {
        return parse(file).hasBatches();
    }

    private static SavedRange parse(Located file) {
        return SavedRange.parse(Platform.current().path(file.path())).orElseThrow();
    }

    CompletionStage<Optional<PinnedRange>> pinOf(Located file) {
        return call(() -> completedFuture(pinOf(parse(file).file())));
    }

    /** The sizes of the journals that {@code kagami salvage produce} has written beside the file. */
    CompletionStage<Map<Path, Long>> journalsOf(Located file) {
        return call(() -> completedFuture(files.journals(parse(file))));
    }

    CompletableFuture<ByteBuffer> readJournal(Path journal, long position, int bytes) {
        return call(() -> completedFuture(files.readJournal(journal, position, bytes)));
    }

    /** Leaves the journals to {@link #forget}. */
    CompletionStage<Void> deleteOnly(Located file) {
        return call(() -> {
            files.deleteOnly(parse(file));
            return completedFuture(null);
        });
    }

    /** Deletes a file whose records, and whose pin, a kept range has taken over. */
    CompletionStage<Void> forget(Located file) {
        return delete(parse(file));
    }

    @Override
    public CompletionStage<Void> remove(String path) {
        return call(() -> {
            SavedRange range = files.locate(path)
                    .orElseThrow(() -> new Refused(
                            Errors.INVALID_REQUEST.code(), path + " is not a salvage file of node " + nodeId));
            Optional<PinnedRange> pinned = files.exists(range) ? pinOf(range.file()) : Optional.empty();
            return pinned.isPresent() ? removePinned(range, pinned.get().pin()) : delete(range);
        });
    }

    /**
     * The pin goes first, so that a failure leaves the file that leads to it. Two nodes that remove their files at the same time each find the
     * other's, so they look again afterwards.
     */
    private CompletionStage<Void> removePinned(SavedRange range, String pin) {
        return releaseIfUnused(range, pin)
                .thenCompose(released -> released
                        ? delete(range)
                        : delete(range)
                                .thenCompose(deleted -> releaseIfUnused(range, pin))
                                .thenAccept(late -> {}));
    }

    private CompletionStage<Boolean> releaseIfUnused(SavedRange range, String pin) {
        return cluster.isNamedElsewhere(pin, range.log(), range.file().toString())
                .thenCompose(named -> named
                                || store.all().stream()
                                        .anyMatch(kept -> kept.pinned()
                                                .filter(pinned -> pinned.pin().equals(pin))
                                                .isPresent())
                        ? completedFuture(false)
                        : store.bucket().release(pin).thenApply(released -> true));
    }

    private CompletionStage<Void> delete(SavedRange range) {
        return call(() -> {
            boolean existed = files.exists(range);
            files.delete(range);
            if (existed) {
                LOG.atInfo().addKeyValue("file", range.file()).log("Deleted a salvage file");
            }
            return completedFuture(null);
        });
    }

    @Override
    public CompletionStage<List<String>> filesNaming(String pin, String topic, int partition) {
        return call(() -> {
            if (!files.isComplete()) {
                throw new IOException("one of its log directories is offline");
            }
            List<String> paths = new ArrayList<>();
            LogName log = new LogName(topic, partition);
            for (Path file : files.mayNamePins(log)) {
                try {
                    if (pinOf(file).filter(range -> range.pin().equals(pin)).isPresent()) {
                        paths.add(file.toString());
                    }
                } catch (NoSuchFileException e) {
                    if (files.mayNamePins(log).contains(file)) {
                        throw e;
                    }
                    // It may have been renamed, and still name the pin.
                    return filesNaming(pin, topic, partition);
                }
            }
            return completedFuture(paths);
        });
    }

    private <T> CompletableFuture<T> call(DiskCall<T> work) {
        return Flow.attempt(() -> CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                if (thread.isShutdown()) {
                                    throw new IOException("it is shutting down");
                                }
                                return work.call();
                            } catch (IOException e) {
                                throw new Refused(
                                        Errors.KAFKA_STORAGE_ERROR.code(),
                                        "node " + nodeId + " cannot access its salvage files: " + FileReason.of(e));
                            }
                        },
                        thread))
                .thenCompose(result -> result);
    }

    @Override
    public void close() {
        thread.shutdown();
        Tasks.awaitTermination(thread, CLOSE_MS);
    }
}
