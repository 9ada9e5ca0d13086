package io.kagami.cli.move;

import io.kagami.cli.move.Finding.Code;
import io.kagami.cli.move.Finding.Fix;
import io.kagami.cli.move.MoveState.Stage;
import io.kagami.cli.move.Outcome.State;
import io.kagami.cli.move.Outcome.Users;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.StreamsTopics;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Follows the copy until it has caught up, and then until the applications have stopped and the topics are finished. */
final class Copy {
    private static final long TICK_MS = 50;

    private static final long TICK_MS_MAX = 500;

    /** A failure counts once it has outlasted a retry by this long. */
    private static final long RETRY_MS = 2_000;

    /** Readings of a large move take long, and must leave most of the time to the copy. */
    private static final int PAUSE_PER_READING = 4;

    private final MoveContext move;
    private final MoveState state;
    private final MoveRequest request;
    private final Predicate<String> scope;
    private final SourceReader source;
    private final Admission admission;
    private final Finish finish;
    private final LateRecords late;
    private final Set<Finding> reported = new HashSet<>();
    private final Set<String> everCaughtUp = new HashSet<>();
    private final List<Finding> lasting = new ArrayList<>();

    /** The topics whose missing records an earlier command has reported. */
    private final List<String> reportedGaps;

    private final Map<String, Long> retriedAtMs = new HashMap<>();
    private Progress progress;
    private Plan plan;
    private boolean finishing;

    /** Of the copy, or -1 if it is unknown. */
    private long remainingMs = -1;

    /** Completes when the operator has asked to finish. Null until the prompt. */
    private CompletableFuture<Boolean> reply;

    /** When a finish first had only the applications to wait for, or null. */
    private Long waitingSinceMs;

    private long caughtUpAtMs = Pauses.nowMs();

    /** When a round last ended without an outage. */
    private long respondedAtMs;

    /** Why the last attempt to finish has failed. */
    private List<Finding> setbacks = List.of();

    /** @param scope the topics that the command waits for */
    Copy(MoveContext move, MoveRequest request, Predicate<String> scope) {
        this.move = move;
        this.state = move.state();
        this.request = request;
        this.scope = scope;
        this.source = new SourceReader(move.source());
        this.admission = new Admission(move, request);
        this.finish = new Finish(move, source, request);
        this.late = new LateRecords(move, source);
        this.finishing = request.finish();
        this.reportedGaps =
                gaps(state.topicsIn(Stage.COPYING)).stream().map(Finding::topic).toList();
    }

    /** The first reading, from which the source's idle time counts. */
    GroupReader.Listing observe(ClusterMetadata metadata) {
        source.readEnds(metadata);
        return source.readGroups();
    }

    /** @param accepted null if the command continues without a plan */
    Outcome run(Plan accepted) {
        plan = accepted;
        if (plan == null) {
            readBeforeTheNode();
        } else {
            move.screen().status("Preparing the target");
            admission.begin(plan);
        }
        lasting.addAll(new StartOver(move).complete());
        move.createAcls(List.of());
        progress = new Progress(Pauses.nowMs());
        respondedAtMs = Pauses.nowMs();
        while (true) {
            long beganMs = Pauses.nowMs();
            Optional<Outcome> outcome = attemptRound();
            if (outcome.isPresent()) {
                return outcome.get();
            }
            Pauses.pause(finish.hasJustDrained() ? 0 : pauseMs(Pauses.nowMs() - beganMs));
        }
    }

    /** The rounds are frequent only when the end of the copy is near. */
    private long pauseMs(long roundMs) {
        long wantedMs = Math.max(
                roundMs * PAUSE_PER_READING,
                remainingMs > 0 || (remainingMs == 0 && finishing) ? remainingMs / 2 : TICK_MS_MAX / 2);
        return Math.max(TICK_MS, Math.min(TICK_MS_MAX, wantedMs));
    }

    /** The source's idle time then overlaps the start of the node. A failure shows again in the first round. */
    private void readBeforeTheNode() {
        try {
            observe(move.source().existing(state.topicsIn(Stage.COPYING)));
        } catch (Refused e) {
            move.screen().status("Retrying: " + e.getMessage());
        }
    }

    /** An outage of either cluster is waited for. */
    private Optional<Outcome> attemptRound() {
        try {
            Optional<Outcome> outcome = round().filter(ended -> ended.state() != State.FAILED
                    || !late.giveUpAll(ended.errors().get(0)));
            respondedAtMs = Pauses.nowMs();
            return outcome;
        } catch (Refused e) {
            move.screen().status("Retrying: " + e.getMessage());
            return isOverdue(respondedAtMs)
                    ? Optional.of(failed(List.of(Code.NO_PROGRESS.of(null, e.getMessage()))))
                    : Optional.empty();
        }
    }

    private Optional<Outcome> round() {
        Predicate<String> selected = request.filters().apply(state.selection());
        source.refresh(name -> selected.test(name) || state.topics().containsKey(name), waitingSinceMs != null);
        Set<String> open = new TreeSet<>(state.topicsIn(Stage.COPYING));
        source.topics().stream()
                .filter(name -> selected.test(name) && !state.topics().containsKey(name))
                .forEach(open::add);
        Map<String, Relay.Topic> topics = admit(open);
        Progress.Reading reading =
                progress.update(topics, source.watch().stableEnds(open), this::bytesPerOffset, Pauses.nowMs());
        remainingMs = reading.remainingMs();
        retryOnce(topics);
        List<Finding> failures = failures(topics);
        if (late.giveUp(failures)) {
            return Optional.empty();
        }
        Set<String> failed = failures.stream().map(Finding::topic).collect(Collectors.toSet());
        move.screen().warn(failures.stream().filter(reported::add).toList());
        prefer(open, failed);

        List<String> wanted = open.stream().filter(scope).toList();
        List<String> active = wanted.stream()
                .filter(name -> !failed.contains(name) && !topics.get(name).isHandedOver())
                .toList();
        List<Finding> fatal =
                failures.stream().filter(failure -> scope.test(failure.topic())).toList();
        if (!active.stream().allMatch(progress::hasCaughtUp)) {
            List<Finding> delays = delays(topics, active);
            move.screen().copying(open.size(), reading, delays.stream().limit(3).toList());
            return isOverdue(Math.max(progress.advancedAtMs(), caughtUpAtMs))
                    ? Optional.of(failed(stall(fatal, delays)))
                    : Optional.empty();
        } else if (!fatal.isEmpty()
                && (finishing || active.isEmpty() || !move.screen().mayPrompt())) {
            return Optional.of(failed(fatal));
        } else if (active.isEmpty()) {
            return conclude(wanted);
        }
        caughtUpAtMs = Pauses.nowMs();
        return finishing ? awaitApplications(wanted, active) : awaitOperator(wanted);
    }

    /** Returns the state of each open topic. */
    private Map<String, Relay.Topic> admit(Set<String> open) {
        Map<String, Relay.Topic> all = move.relay().topics();
        List<String> due = admission.due(open.stream()
                .filter(name -> !all.getOrDefault(name, Relay.Topic.ABSENT).isPushed())
                .toList());
        if (!due.isEmpty()) {
            admission.join(due, move.source().existing(due), source.readGroups());
        }
        Map<String, Relay.Topic> topics = new TreeMap<>();
        open.forEach(name -> topics.put(name, all.getOrDefault(name, Relay.Topic.ABSENT)));
        return topics;
    }

    private double bytesPerOffset(String topic) {
        return state.topics().containsKey(topic)
                ? state.topics().get(topic).bytesPerOffset()
                : MoveState.BYTES_PER_OFFSET;
    }

    /** The operator may have fixed the cause since an earlier command. */
    private void retryOnce(Map<String, Relay.Topic> topics) {
        List<String> failed = topics.keySet().stream()
                .filter(name -> topics.get(name).isPushed()
                        && !topics.get(name).failures().isEmpty()
                        && !retriedAtMs.containsKey(name))
                .toList();
        move.relay()
                .retry(failed.stream()
                        .filter(name -> topics.get(name).failures().stream().noneMatch(Copy::isFinal))
                        .toList());
        failed.forEach(name -> retriedAtMs.put(name, Pauses.nowMs()));
    }

    /** A retry would only repeat the wait that has confirmed these. */
    private static boolean isFinal(Notice failure) {
        return failure.is(StatusCode.PUSH_TARGET_REPLACED) || failure.is(StatusCode.PUSH_DIFFERS);
    }

    private List<Finding> failures(Map<String, Relay.Topic> topics) {
        List<Finding> failures = new ArrayList<>(lasting);
        topics.forEach((name, topic) -> {
            failures.addAll(admission.refusal(name));
            if (retriedAtMs.containsKey(name)
                    && Pauses.nowMs() - retriedAtMs.get(name) >= RETRY_MS
                    && !topic.isHandedOver()) {
                topic.failures().stream().limit(1).forEach(failure -> failures.add(Wording.of(name, failure)));
            }
            for (Notice note : topic.delays()) {
                if (note.is(StatusCode.COMPACTION_GAP)) {
                    failures.add(Wording.of(name, note));
                } else if (note.is(StatusCode.RETENTION_GAP)) {
                    move.lose(Wording.of(name, note));
                }
            }
        });
        return failures.stream().distinct().toList();
    }

    private List<Finding> delays(Map<String, Relay.Topic> topics, List<String> names) {
        return names.stream()
                .filter(name -> !progress.hasCaughtUp(name))
                .flatMap(name -> topics.get(name).delays().stream()
                        .filter(note -> Stream.of(
                                        StatusCode.RETENTION_GAP,
                                        StatusCode.PUSH_SKIPPED,
                                        StatusCode.PUSH_OPEN_TRANSACTION)
                                .noneMatch(note::is))
                        .limit(1)
                        .map(note -> Wording.of(name, note)))
                .toList();
    }

    /** A threatened topic goes first until it has caught up once. A failed one must not hold back the others. */
    private void prefer(Set<String> open, Set<String> failed) {
        open.stream().filter(progress::hasCaughtUp).forEach(everCaughtUp::add);
        List<String> lagging = open.stream()
                .filter(name -> !failed.contains(name) && !everCaughtUp.contains(name))
                .toList();
        List<String> urgent = lagging.stream()
                .filter(name -> state.topics().containsKey(name)
                        && state.topics().get(name).urgent())
                .toList();
        move.relay().prefer(urgent.size() == lagging.size() ? List.of() : urgent);
    }

    private Optional<Outcome> awaitOperator(List<String> wanted) {
        if (!move.screen().mayPrompt()) {
            source.readAll();
            return Optional.of(move.outcome(State.CAUGHT_UP, wanted, plan, source.users(wanted, true), List.of()));
        }
        source.refreshGroups(false);
        if (reply == null) {
            reply = move.screen().awaitFinish();
        }
        move.screen().caughtUp(wanted.size(), source.users(wanted, true));
        if (reply.isDone() && !reply.join()) {
            return Optional.of(move.outcome(State.CAUGHT_UP, wanted, plan, source.users(wanted, true), List.of()));
        }
        finishing = reply.isDone();
        return Optional.empty();
    }

    private Optional<Outcome> awaitApplications(List<String> wanted, List<String> active) {
        GroupReader.Listing groups = source.refreshGroups(true);
        if (!groups.denied().isEmpty()) {
            return Optional.of(failed(List.of(Planner.deniedGroups(groups))));
        }
        List<Finding> refusals = new ArrayList<>(gaps(active));
        refusals.removeIf(gap -> request.force() && reportedGaps.contains(gap.topic()));
        if (waitingSinceMs == null) {
            refusals.addAll(move.splitApplications(wanted, groups, this::isSettled));
            waitingSinceMs = Pauses.nowMs();
        }
        if (!refusals.isEmpty()) {
            return Optional.of(failed(refusals));
        }
        Users users = source.users(active, !request.force());
        move.screen().awaiting(users);
        if (users.isEmpty()) {
            Finish.Attempt attempt = finish.attempt(active);
            if (attempt.isDone()) {
                return conclude(wanted);
            } else if (attempt.isRefused()) {
                return Optional.of(failed(attempt.failures()));
            }
            setbacks = attempt.failures().isEmpty() ? setbacks : attempt.failures();
            move.screen().warn(setbacks.stream().filter(reported::add).toList());
        }
        if (!isOverdue(waitingSinceMs)) {
            return Optional.empty();
        }
        Finding inUse = Code.SOURCE_IN_USE.of(
                null, "applications still use the source after " + Times.duration(request.timeoutMs()));
        return Optional.of(move.outcome(
                State.FAILED, wanted, plan, users, users.isEmpty() ? stall(List.of(), List.of()) : List.of(inUse)));
    }

    /** Whether the applications of the finishing topics need not wait for this one. */
    private boolean isSettled(String topic) {
        return request.excludes(request.selection(), topic)
                || request.excludes(state.selection(), topic)
                || (state.topics().containsKey(topic)
                        && state.topics().get(topic).stage() == Stage.FINISHED);
    }

    /** The operator must accept that records are missing. Kafka Streams deletes those of a repartition topic when it has processed them. */
    private List<Finding> gaps(List<String> topics) {
        return state.losses(topics).stream()
                .filter(loss -> loss.is(StatusCode.RETENTION_GAP) && !StreamsTopics.isRepartition(loss.topic()))
                .map(loss -> new Finding(
                        loss.code(), loss.topic(), loss.text() + ". The topic can finish without them", Fix.FORCE))
                .toList();
    }

    /**
     * Empty if the source has got another topic or further records meanwhile, which must move too.
     *
     * @param handedOver the open topics, which are all handed over
     */
    private Optional<Outcome> conclude(List<String> handedOver) {
        List<String> earlier =
                state.topicsIn(Stage.FINISHED).stream().filter(scope).toList();
        source.readAll();
        if (finishing
                && awaitsLateRecords(
                        Stream.concat(handedOver.stream(), earlier.stream()).toList())) {
            return Optional.empty();
        }
        List<Finding> failures = new ArrayList<>(finish.confirm(handedOver, earlier));
        if (failures.isEmpty()
                && source.topics().stream()
                        .anyMatch(name -> scope.test(name) && !state.topics().containsKey(name))) {
            return Optional.empty();
        }
        List<String> finished =
                state.topicsIn(Stage.FINISHED).stream().filter(scope).toList();
        List<String> abandoned =
                state.topicsIn(Stage.ABANDONED).stream().filter(scope).toList();
        // An abandoned topic fails only a command that names it, or that has no other.
        Map<String, ClusterMetadata.Topic> onSource = abandoned.isEmpty()
                ? Map.of()
                : move.source().existing(abandoned).topics();
        abandoned.stream()
                .map(name -> StartOver.ofAbandoned(
                        name,
                        state.topics().get(name).written(),
                        Optional.ofNullable(onSource.get(name)).map(ClusterMetadata.Topic::topicId)))
                .forEach(finding -> {
                    if (finished.isEmpty() || request.selection().names().contains(finding.topic())) {
                        failures.add(finding);
                    } else {
                        move.warn(List.of(finding));
                    }
                });
        if (failures.isEmpty() && finished.isEmpty()) {
            failures.add(Code.NO_TOPIC.of(null, "no topic of the move matches --topics"));
        }
        return Optional.of(
                failures.isEmpty()
                        ? move.outcome(State.FINISHED, finished, plan, Users.NONE, List.of())
                        : failed(failures));
    }

    /** A topic keeps its receipt and its configs until its forgotten producer has stopped, so it is open only for a moment. */
    private boolean awaitsLateRecords(List<String> topics) {
        List<String> found = late.find(topics);
        if (found.isEmpty()) {
            return false;
        }
        Users users = source.users(found, !request.force());
        List<String> idle = found.stream()
                .filter(name -> source.watch().isIdle(List.of(name), !request.force()))
                .toList();
        if (!idle.isEmpty()) {
            late.reopen(idle);
            return true;
        }
        move.screen().awaiting(users);
        waitingSinceMs = Objects.requireNonNullElse(waitingSinceMs, Pauses.nowMs());
        return !isOverdue(waitingSinceMs);
    }

    private boolean isOverdue(long sinceMs) {
        return Pauses.nowMs() - sinceMs > request.timeoutMs();
    }

    private List<Finding> stall(List<Finding> failures, List<Finding> delays) {
        Finding stalled = Code.NO_PROGRESS.of(null, "there was no progress for " + Times.duration(request.timeoutMs()));
        return Stream.of(List.of(stalled), failures, delays, setbacks)
                .flatMap(List::stream)
                .toList();
    }

    private Outcome failed(List<Finding> failures) {
        List<String> topics = failures.stream()
                .map(Finding::topic)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return move.outcome(State.FAILED, topics, plan, Users.NONE, failures);
    }
}
