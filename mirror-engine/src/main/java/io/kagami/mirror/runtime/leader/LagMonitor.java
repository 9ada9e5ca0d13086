package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.copy.fetch.SessionMeasurement;
import io.kagami.mirror.copy.lag.core.Progress;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.copy.Stall;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.LagMeters;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.SourceEnd;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Publishes a mirror's lag and finds stalled partitions. Where fetch responses give no current end offset, because a partition is paused, failed or
 * throttled, it polls the source. Used on the mirror's loop only.
 */
final class LagMonitor {
    private static final long INTERVAL_MS = 1000;
    private static final long PARTS_PER_SECOND = 2000;
    private static final long POLL_MS = 5_000;
    /** A source that is fetched from or polled, and silent for this long, counts as down. */
    private static final long SILENT_MS_MAX = 12_000;

    private record Sample(long sourceEnd, long atMs) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionRegistry parts;
    private final Predicate<PartitionFetch> heldBack;
    private final IdlePartitions idle = new IdlePartitions();
    /** The partitions that the next pass visits: all but idle and stopped ones. */
    private final Set<PartitionLifecycle> due = new LinkedHashSet<>();

    private final Map<PartitionLifecycle, Sample> polled = new HashMap<>();
    private final Map<PartitionLifecycle, Stall> stalls = new HashMap<>();
    private final Map<PartitionLifecycle, Progress> progress = new HashMap<>();
    /** Active partitions without a leader, and since when. No node runs them, so every node reports them. */
    private final Map<MirrorPartition, Long> leaderless = new HashMap<>();

    private MirrorExecutor.Cancel timer = () -> {};
    private long polledAtMs;
    private boolean polling;

    /** @param heldBack whether a partition waits for priority topics */
    LagMonitor(
            MirrorContext mirror, SourceCluster source, PartitionRegistry parts, Predicate<PartitionFetch> heldBack) {
        this.mirror = mirror;
        this.source = source;
        this.parts = parts;
        this.heldBack = heldBack;
        this.polledAtMs = mirror.executor().elapsedMs();
    }

    void publish() {
        long nowMs = mirror.executor().elapsedMs();
        Map<String, LagMeters.Lag> topics = new HashMap<>();
        List<PartitionLifecycle> unmeasured = new ArrayList<>();
        stalls.clear();
        idle.check(nowMs).forEach(this::wake);
        List<PartitionLifecycle> visited = List.copyOf(due);
        for (PartitionLifecycle part : visited) {
            // A deleted topic has nothing to catch up with, and its age would hide the lag of the others.
            boolean deleted = SourceLoss.of(part.state()).equals(Optional.of(SourceLoss.DELETED));
            if (deleted || part.phase() == Phase.STOPPING || part.phase() == Phase.STOPPED) {
                progress.remove(part);
                due.remove(part);
                continue;
            }
            part.checkRecopy();
            FetchStatus fetch = part.fetch().status(Optional.empty());
            long end = fetch.mirroredEnd();
            Sample sample = newestSample(part, nowMs);
            // Equal offsets prove nothing for a log that may have diverged.
            boolean comparable = part.reportedPhase() == Phase.MIRRORING || part.phase() == Phase.PAUSED;
            Progress now = progress.getOrDefault(part, Progress.since(nowMs))
                    .observe(end, comparable ? sample.sourceEnd() : -1, sample.atMs(), nowMs);
            now = part.phase() == Phase.PAUSED ? now.paused(nowMs) : now;
            boolean isNew = progress.put(part, now) == null;
            long lag = fetch.lag();
            // A full buffer waits for its push, which has its own notes.
            if (lag != 0
                    && now.stalled(nowMs)
                    && !mirror.isFrozen()
                    && !part.fetch().awaitsBuffer()) {
                stalls.put(part, reason(part, fetch));
            }
            // A new partition's first fetch usually makes a poll unnecessary.
            if (!isNew && !part.fetch().isCurrent()) {
                unmeasured.add(part);
            }
            boolean complete = comparable && lag == 0 && end == sample.sourceEnd();
            Optional<SessionMeasurement> session = part.fetch().session();
            if (complete && session.isPresent() && idle.add(part, session.get(), nowMs)) {
                due.remove(part);
            }
            topics.merge(
                    part.id().topic(),
                    new LagMeters.Lag(
                            end < 0 ? 0 : Math.max(0, sample.sourceEnd() - end), lag < 0 ? 1 : 0, now.caughtUpAtMs()),
                    LagMeters.Lag::plus);
        }
        List<Stall> reasons = new ArrayList<>(stalls.values());
        leaderless.forEach((id, sinceMs) -> {
            topics.merge(id.topic(), new LagMeters.Lag(0, 1, sinceMs), LagMeters.Lag::plus);
            if (Progress.since(sinceMs).stalled(nowMs)) {
                reasons.add(Stall.NO_LEADER);
            }
        });
        boolean hangs = polling && nowMs - polledAtMs > POLL_MS && source.silentMs() > SILENT_MS_MAX;
        mirror.meters()
                .lag()
                .publish(
                        source.isReachable()
                                && !source.isWrongCluster()
                                && source.silentMs() != Long.MAX_VALUE
                                && !hangs,
                        topics,
                        idle.topics(),
                        idle.caughtUpAtMs(),
                        reasons);
        poll(unmeasured, nowMs);
        // Many busy partitions are visited less often, so that the cost stays constant.
        timer = mirror.executor()
                .after(Math.max(INTERVAL_MS, visited.size() * 1000L / PARTS_PER_SECOND), this::publish);
    }

    /** Has the next pass visit a partition that is new or may have changed. */
    void wake(PartitionLifecycle part) {
        if (due.contains(part) || !isLed(part)) {
            return;
        }
        due.add(part);
        idle.remove(part)
                .ifPresent(atMs -> progress.computeIfPresent(
                        part, (key, last) -> last.observe(last.localEnd(), last.localEnd(), atMs, atMs)));
    }

    private boolean isLed(PartitionLifecycle part) {
        return parts.find(part.id()).filter(part::equals).isPresent();
    }

    private Sample newestSample(PartitionLifecycle part, long nowMs) {
        SourceEnd end = polledEnd(part).orElseGet(part.fetch()::fetchedEnd);
        return new Sample(end.offset(), nowMs - Math.max(0, mirror.executor().nowMs() - end.measuredAtMs()));
    }

    /** The result of the last poll, if it is newer than the last fetch response. */
    Optional<SourceEnd> polledEnd(PartitionLifecycle part) {
        MirrorExecutor clock = mirror.executor();
        return Optional.ofNullable(polled.get(part))
                .map(poll -> new SourceEnd(poll.sourceEnd(), clock.nowMs() - (clock.elapsedMs() - poll.atMs())))
                .filter(end -> end.measuredAtMs() > part.fetch().fetchedEnd().measuredAtMs());
    }

    void leaderless(MirrorPartition id, boolean hasNoLeader) {
        if (hasNoLeader) {
            leaderless.putIfAbsent(id, mirror.executor().elapsedMs());
        } else {
            leaderless.remove(id);
        }
    }

    void remove(PartitionLifecycle part) {
        due.remove(part);
        idle.remove(part);
        polled.remove(part);
        progress.remove(part);
    }

    /** While the source is unreachable, the fetchers and discovery do the retrying. */
    private void poll(List<PartitionLifecycle> unmeasured, long nowMs) {
        if (polling
                || unmeasured.isEmpty()
                || nowMs - polledAtMs < POLL_MS
                || !source.isReachable()
                || source.isWrongCluster()) {
            return;
        }
        polling = true;
        polledAtMs = nowMs;
        List<SourceKey> keys =
                unmeasured.stream().map(part -> part.fetch().sourceKey()).toList();
        mirror.whenDone(
                source.metadata(unmeasured.stream()
                                .map(part -> part.id().topic())
                                .distinct()
                                .toList())
                        .thenCompose(metadata -> EndOffsets.read(source, keys)),
                ends -> {
                    polling = false;
                    for (PartitionLifecycle part : unmeasured) {
                        EndOffsets.End end = ends.get(part.fetch().sourceKey());
                        if (end != null && end.error() == null && isLed(part)) {
                            wake(part);
                            polled.put(part, new Sample(end.offset(), nowMs));
                        }
                    }
                },
                failure -> polling = false);
    }

    private Stall reason(PartitionLifecycle part, FetchStatus fetch) {
        if (fetch.mirroredEnd() < 0) {
            return Stall.LOG_OFFLINE;
        }
        if (part.fetch().isLogBlocked()
                || mirror.cluster().lacksSpace(part.id())
                || mirror.cluster().awaitsUpload(part.id())) {
            return Stall.LOG_BLOCKED;
        }
        if (part.reportedPhase() == Phase.FAILED
                || (part.state() != null && part.state().retryAttempt() != 0 && !fetch.responded())) {
            return Stall.FAILED;
        }
        if (part.fetch().awaitsFollowers()) {
            return Stall.REPLICATION;
        }
        if (!source.isReachable()
                || source.silentMs() > SILENT_MS_MAX
                || (part.fetch().isAssigned() && !part.fetch().isConnected())) {
            return Stall.SOURCE_UNREACHABLE;
        }
        if (part.phase() != Phase.MIRRORING) {
            return Stall.ALIGNMENT;
        }
        if (!part.fetch().isAssigned()) {
            return heldBack.test(part.fetch()) ? Stall.PRIORITY : Stall.NOT_FETCHING;
        }
        if (fetch.slowedBy() != null) {
            return Stall.THROTTLED;
        }
        return part.fetch().isCatchingUp() && !part.fetch().isWriting() ? Stall.LINK_BUSY : Stall.NO_DATA;
    }

    Optional<Stall> stall(PartitionLifecycle part) {
        return Optional.ofNullable(stalls.get(part));
    }

    void close() {
        timer.cancel();
    }
}
