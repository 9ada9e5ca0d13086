package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.RejoinGate;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.mirror.source.TargetLogs;
import io.kagami.mirror.status.Findings;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The entry point of this package: the commands and the status of one mirror's pushes. Used on the mirror's loop only. */
public final class Pushes {
    private static final int NOTES_MAX = 5;

    private final PushPeers peers;
    /** To an undo, the cluster is the source. */
    private final PushPeers undoPeers;

    private final PushStages stages;
    private Function<String, CompletableFuture<SavedTarget>> undos = topic -> completedFuture(SavedTarget.NONE);

    public Pushes(
            MirrorContext mirror,
            int term,
            SourceCluster cluster,
            MirrorPeers nodes,
            Syncs syncs,
            Tails tails,
            RejoinGate rejoin) {
        Function<SourceCluster, PushPeers> peersOn = side -> {
            TargetClient client = new TargetClient(mirror.flow(), side);
            return new PushPeers(
                    mirror,
                    term,
                    nodes,
                    client,
                    new TargetLogs(client),
                    new TargetGroups(client),
                    new TargetReaders(client),
                    syncs,
                    tails,
                    rejoin);
        };
        this.peers = peersOn.apply(cluster);
        this.undoPeers = peersOn.apply(cluster.asSource());
        this.stages = new PushStages(peers);
    }

    public Runnable push(Operation operation) {
        return new PushCommand(peersOf(operation), stages, operation, undos);
    }

    /** @param saved tells the push of an undo what it need not salvage of a topic */
    public UndoTarget forUndos(Function<String, CompletableFuture<SavedTarget>> saved) {
        undos = saved;
        return new UndoTarget(undoPeers);
    }

    public Runnable handOver(Operation operation) {
        return new HandoverCommand(peersOf(operation), stages, operation);
    }

    /** All topics of an undo's step belong to that undo. */
    private PushPeers peersOf(Operation operation) {
        TopicRequest selection = operation.request().selection();
        return selection.permits().contains(Mark.UNDO)
                ? undoPeers.forTopic(selection.topics().get(0))
                : peers;
    }

    /** The first call must follow the resumed operations, whose topics it would otherwise reopen. */
    public void onMetadata() {
        stages.onMetadata();
    }

    public void configured() {
        stages.configured();
    }

    /** Also cancels a handover that is not decided. */
    public CompletableFuture<List<TopicResult>> pause(List<PushedTopic> topics) {
        return change(topics, Command.PAUSE, topic -> true, topic -> topic.paused(true));
    }

    /** As {@link #pause}, and waits until the leaders write no more. */
    public CompletableFuture<?> silence(List<PushedTopic> topics) {
        return pause(topics)
                .thenCompose(paused ->
                        peers.flow().each(topics, Integer.MAX_VALUE, topic -> peers.awaitRelease(topic.name())));
    }

    public CompletableFuture<List<TopicResult>> resume(List<PushedTopic> topics) {
        return change(topics, Command.RESUME, topic -> true, topic -> topic.paused(false));
    }

    /** Sets the target's configs again, and waits a few seconds for the failed partitions to check its logs. */
    public CompletableFuture<List<TopicResult>> recover(List<PushedTopic> topics) {
        List<PushedTopic> failed = topics.stream()
                .filter(topic -> topic.push().failure().isPresent())
                .toList();
        return change(
                        topics,
                        Command.RECOVER,
                        topic -> topic.push().failure().isPresent(),
                        topic -> new StageChange(
                                topic.topicId(),
                                topic.push().index(),
                                Push.Stage.PREPARING,
                                topic.push().paused(),
                                true))
                .thenCompose(results -> peers.await(
                                PushPeers.RETRY_MS / 2, () -> failed.stream().allMatch(this::isChecked))
                        .thenApply(checked -> results.stream()
                                .map(result -> peers.mirror()
                                        .pushed(result.topic())
                                        .flatMap(topic -> topic.push().failure())
                                        .map(cause -> PushResults.refused(result.topic(), cause))
                                        .orElse(result))
                                .toList()));
    }

    /** Both a new failure and a new round take a generation. */
    private boolean isChecked(PushedTopic before) {
        return peers
                .mirror()
                .pushed(before.name())
                .map(PushedTopic::push)
                .filter(push -> !push.paused() && push.id() == before.push().id())
                .stream()
                .allMatch(push -> IntStream.range(0, push.partitions().size())
                        .allMatch(number -> push.partitions().get(number).generation()
                                > before.push().partitions().get(number).generation()));
    }

    private CompletableFuture<List<TopicResult>> change(
            List<PushedTopic> selected,
            Command command,
            Predicate<PushedTopic> applies,
            Function<PushedTopic, StageChange> change) {
        if (selected.isEmpty()) {
            return completedFuture(List.of());
        }
        return peers.flow().retry(PushPeers.RETRY_MS / 4, () -> {
            List<TopicResult> results = new ArrayList<>();
            List<StageChange> changes = new ArrayList<>();
            for (PushedTopic before : selected) {
                PushedTopic topic = peers.mirror().pushed(before.name()).orElse(null);
                Verdict verdict = stages.decide(before.name(), command);
                if (topic == null) {
                    results.add(PushResults.refused(before.name(), StatusCode.SUPERSEDED.of()));
                } else if (verdict.isRefused()) {
                    results.add(PushResults.refused(topic.name(), verdict.cause()));
                } else {
                    results.add(PushResults.ok(topic.name(), List.of()));
                    if (verdict.proceeds() && applies.test(topic)) {
                        changes.add(change.apply(topic));
                    }
                }
            }
            return peers.change(changes).thenApply(stored -> results);
        });
    }

    public CompletableFuture<List<MirrorTopicDescription>> describe(List<PushedTopic> topics, boolean withPartitions) {
        return peers.statuses(withPartitions ? topics : List.of(), false).thenApply(statuses -> {
            Map<String, List<MirrorPartitionDescription>> byTopic = statuses.stream()
                    .collect(Collectors.groupingBy(
                            status -> status.id().topic(), Collectors.mapping(this::description, Collectors.toList())));
            return topics.stream()
                    .map(topic -> new MirrorTopicDescription(
                            topic.name(),
                            topic.topicId(),
                            (!peers.mirror().policy().push().mirrorsBack() && stages.isKept(topic.name())
                                            ? PushState.HANDED_OVER
                                            : topic.push().state())
                                    .name(),
                            List.of(),
                            byTopic.getOrDefault(topic.name(), List.of())))
                    .toList();
        });
    }

    private MirrorPartitionDescription description(PushStatus status) {
        MirrorPartitionDescription part = status.description();
        return part.retryAttempt() < 0 && part.error() != null
                ? part.withError(shown(peers.mirror(), status.id(), part.error()))
                : part;
    }

    /** The remedy of a push's own failure would take the topic away from its undo. */
    private static Notice shown(MirrorContext mirror, MirrorPartition id, Notice failure) {
        return mirror.isStoppedByUndo(id.topic())
                ? StatusCode.UNDO_WRITE_FAILED.of("reason", failure.cause()).causedBy(List.of(failure))
                : failure;
    }

    /** What needs an operator. The list is bounded. */
    public List<Notice> notes(List<PushedTopic> topics) {
        return Stream.concat(
                        Stream.of(failure(peers.mirror(), topics), kept(topics), laterTopics(peers.mirror(), topics))
                                .flatMap(Optional::stream),
                        topics.stream()
                                .filter(topic -> stages.hasProblem(topic.name()))
                                .limit(NOTES_MAX)
                                .map(topic -> stages.pending(
                                                topic.name(), topic.push().stage())
                                        .with(Notice.SUBJECTS, topic.name())))
                .toList();
    }

    private Optional<Notice> kept(List<PushedTopic> topics) {
        List<String> names =
                topics.stream().map(PushedTopic::name).filter(stages::isKept).toList();
        return names.isEmpty() || !peers.mirror().isFrozen()
                ? Optional.empty()
                : Optional.of(StatusCode.FROZEN_HANDOVER.of().with(Notice.SUBJECTS, Texts.some(names)));
    }

    /** Names the topics that the sources of these relays have got since, and that need a push of their own. */
    public static Optional<Notice> laterTopics(MirrorContext mirror, List<PushedTopic> topics) {
        Map<String, Long> firstPushes = new TreeMap<>();
        topics.forEach(topic -> mirror.cluster()
                .topic(topic.name())
                .filter(local -> local.role().isRelayed())
                .ifPresent(
                        local -> firstPushes.merge(local.mirror(), topic.push().id(), Math::min)));
        List<String> later = firstPushes.entrySet().stream()
                .flatMap(first -> mirror.cluster().topicsOf(first.getKey()).stream()
                        .filter(topic -> topic.role().isFetched() && topic.desiredIndex() > first.getValue()))
                .map(LocalTopic::name)
                .filter(name -> mirror.pushes().find(name).isEmpty())
                .sorted()
                .toList();
        return TopicResults.naming(StatusCode.LATER_TOPICS_NOT_RELAYED, later).stream()
                .findFirst();
    }

    /** Names all failed partitions, with the cause of the first. */
    public static Optional<Notice> failure(MirrorContext mirror, List<PushedTopic> topics) {
        Map<MirrorPartition, Notice> failed = new LinkedHashMap<>();
        topics.forEach(topic -> topic.partitions()
                .forEach(id -> failed.computeIfAbsent(
                        id, key -> topic.push().partitions().get(id.partition()).failure())));
        return failed.entrySet().stream()
                .findFirst()
                .map(first -> StatusCode.PUSH_FAILED.of(
                        "partitions",
                        Texts.named(failed.keySet(), MirrorPartition::toString),
                        "reason",
                        Reason.of(shown(mirror, first.getKey(), first.getValue())::text)));
    }

    /** The ranges whose visible records must be equal. */
    public CompletableFuture<VerifyMirrorTopicsResponse> verify(List<PushedTopic> topics) {
        return peers.statuses(topics, false).thenApply(statuses -> {
            List<VerifyRange> ranges = new ArrayList<>();
            Findings unknown = new Findings();
            Findings different = new Findings();
            for (PushStatus status : statuses) {
                MirrorPartitionDescription part = description(status);
                if (part.error() != null) {
                    different.add(part.error(), status.id().toString());
                } else if (part.destinationOffset() < 0) {
                    unknown.add(
                            part.notes().isEmpty()
                                    ? StatusCode.LOG_OFFLINE.of()
                                    : part.notes().get(0),
                            status.id().toString());
                } else {
                    ranges.add(new VerifyRange(
                            status.id().topic(),
                            part.partition(),
                            part.destinationStartOffset(),
                            part.destinationOffset(),
                            -1,
                            part.sourceOffset(),
                            status.sizeInBytes()));
                }
            }
            return new VerifyMirrorTopicsResponse(
                    (short) 0,
                    null,
                    ranges,
                    Stream.concat(
                                    different.as(Severity.ERROR, FindingKind.PUSH).stream(),
                                    unknown.as(Severity.UNKNOWN, FindingKind.RECORDS).stream())
                            .toList());
        });
    }
}
