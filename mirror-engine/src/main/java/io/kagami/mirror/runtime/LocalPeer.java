package io.kagami.mirror.runtime;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.MirrorCommands;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.leader.MirrorLeader;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.MirrorPeer;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Serves the calls to a mirror on this node, each as a task of its loop. Thread-safe. */
final class LocalPeer implements MirrorPeer {
    private final MirrorContext mirror;
    private final MirrorLeader leader;
    private final Supplier<Coordination> coordination;
    private final OpenRequests requests = new OpenRequests();

    /** @param coordination read on the loop; null unless this node is the coordinator */
    LocalPeer(MirrorContext mirror, MirrorLeader leader, Supplier<Coordination> coordination) {
        this.mirror = mirror;
        this.leader = leader;
        this.coordination = coordination;
    }

    <T> CompletionStage<T> serve(Consumer<CompletableFuture<T>> work) {
        CompletableFuture<T> response = new CompletableFuture<>();
        requests.add(response);
        mirror.executor().post(() -> {
            try {
                work.accept(response);
            } catch (Refused e) {
                response.completeExceptionally(e);
            } catch (RuntimeException e) {
                response.completeExceptionally(
                        new Refused(Errors.UNKNOWN_SERVER_ERROR.code(), "the mirror engine failed: " + e));
                throw e; // the loop logs it
            }
        });
        return response;
    }

    private CompletionStage<Void> run(Runnable work) {
        return serve(response -> {
            work.run();
            response.complete(null);
        });
    }

    private <T> CompletionStage<T> coordinate(BiConsumer<Coordination, CompletableFuture<T>> work) {
        return serve(response -> {
            Coordination current = coordination.get();
            if (current == null) {
                throw notCoordinator();
            }
            if (!current.isRunning()) {
                throw new Refused(Errors.COORDINATOR_LOAD_IN_PROGRESS.code(), current.loadingText());
            }
            current.requests().add(response);
            work.accept(current, response);
        });
    }

    private CompletionStage<Void> onEvent(Consumer<Coordination> event) {
        return coordinate((current, response) -> {
            event.accept(current);
            response.complete(null);
        });
    }

    private int self() {
        return mirror.leadership().self();
    }

    private Refused notLeader() {
        return new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition leaders are changing; retry");
    }

    @Override
    public CompletionStage<StatusSnapshot> statuses(List<String> topics) {
        return serve(response -> leader.statuses(
                topics, statuses -> response.complete(new StatusSnapshot(statuses.byTopic(), leader.notes()))));
    }

    @Override
    public CompletionStage<Void> applyDesiredStates() {
        return serve(response -> leader.applyDesiredStates(() -> response.complete(null)));
    }

    @Override
    public CompletionStage<Long> clockMs() {
        return serve(response -> response.complete(mirror.executor().nowMs()));
    }

    @Override
    public CompletionStage<Void> recheckSource() {
        return serve(response -> leader.recheckSource(() -> response.complete(null)));
    }

    @Override
    public CompletionStage<Void> fail(String topic, int firstPartition, String reason) {
        return run(() -> leader.fail(topic, firstPartition, reason));
    }

    @Override
    public CompletionStage<Void> recordRecreation(String topic, Uuid newId) {
        return run(() -> leader.recordRecreation(topic, newId));
    }

    @Override
    public CompletionStage<Map<String, String>> compareTails(List<At> partitions) {
        return serve(response -> {
            if (!leader.runs(partitions)) {
                throw notLeader();
            }
            leader.compareTails(partitions.stream().map(At::topic).distinct().toList(), response::complete);
        });
    }

    @Override
    public CompletionStage<TruncationPreview> previewTruncation(
            LocalTopic topic, List<At> partitions, Set<Permit> permits, List<KnownCommon.Memory> sourceMemory) {
        return serve(response -> leader.previewTruncation(
                topic, partitions.stream().map(At::partition).toList(), permits, sourceMemory, response::complete));
    }

    @Override
    public CompletionStage<List<StopReport>> stopReports(LocalTopic topic) {
        return serve(response -> leader.stopReports(topic, response::complete));
    }

    @Override
    public CompletionStage<Set<At>> commit(String group, List<FencedOffset> offsets) {
        return serve(response -> leader.commit(group, offsets, response::complete, response::completeExceptionally));
    }

    @Override
    public CompletionStage<Void> mirroringStarted() {
        return onEvent(current -> current.syncs().mirroring());
    }

    @Override
    public CompletionStage<Void> topicUnknown(String topic) {
        return onEvent(current -> current.coordinator().onTopicUnknown(topic));
    }

    @Override
    public CompletionStage<Void> beforeWritable(PartitionStatus partition, long mirroredEnd) {
        return coordinate((current, response) ->
                current.syncs().clampOffsets(partition, mirroredEnd, () -> response.complete(null)));
    }

    @Override
    public CompletionStage<Void> writable(String topic) {
        return onEvent(current -> current.coordinator().onWritable(topic));
    }

    @Override
    public CompletionStage<MirrorResponse> command(Command command, StopRequest arguments) {
        List<String> warnings = new ArrayList<>();
        CompletionStage<List<TopicResult>> results = coordinate((current, confirmed) -> {
            MirrorCommands commands = current.coordinator().commands();
            CompletableFuture<List<TopicResult>> response =
                    arguments.permits().contains(Permit.DRY_RUN) ? confirmed : toConfirm(current, confirmed);
            switch (command) {
                case START -> commands.start(arguments.topics(), arguments.exclude(), arguments.permits(), response);
                case PAUSE -> commands.pause(arguments.topics(), arguments.exclude(), response);
                case RESUME -> commands.resume(arguments.topics(), arguments.exclude(), response);
                case RECOVER ->
                    commands.recover(arguments.topics(), arguments.exclude(), arguments.permits(), response);
                case STOP -> commands.stop(arguments, warnings, response);
            }
        });
        return results.thenApply(topics -> new MirrorResponse((short) 0, null, topics, warnings));
    }

    /**
     * A command that finds nothing to change commits no metadata record, so a deposed coordinator would report success from its stale metadata. Returns
     * the future for the command's results, which are passed on when they are known to be current.
     */
    private CompletableFuture<List<TopicResult>> toConfirm(
            Coordination current, CompletableFuture<List<TopicResult>> confirmed) {
        Leadership leadership = mirror.leadership();
        // Proposed before the command's own record, so that it adds no round trip.
        CompletionStage<?> barrier = leadership.catchUp();
        CompletableFuture<List<TopicResult>> results = new CompletableFuture<>();
        mirror.onLoop(
                results,
                topics -> {
                    if (topics.stream().allMatch(topic -> topic.errorCode() != 0)) {
                        confirmed.complete(topics);
                        return;
                    }
                    mirror.onLoop(
                            retryIfFailed(barrier),
                            done -> {
                                if (leadership.coordinatorTerm(mirror.name()) == current.term()) {
                                    confirmed.complete(topics);
                                } else {
                                    confirmed.completeExceptionally(notCoordinator());
                                }
                            },
                            confirmed::completeExceptionally);
                },
                confirmed::completeExceptionally);
        return results;
    }

    /** A drain can outlast an outage of the quorum. */
    private CompletionStage<?> retryIfFailed(CompletionStage<?> barrier) {
        return barrier.toCompletableFuture().isCompletedExceptionally()
                ? mirror.leadership().catchUp()
                : barrier;
    }

    private Refused notCoordinator() {
        return new Refused(Errors.NOT_COORDINATOR.code(), "node " + self() + " is not the mirror's coordinator");
    }

    @Override
    public CompletionStage<MirrorDescription> describe(boolean withPartitions) {
        return coordinate((current, response) -> current.coordinator().describe(withPartitions, response::complete));
    }

    @Override
    public CompletionStage<SourceCheck> checkSource() {
        return coordinate((current, response) -> current.coordinator().checkSource(response::complete));
    }

    @Override
    public CompletionStage<PlanClusterMirrorResponse> plan(StopRequest start) {
        return coordinate((current, response) -> current.coordinator().plan(start, response));
    }

    @Override
    public CompletionStage<CheckClusterMirrorResponse> check(StopRequest topics, long maxLagMs) {
        return coordinate((current, response) -> current.coordinator().check(topics, maxLagMs, response));
    }

    @Override
    public CompletionStage<VerifyMirrorTopicsResponse> verify(StopRequest topics) {
        return coordinate((current, response) -> current.coordinator().verify(topics, response));
    }

    /** Fails the open calls, whose tasks the loop will drop. */
    void close() {
        requests.close();
    }
}
