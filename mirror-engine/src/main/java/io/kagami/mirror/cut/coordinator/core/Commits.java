package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.CutEntries;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
    /** Until {@link #onEarlierCommitsKept}, the epochs that began in the tail. */
    private final Set<Producer> fresh = new HashSet<>();
    /** By transactional ID, where a commit has ended that was under way when the tail began. */
    private final Map<String, Long> quietOffsets = new HashMap<>();
    /** The expected partitions that transactions have used, with the commits that list them. */
    private final Map<PartitionName, List<Commit>> absent = new LinkedHashMap<>();

    private final OffsetProducers producers = new OffsetProducers();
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
            } else {
                quietSize += quietOffsets.put(id, offset + 1) == null ? CutEntries.of(id) : 0;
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

    private static Key key(Commit commit, TrackedLog log) {
        return new Key(
                new Producer(commit.prepare().producerId(), commit.prepare().epoch()), log);
    }

    private void add(Commit commit) {
        waiting.computeIfAbsent(commit.prepare().transactionalId(), id -> new ArrayDeque<>(1))
                .add(commit);
        waitingSize += commit.size();
        boolean hasOffsets = false;
        for (PartitionName at : commit.prepare().partitions()) {
            TrackedLog log = logs.get(at);
            if (log != null) {
                hasOffsets |= log.isOffsetsLog();
                log.topic().onTransaction();
                if (log.expectsMarkers()) {
                    commit.expectMarker();
                    chain(commit, log);
                }
            } else if (isAbsent(at)) {
                commit.expectMarker();
                absent.get(at).add(commit);
            }
        }
        if (!commit.prepare().partitions().isEmpty()) {
            producers.onCommit(commit.prepare().producerId(), hasOffsets);
        }
    }

    private void chain(Commit commit, TrackedLog log) {
        counted |= !commit.prepare().bumped();
        chains.computeIfAbsent(key(commit, log), key -> new MarkerChain(log)).add(commit);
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
            Key key = key(commit, logs.get(at));
            if (chains.containsKey(key)) {
                chains.get(key).remove(commit);
                unresolved.put(key, chains.get(key));
            } else if (absent.containsKey(at)) {
                absent.get(at).remove(commit);
            }
        }
        return true;
    }

    /** Whether a partition that is not among the logs is going to be mirrored. */
    boolean isAbsent(PartitionName at) {
        return absent.computeIfAbsent(at, any -> expected.test(at) ? new ArrayList<>() : null) != null;
    }

    /** The partitions for which {@link #isAbsent} was true, until they join or are waived. */
    Set<PartitionName> absent() {
        return absent.keySet();
    }

    /** The commits that have waited for the log now wait for its markers. */
    void onNewLog(TrackedLog log) {
        List<Commit> listing = absent.remove(log.at());
        if (listing != null) {
            log.topic().onTransaction();
            listing.forEach(commit -> chain(commit, log));
        }
    }

    /** No commit waits for the topic's absent partitions any more. Returns whether it had any. */
    boolean waiveAbsent(String topic) {
        List<PartitionName> partitions =
                absent.keySet().stream().filter(at -> at.topic().equals(topic)).toList();
        partitions.forEach(at -> absent.remove(at).forEach(Commit::waiveMarker));
        return !partitions.isEmpty();
    }

    /** No known commit waits for a marker in these logs any more. Their pieces without a commit count as kept. */
    void waive(Predicate<TrackedLog> which) {
        for (Key key :
                chains.keySet().stream().filter(each -> which.test(each.log())).toList()) {
            chains.remove(key).waive(key.log()::keep);
            unresolved.remove(key);
        }
    }

    /** No commit waits for the topic any more. */
    void onLeft(TrackedTopic topic) {
        if (waiveAbsent(topic.name)) {
            topic.onTransaction();
        }
        waive(log -> log.topic() == topic);
        all().forEach(commit -> commit.removePieces(topic));
    }

    /** Reports each marker for which a commit waits. */
    void forEachMissing(BiConsumer<Commit, PartitionName> receiver) {
        chains.forEach((key, chain) -> chain.commits()
                .forEach(commit -> receiver.accept(commit, key.log().at())));
        absent.forEach((at, listing) -> listing.forEach(commit -> receiver.accept(commit, at)));
    }

    /** The logs that are scanned up to the barrier, and lack the marker of a commit that was complete before it. */
    List<TrackedLog> lackingMarkers(Barrier barrier) {
        List<TrackedLog> lacking = new ArrayList<>();
        chains.forEach((key, chain) -> {
            long end = barrier.end(key.log());
            if (chain.unresolvedMarkers() == 0
                    && end >= 0
                    && key.log().scannedOffset() >= end
                    && chain.commits().stream().anyMatch(commit -> commit.number() < barrier.completeCommits())) {
                lacking.add(key.log());
            }
        });
        return lacking;
    }

    /** @param piece null if the COMMIT marker ends no records */
    void onMarker(TrackedLog log, Piece marker, TrackedPiece piece) {
        Key key = new Key(new Producer(marker.producerId(), marker.epoch()), log);
        MarkerChain chain = chains.computeIfAbsent(key, any -> new MarkerChain(log));
        chain.add(marker.markerOffset(), piece);
        unresolved.put(key, chain);
    }

    /** Returns the contradictions. See {@link MarkerChain#resolve}. */
    Map<TrackedLog, Notice> resolve(List<Barrier> anchors, boolean commitsKnown, Consumer<TrackedPiece> unmatched) {
        Map<TrackedLog, Notice> mismatches = new LinkedHashMap<>();
        for (Iterator<Map.Entry<Key, MarkerChain>> all = unresolved.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<Key, MarkerChain> each = all.next();
            Key key = each.getKey();
            MarkerChain chain = each.getValue();
            boolean bumped = !chain.commits().isEmpty()
                    && chain.commits().get(0).prepare().bumped();
            boolean fromStart = isCountedFromStart(key);
            if (!chain.resolve(anchors, commitsKnown, fromStart, unmatched)) {
                mismatches.put(
                        key.log(),
                        StatusCode.CUT_MISMATCH.of(
                                "producer", "producer " + key.producer().id() + " in " + key.log()));
            } else if (chain.unresolvedMarkers() == 0) {
                all.remove();
                if (chain.commits().isEmpty() && (fromStart || bumped || !chain.hasStart())) {
                    chains.remove(key);
                }
            }
        }
        return mismatches;
    }

    private boolean isCountedFromStart(Key key) {
        return !key.log().hasWaivedMarkers()
                && (earlierCommitsKept
                        || key.log().origin() != TrackedLog.Origin.FOUNDING
                        || fresh.contains(key.producer()));
    }

    /** Every commit that was prepared before the tail began is kept, so each later marker with records has its commit in the tail. */
    void onEarlierCommitsKept() {
        earlierCommitsKept = true;
        fresh.clear();
        removeIdleChains();
    }

    /** Removes those that were needed only for the start of their count. */
    void removeIdleChains() {
        chains.entrySet()
                .removeIf(each -> each.getValue().commits().isEmpty()
                        && !unresolved.containsKey(each.getKey())
                        && isCountedFromStart(each.getKey()));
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

    /** Each transactional ID's waiting commits, in order. */
    Collection<Deque<Commit>> queues() {
        return waiting.values();
    }

    private Stream<Commit> all() {
        return waiting.values().stream().flatMap(Deque::stream);
    }

    /** The number of the first waiting commit that matches, or else that of the next commit. */
    long first(Predicate<Commit> test) {
        long first = count;
        for (Deque<Commit> queue : waiting.values()) {
            for (Commit commit : queue) {
                if (test.test(commit)) {
                    first = Math.min(first, commit.number());
                    break;
                }
            }
        }
        return first;
    }

    Set<Long> producersWithOffsets() {
        return producers.ids();
    }

    /** The first waiting commit of each transactional ID, oldest first. */
    List<Commit> next() {
        return waiting.values().stream()
                .map(Deque::getFirst)
                .sorted(Comparator.comparingLong(Commit::number))
                .toList();
    }

    /** Below this offset, the log is scanned and its markers are resolved. */
    long resolvedOffset(TrackedLog log) {
        return unresolved.entrySet().stream()
                .filter(each -> each.getKey().log() == log)
                .mapToLong(each -> each.getValue().firstUnresolvedOffset())
                .reduce(log.scannedOffset(), Math::min);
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
