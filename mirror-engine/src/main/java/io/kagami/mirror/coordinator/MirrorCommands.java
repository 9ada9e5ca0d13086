package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/** Validates the topics of pause, resume and recover commands and stores their desired state. Used on the mirror's loop only. */
final class MirrorCommands {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Discovery discovery;
    private final Syncs syncs;
    private final StopCommands stops;
    private final CommandResults outcomes;

    MirrorCommands(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            StopCommands stops) {
        this.stops = stops;
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.discovery = discovery;
        this.syncs = syncs;
        this.outcomes = new CommandResults(mirror, source, leaders);
    }

    /** Realigns FAILED partitions. A topic without any is unchanged, which counts as success. */
    void recover(TopicSelection selected, Set<Permit> permits, CompletableFuture<List<TopicResult>> response) {

        Runnable recover =
                () -> leaders.broadcast(LeaderCalls::recheckSource, () -> recoverNow(selected, permits, response));
        if (source.isWrongCluster()) {
            // The cluster id check failed, so it is repeated first.
            source.recheckClusterId(recover, response::completeExceptionally);
            discovery.run();
        } else {
            recover.run();
        }
    }

    private void recoverNow(
            TopicSelection selected, Set<Permit> permits, CompletableFuture<List<TopicResult>> response) {
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        List<String> toMirror = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            if (permits.contains(Permit.RECOPY) && topic.desired() == Desired.PAUSED) {
                results.add(TopicResults.invalidState(topic.name(), StatusCode.TOPIC_PAUSED.of()));
                continue;
            }
            if (permits.contains(Permit.RECOPY) && topic.isForwarded()) {
                results.add(TopicResults.invalidState(topic.name(), StatusCode.TOPIC_FORWARDED.of()));
                continue;
            }
            toChange.add(topic.name());
            if (topic.desired() == Desired.MIRRORING) {
                toMirror.add(topic.name());
            }
            boolean nothing = topic.desired() == Desired.PAUSED && !permits.contains(Permit.ACCEPT_CONFIG);
            results.add(new TopicResult(
                    topic.name(),
                    Errors.NONE.code(),
                    nothing
                            ? "the topic is paused and was not changed; resume it, then recover any failed partitions"
                            : null));
        }
        // Partitions read the permits from this metadata record when they align.
        Set<Permit> stored = EnumSet.of(Permit.RECOVER);
        stored.addAll(permits);
        outcomes.stateEpochs(
                toMirror,
                before -> propose(toMirror, Desired.MIRRORING, stored, response, () -> {
                    if (permits.contains(Permit.ACCEPT_CONFIG)) {
                        syncs.acceptConfigs(toChange);
                    }
                    outcomes.await(toMirror, before, results, response);
                }));
    }

    void change(TopicSelection selected, Desired to, CompletableFuture<List<TopicResult>> response) {
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        // A pause cancels a drain, also of a topic that it cannot pause.
        Set<String> cancelled = stops.cancelDrains(selected.topics().stream()
                .filter(topic -> to == Desired.PAUSED && topic.isForwarded())
                .map(LocalTopic::name)
                .collect(Collectors.toSet()));
        for (LocalTopic topic : selected.topics()) {
            String rule = to == Desired.MIRRORING ? mirror.config().exclude().excludedBy(topic.name()) : null;
            if (rule != null && topic.desired() == Desired.PAUSED) {
                results.add(TopicResult.of(topic.name(), Errors.INVALID_REQUEST, StatusCode.STAYS_PAUSED.of(rule)));
                continue;
            }
            if (to == Desired.PAUSED && topic.isForwarded()) {
                results.add(TopicResults.invalidState(
                        topic.name(),
                        (cancelled.contains(topic.name()) ? StatusCode.DRAIN_CANCELLED : StatusCode.TOPIC_FORWARDED)
                                .of()));
            } else if (topic.desired() == to) {
                String already = to == Desired.PAUSED ? "the topic was already paused" : "the topic was not paused";
                results.add(new TopicResult(topic.name(), Errors.NONE.code(), already));
            } else {
                toChange.add(topic.name());
                results.add(TopicResults.ok(topic.name()));
            }
        }
        List<String> resumed = to == Desired.MIRRORING ? toChange : List.of();
        propose(toChange, to, Set.of(), response, () -> outcomes.await(resumed, Map.of(), results, response));
    }

    private void propose(
            List<String> topics,
            Desired to,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> response,
            Runnable then) {
        if (topics.isEmpty()) {
            then.run();
            return;
        }
        mirror.onLoop(
                mirror.cluster().setDesired(mirror.name(), topics, to, permits),
                done -> then.run(),
                response::completeExceptionally);
    }
}
