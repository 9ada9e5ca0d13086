package io.kagami.mirror.runtime.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.start.Discovery;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleFlags;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.failover.stop.StopCommands;
import io.kagami.mirror.kept.ConfigAcceptance;
import io.kagami.mirror.operation.CommandResults;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Validates the topics of pause, resume and recover commands and stores their desired state. Used on the mirror's loop only. */
final class MirrorCommands {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Discovery discovery;
    private final Syncs syncs;
    private final StopCommands stops;
    private final ConfigAcceptance acceptance;
    private final CommandResults outcomes;

    MirrorCommands(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Discovery discovery,
            Syncs syncs,
            StopCommands stops,
            ConfigAcceptance acceptance) {
        this.acceptance = acceptance;
        this.stops = stops;
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.discovery = discovery;
        this.syncs = syncs;
        this.outcomes = new CommandResults(mirror, source, leaders);
    }

    /**
     * Realigns FAILED partitions. A topic without any is unchanged, which counts as success.
     *
     * @param confirmed see {@link ConfigAcceptance#keepUncounted}
     */
    CompletableFuture<List<TopicResult>> recover(TopicSelection selected, Set<Flag> permits, List<String> confirmed) {
        boolean previewsRecopy = permits.contains(Permit.RECOPY) && permits.contains(Permit.DRY_RUN);
        if (!permits.contains(Permit.ACCEPT_CONFIG) && !previewsRecopy) {
            return recheckAndRecover(selected, permits);
        }
        return mirror.flow()
                .on(
                        previewsRecopy
                                ? new RecopyPreview(mirror, source, leaders).of(selected.topics())
                                : acceptance.count(selected.names(), permits.contains(Permit.DRY_RUN)))
                .thenCompose(removals -> keepAndRecover(selected, permits, confirmed)
                        .thenApply(results -> plus(
                                results,
                                topic -> Stream.ofNullable(removals.get(topic)).toList())));
    }

    private CompletableFuture<List<TopicResult>> keepAndRecover(
            TopicSelection selected, Set<Flag> permits, List<String> confirmed) {
        return acceptance.keepUncounted(selected.topics(), confirmed).thenCompose(kept -> {
            Map<String, List<Notice>> notes = kept.stream()
                    .filter(result -> result.errorCode() == 0)
                    .collect(Collectors.toMap(TopicResult::topic, TopicResult::causes));
            return recheckAndRecover(
                            selected.without(kept.stream()
                                    .filter(result -> result.errorCode() != 0)
                                    .toList()),
                            permits)
                    .thenApply(results -> plus(results, topic -> notes.getOrDefault(topic, List.of())));
        });
    }

    private static List<TopicResult> plus(List<TopicResult> results, Function<String, List<Notice>> notesOfTopic) {
        return results.stream()
                .map(result -> TopicResults.plus(result, notesOfTopic.apply(result.topic())))
                .toList();
    }

    private CompletableFuture<List<TopicResult>> recheckAndRecover(TopicSelection selected, Set<Flag> permits) {
        if (permits.contains(Permit.DRY_RUN)) {
            return recoverNow(selected, permits);
        }
        CompletableFuture<Void> checked = completedFuture(null);
        if (source.isWrongCluster()) {
            // The cluster id check failed, so it is repeated first.
            checked = source.recheckClusterId();
            discovery.run();
        }
        return checked.thenCompose(done -> leaders.broadcast(LeaderCalls::recheckSource))
                .thenCompose(done -> recoverNow(selected, permits));
    }

    private CompletableFuture<List<TopicResult>> recoverNow(TopicSelection selected, Set<Flag> permits) {
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        List<String> toMirror = new ArrayList<>();
        for (LocalTopic before : selected.topics()) {
            // A pause or a stop may have been stored while the removals were counted.
            LocalTopic topic = mirror.cluster().topic(before.name()).orElse(before);
            Verdict verdict = mirror.decide(topic, permits.contains(Permit.RECOPY) ? Command.RECOPY : Command.RECOVER);
            if (verdict.isRefused()) {
                results.add(TopicResults.refused(topic.name(), verdict.cause()));
                continue;
            }
            toChange.add(topic.name());
            if (verdict.proceeds()) {
                toMirror.add(topic.name());
            }
            boolean nothing = verdict.isUnchanged() && !permits.contains(Permit.ACCEPT_CONFIG);
            if (!nothing
                    && topic.role().isRelayed()
                    && (permits.contains(Permit.TRUNCATE_LOCAL) || permits.contains(Permit.FROM_SCRATCH))) {
                results.add(
                        TopicResult.of(
                                topic.name(),
                                Errors.NONE,
                                StatusCode.COMMAND_NOTE.of(
                                        "reason",
                                        "mirror " + topic.role().pusher()
                                                + " pushes the topic; if pushed records are truncated, that push fails until the target's topic is recreated")));
                continue;
            }
            results.add(new TopicResult(
                    topic.name(),
                    Errors.NONE.code(),
                    nothing
                            ? "the topic is paused and was not changed; resume it, then recover any failed partitions"
                            : null));
        }
        if (permits.contains(Permit.DRY_RUN)) {
            return completedFuture(results);
        }
        // Partitions read the permits from this metadata record when they align.
        Set<Flag> stored = RoleFlags.ofRecover(permits);
        return outcomes.stateEpochs(toMirror)
                .thenCompose(before -> propose(toMirror, Desired.MIRRORING, stored)
                        .thenCompose(proposed -> {
                            if (permits.contains(Permit.ACCEPT_CONFIG)) {
                                syncs.acceptConfigs(toChange);
                            }
                            return outcomes.await(toMirror, before, results);
                        }));
    }

    CompletableFuture<List<TopicResult>> pause(TopicSelection selected) {
        // A pause cancels a drain, also of a topic that it cannot pause.
        Set<String> cancelled = stops.cancelDrains(selected.topics().stream()
                .filter(LocalTopic::isForwarded)
                .map(LocalTopic::name)
                .collect(Collectors.toSet()));
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toPause = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            Verdict verdict = mirror.decide(topic, Command.PAUSE);
            results.add(
                    verdict.isRefused() && cancelled.contains(topic.name())
                            ? TopicResults.invalidState(topic.name(), StatusCode.DRAIN_CANCELLED.of())
                            : result(topic, verdict, "the topic was already paused", toPause));
        }
        return propose(toPause, Desired.PAUSED, Set.of())
                .thenCompose(proposed -> outcomes.await(List.of(), Map.of(), results));
    }

    CompletableFuture<List<TopicResult>> resume(TopicSelection selected) {
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toResume = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            Verdict verdict = mirror.decide(topic, Command.RESUME);
            String rule = mirror.config().exclude().excludedBy(topic.name());
            results.add(
                    verdict.proceeds() && rule != null
                            ? TopicResult.of(
                                    topic.name(),
                                    Errors.INVALID_REQUEST,
                                    StatusCode.TOPIC_REFUSED.of(
                                            "reason",
                                            "the topic stays paused because it matches \"" + rule
                                                    + "\" in topics.exclude"))
                            : result(topic, verdict, "the topic was not paused", toResume));
        }
        return propose(toResume, Desired.MIRRORING, Set.of())
                .thenCompose(proposed -> outcomes.await(toResume, Map.of(), results));
    }

    /** Adds the topic to {@code changed} if the command proceeds. */
    private static TopicResult result(LocalTopic topic, Verdict verdict, String unchanged, List<String> changed) {
        if (verdict.isRefused()) {
            return TopicResults.refused(topic.name(), verdict.cause());
        }
        if (verdict.proceeds()) {
            changed.add(topic.name());
        }
        return new TopicResult(topic.name(), Errors.NONE.code(), verdict.proceeds() ? null : unchanged);
    }

    private CompletableFuture<Void> propose(List<String> topics, Desired to, Set<Flag> permits) {
        if (topics.isEmpty()) {
            return completedFuture(null);
        }
        CompletionStage<Void> proposal = mirror.cluster().setDesired(mirror.name(), topics, to, permits);
        if (permits.contains(Permit.RECOPY)) {
            stops.onRecopyProposed(topics, proposal);
        }
        return mirror.flow().on(proposal);
    }
}
