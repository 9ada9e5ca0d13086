package io.kagami.mirror;

import io.kagami.mirror.SourceCluster.Leader;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.FetchPlan;
import io.kagami.mirror.core.FetchSession.Slot;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.ports.LocalPartitions.Position;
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
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Gives every partition that wants data to the connection of its source leader, and moves it when the leader moves. Loop only. */
final class Fetchers {
    private static final long LEADER_BACKOFF_INITIAL_MS = 100;
    private static final long LEADER_BACKOFF_MAX_MS = 5000;
    /** A partition whose local log is not open yet is looked at again after this. */
    private static final long LOCAL_WAIT_MS = 200;

    private record Key(int node, int index) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SourceFetcher.Listener listener;
    private final ByteRate rate;
    private final Map<Key, SourceFetcher> fetchers = new HashMap<>();
    /** Want data, but nobody is known to lead them. */
    private final Set<MirrorPart> homeless = new LinkedHashSet<>();

    /** Who has to wait for others. */
    private Predicate<MirrorPart> held = part -> false;

    private boolean refreshing;
    private int refreshFailures;
    private boolean closed;

    Fetchers(MirrorContext mirror, SourceCluster source, SourceFetcher.Listener listener) {
        this.mirror = mirror;
        this.source = source;
        this.listener = listener;
        this.rate = new ByteRate(mirror.config().bytesPerSecond());
    }

    /** Partitions that are held are not attached; who holds them attaches them later. */
    void holdBack(Predicate<MirrorPart> which) {
        held = which;
    }

    /** Starts to fetch from the local log end, if the partition wants that and nothing of it is in flight. */
    void attach(MirrorPart part) {
        if (closed
                || !part.wantFetch
                || part.fetcher != null
                || part.appendsInFlight > 0
                || part.puttingAside
                || held.test(part)
                || source.isForeign()) {
            return;
        }
        Optional<Position> local = mirror.local().position(part.id);
        if (local.isEmpty()) {
            mirror.turns().after(LOCAL_WAIT_MS, () -> attach(part));
            return;
        }
        Leader leader = source.leader(part.id.topic(), part.id.partition());
        if (leader.node() < 0) {
            if (part.leaderErrors == 0 && !source.knows(part.id.topic())) {
                lookForLeader(part);
            } else {
                waitForLeader(part);
            }
            return;
        }
        homeless.remove(part);
        part.fetcher = fetchers.computeIfAbsent(
                home(part, leader), k -> new SourceFetcher(mirror, source, k.node(), rate, listener));
        part.fetcher.add(part, slot(part, local.get(), leader.epoch()));
    }

    private Key home(MirrorPart part, Leader leader) {
        int connections = mirror.options().fetchersPerBroker();
        return new Key(leader.node(), FetchPlan.connection(part.id.topic(), part.id.partition(), connections));
    }

    private Slot slot(MirrorPart part, Position local, int leaderEpoch) {
        boolean empty = local.startOffset() == local.endOffset();
        long from = part.next(local.endOffset(), leaderEpoch);
        // what was put aside may have had a later epoch than the last batch that is here
        int lastEpoch = empty || from != local.endOffset() ? -1 : local.lastBatchEpoch();
        return new Slot(from, lastEpoch, leaderEpoch, mirror.config().fetch().partitionBytes());
    }

    /** The state does not want data any more. */
    void stop(MirrorPart part) {
        part.wantFetch = false;
        detach(part);
    }

    /** Takes the partition off its connection; an answer on the way is dropped. */
    void detach(MirrorPart part) {
        part.generation++;
        homeless.remove(part);
        note(part);
        part.answered = false;
        part.gapChecked = false;
        TailProof.drop(part);
        SourceFetcher from = part.fetcher;
        part.fetcher = null;
        if (from != null) {
            from.remove(part);
            if (from.isEmpty()) {
                from.close();
                fetchers.values().remove(from);
            }
        }
    }

    /** Keeps how the partition stood at the last answer: an idle one is left out of the answers, which says that nothing is new. */
    void note(MirrorPart part) {
        if (part.fetcher == null || !part.answered) {
            return;
        }
        long answeredMs = Descriptions.measuredAtMs(part);
        boolean hasAll = part.sourceEnd >= 0
                && mirror.local()
                        .position(part.id)
                        .filter(at -> part.reached(at.endOffset()) >= part.sourceEnd)
                        .isPresent();
        if (hasAll) {
            part.hadAllAtMs = Math.max(part.hadAllAtMs, answeredMs);
            part.firstCopy = false;
        } else if (part.firstCopy) {
            // it may take as long as it wants: only time in which it is not fetched counts
            part.complete = part.complete.at(answeredMs);
        }
    }

    /** The broker we asked does not lead it (any more), or knows another epoch. {@code hinted}: the new leader is known already. */
    void leaderError(MirrorPart part, boolean hinted) {
        detach(part);
        if (hinted) {
            attach(part);
        } else {
            waitForLeader(part);
        }
    }

    /** Takes the partitions off their connection and asks whether the source still has the same topics by their names. */
    void identify(List<MirrorPart> some, Consumer<MirrorPart> same) {
        some.forEach(this::detach);
        Map<MirrorPart, Long> asked = new LinkedHashMap<>();
        some.forEach(part -> asked.put(part, part.generation));
        Set<String> names = some.stream().map(part -> part.id.topic()).collect(Collectors.toSet());
        BiConsumer<MirrorPart, Consumer<MirrorPart>> current = (part, then) -> {
            if (part.wantFetch && part.generation == asked.get(part) && !closed) {
                then.accept(part);
            }
        };
        source.metadata(
                names,
                answer -> some.forEach(part ->
                        current.accept(part, source.same(part.source) ? same : other -> leaderError(other, false))),
                failure -> some.forEach(part -> current.accept(part, gone -> leaderError(gone, false))));
    }

    /** Nobody was asked yet, as at a start: there is nothing to wait for, and all that are in this case are asked for together. */
    private void lookForLeader(MirrorPart part) {
        part.leaderErrors++;
        homeless.add(part);
        mirror.turns().post(this::refreshSoon);
    }

    private void waitForLeader(MirrorPart part) {
        part.leaderErrors++;
        mirror.turns().after(backoffMs(part.leaderErrors), () -> {
            if (part.wantFetch && part.fetcher == null && !closed) {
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
                mirror.turns().jitter());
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
            mirror.turns().after(backoffMs(refreshFailures), this::refresh);
        }
    }

    private void refresh() {
        Set<String> topics = new TreeSet<>();
        homeless.forEach(p -> topics.add(p.id.topic()));
        for (SourceFetcher fetcher : fetchers.values()) {
            if (!fetcher.connected()) {
                fetcher.parts().forEach(p -> topics.add(p.id.topic()));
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
        rate.change(mirror.config().bytesPerSecond());
        List.copyOf(fetchers.values()).forEach(SourceFetcher::rateChanged);
        rehome();
    }

    /** The leaders may have changed. */
    void rehome() {
        List<MirrorPart> moved = new ArrayList<>(homeless);
        homeless.clear();
        fetchers.forEach((key, fetcher) -> {
            for (MirrorPart part : fetcher.parts()) {
                Leader leader = source.leader(part.id.topic(), part.id.partition());
                if (leader.node() >= 0
                        && (!key.equals(home(part, leader)) || fetcher.epochOf(part) != leader.epoch())) {
                    moved.add(part);
                }
            }
        });
        for (MirrorPart part : moved) {
            detach(part);
            attach(part);
        }
    }

    void close() {
        closed = true;
        fetchers.values().forEach(fetcher -> fetcher.parts().forEach(TailProof::drop));
        List.copyOf(fetchers.values()).forEach(SourceFetcher::close);
        fetchers.clear();
        homeless.clear();
    }
}
