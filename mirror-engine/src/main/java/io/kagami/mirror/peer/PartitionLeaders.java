package io.kagami.mirror.peer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Moment;
import io.kagami.mirror.peer.LeaderCalls.Commit;
import io.kagami.mirror.peer.LeaderCalls.CommitResult;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TotalLag;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * The only way in which the coordinator reaches partitions: splits a request of {@link LeaderCalls} by node, and merges the responses. Used on the
 * mirror's loop only.
 *
 * <p>A future completes in a later task of that loop, unless the coordinator has closed, and fails only where its method says so. A response can be out of date when it arrives. What a node
 * does not report is unknown, never absent.
 */
public final class PartitionLeaders {
    /** For what a node has in memory. Describe waits this long for one that hangs, and longer for a large mirror. */
    private static final long STATUS_TIMEOUT_MS = 3_000;
    /** For what needs the source, a disk or another coordinator. */
    private static final long WORK_TIMEOUT_MS = 60_000;

    /** Describe must respond before the CLI's request timeout. */
    private static final long DESCRIBE_TIMEOUT_MAX_MS = 15_000;

    /** Covers a broker session and an election. */
    private static final long LEADER_CHANGE_MS = 15_000;

    private static final long FLUSH_TIMEOUT_MS = 10_000;
    private static final long ALLOWANCE_MAX_MS = 30_000;
    private static final int REPORTS_PER_BATCH = 1_000;

    private static final Comparator<PartitionStatus> BY_NUMBER =
            Comparator.comparingInt(status -> status.id().partition());

    private final MirrorContext mirror;
    private final MirrorPeers peers;
    private final String mirrorName;

    /** The most partitions whose statuses were requested at once, which stands for the size of the mirror. */
    private int partitionsMax;

    /** @param failure null if there is a value */
    private record Response<T>(int node, List<MirrorPartition> partitions, T value, Throwable failure) {
        String reason() {
            return Texts.reason(failure);
        }

        /** Whether another leader may soon respond. A partition without any leader is offline for longer. */
        boolean lostLeader() {
            return failure != null
                    && switch (Errors.forCode(Refused.codeOf(failure))) {
                        case BROKER_NOT_AVAILABLE, COORDINATOR_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER -> true;
                        default -> false;
                    };
        }
    }

    public PartitionLeaders(MirrorContext mirror, MirrorPeers peers) {
        this(mirror, peers, mirror.name());
    }

    private PartitionLeaders(MirrorContext mirror, MirrorPeers peers, String mirrorName) {
        this.mirror = mirror;
        this.peers = peers;
        this.mirrorName = mirrorName;
    }

    /** The statuses of topics of any one mirror. */
    public CompletableFuture<StatusSnapshot> statusesIn(String owner, Collection<String> topics) {
        PartitionLeaders leaders = owner.equals(mirrorName) ? this : new PartitionLeaders(mirror, peers, owner);
        return leaders.statuses(topics);
    }

    private List<MirrorPartition> partitionsOf(Collection<String> topics) {
        return topics.stream()
                .distinct()
                .flatMap(name -> partitionsOf(name).stream())
                .toList();
    }

    private List<MirrorPartition> partitionsOf(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> mirrorName.equals(topic.mirror()))
                .map(topic -> IntStream.range(0, topic.partitions())
                        .mapToObj(number -> new MirrorPartition(mirrorName, name, topic.topicId(), number))
                        .toList())
                .orElse(List.of());
    }

    private <T> CompletableFuture<List<Response<T>>> call(
            List<MirrorPartition> partitions,
            long timeoutMs,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request) {
        Map<Integer, List<MirrorPartition>> byNode = new TreeMap<>();
        assign(partitions, byNode);
        return call(byNode, List.of(), timeoutMs, request);
    }

    private void assign(List<MirrorPartition> partitions, Map<Integer, List<MirrorPartition>> byNode) {
        partitions.forEach(id -> byNode.computeIfAbsent(mirror.leadership().leader(id), node -> new ArrayList<>())
                .add(id));
    }

    /** The partitions of these topics by their leaders. */
    private CompletableFuture<Map<Integer, List<MirrorPartition>>> byNode(Collection<String> topics) {
        Map<Integer, List<MirrorPartition>> byNode = new TreeMap<>();
        return mirror.flow()
                .inSlices(new LinkedHashSet<>(topics), topic -> assign(partitionsOf(topic), byNode))
                .thenApply(assigned -> {
                    partitionsMax = Math.max(
                            partitionsMax,
                            byNode.values().stream().mapToInt(List::size).sum());
                    return byNode;
                });
    }

    /** @param alsoNodes get the request even if they lead none of the partitions */
    private <T> CompletableFuture<List<Response<T>>> call(
            Map<Integer, List<MirrorPartition>> byNode,
            List<Integer> alsoNodes,
            long timeoutMs,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request) {
        alsoNodes.forEach(node -> byNode.putIfAbsent(node, List.of()));
        if (byNode.isEmpty()) {
            return mirror.flow().on(completedFuture(List.of()));
        }
        List<CompletableFuture<Response<T>>> responses = new ArrayList<>();
        byNode.forEach((node, led) -> responses.add(mirror.flow()
                .on(
                        node == Leadership.NONE
                                ? CompletableFuture.<T>failedFuture(noLeader(led))
                                : request.apply(peers.on(node, LeaderCalls.class, mirrorName, timeoutMs), led))
                .handle((value, failure) -> new Response<>(node, led, value, failure))));
        return Tasks.all(responses);
    }

    /** For work that changes nothing. A partition whose leader fails meanwhile is inspected by its next leader. */
    private <T> CompletableFuture<List<Response<T>>> inspect(
            List<MirrorPartition> partitions,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request) {
        return inspect(partitions, mirror.executor().elapsedMs() + LEADER_CHANGE_MS, request);
    }

    private <T> CompletableFuture<List<Response<T>>> inspect(
            List<MirrorPartition> partitions,
            long lastAttemptMs,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request) {
        return call(partitions, WORK_TIMEOUT_MS, request).thenCompose(responses -> {
            List<MirrorPartition> lost = responses.stream()
                    .filter(Response::lostLeader)
                    .flatMap(response -> response.partitions().stream())
                    .toList();
            if (lost.isEmpty() || mirror.executor().elapsedMs() >= lastAttemptMs) {
                return completedFuture(responses);
            }
            return mirror.flow()
                    .delay(Flow.RETRY_MS)
                    .thenCompose(later -> inspect(lost, lastAttemptMs, request))
                    .thenApply(repeated -> Stream.concat(
                                    responses.stream().filter(response -> !response.lostLeader()), repeated.stream())
                            .toList());
        });
    }

    /** A leader's response for a log that it has not opened yet. An inspection is then repeated. */
    public static Refused notOpen(MirrorPartition id) {
        return new Refused(
                Errors.NOT_LEADER_OR_FOLLOWER.code(), "the log of " + id + " is offline, or its leader is changing");
    }

    private Refused noLeader(List<MirrorPartition> partitions) {
        String remedy = mirror.leadership().leaderRemedy(partitions);
        return new Refused(
                Errors.LEADER_NOT_AVAILABLE.code(),
                "the partition has no leader" + (remedy.isEmpty() ? "" : ". " + remedy));
    }

    private static List<String> topicsOf(List<MirrorPartition> partitions) {
        return partitions.stream().map(MirrorPartition::topic).distinct().toList();
    }

    /** What a timeout adds for the work that a busy leader may have queued: a millisecond for each partition. */
    public long allowanceMs() {
        return Math.min(partitionsMax, ALLOWANCE_MAX_MS);
    }

    /** The pause of a loop that polls statuses. It grows with the mirror, so that polling takes a bounded share of the CPU. */
    public long pollMs(long minimumMs) {
        return Math.max(minimumMs, allowanceMs() / 10);
    }

    public CompletableFuture<StatusSnapshot> statuses(Collection<String> topics) {
        return statuses(topics, 0);
    }

    /** @param patienceMs a slow leader gets at least this long */
    public CompletableFuture<StatusSnapshot> statuses(Collection<String> topics, long patienceMs) {
        return statuses(topics, List.of(), usualMs -> Math.max(usualMs, patienceMs));
    }

    /** Waits for the next leader of a partition whose leader has just failed, and while any status is {@code pending}. */
    public CompletableFuture<StatusSnapshot> settledStatuses(
            Collection<String> topics, Predicate<PartitionStatus> pending) {
        long deadlineMs = mirror.executor().elapsedMs() + LEADER_CHANGE_MS;
        Predicate<PartitionStatus> waits = part ->
                part.isUnknown() ? mirror.leadership().leader(part.id()) != Leadership.NONE : pending.test(part);
        return statuses(topics)
                .thenCompose(first -> mirror.flow()
                        .iterate(
                                first,
                                last -> mirror.executor().elapsedMs() >= deadlineMs
                                        || last.all().noneMatch(waits),
                                last -> mirror.flow().delay(Flow.RETRY_MS).thenCompose(due -> statuses(topics))));
    }

    /** Also gets the notes of brokers that lead none of the partitions: they must be able to connect before they are elected. */
    public CompletableFuture<StatusSnapshot> statusesOfAllBrokers(Collection<String> topics) {
        return statuses(
                topics, mirror.leadership().otherBrokers(), usualMs -> Math.min(usualMs, DESCRIBE_TIMEOUT_MAX_MS));
    }

    private CompletableFuture<StatusSnapshot> statuses(
            Collection<String> topics, List<Integer> alsoNodes, LongUnaryOperator timeoutMs) {
        return byNode(topics).thenCompose(byNode -> {
            Moment start = Moment.now(mirror.executor());
            return call(
                            byNode,
                            alsoNodes,
                            timeoutMs.applyAsLong(STATUS_TIMEOUT_MS + allowanceMs()),
                            (peer, led) -> clockAheadMs(peer, start)
                                    .thenCombine(
                                            peer.statuses(topicsOf(led)),
                                            (aheadMs, statuses) -> statuses.earlierBy(aheadMs)))
                    .thenCompose(this::merge)
                    .thenApply(statuses -> statuses.earlierBy(-start.clockJumpMs(mirror.executor())));
        });
    }

    /**
     * How far the peer's wall clock is ahead of this node's, rounded up, so that no measurement looks younger than it is. It is 0 if the round trip
     * explains the difference. The request for the statuses reports a failure.
     */
    private CompletionStage<Long> clockAheadMs(LeaderCalls peer, Moment start) {
        long sentAtMs = start.wallMs() + start.ageMs(mirror.executor());
        return peer.clockMs()
                .handle((peerMs, failure) -> failure != null
                                || (peerMs >= sentAtMs && peerMs <= start.wallMs() + start.ageMs(mirror.executor()))
                        ? 0
                        : peerMs - sentAtMs);
    }

    private CompletableFuture<StatusSnapshot> merge(List<Response<StatusSnapshot>> responses) {
        Map<String, List<PartitionStatus>> byTopic = new TreeMap<>();
        List<Notice> notes = responses.stream()
                .filter(response -> response.failure() == null
                        && response.node() != mirror.leadership().self())
                .flatMap(response ->
                        response.value().notes().stream().map(note -> note.with(Notice.NODE, response.node())))
                .toList();
        Flow flow = mirror.flow();
        return flow.each(responses, 1, response -> add(response, byTopic))
                .thenCompose(added -> flow.inSlices(byTopic.values(), statuses -> statuses.sort(BY_NUMBER)))
                .thenApply(sorted -> new StatusSnapshot(byTopic, notes));
    }

    /** Adds a status for each partition about which the node was asked. */
    private CompletableFuture<Void> add(Response<StatusSnapshot> response, Map<String, List<PartitionStatus>> byTopic) {
        String reason = response.failure() != null
                ? response.reason()
                : "node " + response.node() + " has become its leader and is loading its state";
        Map<MirrorPartition, PartitionStatus> reported = new HashMap<>();
        Flow flow = mirror.flow();
        return flow.inSlices(
                        response.failure() == null
                                ? response.value().byTopic().values()
                                : List.<List<PartitionStatus>>of(),
                        statuses -> statuses.forEach(status -> reported.put(status.id(), status)))
                .thenCompose(indexed -> flow.inSlices(
                        response.partitions(),
                        id -> byTopic.computeIfAbsent(id.topic(), topic -> new ArrayList<>())
                                .add(Objects.requireNonNullElseGet(
                                        reported.get(id), () -> PartitionStatus.unknown(id, reason)))));
    }

    /** One for each partition, at a fraction of the cost of {@link #statuses}. */
    public CompletableFuture<List<LogStatus>> logStatuses(List<LocalTopic> topics) {
        List<MirrorPartition> partitions = new ArrayList<>();
        topics.forEach(topic -> partitions.addAll(mirror.partitionsOf(topic)));
        partitionsMax = Math.max(partitionsMax, partitions.size());
        return call(partitions, STATUS_TIMEOUT_MS + allowanceMs(), LeaderCalls::logStatuses)
                .thenApply(responses -> responses.stream()
                        .flatMap(response -> response.failure() == null
                                ? response.value().stream()
                                : response.partitions().stream().map(LogStatus::unknown))
                        .toList());
    }

    /** One for each partition. */
    public CompletableFuture<List<ForwardStatus>> forwardStatuses(Collection<String> topics) {
        return call(partitionsOf(topics), STATUS_TIMEOUT_MS + allowanceMs(), LeaderCalls::forwardStatuses)
                .thenApply(responses -> {
                    Map<MirrorPartition, ForwardStatus> all = new LinkedHashMap<>();
                    for (Response<List<ForwardStatus>> response : responses) {
                        String reason = response.failure() == null ? "its leader is changing" : response.reason();
                        response.partitions().forEach(id -> all.put(id, ForwardStatus.unknown(id, reason)));
                        Stream.ofNullable(response.value())
                                .flatMap(List::stream)
                                .forEach(status -> all.put(status.id(), status));
                    }
                    return List.copyOf(all.values());
                });
    }

    /** Leaves little for a stop to flush. Failures are ignored, because the stop flushes again and reports them. */
    public CompletableFuture<?> flush(List<String> topics) {
        return topics.isEmpty() ? completedFuture(null) : callBrokers(FLUSH_TIMEOUT_MS, peer -> peer.flush(topics));
    }

    /** Reaches this broker and all other active ones. */
    private <T> CompletableFuture<List<Response<T>>> callBrokers(
            long timeoutMs, Function<LeaderCalls, CompletionStage<T>> request) {
        List<Integer> nodes = new ArrayList<>(mirror.leadership().otherBrokers());
        nodes.add(mirror.leadership().self());
        return call(new TreeMap<>(), nodes, timeoutMs, (peer, led) -> request.apply(peer));
    }

    /** By node, how far its wall clock is ahead of this node's, rounded down. It omits the brokers that do not respond. */
    public CompletableFuture<Map<Integer, Long>> clocksAhead() {
        return call(
                        new TreeMap<>(),
                        mirror.leadership().otherBrokers(),
                        STATUS_TIMEOUT_MS,
                        (peer, led) -> peer.clockMs()
                                .thenApply(peerMs -> peerMs - mirror.executor().nowMs()))
                .thenApply(responses -> responses.stream()
                        .filter(response -> response.failure() == null)
                        .collect(Collectors.toMap(Response::node, Response::value)));
    }

    public CompletableFuture<TotalLag> lag() {
        return byNode(mirror.topicNames())
                .thenCompose(byNode -> call(
                        byNode, List.of(), STATUS_TIMEOUT_MS + allowanceMs(), (peer, led) -> peer.lag(topicsOf(led))))
                .thenApply(responses -> responses.stream()
                        .map(response -> (response.failure() == null ? response.value() : TotalLag.NONE)
                                .expecting(response.partitions().size()))
                        .reduce(TotalLag.NONE, TotalLag::plus));
    }

    /** Sends a request to the topic's leaders without waiting for them. It can be lost, so the caller must repeat it. */
    public void send(String topic, Function<LeaderCalls, CompletionStage<Void>> request) {
        call(partitionsOf(topic), STATUS_TIMEOUT_MS, (peer, led) -> request.apply(peer));
    }

    /** Sends a request to all brokers, and ignores failures. It only hastens what a node also does when its metadata changes. */
    public CompletableFuture<Void> broadcast(Function<LeaderCalls, CompletionStage<Void>> request) {
        return callBrokers(STATUS_TIMEOUT_MS, request).thenApply(responses -> null);
    }

    /** Sends a request to this broker and all other active ones, and fails if one of them does. */
    public CompletableFuture<Void> callAll(Function<LeaderCalls, CompletionStage<Void>> request) {
        return callBrokers(STATUS_TIMEOUT_MS, request)
                .thenCompose(PartitionLeaders::values)
                .thenApply(all -> null);
    }

    /** Fails with the first failure. */
    private static <T> CompletableFuture<List<T>> values(List<Response<T>> responses) {
        return responses.stream()
                .map(Response::failure)
                .filter(Objects::nonNull)
                .findFirst()
                .map(CompletableFuture::<List<T>>failedFuture)
                .orElseGet(() ->
                        completedFuture(responses.stream().map(Response::value).toList()));
    }

    /** The leader on this node, which shares the coordinator's metadata of the source. */
    public LeaderCalls local() {
        return peers.on(mirror.leadership().self(), LeaderCalls.class, mirrorName, STATUS_TIMEOUT_MS);
    }

    public CompletableFuture<Map<String, String>> compareTails(Collection<String> topics) {
        return call(partitionsOf(topics), WORK_TIMEOUT_MS, (peer, led) -> peer.compareTails(led))
                .thenApply(responses -> {
                    Map<String, String> reasons = new HashMap<>();
                    for (Response<Map<String, String>> response : responses) {
                        if (response.failure() == null) {
                            reasons.putAll(response.value());
                        } else {
                            response.partitions()
                                    .forEach(id -> reasons.putIfAbsent(
                                            id.topic(), "partition " + id.partition() + ": " + response.reason()));
                        }
                    }
                    return reasons;
                });
    }

    /** See {@link LeaderCalls#matchLogs}. */
    public CompletableFuture<Map<String, LogMatch>> matchLogs(List<String> topics) {
        return call(partitionsOf(topics), STATUS_TIMEOUT_MS + allowanceMs(), (peer, led) -> peer.matchLogs(led))
                .thenApply(responses -> {
                    Map<String, LogMatch> matches = new TreeMap<>();
                    for (Response<Map<String, LogMatch>> response : responses) {
                        response.partitions()
                                .forEach(id -> matches.merge(
                                        id.topic(),
                                        response.failure() == null
                                                ? response.value().get(id.topic())
                                                : LogMatch.UNKNOWN,
                                        LogMatch::and));
                    }
                    return matches;
                });
    }

    /** See {@link LeaderCalls#countRemovals}. Fails if a leader does. */
    public CompletableFuture<RemovalCount> countRemovals(
            Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {
        return inspect(
                        List.copyOf(sourceStarts.keySet()),
                        (peer, led) -> peer.countRemovals(only(led, sourceStarts), configs))
                .thenCompose(PartitionLeaders::values)
                .thenApply(counts -> counts.stream().reduce(RemovalCount.NONE, RemovalCount::plus));
    }

    /** See {@link LeaderCalls#reachOfRemovals}. The result is ordered like the partitions. Fails if a leader does. */
    public CompletableFuture<List<RemovalReach>> reachOfRemovals(
            Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs) {
        return inspect(
                        List.copyOf(sourceStarts.keySet()),
                        (peer, led) -> peer.reachOfRemovals(only(led, sourceStarts), configs))
                .thenCompose(PartitionLeaders::values)
                .thenApply(responses -> {
                    Map<MirrorPartition, RemovalReach> all = new HashMap<>();
                    responses.forEach(all::putAll);
                    return sourceStarts.keySet().stream().map(all::get).toList();
                });
    }

    private static <T> Map<MirrorPartition, T> only(List<MirrorPartition> partitions, Map<MirrorPartition, T> all) {
        Map<MirrorPartition, T> part = new LinkedHashMap<>();
        partitions.forEach(id -> part.put(id, all.get(id)));
        return part;
    }

    /** See {@link LeaderCalls#keepLogs}. The result is ordered by partition. Fails if a leader does. */
    public CompletableFuture<List<LeaderCalls.KeptLog>> keepLogs(
            Map<MirrorPartition, Extent> offsets, KeptRange.Purpose purpose) {
        return call(
                        List.copyOf(offsets.keySet()),
                        WORK_TIMEOUT_MS,
                        (peer, led) -> peer.keepLogs(only(led, offsets), purpose))
                .thenCompose(PartitionLeaders::values)
                .thenApply(responses -> responses.stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparingInt(LeaderCalls.KeptLog::partition))
                        .toList());
    }

    /** See {@link LeaderCalls#deleteAccepted}. Fails if a leader does. */
    public CompletableFuture<?> deleteAccepted(Map<MirrorPartition, Long> endOffsets) {
        return call(
                        List.copyOf(endOffsets.keySet()),
                        WORK_TIMEOUT_MS,
                        (peer, led) ->
                                peer.deleteAccepted(only(led, endOffsets)).thenApply(done -> true))
                .thenCompose(PartitionLeaders::values);
    }

    /** See {@link LeaderCalls#transactionalProducers}. Fails if a leader does. */
    public CompletableFuture<Map<String, Set<Long>>> transactionalProducers(List<String> topics) {
        return transactionalProducersIn(partitionsOf(topics));
    }

    /** By the names of the logs' topics. */
    public CompletableFuture<Map<String, Set<Long>>> transactionalProducersIn(List<MirrorPartition> partitions) {
        return call(partitions, WORK_TIMEOUT_MS, LeaderCalls::transactionalProducers)
                .thenCompose(PartitionLeaders::values)
                .thenApply(responses -> {
                    Map<String, Set<Long>> byTopic = new TreeMap<>();
                    responses.forEach(response -> response.forEach(
                            (topic, producers) -> byTopic.computeIfAbsent(topic, any -> new TreeSet<>())
                                    .addAll(producers)));
                    return byTopic;
                });
    }

    public CompletableFuture<TruncationPreview> previewTruncation(
            LocalTopic topic, Set<Flag> permits, List<KnownCommon.Memory> sourceMemory) {
        return inspect(
                        mirror.partitionsOf(topic),
                        (peer, led) -> peer.previewTruncation(LeaderCalls.Topic.of(topic), led, permits, sourceMemory))
                .thenApply(responses -> responses.stream()
                        .map(response -> response.failure() == null
                                ? response.value()
                                : TruncationPreview.failed("partition "
                                        + response.partitions().get(0).partition() + " cannot be checked: "
                                        + response.reason()))
                        .reduce(TruncationPreview.NOTHING, TruncationPreview::plus));
    }

    /** Omits the partitions whose leaders do not respond. */
    public CompletableFuture<List<Map<MirrorPartition, LogScan>>> scan(List<LeaderCalls.Scan> scans) {
        Map<MirrorPartition, LeaderCalls.Scan> byPartition = new LinkedHashMap<>(2 * scans.size());
        scans.forEach(scan -> byPartition.put(scan.partition(), scan));
        return call(
                        List.copyOf(byPartition.keySet()),
                        STATUS_TIMEOUT_MS + allowanceMs(),
                        (peer, led) ->
                                peer.scan(led.stream().map(byPartition::get).toList()))
                .thenApply(responses -> responses.stream()
                        .map(Response::value)
                        .filter(Objects::nonNull)
                        .toList());
    }

    /** One for each partition. */
    public CompletableFuture<Map<MirrorPartition, CutPlan>> planCut(Map<MirrorPartition, PartitionCut> cuts) {
        return inspect(
                        List.copyOf(cuts.keySet()),
                        (peer, led) -> peer.planCut(led.stream().collect(Collectors.toMap(id -> id, cuts::get))))
                .thenApply(responses -> {
                    Map<MirrorPartition, CutPlan> all = new LinkedHashMap<>();
                    responses.forEach(response -> response.partitions()
                            .forEach(id -> all.put(
                                    id,
                                    response.failure() == null
                                            ? response.value().get(id)
                                            : CutPlan.refused(StatusCode.CUT_LOG_UNREADABLE.of(
                                                    "partition", id, "reason", response.reason())))));
                    return all;
                });
    }

    /** Splits topics into batches for {@link #stopReports}. */
    public static List<List<LocalTopic>> batches(List<LocalTopic> topics) {
        return Batches.split(topics, REPORTS_PER_BATCH, REPORTS_PER_BATCH, LocalTopic::partitions);
    }

    /** Omits the partitions whose leaders do not respond. */
    public CompletableFuture<List<StopReport>> stopReports(List<LocalTopic> topics) {
        return call(
                        topics.stream()
                                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                                .toList(),
                        WORK_TIMEOUT_MS,
                        (peer, led) -> {
                            Set<String> names = new HashSet<>(topicsOf(led));
                            return peer.stopReportsOfAll(topics.stream()
                                    .filter(topic -> names.contains(topic.name()))
                                    .map(LeaderCalls.Topic::of)
                                    .toList());
                        })
                .thenApply(responses -> responses.stream()
                        .filter(response -> response.failure() == null)
                        .flatMap(response -> {
                            Set<MirrorPartition> led = new HashSet<>(response.partitions());
                            return response.value().stream()
                                    .flatMap(List::stream)
                                    .filter(report -> led.contains(report.id()));
                        })
                        .toList());
    }

    /** Completes with a result for each commit, in the same order. A commit has failed if it has on any node. */
    public CompletableFuture<List<CommitResult>> commit(List<Commit> commits) {
        return call(
                        commits.stream()
                                .flatMap(commit -> commit.offsets().stream())
                                .map(FencedOffset::partition)
                                .distinct()
                                .toList(),
                        WORK_TIMEOUT_MS,
                        (peer, led) ->
                                peer.commitAll(List.copyOf(share(commits, led).values())))
                .thenApply(responses -> {
                    List<CommitResult> results = new ArrayList<>(
                            Collections.nCopies(commits.size(), new CommitResult(Set.of(), null, false)));
                    for (Response<List<CommitResult>> response : responses) {
                        int next = 0;
                        for (int index : share(commits, response.partitions()).keySet()) {
                            CommitResult part = response.failure() == null
                                    ? response.value().get(next++)
                                    : CommitResult.failed(response.failure());
                            results.set(index, results.get(index).plus(part));
                        }
                    }
                    return results;
                });
    }

    /** The parts of the commits that concern these partitions, by their position in the list. */
    private static Map<Integer, Commit> share(List<Commit> commits, List<MirrorPartition> partitions) {
        Set<MirrorPartition> led = new HashSet<>(partitions);
        Map<Integer, Commit> parts = new TreeMap<>();
        for (int i = 0; i < commits.size(); i++) {
            List<FencedOffset> offsets = commits.get(i).offsets().stream()
                    .filter(offset -> led.contains(offset.partition()))
                    .toList();
            if (!offsets.isEmpty()) {
                parts.put(i, new Commit(commits.get(i).group(), offsets));
            }
        }
        return parts;
    }
}
