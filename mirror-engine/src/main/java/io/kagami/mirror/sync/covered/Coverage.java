package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.core.Progress;
import io.kagami.mirror.sync.core.Shortfall;
import io.kagami.mirror.sync.core.SourceSurvey;
import io.kagami.mirror.sync.core.SyncRounds;
import io.kagami.mirror.sync.core.TopicProgress;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * Reads the source's topics and end offsets after each sync of group offsets, and watches the partitions pass them. No sync waits for it, and it does nothing until all
 * nodes have format 8. Used on the mirror's loop only.
 */
public final class Coverage implements GroupSync.Listener {
    private static final long POLL_MS = 2_000;
    /** A round visits every partition, so a large mirror combines the frequent syncs that commits trigger. */
    private static final long PAUSE_MS_PER_PARTITION = 10;

    private static final long PAUSE_MS_PER_LISTED_TOPIC = 1;
    private static final long PAUSE_MIN_MS = 1_000;
    private static final long PAUSE_MAX_MS = 10_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final CoveredStore store;
    private final LongSupplier clock;

    /** The offsets of the running sync. */
    private final OffsetMap<SyncedOffsets.Key, Uuid, GroupPosition> reading = newOffsets();
    /** When topics were forgotten since the last sync has ended, on the monotonic clock. */
    private final Map<Uuid, Long> forgottenAtMs = new HashMap<>();
    /** What the syncs since the last round have found; null if none has ended. */
    private Batch waiting;

    private Runnable discover = () -> {};
    private boolean busy;
    /** The offsets for whose round the running survey is. */
    private OffsetMap<SyncedOffsets.Key, Uuid, GroupPosition> surveyed = newOffsets();

    private long observedAtMs;

    private static final class Batch {
        private final OffsetMap<SyncedOffsets.Key, Uuid, GroupPosition> offsets = newOffsets();
        private final Map<Uuid, Long> syncedAtMs = new HashMap<>();
        private boolean anyComplete;
        private boolean anyPartial;
    }

    /** @param clock the mirror's, which continues from one coordinator to the next */
    public Coverage(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            SyncedGroups synced,
            CoveredStore store,
            LongSupplier clock) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.synced = synced;
        this.store = store;
        this.clock = clock;
        this.observedAtMs = mirror.executor().elapsedMs();
    }

    @Override
    public void onRead(SyncedOffsets.Key key, GroupPosition value, long startedAtMs) {
        if (startedAtMs >= forgottenAtMs.getOrDefault(key.topicId(), Long.MIN_VALUE)
                && (isNew(key, value) || isUnderWay(key))) {
            reading.put(key, value);
        }
    }

    private static OffsetMap<SyncedOffsets.Key, Uuid, GroupPosition> newOffsets() {
        return SyncedOffsets.Key.newMap(GroupPosition.PACKED);
    }

    /** Whether an earlier value of the offset has yet to reach the store. */
    private boolean isUnderWay(SyncedOffsets.Key key) {
        return surveyed.containsKey(key) || (waiting != null && waiting.offsets.containsKey(key));
    }

    private boolean isNew(SyncedOffsets.Key key, GroupPosition value) {
        return store.history(key).filter(history -> history.endsWith(value)).isEmpty();
    }

    /**
     * @param syncedAtMs by topic, on the monotonic clock
     * @param complete whether the sync was one of all groups
     */
    @Override
    public void onSynced(Map<String, Long> syncedAtMs, boolean complete) {
        waiting = waiting == null ? new Batch() : waiting;
        waiting.offsets.putAll(reading);
        waiting.anyComplete |= complete;
        waiting.anyPartial |= !complete;
        // Only rounds keep these times, and there are none until a group has an offset.
        if (busy || !waiting.offsets.isEmpty() || !store.rounds().isEmpty()) {
            long originMs = clock.getAsLong() - mirror.executor().elapsedMs();
            syncedAtMs.forEach((name, atMs) -> mirror.cluster()
                    .topic(name)
                    .ifPresent(topic -> waiting.syncedAtMs.put(topic.topicId(), originMs + atMs)));
        }
        reading.clear();
        forgottenAtMs.clear();
        next();
    }

    private void next() {
        if (busy || waiting == null) {
            return;
        }
        Batch batch = waiting;
        waiting = null;
        batch.offsets
                .entrySet()
                .removeIf(each -> synced.get(each.getKey()) == null || !isNew(each.getKey(), each.getValue()));
        if (batch.anyComplete) {
            dropObsolete();
        }
        if (batch.offsets.isEmpty() && !store.rounds().isEmpty()) {
            store.rounds().confirm(batch.syncedAtMs);
        }
        if (!batch.offsets.isEmpty() || (batch.anyComplete && !store.rounds().isEmpty() && source.isReachable())) {
            busy = true;
            surveyed = batch.offsets;
            readEnds(batch);
        } else if (batch.anyComplete && store.rounds().isEmpty()) {
            store.flush();
        }
    }

    /** Whether a sync has found offsets that are in no round yet. A failover goes back behind them. */
    boolean hasOffsetsWithoutRound() {
        return !surveyed.isEmpty()
                || (waiting != null
                        && waiting.offsets.entrySet().stream().anyMatch(each -> isNew(each.getKey(), each.getValue())));
    }

    /** Drops the topic's offsets, including those that are still on their way into a round. */
    void forget(Uuid topicId) {

        forgottenAtMs.put(topicId, mirror.executor().elapsedMs());
        reading.removeTopic(topicId);
        surveyed.removeTopic(topicId);
        if (waiting != null) {
            waiting.offsets.removeTopic(topicId);
        }
        store.retainOffsets(topicId, key -> false);
    }

    private void dropObsolete() {
        Map<Uuid, LocalTopic> topics = new HashMap<>();
        mirror.cluster().topicsOf(mirror.name()).forEach(topic -> topics.put(topic.topicId(), topic));
        store.topicIds()
                .forEach(id -> store.retainOffsets(id, key -> topics.containsKey(id) && synced.get(key) != null));
        store.retainPaddings(topics.keySet());
        store.retainChoices((id, choice) -> topics.containsKey(id)
                && (CoveredOffsets.isUnplanned(topics.get(id))
                        || topics.get(id).desiredIndex() == choice.desiredIndex()));
    }

    void discoverWith(Runnable discovery) {
        discover = discovery;
    }

    private void readEnds(Batch batch) {
        long readAtMs = clock.getAsLong();
        new SourceSurveys(mirror, source)
                .read(topics(), readAtMs)
                .thenAccept(survey ->
                        statuses().thenAccept(statuses -> onSurvey(batch, readAtMs, survey, progress(statuses))));
    }

    private void onSurvey(Batch batch, long readAtMs, SourceSurvey survey, List<TopicProgress> progress) {
        surveyed = newOffsets();
        store.rounds().lost(survey, progress).forEach((topicId, passed) -> {
            // A stopped topic has its choice already.
            if (mirror.cluster()
                    .topicWithId(topicId)
                    .filter(topic -> topic.role().isMirrored())
                    .isPresent()) {
                batch.offsets.removeTopic(topicId);
                batch.syncedAtMs.remove(topicId);
                store.dropOffsetsAfter(topicId, passed);
            }
        });
        if (!batch.offsets.isEmpty()) {
            store.addRound(batch.offsets, readAtMs, batch.syncedAtMs);
        }
        if (store.rounds().onSurvey(survey, progress)) {
            discover.run();
        }
        long pauseMs = Math.max(
                batch.anyPartial ? PAUSE_MS_PER_PARTITION * survey.ends().size() : 0,
                survey.listed() ? PAUSE_MS_PER_LISTED_TOPIC * survey.counts().size() : 0);
        Runnable resume = () -> {
            busy = false;
            next();
        };
        observe(progress)
                .thenRun(
                        pauseMs < PAUSE_MIN_MS
                                ? resume
                                : () -> mirror.executor().after(Math.min(pauseMs, PAUSE_MAX_MS), resume));
    }

    private CompletableFuture<Void> observe(List<TopicProgress> progress) {
        observedAtMs = mirror.executor().elapsedMs();
        if (!store.rounds().isEmpty()) {
            store.rounds().observe(progress);
        }
        return store.flush();
    }

    /** Must be called once, after the store is loaded. */
    public void poll() {
        SyncRounds rounds = store.rounds();
        long everyMs = Math.max(POLL_MS, 2 * leaders.allowanceMs());
        long dueInMs = observedAtMs + everyMs - mirror.executor().elapsedMs();
        if (dueInMs > 0 || rounds.isEmpty() || rounds.newest().covered()) {
            mirror.executor().after(dueInMs > 0 ? Math.min(dueInMs, everyMs) : everyMs, this::poll);
        } else {
            statuses().thenCompose(statuses -> observe(progress(statuses))).thenRun(this::poll);
        }
    }

    /** The topics to which the groups may have written, unless a drain has copied all of that. */
    List<LocalTopic> topics() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored()
                        || (CoveredOffsets.isUnplanned(topic)
                                && (topic.role().isStopping()
                                        || store.choice(topic.topicId()).isPresent())))
                .toList();
    }

    CompletableFuture<StatusSnapshot> statuses() {
        return leaders.statuses(mirrored());
    }

    /** Reads them only if the known ones lack a topic. */
    CompletableFuture<StatusSnapshot> statuses(StatusSnapshot known) {
        return known.byTopic().keySet().containsAll(mirrored()) ? CompletableFuture.completedFuture(known) : statuses();
    }

    private List<String> mirrored() {
        return mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
    }

    /** A stop aborts the open transactions, so the status of a stopped topic says nothing about what was mirrored. */
    List<TopicProgress> progress(StatusSnapshot statuses) {
        return topics().stream().map(topic -> progress(topic, statuses)).toList();
    }

    TopicProgress progress(LocalTopic topic, StatusSnapshot statuses) {
        List<Progress> partitions = new ArrayList<>(Collections.nCopies(topic.partitions(), Progress.UNKNOWN));
        if (topic.role().isMirrored()) {
            statuses.of(topic.name()).stream()
                    .filter(part -> part.id().topicId().equals(topic.topicId()))
                    .forEach(part -> partitions.set(part.id().partition(), progress(topic, part)));
        } else {
            store.choice(topic.topicId())
                    .ifPresent(choice -> IntStream.range(0, topic.partitions())
                            .forEach(i ->
                                    partitions.set(i, Progress.halted(choice.stableOffset(i), Shortfall.STOPPED))));
        }
        return new TopicProgress(topic.topicId(), topic.name(), partitions);
    }

    private Progress progress(LocalTopic topic, PartitionStatus part) {
        long completeAtMs = part.lastCompleteAtMs();
        return Progress.of(
                part.state(),
                topic.role().isPaused(),
                part.log().map(log -> log.highWatermark()).orElse(-1L),
                part.openTransaction(),
                mirror.restorableOffset(part.id()),
                completeAtMs < 0
                        ? -1
                        : completeAtMs + clock.getAsLong() - mirror.executor().nowMs());
    }
}
