package io.kagami.broker.bucket.upload;

import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.upload.core.ReplacementPlan;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.OffsetRanges;
import io.kagami.broker.storage.repair.OffloadRepair;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.DamagedRange;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Platform;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link ReplacementPlan}s, and leaves most lanes to new records. Used on the uploader's loop, except as an {@link OffloadRepair}. */
final class Replacements implements OffloadRepair {
    private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);
    private static final int LANES_MAX = 2;

    /** A log rests this many times as long as its failed attempts have taken. */
    private static final int REST_FACTOR = 10;

    private static final class Work {
        private boolean running;
        private boolean firstInPass = true;
        private long retryNanos = Platform.nanoTime();
        private String obstacle = "";
    }

    private final Lanes lanes;
    private final ObjectStore store;
    private final ReadBack readBack;
    private final LongConsumer onUploaded;

    /** In turn. */
    private final Map<LedLog, Work> logs = new LinkedHashMap<>();

    private BucketState bucket = BucketState.NONE;
    private int running;
    private volatile Optional<ChunkReplacement.Context> context = Optional.empty();
    private volatile List<Repairs.Damage> damage = List.of();

    Replacements(Lanes lanes, ObjectStore store, ReadBack readBack, LongConsumer onUploaded) {
        this.readBack = readBack;
        this.onUploaded = onUploaded;
        this.lanes = lanes;
        this.store = store;
    }

    @Override
    public void start(Copies copies, Ledger ledger) {
        context = Optional.of(new ChunkReplacement.Context(store, readBack, copies, ledger));
    }

    @Override
    public List<Repairs.Damage> damage() {
        return damage;
    }

    /** Called when the logs have their plans for a round. */
    void onRound(BucketState state, Collection<LedLog> led) {
        bucket = state;
        logs.entrySet()
                .removeIf(each -> !each.getKey().isCurrent()
                        || retryOrEnd(each.getKey().copy.replacements(), each.getValue()));
        led.stream()
                .filter(log ->
                        log.copy != null && log.copy.replacements().next().isPresent())
                .forEach(log -> logs.putIfAbsent(log, new Work()));
        List<Repairs.Damage> found = new ArrayList<>();
        logs.forEach((log, work) -> log.copy
                .replacements()
                .unreadable()
                .ranges()
                .forEach(range -> found.add(ChunkReplacement.describe(
                        log.source,
                        new DamagedRange(range.from(), range.to(), range.from(), DamagedRange.State.PENDING),
                        work.obstacle))));
        damage = List.copyOf(found);
        dispatch();
    }

    /** Returns whether nothing is left to do. */
    private static boolean retryOrEnd(ReplacementPlan plan, Work work) {
        boolean retries = Platform.nanoTime() >= work.retryNanos && plan.retry();
        work.firstInPass |= retries;
        return retries
                && !work.running
                && plan.next().isEmpty()
                && !plan.unreadable().any();
    }

    private static Optional<ReplacementPlan.Order> next(LedLog log) {
        return log.isCurrent() ? log.copy.replacements().next() : Optional.empty();
    }

    private void dispatch() {
        List<LedLog> due = logs.keySet().stream()
                .filter(log -> context.isPresent()
                        && !logs.get(log).running
                        && next(log).isPresent())
                .limit(LANES_MAX - running)
                .toList();
        for (LedLog log : due) {
            Work work = logs.remove(log);
            logs.put(log, work);
            work.running = true;
            running++;
            lanes.submit(this, false, lane -> next(log)
                            .map(order -> run(log, work, order, lane))
                            .orElseGet(() -> CompletableFuture.completedFuture(null)))
                    .whenComplete((nothing, failure) -> {
                        if (failure != null) {
                            LOG.error("The replacement of a chunk failed", failure);
                        }
                        work.running = false;
                        running--;
                        dispatch();
                    });
        }
    }

    private CompletableFuture<Void> run(LedLog log, Work work, ReplacementPlan.Order order, Lanes.Lane lane) {
        long startNanos = Platform.nanoTime();
        ReplacementPlan plan = log.copy.replacements();
        ObjectKey key = ObjectBuilder.newKey(bucket.prefix(), bucket.round());
        plan.onBegun(key.round());
        return lane.call(() -> new ChunkReplacement(context.orElseThrow(), log.source, order, key, lane.arena()).run())
                .exceptionally(failure -> new ChunkReplacement.Waiting(order.to(), Causes.rootMessage(failure)))
                .thenAccept(result -> {
                    plan.onEnded();
                    if (result instanceof ChunkReplacement.Stored stored) {
                        onUploaded.accept(stored.chunk().object().batchBytes());
                        plan.onStored(stored.chunk(), stored.placeholders());
                    } else if (result instanceof ChunkReplacement.Waiting waiting) {
                        plan.postpone(OffsetRanges.of(order.from(), waiting.endOffset()));
                        onObstacle(log, work, waiting.reason(), startNanos);
                    } else if (result instanceof ChunkReplacement.Lost lost && !plan.onLost(lost.range())) {
                        plan.postpone(OffsetRanges.of(order.from(), order.to()));
                    }
                });
    }

    /** The first obstacle of a pass is reported, because consumers and later ranges wait for that range. */
    private static void onObstacle(LedLog log, Work work, String reason, long startNanos) {
        long nowNanos = Platform.nanoTime();
        work.retryNanos = Math.max(work.retryNanos, nowNanos) + REST_FACTOR * (nowNanos - startNanos);
        if (work.firstInPass && !reason.equals(work.obstacle)) {
            work.obstacle = reason;
            LOG.warn(
                    "The replacement of a chunk of {}-{} waits: {}",
                    log.source.topic(),
                    log.source.id().partition(),
                    Printable.text(reason));
        }
        work.firstInPass = false;
    }
}
