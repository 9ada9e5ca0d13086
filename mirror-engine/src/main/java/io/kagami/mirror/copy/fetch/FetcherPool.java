package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.core.copy.FetchSession.Slot;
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

/** Assigns each partition to a fetcher for its source leader, and reassigns it when the leader changes. Used on the mirror's loop only. */
final class FetcherPool {
    private static final long LEADER_BACKOFF_INITIAL_MS = 100;
    private static final long LEADER_BACKOFF_MAX_MS = 5000;
    /** The retry interval for a partition whose log is not open yet. */
    private static final long LOCAL_WAIT_MS = 200;

    private record Key(int node, int index) {}

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final IntFunction<SourceFetcher> newFetcher;
    private final Predicate<PartitionFetch> held;
    private final Map<Key, SourceFetcher> fetchers = new HashMap<>();
    /** Partitions that wait for metadata to name their leader. */
    private final Set<PartitionFetch> leaderless = new LinkedHashSet<>();

    private boolean refreshing;
    private int refreshFailures;
    private boolean closed;

    /**
     * @param newFetcher creates a fetcher for a source broker id
     * @param held partitions that must wait; whoever holds them attaches them later
     */
    FetcherPool(
            LeaderContext mirror,
            SourceCluster source,
            IntFunction<SourceFetcher> newFetcher,
            Predicate<PartitionFetch> held) {
        this.mirror = mirror;
        this.source = source;
        this.newFetcher = newFetcher;
        this.held = held;
    }

    /** Starts fetching at the log end offset, if the partition is started and has no write in flight. */
    void attach(PartitionFetch part) {
        if (closed
                || !part.assignment().needsFetcher()
                || part.isWriting()
                || held.test(part)
                || source.isWrongCluster()) {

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
        leaderless.remove(part);
        part.assignment().assign(fetchers.computeIfAbsent(home(part, leader), key -> newFetcher.apply(key.node())));
        part.fetcher().add(part, slot(part, local.get(), leader.epoch()));
    }

    List<SourceFetcher> all() {
        return List.copyOf(fetchers.values());
    }

    private Key home(PartitionFetch part, Leader leader) {
        int connections = mirror.options().fetchersPerBroker();
        return new Key(
                leader.node(), FetchPlan.connection(part.id().topic(), part.id().partition(), connections));
    }

    private Slot slot(PartitionFetch part, Position local, int leaderEpoch) {
        // The epoch of an empty log matters only if the source still has the records that retention has deleted here.
        boolean comparable = !local.isEmpty() || local.endOffset() > part.sourceStart();
        long from = part.fetchOffset(local.endOffset(), leaderEpoch);
        // A quarantined batch may have had a later epoch than the last appended one.
        int lastEpoch = comparable && from == local.endOffset() ? local.lastBatchEpoch() : -1;
        return new Slot(from, lastEpoch, leaderEpoch, mirror.config().fetch().partitionBytes());
    }

    /** Ends fetching until the lifecycle starts it again. */
    void stop(PartitionFetch part) {
        part.assignment().stop();
        detach(part);
    }

    /** Removes the partition from its fetcher. A response in flight is discarded. */
    void detach(PartitionFetch part) {
        leaderless.remove(part);
        part.recordIdleProgress();
        part.owner().fetchChanged();
        SourceFetcher from = part.assignment().unassign();
        part.compaction().onUnassigned();
        part.recentPieces().drop();
        TailCheck.drop(part);
        if (from != null) {
            from.remove(part);
            if (from.isEmpty()) {
                from.close();
                fetchers.values().remove(from);
            }
        }
    }

    /**
     * Handles a wrong leader or leader epoch.
     *
     * @param hinted whether the response named the new leader
     */
    void leaderError(PartitionFetch part, boolean hinted) {
        detach(part);
        if (hinted) {
            attach(part);
        } else {
            waitForLeader(part);
        }
    }

    /** Detaches the partitions and checks that their topic names still have the same ids on the source. */
    void identify(List<PartitionFetch> some, Consumer<PartitionFetch> same) {
        some.forEach(this::detach);
        Map<PartitionFetch, Long> requested = new LinkedHashMap<>();
        some.forEach(part -> requested.put(part, part.generation()));
        Set<String> names = some.stream().map(part -> part.id().topic()).collect(Collectors.toSet());
        BiConsumer<PartitionFetch, Consumer<PartitionFetch>> current = (part, then) -> {
            if (part.isWanted() && part.generation() == requested.get(part) && !closed) {
                then.accept(part);
            }
        };
        mirror.whenDone(
                source.sharedMetadata(names),
                metadata -> some.forEach(part -> current.accept(
                        part, source.same(part.sourceKey()) ? same : other -> leaderError(other, false))),
                failure -> some.forEach(part -> current.accept(part, gone -> leaderError(gone, false))));
    }

    /** The first lookup needs no backoff. Partitions added in the same task share one request. */
    private void lookForLeader(PartitionFetch part) {
        part.assignment().onLeaderError();
        leaderless.add(part);
        mirror.executor().post(this::refreshSoon);
    }

    private void waitForLeader(PartitionFetch part) {
        part.assignment().onLeaderError();
        mirror.executor().after(backoffMs(part.assignment().leaderErrors()), () -> {
            if (part.isWanted() && part.fetcher() == null && !closed) {
                leaderless.add(part);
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

    /** Requests metadata for leaderless partitions and lost connections, one request at a time, until it succeeds. */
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
        leaderless.forEach(p -> topics.add(p.id().topic()));
        for (SourceFetcher fetcher : fetchers.values()) {
            if (!fetcher.connected()) {
                fetcher.parts().forEach(p -> topics.add(p.id().topic()));
            }
        }
        if (closed || topics.isEmpty() || source.isWrongCluster()) {
            refreshing = false;
            return;
        }
        mirror.whenDone(
                source.sharedMetadata(topics),
                metadata -> {
                    refreshing = false;
                    refreshFailures = 0;
                    reassign();
                },
                failure -> {
                    refreshing = false;
                    refreshFailures++;
                    refreshSoon();
                });
    }

    /** Applies a changed throttle or number of connections. */
    void configured() {

        List.copyOf(fetchers.values()).forEach(SourceFetcher::rateChanged);
        reassign();
    }

    /** Moves partitions whose leader or leader epoch has changed. */
    void reassign() {
        List<PartitionFetch> moved = new ArrayList<>(leaderless);
        leaderless.clear();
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
        leaderless.clear();
    }
}
