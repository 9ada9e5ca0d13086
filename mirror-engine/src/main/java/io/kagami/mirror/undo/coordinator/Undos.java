package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.failover.tail.Tails;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.Pushes;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.undo.core.LogRewrite;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The entry point of this package: the undos of one mirror. Used on the mirror's loop only. */
public final class Undos {
    /** @param submit begins or finds the operation of one step */
    public Undos(
            MirrorContext mirror,
            SourceCluster source,
            MirrorPeers peers,
            PartitionLeaders leaders,
            Syncs syncs,
            Pushes pushes,
            Tails tails,
            Function<OperationRequest, CompletionStage<MirrorOperation>> submit) {}

    public void begin() {}

    public void onMetadata() {}

    public Runnable command(Operation operation) {
        throw new UnsupportedOperationException();
    }

    /** Whether an undo of the topic is running or unfinished, so that nothing which it needs may be removed. It is true while that is unknown. */
    public boolean concerns(String topic) {
        return false;
    }

    public List<Notice> notes() {
        return List.of();
    }

    public CompletionStage<Map<MirrorPartition, LogRewrite>> rewritesOf(List<MirrorPartition> partitions) {
        throw new UnsupportedOperationException();
    }
}
