package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Runner;
import io.kagami.mirror.operation.Steps;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.coordinator.core.StartState;
import io.kagami.mirror.push.coordinator.core.StartState.Step;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Runs the steps of one {@link StartState}. The end of the command does not cancel them, because a deleted topic must be created again. Each step that
 * removes or stores something checks for that itself. Used on the mirror's loop only.
 */
final class PushStart implements Steps<StartState> {
    private final PushPeers peers;
    private final Operation operation;
    private final LocalTopic local;
    private final SavedTarget kept;
    private final TopicFacts.Options options;

    /** The topic's push when the command came, or null. */
    private final Push running;

    /** The plan that the command reports. */
    private PushPlan plan;

    /** The plan for the topic that is pushed to. It differs from the first if that topic had to be prepared. */
    private PushPlan finalPlan;

    /** As OBSERVE has last seen it. */
    private Topic target;

    /** By partition, the offset below which the salvaged topic is equal on both clusters. */
    private List<Long> commonOffsets = List.of();

    /** What is stored of the deleted topic, or null. */
    private Recreation saved;

    /** @param kept what an undo has of the target's records */
    PushStart(PushPeers peers, Operation operation, LocalTopic local, SavedTarget kept) {
        this.peers = peers;
        this.operation = operation;
        this.local = local;
        this.kept = kept;
        this.options = TopicFacts.Options.of(operation.request().selection());
        this.running =
                peers.mirror().pushed(local.name()).map(PushedTopic::push).orElse(null);
    }

    CompletableFuture<TopicResult> start() {
        StartState first = StartState.begin(running != null, options.mayRecreate(), nowMs());
        return new Runner<>(peers.flow().loop(), this, first).start().thenApply(this::result);
    }

    private long nowMs() {
        return peers.flow().loop().elapsedMs();
    }

    @Override
    public boolean isFinal(StartState state) {
        return state.step() == Step.END;
    }

    @Override
    public long pauseMs(StartState state) {
        return state.retry().pauseMs(peers.mirror().options().pauseMs(Flow.RETRY_MS), Flow.RETRY_MS);
    }

    @Override
    public CompletionStage<StartState> run(StartState state, BooleanSupplier current) {
        TargetTopics topics = peers.topics();
        return switch (state.step()) {
            case CHECK_RUNNING ->
                topics.describe(local.name()).thenApply(found -> state.afterCheck(running, found.id(), nowMs()));
            case PLAN ->
                topics.describe(local.name())
                        .thenCompose(found -> plan(found, options))
                        .thenApply(made -> afterPlan(state, made));
            case PAUSE -> pause().thenApply(released -> state.afterPause(nowMs()));
            case SALVAGE -> salvage().thenApply(salvaged -> state.afterSalvage(nowMs()));
            case OBSERVE ->
                topics.describe(local.name()).thenApply(found -> {
                    target = found;
                    return state.afterObservation(found.id(), found.partitions());
                });
            case SAVE -> save().thenApply(stored -> state.afterSave());
            case RECREATE -> recreate().thenApply(created -> state.afterChange(nowMs()));
            case CREATE -> create().thenApply(created -> state.afterChange(nowMs()));
            case CONFIGURE -> configure().thenApply(changed -> state.afterConfigs(changed, nowMs()));
            case GROW -> topics.grow(target, local.partitions()).thenApply(grown -> state.afterChange(nowMs()));
            case PLAN_AGAIN ->
                plan(target, options.afterPreparation()).thenApply(made -> {
                    finalPlan = made;
                    return state.afterPlanAgain(made.isRefused(), nowMs());
                });
            case RESTORE_OFFSETS -> restoreOffsets().thenApply(restored -> state.afterRestore(nowMs()));
            case READ_GROUPS ->
                peers.readers().of(target).thenApply(readers -> {
                    finalPlan = finalPlan.afterGroups(readers);
                    return state.afterGroups(nowMs());
                });
            case STORE -> store().thenApply(stored -> state.afterStore());
            case END -> throw new IllegalStateException("The start of the push has ended");
        };
    }

    @Override
    public Optional<StartState> onFailure(StartState state, Throwable failure) {
        return Optional.of(state.afterFailure(failure, nowMs()));
    }

    private TopicResult result(StartState last) {
        return switch (last.outcome()) {
            case ALREADY_PUSHED -> alreadyPushed();
            case PLANNED, STARTED -> plan.result();
            case PREPARED_TOPIC_REFUSED -> finalPlan.result();
            case TOPIC_NOT_SHOWN ->
                new TopicResult(
                        local.name(),
                        Errors.LEADER_NOT_AVAILABLE.code(),
                        "the target's metadata does not show the prepared topic yet; repeat the command");
            case CONFIGS_NOT_SHOWN ->
                new TopicResult(
                        local.name(),
                        Errors.INVALID_CONFIG.code(),
                        "the target does not show the topic's configs yet; repeat the command");
            case SUPERSEDED -> PushResults.refused(local.name(), StatusCode.SUPERSEDED.of());
            case FAILED -> PushResults.failed(local.name(), last.failure());
        };
    }

    private TopicResult alreadyPushed() {
        List<Notice> notices = running.paused()
                ? List.of(StatusCode.ALREADY_PUSHED.of(), StatusCode.TOPIC_PAUSED.of())
                : List.of(StatusCode.ALREADY_PUSHED.of());
        return running.failure()
                .map(cause -> PushResults.refused(local.name(), cause))
                .orElse(PushResults.ok(local.name(), notices));
    }

    private CompletableFuture<PushPlan> plan(Topic found, TopicFacts.Options given) {
        boolean named = !operation.request().unnamedTopics().contains(local.name());
        return new PushPlanner(peers, TopicFacts.of(peers, local, found, given), named).plan();
    }

    private StartState afterPlan(StartState state, PushPlan made) {
        plan = made;
        finalPlan = made;
        saved = made.facts().interrupted().orElse(null);
        if (made.isRefused() || operation.request().isDryRun()) {
            return state.endWithPlan();
        }
        Topic found = made.facts().target();
        StartState.Plan changes = new StartState.Plan(
                found.id(),
                found.partitions(),
                local.partitions(),
                made.choice().recreates(),
                saved != null);
        return state.afterPlan(changes, unpaused().isPresent(), nowMs());
    }

    private Optional<PushedTopic> unpaused() {
        return peers.mirror().pushed(local.name()).filter(topic -> !topic.push().paused());
    }

    private CompletableFuture<?> pause() {
        return peers.change(unpaused().stream().map(topic -> topic.paused(true)).toList())
                .thenCompose(paused -> peers.awaitRelease(local.name()));
    }

    private CompletableFuture<Void> salvage() {
        return new TargetSalvage(peers, plan, kept).run().thenAccept(salvaged -> {
            commonOffsets = salvaged.commonOffsets();
            plan = plan.note(salvaged.notices());
        });
    }

    /** A salvage can take long, so the offsets are read again. */
    private CompletableFuture<Void> save() {
        Template template = plan.choice().template();
        return peers.readers().of(target).thenCompose(readers -> {
            requireUnchanged();
            Recreation read = new Recreation(
                    peers.client().cluster().pinned(),
                    target.id(),
                    template.replicas(),
                    template.configs().overrides(),
                    commonOffsets,
                    readers.offsetsBelow(local.partitions()));
            return peers.remember(local.topicId(), peers.memory(local.name()).withRecreation(read))
                    .thenRun(() -> saved = read);
        });
    }

    /** The creation follows at once, because any client's metadata request may create the topic with the target's defaults. */
    private CompletableFuture<?> recreate() {
        return dropAddedOverrides()
                .thenCompose(
                        dropped -> peers.flow().on(peers.mirror().leadership().catchUp()))
                .thenCompose(current -> new TargetWriters(peers, plan.facts())
                        .requireQuiet(plan.choice().logs()))
                .thenCompose(quiet -> {
                    requireUnchanged();
                    return peers.topics().delete(target);
                })
                .thenCompose(deleted -> create());
    }

    private CompletableFuture<Void> dropAddedOverrides() {
        return peers.topics().configs(local.name(), target.controller()).thenCompose(configs -> {
            Map<String, String> changes = plan.choice()
                    .changesBeforeDeletion(configs)
                    .orElseThrow(() -> new Halt(StatusCode.PUSH_PLAN_OUTDATED.of()));
            requireUnchanged();
            return peers.topics().alter(local.name(), changes, false);
        });
    }

    private CompletableFuture<?> create() {
        return peers.topics().create(target, local.partitions(), plan.choice().template());
    }

    /** Completes with whether the topic lacked a config. It fails if the topic has too few replicas. */
    private CompletableFuture<Boolean> configure() {
        Template template = plan.choice().template();
        TopicFacts.taken(target, template).ifPresent(cause -> {
            throw new Halt(cause);
        });
        return peers.topics().configs(local.name(), target.controller()).thenCompose(configs -> {
            Map<String, String> missing = template.configs().overrides();
            missing.keySet().removeAll(configs.overridden());
            return peers.topics().alter(local.name(), missing, false).thenApply(altered -> !missing.isEmpty());
        });
    }

    private CompletableFuture<Void> restoreOffsets() {
        requireUnchanged();
        return new DroppedOffsets(peers, local.name(), saved)
                .restore()
                .thenAccept(notices -> plan = plan.note(notices));
    }

    private CompletableFuture<?> store() {
        CompletableFuture<Long> producerId = finalPlan
                .facts()
                .earlier()
                .map(push -> completedFuture(push.target().producerId()))
                .orElseGet(peers.topics()::newProducerId);
        CompletableFuture<Long> expiryMs =
                peers.topics().producerExpiryMs(finalPlan.facts().target().controller());
        return CompletableFuture.allOf(producerId, expiryMs, peers.awaitSourceGroups(local))
                .thenCompose(valid -> store(producerId.join(), expiryMs.join()));
    }

    private CompletableFuture<?> store(long producerId, long expiryMs) {
        requireUnchanged();
        String mirror = peers.mirror().name();
        Optional<Push> before = peers.mirror().pushes().find(local.name()).map(PushedTopic::push);
        Push push = finalPlan.push(mirror, before.map(Push::index).orElse(0L), producerId, expiryMs);
        return switch (StartState.compare(push, before)) {
            case OF_OTHER_MIRROR ->
                throw new Halt(StatusCode.TOPIC_PUSHED.of(
                        "mirror", before.orElseThrow().mirror()));
            case THIS_ONE -> completedFuture(null);
            case REPLACEABLE ->
                peers.remember(local.topicId(), peers.memory(local.name()).withOffsets(finalPlan.seenOffsets()))
                        .thenCompose(remembered ->
                                peers.flow().on(peers.mirror().pushes().start(peers.term(), local.topicId(), push)));
        };
    }

    private void requireUnchanged() {
        MirrorContext mirror = peers.mirror();
        if (operation.hasEnded()
                || mirror.leadership().coordinatorTerm(mirror.name()) != peers.term()
                || mirror.cluster()
                        .topic(local.name())
                        .filter(now -> StartState.isUnchanged(local, now))
                        .isEmpty()) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
    }
}
