package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.partition.DirectoryEvidence;
import io.kagami.log.LogDirectory;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileCheck;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread {@code directory-audit}, which runs the {@link DirectoryAudit} and waits for the disks and the quorum on its behalf. */
public final class DirectoryAuditLoop implements DirectoryEvidence, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryAuditLoop.class);
    private static final long POLL_MS = 2_000;
    private static final long RETRY_MS = 200;
    private static final long CLOSE_MS = 5_000;

    private final RaftCluster cluster;
    private final DirectoryAudit audit;
    private final BiConsumer<String, Throwable> fatal;
    private final ScheduledExecutorService thread = Platform.current().newLoop("directory-audit");
    /** The stamp that has not begun yet, which further requests share; null if there is none. */
    private CompletableFuture<Set<Path>> queuedStamp;

    public DirectoryAuditLoop(
            RaftCluster cluster,
            long brokerEpoch,
            LogDirectory logs,
            StampFile stamps,
            BiConsumer<String, Throwable> fatal) {
        this.cluster = cluster;
        this.fatal = fatal;
        this.audit = new DirectoryAudit(
                cluster.nodeId(), brokerEpoch, cluster.heapUnits(), logs, stamps, cluster::image, this::commit);
    }

    /**
     * Blocks until the metadata has all losses and the new stamps. No log may be created or used before.
     *
     * @param hadRecords the replicas in the watermark checkpoint
     */
    public void start(Set<PartitionId> hadRecords) {
        submit(() -> audit.run(audit.missingLogs(hadRecords), true)).join();
        thread.scheduleWithFixedDelay(
                () -> submit(() -> audit.stampDue() ? audit.run(Set.of(), true) : Set.of()),
                POLL_MS,
                POLL_MS,
                TimeUnit.MILLISECONDS);
    }

    @Override
    public CompletionStage<Set<Path>> audit(Set<PartitionId> missing) {
        return submit(() -> audit.run(missing, false));
    }

    @Override
    public synchronized CompletionStage<Void> restamp() {
        if (queuedStamp == null) {
            queuedStamp = submit(() -> {
                synchronized (this) {
                    queuedStamp = null;
                }
                return audit.run(Set.of(), true);
            });
        }
        return queuedStamp.thenAccept(directories -> {});
    }

    /** Blocks until the stamps have been verified. */
    public void scrub(FileCheck check) throws Pace.Stopped {
        try {
            submit(() -> {
                        audit.scrub(check);
                        return Set.of();
                    })
                    .get();
            return;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            LOG.debug("The audit has ended", e);
        }
        throw new Pace.Stopped();
    }

    private CompletableFuture<Set<Path>> submit(Supplier<Set<Path>> task) {
        CompletableFuture<Set<Path>> done = new CompletableFuture<>();
        Runnable guarded = () -> {
            try {
                done.complete(task.get());
            } catch (RuntimeException | Error e) {
                done.completeExceptionally(e);
                if (!thread.isShutdown()) {
                    fatal.accept("The audit of the log directories met a broken invariant", e);
                }
            }
        };
        try {
            thread.execute(guarded);
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(e);
        }
        return done;
    }

    /** Both kinds of record can be repeated. A node that has lost its registration is ended by the replication loop. */
    private void commit(ReplicationChange change) {
        try {
            for (boolean logged = false; ; logged = true) {
                try {
                    cluster.propose(change).toCompletableFuture().get();
                    return;
                } catch (ExecutionException e) {
                    if (!logged) {
                        LOG.warn(
                                "A {} record was not applied and will be retried: {}",
                                change.getClass().getSimpleName(),
                                Causes.of(e.getCause()).getMessage());
                    }
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("The broker is shutting down");
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        if (!Tasks.awaitTermination(thread, CLOSE_MS)) {
            LOG.warn("The audit of the log directories is still waiting for a disk");
        }
    }
}
