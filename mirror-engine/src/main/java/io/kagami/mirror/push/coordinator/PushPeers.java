package io.kagami.mirror.push.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.TopicOrigins;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.push.PushConfigs;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.RejoinGate;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.core.ConfigChanges;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.mirror.source.TargetLogs;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** What a coordinator needs for pushes: the metadata in its term, the partition leaders and the target. Used on the mirror's loop only. */
record PushPeers(
        MirrorContext mirror,
        int term,
        MirrorPeers nodes,
        TargetClient client,
        TargetLogs logs,
        TargetGroups groups,
        TargetReaders readers,
        Syncs syncs,
        Tails tails,
        RejoinGate rejoin) {
    private static final long POLL_MS = 200;

    /** How long a step of a command is retried. It covers an election on either cluster. */
    static final long RETRY_MS = 20_000;

    static final int TOPICS_AT_ONCE = 250;
    static final int PARTITIONS_AT_ONCE = 32;
    static final int GROUPS_AT_ONCE = 64;

    private static final long STATUS_TIMEOUT_MS = 5_000;
    private static final long WORK_TIMEOUT_MS = 600_000;

    Flow flow() {
        return client.flow();
    }

    /** For the steps of an undo that has credentials of its own. */
    PushPeers with(TargetClient other) {
        return other.equals(client)
                ? this
                : new PushPeers(
                        mirror,
                        term,
                        nodes,
                        other,
                        new TargetLogs(other),
                        new TargetGroups(other),
                        readers,
                        syncs,
                        tails,
                        rejoin);
    }

    /** See {@link TargetClient#forTopic}. */
    PushPeers forTopic(String topic) {
        return with(client.forTopic(topic));
    }

    long pollMs() {
        return mirror.options().pauseMs(POLL_MS);
    }

    TargetTopics topics() {
        return new TargetTopics(client);
    }

    /** Tells the target from the other sources of this cluster. */
    TopicOrigins origins() {
        return new TopicOrigins(mirror.cluster(), client.cluster().pinned());
    }

    DestinationConfigs localConfigs(String topic) {
        return mirror.destinationConfigs(mirror.cluster().configs().overrides(topic));
    }

    /** Whether the topic's push has begun before its stop. */
    boolean wasRelayed(String topic) {
        long pushId = mirror.pushed(topic).map(found -> found.push().id()).orElse(Long.MAX_VALUE);
        return mirror.cluster()
                .topic(topic)
                .filter(local ->
                        local.role().isRelayed() || (local.role().isStopped() && pushId < local.desiredIndex()))
                .isPresent();
    }

    PushConfigs configs(PushedTopic topic) {
        return topic.push().configs(localConfigs(topic.name()), wasRelayed(topic.name()));
    }

    ConfigChanges configChanges(PushedTopic topic) {
        return new ConfigChanges(configs(topic), memory(topic.name()).carriedOver());
    }

    /** Of a topic that the target has. */
    ConfigTrial trial(TargetTopics.Topic found, TargetConfigs configs) {
        return new ConfigTrial(
                topics(), found, found.partitions(), new TargetTopics.Template(found.replicas(), configs));
    }

    /** See {@link PushCalls#outlook}. */
    CompletableFuture<PushOutlook> outlook(
            TopicCopy copy, ToLongFunction<MirrorPartition> from, Map<String, String> retention, long compactionLagMs) {
        return flow().each(
                        mirror.cluster().supports(Feature.FORMAT_11)
                                ? mirror.partitionsOf(copy.topic())
                                : List.<MirrorPartition>of(),
                        PARTITIONS_AT_ONCE,
                        id -> copy.log(id.partition())
                                .map(log -> atLeader(
                                        log,
                                        leader ->
                                                leader.outlook(log, from.applyAsLong(id), retention, compactionLagMs)))
                                .orElse(completedFuture(PushCalls.Outlook.EMPTY)))
                .thenApply(PushOutlook::new);
    }

    /** A push keeps the batches that share groups have yet to consume, so it gives the mirror of a relayed topic some time to find them. */
    CompletableFuture<Void> awaitSourceGroups(LocalTopic topic) {
        if (!topic.role().isMirrored() || !mirror.cluster().supports(Feature.FORMAT_11)) {
            return completedFuture(null);
        }
        return flow().retry(
                        RETRY_MS,
                        () -> flow().within(
                                        RETRY_MS,
                                        flow().on(nodes.on(
                                                        mirror.leadership().coordinator(topic.mirror()),
                                                        CoordinatorCalls.class,
                                                        topic.mirror(),
                                                        WORK_TIMEOUT_MS)
                                                .awaitOffsets(topic.name())),
                                        null));
    }

    /** Names what somebody else has set on the target during the push. */
    List<Notice> foreignConfigs(PushedTopic topic, TargetConfigs current) {
        Map<String, String> changed = configChanges(topic).byOthers(current);
        return changed.isEmpty()
                ? List.of()
                : List.of(StatusCode.PUSH_CONFIGS_CHANGED.of("configs", TargetConfigs.describe(changed)));
    }

    CompletableFuture<Void> change(List<LocalPushes.StageChange> changes) {
        return changes.isEmpty()
                ? completedFuture(null)
                : flow().on(mirror.pushes().change(mirror.name(), term, changes))
                        .thenApply(stored -> null);
    }

    TargetMemory memory(String topic) {
        return mirror.pushes().find(topic).map(found -> found.push().memory()).orElse(TargetMemory.NONE);
    }

    CompletableFuture<Void> remember(Uuid topicId, TargetMemory memory) {
        return flow().on(mirror.pushes().remember(mirror.name(), term, topicId, memory))
                .thenApply(stored -> null);
    }

    /** The groups whose offsets the principal may not commit on the target. */
    CompletableFuture<List<String>> deniedGroups(Collection<String> names) {
        return flow().each(
                        names, GROUPS_AT_ONCE, group -> groups.mayCommit(group).thenApply(may -> may ? null : group))
                .thenApply(denied -> denied.stream().filter(Objects::nonNull).toList());
    }

    static void requireNoMorePartitions(PushedTopic topic, int onTarget) {
        if (onTarget > topic.partitions().size()) {
            throw new Halt(StatusCode.PUSH_MORE_PARTITIONS.of(
                    "target", onTarget, "partitions", topic.partitions().size()));
        }
    }

    /** Fails unless the target still has the topic of this push. */
    CompletableFuture<TargetTopics.Topic> targetOf(PushedTopic topic) {
        return topics().describe(topic.name()).thenApply(found -> requireTarget(topic, found));
    }

    static TargetTopics.Topic requireTarget(PushedTopic topic, TargetTopics.Topic found) {
        if (!found.allows(AclOperation.DESCRIBE)) {
            throw new Halt(TargetClient.denied(List.of(AclOperation.DESCRIBE), topic.name()));
        } else if (!found.id().equals(topic.push().target().topicId())) {
            throw new Refused(
                    Errors.INCONSISTENT_TOPIC_ID.code(),
                    StatusCode.PUSH_TARGET_REPLACED.of().text());
        }
        return found;
    }

    CompletableFuture<List<TargetLog>> logsOf(TargetTopics.Topic topic) {
        return Tasks.all(IntStream.range(0, topic.partitions())
                .mapToObj(number -> logs.read(new PartitionName(topic.name(), number)))
                .toList());
    }

    <T> CompletableFuture<T> atLeader(MirrorPartition id, Function<PushCalls, CompletionStage<T>> call) {
        return at(mirror.leadership().leader(id), WORK_TIMEOUT_MS, call);
    }

    private <T> CompletableFuture<T> at(int node, long timeoutMs, Function<PushCalls, CompletionStage<T>> call) {
        return flow().on(
                        node == Leadership.NONE
                                ? CompletableFuture.failedFuture(
                                        new Refused(Errors.LEADER_NOT_AVAILABLE.code(), "the partition has no leader"))
                                : call.apply(nodes.on(node, PushCalls.class, mirror.name(), timeoutMs)));
    }

    /** One for every partition, ordered by topic and number. It never fails. */
    CompletableFuture<List<PushStatus>> statuses(List<PushedTopic> topics, boolean compare) {
        Map<Integer, List<MirrorPartition>> byNode = topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .collect(Collectors.groupingBy(mirror.leadership()::leader));
        return Tasks.all(byNode.entrySet().stream()
                        .map(led -> statuses(led.getKey(), led.getValue(), compare))
                        .toList())
                .thenApply(all -> all.stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparing(
                                        (PushStatus status) -> status.id().topic())
                                .thenComparingInt(status -> status.id().partition()))
                        .toList());
    }

    private CompletableFuture<List<PushStatus>> statuses(int node, List<MirrorPartition> led, boolean compare) {
        List<String> names = led.stream().map(MirrorPartition::topic).distinct().toList();
        return at(node, STATUS_TIMEOUT_MS, leader -> leader.statuses(names, compare))
                .handle((reported, failure) -> {
                    Map<MirrorPartition, PushStatus> found = new HashMap<>();
                    Stream.ofNullable(reported).flatMap(List::stream).forEach(status -> found.put(status.id(), status));
                    String reason = failure == null ? "its leader is changing" : Texts.reason(failure);
                    return led.stream()
                            .map(id -> found.containsKey(id)
                                    ? found.get(id)
                                    : PushStatus.unknown(id, storedFailure(id), reason))
                            .toList();
                });
    }

    private Notice storedFailure(MirrorPartition id) {
        return mirror.pushed(id.topic())
                .filter(topic -> topic.topicId().equals(id.topicId()))
                .map(topic -> topic.push().partitions().get(id.partition()).failure())
                .orElse(null);
    }

    /** Completes with whether the condition became true in time. */
    CompletableFuture<Boolean> await(long timeoutMs, BooleanSupplier condition) {
        long deadlineMs = mirror.executor().elapsedMs() + timeoutMs;
        return flow().iterate(
                        condition.getAsBoolean(),
                        met -> met || mirror.executor().elapsedMs() >= deadlineMs,
                        unmet -> flow().delay(pollMs()).thenApply(later -> condition.getAsBoolean()));
    }

    /** For a push that no longer writes: waits until its leaders have released it, or their last writes must have landed. */
    CompletableFuture<?> awaitRelease(String topic) {
        return await(
                PushProgress.FENCE_MS,
                () -> mirror.pushed(topic).stream()
                        .flatMap(found -> found.push().partitions().stream())
                        .allMatch(partition -> partition.owner() == PushProgress.NO_OWNER));
    }
}
