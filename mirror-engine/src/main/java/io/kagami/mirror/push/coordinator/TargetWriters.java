package io.kagami.mirror.push.coordinator;

import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.RecentWrites;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import io.kagami.protocol.use.TopicUse;
import io.kagami.protocol.use.WriteHistory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.Uuid;

/** Finds the applications that have recently written to a target's topic. Used on the mirror's loop only. */
record TargetWriters(PushPeers peers, LocalTopic local, Uuid targetId) {
    private static final long RECENT_MS = 300_000;

    /** @param ids where -1 stands for all without idempotence */
    record Found(SortedSet<Long> ids, TopicUse.Producers producers) {
        static final Found NONE = new Found(new TreeSet<>(), TopicUse.Producers.NONE);
    }

    /** The caller has seen that the logs stand still. */
    CompletableFuture<Found> find(List<TargetLog> logs) {
        Map<SourceKey, Long> ends = new LinkedHashMap<>();
        for (int number = 0; number < logs.size(); number++) {
            if (!logs.get(number).isEmpty()) {
                ends.put(
                        new SourceKey(local.name(), targetId, number),
                        logs.get(number).lastStableOffset());
            }
        }
        if (ends.isEmpty()) {
            return CompletableFuture.completedFuture(Found.NONE);
        }
        SourceCluster target = peers.client().cluster();
        return new RecentWrites(peers.mirror(), target, RangeReader.ofTarget(peers.mirror(), target))
                .read(ends)
                .thenApply(read -> {
                    if (!read.failures().isEmpty()) {
                        throw new CompletionException(Causes.of(read.failures().get(local.name())));
                    }
                    WriteHistory history = read.histories().get(local.name());
                    history.ignore(this::isOwn);
                    return new Found(history.writers(RECENT_MS), history.producers());
                });
    }

    private boolean isOwn(long producerId) {
        return (ProducerAlias.isAlias(producerId) && local.hasBeenForwarded())
                || peers.mirror()
                        .pushes()
                        .find(local.name())
                        .map(found -> found.push().target())
                        .filter(target -> target.topicId().equals(targetId) && target.producerId() == producerId)
                        .isPresent()
                || peers.mirror().partitionsOf(local).stream()
                        .flatMap(id -> peers.mirror().pushes().retained().copyBack(id).stream())
                        .anyMatch(copy -> copy.pushed().producerId() == producerId);
    }
}
