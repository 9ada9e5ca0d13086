package io.kagami.mirror.coordinator.cut.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.group.GroupPosition;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides which of the source's commits a failover keeps. Its state is never stored: after any doubt, another tracker begins in mid-stream.
 *
 * <p>The caller reads the last stable offsets of all logs, then the ends of the transaction log, and then the groups' offsets. It follows each from
 * there, in rounds of {@link #onEnds}, the logs, the transaction log and {@link #advance}.
 *
 * <p>A piece whose commit is unknown counts as kept, and records that compaction has removed count as replaced. No cut is proven until every log is
 * stable up to a <em>floor</em>: a barrier that was read after the last such assumption. All that was assumed, and all that it depends on, then lies
 * below the cut.
 */
public final class CutTracker {
    private static final int BARRIERS_MAX = 64;
    /** Above this, barriers are merged, which leaves one commit for each offset. */
    private static final int PLAIN_COMMITS_MAX = 20_000;

    private final Map<PartitionName, TrackedLog> logs = new LinkedHashMap<>();
    /** By topic and partition. */
    private final Map<String, List<TrackedLog>> mirrored = new HashMap<>();

    private final Commits commits;
    private final CutOffsets offsets;
    /** Oldest first. The first may be {@link #admitted}, which stays as an anchor. */
    private final List<Barrier> barriers = new ArrayList<>();

    private long lastBarrier;
    /** The last barrier after which the transaction log has been read to its end. */
    private long knownBarrier;
    /** Whether the last round has read the transaction log to its end. */
    private boolean caughtUp;

    private Barrier admitted;
    /** Null while the next barrier is to become the floor. */
    private Barrier floor;
    /** The barrier before the floor, or null. A commit with a marker below it was decided before the floor was read. */
    private Barrier witness;

    /**
     * @param partitions the mirror's, each topic's in order, and those of {@code __consumer_offsets}
     * @param expected whether another partition is going to be mirrored
     * @param selected whether a group's offsets are synced
     */
    public CutTracker(List<PartitionName> partitions, Predicate<PartitionName> expected, Predicate<String> selected) {
        partitions.forEach(at -> logs.put(at, new TrackedLog(at, logs.size())));
        logs.values().stream().filter(log -> !log.isOffsetsLog()).forEach(log -> mirrored.computeIfAbsent(
                        log.at().topic(), topic -> new ArrayList<>())
                .add(log));
        this.commits = new Commits(logs, expected);
        this.offsets = new CutOffsets(
                key -> logs.containsKey(key.at()) && !logs.get(key.at()).isOffsetsLog() && selected.test(key.group()));
    }

    /**
     * The group's offsets from before the first round.
     *
     * @param pending the partitions for which the source has returned UNSTABLE_OFFSET_COMMIT
     */
    public void onFetched(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending) {
        offsets.onFetched(group, committed, pending);
    }

    /** They count as plain commits. */
    public void onShareOffsets(String group, Map<PartitionName, GroupPosition> read) {
        read.forEach((at, value) -> offsets.onPlain(new CutOffsets.Write(new CutOffsets.Key(group, at), value, -1)));
    }

    /** The groups for {@link #onRefetched}: those with pending offsets, and transactional ones that may have been hidden from {@link #onFetched}. */
    public Set<String> unfetchedGroups() {
        return offsets.unfetched();
    }

    public void onRefetched(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending) {
        if (offsets.onRefetched(group, committed, pending)) {
            floor = null;
        }
    }

    /** The ends must have been requested after all earlier input. Returns why this tracker cannot continue, if it cannot. */
    public Optional<Notice> onEnds(SourceEnds ends) {
        for (TrackedLog log : logs.values()) {
            // After an unclean election or a re-creation, the source's offsets denote other records than the copied
            // ones.
            if (ends.logs().get(log.at()).offset() < log.scannedOffset()) {
                return Optional.of(StatusCode.CUT_LOG_TRUNCATED.of(log + " on the source"));
            }
        }
        // A plain commit waits for the transactions before it, so they must be known.
        Barrier barrier = new Barrier(
                ++lastBarrier, commits.count(), ends, logs.values(), caughtUp ? offsets.takePlain() : new HashMap<>());
        if (floor == null) {
            floor = barrier;
            witness = barriers.isEmpty() ? null : barriers.get(barriers.size() - 1);
        }
        barriers.add(barrier);
        while (barriers.size() > BARRIERS_MAX || (barriers.size() > 3 && plainCommits() > PLAIN_COMMITS_MAX)) {
            int densest = IntStream.range(1, barriers.size() - 1)
                    .boxed()
                    .min(Comparator.comparingLong(i ->
                            barriers.get(i + 1).number() - barriers.get(i - 1).number()))
                    .orElseThrow();
            barriers.get(densest + 1).replace(barriers.get(densest));
            barriers.remove(densest);
        }
        return Optional.empty();
    }

    /** -1 before the log's first scan. */
    public long scannedOffset(PartitionName log) {
        return logs.get(log).scannedOffset();
    }

    /** Returns why this tracker cannot continue, if it cannot. */
    public Optional<Notice> onScan(PartitionName at, LogScan scan) {
        TrackedLog log = logs.get(at);

        if (!log.onTruncations(scan.truncations())) {
            return Optional.of(StatusCode.CUT_LOG_TRUNCATED.of(log));
        }
        if (scan.skipped()) {
            return Optional.of(StatusCode.CUT_RECORDS_MISSED.of(log));
        }
        if (scan.endOffset() >= 0) {
            // What was copied before the first scan may have been compacted, by records that are not copied yet.
            if (scan.sparse() || log.scannedOffset() < 0) {
                floor = null;
            }
            scan.pieces().forEach(piece -> onPiece(log, piece, List.of()));
            log.onScanned(scan.endOffset());
            log.onStart(scan.startOffset());
            log.onSourceStart(scan.sourceStartOffset());
        }
        return Optional.empty();
    }

    /**
     * One batch of {@code __consumer_offsets}, or none at the start.
     *
     * @param piece null unless the batch is transactional
     * @param records by their offset in the log
     */
    public void onOffsets(PartitionName at, long endOffset, Piece piece, SortedMap<Long, OffsetRecord> records) {
        List<CutOffsets.Write> writes = new ArrayList<>(records.size());
        records.forEach((offset, record) -> writes.add(CutOffsets.Write.of(record, offset)));
        if (piece == null) {
            writes.forEach(offsets::onPlain);
        } else {
            onPiece(logs.get(at), piece, writes);
        }
        logs.get(at).onScanned(endOffset);
    }

    private void onPiece(TrackedLog log, Piece piece, List<CutOffsets.Write> writes) {
        if (piece.hasRecords()) {
            offsets.onRecords(log.onRecords(piece), writes);
        }
        TrackedPiece ended = piece.hasMarker() ? log.onMarker(piece) : null;
        if (piece.committed()) {
            commits.onMarker(log, piece, ended);
            if (ended != null) {
                offsets.onCommitted(ended);
            }
        } else if (ended != null) {
            offsets.onAborted(ended);
        }
    }

    /** One record of the transaction log. Returns why this tracker cannot continue, if it cannot. */
    public Optional<Notice> onState(int partition, long offset, StateRecord state, long nowMs) {
        return commits.onState(partition, offset, state, nowMs)
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_MISMATCH.of("transactional ID " + Printable.of(state.transactionalId())));
    }

    /**
     * Keeps all commits that the rules allow. Returns why this tracker cannot continue, if it cannot.
     *
     * @param commitsKnown whether the transaction log was read to its end after all other input
     */
    public Optional<Notice> advance(boolean commitsKnown) {
        caughtUp = commitsKnown;
        if (commitsKnown) {
            knownBarrier = lastBarrier;
            logs.values().forEach(log -> log.onCommitsKnown(lastBarrier));
        }
        List<Barrier> known = barriers.stream()
                .filter(barrier -> barrier.number() <= knownBarrier)
                .toList();
        Optional<Notice> mismatch = commits.resolve(known, commitsKnown, this::assume);
        if (mismatch.isEmpty()) {
            commits.keep(this::tryToKeep);
            admit(known);
            if (isAboveFloor()) {
                commits.onEarlierCommitsKept();
            }
        }
        return mismatch;
    }

    private void assume(TrackedPiece piece) {
        if (witness == null || piece.markerOffset() >= witness.end(piece.log())) {
            floor = null;
        }
        keep(piece);
    }

    private void keep(TrackedPiece piece) {
        piece.log().keep(piece);
        offsets.keep(piece);
    }

    private boolean tryToKeep(Commit commit) {
        boolean keeps = commit.isComplete() && isWhole(commit) && isInOrder(commit) && hasInput(commit);
        if (keeps) {
            commit.pieces().forEach(this::keep);
        }
        return keeps;
    }

    /** Rule 1: every mirrored partition that the commit lists has its marker, and so all its records. */
    private static boolean isWhole(Commit commit) {
        return commit.hasAllMarkers();
    }

    /** Rule 2: a failover truncates none of its records. This also keeps the earlier commits of a changelog or a group, whoever made them. */
    private boolean isInOrder(Commit commit) {
        return commit.isInOrder(this::isInOrder);
    }

    private boolean isInOrder(TrackedPiece piece) {
        if (!piece.log().isOffsetsLog()) {
            return piece.endOffset() <= piece.log().end();
        }
        for (CutOffsets.Write write : piece.offsets()) {
            if (piece.endOffset() > offsets.end(write.key().group())) {
                return false;
            }
        }
        return true;
    }

    /** Rule 3: a failover changes nothing that it has consumed. */
    private boolean hasInput(Commit commit) {
        for (TrackedPiece piece : commit.pieces()) {
            for (CutOffsets.Write input : piece.offsets()) {
                if (!isStable(input)) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean isStable(CutOffsets.Write input) {
        TrackedLog log = logs.get(input.key().at());
        return input.value() == null
                || (log == null
                        ? !commits.isAbsent(input.key().at())
                        : input.value().offset() <= log.stable());
    }

    private void admit(List<Barrier> known) {
        long firstWaiting =
                commits.next().stream().findFirst().map(Commit::number).orElse(Long.MAX_VALUE);
        for (Barrier barrier : known) {
            if (barrier.commits() > firstWaiting
                    || !logs.values().stream().allMatch(log -> log.end() >= barrier.end(log))) {
                break;
            }
            barrier.admit(offsets::apply);
            admitted = barrier;
        }
        barriers.removeIf(barrier -> admitted != null && barrier.number() < admitted.number());
    }

    /** Whether the cut includes the last barrier. */
    public boolean isCurrent() {
        return isAboveFloor() && admitted.number() == lastBarrier;
    }

    private boolean isAboveFloor() {
        return floor != null
                && admitted != null
                && admitted.number() >= floor.number()
                && logs.values().stream().allMatch(log -> log.stable() >= floor.end(log));
    }

    /** Whether the log start offset has passed a group's input, which the group may have consumed in a commit that is not kept yet. */
    private boolean mayLackInput() {
        return logs.values().stream().anyMatch(log -> log.startBarrier() >= admitted.number())
                && offsets.anyTransactional(input -> {
                    TrackedLog log = logs.get(input.key().at());
                    return input.value().offset() < log.startOffset() && log.startBarrier() >= admitted.number();
                });
    }

    /**
     * Empty while none is proven.
     *
     * @param whole whether it must have all offsets, because the previous one was not stored
     */
    public Optional<ProvenCut> takeCut(boolean whole) {
        if (!isAboveFloor() || !offsets.unfetched().isEmpty() || mayLackInput()) {
            return Optional.empty();
        }
        return Optional.of(
                new ProvenCut(admitted.readAtMs(), commits.isCounted(), byTopic(TrackedLog::cut), offsets.take(whole)));
    }

    /** By topic and partition, the source's log start offsets at the time of the cut. */
    public Map<String, List<Long>> sourceStarts() {
        return byTopic(log -> admitted == null ? 0 : admitted.sourceStart(log));
    }

    private <T> Map<String, List<T>> byTopic(Function<TrackedLog, T> value) {
        Map<String, List<T>> topics = new TreeMap<>();
        mirrored.forEach((topic, partitions) ->
                topics.put(topic, partitions.stream().map(value).toList()));
        return topics;
    }

    /** Whether it has seen transaction version 1, and so needs {@link SourceEnds#states}. */
    public boolean counts() {
        return commits.isCounted();
    }

    /** The partitions that transactions have used, and that are going to be mirrored. */
    public Set<PartitionName> absentPartitions() {
        return Collections.unmodifiableSet(commits.absent());
    }

    /** Whether a commit is still not kept although the logs have all that the source had this long after it. Only another tracker gets past it. */
    public boolean isStuck(long forMs) {
        return commits.next().stream().limit(1).anyMatch(first -> barriers.stream()
                .anyMatch(barrier -> barrier.readAtMs() >= first.seenAtMs() + forMs
                        && lagging(barrier).isEmpty()));
    }

    private List<TrackedLog> lagging(Barrier barrier) {
        return logs.values().stream()
                .filter(log -> log.scannedOffset() < barrier.end(log))
                .toList();
    }

    /** The first cause that holds the cut back, or none. */
    public Optional<CutObstacle> obstacle() {
        Barrier next = floor != null && !isAboveFloor()
                ? floor
                : barriers.stream()
                        .filter(barrier -> barrier != admitted)
                        .findFirst()
                        .orElse(admitted);
        if (next == null) {
            return Optional.empty();
        }
        return Stream.of(
                        CutObstacle.of(
                                StatusCode.CUT_WAITS_FOR_TOPICS,
                                commits.absent().stream().map(at -> at.topic() + "-" + at.partition())),
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_RECORDS, lagging(next).stream()),
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_PAUSE, commits.uncounted().stream()),
                        CutObstacle.of(
                                StatusCode.CUT_WAITS_FOR_TRANSACTIONS,
                                logs.values().stream().filter(log -> next == floor && log.isOpenBelow(next.end(log)))),
                        CutObstacle.of(
                                StatusCode.CUT_WAITS_FOR_COMMITS,
                                commits.next().stream()
                                        .map(commit -> commit.prepare().transactionalId())))
                .filter(obstacle -> !obstacle.names().isEmpty())
                .findFirst();
    }

    /** The entries that grow with the lag or with the groups; see {@link Entries}. Cheap, but without the markers that {@link #size} adds. */
    public long sizeWithoutMarkers() {
        return commits.size() + offsets.size();
    }

    public long size() {
        return sizeWithoutMarkers() + commits.unresolvedMarkers() + plainCommits();
    }

    private long plainCommits() {
        return barriers.stream().mapToLong(Barrier::size).sum();
    }
}
