package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs one handover: checks its topics, lets {@link HandoverRun} decide for all of them together, and reports. Used on the mirror's loop only. */
final class HandoverCommand implements Runnable {
    private final PushPeers peers;
    private final MirrorContext mirror;
    private final PushStages stages;
    private final Operation operation;
    private final boolean force;

    /** The topics that are not decided yet. */
    private final List<PushedTopic> open = new ArrayList<>();

    /** What there is to say of each topic that has no result yet. */
    private final Map<String, List<Notice>> notices = new TreeMap<>();

    private final List<TopicResult> refusals = new ArrayList<>();

    HandoverCommand(PushPeers peers, PushStages stages, Operation operation) {
        this.peers = peers;
        this.mirror = peers.mirror();
        this.stages = stages;
        this.operation = operation;
        this.force = operation.request().selection().permits().contains(Permit.FORCE);
    }

    @Override
    public void run() {
        operation.request().selection().topics().forEach(this::admit);
        List<String> names = open.stream().map(PushedTopic::name).toList();
        HandoverGroups groups = new HandoverGroups(peers, names, force);
        Flow.attempt(() -> {
                    Runnable release = stages.claim(names, operation);
                    return check(groups)
                            .thenCompose(checked -> operation.request().isDryRun()
                                    ? preview(groups)
                                    : retainAhead()
                                            .thenCompose(retained -> decide(groups))
                                            .thenRun(this::reportUnfinished))
                            .whenComplete((done, failure) -> release.run());
                })
                .whenComplete((done, failure) -> {
                    notices.forEach((name, said) -> operation.add(
                            failure == null ? PushResults.ok(name, said) : PushResults.failed(name, failure)));
                    refusals.forEach(operation::add);
                    operation.finish();
                });
    }

    private void admit(String name) {
        Verdict verdict = stages.decide(name, Command.HANDOVER);
        PushedTopic topic = mirror.pushed(name).orElse(null);
        if (verdict.isRefused() && verdict.cause().is(StatusCode.NOT_PUSHED) && !isStandby(name)) {
            refusals.add(PushResults.refused(name, verdict.cause()));
            return;
        }
        notices.put(
                name,
                new ArrayList<>(operation.request().isDryRun() ? List.of() : List.of(StatusCode.HANDED_OVER.of())));
        if (mirror.isFrozen()) {
            notices.get(name).add(StatusCode.FROZEN_HANDOVER.of());
        }
        if (topic != null && !verdict.isUnchanged()) {
            open.add(topic);
            mirror.cluster()
                    .topic(name)
                    .flatMap(local -> new OriginCheck(peers, local, true).notice())
                    .ifPresent(notices.get(name)::add);
            operation
                    .expiry(name)
                    .or(() -> obstacle(topic, verdict).map(cause -> PushResults.refused(name, cause)))
                    .ifPresent(refusals::add);
        }
    }

    private Optional<Notice> obstacle(PushedTopic topic, Verdict verdict) {
        return topic.push()
                .failure()
                .or(() -> Optional.ofNullable(verdict.cause()))
                .or(() -> Optional.ofNullable(mirror.config().exclude().excludedBy(topic.name()))
                        .map(StatusCode.EXCLUDED_BY_RULE::about))
                .or(new HandoverRetention(peers, operation, topic)::obstacle);
    }

    private boolean isStandby(String name) {
        return stages.isKept(name)
                || mirror.cluster()
                        .topic(name)
                        .filter(topic -> mirror.covers(name)
                                && (mirror.decide(topic, Command.HANDOVER).isUnchanged() || operation.precedes(topic)))
                        .isPresent();
    }

    /** Finds what would fail later, while the topics are still writable. An earlier coordinator has passed these checks only if it has closed them. */
    private CompletableFuture<Void> check(HandoverGroups groups) {
        boolean passed = operation.isResumed()
                && open.stream().allMatch(topic -> topic.push().stage().isReadOnly());
        if (open.isEmpty() || !refusals.isEmpty() || passed) {
            return completedFuture(null);
        }
        TargetAccess access =
                new TargetAccess(peers, open.stream().map(PushedTopic::name).toList());
        // An undo returns the topic to the cluster whose ACLs it had.
        boolean undo = operation.request().selection().permits().contains(Mark.UNDO);
        return peers.flow()
                .each(
                        open,
                        PushPeers.TOPICS_AT_ONCE,
                        topic -> peers.flow()
                                .retry(
                                        Math.min(
                                                PushPeers.RETRY_MS,
                                                operation.request().timeoutMs()),
                                        () -> checkConfigs(topic))
                                .exceptionally(failure -> {
                                    refusals.add(PushResults.refused(
                                            topic.name(),
                                            Causes.of(failure) instanceof Halt halt
                                                    ? halt.notice()
                                                    : StatusCode.HANDOVER_CANCELLED
                                                            .of()
                                                            .with("reason", Texts.why(failure))));
                                    return null;
                                }))
                .thenCompose(checked -> refuseUnlessForced(groups::missingAcls))
                .thenCompose(checked -> refuseUnlessForced(groups::otherTypes))
                .thenCompose(checked -> refusals.isEmpty()
                        ? groups.trialCommits().thenAccept(this::onTrialCommits)
                        : completedFuture(null))
                .thenCompose(checked -> refuseUnlessForced(this::compactionGap))
                .thenCompose(checked -> undo ? completedFuture(null) : refuseUnlessForced(access::exposure))
                .thenCompose(checked -> refusals.isEmpty() ? access.differences() : completedFuture(List.<Notice>of()))
                .thenAccept(found -> {
                    found.forEach(operation::warn);
                    if (mirror.config().syncs().syncsAcls()
                            && found.stream().anyMatch(each -> each.is(StatusCode.TARGET_ALLOWS_LESS))) {
                        operation.warn(StatusCode.HANDOVER_FOLLOWS_ACLS.of());
                    }
                });
    }

    private CompletableFuture<Void> refuseUnlessForced(Supplier<CompletableFuture<Optional<Notice>>> check) {
        return !refusals.isEmpty()
                ? completedFuture(null)
                : check.get().thenAccept(found -> {
                    if (found.isPresent() && !force) {
                        throw new Halt(found.get());
                    }
                    found.ifPresent(operation::warn);
                });
    }

    private void onTrialCommits(Map<String, Notice> byTopic) {
        byTopic.forEach((topic, notice) -> {
            if (force) {
                notices.get(topic).add(notice);
            } else {
                refusals.add(PushResults.refused(topic, notice));
            }
        });
    }

    private CompletableFuture<Optional<Notice>> compactionGap() {
        return peers.statuses(
                        open.stream()
                                .filter(topic -> peers.wasRelayed(topic.name()))
                                .toList(),
                        false)
                .thenApply(statuses -> statuses.stream()
                        .flatMap(status ->
                                Stream.ofNullable(status.description().notes()).flatMap(List::stream))
                        .filter(note -> note.is(StatusCode.PUSH_COMPACTION_GAP))
                        .findAny());
    }

    private CompletableFuture<Void> checkConfigs(PushedTopic topic) {
        return new HandoverRetention(peers, operation, topic)
                .checkSizes()
                .thenCompose(fits -> peers.targetOf(topic))
                .thenCompose(target -> {
                    PushPeers.requireNoMorePartitions(topic, target.partitions());
                    return peers.topics().configs(topic.name(), target.controller());
                })
                .thenCompose(configs -> {
                    Map<String, String> changes = peers.configChanges(topic).afterHandover(configs);
                    return peers.topics().alter(topic.name(), changes, true).thenRun(() -> {
                        operation.advance(State.CHECKING, 0, notices.size());
                        notices.get(topic.name()).addAll(peers.foreignConfigs(topic, configs));
                        if (!changes.isEmpty()) {
                            notices.get(topic.name())
                                    .add(StatusCode.HANDOVER_CONFIGS.of("configs", TargetConfigs.describe(changes)));
                        }
                    });
                });
    }

    private CompletableFuture<?> retainAhead() {
        return peers.flow()
                .each(
                        open,
                        1,
                        topic -> !refusals.isEmpty()
                                        || operation.isResumed()
                                        || mirror.isFrozen()
                                        || !mirror.policy().push().mirrorsBack()
                                ? completedFuture(null)
                                : new HandoverEnd(peers, topic)
                                        .retainAhead(() -> operation.advance(State.CHECKING, 0, notices.size()))
                                        .handle((retained, failure) -> failure != null
                                                && refusals.add(PushResults.refused(
                                                        topic.name(),
                                                        StatusCode.HANDOVER_CANCELLED
                                                                .of()
                                                                .with("reason", Texts.why(failure))))));
    }

    /** An application's topics must not end up on different clusters, so one refusal applies to all. */
    private Optional<Notice> cancellation() {
        if (operation.isResumed() && !mirror.policy().drain().stopsTopics()) {
            // The source stays writable, and its applications may have resumed since they were found idle.
            return Optional.of(StatusCode.HANDOVER_CANCELLED.of().with("reason", "its command has ended"));
        }
        return refusals.stream()
                .findFirst()
                .map(first -> StatusCode.HANDOVER_CANCELLED
                        .of()
                        .with("reason", "the topics move together, and " + first.topic() + " is refused"));
    }

    private void refuseOpen(List<Notice> causes) {
        for (PushedTopic topic : open) {
            notices.remove(topic.name());
            operation.add(PushResults.refused(topic.name(), causes));
        }
    }

    private CompletableFuture<Void> preview(HandoverGroups groups) {
        if (cancellation().isPresent()) {
            refuseOpen(List.of(cancellation().get()));
            return completedFuture(null);
        }
        return groups.preview()
                .thenCompose(compared -> peers.statuses(open, false))
                .thenApply(HandoverCommand::byTopic)
                .thenCompose(all -> {
                    all.forEach((name, statuses) -> {
                        notices.get(name).add(0, HandoverRun.lag(statuses));
                        notices.get(name).addAll(groups.notices(name));
                        noteOlderRecords(name, statuses);
                    });
                    return peers.flow()
                            .each(
                                    open,
                                    1,
                                    topic -> new HandoverRetention(peers, operation, topic)
                                            .removals(all.getOrDefault(topic.name(), List.of()))
                                            .thenAccept(count -> count.ifPresent(notices.get(topic.name())::add)));
                })
                .thenApply(counted -> null);
    }

    private CompletableFuture<Void> decide(HandoverGroups groups) {
        Set<String> decidedEarlier = new TreeSet<>(notices.keySet());
        open.forEach(topic -> decidedEarlier.remove(topic.name()));
        HandoverRun run =
                new HandoverRun(peers, stages, operation, open, List.copyOf(decidedEarlier), groups, this::isStandby);
        return run.start(cancellation()).thenAccept(causes -> {
            if (causes.stream().anyMatch(cause -> cause.is(StatusCode.HANDOVER_TRIAL_COMMITS))) {
                // A group has committed since the check.
                onTrialCommits(groups.trials());
                refuseOpen(cancellation().map(List::of).orElse(causes));
                return;
            } else if (!causes.isEmpty()) {
                refuseOpen(causes);
                return;
            }
            for (PushedTopic topic : open) {
                notices.get(topic.name())
                        .set(0, StatusCode.HANDED_OVER.of().with("groups", groups.moved(topic.name())));
                notices.get(topic.name()).addAll(groups.notices(topic.name()));
            }
            byTopic(run.lastStatuses()).forEach(this::noteOlderRecords);
        });
    }

    private static Map<String, List<PushStatus>> byTopic(List<PushStatus> statuses) {
        return statuses.stream()
                .collect(Collectors.groupingBy(status -> status.id().topic()));
    }

    /** They are not deleted, because the target can have the only copy of history that this cluster never had, or gave up to free a disk. */
    private void noteOlderRecords(String topic, List<PushStatus> statuses) {
        List<String> partitions = statuses.stream()
                .map(PushStatus::description)
                .filter(part -> !mirror.policy().push().dropsRecords()
                        && part.sourceStartOffset() >= 0
                        && part.sourceStartOffset() < part.destinationStartOffset())
                .map(part -> part.partition() + " (below offset " + part.destinationStartOffset() + ")")
                .toList();
        PushResults.naming(StatusCode.HANDOVER_OLDER_RECORDS, partitions).forEach(notices.get(topic)::add);
    }

    /** No topic is reported as handed over while another can still return to this cluster by {@code push --off --force}. */
    private void reportUnfinished() {
        Optional<String> pending = notices.keySet().stream()
                .filter(name -> !isStandby(name) && mirror.pushed(name).isPresent())
                .findFirst();
        for (String name : notices.keySet()) {
            if (!isStandby(name)) {
                refusals.add(PushResults.refused(
                        name,
                        mirror.pushed(name).isPresent()
                                ? stages.pending(name, Push.Stage.HANDED_OVER)
                                : StatusCode.SUPERSEDED.of()));
            } else if (pending.isPresent()) {
                refusals.add(PushResults.refused(name, StatusCode.HANDOVER_AWAITS_TOPIC.of("other", pending.get())));
            }
        }
    }
}
