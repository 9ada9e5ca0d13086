package io.kagami.mirror.forward.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.WriteLease;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/** What the forwarded partitions of one mirror share on this node. Used on the mirror's loop only. */
final class ForwardContext {
    static final long LEASE_MS = 6_000;

    private final LeaderContext mirror;
    private final TargetClient client;
    private final Function<MirrorPartition, Optional<PartitionFetch>> fetches;
    private final WriteLease<ProducerQueue> lease;
    private final Map<Integer, SourceWriter> writers = new TreeMap<>();

    ForwardContext(
            LeaderContext mirror, SourceCluster source, Function<MirrorPartition, Optional<PartitionFetch>> fetches) {
        this.mirror = mirror;
        this.client = new TargetClient(mirror.flow(), source);
        this.fetches = fetches;
        this.lease = new WriteLease<>(
                mirror,
                LEASE_MS,
                ProducerQueue::advance,
                (queue, failure) -> queue.onUnsendable("its leader cannot reach the metadata quorum", failure));
    }

    LeaderContext mirror() {
        return mirror;
    }

    long nowMs() {
        return mirror.executor().elapsedMs();
    }

    WriteLease<ProducerQueue> lease() {
        return lease;
    }

    Optional<PartitionFetch> fetch(MirrorPartition id) {
        return fetches.apply(id);
    }

    /** Null while the source has no leader. The partition's fetcher keeps the leader current. */
    SourceWriter writerFor(MirrorPartition id) {
        int leader = client.cluster().leader(id.topic(), id.partition()).node();
        return leader < 0 ? null : writers.computeIfAbsent(leader, broker -> new SourceWriter(mirror, client, broker));
    }

    void disconnect() {
        writers.values().forEach(SourceWriter::close);
        writers.clear();
    }
}
