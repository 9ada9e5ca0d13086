package io.kagami.mirror.failover.restore;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.TopicStarter;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.failover.restore.core.RefillProgress;
import io.kagami.mirror.failover.restore.core.RestoreState;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.FailoverChanges;
import io.kagami.mirror.sync.FailoverChanges.Groups;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Runs one restore operation: starts stopped topics with the mark of a restore, and waits until {@link Restores} has removed it. Used on the mirror's loop only. */
public final class RestoreCommand implements Runnable, TopicStarter.Observer, Steps<RestoreState> {
    /** So many of the longest topic names fit into the value of a notice. */
    private static final int NAMES_PER_WARNING = 30;

    private final MirrorContext mirror;
    private final TopicStarter starter;
    private final FailoverChanges changes;
    private final Restores restores;
    private final MovedTopics moved;
    private final Operation operation;
    private final TopicRequest request;

    /** What is changed in each topic that has no result yet. */
    private final Map<String, List<Notice>> unfinished = new TreeMap<>();

    private int started;
    private int total;

    /** @throws io.kagami.mirror.ports.LocalCluster.Refused if a pattern is invalid, or an exclusion only works as a glob */
    public RestoreCommand(
            MirrorContext mirror,
            TopicStarter starter,
            FailoverChanges changes,
            Restores restores,
            MovedTopics moved,
            Operation operation) {
        this.mirror = mirror;
        this.starter = starter;
        this.changes = changes;
        this.restores = restores;
        this.moved = moved;
        this.operation = operation;
        this.request = operation.request().selection();
        TopicSelection.selector(List.of(), request.exclude());
        List<String> candidates =
                TopicSelection.of(mirror, request.topics(), List.of()).names();
        StopRequest patterns = new StopRequest(request.topics(), request.exclude(), request.permits(), 0);
        patterns.globError(candidates).ifPresent(error -> {
            throw new LocalCluster.Refused(Errors.INVALID_REQUEST.code(), error);
        });
        patterns.warnings(candidates).forEach(operation::warn);
    }

    @Override
    public void run() {
        TopicSelection selection = TopicSelection.of(mirror, request.topics(), request.exclude());
        List<String> toStart = new ArrayList<>();
        for (TopicResult refused : selection.refused()) {
            // An application may have deleted the topic.
            if (TopicSelector.plainName(refused.topic())
                    && mirror.cluster().topic(refused.topic()).isEmpty()) {
                toStart.add(refused.topic());
            } else {
                operation.add(refused);
            }
        }
        List<LocalTopic> byPattern = new ArrayList<>();
        int matched = selection.refused().size();
        Map<Notice, List<String>> pushed = new LinkedHashMap<>();
        for (LocalTopic topic : selection.topics()) {
            Verdict verdict = mirror.decide(topic, Command.RESTORE);
            boolean named = request.topics().contains(topic.name());
            if (verdict.isRefused() && verdict.cause().is(StatusCode.TOPIC_PUSHED) && !named) {
                pushed.computeIfAbsent(verdict.cause(), cause -> new ArrayList<>())
                        .add(topic.name());
            } else if (verdict.isRefused()) {
                operation.add(TopicResults.refused(topic.name(), verdict.cause()));
            } else if (verdict.proceeds() && topic.role().isMirrored()) {
                unfinished.put(topic.name(), new ArrayList<>());
            } else if (verdict.proceeds()) {
                toStart.add(topic.name());
                if (!TopicSelection.isNamed(request.topics(), topic.name())) {
                    byPattern.add(topic);
                }
            } else if (named || operation.precedes(topic)) {
                Notice nothing = StatusCode.NOTHING_TO_RESTORE.of();
                operation.add(
                        topic.role().isPaused()
                                ? TopicResult.of(topic.name(), Errors.NONE, nothing, StatusCode.TOPIC_PAUSED.of())
                                : TopicResult.of(topic.name(), Errors.NONE, nothing));
            } else {
                continue;
            }
            matched++;
        }
        pushed.forEach((cause, names) -> operation.warn(cause.with(Notice.SUBJECTS, Texts.some(names))));
        if (matched == 0) {
            operation.warn("no selected topic has failed over, so there is nothing to restore");
        }
        CompletableFuture<List<TopicResult>> results = moved.among(byPattern)
                .thenCompose(leftOut -> {
                    warnOfLeftOut(leftOut);
                    toStart.removeAll(Set.copyOf(leftOut));
                    return changes.groups(toStart);
                })
                .thenCompose(this::start);
        mirror.whenDone(results, this::onStarted, operation::fail);
    }

    private void warnOfLeftOut(List<String> topics) {
        for (int from = 0; from < topics.size(); from += NAMES_PER_WARNING) {
            List<String> names = topics.subList(from, Math.min(topics.size(), from + NAMES_PER_WARNING));
            operation.warn(StatusCode.RESTORE_LEAVES_OUT.of("topics", String.join(", ", names)));
        }
    }

    private CompletableFuture<List<TopicResult>> start(Map<String, Groups> byTopic) {
        List<String> names = new ArrayList<>();
        byTopic.forEach((topic, groups) -> {
            if (groups.active().isEmpty() || request.permits().contains(Permit.FORCE)) {
                names.add(topic);
                unfinished.put(topic, groupChanges(groups));
                mirror.cluster()
                        .topic(topic)
                        .filter(local -> local.role().wasDrained())
                        .ifPresent(drained -> unfinished
                                .get(topic)
                                .add(StatusCode.COMMAND_NOTE.of(
                                        "reason",
                                        "the topic was drained, so its applications may have moved here for good")));
            } else {
                operation.add(TopicResults.invalidState(
                        topic, StatusCode.RESTORE_OF_ACTIVE.of("groups", Texts.named(groups.active(), Printable::of))));
            }
        });
        total = unfinished.size();
        operation.advance(State.STARTING, started, total);
        Set<Flag> permits =
                operation.request().isDryRun() ? Set.of(Mark.RESTORE, Permit.DRY_RUN) : Set.of(Mark.RESTORE);
        return starter.startNamed(names, permits, this);
    }

    private void onStarted(List<TopicResult> results) {
        results.stream().filter(result -> result.errorCode() != 0).forEach(this::settle);
        restores.wake();
        RestoreState first = RestoreState.begin(unfinished.keySet(), nowMs());
        if (operation.request().isDryRun()) {
            preview(first);
        } else {
            mirror.onLoop(
                    new Runner<>(mirror.executor(), operation::hasEnded, this, poll(first)).start(),
                    this::onEnd,
                    operation::fail);
        }
    }

    private static List<Notice> groupChanges(Groups groups) {
        List<Notice> notices = new ArrayList<>();
        Predicate<String> idle = group -> !groups.active().contains(group);
        notices.addAll(TopicResults.naming(
                StatusCode.RESTORE_RESETS_OFFSETS,
                groups.moved().stream().filter(idle).toList()));
        notices.addAll(TopicResults.naming(
                StatusCode.RESTORE_DELETES_OFFSETS,
                groups.destinationOnly().stream().filter(idle).toList()));
        notices.addAll(TopicResults.naming(StatusCode.RESTORE_SKIPS_GROUPS, groups.active()));
        return notices;
    }

    @Override
    public Optional<TopicResult> skip(String name) {
        if (operation.hasEnded()) {
            return Optional.of(TopicResults.invalidState(name, StatusCode.OPERATION_EXPIRED.of()));
        }
        return mirror.cluster()
                .topic(name)
                .filter(topic -> !topic.role().isRestoring())
                .flatMap(topic -> operation.precedes(topic)
                        ? Optional.of(TopicResults.superseded(name))
                        : operation.expiry(name));
    }

    @Override
    public void onTopicDone(TopicResult result) {
        operation.advance(State.STARTING, ++started, total);
        String topic = result.topic();
        boolean created = mirror.cluster()
                .topic(topic)
                .filter(local -> local.role().isRestoring() || local.role().isStopped())
                .isEmpty();
        if (result.errorCode() != 0) {
            settle(result);
        } else if (created) {
            settle(TopicResults.plus(result, List.of(StatusCode.RESTORE_CREATES.of())));
        } else {
            unfinished.get(topic).addAll(0, result.causes());
            unfinished
                    .get(topic)
                    .addAll(TopicResults.listing(StatusCode.RESTORE_RESETS_CONFIGS, changes.configs(topic, true)));
            unfinished.get(topic).addAll(changes.holds(topic));
        }
    }

    private long nowMs() {
        return mirror.executor().elapsedMs();
    }

    @Override
    public boolean isFinal(RestoreState state) {
        return state.waiting().isEmpty();
    }

    @Override
    public long pauseMs(RestoreState state) {
        return Restores.POLL_MS / 2;
    }

    @Override
    public CompletionStage<RestoreState> run(RestoreState state, BooleanSupplier current) {
        return CompletableFuture.completedFuture(poll(state));
    }

    private RestoreState poll(RestoreState state) {
        RestoreState next = state.afterPoll(progress(state.waiting()), nowMs());
        if (!next.copied().equals(state.copied())) {
            operation.advance(State.RESTORING, total - next.waiting().size(), total);
        }
        return next;
    }

    private Map<String, Optional<RefillProgress>> progress(Set<String> topics) {
        return topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> topic.role().isMirroredBy(mirror.name()))
                .collect(Collectors.toMap(
                        LocalTopic::name,
                        topic ->
                                topic.role().isRestoring() ? Optional.of(restores.progress(topic)) : Optional.empty()));
    }

    /** The command would fail at its first poll for an unfinished restore that needs an operator. */
    private void preview(RestoreState first) {
        first.afterPoll(progress(first.waiting()), nowMs()).failures().forEach((topic, cause) -> {
            if (!cause.is(StatusCode.SUPERSEDED)) {
                settle(TopicResults.invalidState(topic, cause));
            }
        });
        List.copyOf(unfinished.keySet()).forEach(this::succeed);
        operation.finish();
    }

    private void onEnd(RestoreState last) {
        last.failures().forEach((topic, cause) -> settle(TopicResults.invalidState(topic, cause)));
        mirror.whenDone(changes.groups(List.copyOf(unfinished.keySet())), this::finish, failure -> {
            operation.warn("a group with members may have kept its offsets; the groups cannot be read: "
                    + Texts.reason(failure));
            finish(Map.of());
        });
    }

    /** Adds what still differs. Members may have joined or left since the preview. */
    private void finish(Map<String, Groups> byTopic) {
        byTopic.forEach((topic, groups) -> {
            unfinished.get(topic).removeIf(notice -> notice.is(StatusCode.RESTORE_SKIPS_GROUPS));
            unfinished.get(topic).addAll(TopicResults.naming(StatusCode.RESTORE_SKIPS_GROUPS, groups.active()));
        });
        unfinished.forEach((topic, notices) -> notices.addAll(changes.configDifferences(topic)));
        List.copyOf(unfinished.keySet()).forEach(this::succeed);
        operation.finish();
    }

    private void succeed(String topic) {
        settle(TopicResults.plus(TopicResults.ok(topic), unfinished.get(topic)));
    }

    private void settle(TopicResult result) {
        unfinished.remove(result.topic());
        operation.add(result);
    }
}
