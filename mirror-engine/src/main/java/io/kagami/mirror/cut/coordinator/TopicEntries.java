package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.CutScope.Topic;
import io.kagami.mirror.cut.coordinator.core.Copying;
import io.kagami.mirror.cut.coordinator.core.TrackedTopics;
import io.kagami.mirror.source.SourceLogs;
import io.kagami.mirror.source.SourceOffsets;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Takes the topics that are outside a cut into it, once they have caught up. The holds and the groups' offsets are fetched beside the rounds, which
 * therefore wait for neither. Used on the mirror's loop only.
 */
final class TopicEntries {
    private static final long RETRY_MS = 2_000;

    /** Has all brokers confirm the present holds, and then reads the groups' offsets in the partitions. */
    interface Preparation {
        CompletableFuture<?> run(Set<PartitionName> partitions, SourceOffsets.Receiver receiver);
    }

    private final MirrorContext mirror;
    private final CutMembers members;
    private final TrackedTopics tracked;
    private final SourceLogs sourceLogs;
    private final Preparation preparation;
    /** The topics whose preparation has yet to begin. */
    private final Set<String> due = new HashSet<>();

    /** Gives the last preparation's result to the tracker; null while one runs. */
    private Runnable finish = () -> {};

    private long retryAtMs = Long.MIN_VALUE;
    private Notice problem;

    TopicEntries(MirrorContext mirror, CutMembers members, SourceLogs sourceLogs, Preparation preparation) {
        this.mirror = mirror;
        this.members = members;
        this.tracked = members.tracker().topics();
        this.sourceLogs = sourceLogs;
        this.preparation = preparation;
    }

    /**
     * Must complete before a round's barrier is requested.
     *
     * @param piecesFrom receives the offsets from which the entering logs are followed
     */
    CompletableFuture<?> advance(List<Topic> outside, BiConsumer<PartitionName, Long> piecesFrom) {
        if (finish == null || mirror.executor().elapsedMs() < retryAtMs) {
            return CompletableFuture.completedFuture(null);
        }
        due.addAll(members.takeAdded());
        finish.run();
        finish = () -> {};
        if (outside.stream().map(Topic::name).noneMatch(members::canEnter)) {
            prepare();
            return CompletableFuture.completedFuture(null);
        }
        members.suspect();
        return members.refresh()
                .thenCompose(refreshed -> enter(topics(members::canEnter), piecesFrom))
                .thenRun(this::prepare);
    }

    /** Why the last preparation has failed, while it is retried. */
    Optional<Notice> problem() {
        return Optional.ofNullable(problem);
    }

    private List<Topic> topics(Predicate<String> which) {
        return members.scope().topics().stream()
                .filter(topic -> which.test(topic.name()))
                .toList();
    }

    private static List<PartitionName> partitions(List<Topic> topics) {
        return topics.stream().flatMap(topic -> topic.all().stream()).toList();
    }

    private CompletableFuture<Void> enter(List<Topic> topics, BiConsumer<PartitionName, Long> piecesFrom) {
        return sourceLogs
                .list(List.of(partitions(topics)), OffsetQuery.LAST_STABLE, at -> true)
                .thenAccept(results -> {
                    Map<PartitionName, SourceLogs.Offset> stable = results.get(0);
                    for (Topic topic : topics) {
                        if (stable.keySet().containsAll(topic.all())) {
                            topic.all()
                                    .forEach(at ->
                                            piecesFrom.accept(at, stable.get(at).offset()));
                            tracked.enter(topic.name());
                            due.add(topic.name());
                        } else {
                            retryAtMs = mirror.executor().elapsedMs() + RETRY_MS;
                        }
                    }
                });
    }

    /** No topic enters before this has finished, so the result is never taken for that of a later entry. */
    private void prepare() {
        List<Topic> topics = due.isEmpty()
                ? List.of()
                : topics(name ->
                        due.contains(name) && !tracked.isOutside(name) && members.copying(name) != Copying.GONE);
        due.clear();
        if (topics.isEmpty()) {
            problem = null;
            return;
        }
        Set<String> names = topics.stream().map(Topic::name).collect(Collectors.toSet());
        List<Runnable> results = new ArrayList<>();
        finish = null;
        mirror.onLoop(
                preparation.run(Set.copyOf(partitions(topics)), (group, committed, pending) -> {
                    Map<PartitionName, GroupPosition> packed = GroupPosition.pack(committed);
                    Set<PartitionName> withheld = Set.copyOf(pending);
                    results.add(() -> tracked.onFetched(group, packed, withheld));
                }),
                done -> finish = () -> {
                    problem = null;
                    results.forEach(Runnable::run);
                    topics(names::contains).forEach(topic -> tracked.onPrepared(topic.name()));
                },
                failure -> {
                    problem = StatusCode.CUT_FAILED.of("reason", Texts.reason(failure));
                    retryAtMs = mirror.executor().elapsedMs() + RETRY_MS;
                    finish = () -> due.addAll(names);
                });
    }
}
