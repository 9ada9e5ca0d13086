package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.failover.stop.core.StopState;
import io.kagami.mirror.failover.stop.core.StopState.Step;
import io.kagami.mirror.forward.coordinator.Switchovers;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the steps of one {@link StopState}, for a failover, a drain or the dry run of either. Used on the mirror's loop only. */
final class StopRun implements Steps<StopState> {
    private static final Logger LOG = LoggerFactory.getLogger(StopRun.class);
    private static final long READMIT_MS = 100;

    /** What all stops of a mirror use. */
    record Shared(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            Assessor assessor,
            Receipts receipts,
            Switchovers switchovers) {}

    private final Shared shared;
    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final Flow flow;
    private final PendingStop stop;
    private final Operation operation;
    private final StopResults results;
    private final Supplier<Set<String>> proposedRecopies;

    /** Null unless the command is one. */
    private final StopDryRun dryRun;

    /** The topics whose stop is recorded, by this command or an earlier one. */
    private final Set<String> stopped = new TreeSet<>();

    private final Set<String> withoutReceipt = new HashSet<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private CompletableFuture<List<Notice>> groupWarnings;

    /** Null until a drain has begun. */
    private DrainRun drain;

    StopRun(Shared shared, PendingStop stop, Supplier<Set<String>> proposedRecopies) {
        this.shared = shared;
        this.mirror = shared.mirror();
        this.leaders = shared.leaders();
        this.flow = mirror.flow();
        this.stop = stop;
        this.operation = stop.operation();
        this.results = new StopResults(mirror, shared.receipts(), stop);
        this.proposedRecopies = proposedRecopies;
        this.dryRun = operation.request().isDryRun() ? new StopDryRun(shared, stop) : null;
    }

    CompletableFuture<StopState> start() {
        stop.begin();
        CompletableFuture<?> prepared = dryRun == null ? CompletableFuture.completedFuture(null) : dryRun.prepare();
        return prepared.thenCompose(
                done -> new Runner<>(mirror.executor(), operation::hasEnded, this, StopState.begin(nowMs())).start());
    }

    /** See {@link DrainRun#cancel}. */
    List<String> cancelDrain(Set<String> topics) {
        return drain == null ? List.of() : drain.cancel(topics);
    }

    void onReceipt(String topic) {
        if (results.isFinished(topic) && withoutReceipt.remove(topic) && withoutReceipt.isEmpty()) {
            finished.complete(null);
        }
    }

    private long nowMs() {
        return mirror.executor().elapsedMs();
    }

    @Override
    public boolean isFinal(StopState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(StopState state) {
        return state.step() == Step.READMIT ? leaders.pollMs(READMIT_MS) : 0;
    }

    @Override
    public CompletionStage<StopState> run(StopState state, BooleanSupplier current) {
        return switch (state.step()) {
            case ADMIT, READMIT -> admit(state);
            case AWAIT -> await(state);
            case POLL ->
                CompletableFuture.completedFuture(
                        onProgress(state, state.afterPoll(released(), leaders.allowanceMs(), nowMs())));
            case INSPECT -> inspect(state).applyToEither(await(state), next -> next);
            case REPORT -> report().thenApply(done -> state.ended());
            case END -> throw new IllegalStateException("The stop has ended");
        };
    }

    @Override
    public Optional<StopState> onFailure(StopState state, Throwable failure) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("step", state.step())
                .setCause(failure)
                .log("A stop command has failed");
        operation.fail(failure);
        return Optional.of(state.ended());
    }

    @Override
    public Optional<StopState> interrupt(StopState state) {
        return state.interruption(leaders.allowanceMs(), nowMs());
    }

    private CompletableFuture<StopState> admit(StopState state) {
        FailoverOptions options = stop.options();
        long limitMs = dryRun == null ? StopState.ELECTION_MS + leaders.allowanceMs() : StopState.CREATION_MS;
        // A forced failover must not wait for a leader that hangs.
        List<String> names = options.isForced() && dryRun == null
                ? List.of()
                : stop.selection().names();
        return leaders.statuses(names, state.patienceMs(limitMs, nowMs())).thenCompose(statuses -> {
            List<String> undecided = options.drains() || names.isEmpty() ? List.of() : undecided(statuses);
            Optional<StopState> again = undecided.isEmpty() ? Optional.empty() : state.afterUndecided(limitMs, nowMs());
            operation.waitingFor(() -> again.isEmpty()
                    ? null
                    : StatusCode.WAITING.of(
                            "reason",
                            "the failover waits until all partitions of these topics have a leader: "
                                    + Texts.some(undecided)));
            if (again.isPresent()) {
                return CompletableFuture.completedFuture(again.get());
            } else if (dryRun != null) {
                return dryRun.report(statuses).thenApply(done -> state.ended());
            }
            Optional<String> quorum = mirror.cluster().quorumProblem();
            if (!undecided.isEmpty() && quorum.isPresent()) {
                throw new Refused(Errors.NOT_CONTROLLER.code(), "Nothing was stopped. " + quorum.get());
            }
            CompletableFuture<Void> recorded = options.drains()
                    ? drain(statuses)
                    : shared.assessor()
                            .assess(
                                    stop.admit(statuses),
                                    statuses,
                                    options,
                                    found -> shared.assessor().gaps().addDefault(found, options, this::failOver));
            return recorded.thenApply(done -> StopState.recorded(nowMs()));
        });
    }

    private List<String> undecided(StatusSnapshot statuses) {
        return stop.selection().topics().stream()
                .filter(topic -> topic.role().isMirrored() && StopRules.isUndecided(topic, statuses.of(topic.name())))
                .map(LocalTopic::name)
                .toList();
    }

    private CompletableFuture<Void> drain(StatusSnapshot statuses) {
        if (stop.admit(statuses).isEmpty() && !stop.request().hasPatterns()) {
            return record(List.of());
        }
        drain = new DrainRun(shared, stop, statuses);
        return drain.start()
                .thenCompose(result -> stop.readLedger(mirror.ledger().refreshCount(mirror.name()), null)
                        .thenCompose(counted -> {
                            results.addDrain(result);
                            if (!mirror.policy().drain().stopsTopics()) {
                                // Without a stop, the relay can continue if the handover fails.
                                result.drained().forEach(topic -> stop.add(TopicResults.ok(topic)));
                                return record(List.of());
                            }
                            shared.receipts().onDrained(result.confirmed());
                            return record(result.drained());
                        }));
    }

    private CompletionStage<Void> failOver(Assessment assessment) {
        stop.chooseMode(assessment);
        FailoverOptions options = stop.options();
        Assessor assessor = shared.assessor();
        assessment.refusals().forEach(stop::refuse);
        assessment.warnings().forEach(operation::warn);
        CompletionStage<Void> chosen = options.isConsistent()
                ? CompletableFuture.completedFuture(null)
                : assessor.cuts()
                        .onForced(options.isForced() && !options.leavesModeOpen() ? stop.alreadyStopped() : List.of())
                        .thenCompose(abandoned -> shared.syncs()
                                .covered()
                                .choose(
                                        assessment.admitted(),
                                        options.keepsLatestOffsets(),
                                        assessor.cuts().offsetLimit(assessment.admitted()),
                                        assessor::syncAgeMs));
        return chosen.thenCompose(done -> assessor.gaps().store(assessment.gaps()))
                .thenCompose(
                        stored -> record(assessment.names(), assessment.gaps().addTo(options.recorded())))
                .thenRun(() -> Optional.ofNullable(assessment.cut())
                        .filter(cut -> stopped.containsAll(assessment.names()))
                        .flatMap(CutReview::loss)
                        .ifPresent(operation::warn));
    }

    private CompletableFuture<Void> record(List<String> admitted) {
        return record(admitted, stop.options().recorded());
    }

    /** Completes when the metadata has the stop. */
    private CompletableFuture<Void> record(List<String> admitted, Set<Flag> permits) {
        if (operation.hasEnded()) {
            return CompletableFuture.completedFuture(null);
        }
        List<String> topics = stop.withoutRecopies(stop.unlessForwarded(admitted), proposedRecopies.get());
        stopped.addAll(topics);
        stopped.addAll(stop.alreadyStopped());
        advance();
        // Only the response and the receipts wait for the warnings. A resumed operation finds its topics stopped.
        groupWarnings = shared.syncs()
                .groupsAtStop()
                .onStop(List.copyOf(stopped), stop.options().kind());
        CompletionStage<Void> recorded = topics.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : mirror.cluster().setDesired(mirror.name(), topics, Desired.STOPPED, permits);
        return flow.on(recorded).thenRun(() -> {
            withoutReceipt.addAll(stopped);
            leaders.broadcast(LeaderCalls::applyDesiredStates);
        });
    }

    /** A topic that has been deleted gets no receipt, so each wait checks all topics again. */
    private CompletableFuture<StopState> await(StopState state) {
        withoutReceipt.removeIf(results::isFinished);
        if (withoutReceipt.isEmpty()) {
            finished.complete(null);
        }
        return finished.thenApply(done -> state.finished());
    }

    private long released() {
        return stopped.size()
                - withoutReceipt.size()
                + stopped.stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .flatMap(topic -> mirror.partitionsOf(topic).stream())
                        .filter(mirror.leadership()::released)
                        .count();
    }

    private CompletableFuture<StopState> inspect(StopState state) {
        return leaders.statuses(stopped).thenApply(statuses -> {
            StopState next = onProgress(
                    state,
                    state.afterInspection(
                            statuses.all().mapToLong(StopRules::stepsDone).sum(), nowMs()));
            Notice reason = results.waitingFor(statuses.all())
                    .causedBy(
                            shared
                                    .assessor()
                                    .cuts()
                                    .waitingFor()
                                    .filter(any -> stop.options().isConsistent())
                                    .stream()
                                    .toList());
            operation.waitingFor(() -> reason);
            return next;
        });
    }

    private StopState onProgress(StopState before, StopState next) {
        if (next.sinceMs() > before.sinceMs()) {
            advance();
        }
        return next;
    }

    /** The progress counts the topics that applications can use, although their receipts may be missing. */
    private void advance() {
        long writable = stopped.stream()
                .filter(name -> mirror.cluster()
                        .topic(name)
                        .map(shared.receipts()::isReleased)
                        .orElse(true))
                .count();
        operation.advance(State.STOPPING, (int) writable, stopped.size());
        operation.waitingFor(() -> null);
    }

    private CompletableFuture<Void> report() {
        List<String> unfinished =
                stopped.stream().filter(topic -> !results.isFinished(topic)).toList();
        // Followers cannot fetch a range that awaits its repair, which can block the stop.
        CompletableFuture<Map<String, List<Notice>>> damage = unfinished.isEmpty()
                ? CompletableFuture.completedFuture(Map.of())
                : stop.readLedger(mirror.ledger().damage(Wait.BRIEFLY), Map.of());
        // A drain has listed the source's topics itself.
        CompletableFuture<List<String>> missingTopics = drain == null
                ? stop.read(shared.discovery().missingTopics())
                : CompletableFuture.completedFuture(List.of());
        return leaders.statuses(unfinished)
                .thenAcceptBoth(damage, (statuses, damaged) -> {
                    results.addStop(stopped, statuses);
                    unfinished.stream()
                            .flatMap(topic -> damaged.getOrDefault(topic, List.of()).stream())
                            .filter(notice -> notice.is(StatusCode.DAMAGE_PENDING))
                            .forEach(operation::warn);
                })
                .thenAcceptBoth(groupWarnings, (added, warnings) -> {
                    warnings.forEach(operation::warn);
                    stop.warnOfLateTopics();
                })
                .thenAcceptBoth(missingTopics, (added, missing) -> {
                    stop.warnOfUnmirrored(missing);
                    stop.finish(stopped);
                });
    }
}
