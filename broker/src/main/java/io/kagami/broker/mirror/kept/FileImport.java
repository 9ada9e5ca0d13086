package io.kagami.broker.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.SavedRange;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.Failpoint;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.copy.FileRules;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.LossLedger.FileEntry;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns this node's salvage files into kept ranges: those of earlier releases, and those that were written while no range could be. A file is deleted
 * only when its range is replicated, and a repeated import finds that range. Files with damaged bytes stay. Thread-safe.
 */
final class FileImport {
    private static final Logger LOG = LoggerFactory.getLogger(FileImport.class);

    private static final long PASS_MS = 5_000;

    /** A file is written before its ledger entry, which tells its cause. */
    private static final int PASSES_WITHOUT_ENTRY = 24;

    private static final int PASSES_AFTER_FAILURE = 12;

    /** All replicas have the files of a handover, and would each begin a range at the same time. */
    private static final int PASSES_PER_NODE = 4;

    private final Cluster cluster;
    private final NodeSavedRanges files;
    private final RangeWriter writer;
    private final LossLedger ledger;
    private final JournalImport journals;

    /** By path, the pass that first found it. */
    private final Map<String, Long> found = new ConcurrentHashMap<>();

    /** By path, the first pass that may try it again. */
    private final Map<String, Long> postponed = new ConcurrentHashMap<>();

    private volatile long pass;
    private boolean scheduled;
    private boolean requested;
    private boolean closed;

    FileImport(Cluster cluster, NodeSavedRanges files, RangeWriter writer, LossLedger ledger, JournalImport journals) {
        this.journals = journals;
        this.cluster = cluster;
        this.files = files;
        this.writer = writer;
        this.ledger = ledger;
    }

    /** The passes repeat until no file is left that could be imported. */
    synchronized void soon() {
        requested = true;
        if (!scheduled && !closed) {
            scheduled = true;
            Tasks.delayed(PASS_MS).execute(this::run);
        }
    }

    synchronized void close() {
        closed = true;
    }

    private void run() {
        synchronized (this) {
            requested = false;
            if (closed) {
                return;
            }
        }
        long next = pass + 1;
        pass = next;
        Flow.attempt(this::importDue).whenComplete((more, failure) -> {
            if (failure != null) {
                LOG.atInfo()
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("Cannot look for salvage files to import; retrying");
            }
            onPassEnded(failure != null || more);
        });
    }

    private synchronized void onPassEnded(boolean more) {
        scheduled = false;
        if (more || requested) {
            soon();
        }
    }

    /** Completes with whether a later pass may have work. */
    private CompletionStage<Boolean> importDue() {
        if (!cluster.image().brokers().supports(Feature.FORMAT_11)) {
            return completedFuture(true);
        }
        return files.list().thenCompose(inventory -> {
            List<Located> open = inventory.ranges().stream()
                    .filter(file -> postponed.getOrDefault(file.path(), 0L) < Long.MAX_VALUE)
                    .sorted(Comparator.comparingLong(Located::fromOffset).thenComparing(Located::path))
                    .toList();
            open.forEach(file -> found.putIfAbsent(file.path(), pass));
            List<Located> due = open.stream()
                    .filter(file -> postponed.getOrDefault(file.path(), 0L) <= pass && !isInUndo(file))
                    .toList();
            boolean more = !open.isEmpty() || !inventory.silentNodes().isEmpty();
            return (due.isEmpty() ? completedFuture(null) : importAll(due)).thenApply(done -> more);
        });
    }

    /** The undo's plan may name the file. */
    private boolean isInUndo(Located file) {
        return cluster.image()
                .topic(file.topicId())
                .filter(topic -> topic.stopping() && topic.role().lastStop().isUndo())
                .isPresent();
    }

    private CompletionStage<Void> importAll(List<Located> due) {
        return ledger.entriesWithFiles().thenCompose(all -> {
            Map<String, List<LedgerEntry>> byPath = all.stream()
                    .map(FileEntry::entry)
                    .filter(entry -> entry.salvaged().broker() == cluster.nodeId())
                    .collect(Collectors.groupingBy(
                            entry -> inSalvageDirectory(entry.salvaged().path())));
            CompletableFuture<Void> done = completedFuture(null);
            for (Located file : due) {
                done = done.thenCompose(previous -> Flow.attempt(() ->
                                importIfReady(file, byPath.getOrDefault(inSalvageDirectory(file.path()), List.of())))
                        .exceptionally(failure -> onFailure(file, failure)));
            }
            return done;
        });
    }

    /** The log directory may have moved since an entry has named the file. */
    private static String inSalvageDirectory(String path) {
        return path.substring(path.lastIndexOf('/', path.lastIndexOf('/') - 1) + 1);
    }

    private Void onFailure(Located file, Throwable failure) {
        if (postponed.put(file.path(), pass + PASSES_AFTER_FAILURE) == null) {
            LOG.atWarn()
                    .addKeyValue("file", file.path())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("A salvage file cannot become a replicated range now, and stays on this node; retrying");
        }
        return null;
    }

    private CompletionStage<Void> importIfReady(Located file, List<LedgerEntry> entries) {
        SavedRange.Reason reason = files.reasonOf(file);
        Cause cause = reason == SavedRange.Reason.HANDOVER
                ? Cause.HANDOVER
                : FileRules.causeOf(entries.stream().map(LedgerEntry::kind).toList());
        if (cause == Cause.DAMAGE || reason == SavedRange.Reason.RECOVERY || !files.hasBatches(file)) {
            return stay(file);
        }
        long passes = cause == Cause.HANDOVER
                ? (long) PASSES_PER_NODE
                        * cluster.image().brokers().active().stream()
                                .filter(node -> node.id() < cluster.nodeId())
                                .count()
                : cause == Cause.UNRECORDED ? PASSES_WITHOUT_ENTRY : 0;
        if (pass - found.get(file.path()) < passes) {
            return completedFuture(null);
        }
        String mirror = entries.stream()
                .map(LedgerEntry::mirror)
                .findFirst()
                .or(() -> cluster.image().topic(file.topicId()).map(TopicImage::mirror))
                .orElse("");
        RangeWriter.Request request = new RangeWriter.Request(
                new MirrorPartition(mirror, file.topic(), file.topicId(), file.partition()),
                reason == SavedRange.Reason.DUPLICATE ? Purpose.DUPLICATE : Purpose.of(cause),
                file.fromOffset(),
                file.toOffset());
        // The journals go first, because the range can be produced as soon as it exists.
        return journals.copy(file, request.origin())
                .thenCompose(copied -> files.pinOf(file))
                .thenCompose(pinned -> importFile(file, request, pinned));
    }

    private CompletionStage<Void> importFile(Located file, RangeWriter.Request request, Optional<PinnedRange> pinned) {
        Batches batches = Batches.of(
                offset -> files.read(file.path(), offset).toCompletableFuture().join());
        return (pinned.isPresent()
                        ? completedFuture(true)
                        : files.read(file.path(), 0).thenApply(first -> isInRange(first, file)))
                .thenCompose(fits -> !fits
                        ? stay(file)
                        : writer.keep(request, batches, pinned)
                                .thenCompose(kept -> kept.isEmpty()
                                        ? stay(file)
                                        : finish(
                                                file,
                                                request.origin(),
                                                kept.get().path())));
    }

    /** A quarantined batch can have a wrong base offset. */
    private static boolean isInRange(ByteBuffer first, Located file) {
        return first.hasRemaining()
                && BatchHeader.lastOffset(first, 0) >= file.fromOffset()
                && (BatchHeader.magic(first, 0) < 2 || BatchHeader.baseOffset(first, 0) < file.toOffset());
    }

    private CompletionStage<Void> stay(Located file) {
        postponed.put(file.path(), Long.MAX_VALUE);
        return completedFuture(null);
    }

    private CompletionStage<Void> finish(Located file, MirrorPartition origin, String id) {
        Failpoint.reached("kept:imported");
        // A running command stops when its file is gone, so the second copy has its last write.
        return files.deleteOnly(file)
                .thenCompose(deleted -> journals.copy(file, origin))
                .thenCompose(copied -> files.forget(file))
                .thenRun(() -> {
                    found.remove(file.path());
                    LOG.atInfo()
                            .addKeyValue("file", file.path())
                            .addKeyValue("range", id)
                            .log("A salvage file has become a replicated range");
                });
    }
}
