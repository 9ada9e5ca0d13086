package io.kagami.broker.mirror.kept;

import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogDirectories;
import io.kagami.log.SalvageFile;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.records.SalvageName;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The entry point of this package: one node's threads and services for kept ranges. Thread-safe; nothing blocks. */
public final class NodeKeptRanges implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeKeptRanges.class);

    private static final int THREADS = 4;

    /** How long a failover waits for the replicas of a range. */
    private static final long FAILOVER_WAIT_MS = 10_000;

    private final ShardContext node;
    private final ExecutorService writers = Platform.current().newPool("kept-write", THREADS);
    private final ExecutorService readers = Platform.current().newPool("kept-read", THREADS);
    private final KeptStore store;
    private final RangeWriter writer;
    private final KeptUpkeep upkeep;
    private final SalvageLoop salvage;
    private final ClusterSavedRanges port;
    private final NodeSavedRanges files;
    private final RetainLoop retained;
    private final AtomicBoolean tending = new AtomicBoolean();

    private volatile Optional<FileImport> imports = Optional.empty();
    private volatile boolean closed;

    public NodeKeptRanges(ShardContext node, LogDirectories logs, Optional<OffloadedRanges> offloaded) {
        this.node = node;
        this.store = new KeptStore(node.cluster(), node.calls(), offloaded);
        this.writer = new RangeWriter(node.cluster(), store, offloaded, node.clock(), writers);
        KeptLeader leader = new KeptLeader(node.cluster(), node.partitions(), store, readers);
        this.upkeep = new KeptUpkeep(leader);
        this.salvage = new SalvageLoop(node.partitions(), offloaded);
        this.port = new ClusterSavedRanges(node, store, writer);
        this.files = new NodeSavedRanges(node, logs.newSalvageInventory(), store, port);
        this.retained = new RetainLoop(node, logs.newRetainedSegments(), writer, this::importSoon);
        node.calls().serve(KeptCalls.class, key -> leader);
        node.calls().serve(SavedRangeCalls.class, key -> files);
        retained.start();
    }

    public void start(LossLedger ledger) {
        imports = Optional.of(
                new FileImport(node.cluster(), files, writer, ledger, new JournalImport(files, journals(), writers)));
        importSoon();
        node.cluster().listen((before, after) -> {
            if (after.topicIndex().hasKeptRanges() && tending.compareAndSet(false, true)) {
                Tasks.delayed(KeptUpkeep.ROUND_MS).execute(this::tend);
            }
        });
    }

    private void importSoon() {
        imports.ifPresent(FileImport::soon);
    }

    private void tend() {
        if (!closed) {
            Tasks.delayed(KeptUpkeep.ROUND_MS).execute(this::tend);
            upkeep.round();
        }
    }

    public KeptStore store() {
        return store;
    }

    public KeptReads reads() {
        return new KeptReads(store, readers);
    }

    public ProduceJournals journals() {
        return new ProduceJournals(writer);
    }

    public SavedRanges port() {
        return port;
    }

    private boolean hasRanges() {
        return node.cluster().image().brokers().supports(Feature.FORMAT_11);
    }

    /** See {@link io.kagami.mirror.ports.LocalPartitions#salvage}. During a rolling upgrade, without heap for a further log, and if a failover would have to wait, it writes a file to import later. */
    public CompletionStage<Optional<Salvaged>> keep(
            Partition log, MirrorPartition origin, Purpose purpose, long from, long to) {
        if (!hasRanges()) {
            return save(log, from, to);
        }
        CompletableFuture<Optional<Salvaged>> kept = Flow.attempt(
                        () -> writer.keep(log, new RangeWriter.Request(origin, purpose, from, to)))
                .exceptionallyCompose(failure ->
                        lacksHeap(failure) && purpose.cause() != Cause.PURGED && purpose.cause() != Cause.RECREATED
                                ? save(log, from, to)
                                : CompletableFuture.failedFuture(failure));
        boolean failingOver = purpose.cause() == Cause.DISCARDED
                && node.cluster()
                        .image()
                        .topic(origin.topicId())
                        .filter(topic -> topic.stopping())
                        .isPresent();
        return !failingOver
                ? kept
                : Tasks.orTimeout(kept.copy(), FAILOVER_WAIT_MS).exceptionallyCompose(failure -> {
                    LOG.atWarn()
                            .addKeyValue("partition", origin)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log(
                                    "The records beyond the cut cannot be replicated now, so they are saved on this node first");
                    return save(log, from, to);
                });
    }

    /** A range's log is a further replica on each of its nodes. */
    private static boolean lacksHeap(Throwable failure) {
        return Refused.codeOf(Causes.of(failure)) == Errors.POLICY_VIOLATION.code();
    }

    private CompletionStage<Optional<Salvaged>> save(Partition log, long from, long to) {
        return salvage.copy(log, from, to).thenApply(file -> file.map(this::imported));
    }

    /** See {@link io.kagami.mirror.ports.LocalPartitions#keepTail}. */
    public CompletionStage<Salvaged> keepTail(
            Partition log, MirrorPartition origin, boolean duplicate, long from, long to, ByteBuffer batches) {
        return !hasRanges()
                ? salvage.keep(log, from, to, duplicate ? SalvageName.BACKUP_SUFFIX : "", batches)
                        .thenApply(this::imported)
                : writer.keep(
                                new RangeWriter.Request(
                                        origin, duplicate ? Purpose.DUPLICATE : Purpose.of(Cause.TAIL), from, to),
                                Batches.of(batches),
                                Optional.empty())
                        .thenApply(Optional::orElseThrow);
    }

    /** See {@link io.kagami.mirror.ports.LocalPartitions#quarantine}. */
    public CompletionStage<Salvaged> quarantine(Partition log, long from, long to, ByteBuffer bytes) {
        return salvage.keep(log, from, to, "", bytes).thenApply(this::located);
    }

    private Salvaged imported(SalvageFile file) {
        importSoon();
        return located(file);
    }

    private Salvaged located(SalvageFile file) {
        return new Salvaged(node.cluster().nodeId(), file.path().toString(), file.sha256(), file.bytes());
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        closed = true;
        imports.ifPresent(FileImport::close);
        writers.shutdown();
        readers.shutdown();
        salvage.close();
        retained.close();
        files.close();
    }
}
