package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Fillers.Proof;
import io.kagami.mirror.core.push.Fillers.Range;
import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.TargetReplicas;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * A leader's part of the sweeps of one partition, during one round: what it may write, and the proof that the target's cleaner has removed the
 * fillers and nothing that compaction keeps. Used on the mirror's loop only.
 */
final class PartitionSweep implements CleanedRange.Target {
    private static final long POLL_MS_MIN = 500;
    private static final long POLL_MS_MAX = 15_000;

    /** The wait between two probes is this fraction of the time since the first. */
    private static final int POLL_DIVISOR = 16;

    private final PushContext context;
    private final MirrorPartition id;
    private final ProgressStore store;
    private final Push push;
    private final TargetLog target;
    private final BooleanSupplier current;

    private final long beganAtMs;
    private final CleanedRange range;

    /** By broker, the offset up to which its replica has no filler. */
    private final Map<Integer, Long> cleaned = new HashMap<>();

    /** What the next checkpoint stores, or null. */
    private Fillers next;

    /** A partition without fillers is ready for a sweep when it has pushed and compared what was there at one moment. */
    private long goal = Long.MAX_VALUE;

    private int awaitedBroker;
    private long pollAtMs = Long.MIN_VALUE;
    private boolean scanning;

    /**
     * @param push as it is during the round, apart from its partitions
     * @param target at the beginning of the round
     * @param current whether the round still runs
     *
     */
    PartitionSweep(
            PushContext context,
            MirrorPartition id,
            ProgressStore store,
            Push push,
            TargetLog target,
            BooleanSupplier current) {
        this.current = current;
        this.context = context;
        this.id = id;
        this.store = store;
        this.push = push;
        this.target = target;

        this.beganAtMs = context.flow().loop().elapsedMs();
        this.awaitedBroker = target.leader();
        this.range = new CleanedRange(
                context,
                id,
                this,
                push.target().sealBytes(),
                context.configs(id.topic(), push).last().compactionLagMs());
    }

    private Fillers stored() {
        return store.stored().fillers();
    }

    /** What a checkpoint must store. */
    Fillers fillers() {
        return next == null ? stored() : next;
    }

    /** Whether the coordinator or the writer waits for a checkpoint. */
    boolean needsCheckpoint(long confirmed) {
        return !fillers().equals(stored())
                || (push.stage() == Push.Stage.SEALING && store.stored().confirmedOffset() < confirmed);
    }

    /** @param offset the first that the writer has not read */
    void begin(long offset) {
        range.beginAt(offset);
        next = stored().begun();
    }

    /** Whether the target's log must stay as it is, apart from the write that seals it. */
    boolean isFrozen() {
        return push.stage().isSweep();
    }

    /** A partition with fillers stops behind its last gap, and a sweep rolls the target's segment with the next offset. */
    long limit(LeaderLog log) {
        Proof proof = stored().proof();
        if (push.stage() == Push.Stage.SEALING && proof != null) {
            return Math.min(log.pushableOffset(), proof.sealedOffset());
        } else if (isFrozen() || !fillers().equals(stored())) {
            return 0;
        }
        return stored().pending()
                ? Math.min(log.pushableOffset() - 1, range.filling().limit())
                : log.pushableOffset();
    }

    /**
     * The result blocks on the disk.
     *
     * @param marked whether the target has markers, whose time would keep a cleaner with a compaction lag from the fillers behind them
     */
    Function<LeaderLog, Filling> filling(LeaderLog log, boolean marked) {
        int sealBytes = push.stage() == Push.Stage.PUSHING ? push.target().sealBytes() : 0;
        Filling markers = Filling.markersBelow(limit(log));
        if (sealBytes == 0) {
            return now -> markers;
        } else if (stored().pending()) {
            Filling fillers = range.filling().below(markers.limit());
            return now -> fillers;
        }
        FinalConfigs last = context.configs(id.topic(), push).last();
        long lagMs = last.compactionLagMs();
        long nowMs = context.flow().loop().nowMs();
        // A sweep needs an offset behind the gap, which a relay may have yet to fetch.
        long lastOffset = Math.max(markers.limit(), sourceEnd(log)) - 1;
        return !PushConfigs.toleratesSweep(last, push.isAllPushed()) || (lagMs > 0 && marked) || context.hasReaders(id)
                ? now -> markers
                : now -> new Filling(
                        markers.limit(),
                        sealBytes,
                        Math.min(lastOffset, CleanedRange.cleanableOffset(now, lagMs, nowMs)),
                        null);
    }

    /** Starts the next step of the search for the last gap, if one is due. */
    Optional<CompletableFuture<Void>> lookAhead(long confirmed) {
        if (push.stage() != Push.Stage.PUSHING || !stored().pending()) {
            return Optional.empty();
        }
        return context.mirror()
                .pushes()
                .log(id)
                .flatMap(log -> range.advance(log, confirmed, sourceEnd(log) < 0 ? -1 : horizon(log)))
                .map(step -> step.exceptionally(failure -> {
                    if (current.getAsBoolean()) {
                        throw new CompletionException(Causes.of(failure));
                    }
                    return null;
                }));
    }

    /** An earlier round may have padded the last filler, or have left none. */
    @Override
    public CompletableFuture<Boolean> isPadded() {
        Range unswept = new Range(Math.max(target.startOffset(), stored().sweptOffset()), target.endOffset());
        return digest(unswept).thenApply(digest -> digest.lastFiller() < 0 || digest.padded());
    }

    @Override
    public CompletableFuture<Boolean> hasKey(ByteBuffer key, long endOffset) {
        return context.scans().hasKey(sourceKey(), recordsBelow(endOffset), key, current);
    }

    @Override
    public long firstOffset() {
        return Math.max(target.startOffset(), store.stored().origin().fillOffset());
    }

    private Range recordsBelow(long end) {
        return new Range(Math.min(end, firstOffset()), end);
    }

    private SourceKey sourceKey() {
        return new SourceKey(id.topic(), push.target().topicId(), id.partition());
    }

    /** The end of the offsets that are known to come. */
    private long horizon(LeaderLog log) {
        return Math.max(log.highWatermark(), sourceEnd(log));
    }

    /** 0 unless the topic is relayed, and then -1 if it is unknown. */
    private long sourceEnd(LeaderLog log) {
        return context.mirror().isRelayed(id.topic()) ? log.source().endOffset() : 0;
    }

    /** Only for a topic with fillers. */
    boolean isReady(LeaderLog log, long confirmed, long compared) {
        if (sourceEnd(log) < 0 || log.pushableOffset() < confirmed) {
            return false;
        }
        goal = Math.min(goal, horizon(log));
        return !isFrozen()
                && (stored().pending()
                        ? range.isPushed(confirmed)
                                && compared >= confirmed
                                && (log.pushableOffset() > confirmed || horizon(log) <= confirmed)
                        : compared >= goal - 1);
    }

    /** Precedes the round's claim. If a sweep was interrupted, the cleaner may have run. */
    CompletableFuture<Void> checkInterrupted() {
        Proof proof = stored().proof();
        return proof == null || push.stage().isSweep()
                ? completedFuture(null)
                : check(proof).thenRun(() -> next = stored().with(null));
    }

    /** Starts the scan that is due, if there is one. The writer must be idle. It fails with a {@link Halt} if records are lost. */
    Optional<CompletableFuture<Void>> advance(long confirmed, long compared) {
        if (context.mirror().policy().copy().boundsLogs() && push.stage() == Push.Stage.PUSHING) {
            keepFetching(confirmed);
        }
        if (scanning || !fillers().equals(stored()) || context.flow().loop().elapsedMs() < pollAtMs) {
            return Optional.empty();
        }
        Proof proof = stored().proof();
        CompletableFuture<Fillers> step = switch (push.stage()) {
            case MEASURING -> proof == null && compared >= confirmed ? measure(confirmed) : null;
            // The cleaner also compacts a partition without fillers, for as long as the others need it.
            case SWEEPING -> proof == null || (!stored().pending() && hasPendingSibling()) ? null : awaitCleaner(proof);

            default -> null;
        };
        scanning = step != null;
        return Optional.ofNullable(step)
                .map(running -> running.<Void>handle((result, failure) -> {
                    scanning = false;
                    if (failure != null && current.getAsBoolean()) {
                        throw new CompletionException(Causes.of(failure));
                    }
                    next = result;
                    return null;
                }));
    }

    /** The offsets that are kept back pin their segments, which could fill a buffer before the topic is ready for a sweep. */
    private void keepFetching(long confirmed) {
        context.mirror()
                .pushes()
                .log(id)
                .filter(log ->
                        log.view().startOffset() >= confirmed && log.view().endOffset() <= confirmed + 1)
                .ifPresent(log -> context.mirror().buffer().need(id, log.view().endOffset() + 1));
    }

    private CompletableFuture<Fillers> measure(long end) {
        Range records = recordsBelow(end);
        return digest(records).thenApply(digest -> {
            boolean pending = stored().pending();
            // A cleaner works in the order of the offsets. If the leader's has run, it is unknown where the followers'
            // fillers end.
            Range probed = digest.lastFiller() >= 0
                    ? new Range(digest.lastFiller(), digest.lastFiller() + 1)
                    : new Range(pending ? Math.max(records.from(), stored().sweptOffset()) : end, end);
            long sealed = pending && context.log(id).pushableOffset() > end ? end + 1 : end;
            return stored().with(new Proof(records, digest.value(), probed, sealed));
        });
    }

    private CompletableFuture<Fillers> awaitCleaner(Proof proof) {
        long nowMs = context.flow().loop().elapsedMs();
        pollAtMs = nowMs + Math.max(POLL_MS_MIN, Math.min(POLL_MS_MAX, (nowMs - beganAtMs) / POLL_DIVISOR));

        return areClean(stored().pending() ? List.of(target.leader()) : List.of(), proof)
                .thenCompose(clean -> clean && stored().pending()
                        ? new TargetReplicas(context.client())
                                .partitions(id.topic())
                                .thenCompose(
                                        all -> areClean(all.get(id.partition()).replicaNodes(), proof))
                        : completedFuture(clean))
                .thenCompose(clean -> clean
                        ? check(proof).thenApply(digest -> digest.lastFiller() < 0 ? stored().swept() : stored())
                        : completedFuture(stored()));
    }

    private boolean hasPendingSibling() {
        return context.mirror().pushed(id.topic()).stream()
                .flatMap(topic -> topic.push().partitions().stream())
                .anyMatch(each -> each.fillers().pending());
    }

    private CompletableFuture<Boolean> areClean(List<Integer> brokers, Proof proof) {
        Range probed = proof.probed();
        for (int broker : brokers) {
            long from = cleaned.getOrDefault(broker, probed.from());
            if (from < probed.to()) {
                awaitedBroker = broker;
                return context.scans()
                        .probe(broker, id.at(), new Range(from, probed.to()))
                        .thenCompose(offset -> {
                            cleaned.put(broker, offset);
                            return offset < probed.to() ? completedFuture(false) : areClean(brokers, proof);
                        });
            }
        }
        awaitedBroker = -1;
        return completedFuture(true);
    }

    private CompletableFuture<TargetScans.Digest> check(Proof proof) {
        return digest(proof.records()).thenApply(digest -> {
            if (digest.value() != proof.digest()) {
                throw new Diverged(new Divergence.Differs(
                        proof.records().to(),
                        "while its cleaner ran, it has lost or changed the last record of a key below that offset"));
            }
            return digest;
        });
    }

    /** The tombstones from before the push, and those that an earlier sweep has seen, have begun to expire. */
    private CompletableFuture<TargetScans.Digest> digest(Range range) {
        long tombstoneOffset = Math.max(store.stored().origin().startOffset(), stored().sweptOffset());
        return context.scans().digest(sourceKey(), range, tombstoneOffset, current);
    }

    /** The broker whose cleaner the partition waits for, or null. */
    Integer awaitedBroker() {
        return push.stage() == Push.Stage.SWEEPING && stored().pending() && awaitedBroker >= 0 ? awaitedBroker : null;
    }
}
