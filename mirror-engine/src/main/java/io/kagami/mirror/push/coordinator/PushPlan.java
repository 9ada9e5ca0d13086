package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.HistoryStep;
import io.kagami.mirror.peer.PushCalls.Survey;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.TargetReaders.Readers;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.mirror.push.core.ConfigDiff;
import io.kagami.mirror.push.core.FinalConfigs;
import io.kagami.mirror.push.core.Push;
import io.kagami.mirror.push.core.PushConfigs;
import io.kagami.mirror.push.core.PushProgress;
import io.kagami.mirror.push.core.TargetConfigs;
import io.kagami.mirror.push.core.TargetMemory.GroupPartition;
import io.kagami.mirror.push.core.TargetMemory.Recreation;
import io.kagami.mirror.push.core.TargetMemory.SavedOffset;
import io.kagami.mirror.push.core.TargetMemory.SeenOffset;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.sync.configs.core.HeldRecords;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** What the push of one topic would do, and why it cannot. Making it changes nothing. Used on the mirror's loop only. */
final class PushPlan {
    /** How long the target's end offsets must stand still. */
    private static final long QUIET_MS = 2_000;

    private static final int ROUND_TRIPS = 5;

    private static final List<AclOperation> ALWAYS_NEEDED =
            List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS);

    /** @param undo whether the topic returns to what it was before a mistake, so that its new shape on the target need not stay */
    record Options(boolean mayRecreate, boolean acceptsConfigs, boolean acceptsMarkers, boolean undo) {}

    private final PushPeers peers;
    private final LocalTopic local;
    private final Topic target;
    private final boolean mayRecreate;
    private final boolean acceptsConfigs;
    private final boolean acceptsMarkers;
    private final boolean undo;

    /** The topic's last push, if it had this target topic. */
    private final Optional<Push> earlier;

    /** What an interrupted recreation has saved of the topic that it has deleted. */
    private final Optional<Recreation> interrupted;

    private final Set<AclOperation> needed = EnumSet.copyOf(ALWAYS_NEEDED);
    private final List<Notice> refusals = new ArrayList<>();
    private final List<Notice> notices = new ArrayList<>();
    private Template template;
    /** As the target has described them, or null for a new topic. */
    private TargetConfigs described;

    private Readers readers = Readers.NONE;
    private List<TargetLog> logs = List.of();
    private TargetWriters.Found writers = TargetWriters.Found.NONE;
    private List<Survey> surveys;
    /** What the push is expected to leave in each partition; none until all nodes have format 11. */
    private List<Traces> traces = List.of();

    private boolean continues;
    private boolean recreates;
    private Recreation saved;
    private long roundTripMs;

    /** Why the push cannot write fillers, or null. */
    private TargetCleaner.Obstacle noFillers;

    private PushPlan(PushPeers peers, LocalTopic local, Topic target, Options options) {
        this.peers = peers;
        this.local = local;
        this.target = target;
        this.mayRecreate = options.mayRecreate();
        this.acceptsConfigs = options.acceptsConfigs();
        this.acceptsMarkers = options.acceptsMarkers();
        this.undo = options.undo();
        this.earlier = peers.mirror()
                .pushes()
                .find(local.name())
                .map(LocalPushes.PushedTopic::push)
                .filter(push -> push.target().topicId().equals(target.id()));
        this.interrupted = Optional.ofNullable(peers.memory(local.name()).recreation())
                .filter(saved -> Objects.equals(
                                saved.clusterId(), peers.client().cluster().pinned())
                        && !saved.topicId().equals(target.id()));
    }

    static CompletableFuture<PushPlan> of(
            PushPeers peers, LocalTopic local, Topic target, Options options, OriginCheck origin) {
        PushPlan plan = new PushPlan(peers, local, target, options);
        return plan.inspect()
                .thenCompose(inspected -> plan.checkOrigin(origin))
                .thenCompose(checked -> peers.topics().mayWriteMarkers(local.name()))
                .thenApply(markers -> {
                    List<AclOperation> missing = plan.needed.stream()
                            .filter(operation -> !target.allows(operation))
                            .toList();
                    if (!missing.isEmpty()) {
                        plan.refusals.add(TargetClient.denied(missing, local.name()));
                    }
                    if (!markers) {
                        plan.refusals.add(TargetClient.markersDenied());
                    }
                    return plan;
                });
    }

    private CompletableFuture<Void> inspect() {
        // A move tells its clusters apart itself, because two can have the same ID.
        if (local.role().isWrittenByMirror()
                && !peers.mirror().isBuffer()
                && !new TopicOrigins(
                                peers.mirror().cluster(),
                                peers.client().cluster().pinned())
                        .isOtherSource(local.mirror())) {
            throw new Halt(StatusCode.PUSH_TO_SOURCE.of("mirror", local.mirror()));
        } else if (target.exists() && target.id().equals(Uuid.ZERO_UUID)) {
            refusals.add(StatusCode.PUSH_UNSUPPORTED.of(
                    "reason", "the topic has no ID; raise inter.broker.protocol.version"));
        } else if (target.partitions() > local.partitions() && !(undo && mayRecreate)) {
            refusals.add(StatusCode.PUSH_MORE_PARTITIONS.of(
                    "target", target.partitions(), "partitions", local.partitions()));
            if (target.allows(AclOperation.READ)) {
                return peers.logsOf(target).thenAccept(found -> logs = found);
            }
        } else if (target.allows(AclOperation.READ) && target.allows(AclOperation.DESCRIBE_CONFIGS)) {
            return (target.exists() ? inspectExisting() : inspectNew())
                    .thenCompose(inspected -> measureRoundTrip())
                    .thenRun(this::addCosts)
                    .thenCompose(costed -> inspectResult())
                    .thenCompose(inspected -> inspectGroups())
                    .exceptionally(failure -> {
                        if (!(Causes.of(failure) instanceof Halt halt)) {
                            throw new CompletionException(Causes.of(failure));
                        }
                        refusals.add(halt.notice());
                        return null;
                    });
        }
        return completedFuture(null);
    }

    /** The refusal of an unrelated topic replaces all other findings, whose remedies would prepare its deletion. */
    private CompletableFuture<Void> checkOrigin(OriginCheck origin) {
        CompletableFuture<Optional<Notice>> found = mayBeUnrelated()
                ? origin.ofConflict(target.id(), isRefused() && !mayRecreate)
                : completedFuture(origin.notice());
        return found.thenAccept(finding -> finding.ifPresent(notice -> {
            if (notice.is(StatusCode.PUSH_OTHER_TOPIC)) {
                refusals.clear();
                notices.clear();
                needed.clear();
                refusals.add(notice);
            } else {
                notices.add(0, notice);
            }
        }));
    }

    /** Whether the target's topic is in use, and neither a push nor equal records show that it is a copy. All its records may have expired. */
    private boolean mayBeUnrelated() {
        boolean unproven = logs.stream().anyMatch(log -> log.endOffset() > 0)
                && (!continues || logs.stream().allMatch(TargetLog::isEmpty));
        return earlier.isEmpty() && interrupted.isEmpty() && (unproven || recreates);
    }

    private CompletableFuture<Void> inspectNew() {
        return peers.topics().template(target, local.partitions()).thenCompose(found -> {
            Template defaults = found.orElseThrow(() -> new Refused(
                    Errors.TOPIC_ALREADY_EXISTS.code(), "the topic is being created or deleted on the target"));
            template = interrupted.isPresent()
                    ? orSaved(defaults.replicas(), defaults.configs())
                    : newTopic().from(defaults);
            notices.add(newTopic().notice(template));
            requireBrokers();
            return survey().thenRun(() -> refusals.addAll(obstacles()));
        });
    }

    private NewTopicPlan newTopic() {
        return new NewTopicPlan(peers, local, peers.localConfigs(local.name()), target, undo);
    }

    /** Whether the push may replace a topic that a client has created anew, perhaps with the target's defaults. */
    private boolean isReplaced() {
        return mayRecreate
                && earlier.isEmpty()
                && interrupted.isEmpty()
                && newTopic().isReplaced();
    }

    /** An undo does not continue such a topic, not even an empty one, unless it is as the old one was. */
    private Optional<Notice> otherShape() {
        boolean differs = undo
                && isReplaced()
                && (target.partitions() != local.partitions()
                        || !newTopic().from(template).equals(template));
        return differs ? Optional.of(StatusCode.PUSH_TARGET_REPLACED.of()) : Optional.empty();
    }

    private Template orSaved(int replicas, TargetConfigs configs) {
        return interrupted
                .map(saved -> new Template(saved.replicas(), configs.withMissing(saved.overrides())))
                .orElse(new Template(replicas, configs));
    }

    private CompletableFuture<Void> inspectExisting() {
        return peers.topics()
                .configs(local.name(), target.controller())
                .thenCompose(configs -> {
                    described = configs;
                    template = orSaved(
                            target.replicas(),
                            earlier.map(push -> withoutPush(configs, push)).orElse(configs));
                    return peers.logsOf(target);
                })
                .thenCompose(first -> {
                    logs = first;
                    // A move repeats its plan, and the push itself finds a writer that begins later.
                    boolean unused = peers.mirror().isBuffer() && first.stream().allMatch(log -> log.endOffset() == 0);
                    return peers.flow().delay(unused ? 0 : QUIET_MS);
                })
                .thenCompose(later -> requireQuiet())
                .thenCompose(still -> requireStoppedProducers())
                .thenCompose(quiet -> {
                    List<Notice> failures = earlier
                            .flatMap(Push::divergence)
                            .or(() -> taken(target))
                            .or(this::otherShape)
                            .or(() -> Optional.of(StatusCode.PUSH_MORE_PARTITIONS.of(
                                            "target", target.partitions(), "partitions", local.partitions()))
                                    .filter(cause -> target.partitions() > local.partitions()))
                            .stream()
                            .toList();
                    return failures.isEmpty()
                            ? survey().thenCompose(surveyed -> obstaclesWithHistory())
                                    .thenCompose(this::decide)
                            : decide(failures);
                });
    }

    /** A push that has not restored the configs still knows the real ones. */
    private TargetConfigs withoutPush(TargetConfigs configs, Push push) {
        PushConfigs ofPush =
                push.configs(peers.localConfigs(local.name()), local.role().isMirrored());
        return push.isActive() || ofPush.mayHaveLeft(configs)
                ? configs.with(
                        new ConfigChanges(ofPush, push.memory().carriedOver()).afterPush(configs),
                        push.target().configs())
                : configs;
    }

    /** Names a topic that another client has created with fewer replicas than planned. */
    Optional<Notice> taken(Topic found) {
        return found.replicas() < template.replicas()
                ? Optional.of(StatusCode.PUSH_TOPIC_TAKEN.of(
                        "replicas",
                        template.replicas(),
                        "configs",
                        TargetConfigs.describe(template.configs().overrides())))
                : Optional.empty();
    }

    private CompletableFuture<Void> inspectGroups() {
        if (isRefused()) {
            return completedFuture(null);
        }
        return (target.exists() ? peers.readers().of(target) : completedFuture(Readers.NONE)).thenCompose(found -> {
            readers = found;
            PushResults.naming(StatusCode.PUSH_ACTIVE_CONSUMERS, found.active()).forEach(notices::add);
            if (!recreates && interrupted.isEmpty()) {
                return completedFuture(null);
            }
            Map<GroupPartition, SavedOffset> offsets =
                    interrupted.map(Recreation::offsets).orElse(found.offsets());
            return DroppedOffsets.preview(peers, offsets, found).thenAccept(notices::addAll);
        });
    }

    /** Fails if a transaction is open, or another producer has written since the logs were read. */
    CompletableFuture<Void> requireQuiet() {
        boolean pushing = peers.mirror()
                .pushed(local.name())
                .filter(topic -> topic.push().writes())
                .isPresent();
        return peers.logsOf(target).thenAccept(now -> {
            Set<Integer> partitions = new TreeSet<>();
            Set<Long> producers = new TreeSet<>();
            for (int number = 0; number < now.size(); number++) {
                TargetLog before = logs.get(number);
                List<Long> active = foreign(now.get(number))
                        .filter(producer ->
                                producer.inTransaction() || !before.producers().contains(producer))
                        .map(TargetLog.Producer::id)
                        .toList();
                if (!active.isEmpty() || (!pushing && now.get(number).endOffset() != before.endOffset())) {
                    partitions.add(number);
                    producers.addAll(active);
                }
            }
            if (!partitions.isEmpty()) {
                throw new Halt(StatusCode.PUSH_ACTIVE_WRITERS
                        .of("partitions", Texts.named(partitions, String::valueOf))
                        .with("producers", producers.isEmpty() ? null : Texts.named(producers, String::valueOf)));
            }
        });
    }

    /** An undo has waited for them itself. */
    private CompletableFuture<Void> requireStoppedProducers() {
        return new TargetWriters(peers, local, target.id()).find(logs).thenAccept(found -> {
            writers = found;
            if (!undo && !found.producers().haveStopped()) {
                throw new Halt(StatusCode.PUSH_SLOW_WRITERS.of(
                        "seconds", found.producers().quietSeconds()));
            }
        });
    }

    private Stream<TargetLog.Producer> foreign(TargetLog log) {
        return log.producers().stream()
                .filter(producer -> earlier.filter(push -> push.target().producerId() == producer.id())
                        .isEmpty());
    }

    PushCalls.Target partition(TargetLog log) {
        return new PushCalls.Target(
                target.id(),
                log,
                template.configs().isCompacted(),
                target.allows(AclOperation.DELETE),
                undo ? UndoTarget.retention(template.configs(), peers.localConfigs(local.name())) : Map.of(),
                noFillers == null);
    }

    private CompletableFuture<Void> survey() {
        boolean pushedAll = recreates
                || logs.stream().allMatch(TargetLog::isEmpty)
                || earlier.filter(Push::isAllPushed).isPresent();
        // A move continues a topic only for late records, after its receipt.
        boolean inUse = peers.mirror().isBuffer()
                && !logs.stream().allMatch(TargetLog::isEmpty)
                && earlier.filter(Push::hasFillers).isEmpty();
        return new TargetCleaner(peers)
                .obstacle(trial(), sweepingConfigs(), pushedAll)
                .thenApply(obstacle ->
                        obstacle.or(() -> Optional.of(TargetCleaner.IN_USE).filter(any -> inUse)))
                .thenCompose(obstacle -> {
                    noFillers = obstacle.orElse(null);
                    return surveyPartitions();
                });
    }

    private CompletableFuture<Void> surveyPartitions() {
        return peers.flow()
                .each(peers.mirror().partitionsOf(local), PushPeers.PARTITIONS_AT_ONCE, id -> {
                    TargetLog log =
                            recreates || id.partition() >= logs.size() ? TargetLog.NEW : logs.get(id.partition());
                    return peers.atLeader(id, leader -> leader.survey(id, partition(log)));
                })
                .thenAccept(found -> surveys = found);
    }

    private List<Integer> partitionsWhere(Predicate<Survey> test) {
        return IntStream.range(0, surveys.size())
                .filter(number -> test.test(surveys.get(number)))
                .boxed()
                .toList();
    }

    /** The first of each kind, for all its partitions. */
    private List<Notice> obstacles() {
        Map<String, Notice> first = new TreeMap<>();
        surveys.stream()
                .map(Survey::obstacle)
                .filter(Objects::nonNull)
                .forEach(obstacle -> first.putIfAbsent(obstacle.code(), obstacle));
        return first.values().stream()
                .map(obstacle -> {
                    List<Integer> numbers = partitionsWhere(survey -> survey.obstacle() != null
                            && survey.obstacle().code().equals(obstacle.code()));
                    return obstacle.values().containsKey("partitions")
                            ? obstacle.with("partitions", Texts.named(numbers, String::valueOf))
                            : obstacle.with(Notice.SUBJECTS, "partition " + numbers.get(0));
                })
                .toList();
    }

    /**
     * A survey compares only the ends of the logs, so it misses what the target has compacted by mistake. Finding that reads the whole topic, which
     * is worthwhile if records are held, or if the operator has asked for a recreate.
     */
    private CompletableFuture<List<Notice>> obstaclesWithHistory() {
        List<Notice> obstacles = new ArrayList<>(obstacles());
        List<Integer> filled =
                partitionsWhere(survey -> survey.start().fillers().pending());
        if (noFillers != null && !filled.isEmpty()) {
            obstacles.add(StatusCode.PUSH_FILLERS_UNSWEPT.of(
                    "partitions", Texts.named(filled, String::valueOf), "reason", noFillers.reason()));
        }
        boolean suspect = mayRecreate
                || HeldRecords.marked(peers.localConfigs(local.name())).any();
        if (!obstacles.isEmpty() || !suspect || peers.mirror().compacted(local.name())) {
            return completedFuture(obstacles);
        }
        List<MirrorPartition> ids = peers.mirror().partitionsOf(local).subList(0, logs.size());
        return peers.flow()
                .each(ids, PushPeers.PARTITIONS_AT_ONCE, this::compareHistory)
                .thenApply(
                        all -> all.stream().flatMap(Optional::stream).limit(1).toList());
    }

    private CompletableFuture<Optional<Notice>> compareHistory(MirrorPartition id) {
        TargetLog log = logs.get(id.partition());
        return peers.flow()
                .iterate(
                        new HistoryStep(log.startOffset(), null),
                        step -> step.difference() != null || step.nextOffset() >= log.endOffset(),
                        step -> peers.flow()
                                .retry(
                                        PushPeers.RETRY_MS,
                                        () -> peers.atLeader(
                                                id,
                                                leader ->
                                                        leader.compareHistory(id, partition(log), step.nextOffset()))))
                .thenApply(last -> Optional.ofNullable(last.difference())
                        .map(found -> found.with(Notice.SUBJECTS, "partition " + id.partition())));
    }

    private CompletableFuture<Void> decide(List<Notice> obstacles) {
        if (obstacles.isEmpty()) {
            return keep();
        }
        PushResults.naming(
                        StatusCode.PUSH_RECENT_WRITERS,
                        List.copyOf(writers.ids().tailSet(0L)))
                .forEach(notices::add);
        if (writers.ids().contains(-1L)) {
            notices.add(StatusCode.PUSH_RECENT_PLAIN_WRITERS.of());
        }
        if (mayRecreate) {
            return recreate(obstacles.get(0));
        }
        refusals.addAll(obstacles);
        return completedFuture(null);
    }

    private CompletableFuture<Void> keep() {
        continues = true;
        PushResults.naming(StatusCode.PUSH_HISTORY_DELETED, partitionsWhere(Survey::lacksHistory))
                .forEach(notices::add);
        if (target.partitions() < local.partitions()) {
            needed.add(AclOperation.ALTER);
            notices.add(StatusCode.PUSH_ADDS_PARTITIONS.of(
                    "target", target.partitions(), "partitions", local.partitions()));
        }
        return completedFuture(null);
    }

    private CompletableFuture<Void> recreate(Notice reason) {
        recreates = true;
        needed.add(AclOperation.DELETE);
        notices.add(StatusCode.PUSH_RECREATES.of("reason", Reason.of(reason::cause)));
        if (isReplaced()) {
            template = newTopic().from(template);
            notices.add(newTopic().notice(template));
        }
        requireBrokers();
        // Nothing is deleted unless the target permits a creation.
        return peers.topics().template(target, local.partitions()).thenCompose(mayCreate -> survey());
    }

    private void requireBrokers() {
        if (template.replicas() > target.brokers().size()) {
            throw new Refused(
                    Errors.INVALID_REPLICATION_FACTOR.code(),
                    "the topic cannot be recreated with " + template.replicas()
                            + " replicas; start the target's missing brokers");
        }
    }

    /** The least of a few, because the plans of other topics share the connection. */
    private CompletableFuture<?> measureRoundTrip() {
        if (surveys == null || surveys.stream().allMatch(survey -> survey.cost().transactionRate() == 0)) {
            return completedFuture(null);
        }
        return peers.flow()
                .each(IntStream.range(0, ROUND_TRIPS).boxed().toList(), 1, attempt -> {
                    long sentAtMs = peers.flow().loop().elapsedMs();
                    return peers.client()
                            .sendToAny(MetadataCalls.clusterId())
                            .thenApply(id -> peers.flow().loop().elapsedMs() - sentAtMs);
                })
                .thenAccept(times -> roundTripMs = Collections.min(times));
    }

    private FinalConfigs finalConfigs(TargetConfigs original) {
        return new FinalConfigs(
                original, peers.localConfigs(local.name()), local.role().isMirrored());
    }

    /** The fillers of an earlier push are padded for its size. */
    private PushConfigs sweepingConfigs() {
        FinalConfigs last = finalConfigs(template.configs());
        return new PushConfigs(
                last,
                earlier.filter(push -> push.hasFillers() && !recreates)
                        .map(push -> push.target().sealBytes())
                        .orElse(PushConfigs.sealBytes(last)));
    }

    PushConfigs configs() {
        return (noFillers == null ? sweepingConfigs() : new PushConfigs(finalConfigs(template.configs()), 0))
                .after(traces);
    }

    private ConfigTrial trial() {
        return new ConfigTrial(peers.topics(), target, local.partitions(), template);
    }

    /** Finds how Kafka would treat the pushed topic, and refuses what would harm it. */
    private CompletableFuture<Void> inspectResult() {
        if (isRefused() || !target.allows(AclOperation.ALTER_CONFIGS)) {
            return completedFuture(null);
        }
        FinalConfigs last = configs().last();
        return peers.outlook(
                        peers.mirror().copyOf(local),
                        this::firstOffset,
                        Map.of(),
                        noFillers == null ? last.compactionLagMs() : -1)
                .thenCompose(outlook -> {
                    traces = outlook.traces();
                    notices.addAll(Traces.notices(traces));
                    outlook.oversize(last).ifPresent(refusals::add);
                    outlook.unfilledGaps(last, noFillers)
                            .filter(cause -> needsFillers())
                            .ifPresentOrElse(refusals::add, () -> {
                                outlook.excess(last).ifPresent((acceptsConfigs ? notices : refusals)::add);
                                outlook.overflow(last)
                                        .filter(cause -> !TargetCleaner.KAGAMI.equals(noFillers))
                                        .ifPresent(refusals::add);
                            });
                    return trial().run(configs());
                })
                .thenAccept(passed -> {
                    if (!passed.ofPush().isEmpty()) {
                        notices.add(StatusCode.PUSH_CONFIGS.of("configs", TargetConfigs.describe(passed.ofPush())));
                    }
                    new ConfigDiff(last, passed.after()).notice(target.exists()).ifPresent(notices::add);
                });
    }

    private long firstOffset(MirrorPartition id) {
        PushProgress.Origin origin = surveys.get(id.partition()).start().origin();
        return Math.max(origin.startOffset(), origin.fillOffset());
    }

    /** A push that continues a log begins with the marker of a stop anyway. An undo has checked this before it has stopped the topic. */
    private boolean needsFillers() {
        return !acceptsMarkers && !undo && (recreates || logs.stream().allMatch(TargetLog::isEmpty));
    }

    private void addCosts() {
        if (template.configs().hasOldFormat()) {
            refusals.add(StatusCode.PUSH_UNSUPPORTED.of("reason", "raise the topic's message.format.version"));
        }
        if (!refusals.isEmpty()) {
            return;
        }

        PushCost cost = surveys.stream().map(Survey::cost).reduce(PushCost.NONE, PushCost::plus);
        notices.addAll(cost.notices(local.partitions()));
        if (noFillers != null
                && peers.mirror().compacted(local.name())
                // A buffer has only the start of each log.
                && (peers.mirror().isBuffer()
                        || surveys.stream().anyMatch(survey -> survey.cost().holes() > 1))) {
            notices.add(StatusCode.PUSH_NO_FILLERS.of("reason", noFillers.reason()));
        }
        cost.overload(roundTripMs).ifPresent(notices::add);
        if (cost.leading() > 0) {
            needed.add(AclOperation.DELETE);
        }
    }

    boolean isRefused() {
        return !refusals.isEmpty();
    }

    boolean recreates() {
        return recreates;
    }

    /** Whether the target's topic can be used as it is. */
    boolean isReady() {
        return !recreates && interrupted.isEmpty() && target.partitions() == local.partitions();
    }

    Topic target() {
        return target;
    }

    Template template() {
        return template;
    }

    /** A push that continues an earlier one keeps what that has seen, so that a change since then still wins. */
    SeenOffset seen(GroupPartition key, long offset) {
        return earlier.map(push -> push.memory().offsets())
                .map(offsets -> offsets.get(key))
                .orElse(SeenOffset.beforePush(offset, logs.get(key.partition()).endOffset()));
    }

    TargetConfigs described() {
        return described;
    }

    Readers readers() {
        return readers;
    }

    Optional<Recreation> interrupted() {
        return interrupted;
    }

    /** Of the deleted topic, or empty. */
    Optional<Recreation> saved() {
        return interrupted.or(() -> Optional.ofNullable(saved));
    }

    void onSaved(Recreation recreation) {
        saved = recreation;
    }

    List<TargetLog> logs() {
        return logs;
    }

    Optional<Push> earlier() {
        return earlier;
    }

    /** The push's configs depend on the transactions that the plan has found. */
    List<PushProgress> starts() {
        return IntStream.range(0, surveys.size())
                .mapToObj(number -> {
                    PushProgress start = surveys.get(number).start();
                    boolean transactions =
                            !traces.isEmpty() && traces.get(number).transactions();
                    return start.with(start.traces().plus(new Traces(false, false, transactions, false, 0)));
                })
                .toList();
    }

    void add(Notice notice) {
        notices.add(notice);
    }

    TopicResult result() {
        return isRefused()
                ? PushResults.refused(
                        local.name(),
                        Stream.concat(refusals.stream(), notices.stream()).toList())
                : PushResults.ok(local.name(), List.copyOf(notices));
    }
}
