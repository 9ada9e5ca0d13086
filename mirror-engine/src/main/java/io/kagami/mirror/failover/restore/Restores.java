package io.kagami.mirror.failover.restore;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.failover.restore.core.RefillProgress;
import io.kagami.mirror.failover.restore.core.ResetPace;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.FailoverChanges;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Finishes the restore of each topic that the metadata marks: waits until it has caught up, resets its configs and group offsets, and removes the mark.
 * This outlasts the operation that began it. A recopy and the copy after a handover end likewise, without a reset. Used on the mirror's loop only.
 */
public final class Restores implements Steps<Restores.Next> {
    static final long POLL_MS = 1_000;

    private static final long RETRY_MS = 5_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final FailoverChanges changes;

    /** A topic's key changes with each command, so nothing carries over from an earlier restore. */
    private final Map<LocalTopic, Long> firstSeenMs = new HashMap<>();

    private final Map<LocalTopic, RefillProgress> unfinished = new HashMap<>();
    private boolean polling;
    private ResetPace pace = ResetPace.FIRST;

    enum Next {
        POLL,
        /** The last poll could finish none of the topics that have caught up. */
        RETRY,
        /** No topic is marked. */
        REST
    }

    public Restores(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, FailoverChanges changes) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.changes = changes;
    }

    /** Polls until no topic is marked. */
    public void wake() {
        if (!polling) {
            polling = true;
            new Runner<>(mirror.executor(), () -> false, this, Next.POLL)
                    .start()
                    .whenComplete((rest, failure) -> polling = false);
        }
    }

    RefillProgress progress(LocalTopic topic) {
        return topic.role().isPaused()
                ? RefillProgress.PAUSED
                : unfinished.getOrDefault(topic, RefillProgress.waiting("its leaders have not reported yet"));
    }

    @Override
    public boolean isFinal(Next next) {
        return next == Next.REST;
    }

    @Override
    public long pauseMs(Next next) {
        return next == Next.RETRY ? RETRY_MS : leaders.pollMs(POLL_MS);
    }

    @Override
    public CompletionStage<Next> run(Next next, BooleanSupplier current) {
        List<LocalTopic> topics = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().refill() != Refill.NONE)
                .toList();
        firstSeenMs.keySet().retainAll(new HashSet<>(topics));
        unfinished.keySet().retainAll(firstSeenMs.keySet());
        if (topics.isEmpty()) {
            return completedFuture(Next.REST);
        }
        boolean anyNew = firstSeenMs.size() < topics.size();
        topics.forEach(topic -> firstSeenMs.putIfAbsent(topic, mirror.executor().elapsedMs()));
        return leaders.statuses(names(topics)).thenCompose(statuses -> {
            List<LocalTopic> caughtUp = new ArrayList<>();
            for (LocalTopic topic : topics) {
                behind(topic, statuses).ifPresentOrElse(why -> unfinished.put(topic, why), () -> caughtUp.add(topic));
            }
            caughtUp.removeIf(topic -> !mirror.cluster().topic(topic.name()).equals(Optional.of(topic)));
            if (!pace.isDue(
                    caughtUp.size(), topics.size(), anyNew, mirror.executor().elapsedMs())) {
                caughtUp.forEach(
                        topic -> unfinished.put(topic, RefillProgress.waiting("further topics are catching up")));
                return completedFuture(Next.POLL);
            }
            return undoFailover(caughtUp).thenCompose(problems -> {
                pace = ResetPace.afterReset(
                        mirror.executor().elapsedMs(),
                        mirror.cluster().topicsOf(mirror.name()).stream()
                                .mapToLong(LocalTopic::partitions)
                                .sum());
                return finish(caughtUp, problems);
            });
        });
    }

    private static List<String> names(List<LocalTopic> topics) {
        return topics.stream().map(LocalTopic::name).toList();
    }

    private Optional<RefillProgress> behind(LocalTopic topic, StatusSnapshot statuses) {
        if (mirror.policy().copy().boundsLogs()) {
            // Its logs cannot catch up before they are pushed, which the mark prevents.
            return statuses.of(topic.name()).stream()
                            .allMatch(part -> part.phase() == Phase.MIRRORING && !part.awaitsRecover(topic))
                    ? Optional.empty()
                    : Optional.of(RefillProgress.waiting("its logs are being emptied"));
        }
        return RefillProgress.of(
                topic,
                statuses.of(topic.name()),
                mirror.executor().nowMs() - (mirror.executor().elapsedMs() - firstSeenMs.get(topic)),
                mirror::handedOverOffset,
                source.isReachable() ? Optional.empty() : Optional.of(source.state()));
    }

    /** Completes with the problem of each topic whose configs or offsets could not be reset. */
    private CompletableFuture<Map<String, String>> undoFailover(List<LocalTopic> topics) {
        List<String> restoring = names(
                topics.stream().filter(topic -> topic.role().isRestoring()).toList());
        return restoring.isEmpty() ? completedFuture(Map.of()) : changes.undo(restoring);
    }

    private CompletableFuture<Next> finish(List<LocalTopic> topics, Map<String, String> problems) {
        topics.forEach(topic -> unfinished.put(
                topic, RefillProgress.waiting(problems.getOrDefault(topic.name(), "its end is being stored"))));
        List<LocalTopic> restored = topics.stream()
                .filter(topic -> !problems.containsKey(topic.name()))
                .toList();
        if (restored.isEmpty()) {
            return completedFuture(Next.RETRY);
        }
        return mirror.flow().on(mirror.cluster().finishRestores(restored)).handle((stored, failure) -> {
            if (failure == null) {
                return Next.POLL;
            }
            restored.forEach(topic -> unfinished.put(topic, RefillProgress.waiting(Texts.reason(failure))));
            return Next.RETRY;
        });
    }
}
