package io.kagami.mirror.push.coordinator;

import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.RecentWrites;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse;
import io.kagami.protocol.use.WriteHistory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Finds the applications that write to a target's topic. Used on the mirror's loop only. */
record TargetWriters(PushPeers peers, TopicFacts facts) {
    private static final long RECENT_MS = 300_000;

    /** @param ids where -1 stands for all without idempotence */
    record Found(SortedSet<Long> ids, TopicUse.Producers producers) {
        static final Found NONE = new Found(new TreeSet<>(), TopicUse.Producers.NONE);
    }

    /** Fails if a transaction is open, or another producer has written since the logs were read. */
    CompletableFuture<Void> requireQuiet(List<TargetLog> before) {
        boolean pushing = peers.mirror()
                .pushed(facts.local().name())
                .filter(topic -> topic.push().writes())
                .isPresent();
        Optional<Long> own = facts.earlier().map(push -> push.target().producerId());
        return peers.logsOf(facts.target())
                .thenAccept(now -> active(before, now, own, pushing).ifPresent(cause -> {
                    throw new Halt(cause);
                }));
    }

    /**
     * Names the partitions that another producer has written to between two reads.
     *
     * @param own the producer ID of an earlier push
     * @param pushing whether that still writes, so that an end offset proves nothing
     */
    static Optional<Notice> active(List<TargetLog> before, List<TargetLog> now, Optional<Long> own, boolean pushing) {
        Set<Integer> partitions = new TreeSet<>();
        Set<Long> producers = new TreeSet<>();
        for (int number = 0; number < now.size(); number++) {
            TargetLog first = before.get(number);
            List<Long> active = now.get(number).producers().stream()
                    .filter(producer ->
                            producer.inTransaction() || !first.producers().contains(producer))
                    .map(TargetLog.Producer::id)
                    .filter(id -> !own.equals(Optional.of(id)))
                    .toList();
            if (!active.isEmpty() || (!pushing && now.get(number).endOffset() != first.endOffset())) {
                partitions.add(number);
                producers.addAll(active);
            }
        }
        return partitions.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.PUSH_ACTIVE_WRITERS
                        .of("partitions", Texts.named(partitions, String::valueOf))
                        .with("producers", producers.isEmpty() ? null : Texts.named(producers, String::valueOf)));
    }

    /** Finds those that have recently written. The caller has seen that the logs stand still. */
    CompletableFuture<Found> find(List<TargetLog> logs) {
        LocalTopic local = facts.local();
        Map<SourceKey, Long> ends = new LinkedHashMap<>();
        for (int number = 0; number < logs.size(); number++) {
            if (!logs.get(number).isEmpty()) {
                ends.put(
                        new SourceKey(local.name(), facts.target().id(), number),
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
        LocalTopic local = facts.local();
        return (ProducerAlias.isAlias(producerId) && local.hasBeenForwarded())
                || facts.earlier()
                        .filter(push -> push.target().producerId() == producerId)
                        .isPresent()
                || peers.mirror().partitionsOf(local).stream()
                        .flatMap(id -> peers.mirror().pushes().retained().copyBack(id).stream())
                        .anyMatch(copy -> copy.pushed().producerId() == producerId);
    }
}
