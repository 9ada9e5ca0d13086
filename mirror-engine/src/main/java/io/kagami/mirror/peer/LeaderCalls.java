package io.kagami.mirror.peer;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LogMatch;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.ForwardStatus;
import io.kagami.mirror.status.LogStatus;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.mirror.status.TotalLag;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The requests that a mirror's coordinator sends to one node, about the partitions that the node leads. A request is handled on metadata at least as
 * new as the caller's.
 */
public interface LeaderCalls {
    /** A topic as the coordinator knows it; see {@link LocalTopic}. Earlier releases send further fields, and read none of them. */
    record Topic(String name, Uuid topicId, int partitions, String mirror, Uuid sourceTopicId, long desiredIndex) {
        static Topic of(LocalTopic topic) {
            return new Topic(
                    topic.name(),
                    topic.topicId(),
                    topic.partitions(),
                    topic.mirror(),
                    topic.sourceTopicId(),
                    topic.desiredIndex());
        }
    }

    /** Omits the partitions that the node has not loaded. */
    CompletionStage<StatusSnapshot> statuses(List<String> topics);

    /** One for each partition. */
    CompletionStage<List<LogStatus>> logStatuses(List<MirrorPartition> partitions);

    default CompletionStage<TotalLag> lag(List<String> topics) {
        return statuses(topics)
                .thenApply(statuses -> statuses.all().map(TotalLag::of).reduce(TotalLag.NONE, TotalLag::plus));
    }

    /** Omits the partitions that the node does not lead. */
    CompletionStage<List<ForwardStatus>> forwardStatuses(List<MirrorPartition> partitions);

    /** Flushes the node's replicas of these topics, including those that it follows. */
    CompletionStage<Void> flush(List<String> topics);

    /** The node's wall clock, by which the times in its {@link #statuses} were taken. */
    CompletionStage<Long> clockMs();

    /** Completes when the node has started to act on the desired states in its metadata. */
    CompletionStage<Void> applyDesiredStates();

    /** A node that found another cluster at the source's address checks it again. */
    CompletionStage<Void> recheckSource();

    /** The coordinator on the same node has refreshed the source's metadata: checks epochs, log start offsets and fetcher assignments. */
    CompletionStage<Void> sourceRefreshed();

    /** Fails the topic's partitions from {@code firstPartition} upwards permanently, except stopped ones. */
    CompletionStage<Void> fail(String topic, int firstPartition, Notice reason);

    /** The source's topic has a new id: records in the loss ledger where each copy ends. */
    CompletionStage<Void> recordRecreation(String topic, Uuid newId);

    /**
     * Compares the last batch of each partition with the source's, and returns a reason for each topic that differs or cannot be compared. Fails
     * unless the node leads all these partitions.
     */
    CompletionStage<Map<String, String>> compareTails(List<MirrorPartition> partitions);

    /** By topic, whether these partitions were copied from the topic that the source has now. */
    CompletionStage<Map<String, LogMatch>> matchLogs(List<MirrorPartition> partitions);

    /**
     * Finds what mirroring into these partitions of an existing topic would truncate, and changes nothing.
     *
     * @param sourceMemory by partition, what the source remembers of its own mirrors from this cluster
     */
    CompletionStage<TruncationPreview> previewTruncation(
            Topic topic, List<MirrorPartition> partitions, Set<Flag> permits, List<KnownCommon.Memory> sourceMemory);

    /**
     * Counts what these configs would remove from partitions of one topic.
     *
     * @param sourceStarts for each partition, the log start offset that it would follow
     */
    CompletionStage<RemovalCount> countRemovals(Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs);

    /** How far a {@link #countRemovals count} with these arguments would reach. Requires format version 11. */
    CompletionStage<Map<MirrorPartition, RemovalReach>> reachOfRemovals(
            Map<MirrorPartition, Long> sourceStarts, Map<String, String> configs);

    /** @param kept null if those offsets have no batch */
    record KeptLog(int partition, long endOffset, int leaderEpoch, Salvaged kept) {}

    /** Puts what the logs have of these offsets into kept ranges. Requires format version 11. */
    CompletionStage<List<KeptLog>> keepLogs(Map<MirrorPartition, Extent> offsets, KeptRange.Purpose purpose);

    /** Deletes the records below these offsets, which an operator has accepted. */
    CompletionStage<Void> deleteAccepted(Map<MirrorPartition, Long> endOffsets);

    /** See {@link io.kagami.mirror.ports.LocalPartitions#transactionalProducers}; by topic. */
    CompletionStage<Map<String, Set<Long>>> transactionalProducers(List<MirrorPartition> partitions);

    /** Reads what the topic's stop left in each partition. */
    CompletionStage<List<StopReport>> stopReports(Topic topic);

    default CompletionStage<List<List<StopReport>>> stopReportsOfAll(List<Topic> topics) {
        return Tasks.all(topics.stream()
                .map(topic -> stopReports(topic).toCompletableFuture())
                .toList());
    }

    /**
     * @param fromOffset where the previous scan ended, or -1
     * @param piecesFromOffset below it, only a compacted log is scanned, for missing records
     */
    record Scan(MirrorPartition partition, long fromOffset, long piecesFromOffset) {}

    /** Finds the pieces for the cut. Omits the partitions that the node has not loaded. */
    CompletionStage<Map<MirrorPartition, LogScan>> scan(List<Scan> scans);

    /** Finds what a failover to the cut would do to each log, and changes nothing. */
    CompletionStage<Map<MirrorPartition, CutPlan>> planCut(Map<MirrorPartition, PartitionCut> cuts);

    /** See {@link io.kagami.mirror.ports.LocalConfigs#hold(String, Map)}. */
    CompletionStage<Void> hold(Map<Uuid, List<CutHold>> holds);

    /** Commits a group's offsets, except fenced ones, and returns the partitions that were committed. */
    CompletionStage<Set<PartitionName>> commit(String group, List<FencedOffset> offsets);

    record Commit(String group, List<FencedOffset> offsets) {}

    /**
     * @param error null on success
     * @param noRoom whether the group coordinator has refused an offset for lack of memory
     */
    record CommitResult(Set<PartitionName> applied, String error, boolean noRoom) {
        CommitResult plus(CommitResult other) {
            Set<PartitionName> both = new HashSet<>(applied);
            both.addAll(other.applied);
            return new CommitResult(both, error == null ? other.error : error, noRoom || other.noRoom);
        }

        static CommitResult failed(Throwable failure) {
            return new CommitResult(
                    Set.of(),
                    Texts.reason(failure),
                    Refused.codeOf(Causes.of(failure)) == Errors.POLICY_VIOLATION.code());
        }
    }

    /** Returns a result for each commit, in the same order. */
    default CompletionStage<List<CommitResult>> commitAll(List<Commit> commits) {
        return Tasks.all(commits.stream()
                .map(each -> commit(each.group(), each.offsets())
                        .handle((applied, failure) ->
                                failure == null ? new CommitResult(applied, null, false) : CommitResult.failed(failure))
                        .toCompletableFuture())
                .toList());
    }
}
