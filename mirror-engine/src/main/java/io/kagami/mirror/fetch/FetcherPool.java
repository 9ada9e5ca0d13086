package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.FetchPlan;
import io.kagami.mirror.core.FetchSession.Slot;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceCluster.Leader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Gives every partition that wants data to the connection of its source leader, and moves it when the leader moves. Loop only. */
final class FetcherPool {
    private static final long LEADER_BACKOFF_INITIAL_MS = 100;
    private static final long LEADER_BACKOFF_MAX_MS = 5000;
    /** A partition whose local log is not open yet is looked at again after this. */
    private static final long LOCAL_WAIT_MS = 200;

    private record Key(int node, int index) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final IntFunction<SourceFetcher> newFetcher;
    private final Predicate<PartitionFetch> held;
    private final Map<Key, SourceFetcher> fetchers = new HashMap<>();
    /** Want data, but nobody is known to lead them. */
    private final Set<PartitionFetch> homeless = new LinkedHashSet<>();

    private boolean refreshing;
    private int refreshFailures;
    private boolean closed;

    /**
     * @param newFetcher creates a fetcher for a source broker id
     * @param held partitions that must wait; whoever holds them attaches them later
     */
    FetcherPool(
            MirrorContext mirror,
            SourceCluster source,
            IntFunction<SourceFetcher> newFetcher,
            Predicate<PartitionFetch> held) {
        this.mirror = mirror;
        this.source = source;
        this.newFetcher = newFetcher;
        this.held = held;
    }

    /** Starts to fetch from the local log end, if the partition wants that and nothing of it is in flight. */
    void attach(PartitionFetch part) {
        if (closed || !part.assignment().needsFetcher() || part.isWriting() || held.test(part) || source.isForeign()) {

            return;
        }
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            mirror.executor().after(LOCAL_WAIT_MS, () -> attach(part));
            return;
        }
        Leader leader = source.leader(part.id().topic(), part.id().partition());
        if (leader.node() < 0) {
            if (part.assignment().leaderErrors() == 0 && !source.knows(part.id().topic())) {
                lookForLeader(part);
            } else {
                waitForLeader(part);
            }
            return;
        }
        homeless.remove(part);
        part.assignment().assign(fetchers.computeIfAbsent(home(part, leader), key -> newFetcher.apply(key.node())));
        part.fetcher().add(part, slot(part, local.get(), leader.epoch()));
    }

    private Key home(PartitionFetch part, Leader leader) {
        int connections = mirror.options().fetchersPerBroker();
        return new Key(
                leader.node(), FetchPlan.connection(part.id().topic(), part.id().partition(), connections));
    }

    private Slot slot(PartitionFetch part, Position local, int leaderEpoch) {
        boolean empty = local.startOffset() == local.endOffset();
        long from = part.badBatches().next(local.endOffset(), leaderEpoch);
        // what was put aside may have had a later epoch than the last batch that is here
        int lastEpoch = empty || from != local.endOffset() ? -1 : local.lastBatchEpoch();
        return new Slot(from, lastEpoch, leaderEpoch, mirror.config().fetch().partitionBytes());
    }

    /** The state does not want data any more. */
    void stop(PartitionFetch part) {
        part.assignment().stop();
        detach(part);
    }

    /** Takes the partition off its connection; an answer on the way is dropped. */
    void detach(PartitionFetch part) {
        homeless.remove(part);
        part.recordIdleProgress();
        SourceFetcher from = part.assignment().unassign();
        part.compaction().onUnassigned();
        TailCheck.drop(part);
        if (from != null) {
            from.remove(part);
            if (from.isEmpty()) {
                from.close();
                fetchers.values().remove(from);
            }
        }
    }

    /** The broker we asked does not lead it (any more), or knows another epoch. {@code hinted}: the new leader is known already. */
    void leaderError(PartitionFetch part, boolean hinted) {
        detach(part);
        if (hinted) {
            attach(part);
        } else {
            waitForLeader(part);
        }
    }

    /** Takes the partitions off their connection and asks whether the source still has the same topics by their names. */
    void identify(List<PartitionFetch> some, Consumer<PartitionFetch> same) {
        some.forEach(this::detach);
        Map<PartitionFetch, Long> asked = new LinkedHashMap<>();
        some.forEach(part -> asked.put(part, part.generation()));
        Set<String> names = some.stream().map(part -> part.id().topic()).collect(Collectors.toSet());
        BiConsumer<PartitionFetch, Consumer<PartitionFetch>> current = (part, then) -> {
            if (part.isWanted() && part.generation() == asked.get(part) && !closed) {
                then.accept(part);
            }
        };
        source.metadata(
                names,
                answer -> some.forEach(part -> current.accept(
                        part, source.same(part.sourceKey()) ? same : other -> leaderError(other, false))),
                failure -> some.forEach(part -> current.accept(part, gone -> leaderError(gone, false))));
    }

    /** Nobody was asked yet, as at a start: there is nothing to wait for, and all that are in this case are asked for together. */
    private void lookForLeader(PartitionFetch part) {
        part.assignment().onLeaderError();
        homeless.add(part);
        mirror.executor().post(this::refreshSoon);
    }

    private void waitForLeader(PartitionFetch part) {
        part.assignment().onLeaderError();
        mirror.executor().after(backoffMs(part.assignment().leaderErrors()), () -> {
            if (part.isWanted() && part.fetcher() == null && !closed) {
                homeless.add(part);
                refreshSoon();
            }
        });
    }

    private long backoffMs(int attempt) {
        return RetryPolicy.backoffMs(
                attempt,
                LEADER_BACKOFF_INITIAL_MS,
                LEADER_BACKOFF_MAX_MS,
                mirror.executor().jitter());
    }

    /** Asks who leads the topics of the homeless and of lost connections; one question at a time, for ever while it fails. */
    void refreshSoon() {
        if (refreshing || closed) {
            return;
        }
        refreshing = true;
        if (refreshFailures == 0) {
            refresh();
        } else {
            mirror.executor().after(backoffMs(refreshFailures), this::refresh);
        }
    }

    private void refresh() {
        Set<String> topics = new TreeSet<>();
        homeless.forEach(p -> topics.add(p.id().topic()));
        for (SourceFetcher fetcher : fetchers.values()) {
            if (!fetcher.connected()) {
                fetcher.parts().forEach(p -> topics.add(p.id().topic()));
            }
        }
        if (closed || topics.isEmpty() || source.isForeign()) {
            refreshing = false;
            return;
        }
        source.metadata(
                topics,
                answer -> {
                    refreshing = false;
                    refreshFailures = 0;
                    rehome();
                },
                failure -> {
                    refreshing = false;
                    refreshFailures++;
                    refreshSoon();
                });
    }

    /** Rates, and the number of connections, may be others now. */
    void configured() {

        List.copyOf(fetchers.values()).forEach(SourceFetcher::rateChanged);
        rehome();
    }

    /** The leaders may have changed. */
    void rehome() {
        List<PartitionFetch> moved = new ArrayList<>(homeless);
        homeless.clear();
        fetchers.forEach((key, fetcher) -> {
            for (PartitionFetch part : fetcher.parts()) {
                Leader leader = source.leader(part.id().topic(), part.id().partition());
                if (leader.node() >= 0
                        && (!key.equals(home(part, leader)) || fetcher.epochOf(part) != leader.epoch())) {
                    moved.add(part);
                }
            }
        });
        for (PartitionFetch part : moved) {
            detach(part);
            attach(part);
        }
    }

    void close() {
        closed = true;
        fetchers.values().forEach(fetcher -> fetcher.parts().forEach(TailCheck::drop));
        List.copyOf(fetchers.values()).forEach(SourceFetcher::close);
        fetchers.clear();
        homeless.clear();
    }
}
