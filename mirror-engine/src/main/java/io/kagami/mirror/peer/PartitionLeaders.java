package io.kagami.mirror.peer;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Moment;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/**
 * The only way in which the coordinator reaches partitions: splits a request of {@link LeaderCalls} by node, and merges the responses. Used on the
 * mirror's loop only.
 *
 * <p>A callback runs once, as a later task of that loop, unless the coordinator has closed. A response can be out of date when it arrives. What a node
 * does not report is unknown, never absent.
 */
public final class PartitionLeaders {
    /** For what a node has in memory. Describe waits this long for one that hangs. */
    private static final long STATUS_TIMEOUT_MS = 3_000;
    /** For what needs the source, a disk or another coordinator. */
    private static final long WORK_TIMEOUT_MS = 60_000;

    private final MirrorContext mirror;
    private final MirrorPeers peers;

    /** @param failure null if there is a value */
    private record Response<T>(int node, List<MirrorPartition> partitions, T value, Throwable failure) {
        String reason() {
            return Texts.reason(failure);
        }
    }

    public PartitionLeaders(MirrorContext mirror, MirrorPeers peers) {
        this.mirror = mirror;
        this.peers = peers;
    }

    private List<MirrorPartition> partitionsOf(Collection<String> topics) {
        return topics.stream()
                .distinct()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> mirror.name().equals(topic.mirror()))
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .toList();
    }

    private <T> void call(
            List<MirrorPartition> partitions,
            long timeoutMs,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request,
            Consumer<List<Response<T>>> then) {
        call(partitions, List.of(), timeoutMs, request, then);
    }

    /** @param alsoNodes get the request even if they lead none of the partitions */
    private <T> void call(
            List<MirrorPartition> partitions,
            List<Integer> alsoNodes,
            long timeoutMs,
            BiFunction<LeaderCalls, List<MirrorPartition>, CompletionStage<T>> request,
            Consumer<List<Response<T>>> then) {
        Map<Integer, List<MirrorPartition>> byNode = new TreeMap<>();
        alsoNodes.forEach(node -> byNode.put(node, new ArrayList<>()));
        partitions.forEach(id -> byNode.computeIfAbsent(mirror.leadership().leader(id), node -> new ArrayList<>())
                .add(id));
        List<Response<T>> responses = new ArrayList<>();
        Consumer<Response<T>> collect = response -> {
            responses.add(response);
            if (responses.size() == byNode.size()) {
                responses.sort(Comparator.comparingInt(Response::node));
                then.accept(responses);
            }
        };
        if (byNode.isEmpty()) {
            mirror.executor().post(() -> then.accept(responses));
        }
        byNode.forEach((node, led) -> mirror.onLoop(
                node == Leadership.NONE
                        ? CompletableFuture.<T>failedFuture(noLeader(led))
                        : request.apply(peers.on(node, LeaderCalls.class, mirror.name(), timeoutMs), led),
                value -> collect.accept(new Response<>(node, led, value, null)),
                failure -> collect.accept(new Response<>(node, led, null, failure))));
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

    public void statuses(Collection<String> topics, Consumer<StatusSnapshot> then) {
        statuses(topics, List.of(), then);
    }

    /** Also gets the notes of brokers that lead none of the partitions: they must be able to connect before they are elected. */
    public void statusesOfAllBrokers(Collection<String> topics, Consumer<StatusSnapshot> then) {
        statuses(topics, mirror.leadership().otherBrokers(), then);
    }

    private void statuses(Collection<String> topics, List<Integer> alsoNodes, Consumer<StatusSnapshot> then) {
        Moment start = Moment.now(mirror.executor());
        call(
                partitionsOf(topics),
                alsoNodes,
                STATUS_TIMEOUT_MS,
                (peer, led) -> clockAheadMs(peer, start)
                        .thenCombine(peer.statuses(topicsOf(led)), (aheadMs, statuses) -> statuses.earlierBy(aheadMs)),
                responses -> then.accept(merge(responses).earlierBy(-start.clockJumpMs(mirror.executor()))));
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

    private StatusSnapshot merge(List<Response<StatusSnapshot>> responses) {
        Map<String, List<PartitionStatus>> byTopic = new HashMap<>();
        List<Notice> notes = new ArrayList<>();
        for (Response<StatusSnapshot> response : responses) {
            Map<MirrorPartition, PartitionStatus> reported = new HashMap<>();
            if (response.failure() == null) {
                response.value().all().forEach(status -> reported.put(status.id(), status));
                if (response.node() != mirror.leadership().self()) {
                    response.value().notes().forEach(note -> notes.add(note.with(Notice.NODE, response.node())));
                }
            }
            String reason = response.failure() != null
                    ? response.reason()
                    : "node " + response.node() + " has become its leader and is loading its state";
            for (MirrorPartition id : response.partitions()) {
                byTopic.computeIfAbsent(id.topic(), topic -> new ArrayList<>())
                        .add(reported.containsKey(id) ? reported.get(id) : PartitionStatus.unknown(id, reason));
            }
        }
        byTopic.values()
                .forEach(statuses -> statuses.sort(
                        Comparator.comparingInt(status -> status.id().partition())));
        return new StatusSnapshot(byTopic, notes);
    }

    /** Sends a request to the topic's leaders without waiting for them. It can be lost, so the caller must repeat it. */
    public void send(String topic, Function<LeaderCalls, CompletionStage<Void>> request) {
        call(partitionsOf(List.of(topic)), STATUS_TIMEOUT_MS, (peer, led) -> request.apply(peer), responses -> {});
    }

    /** Sends a request to all brokers, and ignores failures. It only hastens what a node also does when its metadata changes. */
    public void broadcast(Function<LeaderCalls, CompletionStage<Void>> request, Runnable then) {
        call(
                partitionsOf(mirror.topicNames()),
                mirror.leadership().otherBrokers(),
                STATUS_TIMEOUT_MS,
                (peer, led) -> request.apply(peer),
                responses -> then.run());
    }

    /** The leader on this node, which shares the coordinator's metadata of the source. */
    public LeaderCalls local() {
        return peers.on(mirror.leadership().self(), LeaderCalls.class, mirror.name(), STATUS_TIMEOUT_MS);
    }

    public void compareTails(Collection<String> topics, Consumer<Map<String, String>> then) {
        call(partitionsOf(topics), WORK_TIMEOUT_MS, (peer, led) -> peer.compareTails(led), responses -> {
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
            then.accept(reasons);
        });
    }

    public void previewTruncation(
            LocalTopic topic,
            Set<Permit> permits,
            List<KnownCommon.Memory> sourceMemory,
            Consumer<TruncationPreview> then) {
        call(
                mirror.partitionsOf(topic),
                WORK_TIMEOUT_MS,
                (peer, led) -> peer.previewTruncation(topic, led, permits, sourceMemory),
                responses -> then.accept(responses.stream()
                        .map(response -> response.failure() == null
                                ? response.value()
                                : TruncationPreview.failed("partition "
                                        + response.partitions().get(0).partition() + " cannot be checked: "
                                        + response.reason()))
                        .reduce(TruncationPreview.NOTHING, TruncationPreview::plus)));
    }

    public void stopReports(LocalTopic topic, Consumer<List<StopReport>> then) {
        call(
                mirror.partitionsOf(topic),
                WORK_TIMEOUT_MS,
                (peer, led) -> peer.stopReports(topic),
                responses -> then.accept(responses.stream()
                        .filter(response -> response.failure() == null)
                        .flatMap(response -> {
                            Set<MirrorPartition> led = Set.copyOf(response.partitions());
                            return response.value().stream().filter(report -> led.contains(report.id()));
                        })
                        .toList()));
    }

    public void commit(
            String group, List<FencedOffset> offsets, Consumer<Set<At>> applied, Consumer<Throwable> failed) {
        Map<MirrorPartition, FencedOffset> byPartition = new HashMap<>();
        offsets.forEach(offset -> byPartition.put(offset.partition(), offset));
        call(
                offsets.stream().map(FencedOffset::partition).toList(),
                WORK_TIMEOUT_MS,
                (peer, led) ->
                        peer.commit(group, led.stream().map(byPartition::get).toList()),
                responses -> {
                    Set<At> committed = new HashSet<>();
                    for (Response<Set<At>> response : responses) {
                        if (response.failure() != null) {
                            failed.accept(response.failure());
                            return;
                        }
                        committed.addAll(response.value());
                    }
                    applied.accept(committed);
                });
    }
}
