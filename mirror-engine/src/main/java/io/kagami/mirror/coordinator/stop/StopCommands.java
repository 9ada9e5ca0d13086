package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.forward.ForwardReport;
import io.kagami.mirror.coordinator.forward.Switchovers;
import io.kagami.mirror.coordinator.operation.Operation;
import io.kagami.mirror.coordinator.operation.TopicResults;
import io.kagami.mirror.coordinator.start.Discovery;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.core.stop.ReceiptText;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LossLedger.Wait;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FailoverLosses;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorOperation.State;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs stop commands: writes one metadata record for all topics of a command, and responds when each has its receipt. Used on the mirror's loop only. */
public final class StopCommands {
    private static final Logger LOG = LoggerFactory.getLogger(StopCommands.class);
    /** After this time without progress, or longer for a large mirror, the operation reports what is unfinished; the partitions continue to stop. */
    private static final long IDLE_MS = 30_000;

    private static final long PROGRESS_MS = 1_000;

    /** From this many partitions, a slow disk can keep a stop from releasing any for a long time, because many take each step together. */
    private static final int LARGE_STOP_PARTITIONS = 500;

    private static final long STEPS_POLL_MS = 10_000;
    /** How long a stop waits for the successors of failed leaders before it needs {@code --force}. */
    private static final long ELECTION_MS = 12_000;

    private static final long POLL_MS = 100;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Discovery discovery;
    private final Syncs syncs;
    private final Receipts receipts;
    private final Switchovers switchovers;
    private final List<Waiting> waiting = new ArrayList<>();
    private final Map<Operation, DrainRun> drains = new LinkedHashMap<>();
    /** The topics whose recopy has been proposed, once for each proposal in flight. */
    private final List<String> proposedRecopies = new ArrayList<>();

    /**
     * @param unfinished the topics that had no receipt when they were last checked
     * @param damage by topic; it is read only when the stop is slow
     */
    private record Waiting(
            PendingStop stop,
            Set<String> topics,
            NavigableSet<String> unfinished,
            Map<String, List<Notice>> damage,
            CompletableFuture<List<Notice>> warnings) {}

    public StopCommands(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            Receipts receipts,
            Switchovers switchovers) {
        this.switchovers = switchovers;
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.discovery = discovery;
        this.syncs = syncs;
        this.receipts = receipts;
    }

    /** @throws Refused if the request is invalid */
    public Runnable command(Operation operation) {
        PendingStop stop = new PendingStop(mirror, source, operation);
        return () -> {
            stop.begin();
            if (operation.request().isDryRun()) {
                syncs.compareGroups(
                        new StopDryRun(mirror, source, leaders, receipts, switchovers.reports(), syncs, stop)::start);
            } else {
                admit(stop, mirror.executor().elapsedMs(), 0);
            }
        };
    }

    /** Each attempt requests all statuses again, because an earlier one proves nothing about a partition that has failed since. */
    private void admit(PendingStop stop, long startedAtMs, long patienceMs) {
        StopRequest request = stop.request();
        boolean forced = !stop.drains() && request.permits().contains(Permit.FORCE);
        leaders.statuses(forced ? List.of() : stop.selection().names(), patienceMs, statuses -> {
            boolean waits = !stop.drains() && statuses.all().anyMatch(PartitionStatus::isUnknown);
            long leftMs = startedAtMs
                    + ELECTION_MS
                    + leaders.allowanceMs()
                    - mirror.executor().elapsedMs();
            if (waits && leftMs > 0) {
                mirror.executor().after(leaders.pollMs(POLL_MS), () -> admit(stop, startedAtMs, leftMs));
                return;
            }
            if (waits && !mirror.leadership().quorumProblem().isEmpty()) {
                stop.operation()
                        .fail(new Refused(
                                Errors.NOT_CONTROLLER.code(),
                                "Nothing was stopped. " + mirror.leadership().quorumProblem()));
                return;
            }
            List<LocalTopic> admitted = stop.admit(statuses);
            List<String> topics = admitted.stream().map(LocalTopic::name).toList();
            if (stop.drains() && (!topics.isEmpty() || request.hasPatterns())) {
                DrainRun drain = new DrainRun(mirror, source, leaders, discovery, syncs, switchovers, stop, statuses);
                drains.keySet().removeIf(Operation::hasEnded);
                drains.put(stop.operation(), drain);
                mirror.onLoop(
                        drain.start(),
                        result -> countLosses(stop, () -> onDrained(stop, result)),
                        stop.operation()::fail);
            } else if (stop.isConsistent() && !topics.isEmpty()) {
                mirror.onLoop(
                        receipts.cuts().review(admitted, review -> {
                            if (review.refusal() != null) {
                                stop.refuse(topics, review.refusal());
                            }
                            return recordWithGap(stop, review.refusal() == null ? admitted : List.of());
                        }),
                        recorded -> {},
                        stop.operation()::fail);
            } else if (stop.drains()) {
                record(stop, topics);
            } else {
                mirror.whenDone(
                        receipts.cuts()
                                .onForced(forced && !stop.isConsistent() ? stop.alreadyStopped() : List.of())
                                .thenCompose(abandoned -> syncs.covered()
                                        .choose(admitted, stop.keepsLatestOffsets(), receipts::syncAgeMs))
                                .thenCompose(chosen -> recordWithGap(stop, admitted)),
                        recorded -> {},
                        stop.operation()::fail);
            }
        });
    }

    /** Returns the topics of the drains that had any of these. */
    public Set<String> cancelDrains(Set<String> topics) {
        Set<String> cancelled = new TreeSet<>();
        drains.values().forEach(drain -> cancelled.addAll(drain.cancel(topics)));
        return cancelled;
    }

    /** Until the proposal has ended, only a forced failover stops these topics. */
    public void onRecopyProposed(List<String> topics, CompletionStage<Void> proposal) {
        proposedRecopies.addAll(topics);
        Runnable forget = () -> topics.forEach(proposedRecopies::remove);
        mirror.onLoop(proposal, done -> forget.run(), failure -> forget.run());
    }

    private void countLosses(PendingStop stop, Runnable then) {
        mirror.whenDone(mirror.ledger().refreshCount(mirror.name()), counted -> then.run(), failure -> {
            stop.warn("the loss ledger cannot be read: " + Texts.reason(failure));
            then.run();
        });
    }

    private void onDrained(PendingStop stop, DrainRun.Result result) {
        drains.remove(stop.operation());
        long seconds = stop.request().timeoutMs() / 1000;
        result.refused().keySet().forEach(topic -> stop.add(notDrained(topic, seconds, result)));
        stop.warnOfUnmirrored(result.sourceTopics());
        ForwardReport.unconfirmed(result.forwards(), result.drained()).forEach(stop.operation()::warn);
        result.drained()
                .forEach(topic -> deletedEarlier(topic, result.statuses()).ifPresent(stop::warn));
        String losses = mirror.ledger().countAll(mirror.name()).entrySet().stream()
                .map(kind -> kind.getValue() + " " + kind.getKey())
                .collect(Collectors.joining(", "));
        if (!result.drained().isEmpty() && !losses.isEmpty()) {
            stop.warn("a drain does not undo earlier losses; across all topics of this mirror, the ledger has entries ("
                    + losses + "); see " + CommandText.of("kagami ledger --mirror {mirror}", mirror.name()));
        }
        receipts.onDrained(result.confirmed());
        record(stop, result.drained());
    }

    private TopicResult notDrained(String topic, long seconds, DrainRun.Result result) {
        List<Notice> obstacles = result.refused().get(topic);
        Notice reason = StatusCode.NOT_DRAINED.of(
                seconds, DrainRounds.describe(obstacles) + fullDisks(topic, result.statuses()));
        // The other causes name the applications. The message keeps them for clients that read no causes.
        List<Notice> causes =
                new ArrayList<>(List.of(result.isInUse(topic) ? reason.with("reason", DrainRounds.IN_USE) : reason));
        causes.addAll(result.unmoved(topic));
        for (Notice obstacle : result.isInUse(topic) ? List.<Notice>of() : obstacles) {
            if (causes.stream().noneMatch(cause -> cause.code().equals(obstacle.code()))) {
                causes.add(obstacle);
            }
        }
        return new TopicResult(topic, Errors.REQUEST_TIMED_OUT.code(), reason.text(), causes);
    }

    private String fullDisks(String topic, StatusSnapshot statuses) {
        return mirror.cluster()
                .fullDisks()
                .filter(disks -> statuses.of(topic).stream()
                        .anyMatch(part -> mirror.cluster().lacksSpace(part.id())))
                .map(disks -> "; " + disks + ". Unlike a drain, a failover needs no space")
                .orElse("");
    }

    /** A warning if the destination's retention has deleted records that the source still had at the last fetch. */
    private static Optional<String> deletedEarlier(String topic, StatusSnapshot statuses) {
        List<String> ranges = new ArrayList<>();
        for (PartitionStatus part : statuses.of(topic)) {
            part.log()
                    .filter(at -> part.fetch().sourceStart() >= 0
                            && at.startOffset() > part.fetch().sourceStart())
                    .ifPresent(at -> ranges.add("[" + part.fetch().sourceStart() + ", " + at.startOffset()
                            + ") of partition " + part.id().partition()));
        }
        return ranges.isEmpty()
                ? Optional.empty()
                : Optional.of("topic " + topic + " starts later than on the source; it lacks the offsets "
                        + Texts.some(ranges));
    }

    /** As {@link #record}, after it has stored the offset gaps that the command asks for. */
    private CompletionStage<Void> recordWithGap(PendingStop stop, List<LocalTopic> admitted) {
        List<String> topics = admitted.stream().map(LocalTopic::name).toList();
        if (!stop.hasOffsetGap() || topics.isEmpty()) {
            return record(stop, topics);
        }
        return receipts.gaps().admit(topics, stop.operation().request().offsetGap(), review -> {
            review.warnings().forEach(stop.operation()::warn);
            if (review.refusal() != null) {
                stop.refuse(topics, review.refusal());
            }
            return record(stop, review.refusal() == null ? topics : List.of());
        });
    }

    /** The stage completes when the metadata has the stop. The operation reports its failure. */
    private CompletionStage<Void> record(PendingStop stop, List<String> admitted) {
        if (stop.operation().hasEnded()) {
            return CompletableFuture.completedFuture(null);
        }
        List<String> topics = stop.withoutRecopies(admitted, Set.copyOf(proposedRecopies));
        stop.operation().advance(State.STOPPING, 0, topics.size());
        // Only the response and the receipts wait for the warnings. A resumed operation finds its topics stopped.
        CompletableFuture<List<Notice>> warnings = syncs.groupsAtStop()
                .onStop(
                        Stream.concat(topics.stream(), stop.alreadyStopped().stream())
                                .toList(),
                        stop.kind());
        if (topics.isEmpty()) {
            await(stop, topics, warnings);
            return CompletableFuture.completedFuture(null);
        }
        CompletionStage<Void> recorded = mirror.cluster()
                .setDesired(
                        mirror.name(), topics, Desired.STOPPED, stop.request().permits());
        mirror.onLoop(recorded, done -> await(stop, topics, warnings), stop.operation()::fail);
        return recorded;
    }

    private void await(PendingStop stop, List<String> recorded, CompletableFuture<List<Notice>> warnings) {
        Set<String> topics = new TreeSet<>(recorded);
        topics.addAll(stop.alreadyStopped());
        Waiting command = new Waiting(stop, topics, new TreeSet<>(topics), new HashMap<>(), warnings);
        waiting.add(command);
        leaders.broadcast(LeaderCalls::applyDesiredStates, this::respondToFinished);
        trackProgress(command, -1);
        mirror.executor().after(IDLE_MS / 2, () -> readDamage(command));
        int partitions = topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .mapToInt(LocalTopic::partitions)
                .sum();
        if (partitions >= LARGE_STOP_PARTITIONS) {
            mirror.executor().after(STEPS_POLL_MS, () -> trackSteps(command, 0));
        }
    }

    /** Followers cannot fetch a range that awaits its repair, which can block the stop. */
    private void readDamage(Waiting command) {
        if (waiting.contains(command)) {
            mirror.whenDone(
                    mirror.ledger().damage(Wait.BRIEFLY),
                    command.damage()::putAll,
                    failure -> LOG.warn("Cannot tell whether damage blocks a stop: {}", Texts.reason(failure)));
        }
    }

    /** While nothing is released, the earlier steps count as progress. Their number is bounded, so a blocked stop still times out. */
    private void trackSteps(Waiting command, long stepsBefore) {
        Operation operation = command.stop().operation();
        leaders.statuses(
                waiting.contains(command) && operation.idleMs() >= STEPS_POLL_MS ? command.topics() : List.of(),
                statuses -> {
                    if (!waiting.contains(command)) {
                        return;
                    }
                    long steps =
                            statuses.all().mapToLong(StopCommands::stepsDone).sum();
                    if (steps > stepsBefore) {
                        operation.advance(
                                State.STOPPING,
                                writable(command),
                                command.topics().size());
                    }
                    mirror.executor().after(STEPS_POLL_MS, () -> trackSteps(command, Math.max(steps, stepsBefore)));
                });
    }

    /** The steps that a status shows: STOPPING is stored, the control records are appended, they are replicated, STOPPED is stored. */
    private static int stepsDone(PartitionStatus part) {
        if (part.phase() != Phase.STOPPING) {
            return part.phase() == Phase.STOPPED ? 4 : 0;
        }
        return part.log()
                .filter(log -> log.lastBatchEpoch() == log.leaderEpoch())
                .map(log -> log.highWatermark() < log.endOffset() ? 2 : 3)
                .orElse(1);
    }

    /** The progress counts the topics that applications can use, although their receipts may be missing. */
    private int writable(Waiting command) {
        return (int) command.topics().stream()
                .filter(name ->
                        mirror.cluster().topic(name).map(receipts::isReleased).orElse(true))
                .count();
    }

    /** @param stepsBefore the writable partitions and the receipts so far */
    private void trackProgress(Waiting command, long stepsBefore) {
        Operation operation = command.stop().operation();
        long steps = command.topics().stream().filter(this::isFinished).count()
                + command.topics().stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .flatMap(topic -> mirror.partitionsOf(topic).stream())
                        .filter(mirror.leadership()::released)
                        .count();
        if (steps > stepsBefore) {
            operation.advance(
                    State.STOPPING, writable(command), command.topics().size());
        }
        if (operation.idleMs() >= IDLE_MS + 2 * leaders.allowanceMs()) {
            respond(command);
        } else if (waiting.contains(command)) {
            mirror.executor()
                    .after(leaders.pollMs(PROGRESS_MS), () -> trackProgress(command, Math.max(steps, stepsBefore)));
        }
    }

    public void onReceipt(String topic) {
        if (isFinished(topic)) {
            waiting.forEach(command -> command.unfinished().remove(topic));
            respondToFinished();
        }
    }

    /** Checks each command only up to its first unfinished topic, because this runs once per receipt. */
    private void respondToFinished() {
        for (Waiting command : List.copyOf(waiting)) {
            NavigableSet<String> unfinished = command.unfinished();
            while (!unfinished.isEmpty() && isFinished(unfinished.first())) {
                unfinished.pollFirst();
            }
            if (unfinished.isEmpty()) {
                respond(command);
            }
        }
    }

    /** A receipt is written only after all partitions are writable. */
    private boolean isFinished(String name) {
        return mirror.cluster()
                .topic(name)
                .map(topic -> receipts.of(topic) != null)
                .orElse(true);
    }

    private void respond(Waiting command) {
        if (!waiting.remove(command)) {
            return;
        }
        PendingStop stop = command.stop();
        List<String> unfinished =
                command.topics().stream().filter(topic -> !isFinished(topic)).toList();
        if (stop.isConsistent()) {
            reportCut(stop.operation(), command.topics(), unfinished.isEmpty());
        }
        unfinished.stream()
                .flatMap(topic -> command.damage().getOrDefault(topic, List.of()).stream())
                .filter(notice -> notice.is(StatusCode.DAMAGE_PENDING))
                .forEach(stop.operation()::warn);
        leaders.statuses(unfinished, statuses -> {
            command.topics().forEach(topic -> stop.add(result(topic, stop.operation(), statuses)));
            mirror.whenDone(
                    command.warnings(),
                    warnings -> {
                        warnings.forEach(stop.operation()::warn);
                        stop.finish(command.topics());
                    },
                    stop.operation()::fail);
        });
    }

    /** Only the receipts show whether a consistent failover has reached its cut. */
    private void reportCut(Operation operation, Set<String> topics, boolean finished) {
        List<Receipt> written = topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .map(receipts::of)
                .filter(Objects::nonNull)
                .toList();
        List<Receipt.Cut> reached =
                written.stream().map(Receipt::cut).filter(Objects::nonNull).toList();
        if (written.stream().anyMatch(Receipt::cutMissed)) {
            operation.warn(StatusCode.CUT_MISSED.of());
        } else if (finished && !reached.isEmpty()) {
            long ageMs = reached.stream().mapToLong(Receipt.Cut::ageMs).max().orElseThrow();
            operation.inform(
                    StatusCode.CUT_REACHED.of(LossText.durationRoundedUp(ageMs)).with("ageMs", ageMs));
            if (reached.stream().anyMatch(Receipt.Cut::counted)) {
                operation.warn(StatusCode.CUT_COUNTED.of());
            }
        }
    }

    private TopicResult result(String name, Operation operation, StatusSnapshot statuses) {
        Optional<LocalTopic> topic = mirror.cluster().topic(name);
        Receipt receipt = topic.map(receipts::of).orElse(null);
        if (receipt != null) {
            if (operation.request().selection().permits().contains(Permit.OFFSET_GAP)
                    && receipt.partitions().stream().anyMatch(row -> row.offsetGap() == null)) {
                return TopicResults.invalidState(name, StatusCode.OFFSET_GAP_MISSED.of());
            }
            String line = ReceiptText.line(receipt);
            if (operation.precedes(topic.get())) {
                return new TopicResult(name, (short) 0, line, List.of(), FailoverLosses.of(receipt));
            }
            Notice earlier = StatusCode.ALREADY_STOPPED.of(
                    Instant.ofEpochMilli(receipt.stoppedAtMs()).truncatedTo(ChronoUnit.SECONDS), line);
            return new TopicResult(name, (short) 0, earlier.text(), List.of(earlier), FailoverLosses.of(receipt));
        }
        if (topic.isEmpty()) {
            return TopicResults.ok(name);
        }
        String notes = Texts.some(statuses.of(name).stream()
                .filter(part -> part.note() != null)
                .map(part -> "partition " + part.id().partition() + ": " + part.note())
                .toList());
        Notice missing = statuses.of(name).stream().allMatch(PartitionStatus::writable)
                ? StatusCode.RECEIPT_PENDING.of()
                : StatusCode.STOP_PENDING.of().with("partitions", notes.isEmpty() ? null : notes);
        String quorum = mirror.leadership().quorumProblem();
        missing = missing.with("disks", mirror.cluster().fullDisks().orElse(null));
        return TopicResult.of(name, Errors.REQUEST_TIMED_OUT, missing.with("quorum", quorum.isEmpty() ? null : quorum));
    }
}
