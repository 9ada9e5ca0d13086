package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.operation.Operation;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.FailoverChanges;
import io.kagami.mirror.sync.FailoverChanges.Groups;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorOperation;
import io.kagami.protocol.MirrorOperation.State;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.Errors;

/** Runs one restore operation: starts stopped topics with the mark of a restore, and waits until {@link Restores} has removed it. Used on the mirror's loop only. */
final class RestoreCommand implements Runnable, TopicStarter.Observer {
    /** Shorter than the limit of every operation, so that each topic gets its own reason. */
    private static final long IDLE_MS = MirrorOperation.IDLE_MS_MAX - 10_000;

    private final MirrorContext mirror;
    private final TopicStarter starter;
    private final FailoverChanges changes;
    private final Restores restores;
    private final Operation operation;
    private final TopicRequest request;

    /** What is changed in each topic that has no result yet. */
    private final Map<String, List<Notice>> unfinished = new TreeMap<>();

    private int started;
    private int total;

    /** @throws io.kagami.mirror.ports.LocalCluster.Refused if a pattern is invalid, or an exclusion only works as a glob */
    RestoreCommand(
            MirrorContext mirror,
            TopicStarter starter,
            FailoverChanges changes,
            Restores restores,
            Operation operation) {
        this.mirror = mirror;
        this.starter = starter;
        this.changes = changes;
        this.restores = restores;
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
        int matched = selection.refused().size();
        for (LocalTopic topic : selection.topics()) {
            if (topic.desired() == Desired.STOPPED) {
                toStart.add(topic.name());
            } else if (topic.isRestoring()) {
                unfinished.put(topic.name(), new ArrayList<>());
            } else if (request.topics().contains(topic.name()) || operation.precedes(topic)) {
                operation.add(TopicResult.of(topic.name(), Errors.NONE, StatusCode.NOTHING_TO_RESTORE.of()));
            } else {
                continue;
            }
            matched++;
        }
        if (matched == 0) {
            operation.warn("no selected topic has failed over, so there is nothing to restore");
        }
        changes.groups(toStart, this::start, operation::fail);
    }

    private void start(Map<String, Groups> byTopic) {
        List<String> names = new ArrayList<>();
        byTopic.forEach((topic, groups) -> {
            if (groups.active().isEmpty() || request.permits().contains(Permit.FORCE)) {
                names.add(topic);
                unfinished.put(topic, groupChanges(groups));
                mirror.cluster()
                        .topic(topic)
                        .filter(local -> local.permits().contains(Permit.DRAIN))
                        .ifPresent(drained -> unfinished.get(topic).add(StatusCode.RESTORE_OF_DRAINED.of()));
            } else {
                operation.add(TopicResults.invalidState(
                        topic, StatusCode.RESTORE_OF_ACTIVE.of(Texts.named(groups.active(), Printable::of))));
            }
        });
        total = unfinished.size();
        operation.advance(State.STARTING, started, total);
        Set<Permit> permits =
                operation.request().isDryRun() ? Set.of(Permit.RESTORE, Permit.DRY_RUN) : Set.of(Permit.RESTORE);
        starter.startNamed(
                names,
                permits,
                this,
                results -> {
                    results.stream().filter(result -> result.errorCode() != 0).forEach(this::settle);
                    if (operation.request().isDryRun()) {
                        // The wait refuses the others at once, as in the command.
                        List.copyOf(unfinished.keySet()).stream()
                                .filter(name -> mirror.cluster()
                                        .topic(name)
                                        .filter(LocalTopic::isRestoring)
                                        .filter(topic -> restores.pending(topic).needsOperator())
                                        .isEmpty())
                                .forEach(this::succeed);
                    }
                    restores.wake();
                    await(List.of());
                },
                operation::fail);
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
                .filter(topic -> !topic.isRestoring())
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
                .filter(local -> local.isRestoring() || local.desired() == Desired.STOPPED)
                .isEmpty();
        if (result.errorCode() != 0) {
            settle(result);
        } else if (created) {
            settle(TopicResults.plus(result, List.of(StatusCode.RESTORE_CREATES.of())));
        } else {
            unfinished.get(topic).addAll(0, result.causes());
            unfinished
                    .get(topic)
                    .addAll(TopicResults.naming(StatusCode.RESTORE_RESETS_CONFIGS, changes.configs(topic, true)));
        }
    }

    /** @param before what each unfinished topic had copied at the previous poll */
    private void await(List<Long> before) {
        List<Long> copied = new ArrayList<>();
        List<String> restored = new ArrayList<>();
        for (String name : List.copyOf(unfinished.keySet())) {
            LocalTopic topic = mirror.cluster()
                    .topic(name)
                    .filter(local -> mirror.covers(name))
                    .orElse(null);
            if (topic == null) {
                settle(TopicResults.superseded(name));
            } else if (!topic.isRestoring()) {
                restored.add(name);
            } else if (restores.pending(topic).needsOperator() || operation.idleMs() >= IDLE_MS) {
                settle(TopicResults.invalidState(
                        name,
                        StatusCode.RESTORE_PENDING
                                .of()
                                .with("reason", restores.pending(topic).reason())));
            } else {
                copied.add(restores.pending(topic).copied());
            }
        }
        if (!copied.equals(before)) {
            operation.advance(State.RESTORING, total - copied.size(), total);
        }
        if (copied.isEmpty() || operation.hasEnded()) {
            changes.groups(restored, this::finish, failure -> {
                operation.warn("a group with members may have kept its offsets; the groups cannot be read: "
                        + Texts.reason(failure));
                finish(Map.of());
            });
        } else {
            mirror.executor().after(Restores.POLL_MS / 2, () -> await(copied));
        }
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
