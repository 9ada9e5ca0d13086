package io.kagami.mirror.copy.lag;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.copy.LagClock;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the leaders for the {@link LagMemory}, and stores what has changed in it. An idle mirror of any size writes one record per {@link #IDLE_MS}, and
 * one whose source is down writes none. Used on the mirror's loop only.
 */
public final class LagCheckpoints {
    private static final Logger LOG = LoggerFactory.getLogger(LagCheckpoints.class);
    private static final long TICK_MS = 1_000;
    private static final long POLL_MS = 5_000;

    /** A large mirror is polled less often, which bounds the rates of statuses and of records. */
    private static final long POLL_MS_PER_PARTITION = 5;

    private static final long IDLE_MS = 30_000;
    private static final int SAMPLES_PER_WRITE = 2_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final LagMemory memory;
    private final Supplier<List<TopicDelta>> deltas;

    /** The samples that are known to be stored, in their shared form. */
    private final Map<MirrorPartition, LagSample> stored = new HashMap<>();

    /** By node, its wall clock less the {@link LagClock}. */
    private final Map<Integer, Long> wallOffsetsMs = new HashMap<>();

    private LagClock storedClock = LagClock.INITIAL;
    private LagClock clock = LagClock.INITIAL;
    private Map<String, Long> flushedSyncs = Map.of();
    private long polledAtMs;

    private boolean awaitsRate;

    /** Until then, the leaders of a new topic may not have measured it. */
    private long startingUntilMs;

    private boolean reachable = true;
    private boolean running;
    private boolean flushing;
    private boolean failing;

    /** Completes after the next checkpoint; null unless one was requested. */
    private CompletableFuture<Void> requested;

    public LagCheckpoints(
            MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, Syncs syncs, LagMemory memory) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.syncs = syncs;
        this.memory = memory;
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
    }

    public void begin(LagStore.Checkpoint loaded) {
        memory.load(loaded);
        followTopics();
        stored.putAll(loaded.samples());
        storedClock = loaded.clock();
        clock = storedClock;
        clock.wallMs().forEach((node, wallMs) -> wallOffsetsMs.put(node, wallMs - clock.nowMs()));
        polledAtMs = memory.nowMs();
        tick();
    }

    private void tick() {
        boolean lost = reachable && !source.isReachable();
        reachable = source.isReachable();
        if (!running) {
            // A write in progress would restore the samples of a replaced topic.
            followTopics();
        }
        if (lost) {
            request();
        } else if (!running
                && memory.nowMs() - polledAtMs >= Math.max(intervalMs(), POLL_MS_PER_PARTITION * stored.size())) {
            poll();
        }
        mirror.executor().after(TICK_MS, this::tick);
    }

    /** Polls on every tick until all rates are known. An automatic offset gap needs them, and a later flush would stall a catch-up for longer. */
    private long intervalMs() {
        return awaitsRate || memory.nowMs() < startingUntilMs ? 0 : POLL_MS;
    }

    /** Stores and flushes all that the leaders know now. The stage also completes after a failure, which the next poll retries. */
    public CompletionStage<Void> request() {
        if (requested == null) {
            requested = new CompletableFuture<>();
        }
        CompletableFuture<Void> result = requested;
        if (!running) {
            poll();
        }
        return result;
    }

    private void poll() {
        CompletableFuture<Void> waiting = requested;
        requested = null;
        running = true;
        observeOffsets();
        List<String> active = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
        mirror.whenDone(leaders.clocksAhead(), aheadMs -> aheadMs.forEach(this::onClock));
        CompletableFuture<Void> polled = leaders.statuses(active).thenCompose(statuses -> {
            memory.observe(statuses);
            memory.onOffsetsSynced(flushedSyncs);
            return store(waiting != null);
        });
        mirror.whenDone(polled, done -> {
            running = false;
            polledAtMs = memory.nowMs();
            if (waiting != null) {
                waiting.complete(null);
            }
            if (requested != null) {
                poll();
            }
        });
    }

    private void onClock(int node, long aheadMs) {
        wallOffsetsMs.put(node, mirror.executor().nowMs() + aheadMs - memory.nowMs());
    }

    /** A power failure must not leave older offsets than the stored time claims, so a sync counts once it is flushed. */
    private void observeOffsets() {
        Map<String, Long> synced = syncs.offsetsSyncedAtMs();
        if (flushing || synced.equals(flushedSyncs)) {
            return;
        }
        flushing = true;
        mirror.onLoop(
                mirror.groups().flush(),
                flushed -> {
                    flushing = false;
                    flushedSyncs = synced;
                },
                failure -> {
                    flushing = false;
                    onFailure(failure);
                });
    }

    /** A topic that was deleted and mirrored again has the same ID, but no stored sample. */
    private void followTopics() {
        for (TopicDelta delta : deltas.get()) {
            if (delta.before() == null) {
                startingUntilMs = memory.nowMs() + POLL_MS;
            }
            if (delta.before() != null
                    && (delta.after() == null
                            || delta.after().desiredIndex() != delta.before().desiredIndex())) {
                mirror.partitionsOf(delta.before()).forEach(stored::remove);
            }
        }
    }

    private CompletableFuture<Void> store(boolean forced) {
        followTopics();
        Map<MirrorPartition, LagSample> changed = memory.current();
        awaitsRate = changed.values().stream().anyMatch(this::awaitsRate);
        long previousMs = clock.idleAtMs();
        clock = clock.advance(changed.values());
        changed.replaceAll((id, sample) -> sample.share(clock));
        changed.entrySet().removeIf(each -> each.getValue().equals(stored.get(each.getKey())));
        boolean advanced =
                clock.idleAtMs() != storedClock.idleAtMs() || clock.offsetsAtMs() != storedClock.offsetsAtMs();
        boolean silent = clock.idleAtMs() == previousMs;
        boolean due = forced || silent || memory.nowMs() - storedClock.nowMs() >= IDLE_MS;
        if (!changed.isEmpty() || (advanced && due)) {
            return write(changed.entrySet().iterator());
        }
        return completedFuture(null);
    }

    private boolean awaitsRate(LagSample sample) {
        return sample.peakRate() < 0 && sample.measuredAtMs() >= 0 && memory.silentMs(sample) < POLL_MS;
    }

    /** Only the last write advances the shared times, because a sample that still refers to them may have fallen behind. */
    private CompletableFuture<Void> write(Iterator<Map.Entry<MirrorPartition, LagSample>> rest) {
        Map<MirrorPartition, LagSample> some = new HashMap<>();
        while (rest.hasNext() && some.size() < SAMPLES_PER_WRITE) {
            Map.Entry<MirrorPartition, LagSample> each = rest.next();
            some.put(each.getKey(), each.getValue());
            stored.remove(each.getKey());
        }
        onClock(mirror.leadership().self(), 0);
        long nowMs = memory.nowMs();
        Map<Integer, Long> wallMs = new HashMap<>();
        wallOffsetsMs.forEach((node, offsetMs) -> wallMs.put(node, nowMs + offsetMs));
        LagClock next = (rest.hasNext() ? storedClock : clock).at(nowMs, wallMs);
        return Stages.branch(
                mirror.flow().on(mirror.lags().putLag(mirror.name(), next, some)),
                written -> {
                    failing = false;
                    stored.putAll(some);
                    storedClock = next;
                    return rest.hasNext() ? write(rest) : completedFuture(null);
                },
                failure -> {
                    onFailure(failure);
                    return completedFuture(null);
                });
    }

    private void onFailure(Throwable failure) {
        if (!failing) {
            LOG.atInfo()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot store the mirror's lag for now; a new coordinator would report older figures");
        }
        failing = true;
    }
}
