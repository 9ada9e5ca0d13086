package io.kagami.broker.group.share.api;

import io.kagami.broker.group.GroupCoordinator;
import io.kagami.broker.group.share.ShareLeader;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.api.disk.DiskReads;
import io.kagami.broker.partition.api.fetch.DownloadWaits;
import io.netty.util.Timer;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/** Connects the APIs of share groups to their handlers. */
public final class ShareApis {
    private final Map<Short, Handler> handlers;
    private volatile boolean stopping;

    /** @param bytesMax of one fetch response */
    public ShareApis(
            Cluster cluster,
            NodeCalls calls,
            GroupCoordinator coordinator,
            ShareLeader leader,
            Timer timer,
            DiskReads disks,
            int bytesMax,
            int inflatedBytesMax) {
        ShareGroupHandler groups = new ShareGroupHandler(coordinator);
        ShareFetchHandler fetches = new ShareFetchHandler(new WaitingShareFetch.Context(
                leader, timer, disks, new DownloadWaits(), bytesMax, inflatedBytesMax, () -> stopping));
        ShareOffsetsHandler offsets = new ShareOffsetsHandler(cluster, calls, new ShareStates(coordinator));
        ShareStateHandler states = new ShareStateHandler(cluster, new ShareStates(coordinator));
        this.handlers = Map.of(
                ApiKeys.SHARE_GROUP_HEARTBEAT.id, groups::heartbeat,
                ApiKeys.SHARE_GROUP_DESCRIBE.id, groups::describe,
                ApiKeys.SHARE_FETCH.id, fetches::fetch,
                ApiKeys.SHARE_ACKNOWLEDGE.id, fetches::acknowledge,
                ApiKeys.READ_SHARE_GROUP_STATE.id, states::read,
                ApiKeys.WRITE_SHARE_GROUP_STATE.id, states::write,
                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS.id, offsets::describe,
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS.id, offsets::alter,
                ApiKeys.DELETE_SHARE_GROUP_OFFSETS.id, offsets::delete);
    }

    public Map<Short, Handler> handlers() {
        return handlers;
    }

    /** No fetch locks records after this. */
    public void stop() {
        stopping = true;
    }
}
