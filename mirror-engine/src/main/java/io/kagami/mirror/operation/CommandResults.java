package io.kagami.mirror.operation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Delays the response to a resume or recover until the source has responded for its partitions, so that the command reports a repeated failure. Used on the mirror's loop only. */
public final class CommandResults {
    private static final long POLL_MS = 50;
    /** After this time the command reports how far it is; the partitions continue. */
    private static final long TIMEOUT_MS = 15_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;

    private record Command(
            List<String> topics,
            Map<MirrorPartition, Integer> epochsBefore,
            List<TopicResult> results,
            long deadlineMs) {
        boolean hasFailed(PartitionStatus part) {
            return part.phase() == Phase.FAILED
                    && stateEpoch(part) > epochsBefore.getOrDefault(part.id(), -1)
                    && !Lifecycle.awaitsRecopy(part.state());
        }

        boolean isSettled(PartitionStatus part) {
            boolean fetching = part.phase() == Phase.MIRRORING && part.fetch().responded();
            return part.applied() == Desired.MIRRORING && (fetching || hasFailed(part));
        }
    }

    public CommandResults(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
    }

    /** Reads the state epochs before a recover, to tell an earlier failure from a new one. */
    public CompletableFuture<Map<MirrorPartition, Integer>> stateEpochs(List<String> topics) {
        return leaders.statuses(topics)
                .thenApply(statuses ->
                        statuses.all().collect(Collectors.toMap(PartitionStatus::id, CommandResults::stateEpoch)));
    }

    private static int stateEpoch(PartitionStatus part) {
        return part.state() == null ? 0 : part.state().stateEpoch();
    }

    /**
     * @param topics the topics to wait for
     * @param epochsBefore failures up to these state epochs are ignored
     * @param results of all topics; a success is replaced if its topic fails or is not mirroring in time
     */
    public CompletableFuture<List<TopicResult>> await(
            List<String> topics, Map<MirrorPartition, Integer> epochsBefore, List<TopicResult> results) {
        Command command =
                new Command(topics, epochsBefore, results, mirror.executor().elapsedMs() + TIMEOUT_MS);
        return leaders.broadcast(LeaderCalls::applyDesiredStates).thenCompose(applied -> poll(command));
    }

    private CompletableFuture<List<TopicResult>> poll(Command command) {
        return leaders.statuses(command.topics()).thenCompose(statuses -> {
            boolean expired = mirror.executor().elapsedMs() >= command.deadlineMs() || !source.isReachable();
            if (!expired && !statuses.all().allMatch(command::isSettled)) {
                return mirror.flow().delay(leaders.pollMs(POLL_MS)).thenCompose(later -> poll(command));
            }
            return completedFuture(command.results().stream()
                    .map(result -> result.errorCode() == 0
                            ? finalResult(command, result, statuses.of(result.topic()))
                            : result)
                    .toList());
        });
    }

    private TopicResult finalResult(Command command, TopicResult result, List<PartitionStatus> parts) {
        List<PartitionStatus> failed = parts.stream().filter(command::hasFailed).toList();
        if (!failed.isEmpty()) {
            return refused(result.topic(), StatusCode.MIRRORING_FAILED, failed);
        }
        Set<String> unfinished = parts.stream()
                .filter(part -> !command.isSettled(part))
                .map(PartitionStatus::stateName)
                .collect(Collectors.toCollection(TreeSet::new));
        if (unfinished.isEmpty()) {
            return result;
        }
        String cause = source.isReachable() ? "" : "; " + source.state().text();
        return new TopicResult(
                result.topic(),
                (short) 0,
                "not all partitions are mirrored yet (" + String.join(", ", unfinished) + ")" + cause);
    }

    public static TopicResult refused(String topic, StatusCode summary, List<PartitionStatus> failed) {
        List<String> reasons = failed.stream()
                .map(part -> part.id().partition() + " (" + part.state().errorMessage() + ")")
                .toList();
        return TopicResults.invalidState(topic, summary.of("partitions", Texts.some(reasons)));
    }
}
