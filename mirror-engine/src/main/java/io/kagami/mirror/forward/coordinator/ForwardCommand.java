package io.kagami.mirror.forward.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.WriteAccess;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** Turns forwarding on or off. Used on the mirror's loop only. */
public record ForwardCommand(
        MirrorContext mirror,
        int term,
        SourceCluster source,
        PartitionLeaders leaders,
        Consumer<Set<String>> cancelDrains) {
    public CompletableFuture<List<TopicResult>> run(List<LocalTopic> topics, Set<Flag> permits) {
        boolean dryRun = permits.contains(Permit.DRY_RUN);
        boolean off = permits.contains(Permit.OFF);
        List<TopicResult> refused = new ArrayList<>();
        List<LocalTopic> accepted = new ArrayList<>();
        for (LocalTopic topic : topics) {
            Verdict verdict = mirror.decide(topic, off ? Command.FORWARD_OFF : Command.FORWARD);
            if (verdict.isRefused()) {
                refused.add(TopicResults.refused(topic.name(), verdict.cause()));
            } else {
                accepted.add(topic);
            }
        }
        return (off ? turnOff(accepted, dryRun) : turnOn(accepted, dryRun))
                .thenApply(results ->
                        Stream.concat(results.stream(), refused.stream()).toList());
    }

    /** Names the topics that a forward command came too early to select. They are not forwarded by themselves, because no preview has named them. */
    public static List<Notice> laterTopics(Collection<LocalTopic> topics) {
        long firstIndex = topics.stream()
                .filter(LocalTopic::isForwarded)
                .mapToLong(topic -> topic.forwardingIndex())
                .min()
                .orElse(Long.MAX_VALUE);
        return TopicResults.naming(
                StatusCode.LATER_TOPICS_READ_ONLY,
                topics.stream()
                        .filter(topic -> topic.role().isFetched()
                                && !topic.hasBeenForwarded()
                                && topic.desiredIndex() > firstIndex)
                        .map(LocalTopic::name)
                        .sorted()
                        .toList());
    }

    private CompletableFuture<List<TopicResult>> turnOn(List<LocalTopic> topics, boolean dryRun) {
        return refusals(topics.stream().map(LocalTopic::name).toList()).thenCompose(refusals -> {
            List<LocalTopic> accepted = topics.stream()
                    .filter(topic -> !refusals.containsKey(topic.name()))
                    .toList();
            return store(dryRun ? List.of() : accepted, false)
                    .thenApply(stored -> topics.stream()
                            .map(topic -> result(topic.name(), refusals.get(topic.name()), false, dryRun))
                            .toList());
        });
    }

    private CompletableFuture<List<TopicResult>> turnOff(List<LocalTopic> topics, boolean dryRun) {
        List<String> forwarded = topics.stream()
                .filter(LocalTopic::isForwarded)
                .map(LocalTopic::name)
                .toList();
        if (!dryRun) {
            // Such a drain would no longer wait for the applications on the source.
            cancelDrains.accept(Set.copyOf(forwarded));
        }
        return leaders.forwardStatuses(forwarded)
                .thenCombine(store(dryRun ? List.of() : topics, true), (statuses, stored) -> {
                    Map<String, Long> records = new HashMap<>();
                    statuses.forEach(status ->
                            records.merge(status.id().topic(), status.writers().forwardedRecords(), Long::sum));
                    return topics.stream()
                            .map(topic -> TopicResults.plus(
                                    result(topic.name(), null, true, dryRun),
                                    inUse(records.getOrDefault(topic.name(), 0L))))
                            .toList();
                });
    }

    private static List<Notice> inUse(long records) {
        return records == 0 ? List.of() : List.of(StatusCode.FORWARD_IN_USE.of("records", records));
    }

    private CompletableFuture<Map<String, Notice>> refusals(List<String> topics) {
        return leaders.settledStatuses(topics, ForwardCommand::awaitsFirstFetch).thenCompose(statuses -> {
            Map<String, Notice> refusals = new HashMap<>();
            statuses.all().forEach(part -> {
                String problem = part.isUnknown()
                        ? part.note()
                        : ForwardStatus.lagProblem(
                                part.reportedPhase(),
                                part.fetch(),
                                mirror.executor().nowMs());
                if (problem != null) {
                    refusals.putIfAbsent(
                            part.id().topic(),
                            StatusCode.FORWARD_UNAVAILABLE
                                    .of("reason", problem)
                                    .with("partitions", part.id().partition()));
                }
            });
            List<String> healthy = topics.stream()
                    .filter(topic -> !refusals.containsKey(topic))
                    .toList();
            return WriteAccess.missing(new TargetClient(mirror.flow(), source), healthy)
                    .handle((missing, failure) -> {
                        if (failure == null) {
                            refusals.putAll(missing);
                        } else {
                            healthy.forEach(topic -> refusals.put(
                                    topic, StatusCode.FORWARD_UNAVAILABLE.of("reason", Texts.reason(failure))));
                        }
                        return refusals;
                    });
        });
    }

    /** A partition that has just started has no lag until a fetch response. That says nothing about the source. */
    private static boolean awaitsFirstFetch(PartitionStatus part) {
        return part.reportedPhase() == Phase.MIRRORING
                && part.fetch().lag() < 0
                && part.fetch().caughtUpAtMs() < 0;
    }

    /** Waits for all brokers, because a leader with older metadata gives producers a permanent error. */
    private CompletableFuture<Void> store(List<LocalTopic> topics, boolean off) {
        if (topics.isEmpty()) {
            return completedFuture(null);
        }
        return mirror.flow()
                .on(mirror.cluster()
                        .setForwarding(
                                mirror.name(),
                                term,
                                topics,
                                off ? Stage.OPEN : Stage.OFF,
                                off ? Stage.OFF : Stage.OPEN))
                .thenCompose(stored -> leaders.broadcast(LeaderCalls::applyDesiredStates));
    }

    private TopicResult result(String name, Notice refusal, boolean off, boolean dryRun) {
        if (refusal != null) {
            return refusal.is(StatusCode.FORWARD_DENIED)
                    ? TopicResult.of(name, Errors.TOPIC_AUTHORIZATION_FAILED, refusal)
                    : TopicResults.invalidState(name, refusal);
        }
        Optional<LocalTopic> now = mirror.cluster().topic(name);
        if (!dryRun
                && now.filter(topic -> topic.role().isMirrored() && topic.isForwarded() != off)
                        .isEmpty()) {
            // Another command has come first.
            return TopicResults.refused(
                    name,
                    now.map(topic -> mirror.decide(topic, off ? Command.FORWARD_OFF : Command.FORWARD)
                                    .cause())
                            .orElse(StatusCode.SUPERSEDED.of()));
        }
        if (off) {
            return TopicResult.of(name, Errors.NONE, StatusCode.FORWARD_OFF.of());
        }
        return TopicResult.of(
                name,
                Errors.NONE,
                StatusCode.FORWARD_PLAN.of("operation", AclOperation.WRITE, "topic", name),
                StatusCode.COMMAND_NOTE.of(
                        "reason", "while any topic is forwarded, this cluster creates no topic automatically"),
                StatusCode.FORWARD_NO_DELETIONS.of(),
                StatusCode.FORWARD_NO_LATER_TOPICS.of(),
                StatusCode.FORWARD_NO_REPOINTING_BACK.of(),
                StatusCode.FORWARD_NO_REPOINTED_TRANSACTIONS.of());
    }
}
