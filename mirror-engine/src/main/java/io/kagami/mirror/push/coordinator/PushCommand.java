package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Runs one operation that starts or ends pushes. Its topics are names, which the receiving broker has authorized. Used on the mirror's loop only. */
final class PushCommand implements Runnable {
    private static final long HEARTBEAT_MS = 5_000;

    private final PushPeers peers;
    private final MirrorContext mirror;
    private final PushStages stages;
    private final Operation operation;
    private final TopicRequest request;
    private final Function<String, CompletableFuture<SavedTarget>> undos;
    private final TargetAccess access;
    private int done;
    private boolean salvageReported;

    PushCommand(
            PushPeers peers,
            PushStages stages,
            Operation operation,
            Function<String, CompletableFuture<SavedTarget>> undos) {
        this.undos = undos;
        this.peers = peers;
        this.mirror = peers.mirror();
        this.stages = stages;
        this.operation = operation;
        this.request = operation.request().selection();
        this.access = new TargetAccess(peers, request.topics());
    }

    @Override
    public void run() {
        heartbeat();
        CompletableFuture<Void> compared = ends()
                ? completedFuture(null)
                : access.differences().thenAccept(found -> found.forEach(operation::warn));
        compared.thenCompose(warned -> peers.flow()
                        .each(
                                request.topics(),
                                PushPeers.TOPICS_AT_ONCE,
                                name -> Flow.attempt(() -> runTopic(name))
                                        .exceptionally(failure -> PushResults.failed(name, failure))
                                        .thenAccept(result -> {
                                            operation.add(result);
                                            done++;
                                            salvageReported |= result.causes().stream()
                                                    .anyMatch(cause -> cause.is(StatusCode.PUSH_SALVAGED));
                                        })))
                .thenCompose(all -> warnOfEarlierSalvage())
                .thenCompose(warned -> ends() || !peers.client().cluster().isReachable()
                        ? completedFuture(Optional.<Notice>empty())
                        : new HandoverGroups(peers, request.topics()).missingAcls())
                .whenComplete((denied, failure) -> {
                    if (failure == null) {
                        denied.ifPresent(operation::warn);
                    } else {
                        operation.warn("the target's ACLs for the groups were not checked: " + Texts.reason(failure));
                    }
                    operation.finish();
                });
    }

    /** The repetition of a running push sends nothing more. */
    private CompletableFuture<Void> requireProtection(LocalTopic local) {
        return local.role().isPushed() && !request.permits().contains(Permit.RECREATE)
                ? completedFuture(null)
                : access.requireProtection(local.name());
    }

    /** An interrupted or failed attempt may have salvaged records without reporting them. Only the ledger knows of those. */
    private CompletableFuture<?> warnOfEarlierSalvage() {
        if (ends() || (salvageReported && !operation.isResumed())) {
            return completedFuture(null);
        }
        return peers.flow()
                .retry(operation.isResumed() ? PushPeers.RETRY_MS : 0, this::countSalvageFiles)
                .handle((files, failure) -> {
                    if (failure == null && files > 0) {
                        operation.warn(StatusCode.PUSH_SALVAGED_EARLIER
                                .of("files", files)
                                .with("mirror", mirror.name()));
                    } else if (failure != null) {
                        operation.warn("the ledger was not checked for the kept records of earlier attempts: "
                                + Texts.reason(failure));
                    }
                    return null;
                });
    }

    /** The mirror's count spares most pushes the reading of the ledger. */
    private CompletionStage<Long> countSalvageFiles() {
        LedgerEntry.Kind kind = LedgerEntry.Kind.TARGET_SALVAGED;
        Set<String> topics = Set.copyOf(request.topics());
        return mirror.ledger()
                .refreshCount(mirror.name())
                .thenCompose(refreshed ->
                        mirror.ledger().countAll(mirror.name()).containsKey(kind.name())
                                ? mirror.ledger()
                                        .countUnacknowledged(entry -> entry.kind() == kind
                                                && entry.mirror().equals(mirror.name())
                                                && topics.contains(entry.topic()))
                                        .thenApply(counts -> counts.getOrDefault(kind, 0L))
                                : completedFuture(0L));
    }

    private boolean ends() {
        return request.permits().contains(Permit.OFF);
    }

    /** A salvage reads whole logs. Each of its steps has a timeout of its own. */
    private void heartbeat() {
        if (!operation.hasEnded()) {
            operation.advance(
                    operation.request().isDryRun() ? State.CHECKING : State.PREPARING,
                    done,
                    request.topics().size());
            mirror.executor().after(HEARTBEAT_MS, this::heartbeat);
        }
    }

    private CompletableFuture<TopicResult> runTopic(String name) {
        LocalTopic local = mirror.cluster()
                .topic(name)
                .orElseThrow(() -> new Refused(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION.code(), "the topic does not exist on this cluster"));
        Optional<Push> push = mirror.pushes().find(name).map(PushedTopic::push);
        boolean running = local.role().isPushed()
                && !(local.role().forPusher() instanceof TopicRole.Pushed pushed && pushed.ending());
        if (running == ends() || push.flatMap(Push::failure).isPresent()) {
            if (operation.expiry(name).isPresent()) {
                return completedFuture(operation.expiry(name).get());
            } else if (operation.isResumed()
                    && running == ends()
                    && push.filter(found -> operation.precedes(ends() ? found.id() : found.index()))
                            .isPresent()) {
                throw new Halt(StatusCode.SUPERSEDED.of());
            }
        }
        Runnable release = stages.claim(List.of(name), operation);
        return Flow.attempt(() -> ends() ? end(name) : start(local))
                .whenComplete((result, failure) -> release.run())
                .thenCompose(
                        result -> result.errorCode() != 0 || operation.request().isDryRun()
                                ? completedFuture(result)
                                : awaitConfigs(result))
                .thenCompose(result -> ends() && !forced() && result.errorCode() == 0 && running
                        ? withForeignConfigs(result, new PushedTopic(name, local.topicId(), push.orElseThrow()))
                        : completedFuture(result))
                .thenApply(result -> ends() && result.errorCode() == 0 ? withFillers(result) : result);
    }

    private TopicResult withFillers(TopicResult result) {
        List<Integer> filled = mirror.pushes()
                .find(result.topic())
                .map(topic -> topic.push().filledPartitions())
                .orElse(List.of());
        return PushResults.ok(
                result.topic(),
                Stream.concat(result.causes().stream(), PushResults.naming(StatusCode.PUSH_FILLERS_LEFT, filled))
                        .toList());
    }

    private boolean forced() {
        return request.permits().contains(Permit.FORCE);
    }

    private CompletableFuture<TopicResult> withForeignConfigs(TopicResult result, PushedTopic topic) {
        return peers.topics()
                .describe(topic.name())
                .thenCompose(target -> target.id().equals(topic.push().target().topicId())
                        ? peers.topics()
                                .configs(topic.name(), target.controller())
                                .thenApply(
                                        configs -> PushResults.ok(topic.name(), peers.foreignConfigs(topic, configs)))
                        : completedFuture(result))
                .exceptionally(failure -> {
                    operation.warn("the target's configs of " + topic.name()
                            + " were not checked for the changes of others: " + Texts.reason(failure));
                    return result;
                });
    }

    private CompletableFuture<TopicResult> start(LocalTopic local) {
        String rule = mirror.config().exclude().excludedBy(local.name());
        Verdict verdict = stages.decide(local.name(), Command.PUSH);
        if (verdict.isRefused()) {
            throw new Halt(verdict.cause());
        } else if (rule != null) {
            // The mirror would not copy it back after the handover.
            throw new Halt(StatusCode.EXCLUDED_BY_RULE.of("rule", rule));
        } else if (mirror.policy().push().dropsRecords() && request.permits().contains(Permit.RECREATE)) {
            throw new Halt(StatusCode.NOT_ON_BUFFER.of("action", "push a topic again from its start"));
        }
        requireNoEarlierStart(local.name());
        return (request.permits().contains(Mark.UNDO)
                        ? undos.apply(local.name())
                        : requireProtection(local).thenApply(allowed -> SavedTarget.NONE))
                .thenCompose(saved -> new PushStart(peers, operation, local, saved).start());
    }

    /** Another mirror's operation may have deleted its target's topic, and must not lose the topic before it has stored its push. */
    private void requireNoEarlierStart(String topic) {
        for (String other : mirror.cluster().mirrorNames()) {
            Stream<StoredOperation> earlier = mirror.cluster().operations().of(other).stream()
                    .filter(stored -> !other.equals(mirror.name()) && !operation.precedes(stored.index()));
            StoredOperation.startingPush(other, earlier, topic).ifPresent(refusal -> {
                throw new Halt(refusal);
            });
        }
    }

    private CompletableFuture<TopicResult> end(String name) {
        boolean force = forced();
        return peers.flow().retry(PushPeers.RETRY_MS, () -> {
            Verdict verdict = stages.decide(name, Command.PUSH_OFF).withForce(force);
            if (verdict.isRefused()) {
                throw new Halt(verdict.cause());
            }
            PushedTopic topic = mirror.pushes().find(name).orElseThrow(() -> new Halt(StatusCode.NOT_PUSHED.of()));
            boolean unchanged = operation.request().isDryRun() || verdict.isUnchanged();
            boolean forgets = force
                    && !operation.request().isDryRun()
                    && topic.push().memory().recreation() != null;
            return peers.change(unchanged ? List.of() : List.of(topic.to(force ? Push.Stage.OFF : Push.Stage.ENDING)))
                    .thenCompose(stored ->
                            forgets ? peers.remember(topic.topicId(), TargetMemory.NONE) : completedFuture(null))
                    .thenApply(stored -> PushResults.ok(
                            name,
                            force && verdict.proceeds() ? List.of(StatusCode.PUSH_CONFIGS_KEPT.of()) : List.of()));
        });
    }

    private CompletableFuture<TopicResult> awaitConfigs(TopicResult result) {
        Push.Stage stage = ends() ? Push.Stage.ENDING : Push.Stage.PREPARING;
        return peers.await(
                        PushProgress.FENCE_MS + PushPeers.RETRY_MS,
                        () -> mirror.pushed(result.topic())
                                .filter(topic -> topic.push().stage() == stage)
                                .isEmpty())
                .thenApply(set ->
                        set ? result : PushResults.refused(result.topic(), stages.pending(result.topic(), stage)));
    }
}
