package io.kagami.broker.bucket.download;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.partition.LogRefill;
import io.kagami.log.LogView;
import io.kagami.mirror.Texts;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the heads of lost logs for their {@link LogRefill}s. The logs take turns object by object, so a large one delays no other. The internal
 * topics have their own threads, because a single node's start waits for them. Thread-safe.
 */
public final class LogRefills implements Consumer<LogRefill>, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogRefills.class);
    private static final int THREADS = 4;
    private static final long RETRY_MS = 1_000;
    /** A log that has records of its own waits this long for a failing bucket. An empty one waits without a limit. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final BucketReader reader;
    private final Points points;
    private final ExecutorService internal = Platform.current().newPool("refill-internal", THREADS);
    private final ExecutorService others = Platform.current().newPool("refill", THREADS);

    public LogRefills(ObjectStore store) {
        this.reader = new BucketReader(store);
        this.points = new Points(store);
    }

    @Override
    public void accept(LogRefill log) {
        new Task(log).queue();
    }

    private final class Task {
        private final LogRefill log;
        private final BucketHead head;
        private final Deque<ChunkRef> objects = new ArrayDeque<>();
        /** Why the head is unreadable after the {@link #objects}, or null. */
        private BucketException loss;

        private boolean planned;
        private boolean warned;
        private long progressNanos = Platform.nanoTime();

        Task(LogRefill log) {
            this.log = log;
            this.head = log.head();
        }

        void queue() {
            try {
                (log.isInternal() ? internal : others).execute(this::run);
            } catch (RejectedExecutionException e) {
                LOG.debug("The refill of {} continues at the next start", log);
            }
        }

        private void run() {
            if (!log.isCurrent()) {
                return;
            }
            try {
                if (!log.hasHead()) {
                    giveUp("the backup has ended or begun anew");
                } else if (stepUnlessLost()) {
                    progressNanos = Platform.nanoTime();
                    queue();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (IOException | ExecutionException | RuntimeException e) {
                retry(Texts.reason(e));
            }
        }

        private boolean stepUnlessLost() throws IOException, InterruptedException, ExecutionException {
            try {
                return planned ? copyNext() : plan();
            } catch (BucketException e) {
                points.confirmLoss(log.prefix(), e);
                giveUp(e.getMessage());
                return false;
            }
        }

        /** Returns whether the head continues the log. */
        private boolean plan() throws IOException {
            if (!continuesLog()) {
                replaceLog();
                return false;
            }
            objects.clear();
            BucketReader.Layout layout = reader.layout(
                    log.id(), head, Math.max(head.startOffset(), log.view().endOffset()), head.endOffset());
            BucketReader.Loss first = layout.losses().stream().findFirst().orElse(null);
            loss = first == null ? null : first.cause();
            layout.runs().stream()
                    .filter(run -> first == null || run.startOffset() < first.startOffset())
                    .forEach(objects::add);
            planned = true;
            return true;
        }

        /** If the head lacks tombstones that the log has not reached, the rest of it would revive deleted keys. */
        private boolean continuesLog() throws BucketException {
            LogView view = log.view();
            return view.localStartOffset() == view.endOffset()
                    || view.endOffset() >= head.endOffset()
                    || view.endOffset() <= head.startOffset()
                    || (head.facts().removedEnd() <= view.endOffset()
                            && log.lastBatch().offset() >= 0
                            && log.lastBatch().equals(reader.lastBatchBelow(log.id(), head, view.endOffset())));
        }

        private void replaceLog() throws IOException {
            LogView view = log.view();
            if (view.lastEpoch() > head.facts().last().leaderEpoch()) {
                giveUp("its log has newer records than the bucket's copy");
                return;
            }
            // The log may be the only intact copy of its offsets.
            reader.read(
                    log.id(),
                    head,
                    Math.max(head.startOffset(), head.offloadedEnd()),
                    view.endOffset(),
                    (piece, batches) -> progressNanos = Platform.nanoTime());
            log.replaceLog();
        }

        /** Returns whether a further step follows. */
        private boolean copyNext() throws IOException, InterruptedException, ExecutionException {
            if (objects.isEmpty()) {
                if (loss != null) {
                    planned = false;
                    throw loss;
                }
                log.finish();
                return false;
            }
            for (BucketReader.Piece piece : reader.pieces(log.id(), objects.peek())) {
                // A repeated step skips what it has appended.
                if (piece.endOffset() > log.view().endOffset()) {
                    ByteBuffer batches = reader.read(piece);
                    if (batches.hasRemaining()) {
                        log.append(batches).get();
                    }
                }
            }
            log.explain("the download has reached offset " + objects.remove().endOffset() + " of " + head.endOffset());
            return true;
        }

        private void retry(String reason) {
            if (!log.wasEmpty() && Platform.nanoTime() - progressNanos > PATIENCE_NANOS) {
                giveUp(reason);
                return;
            }
            if (!warned && !others.isShutdown()) {
                LOG.warn("{} has no leader until its lost records are read from the bucket: {}", log, reason);
                warned = true;
            }
            log.explain(reason);
            Platform.current().schedule(this::queue, RETRY_MS);
        }

        private void giveUp(String reason) {
            LOG.error(
                    "{} continues at offset {}, although the earlier points have it up to {}: {}",
                    log,
                    log.view().endOffset(),
                    head.endOffset(),
                    reason);
            log.finish();
        }
    }

    /** The threads touch no segment, so they may be interrupted. */
    @Override
    public void close() {
        others.shutdownNow();
        internal.shutdownNow();
    }
}
