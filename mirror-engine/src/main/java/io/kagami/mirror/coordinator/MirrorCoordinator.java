package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The entry point of this package: the work that runs once per mirror, whichever brokers lead its partitions. Used on the mirror's loop only. */
public final class MirrorCoordinator {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final TopicStarter starter;
    private final Discovery discovery;
    private final Receipts receipts;
    private final StopCommands stops;
    private final MirrorCommands commands;
    private final Descriptions descriptions;

    public MirrorCoordinator(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, Syncs syncs) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.syncs = syncs;
        this.starter = new TopicStarter(
                mirror, source, leaders::previewTruncation, syncs.configSync().sourceConfigs(), syncs.aclGate());
        this.discovery = new Discovery(mirror, source, leaders, starter);
        this.receipts = new Receipts(mirror, source, leaders, syncs, this::onReceipt);
        this.stops = new StopCommands(mirror, source, leaders, discovery, syncs, receipts);
        this.commands = new MirrorCommands(mirror, source, leaders, starter, discovery, syncs, stops);
        this.descriptions = new Descriptions(mirror, source);
    }

    public void begin() {
        discovery.run();
        receipts.poll();
    }

    public void configured() {
        discovery.configured();
    }

    public MirrorCommands commands() {
        return commands;
    }

    public void describe(boolean withPartitions, Consumer<MirrorDescription> then) {
        CompletionStage<Void> counted = mirror.ledger().refreshCount(mirror.name());
        Runnable describe = () -> leaders.statusesOfAllBrokers(
                mirror.topicNames(),
                statuses -> mirror.whenDone(
                        counted, done -> then.accept(description(statuses, withPartitions)), failure -> {
                            List<String> notes = new ArrayList<>(statuses.notes());
                            notes.add("the loss ledger cannot be read, so its entries may be missing here: "
                                    + Texts.reason(failure));
                            then.accept(description(new StatusSnapshot(statuses.byTopic(), notes), withPartitions));
                        }));
        if (withPartitions) {
            syncs.compareGroups(describe);
        } else {
            describe.run();
        }
    }

    /** Describes the mirror with statuses that the caller already has. */
    public MirrorDescription description(StatusSnapshot statuses, boolean withPartitions) {
        return descriptions.of(
                statuses,
                withPartitions,
                notes(),
                Stream.concat(syncs.report().stream(), stops.drains().stream()).toList());
    }

    /** Sentences about topics that are not mirrored, and configs that are not applied. */
    public List<String> notes() {
        return Stream.of(starter.notes(), discovery.notes(), syncs.held())
                .flatMap(List::stream)
                .toList();
    }

    /** Evaluates the mirror's filters and ACLs on the source. */
    public void checkSource(Consumer<SourceCheck> then) {
        new SourceInspection(mirror, source, mirror::covers, result -> then.accept(result.check())).start();
    }

    public void plan(StopRequest start, CompletableFuture<PlanClusterMirrorResponse> response) {
        new StartPlan(mirror, source, leaders::previewTruncation, start, response).begin();
    }

    public void check(StopRequest request, long maxLagMs, CompletableFuture<CheckClusterMirrorResponse> response) {
        new ReadinessCheck(mirror, source, leaders, syncs, discovery, request, maxLagMs, response).begin();
    }

    public void verify(StopRequest request, CompletableFuture<VerifyMirrorTopicsResponse> response) {
        new TopicVerification(mirror, source, leaders, syncs, request, response).begin();
    }

    /** See {@link io.kagami.mirror.status.LeaderEvents#topicUnknown}. */
    public void onTopicUnknown(String topic) {
        discovery.suspect(topic);
    }

    /** See {@link io.kagami.mirror.status.LeaderEvents#writable}. */
    public void onWritable(String topic) {
        receipts.onWritable(topic);
    }

    private void onReceipt(String topic) {
        stops.onReceipt(topic);
    }

    /** Requests in progress get no response from this coordinator. */
    public void close() {
        discovery.close();
        stops.close();
        receipts.close();
    }
}
