package io.kagami.mirror.peer;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.SourceCommit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.TotalLag;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * The commands and events that a mirror's coordinator serves, on metadata at least as new as the caller's. Any other node fails them with
 * NOT_COORDINATOR.
 */
public interface CoordinatorCalls {
    /** Begins a start, stop or drain unless its id is known. Completes when it ends, or with its progress after a few seconds. */
    CompletionStage<MirrorOperation> submit(OperationRequest request);

    /** @param id null for all running and recent operations */
    CompletionStage<List<MirrorOperation>> operations(String id);

    CompletionStage<List<TopicResult>> pause(List<String> topics, List<String> exclude);

    CompletionStage<List<TopicResult>> resume(List<String> topics, List<String> exclude);

    CompletionStage<List<TopicResult>> recover(List<String> topics, List<String> exclude, Set<Flag> permits);

    /** Accepts only the configs whose dry run has returned these IDs. Requires format version 11. */
    CompletionStage<List<TopicResult>> recoverConfirmed(
            List<String> topics, List<String> exclude, Set<Flag> permits, List<String> keptIds);

    /** Turns forwarding on or off. The causes of each result are its plan. */
    CompletionStage<List<TopicResult>> forward(TopicRequest request);

    /** Saves the records that only the source of stopped topics has, for a few seconds. */
    CompletionStage<List<TopicResult>> salvage(TopicRequest request);

    /** Asks the source about a producer whose commit in this epoch was drained. */
    CompletionStage<SourceCommit> checkCommit(String transactionalId, long producerId, int epoch);

    CompletionStage<MirrorDescription> describe(boolean withPartitions);

    /** Finds and counts what the selected topics keep. */
    CompletionStage<ListKeptRecordsResponse> kept(TopicRequest topics);

    /** Much cheaper than {@link #describe}, because each leader sends only its sum. */
    CompletionStage<TotalLag> lag();

    /** Evaluates the mirror's filters and ACLs on the source. */
    CompletionStage<SourceCheck> checkSource();

    CompletionStage<PlanClusterMirrorResponse> plan(TopicRequest start);

    CompletionStage<CheckClusterMirrorResponse> check(TopicRequest topics, long maxLagMs);

    /** Empty if no topic is selected. */
    CompletionStage<Optional<SourceLogins>> logins(TopicRequest topics);

    CompletionStage<VerifyMirrorTopicsResponse> verify(TopicRequest topics);

    /** A partition has entered MIRRORING. */
    CompletionStage<Void> mirroringStarted();

    /** Completes when a sync has read the group offsets of the mirrored topic. Requires format version 11. */
    CompletionStage<Void> awaitOffsets(String topic);

    /** A source broker does not know the topic, which may have been deleted. */
    CompletionStage<Void> topicUnknown(String topic);

    /** The partitions stay read-only until this completes, so that group offsets can be brought into the ranges of their logs. */
    CompletionStage<Void> beforeWritable(List<FinalLog> logs);

    /** For partitions whose stop goes to the cut. It omits those for which there is none. */
    CompletionStage<Map<MirrorPartition, PartitionCut>> cutOf(List<MirrorPartition> partitions);

    /** A log cannot be taken to the cut. Completes when no receipt of that stop can claim the cut any more. */
    CompletionStage<Void> cutMissed(Notice problem);

    /**
     * The log is about to be padded across a retention gap. Completes when no stored cut includes these offsets, and the next cut can only be later than
     * this call. It fails while a failover uses such a cut.
     */
    CompletionStage<Void> beforePadding(MirrorPartition id, long startOffset, long endOffset);

    /** As {@link #beforePadding}, for any offsets that a repair replaces with batches which the source may have compacted. */
    CompletionStage<Void> beforeRepair(MirrorPartition id);

    /** For partitions whose stop skips offsets. It omits those for which no gap is stored. */
    CompletionStage<Map<MirrorPartition, OffsetGap>> gapsOf(List<MirrorPartition> partitions);

    /** For partitions whose stop belongs to an undo. It omits those whose logs stay as they are. */
    CompletionStage<Map<MirrorPartition, LogRewrite>> rewritesOf(List<MirrorPartition> partitions);

    /** All partitions of these topics that the caller leads are writable. */
    CompletionStage<Void> writable(List<String> topics);
}
