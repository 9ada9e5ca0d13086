package io.kagami.mirror.runtime.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.lag.LagCheckpoints;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.copy.start.StartCommand;
import io.kagami.mirror.copy.start.TopicStarter;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.cut.coordinator.ConsistentCuts;
import io.kagami.mirror.failover.restore.MovedTopics;
import io.kagami.mirror.failover.restore.RestoreCommand;
import io.kagami.mirror.failover.restore.Restores;
import io.kagami.mirror.failover.stop.Assessor;
import io.kagami.mirror.failover.stop.Defects;
import io.kagami.mirror.failover.stop.Receipts;
import io.kagami.mirror.failover.stop.StopCommands;
import io.kagami.mirror.failover.tail.CommitCheck;
import io.kagami.mirror.failover.tail.TailSalvage;
import io.kagami.mirror.failover.tail.TailWatch;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.forward.coordinator.ForwardCommand;
import io.kagami.mirror.forward.coordinator.ForwardReport;
import io.kagami.mirror.forward.coordinator.ForwardReports;
import io.kagami.mirror.forward.coordinator.Switchovers;
import io.kagami.mirror.inspect.CutWatch;
import io.kagami.mirror.inspect.Descriptions;
import io.kagami.mirror.inspect.ReadinessCheck;
import io.kagami.mirror.inspect.SourceInspection;
import io.kagami.mirror.inspect.StartPlan;
import io.kagami.mirror.inspect.TopicVerification;
import io.kagami.mirror.kept.KeptRecords;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.Operations;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.Pushes;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.TotalLag;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.acls.SourceProtection;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.undo.coordinator.Predecessors;
import io.kagami.mirror.undo.coordinator.TopicReplacements;
import io.kagami.mirror.undo.coordinator.Undos;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package: the work that runs once per mirror, whichever brokers lead its partitions. Used on the mirror's loop only. */
public final class MirrorCoordinator implements CoordinatorCalls {
    private static final Set<MirrorOperation.Kind> WHILE_FROZEN =
            Set.of(MirrorOperation.Kind.STOP, MirrorOperation.Kind.PUSH, MirrorOperation.Kind.HANDOVER);

    private static final Set<MirrorOperation.Kind> WRITE_TO_SOURCE =
            Set.of(MirrorOperation.Kind.PUSH, MirrorOperation.Kind.HANDOVER, MirrorOperation.Kind.UNDO);

    /** They cannot finish without a kept range. */
    private static final Set<MirrorOperation.Kind> KEEP_RANGES =
            Set.of(MirrorOperation.Kind.HANDOVER, MirrorOperation.Kind.UNDO);

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final TopicStarter starter;
    private final Discovery discovery;
    private final Assessor assessor;
    private final Receipts receipts;
    private final ConsistentCuts cuts;
    private final CutWatch cutWatch;
    private final LagMemory lags;
    private final LagCheckpoints checkpoints;
    private final TailWatch tailWatch;
    private final TailSalvage tailSalvage;
    private final CommitCheck commitCheck;
    private final StopCommands stops;
    private final MirrorCommands commands;
    private final Descriptions descriptions;
    private final Operations operations;
    private final Restores restores;
    private final Pushes pushes;
    private final Undos undos;
    private final KeptRecords kept;
    private final ForwardCommand forwards;
    private final Switchovers switchovers;

    public MirrorCoordinator(
            int term, MirrorContext mirror, SourceCluster source, MirrorPeers peers, ConfigSync configs) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = new PartitionLeaders(mirror, peers);
        this.lags = new LagMemory(mirror);
        this.syncs = new Syncs(mirror, source, leaders, configs, lags::nowMs);
        this.starter = new TopicStarter(
                mirror,
                source,
                leaders::previewTruncation,
                configs.sourceConfigs(),
                syncs.aclGate(),
                this::beforeRejoin);
        Predecessors predecessors = new Predecessors(mirror);
        TopicReplacements replacements =
                new TopicReplacements(mirror, term, source, leaders, predecessors, new Steps());
        this.discovery = new Discovery(mirror, source, leaders, starter, replacements);
        syncs.covered().discoverWith(discovery::run);
        this.checkpoints = new LagCheckpoints(mirror, source, leaders, syncs, lags);
        this.cuts = new ConsistentCuts(mirror, source, leaders, syncs, this::hasReceipt, discovery::run);
        this.cutWatch = new CutWatch(mirror, cuts);
        this.assessor = new Assessor(mirror, source, leaders, syncs, lags, cuts, predecessors::hasReplaced);
        this.receipts = new Receipts(
                mirror, source, leaders, syncs, lags, assessor, discovery.missingTopics(), this::onReceipt);
        Tails tails = new Tails(mirror, source, peers, receipts);
        this.tailWatch = new TailWatch(mirror, source, tails);
        this.tailSalvage = new TailSalvage(mirror, source, tails);
        this.commitCheck = new CommitCheck(mirror, source, receipts);

        this.switchovers =
                new Switchovers(mirror, term, source, leaders, new ForwardReports(leaders, syncs::groupsOnSource));
        this.stops = new StopCommands(mirror, source, leaders, discovery, syncs, assessor, receipts, switchovers);
        this.forwards = new ForwardCommand(mirror, term, source, leaders, stops::cancelDrains);
        this.restores = new Restores(mirror, source, leaders, syncs.failoverChanges());
        this.pushes = new Pushes(mirror, term, source.asTarget(), peers, syncs, tails, this::beforeRejoin);
        this.operations = new Operations(mirror, term, this::command);
        this.undos = new Undos(
                mirror, source, leaders, syncs, pushes, tails, predecessors, replacements, operations::submit);
        this.kept = new KeptRecords(mirror, term, source, leaders, configs, predecessors, replacements, new Steps());
        this.commands = new MirrorCommands(mirror, source, leaders, discovery, syncs, stops, kept.configAcceptance());
        this.descriptions = new Descriptions(mirror, source, assessor, receipts, tails::sourceEnds, kept::latest);
    }

    public void begin(LagStore.Checkpoint storedLag, Map<String, ByteBuffer> coveredRows) {
        checkpoints.begin(storedLag);
        discovery.run();
        receipts.begin();
        tailWatch.begin();
        Defects.review(mirror, leaders);
        syncs.begin(coveredRows);
        cuts.configured();
        cutWatch.configured();
        undos.begin();
        kept.begin();
        operations.resume();
        onMetadata();
    }

    public void onMetadata() {
        restores.wake();
        pushes.onMetadata();
        undos.onMetadata();
        syncs.onMetadata();
        switchovers.onMetadata();
    }

    /** Stores the present lag for the next coordinator. */
    public CompletionStage<Void> checkpoint() {
        return checkpoints.request();
    }

    public void configured() {
        pushes.configured();
        syncs.configured();
        discovery.configured();
        kept.configured();
        cuts.configured();
        cutWatch.configured();
    }

    @Override
    public CompletionStage<MirrorOperation> submit(OperationRequest request) {
        if (KEEP_RANGES.contains(request.kind())
                && !mirror.cluster().supports(Feature.FORMAT_11)
                && operations.find(request.id()).isEmpty()) {
            throw new Refused(
                    Errors.UNSUPPORTED_VERSION.code(),
                    "This command needs the same release on every node. Finish the upgrade first.");
        }
        if (request.kind() == MirrorOperation.Kind.STOP && request.isDryRun()) {
            checkpoints.request(); // The operator decides by these figures.
        }
        if (!WRITE_TO_SOURCE.contains(request.kind())
                || request.selection().permits().contains(Permit.OFF)
                || operations.find(request.id()).isPresent()) {
            return operations.submit(request);
        }
        // A stored operation is resumed without this question, and so are the steps of an undo.
        refuseIfUnavailable(request.kind());
        SourceProtection protection = syncs.accounts().protection();
        return (request.kind() == MirrorOperation.Kind.UNDO ? protection.admitWrites() : protection.admitPush())
                .thenCompose(admitted -> operations.submit(request));
    }

    private void refuseIfUnavailable(MirrorOperation.Kind kind) {
        if (!WHILE_FROZEN.contains(kind)) {
            mirror.refuseIfFrozen();
        }
        if (WRITE_TO_SOURCE.contains(kind)) {
            mirror.refuseIfPrefixed();
        }
    }

    private Runnable command(Operation operation) {
        refuseIfUnavailable(operation.request().kind());
        return switch (operation.request().kind()) {
            case START -> new StartCommand(mirror, source, leaders, starter, syncs.failoverChanges(), operation);
            case RESTORE ->
                new RestoreCommand(
                        mirror,
                        starter,
                        syncs.failoverChanges(),
                        restores,
                        new MovedTopics(mirror, leaders),
                        operation);
            case STOP, DRAIN -> stops.command(operation);
            case PUSH -> pushes.push(operation);
            case HANDOVER -> pushes.handOver(operation);
            case UNDO -> undos.command(operation);
            case ACCEPT -> kept.command(operation);
            case UNKNOWN ->
                throw new Refused(
                        Errors.UNSUPPORTED_VERSION.code(),
                        "The mirror's coordinator does not support this operation. Finish the upgrade of all nodes.");
        };
    }

    @Override
    public CompletionStage<List<MirrorOperation>> operations(String id) {
        return CompletableFuture.completedFuture(
                id == null ? operations.list() : operations.find(id).stream().toList());
    }

    @Override
    public CompletionStage<List<TopicResult>> pause(List<String> topics, List<String> exclude) {
        return onCurrentMetadata(Command.PAUSE, topics, exclude, pushes::pause, commands::pause);
    }

    @Override
    public CompletionStage<List<TopicResult>> resume(List<String> topics, List<String> exclude) {
        return onCurrentMetadata(Command.RESUME, topics, exclude, pushes::resume, commands::resume);
    }

    @Override
    public CompletionStage<List<TopicResult>> recover(List<String> topics, List<String> exclude, Set<Flag> permits) {
        return recoverConfirmed(topics, exclude, permits, List.of());
    }

    @Override
    public CompletionStage<List<TopicResult>> recoverConfirmed(
            List<String> topics, List<String> exclude, Set<Flag> permits, List<String> keptIds) {
        boolean sparesHeld = !permits.contains(Permit.ACCEPT_CONFIG)
                && Stream.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH, Permit.RECOPY)
                        .anyMatch(permits::contains);
        return onCurrentMetadata(
                Command.RECOVER,
                topics,
                exclude,
                pushed -> permits.contains(Permit.DRY_RUN)
                        ? CompletableFuture.completedFuture(pushed.stream()
                                .map(topic -> TopicResults.ok(topic.name()))
                                .toList())
                        : pushes.recover(pushed),
                selected -> commands.recover(
                        sparesHeld ? selected.withoutHeld(mirror, topics) : selected, permits, keptIds));
    }

    @Override
    public CompletionStage<List<TopicResult>> forward(TopicRequest request) {
        mirror.refuseIfPrefixed();
        return onCurrentMetadata(
                Command.FORWARD,
                request.topics(),
                request.exclude(),
                pushed -> CompletableFuture.completedFuture(pushed.stream()
                        .filter(topic -> request.topics().contains(topic.name()))
                        .flatMap(topic -> mirror.cluster().topic(topic.name()).stream())
                        .map(topic -> TopicResults.refused(
                                topic.name(),
                                mirror.decide(topic, Command.FORWARD).cause()))
                        .toList()),
                selected -> (selected.topics().isEmpty() || request.permits().contains(Permit.OFF)
                                ? CompletableFuture.<Void>completedFuture(null)
                                : syncs.accounts().protection().admitWrites())
                        .thenCompose(admitted -> forwards.run(selected.topics(), request.permits()))
                        .thenApply(own -> concat(own, selected.refused())));
    }

    @Override
    public CompletionStage<List<TopicResult>> salvage(TopicRequest request) {
        mirror.refuseIfFrozen();
        return tailSalvage.run(request).whenComplete((results, failure) -> tailWatch.publish());
    }

    @Override
    public CompletionStage<SourceCommit> checkCommit(String transactionalId, long producerId, int epoch) {
        return commitCheck.run(transactionalId, producerId, epoch);
    }

    /** A command that finds nothing to change commits no metadata record, so a deposed coordinator would report success from stale metadata. */
    private CompletionStage<List<TopicResult>> onCurrentMetadata(
            Command command,
            List<String> topics,
            List<String> exclude,
            Function<List<PushedTopic>, CompletableFuture<List<TopicResult>>> onPushed,
            Function<TopicSelection, CompletableFuture<List<TopicResult>>> onMirrored) {
        return mirror.flow().on(mirror.leadership().catchUp()).thenCompose(current -> {
            TopicSelection selected =
                    TopicSelection.withPushes(mirror, topics, exclude).mirrored(mirror, command, topics);
            if (command != Command.PAUSE && !selected.topics().isEmpty()) {
                mirror.refuseIfFrozen();
            }
            return onMirrored.apply(selected).thenCombine(onPushed.apply(selected.pushed()), MirrorCoordinator::concat);
        });
    }

    @Override
    public CompletionStage<MirrorDescription> describe(boolean withPartitions) {
        CompletionStage<Void> counted = mirror.ledger().refreshCount(mirror.name());
        CompletableFuture<Void> compared = withPartitions ? syncs.compareGroups() : completedFuture(null);
        return compared.thenCompose(done -> leaders.statusesOfAllBrokers(mirror.topicNames()))
                .thenCompose(statuses -> Stages.branch(
                        mirror.flow().resume(counted), done -> description(statuses, withPartitions), failure -> {
                            List<Notice> notes = new ArrayList<>(statuses.notes());
                            notes.add(StatusCode.LEDGER_UNREADABLE.of("reason", Texts.reason(failure)));
                            return description(new StatusSnapshot(statuses.byTopic(), notes), withPartitions);
                        }))
                .thenCombine(
                        pushes.describe(mirror.pushes().of(mirror.name()), withPartitions),
                        MirrorDescription::withPushes)
                .thenCombine(
                        switchovers.reports().of(mirror.cluster().topicsOf(mirror.name())),
                        (description, reports) -> description.withForwards(reports.values().stream()
                                .map(ForwardReport::describe)
                                .toList()));
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    @Override
    public CompletionStage<ListKeptRecordsResponse> kept(TopicRequest topics) {
        return kept.list(topics);
    }

    @Override
    public CompletionStage<TotalLag> lag() {
        return leaders.lag();
    }

    private CompletableFuture<MirrorDescription> description(StatusSnapshot statuses, boolean withPartitions) {
        return lags.complete(statuses)
                .thenCompose(known -> descriptions.of(
                        known,
                        withPartitions,
                        Stream.of(
                                        tailWatch.notes(),
                                        starter.notes(),
                                        discovery.notes(),
                                        undos.notes(),
                                        ForwardCommand.laterTopics(
                                                mirror.cluster().topicsOf(mirror.name())),
                                        pushes.notes(mirror.pushes().of(mirror.name())))
                                .flatMap(List::stream)
                                .toList(),
                        syncs.held(),
                        Stream.of(syncs.report().stream(), syncs.quotas().report().stream(), drains())
                                .flatMap(reports -> reports)
                                .toList()));
    }

    @Override
    public CompletionStage<SourceCheck> checkSource() {
        return new SourceInspection(mirror, source, mirror::covers).run().thenApply(SourceInspection.Result::check);
    }

    @Override
    public CompletionStage<PlanClusterMirrorResponse> plan(TopicRequest start) {
        return new StartPlan(mirror, source, leaders::previewTruncation, start).run();
    }

    @Override
    public CompletionStage<CheckClusterMirrorResponse> check(TopicRequest request, long maxLagMs) {
        return new ReadinessCheck(
                        mirror, source, leaders, syncs, discovery, assessor, descriptions, tailWatch, request, maxLagMs)
                .run();
    }

    @Override
    public CompletionStage<Optional<SourceLogins>> logins(TopicRequest request) {
        TopicSelection selection = TopicSelection.withPushes(mirror, request.topics(), request.exclude());
        List<String> topics = selection.topics().stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList();
        return topics.isEmpty()
                ? CompletableFuture.completedFuture(Optional.of(concat(
                                selection.names(),
                                selection.pushed().stream()
                                        .map(PushedTopic::name)
                                        .toList()))
                        .filter(names -> !names.isEmpty())
                        .map(syncs.accounts()::afterFailover))
                : syncs.accounts().read(topics).thenApply(Optional::of);
    }

    @Override
    public CompletionStage<VerifyMirrorTopicsResponse> verify(TopicRequest request) {
        TopicSelection selection = TopicSelection.withPushes(mirror, request.topics(), request.exclude());
        if (mirror.isFrozen()
                && selection.topics().isEmpty()
                && selection.refused().isEmpty()) {
            return pushes.verify(selection.pushed());
        }
        mirror.refuseIfFrozen();
        return new TopicVerification(mirror, source, leaders, syncs::compare, selection)
                .run()
                .thenCombine(
                        pushes.verify(selection.pushed()),
                        (mirrored, pushed) -> new VerifyMirrorTopicsResponse(
                                (short) 0,
                                null,
                                concat(mirrored.ranges(), pushed.ranges()),
                                concat(mirrored.findings(), pushed.findings())));
    }

    @Override
    public CompletionStage<Void> mirroringStarted() {
        restores.wake();
        return Stages.after(syncs::mirroring);
    }

    @Override
    public CompletionStage<Void> awaitOffsets(String topic) {
        return syncs.awaitsOffsets(topic) ? syncs.syncGroups() : CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> topicUnknown(String topic) {
        return Stages.after(() -> discovery.suspect(topic));
    }

    @Override
    public CompletionStage<Void> beforeWritable(List<FinalLog> logs) {
        return cuts.beforeWritable(logs).thenCompose(done -> syncs.passOffsetGaps(logs));
    }

    @Override
    public CompletionStage<Map<MirrorPartition, OffsetGap>> gapsOf(List<MirrorPartition> partitions) {
        return assessor.gaps().of(partitions);
    }

    @Override
    public CompletionStage<Map<MirrorPartition, PartitionCut>> cutOf(List<MirrorPartition> partitions) {
        return cuts.cutOf(partitions);
    }

    @Override
    public CompletionStage<Map<MirrorPartition, LogRewrite>> rewritesOf(List<MirrorPartition> partitions) {
        return undos.rewritesOf(partitions);
    }

    @Override
    public CompletionStage<Void> cutMissed(Notice problem) {
        return cuts.onMissed(problem);
    }

    @Override
    public CompletionStage<Void> beforePadding(MirrorPartition id, long startOffset, long endOffset) {
        return cuts.beforePadding(id, startOffset)
                .thenCompose(done -> syncs.covered().beforePadding(id, endOffset));
    }

    @Override
    public CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return cuts.beforeRepair(id);
    }

    @Override
    public CompletionStage<Void> writable(List<String> topics) {
        return Stages.after(() -> topics.forEach(receipts::onWritable));
    }

    private Stream<MirrorSync> drains() {
        return operations.list().stream()
                .filter(operation -> operation.kind() == MirrorOperation.Kind.DRAIN
                        && operation.state() != MirrorOperation.State.STOPPING)
                .map(MirrorOperation::waitingFor)
                .filter(Objects::nonNull)
                .map(reason -> new MirrorSync(
                        "drain",
                        "DRAINING",
                        null,
                        -1,
                        List.of(reason.text()),
                        new SyncNotes(List.of(reason), List.of(), List.of())));
    }

    private boolean hasReceipt(LocalTopic topic) {
        return receipts.of(topic) != null;
    }

    private CompletableFuture<Void> beforeRejoin(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> !topic.role().isWrittenByMirror())
                .map(this::forget)
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> forget(LocalTopic topic) {
        return cuts.forget(topic).thenCompose(left -> syncs.covered().forget(topic.topicId()));
    }

    private void onReceipt(String topic) {
        stops.onReceipt(topic);
    }

    /** Requests in progress get no response from this coordinator. */
    public void close() {
        discovery.close();
        operations.close();
        receipts.close();
        cuts.close();
        cutWatch.close();
        syncs.close();
    }

    private final class Steps implements KeptRecords.Commands, TopicReplacements.Steps {
        @Override
        public Map<String, Map<Integer, GroupPosition>> coveredOffsets(Uuid topicId) {
            return syncs.covered().offsetsOf(topicId);
        }

        @Override
        public void discover() {
            discovery.run();
        }

        @Override
        public CompletionStage<MirrorOperation> submit(OperationRequest request) {
            return operations.submit(request);
        }

        @Override
        public boolean isInUndo(String topic) {
            return undos.concerns(topic);
        }

        @Override
        public CompletableFuture<Void> forget(LocalTopic topic) {
            return MirrorCoordinator.this.forget(topic);
        }

        @Override
        public CompletableFuture<List<TopicResult>> startAnew(String topic) {
            return starter.startRecreated(topic);
        }

        @Override
        public CompletableFuture<List<TopicResult>> recover(String topic, Set<Flag> permits) {
            return commands.recover(TopicSelection.of(mirror, List.of(topic), List.of()), permits, List.of());
        }
    }
}
