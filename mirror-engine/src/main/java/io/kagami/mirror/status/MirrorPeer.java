package io.kagami.mirror.status;

import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/**
 * One mirror on one node, as the nodes of a cluster call it. Any thread. A call is handled on metadata at least as new as the caller's.
 *
 * <p>The first group of methods is {@link PartitionLeaders} for the partitions that the node leads. The others, {@link LeaderEvents} and the
 * commands, need the coordinator; any other node fails them with NOT_COORDINATOR.
 */
public interface MirrorPeer {
    /**
     * Finds a mirror on a node. A call fails with BROKER_NOT_AVAILABLE if it was not delivered, and with COORDINATOR_NOT_AVAILABLE if its outcome is
     * unknown, because the node was fenced or stayed silent for the timeout.
     */
    interface Directory {
        MirrorPeer on(int node, String mirror, long timeoutMs);
    }

    enum Command {
        START,
        PAUSE,
        RESUME,
        RECOVER,
        STOP
    }

    CompletionStage<StatusSnapshot> statuses(List<String> topics);

    /** The node's wall clock, by which the times in its {@link #statuses} were taken. */
    CompletionStage<Long> clockMs();

    CompletionStage<Void> applyDesiredStates();

    CompletionStage<Void> recheckSource();

    CompletionStage<Void> fail(String topic, int firstPartition, String reason);

    CompletionStage<Void> recordRecreation(String topic, Uuid newId);

    /** Fails unless the node leads all the given partitions, because the result names only those that differ. */
    CompletionStage<Map<String, String>> compareTails(List<At> partitions);

    /** Fails unless the node leads all the given partitions. */
    CompletionStage<TruncationPreview> previewTruncation(
            LocalTopic topic, List<At> partitions, Set<Permit> permits, List<KnownCommon.Memory> sourceMemory);

    CompletionStage<List<StopReport>> stopReports(LocalTopic topic);

    CompletionStage<Set<At>> commit(String group, List<FencedOffset> offsets);

    CompletionStage<Void> mirroringStarted();

    CompletionStage<Void> topicUnknown(String topic);

    CompletionStage<Void> beforeWritable(PartitionStatus partition, long mirroredEnd);

    CompletionStage<Void> writable(String topic);

    /** @param arguments only a stop uses their timeout */
    CompletionStage<MirrorResponse> command(Command command, StopRequest arguments);

    CompletionStage<MirrorDescription> describe(boolean withPartitions);

    CompletionStage<SourceCheck> checkSource();

    CompletionStage<PlanClusterMirrorResponse> plan(StopRequest start);

    CompletionStage<CheckClusterMirrorResponse> check(StopRequest topics, long maxLagMs);

    CompletionStage<VerifyMirrorTopicsResponse> verify(StopRequest topics);
}
