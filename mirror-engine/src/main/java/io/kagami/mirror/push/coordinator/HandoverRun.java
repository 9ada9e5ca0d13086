package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.core.HandoverState;
import io.kagami.mirror.push.coordinator.core.HandoverState.Step;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Runs the steps of one {@link HandoverState}. One metadata record changes all topics. Used on the mirror's loop only. */
final class HandoverRun implements Steps<HandoverState> {
    private final PushPeers peers;
    private final PushStages stages;
    private final Operation operation;
    private final List<PushedTopic> admitted;
    private final List<String> decidedEarlier;
    private final HandoverGroups groups;
    private final Predicate<String> isStandby;
    private final long pollMs;

    /** The topics whose configs this run has restored. */
    private final Set<String> restored = new HashSet<>();

    private List<PushStatus> lastStatuses = List.of();

    /**
     * @param decidedEarlier the command's other topics, for which it only waits
     * @param isStandby whether a topic is mirrored again
     */
    HandoverRun(
            PushPeers peers,
            PushStages stages,
            Operation operation,
            List<PushedTopic> admitted,
            List<String> decidedEarlier,
            HandoverGroups groups,
            Predicate<String> isStandby) {
        this.peers = peers;
        this.stages = stages;
        this.operation = operation;
        this.admitted = admitted;
        this.decidedEarlier = decidedEarlier;
        this.groups = groups;
        this.isStandby = isStandby;
        this.pollMs = Math.max(
                peers.pollMs(),
                admitted.stream()
                                .mapToLong(topic -> topic.push().partitions().size())
                                .sum()
                        / 10);
    }

    /** Completes with no cause when the topics are handed over, and otherwise when they are writable. */
    CompletableFuture<List<Notice>> start(Optional<Notice> refusal) {
        HandoverState first = HandoverState.begin(admitted, refusal, operation.drainTimeoutMs(), nowMs());
        Runner<HandoverState> runner = new Runner<>(peers.flow().loop(), operation::hasEnded, this, first);
        operation.waitingFor(() -> runner.state().waitingFor());
        return runner.start().thenApply(HandoverState::causes);
    }

    /** Of the complete logs; empty if an earlier coordinator has seen those. */
    List<PushStatus> lastStatuses() {
        return lastStatuses;
    }

    private long nowMs() {
        return peers.flow().loop().elapsedMs();
    }

    private List<PushedTopic> topics() {
        return admitted.stream()
                .flatMap(topic ->
                        peers
                                .mirror()
                                .pushed(topic.name())
                                .filter(now -> now.push().id() == topic.push().id())
                                .stream())
                .toList();
    }

    @Override
    public boolean isFinal(HandoverState state) {
        return state.step() == Step.END;
    }

    /** Only a step that repeats a read, or a failed request, waits. */
    @Override
    public long pauseMs(HandoverState state) {
        return switch (state.step()) {
            case OBSERVE -> state.waitingFor().is(StatusCode.HANDOVER_NO_STATUS) ? 0 : pollMs;
            case REVERT -> state.waitingFor().is(StatusCode.HANDOVER_REOPENING) ? pollMs : 0;
            case FINISH -> peers.pollMs();
            default -> 0;
        };
    }

    @Override
    public CompletionStage<HandoverState> run(HandoverState state, BooleanSupplier current) {
        return switch (state.step()) {
            case OBSERVE -> observe(state);
            case CLOSE -> change(state.topics(), Stage.CLOSED).thenApply(stored -> state.afterChange());
            case COMMIT -> commitGroups(current).thenApply(state::afterCommit);
            case SEAL -> change(state.topics(), Stage.RESTORING).thenApply(stored -> state.afterChange());
            case RESTORE -> restore(state.topics(), current).thenApply(done -> state.afterRestore());
            case DECIDE -> change(state.topics(), Stage.HANDED_OVER).thenApply(stored -> state.afterChange());
            case REVERT -> revert(state);
            case FINISH -> completedFuture(finish(state));
            case END -> throw new IllegalStateException("The handover has ended");
        };
    }

    @Override
    public Optional<HandoverState> onFailure(HandoverState state, Throwable failure) {
        if (state.step() == Step.FINISH) {
            return Optional.empty();
        }
        return Optional.of(
                failure instanceof Halt halt && state.isOpen()
                        ? state.cancel(halt.notice())
                        : state.afterFailure(Texts.reason(failure)));
    }

    @Override
    public Optional<HandoverState> interrupt(HandoverState state) {
        Optional<HandoverState> next = state.isOpen()
                ? state.interruption(topics(), operation.request().timeoutMs(), nowMs())
                : Optional.empty();
        if (state.isOpen() && next.isEmpty()) {
            operation.advance(state.closing() ? State.HANDING_OVER : State.COMPARING, 0, admitted.size());
        }
        return next;
    }

    private CompletableFuture<HandoverState> observe(HandoverState state) {
        List<PushedTopic> topics = topics();
        Stage stage = HandoverState.stageOf(topics);
        if (!stage.isReadOnly()) {
            restored.clear();
        }
        return peers.statuses(stage == Stage.CLOSED || !stage.isReadOnly() ? topics : List.of(), true)
                .thenApply(statuses -> {
                    Notice reason = topics.stream()
                            .filter(topic -> topic.push().stage() == Stage.PREPARING
                                    || (topic.push().hasFillers() && stages.hasProblem(topic.name())))
                            .findAny()
                            .map(topic ->
                                    stages.pending(topic.name(), topic.push().stage()))
                            .orElseGet(() -> lag(statuses));
                    HandoverState next = state.afterObservation(topics, statuses, reason, nowMs());
                    if (stage == Stage.CLOSED && next.step() == Step.COMMIT) {
                        lastStatuses = statuses;
                    }
                    return next;
                });
    }

    private CompletableFuture<List<Notice>> commitGroups(BooleanSupplier current) {
        boolean force = operation.request().selection().permits().contains(Permit.FORCE);
        return groups.commit(current).thenApply(obstacles -> {
            if (!force) {
                return obstacles;
            }
            obstacles.forEach(operation::warn);
            return List.of();
        });
    }

    private CompletableFuture<?> restore(List<PushedTopic> topics, BooleanSupplier current) {
        return peers.flow()
                .each(
                        topics,
                        PushPeers.TOPICS_AT_ONCE,
                        topic -> !current.getAsBoolean() || restored.contains(topic.name())
                                ? completedFuture(null)
                                : restoreConfigs(topic).thenRun(() -> restored.add(topic.name())))
                // A failover can need the group offsets before a sync has flushed them.
                .thenCompose(all -> peers.flow().on(peers.mirror().groups().flush()))
                .thenCompose(all -> peers.flow()
                        .each(
                                topics,
                                PushPeers.TOPICS_AT_ONCE,
                                topic -> new HandoverEnd(peers, topic).checkEnds(false)))
                .thenCompose(all -> requireNoLag(topics));
    }

    /** Topics that are never stopped are still mirrored, so a producer on the source can have added records. */
    private CompletableFuture<Void> requireNoLag(List<PushedTopic> topics) {
        return peers.statuses(peers.mirror().policy().drain().stopsTopics() ? List.of() : topics, false)
                .thenAccept(statuses -> {
                    if (statuses.stream()
                            .anyMatch(status -> status.description().lag() != 0)) {
                        throw new Halt(lag(statuses));
                    }
                });
    }

    /** The logs have grown since the command checked them, and a config may have changed. */
    private CompletableFuture<Void> restoreConfigs(PushedTopic topic) {
        HandoverRetention retention = new HandoverRetention(peers, operation, topic);
        return retention.checkSizes().thenCompose(fits -> {
            retention.obstacle().ifPresent(cause -> {
                throw new Halt(cause);
            });
            return stages.restoreForHandover(topic);
        });
    }

    private CompletableFuture<Void> change(List<PushedTopic> topics, Stage next) {
        return peers.change(topics.stream().map(topic -> topic.to(next)).toList());
    }

    private CompletableFuture<HandoverState> revert(HandoverState state) {
        List<PushedTopic> topics = topics();
        boolean decided = HandoverState.isDecided(topics);
        return change(state.closing() && !decided ? topics : List.of(), Stage.PREPARING)
                .thenApply(reopened -> state.afterRevert(decided, nowMs()));
    }

    private HandoverState finish(HandoverState state) {
        List<String> awaited = new ArrayList<>(decidedEarlier);
        if (state.causes().isEmpty()) {
            admitted.forEach(topic -> awaited.add(topic.name()));
        }
        int unfinished = (int) awaited.stream().filter(isStandby.negate()).count();
        if (unfinished > 0 && unfinished < state.progress().left()) {
            operation.advance(State.HANDING_OVER, awaited.size() - unfinished, awaited.size());
        }
        return state.afterFinishing(unfinished, nowMs());
    }

    static Notice lag(List<PushStatus> statuses) {
        long offsets = statuses.stream()
                .mapToLong(status -> Math.max(
                        0,
                        status.description().destinationOffset()
                                - Math.max(
                                        status.comparedOffset(),
                                        status.description().destinationStartOffset())))
                .sum();
        return StatusCode.HANDOVER_LAG
                .of("offsets", offsets)
                .with(
                        "reason",
                        statuses.stream()
                                .flatMap(status -> status.description().notes().stream()
                                        .filter(note -> !note.is(StatusCode.PUSH_SKIPPED))
                                        .map(note -> Reason.of(context -> status.id() + ": " + note.text(context))))
                                .findFirst()
                                .orElse(null));
    }
}
