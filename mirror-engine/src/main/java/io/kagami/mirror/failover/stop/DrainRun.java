package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.failover.stop.core.DrainRound;
import io.kagami.mirror.failover.stop.core.DrainState;
import io.kagami.mirror.failover.stop.core.DrainState.Step;
import io.kagami.mirror.failover.stop.core.Ties;
import io.kagami.mirror.forward.coordinator.ForwardReport;
import io.kagami.mirror.forward.coordinator.Switchovers;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Runs the steps of one {@link DrainState}. It trusts no cached state: each round reads the source's metadata and end offsets again. Used on the mirror's loop only. */
final class DrainRun implements Steps<DrainState> {
    private static final long ROUND_MS = 500;
    private static final long QUIESCE_MS = 10;

    /** Lets the writes that a failed switch has held pass, before the next attempt. */
    private static final long SWITCH_RETRY_MS = 3_000;

    /**
     * @param refused the obstacles of each topic that stays mirrored
     * @param sourceTopics the source's topics in the last round
     * @param confirmed what the source confirmed for each drained partition
     */
    record Result(
            List<String> drained,
            Map<String, List<Notice>> refused,
            Set<String> sourceTopics,
            Map<MirrorPartition, Drain> confirmed,
            StatusSnapshot statuses,
            Map<String, ForwardReport> forwards) {
        /** Whether applications on the source keep a forwarded topic from switching. */
        boolean isInUse(String topic) {
            return unmoved(topic).stream().anyMatch(ForwardedTopic::isUnmoved);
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
    private final DrainSilence silence;
    private final Runner<DrainState> runner;
    private final Set<String> discovered = new HashSet<>();
    private Set<String> sourceTopics = Set.of();
    private DrainRounds observed;
    /** As of the last sync. */
    private Ties ties = Ties.NONE;

    /** Of the last comparison. */
    private Map<String, List<Notice>> differences = Map.of();

    /** The last one, or null. */
    private Switchovers.Attempt attempt;

    DrainRun(StopRun.Shared shared, PendingStop stop, StatusSnapshot statuses) {
        this.mirror = shared.mirror();
        this.source = shared.source();
        this.leaders = shared.leaders();
        this.discovery = shared.discovery();
        this.syncs = shared.syncs();
        this.switchovers = shared.switchovers();
        this.stop = stop;
        this.observed = new DrainRounds(mirror, statuses, Map.of());
        this.silence = new DrainSilence(mirror, source);
        DrainState first = DrainState.begin(
                new DrainState.Times(nowMs(), stop.operation().drainTimeoutMs(), leaders.allowanceMs()));
        this.runner = new Runner<>(mirror.executor(), stop.operation()::hasEnded, this, first);
    }

    CompletableFuture<Result> start() {
        stop.operation().advance(State.DRAINING, 0, admitted().size());
        stop.operation().waitingFor(this::waitingFor);
        return runner.start().thenApply(this::finish);
    }

    /** Ends the whole drain if it has one of these topics, unless it is switching them. Returns all its topics in that case. */
    List<String> cancel(Set<String> topics) {
        DrainState state = runner.state();
        List<String> own =
                isFinal(state) || state.isSwitching() || stop.operation().hasEnded() ? List.of() : names();
        if (own.stream().noneMatch(topics::contains)) {
            return List.of();
        }
        own.forEach(name -> stop.add(TopicResults.invalidState(name, StatusCode.DRAIN_CANCELLED.of())));
        stop.operation().finish();
        return own;
    }

    private long nowMs() {
        return mirror.executor().elapsedMs();
    }

    private List<LocalTopic> admitted() {
        return stop.admit(observed.statuses());
    }

    private List<String> names() {
        return admitted().stream().map(LocalTopic::name).toList();
    }

    @Override
    public boolean isFinal(DrainState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(DrainState state) {
        return switch (state.step()) {
            case WAIT -> leaders.pollMs(ROUND_MS);
            case CONFIRM -> state.topics().stream().anyMatch(state.failures()::containsKey) ? ROUND_MS : 0;
            case QUIESCE -> leaders.pollMs(QUIESCE_MS);
            case RETRY -> SWITCH_RETRY_MS;
            default -> 0;
        };
    }

    @Override
    public CompletionStage<DrainState> run(DrainState state, BooleanSupplier current) {
        return switch (state.step()) {
            case BEGIN, WAIT, CONFIRM, RETRY -> round(current).thenApply(round -> onRound(state, round, current));
            case COMPARE -> compare(state).thenApply(state::afterComparison);
            case SYNC ->
                sync(state).thenCompose(failures -> readTies(state).thenApply(read -> state.afterSync(failures)));
            case CLOSE -> close(state).thenApply(state::afterHold);
            case QUIESCE -> attempt.isQuiet().thenApply(state::afterHold);
            case PROVE -> attempt.prove().thenApply(ends -> state.afterProof(ends, nowMs()));
            case REOPEN -> attempt.abandon().thenApply(reopened -> state.afterReopening(nowMs()));
            case REPORT -> refreshStatuses(current).thenApply(read -> state.abandoned());
            case END -> throw new IllegalStateException("The drain has ended");
        };
    }

    @Override
    public Optional<DrainState> onFailure(DrainState state, Throwable failure) {
        return state.isSwitching() ? Optional.of(failedSwitch(state, Texts.reason(failure))) : Optional.empty();
    }

    @Override
    public Optional<DrainState> interrupt(DrainState state) {
        if (state.isSwitchOverdue(nowMs())) {
            return Optional.of(
                    failedSwitch(state, "the end offsets were not confirmed within " + state.proofMs() / 1000 + " s"));
        }
        return state.isOverdue(nowMs()) ? Optional.of(state.abandoned()) : Optional.empty();
    }

    private static DrainState failedSwitch(DrainState state, String reason) {
        return state.afterFailedSwitch(StatusCode.DRAIN_SWITCH_FAILED.of("reason", reason));
    }

    private CompletableFuture<Void> refreshStatuses(BooleanSupplier current) {
        TopicSelection selection = stop.selection();
        return switchovers
                .reports()
                .of(selection.topics())
                .thenCompose(reports -> leaders.statuses(selection.names()).thenAccept(statuses -> {
                    if (current.getAsBoolean()) {
                        observed = new DrainRounds(mirror, statuses, reports);
                    }
                }));
    }

    private CompletableFuture<DrainRound> round(BooleanSupplier current) {
        return Stages.branch(
                stop.request().hasPatterns() ? source.allTopics(names()) : source.metadata(names()),
                metadata -> onMetadata(metadata, current),
                failure -> {
                    Notice cause = StatusCode.DRAIN_END_UNKNOWN.of("reason", Texts.reason(failure));
                    return observe(current, nowMs(), (rounds, topic) -> rounds.unread(topic, cause));
                });
    }

    private CompletableFuture<DrainRound> onMetadata(ClusterMetadata metadata, BooleanSupplier current) {
        if (!current.getAsBoolean()) {
            return CompletableFuture.completedFuture(new DrainRound(List.of(), nowMs()));
        }
        sourceTopics = SourceCluster.userTopics(metadata);
        List<LocalTopic> topics = admitted();
        boolean newTopics = discovered.addAll(sourceTopics.stream()
                .filter(name -> mirror.cluster().topic(name).isEmpty() && mirror.covers(name))
                .toList());
        if (newTopics || topics.stream().anyMatch(topic -> source.partitions(topic.name()) > topic.partitions())) {
            discovery.run();
        }
        long requestedAtMs = nowMs();
        return EndOffsets.read(source, SourceKey.of(topics))
                .thenCompose(ends -> silence.observe(topics, ends, requestedAtMs)
                        .thenCompose(read -> observe(
                                current, requestedAtMs, (rounds, topic) -> rounds.of(topic, metadata, ends, silence))));
    }

    /** An interrupted round admits no topic, because that can add results to the operation. */
    private CompletableFuture<DrainRound> observe(
            BooleanSupplier current, long atMs, BiFunction<DrainRounds, LocalTopic, DrainRound.Topic> view) {
        return refreshStatuses(current)
                .thenApply(read -> new DrainRound(
                        current.getAsBoolean()
                                ? admitted().stream()
                                        .map(topic -> view.apply(observed, topic))
                                        .toList()
                                : List.of(),
                        atMs));
    }

    private DrainState onRound(DrainState state, DrainRound round, BooleanSupplier current) {
        DrainState next = state.afterRound(round, ties, nowMs());
        if (current.getAsBoolean()) {
            stop.operation()
                    .advance(
                            next.topics().isEmpty() ? State.DRAINING : State.SYNCING,
                            next.round().complete(),
                            round.topics().size());
        }
        return next;
    }

    private CompletableFuture<Map<String, List<Notice>>> compare(DrainState state) {
        Map<Boolean, List<String>> forwarded = state.topics().stream()
                .collect(Collectors.partitioningBy(state.round().forwarded()::contains));
        return leaders.flush(forwarded.get(true))
                .thenCompose(flushed -> leaders.compareTails(forwarded.get(false)))
                .thenApply(tails -> {
                    differences = new HashMap<>();
                    tails.forEach((topic, reason) -> differences.put(
                            topic,
                            List.of(StatusCode.WAITING.of("reason", "the last batches are not confirmed: " + reason))));
                    return differences;
                });
    }

    private CompletableFuture<Map<String, List<Notice>>> sync(DrainState state) {
        Map<String, List<Notice>> failures = new HashMap<>(differences);
        return syncs.now(state.topics())
                .thenCompose(any -> {
                    for (String topic : any.isEmpty() ? List.<String>of() : state.topics()) {
                        syncs.whyIncomplete(topic)
                                .ifPresent(reason -> failures.putIfAbsent(
                                        topic, List.of(StatusCode.DRAIN_SYNC_FAILED.of("reason", reason))));
                    }
                    return syncs.groupsAtStop()
                            .obstacles(state.topics(), state.times().startedAtMs());
                })
                .thenApply(obstacles -> {
                    obstacles.forEach((topic, obstacle) -> failures.putIfAbsent(topic, List.of(obstacle)));
                    return failures;
                });
    }

    private CompletableFuture<Void> readTies(DrainState state) {
        return new DrainTies(mirror, leaders, syncs)
                .among(stop.selection().topics(), state.topics())
                .thenAccept(found -> ties = found);
    }

    private CompletableFuture<Boolean> close(DrainState state) {
        Map<MirrorPartition, Long> idleEnds = new HashMap<>();
        state.round().ends().forEach((id, drain) -> idleEnds.put(id, drain.sourceEnd()));
        attempt = switchovers
        .new Attempt(
                stop.operation(),
                state.topics().stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .toList(),
                idleEnds);
        return attempt.close(state.switchDeadlineMs());
    }

    private Result finish(DrainState state) {
        stop.operation().advance(State.STOPPING, 0, state.topics().size());
        stop.operation().waitingFor(() -> null);
        Map<String, List<Notice>> refused = new TreeMap<>();
        names().forEach(topic -> refused.put(
                topic,
                state.obstacles(topic)
                        .orElse(List.of(StatusCode.WAITING.of(
                                "reason",
                                "waiting for the source to confirm end offsets, group offsets and configs")))));
        Map<MirrorPartition, Drain> confirmed = new HashMap<>();
        for (String topic : state.topics()) {
            refused.remove(topic);
            for (PartitionStatus part : observed.statuses().of(topic)) {
                confirmed.put(part.id(), state.round().ends().get(part.id()));
            }
        }
        return new Result(state.topics(), refused, sourceTopics, confirmed, observed.statuses(), observed.forwards());
    }

    private Notice waitingFor() {
        DrainState state = runner.state();
        List<String> topics = names();
        List<String> open = topics.stream()
                .flatMap(topic -> state
                        .obstacles(topic)
                        .map(obstacles ->
                                topic + " (" + DrainRounds.describe(obstacles).text() + ")")
                        .stream())
                .toList();
        long secondsLeft = Math.max(0, state.times().deadlineMs() - nowMs()) / 1000;
        return open.isEmpty()
                ? StatusCode.WAITING.of("reason", secondsLeft + " s left, waiting for the source's confirmation")
                : StatusCode.WAITING.of(
                        "reason",
                        secondsLeft + " s left, waiting for " + open.size() + " of " + topics.size() + " topics: "
                                + Texts.some(open));
    }
}
