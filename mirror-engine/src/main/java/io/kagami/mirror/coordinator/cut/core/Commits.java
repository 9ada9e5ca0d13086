package io.kagami.mirror.coordinator.cut.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The commits of the source's transaction log that the cut has yet to keep, and their {@link MarkerChain}s. */
final class Commits {
    private record Producer(long id, short epoch) {}

    private record Key(Producer producer, TrackedLog log) {}

    private final Map<PartitionName, TrackedLog> logs;
    private final Predicate<PartitionName> expected;
    /** By transactional ID. */
    private final Map<String, Deque<Commit>> waiting = new LinkedHashMap<>();

    private final Map<Key, MarkerChain> chains = new HashMap<>();
    private final Map<Key, MarkerChain> unresolved = new LinkedHashMap<>();
    /** Until {@link #onEarlierCommitsKept}: the epochs that began in the tail, and where an earlier commit of each transactional ID has ended. */
    private final Set<Producer> fresh = new HashSet<>();

    private final Map<String, Long> quietOffsets = new HashMap<>();
    private final Set<PartitionName> absent = new LinkedHashSet<>();
    private long count;
    private long waitingSize;
    private long quietSize;
    private boolean earlierCommitsKept;
    private boolean counted;

    /** @param expected whether a partition that is not among the logs is going to be mirrored */
    Commits(Map<PartitionName, TrackedLog> logs, Predicate<PartitionName> expected) {
        this.logs = logs;
        this.expected = expected;
    }

    /** Returns false if the record withdraws a commit that already has a marker. */
    boolean onState(int partition, long offset, StateRecord state, long nowMs) {
        String id = state.transactionalId();
        Commit last = waiting.containsKey(id) ? waiting.get(id).getLast() : null;
        Commit prepared = last == null || last.isComplete() ? null : last;
        if (state.step() == InternalRecords.Step.COMPLETE_COMMIT) {
            if (prepared != null) {
                prepared.onComplete(offset);
            } else if (!earlierCommitsKept) {
                quietSize += quietOffsets.put(id, offset + 1) == null ? Entries.of(id) : 0;
            }
            return true;
        }
        if (prepared != null && prepared.prepare().equals(state)) {
            return true;
        }
        // A coordinator whose write of a PrepareCommit has timed out goes on as if it had not happened.
        if (prepared != null && !withdraw(prepared)) {
            return false;
        }
        if (state.step() == InternalRecords.Step.PREPARE_COMMIT) {
            add(new Commit(count++, state, partition, offset, quietOffsets.getOrDefault(id, 0L), nowMs));
        } else if (state.step() == InternalRecords.Step.INITIALIZED && !earlierCommitsKept) {
            fresh.add(new Producer(state.producerId(), state.epoch()));
        }
        return true;
    }

    private Key key(Commit commit, PartitionName at) {
        return new Key(
                new Producer(commit.prepare().producerId(), commit.prepare().epoch()), logs.get(at));
    }

    private void add(Commit commit) {
        waiting.computeIfAbsent(commit.prepare().transactionalId(), id -> new ArrayDeque<>(1))
                .add(commit);
        waitingSize += commit.size();
        for (PartitionName at : commit.prepare().partitions()) {
            if (logs.containsKey(at)) {
                commit.expectMarker();
                counted |= !commit.prepare().bumped();
                chains.computeIfAbsent(key(commit, at), key -> new MarkerChain(key.log()))
                        .add(commit);
            } else if (isAbsent(at)) {
                commit.expectMarker();
            }
        }
    }

    private boolean withdraw(Commit commit) {
        if (commit.hasAnyMarker()) {
            return false;
        }
        Deque<Commit> queue = waiting.get(commit.prepare().transactionalId());
        queue.removeLast();
        if (queue.isEmpty()) {
            waiting.remove(commit.prepare().transactionalId());
        }
        waitingSize -= commit.size();
        for (PartitionName at : commit.prepare().partitions()) {
            if (logs.containsKey(at)) {
                Key key = key(commit, at);
                chains.get(key).remove(commit);
                unresolved.put(key, chains.get(key));
            }
        }
        return true;
    }

    /** Whether the partition is going to be mirrored, and is not among the logs. */
    boolean isAbsent(PartitionName at) {
        if (!logs.containsKey(at) && expected.test(at)) {
            absent.add(at);
        }
        return absent.contains(at);
    }

    /** The partitions for which {@link #isAbsent} was true. */
    Set<PartitionName> absent() {
        return absent;
    }

    /** @param piece null if the COMMIT marker ends no records */
    void onMarker(TrackedLog log, Piece marker, TrackedPiece piece) {
        Key key = new Key(new Producer(marker.producerId(), marker.epoch()), log);
        MarkerChain chain = chains.computeIfAbsent(key, any -> new MarkerChain(log));
        chain.add(marker.markerOffset(), piece);
        unresolved.put(key, chain);
    }

    /** Returns a contradiction, if there is one. See {@link MarkerChain#resolve}. */
    Optional<Notice> resolve(List<Barrier> anchors, boolean commitsKnown, Consumer<TrackedPiece> unmatched) {
        for (Iterator<Map.Entry<Key, MarkerChain>> all = unresolved.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Key, MarkerChain> each = all.next();
            Key key = each.getKey();
            MarkerChain chain = each.getValue();
            boolean bumped = !chain.commits().isEmpty()
                    && chain.commits().get(0).prepare().bumped();
            boolean fromStart = earlierCommitsKept || fresh.contains(key.producer());
            if (!chain.resolve(anchors, commitsKnown, fromStart, unmatched)) {
                return Optional.of(
                        StatusCode.CUT_MISMATCH.of("producer " + key.producer().id() + " in " + key.log()));
            }
            if (chain.unresolvedMarkers() == 0) {
                all.remove();
                if (chain.commits().isEmpty() && (fromStart || bumped || !chain.hasStart())) {
                    chains.remove(key);
                }
            }
        }
        return Optional.empty();
    }

    /** Every commit that was prepared before the tail began is kept, so each later marker with records has its commit in the tail. */
    void onEarlierCommitsKept() {
        if (!earlierCommitsKept) {
            earlierCommitsKept = true;
            fresh.clear();
            quietOffsets.clear();
            quietSize = 0;
            chains.values().removeIf(chain -> chain.commits().isEmpty() && chain.unresolvedMarkers() == 0);
        }
    }

    /** Offers each transactional ID's commits in order, until none is taken any more. */
    void keep(Predicate<Commit> take) {
        for (boolean progress = true; progress; ) {
            progress = false;
            for (Deque<Commit> queue : waiting.values()) {
                while (!queue.isEmpty() && take.test(queue.getFirst())) {
                    waitingSize -= queue.removeFirst().size();
                    progress = true;
                }
            }
        }
        waiting.values().removeIf(Deque::isEmpty);
    }

    /** The first waiting commit of each transactional ID, oldest first. */
    List<Commit> next() {
        return waiting.values().stream()
                .map(Deque::getFirst)
                .sorted(Comparator.comparingLong(Commit::number))
                .toList();
    }

    /** The transactional IDs whose markers cannot be counted yet. */
    Set<String> uncounted() {
        return unresolved.values().stream()
                .flatMap(chain -> chain.commits().stream().limit(1))
                .filter(commit -> !commit.prepare().bumped())
                .map(commit -> commit.prepare().transactionalId())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The number of commits so far, including kept ones. */
    long count() {
        return count;
    }

    /** Whether a commit of transaction version 1 has listed one of the logs. */
    boolean isCounted() {
        return counted;
    }

    /** The entries in memory, without the markers. */
    long size() {
        return Math.max(waitingSize, chains.size()) + fresh.size() + quietSize;
    }

    long unresolvedMarkers() {
        return unresolved.values().stream()
                .mapToLong(MarkerChain::unresolvedMarkers)
                .sum();
    }
}
