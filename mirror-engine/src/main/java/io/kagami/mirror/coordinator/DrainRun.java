package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.DrainState;
import io.kagami.mirror.core.DrainState.Step;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorOperation.State;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Runs the steps of one {@link DrainState}. It trusts no cached state: each round reads the source's metadata and end offsets again. When the topics have been complete and idle
 * long enough, it compares their last batches, syncs configs and group offsets, and confirms the same end offsets in one more round.
 * A forwarded topic counts as complete when it is ready for {@link Switchovers}, which then proves its end.
 * Used on the mirror's loop only.
 */
final class DrainRun {
    private static final long ROUND_MS = 500;

    /** Lets the writes that a failed switch has held pass, before the next attempt. */
    private static final long SWITCH_RETRY_MS = 3_000;
    /** After the timeout, topics that are complete get this long for their last sync. */
    static final long GRACE_MS = 30_000;
    /** Watching the source's groups takes longer than the default timeout, so it may use a part of the grace period. */
    private static final long WATCH_MS = Drain.WAIT_MS + 20_000;

    /**
     * @param refused the reason for each topic that stays mirrored
     * @param sourceTopics the source's topics in the last round
     * @param confirmed what the source confirmed for each drained partition
     */
    record Result(
            List<String> drained,
            Map<String, String> refused,
            Set<String> sourceTopics,
            Map<MirrorPartition, Drain> confirmed,
            StatusSnapshot statuses,
            Map<String, ForwardReport> forwards) {
        /** Whether applications on the source keep a forwarded topic from switching. */
        boolean isInUse(String topic) {
            return forwards.containsKey(topic)
                    && forwards.get(topic).obstacles().stream().anyMatch(ForwardedTopic::isUnmoved);
        }

        List<Notice> unmoved(String topic) {
            return forwards.containsKey(topic) ? forwards.get(topic).notes() : List.of();
        }
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Discovery discovery;
    private final Syncs syncs;
    private final Switchovers switchovers;
    private final PendingStop stop;
    private final long startedAtMs;
    private final long deadlineMs;
    private final Consumer<Result> done;
    private final Map<MirrorPartition, Drain> partitions = new HashMap<>();
    private final Set<String> discovered = new HashSet<>();
    private Set<String> sourceTopics = Set.of();
    private StatusSnapshot statuses;
    private Map<String, ForwardReport> forwards = Map.of();
    private DrainState state = DrainState.BEGIN;

    DrainRun(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            Switchovers switchovers,
            PendingStop stop,
            StatusSnapshot statuses,
            Consumer<Result> done) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.discovery = discovery;
        this.syncs = syncs;
        this.switchovers = switchovers;
        this.stop = stop;
        this.statuses = statuses;
        this.startedAtMs = mirror.executor().elapsedMs();
        this.deadlineMs = startedAtMs + stop.operation().drainTimeoutMs();
        this.done = done;
    }

    void start() {
        long timeoutMs = deadlineMs - mirror.executor().elapsedMs();
        // Requests to a source that hangs take longer than these timers.
        mirror.executor().after(timeoutMs + Drain.STILL_MS + leaders.pollMs(0), () -> {
            if (state.step() == Step.WAIT && !isWatching()) {
                enter(state.abandoned());
            }
        });
        mirror.executor().after(timeoutMs + GRACE_MS + leaders.allowanceMs(), () -> enter(state.abandoned()));
        stop.operation().advance(State.DRAINING, 0, names().size());
        stop.operation().waitingFor(this::waitingFor);
        round();
    }

    /** Ends the whole drain if it has one of these topics, unless it is switching them. Returns all its topics in that case. */
    List<String> cancel(Set<String> topics) {
        List<String> own = hasEnded() ? List.of() : names();
        if (own.stream().noneMatch(topics::contains)) {
            return List.of();
        }
        own.forEach(name -> stop.add(TopicResults.invalidState(name, StatusCode.DRAIN_CANCELLED.of())));
        stop.operation().finish();
        return own;
    }

    private boolean hasEnded() {
        return state.step() == Step.END || stop.operation().hasEnded();
    }

    private List<String> names() {
        return stop.admit(statuses).stream().map(LocalTopic::name).toList();
    }

    private void refreshStatuses(Runnable then) {
        TopicSelection selection = stop.selection();
        switchovers
                .reports()
                .of(selection.topics())
                .thenAccept(reports -> leaders.statuses(selection.names(), current -> {
                    if (!hasEnded()) {
                        statuses = current;
                        forwards = reports;
                        then.run();
                    }
                }));
    }

    private void round() {
        if (hasEnded()) {
            return;
        }
        Consumer<Throwable> failed = failure -> refreshStatuses(() -> {
            partitions.clear();
            Map<String, String> waiting = new HashMap<>();
            names().forEach(topic -> waiting.put(topic, "the source end offset is unknown: " + Texts.reason(failure)));
            onRound(List.of(), waiting);
        });
        if (stop.request().hasPatterns()) {
            source.allTopics(names(), this::onMetadata, failed);
        } else {
            source.metadata(names(), this::onMetadata, failed);
        }
    }

    private void onMetadata(ClusterMetadata metadata) {
        if (hasEnded()) {
            return;
        }
        sourceTopics = SourceCluster.userTopics(metadata);
        List<LocalTopic> topics = stop.admit(statuses);
        boolean newTopics = discovered.addAll(sourceTopics.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty() && mirror.covers(name))
                .toList());
        if (newTopics || topics.stream().anyMatch(topic -> source.partitions(topic.name()) > topic.partitions())) {
            discovery.run();
        }
        long requestedAtMs = mirror.executor().elapsedMs();
        EndOffsets.read(
                source,
                SourceKey.of(topics),
                ends -> refreshStatuses(() -> {
                    Map<String, String> waiting = new HashMap<>();
                    List<String> complete = new ArrayList<>();
                    for (LocalTopic topic : stop.admit(statuses)) {
                        List<String> reasons = reasons(topic, metadata.topics().get(topic.name()), ends, requestedAtMs);
                        if (reasons.isEmpty()) {
                            complete.add(topic.name());
                        } else {
                            waiting.put(topic.name(), Texts.some(reasons));
                        }
                    }
                    onRound(complete, waiting);
                }));
    }

    private List<String> reasons(
            LocalTopic topic, ClusterMetadata.Topic onSource, Map<SourceKey, EndOffsets.End> ends, long atMs) {
        if (onSource == null || onSource.errorCode() != 0) {
            return List.of("the source returned no metadata for the topic ("
                    + (onSource == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.forCode(onSource.errorCode()))
                    + ")");
        }
        List<PartitionStatus> parts = statuses.of(topic.name());
        List<String> reasons = new ArrayList<>();
        if (onSource.partitions().size() != parts.size()) {
            reasons.add("the source has " + onSource.partitions().size() + " partitions and the destination "
                    + parts.size());
        }
        if (forwards.containsKey(topic.name())) {
            forwards.get(topic.name()).obstacles().forEach(obstacle -> reasons.add(obstacle.cause()));
            parts.forEach(part -> partitions.remove(part.id()));
            parts.stream()
                    .filter(part -> part.openTransaction() >= 0)
                    .forEach(part -> reasons.add(
                            "partition " + part.id().partition() + ": a transaction is still open on the source"));
            return reasons;
        }
        for (PartitionStatus part : parts) {
            String reason = reason(
                    part,
                    ends.getOrDefault(
                            SourceKey.of(topic, part.id().partition()), EndOffsets.End.unknown("the partition is new")),
                    atMs);
            if (reason != null) {
                String detail = part.state() != null && part.state().errorMessage() != null
                        ? part.state().errorMessage()
                        : part.stall().map(Notice::text).orElse(null);
                reasons.add("partition " + part.id().partition() + ": " + reason
                        + (detail == null ? "" : " (" + detail + ")"));
            }
        }
        return reasons;
    }

    /** Null if the partition is complete and idle. */
    private String reason(PartitionStatus part, EndOffsets.End end, long atMs) {
        Drain before = Objects.requireNonNullElse(partitions.remove(part.id()), Drain.BEGIN);
        Optional<Position> local = part.log();
        if (end.error() != null) {
            return "the source end offset is unknown: " + end.error();
        }
        if (local.isEmpty()) {
            return part.isUnknown() ? part.note() : StatusCode.LOG_OFFLINE.of().text();
        }
        long lag = end.offset() - part.fetch().mirroredEnd();
        if (lag < 0) {
            return "the source ends at offset " + end.offset() + ", below the destination";
        }
        Drain next = before.look(part.reportedPhase(), lag, end.offset(), atMs, part.openTransaction());
        partitions.put(part.id(), next);
        return next.reason();
    }

    private boolean isWatching() {
        return deadlineMs - startedAtMs == Drain.WAIT_MS
                && mirror.executor().elapsedMs() - startedAtMs < WATCH_MS
                && forwards.values().stream()
                        .map(ForwardReport::obstacles)
                        .anyMatch(obstacles ->
                                !obstacles.isEmpty() && obstacles.stream().allMatch(ForwardReport::passes));
    }

    private void onRound(List<String> complete, Map<String, String> waiting) {
        DrainState next =
                state.afterRound(complete, waiting, mirror.executor().elapsedMs() >= deadlineMs && !isWatching());
        stop.operation()
                .advance(
                        next.topics().isEmpty() ? State.DRAINING : State.SYNCING,
                        complete.size(),
                        complete.size() + waiting.size());
        enter(next);
    }

    private void enter(DrainState next) {
        if (hasEnded()) {
            return;
        }
        state = next;
        switch (next.step()) {
            case WAIT -> mirror.executor().after(leaders.pollMs(ROUND_MS), this::round);
            case SYNC, LAST_SYNC -> {
                Map<Boolean, List<String>> forwarded =
                        next.topics().stream().collect(Collectors.partitioningBy(forwards::containsKey));
                leaders.flush(forwarded.get(true), () -> leaders.compareTails(forwarded.get(false), this::onCompared));
            }
            case END -> switchOver(next.topics());
        }
    }

    private void switchOver(List<String> ready) {
        if (ready.stream().noneMatch(forwards::containsKey)) {
            finish(ready);
            return;
        }
        Map<MirrorPartition, Long> idleEnds = new HashMap<>();
        partitions.forEach((id, drain) -> idleEnds.put(id, drain.sourceEnd()));
        List<LocalTopic> topics = ready.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .toList();
        mirror.onLoop(
                switchovers.attempt(stop.operation(), topics, idleEnds),
                ends -> {
                    long nowMs = mirror.executor().elapsedMs();
                    ends.forEach((id, end) -> partitions.putIfAbsent(id, new Drain(end, nowMs, nowMs, null)));
                    finish(ready);
                },
                failure -> {
                    state = state.afterFailedSwitch("the switch was abandoned: " + Texts.reason(failure));
                    if (mirror.executor().elapsedMs() >= deadlineMs) {
                        refreshStatuses(() -> enter(state.abandoned()));
                    } else {
                        mirror.executor().after(SWITCH_RETRY_MS, this::round);
                    }
                });
    }

    private void onCompared(Map<String, String> differences) {
        if (!hasEnded()) {
            state = state.withFailures(List.of(), differences);
            syncs.now(state.topics(), problems -> onSynced(differences, problems.isEmpty()));
        }
    }

    private void onSynced(Map<String, String> differences, boolean flawless) {
        Map<String, String> failures = new HashMap<>(differences);
        for (String topic : flawless ? List.<String>of() : state.topics()) {
            List<String> problems = syncs.problems(List.of(topic));
            if (!problems.isEmpty()) {
                failures.putIfAbsent(topic, "the final sync before the stop failed: " + String.join("; ", problems));
            }
        }
        syncs.groupsAtStop().obstacles(state.topics(), startedAtMs, obstacles -> {
            obstacles.forEach(failures::putIfAbsent);
            state = state.withFailures(state.topics(), failures);
            mirror.executor().after(failures.isEmpty() ? 0 : ROUND_MS, this::round);
        });
    }

    private String fullDisks(String topic) {
        return mirror.cluster()
                .fullDisks()
                .filter(disks -> statuses.of(topic).stream()
                        .anyMatch(part -> mirror.cluster().lacksSpace(part.id())))
                .map(disks -> "; " + disks + ". A stop without --drain needs no space")
                .orElse("");
    }

    private void finish(List<String> drained) {
        stop.operation().advance(State.STOPPING, 0, drained.size());
        Map<String, String> refused = new TreeMap<>();
        names().forEach(topic -> refused.put(
                topic,
                state.obstacle(topic).orElse("waiting for the source to confirm end offsets, group offsets and configs")
                        + fullDisks(topic)));
        Map<MirrorPartition, Drain> confirmed = new HashMap<>();
        for (String topic : drained) {
            refused.remove(topic);
            for (PartitionStatus part : statuses.of(topic)) {
                confirmed.put(part.id(), partitions.get(part.id()));
            }
        }
        done.accept(new Result(drained, refused, sourceTopics, confirmed, statuses, forwards));
    }

    private Notice waitingFor() {
        List<String> topics = names();
        List<String> open = topics.stream()
                .flatMap(topic -> state.obstacle(topic).map(reason -> topic + " (" + reason + ")").stream())
                .toList();
        long secondsLeft = Math.max(0, deadlineMs - mirror.executor().elapsedMs()) / 1000;
        return open.isEmpty()
                ? StatusCode.DRAIN_CONFIRMING.of(secondsLeft)
                : StatusCode.DRAIN_WAITING.of(secondsLeft, open.size(), topics.size(), Texts.some(open));
    }
}
