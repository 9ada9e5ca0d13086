package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/**
 * Takes pushes out of the stages that need no running command, whichever coordinator began them: sets and restores the target's configs, reopens
 * the topics of an abandoned handover, and finishes a decided one. Each step is repeated until it succeeds. Used on the mirror's loop only.
 */
final class PushStages {
    private static final long RETRY_MS = 1_000;

    /** A broker describes a new config slightly before its logs use it. */
    private static final long CONFIG_DELAY_MS = 1_000;

    /** A busy broker can take seconds, and no request shows it. A record that it stamps meanwhile differs for good. */
    private static final long TIMESTAMP_TYPE_DELAY_MS = 10_000;

    private final PushPeers peers;
    private final Supplier<List<String>> changedTopics;
    private final Flow.Gate steps;
    private final Sweeps sweeps;
    private final Map<String, Operation> claims = new HashMap<>();
    private final Set<String> busy = new HashSet<>();
    /** The topics whose target has stamped records until this step. They wait without a turn, so that they delay no other. */
    private final Set<String> stamping = new HashSet<>();

    private final Map<String, Reason> problems = new TreeMap<>();

    /** By topic, the ID of each push whose handover is complete on the target. A frozen cluster cannot copy the records back, so it keeps its own. */
    private final Map<String, Long> kept = new TreeMap<>();

    PushStages(PushPeers peers) {
        this.peers = peers;
        this.changedTopics = peers.mirror().pushes().changedTopics();
        this.steps = new Flow.Gate(peers.flow(), PushPeers.TOPICS_AT_ONCE);
        this.sweeps = new Sweeps(peers, this::apply);
    }

    /**
     * Reserves topics for one command, and returns what releases them. A dry run reserves nothing.
     *
     * @throws Halt if another command has one of them
     */
    Runnable claim(Collection<String> topics, Operation operation) {
        topics.stream().map(claims::get).filter(Objects::nonNull).findAny().ifPresent(other -> {
            throw new Halt(
                    other.request().kind() == MirrorOperation.Kind.HANDOVER
                            ? StatusCode.HANDOVER_RUNNING.of()
                            : StatusCode.PUSH_STARTING.of(
                                    "operation",
                                    other.request().id(),
                                    "mirror",
                                    peers.mirror().name()));
        });
        List<String> claimed = operation.request().isDryRun() ? List.of() : List.copyOf(topics);
        claimed.forEach(topic -> claims.put(topic, operation));
        return () -> claimed.forEach(topic -> {
            claims.remove(topic, operation);
            advance(topic);
        });
    }

    void onMetadata() {
        changedTopics.get().forEach(this::advance);
    }

    /** Finishes the handovers that have waited for the take-over. */
    void configured() {
        if (!keepsHandedOver()) {
            List.copyOf(kept.keySet()).forEach(this::advance);
            kept.clear();
        }
    }

    /** A frozen cluster mirrors a topic back only after its take-over. */
    private boolean keepsHandedOver() {
        return peers.mirror().isFrozen() || !peers.mirror().policy().push().mirrorsBack();
    }

    /** Whether the handover is complete, although the topic is not mirrored again. */
    boolean isKept(String name) {
        return keepsHandedOver()
                && peers.mirror()
                        .pushed(name)
                        .filter(topic -> topic.push().id() == kept.getOrDefault(name, -1L))
                        .isPresent();
    }

    private void advance(String name) {
        Push.Stage stage =
                peers.mirror().pushed(name).map(topic -> topic.push().stage()).orElse(Push.Stage.OFF);
        if (stage == Push.Stage.OFF || (stage == Push.Stage.PUSHING && !hasFillers(name)) || isKept(name)) {
            problems.remove(name);
            sweeps.forget(name);
        } else if (!isInHandover(name, stage) && busy.add(name)) {
            steps.run(() -> peers.mirror()
                            .pushed(name)
                            .map(this::step)
                            .orElse(completedFuture(null))
                            .thenApply(done -> stamping.remove(name) ? TIMESTAMP_TYPE_DELAY_MS : 0L))
                    .exceptionally(failure -> {
                        problems.put(name, Texts.why(failure));
                        return RETRY_MS;
                    })
                    .thenCompose(peers.flow()::delay)
                    .thenRun(() -> {
                        busy.remove(name);
                        advance(name);
                    });
        }
    }

    private boolean hasFillers(String name) {
        return peers.mirror()
                .pushed(name)
                .filter(topic -> topic.push().hasFillers())
                .isPresent();
    }

    private boolean isInHandover(String name, Push.Stage stage) {
        return (stage == Push.Stage.CLOSED || stage == Push.Stage.RESTORING) && claims.containsKey(name);
    }

    private CompletableFuture<Void> step(PushedTopic topic) {
        return switch (topic.push().stage()) {
            case PREPARING ->
                setConfigs(topic)
                        .thenCompose(set -> peers.change(
                                stamping.contains(topic.name()) ? List.of() : List.of(topic.to(Push.Stage.PUSHING))));
            case CLOSED, RESTORING ->
                peers.change(claims.containsKey(topic.name()) ? List.of() : List.of(topic.to(Push.Stage.PREPARING)));
            case HANDED_OVER ->
                keepsHandedOver()
                        ? new HandoverEnd(peers, topic)
                                .writeReceipt()
                                .thenRun(() ->
                                        kept.put(topic.name(), topic.push().id()))
                        : new HandoverEnd(peers.forTopic(topic.name()), topic).run();
            case ENDING ->
                peers.awaitRelease(topic.name())
                        .thenCompose(released -> restoreConfigs(topic))
                        .thenCompose(restored -> peers.change(List.of(topic.to(Push.Stage.OFF))));
            case PUSHING, MEASURING, SEALING, SWEEPING ->
                sweeps.step(topic).thenRun(() -> problems.remove(topic.name()));
            case OFF -> completedFuture(null);
        };
    }

    /** It also runs after a recover and a reverted handover, when somebody else may have set an override. */
    private CompletableFuture<Void> setConfigs(PushedTopic topic) {
        return unlessDeleted(
                topic,
                existing -> grow(topic, existing)
                        .thenCompose(found -> peers.forTopic(topic.name())
                                .topics()
                                .configs(topic.name(), found.controller())
                                .thenCompose(configs -> peers.forTopic(topic.name())
                                        .trial(found, configs)
                                        .messageBytes(peers.configs(topic)))
                                .thenCompose(messageBytes ->
                                        apply(topic, found, configs -> forPush(topic, configs, messageBytes)))));
    }

    private Map<String, String> forPush(PushedTopic topic, TargetConfigs configs, long messageBytes) {
        Map<String, String> changes = peers.configs(topic).forPush(configs, messageBytes);
        Map<String, String> foreign = peers.configChanges(topic).byOthers(configs);
        foreign.keySet().retainAll(changes.keySet());
        changes.keySet().removeAll(foreign.keySet());
        foreign.keySet().retainAll(PushConfigs.ALTERING_RECORDS);
        if (!foreign.isEmpty()) {
            throw new Halt(StatusCode.PUSH_CONFIGS_CONFLICT.of("configs", TargetConfigs.describe(foreign)));
        }
        if (configs.stampsRecords()) {
            stamping.add(topic.name());
        }
        return changes;
    }

    /** The mirror of a relayed topic may have added partitions. */
    private CompletableFuture<TargetTopics.Topic> grow(PushedTopic topic, TargetTopics.Topic found) {
        int partitions = topic.push().partitions().size();
        return found.partitions() >= partitions
                ? completedFuture(found)
                : peers.forTopic(topic.name()).topics().grow(found, partitions).thenApply(grown -> found);
    }

    private CompletableFuture<Void> restoreConfigs(PushedTopic topic) {
        return unlessDeleted(topic, found -> apply(topic, found, configs -> afterPush(topic, configs)));
    }

    /** Without an override of the push, the final configs are taken for those of its own interrupted handover, if nobody else can have set them. */
    private Map<String, String> afterPush(PushedTopic topic, TargetConfigs configs) {
        ConfigChanges changes = peers.configChanges(topic);
        return peers.mirror().policy().push().ownsFinalConfigs() || changes.hasPushOverride(configs)
                ? changes.afterPush(configs)
                : Map.of();
    }

    /** A topic that no broker has any more has no configs to change, and its partitions' leaders fail the push. One broker alone may have outdated metadata. */
    private CompletableFuture<Void> unlessDeleted(
            PushedTopic topic, Function<TargetTopics.Topic, CompletableFuture<Void>> change) {
        return peers.topics()
                .describe(topic.name())
                .thenCompose(found -> peers.topics()
                        .isDeleted(found, topic.push().target().topicId())
                        .thenCompose(deleted ->
                                deleted ? completedFuture(null) : change.apply(PushPeers.requireTarget(topic, found))));
    }

    /** If the handover is reverted meanwhile, the push's configs are set only after these. */
    CompletableFuture<Void> restoreForHandover(PushedTopic topic) {
        if (!busy.add(topic.name())) {
            return CompletableFuture.failedFuture(new Refused(
                    Errors.CONCURRENT_TRANSACTIONS.code(), "another change of the target's configs is running"));
        }
        PushConfigs checked = peers.configs(topic);
        return peers.targetOf(topic)
                .thenCompose(found -> apply(
                        topic,
                        found,
                        configs -> new ConfigChanges(
                                        checked, peers.memory(topic.name()).carriedOver())
                                .afterHandover(configs)))
                .whenComplete((restored, failure) -> {
                    busy.remove(topic.name());
                    advance(topic.name());
                });
    }

    private CompletableFuture<Void> remember(PushedTopic topic, Map<String, String> changes) {
        List<String> unknown = peers.configChanges(topic).unknown(changes);
        return unknown.isEmpty()
                ? completedFuture(null)
                : peers.remember(topic.topicId(), peers.memory(topic.name()).plusCarriedOver(unknown));
    }

    /** A move waits less where a late config can at most reject a write. After its handover, nothing writes before the applications have restarted. */
    private long configDelayMs(PushedTopic topic) {
        Push push = topic.push();
        boolean harmless = push.stage().isReadOnly()
                || (push.stage() == Push.Stage.PREPARING
                        && push.target().sealBytes() == 0
                        && Collections.disjoint(
                                peers.configs(topic)
                                        .forPush(push.target().configs(), 0)
                                        .keySet(),
                                PushConfigs.ALTERING_RECORDS));
        return harmless ? peers.mirror().options().pauseMs(CONFIG_DELAY_MS) : CONFIG_DELAY_MS;
    }

    /** Completes when every broker has the configs. */
    private CompletableFuture<Void> apply(
            PushedTopic topic, TargetTopics.Topic found, Function<TargetConfigs, Map<String, String>> changes) {
        TargetTopics target = peers.forTopic(topic.name()).topics();
        return target.configs(topic.name(), found.controller())
                .thenApply(changes)
                .thenCompose(wanted -> remember(topic, wanted)
                        // A deposed coordinator must not change the configs of a topic that has moved on.
                        .thenCompose(stored ->
                                peers.flow().on(peers.mirror().leadership().catchUp()))
                        .thenCompose(current -> {
                            if (peers.mirror()
                                    .pushed(topic.name())
                                    .filter(now ->
                                            now.push().index() == topic.push().index())
                                    .isEmpty()) {
                                throw new Halt(StatusCode.SUPERSEDED.of());
                            }
                            return target.alter(topic.name(), wanted, false);
                        }))
                .thenCompose(altered -> peers.flow().delay(configDelayMs(topic)))
                .thenCompose(later -> Tasks.all(found.brokers().stream()
                        .map(broker -> target.configs(topic.name(), broker))
                        .toList()))
                .thenAccept(all -> all.stream()
                        .map(configs -> configs.lacking(changes.apply(configs)))
                        .filter(missing -> !missing.isEmpty())
                        .findAny()
                        .ifPresent(missing -> {
                            throw new Refused(
                                    Errors.INVALID_CONFIG.code(),
                                    "a broker of the target does not have " + TargetConfigs.describe(missing)
                                            + " for topic " + topic.name() + " yet");
                        }));
    }

    /** As the rules decide, but the refusal of a topic between two stages says what it waits for. A deleted topic is refused. */
    Verdict decide(String topic, Command command) {
        Verdict verdict = peers.mirror()
                .cluster()
                .topic(topic)
                .map(local -> decide(local, command))
                .orElse(new Verdict(Verdict.Outcome.REFUSED, StatusCode.NOT_PUSHED.of()));
        Notice cause = verdict.cause();
        return cause != null
                        && problems.containsKey(topic)
                        && (cause.is(StatusCode.HANDOVER_PENDING) || cause.is(StatusCode.PUSH_PENDING))
                ? new Verdict(verdict.outcome(), cause.with("reason", problems.get(topic)))
                : verdict;
    }

    /** A topic that is never stopped is handed over while it is mirrored. The role of a mirrored topic does not show a push that is off. */
    private Verdict decide(LocalTopic topic, Command command) {
        MirrorContext mirror = peers.mirror();
        if (command == Command.PUSH_OFF && !topic.role().isPushed() && mirror.hasPushed(topic.name())) {
            return new Verdict(Verdict.Outcome.UNCHANGED, null);
        }
        boolean unstopped = !mirror.policy().drain().stopsTopics() && command == Command.HANDOVER;
        return RoleRules.decide(unstopped ? topic.role().forPusher() : topic.role(), command, mirror.name());
    }

    /** Why the topic has not left the stage. */
    Notice pending(String topic, Push.Stage stage) {
        if (stage == Push.Stage.PUSHING
                || stage.isSweep()
                || (sweeps.isOverdue(topic) && !problems.containsKey(topic))) {
            return StatusCode.PUSH_SWEEP_STALLED.of(
                    "reason",
                    problems.getOrDefault(
                            topic, Reason.plain("its cleaner has not finished in time, and the sweep is repeated")));
        }
        return (stage.isReadOnly() ? StatusCode.HANDOVER_PENDING : StatusCode.PUSH_PENDING)
                .of("reason", problems.getOrDefault(topic, Reason.plain("a request is in progress")));
    }

    boolean hasProblem(String topic) {
        return problems.containsKey(topic) || sweeps.isOverdue(topic);
    }
}
