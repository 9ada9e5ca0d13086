package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.packed.GroupPartition;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Decides which of the source's commits a failover keeps. Its state is never stored: after a failure, another tracker begins in mid-stream.
 *
 * <p>The caller reads the last stable offsets of all logs, then the ends of the transaction log, and then the groups' offsets. It follows each from
 * there, in rounds of {@link #onEnds}, the logs, the transaction log and {@link #advance}.
 *
 * <p>What precedes the start counts as kept. No cut is proven until the logs of the start are stable up to the <em>floor</em>, a barrier that was read
 * after their first scans. All that was assumed, and all that it depends on, then lies below the cut. A later {@link Assumption} concerns one
 * log, which waits for no open transaction elsewhere. With a {@link BookmarkReplay}, the start waits for none either.
 */
public final class CutTracker {
    private static final int BARRIERS_MAX = 64;
    /** Above this, barriers are merged, which leaves one commit for each offset. */
    private static final int PLAIN_COMMITS_MAX = 20_000;

    private final TrackedTopics topics;
    private final Map<PartitionName, TrackedLog> logs;
    private final Map<TrackedLog, Assumption> assumptions;
    private final Commits commits;
    private final CutOffsets offsets;
    /** Oldest first. The first may be {@link #admitted}, which stays as an anchor. */
    private final List<Barrier> barriers = new ArrayList<>();

    private final PlainGate plain = new PlainGate();
    private final Bookmarks bookmarks = new Bookmarks();
    /** Null if nothing is known about the commits before the tail. */
    private BookmarkReplay replay;

    private long lastBarrier;
    /** The last barrier after which the transaction log has been read to its end. */
    private long knownBarrier;
    /** Whether the last round has read the transaction log to its end. */
    private boolean caughtUp;

    private Barrier admitted;
    /** Null while the next barrier is to become the floor. */
    private Barrier floor;
    /** Null until a barrier follows both the end of the replay's commits and a complete read of the transaction log after the floor. */
    private Barrier upperFloor;

    private boolean aboveFloor;
    private DroppedCommits dropped;

    /**
     * @param partitions the mirror's, each topic's in order, and those of {@code __consumer_offsets}
     * @param expected whether another topic is going to be mirrored
     * @param selected whether a group's offsets are synced
     */
    public CutTracker(List<PartitionName> partitions, Predicate<String> expected, Predicate<String> selected) {
        this.topics = new TrackedTopics(partitions, expected, selected);
        this.logs = topics.logs();
        this.assumptions = topics.assumptions();
        this.commits = topics.commits();
        this.offsets = topics.offsets();
        this.dropped = new DroppedCommits(topics);
    }

    public TrackedTopics topics() {
        return topics;
    }

    /** Must precede the tail of the transaction log, and the groups' offsets. */
    public void onReplayed(BookmarkReplay replayed) {
        replay = replayed;
    }

    /**
     * Later cuts get the present positions as their {@link Bookmark}. The first call must precede all records.
     *
     * @param states how far the transaction log has been read
     */
    public void proposeBookmark(Uuid offsetsTopicId, Bookmark.Positions states) {
        List<Long> stable = logs.values().stream()
                .filter(TrackedLog::isOffsetsLog)
                .map(TrackedLog::stable)
                .toList();
        bookmarks.propose(new Bookmark(new Bookmark.Positions(offsetsTopicId, stable), states));
    }

    /**
     * The group's offsets from before the first round.
     *
     * @param pending the partitions for which the source has returned UNSTABLE_OFFSET_COMMIT
     */
    public void onFetched(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending) {
        offsets.onFetched(group, committed, pending);
        if (replay != null) {
            replay.supplement(offsets, group, committed, pending);
        }
    }

    /** They count as plain commits. */
    public void onShareOffsets(String group, Map<PartitionName, GroupPosition> read) {
        read.forEach((at, value) -> onPlain(new CutOffsets.Write(new GroupPartition(group, at), value, -1)));
    }

    /** The source deletes a topic's offsets with it, and later ones are those of another topic. */
    private void onPlain(CutOffsets.Write write) {
        if (!topics.isGone(write.key().at())) {
            offsets.onPlain(write);
        }
    }

    /** The groups that have committed without a transaction, and are left out until {@link #onVisible}. */
    public Set<String> uncheckedGroups() {
        return new TreeSet<>(offsets.access().unchecked());
    }

    public void onVisible(String group, Map<PartitionName, GroupPosition> committed) {
        offsets.access().onChecked(group, true);
        offsets.onFound(group, committed);
    }

    /** The principal may not describe these groups. Their commits are ignored until {@link #expireHiddenGroups}. */
    public void onHidden(Set<String> groups) {
        offsets.onHidden(groups);
    }

    public void expireHiddenGroups() {
        offsets.access().expire();
    }

    /** Whether the group is hidden or unchecked. */
    public boolean isWithheld(String group) {
        return offsets.access().isWithheld(group);
    }

    /** The groups for {@link #onRefetched}: those with pending offsets, and transactional ones that may have been hidden from {@link #onFetched}. */
    public Set<String> unfetchedGroups() {
        return offsets.unfetched();
    }

    public void onRefetched(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending) {
        for (PartitionName at : offsets.onRefetched(group, committed, pending)) {
            if (logs.get(at).topic().isInside()) {
                resetFloor();
            } else {
                topics.assumption(logs.get(at)).renew();
            }
        }
    }

    private void resetFloor() {
        floor = null;
        upperFloor = null;
        aboveFloor = false;
    }

    /** The logs whose offsets on the source denote other records than the copied ones, after an unclean election or a re-creation. */
    private List<TrackedLog> shortened(SourceEnds ends) {
        List<TrackedLog> found = new ArrayList<>();
        for (TrackedLog log : logs.values()) {
            SourceEnds.End end = ends.logs().get(log.at());
            if (end != null && end.offset() < log.scannedOffset()) {
                found.add(log);
            }
        }
        return found;
    }

    /**
     * The ends must have been requested after all earlier input, and must lack the topics that are gone. If a log has become shorter, they are not
     * taken, and the cause is returned. The tracker can then continue only if that topic turns out to be gone.
     */
    public Optional<Notice> onEnds(SourceEnds ends) {
        for (TrackedLog log : shortened(ends)) {
            if (log.isAwaited()) {
                return Optional.of(StatusCode.CUT_LOG_TRUNCATED.of("partition", log + " on the source"));
            }
            topics.leave(log.topic());
        }
        // A plain commit waits for the transactions before it, so they must be known.
        Barrier barrier = new Barrier(
                ++lastBarrier,
                commits.count(),
                commits.first(commit -> !commit.isComplete()),
                ends,
                logs.values(),
                caughtUp ? offsets.takePlain() : new Writes(),
                barriers.isEmpty() ? ends.readAtMs() : plainAtMs(barriers.get(barriers.size() - 1)));
        if (floor == null) {
            floor = barrier;
        }
        if (replay != null && upperFloor == null) {
            replay.forgetOffsets();
            upperFloor = replay.isComplete() && knownBarrier >= floor.number() ? barrier : null;
        }
        if (caughtUp) {
            bookmarks.onBarrier(barrier);
        }
        assumptions.forEach((log, assumption) -> {
            if (barrier.end(log) >= 0 && assumption.offer(barrier)) {
                log.onFloor(barrier);
            }
        });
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

    /** The next barrier takes the plain commits that were read in the round of the previous one. */
    private long plainAtMs(Barrier previous) {
        boolean complete = caughtUp
                && logs.values().stream()
                        .noneMatch(log -> log.isOffsetsLog() && log.scannedOffset() < previous.end(log));
        return complete ? previous.readAtMs() : previous.plainAtMs();
    }

    /** Whether plain commits wait for a comparison of the source's topics with the mirror's. */
    public boolean needsComparison() {
        return withPlainCommits().anyMatch(plain::needsComparison);
    }

    /** A comparison begins. The previous one has ended or failed. */
    public void onComparing() {
        plain.onComparing(lastBarrier);
    }

    /** The caller names the partitions that the comparison has found missing, with each later cut, until they have joined. */
    public void onCompared() {
        plain.onCompared();
    }

    /** -1 before the log's first scan. */
    public long scannedOffset(PartitionName log) {
        return logs.get(log).scannedOffset();
    }

    /** Returns why this tracker cannot continue, if it cannot. */
    public Optional<Notice> onScan(PartitionName at, LogScan scan) {
        TrackedLog log = logs.get(at);

        if (log.topic().isOutside()) {
            log.onScanned(scan.endOffset());
            return Optional.empty();
        }
        if (!log.onTruncations(scan.truncations())) {
            return giveUp(log, StatusCode.CUT_LOG_TRUNCATED.of("partition", log));
        }
        if (scan.endOffset() >= 0) {
            boolean empty = log.origin() == TrackedLog.Origin.NEW && log.scannedOffset() == 0;
            if (scan.skipped() && !empty && scan.startOffset() > log.end()) {
                return giveUp(log, StatusCode.CUT_RECORDS_MISSED.of("partition", log));
            }
            // What was copied before the first scan may have been compacted, by records that are not copied yet.
            if (log.scannedOffset() < 0 && log.topic().isInside()) {
                resetFloor();
            } else if (log.scannedOffset() < 0 || scan.sparse() || scan.skipped()) {
                onMissingRecords(log, scan, empty);
            }
            scan.pieces().forEach(piece -> onPiece(log, piece, List.of()));
            log.onScanned(scan.endOffset());
            log.onStart(scan.startOffset());
            log.onSourceStart(scan.sourceStartOffset());
        }
        return Optional.empty();
    }

    /** A topic for which the others do not wait must not end their tracker either. */
    private Optional<Notice> giveUp(TrackedLog log, Notice cause) {
        if (log.isAwaited()) {
            return Optional.of(cause);
        }
        topics.leave(log.topic());
        return Optional.empty();
    }

    private void onMissingRecords(TrackedLog log, LogScan scan, boolean empty) {
        if (log.topic().isInside() && !assumptions.containsKey(log)) {
            if (empty) {
                log.freezeEmpty(scan.startOffset());
            } else {
                log.freeze();
            }
        }
        topics.assumption(log).renew();
        if (scan.skipped()) {
            log.waive();
            commits.waive(log::equals);
        }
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
            writes.forEach(this::onPlain);
        } else {
            writes.forEach(this::onInput);
            onPiece(logs.get(at), piece, writes);
        }
        logs.get(at).onScanned(endOffset);
    }

    private void onInput(CutOffsets.Write input) {
        TrackedTopic topic = topics.get(input.key().at().topic());
        if (topic != null) {
            topic.onTransaction();
            // The offset may be one of another topic with the same name.
            if (topic.copying() == Copying.GONE && topic.isInside()) {
                topics.leave(topic);
            }
        }
    }

    private void onPiece(TrackedLog log, Piece piece, List<CutOffsets.Write> writes) {
        log.topic().onTransaction();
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
        if (replay != null) {
            replay.onState(state);
        }
        return commits.onState(partition, offset, state, nowMs)
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_MISMATCH.of(
                        "producer", "transactional ID " + Printable.of(state.transactionalId())));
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
        Map<TrackedLog, Notice> mismatches = commits.resolve(known, commitsKnown, this::assume);
        for (Map.Entry<TrackedLog, Notice> mismatch : mismatches.entrySet()) {
            if (mismatch.getKey().origin() == TrackedLog.Origin.FOUNDING) {
                return Optional.of(mismatch.getValue());
            }
        }
        leave(mismatches.keySet().stream());
        if (commitsKnown) {
            assumptions.values().forEach(assumption -> assumption.onCommitsKnown(commits.count()));
        }
        Barrier last = known.isEmpty() ? null : known.get(known.size() - 1);
        leave(unprovable(last));
        thaw();
        keepCommits(last);
        admit(known);
        if (!aboveFloor && isAdmitted(floor) && logs.values().stream().noneMatch(this::isBelowFloor)) {
            aboveFloor = true;
            commits.onEarlierCommitsKept();
        }
        settleAssumptions();
        topics.finishEntering();
        return Optional.empty();
    }

    private void leave(Stream<TrackedLog> some) {
        some.map(TrackedLog::topic).distinct().toList().forEach(topics::leave);
    }

    /** The logs for which the cut would wait in vain. */
    private Stream<TrackedLog> unprovable(Barrier last) {
        List<TrackedLog> found = new ArrayList<>();
        if (last != null) {
            // The commit has listed an earlier topic of the same name.
            commits.lackingMarkers(last).stream()
                    .filter(log -> !log.isOffsetsLog() && (log.origin() == TrackedLog.Origin.NEW || !aboveFloor))
                    .forEach(found::add);
        }
        assumptions.forEach((log, assumption) -> {
            if (log.topic().copying().hasEnded()) {
                found.add(log);
            }
            assumption.inputs().stream()
                    .filter(dropped::isLost)
                    .forEach(input -> found.addAll(topics.get(input.key().at().topic()).logs));
        });
        if (!aboveFloor && floor != null) {
            logs.values().stream()
                    .filter(log -> !log.isAwaited() && isBelowFloor(log))
                    .filter(log ->
                            log.topic().copying().hasEnded() || !log.topic().isTransactional() || floor.end(log) < 0)
                    .forEach(found::add);
        }
        return found.stream();
    }

    private void keepCommits(Barrier last) {
        List<TrackedTopic> costly;
        do {
            commits.keep(this::tryToKeep);
            dropped = new DroppedCommits(topics);
            costly = dropped.review(last, aboveFloor);
            costly.forEach(topics::leave);
        } while (!costly.isEmpty());
    }

    /** Once a frozen log advances again, no cut is proven until its assumption has become true. So the log stays frozen until the records that this needs have been copied. */
    private void thaw() {
        if (assumptions.isEmpty()) {
            return;
        }
        long whole = commits.first(commit -> !dropped.isCopied(commit));
        Map<Barrier, Boolean> copied = new HashMap<>();
        assumptions.forEach((log, assumption) -> {
            Barrier target = assumption.floor();
            if (log.isFrozen()
                    && target != null
                    && target.number() <= knownBarrier
                    && target.commits() <= whole
                    && commits.resolvedOffset(log) >= target.end(log)
                    && copied.computeIfAbsent(target, any -> lagging(target).isEmpty())) {
                log.thaw();
            }
        });
    }

    private void settleAssumptions() {
        long kept = commits.first(dropped::isAwaited);
        List<TrackedLog> settled = assumptions.keySet().stream()
                .filter(log -> isSettled(log, assumptions.get(log), kept))
                .toList();
        settled.forEach(assumptions::remove);
        settled.forEach(TrackedLog::onFloorPassed);
        if (!settled.isEmpty()) {
            commits.removeIdleChains();
        }
    }

    /** An open piece of an entering topic may be that of a commit from before the tail. */
    private boolean isSettled(TrackedLog log, Assumption assumption, long kept) {
        return isAdmitted(assumption.floor())
                && !log.isFrozen()
                && assumption.commits() <= kept
                && (log.topic().isInside() ? log.end() : log.stable())
                        >= assumption.floor().end(log)
                && assumption.inputs().stream().allMatch(this::isStable);
    }

    /** A piece that is not ambiguous is that of a commit before the tail, or of a waived one. A floor covers those already. */
    private void assume(TrackedPiece piece) {
        if (piece.isAmbiguous()) {
            topics.assumption(piece.log()).onAssumed(piece, piece.possibleCommits());
        }
        if (replay != null) {
            replay.onAssumed(piece.offsets());
        }
        keep(piece);
    }

    private void keep(TrackedPiece piece) {
        piece.log().keep(piece);
        offsets.keep(piece);
    }

    private boolean tryToKeep(Commit commit) {
        boolean keeps = commit.isComplete()
                && isWhole(commit)
                && isInOrder(commit)
                && hasInput(commit)
                && !listsFrozenLog(commit);
        if (keeps) {
            commit.pieces().forEach(this::keep);
        }
        return keeps;
    }

    private boolean listsFrozenLog(Commit commit) {
        return !assumptions.isEmpty()
                && commit.prepare().partitions().stream().map(logs::get).anyMatch(log -> log != null && log.isFrozen());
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
                        : log.topic().isOutside()
                                || (!log.isFrozen() && input.value().offset() <= log.stable()));
    }

    private void admit(List<Barrier> known) {
        long kept = commits.first(dropped::isAwaited);
        for (Barrier barrier : known) {
            if (isAdmitted(barrier)) {
                continue;
            }
            if (barrier.commits() > kept
                    || logs.values().stream().anyMatch(log -> dropped.end(log) < barrier.end(log) && log.isAwaited())) {
                break;
            }
            plain.onAdmitted(barrier);
            admitted = barrier;
        }
        plain.release(write -> {
            if (topics.takes(write)) {
                offsets.onAdmitted(write);
            }
        });
        barriers.removeIf(barrier -> admitted != null && barrier.number() < admitted.number());
    }

    /** False for null. */
    private boolean isAdmitted(Barrier barrier) {
        return barrier != null && admitted != null && admitted.number() >= barrier.number();
    }

    /**
     * Takes the topics out whose open transactions have delayed the first cut for so long. The others then get theirs, and these enter it when the
     * transactions have ended.
     */
    public void leaveOpenTopics(long afterMs) {
        if (!aboveFloor
                && floor != null
                && barriers.get(barriers.size() - 1).readAtMs() - floor.readAtMs() >= afterMs) {
            leave(openBelowFloor().filter(log -> !log.isOffsetsLog()));
        }
    }

    private Stream<TrackedLog> openBelowFloor() {
        return logs.values().stream().filter(log -> isBelowFloor(log) && log.isOpenBelow(floor.end(log)));
    }

    /** Whether the cut includes the last barrier. */
    public boolean isCurrent() {
        return isProven() && admitted.number() == lastBarrier;
    }

    /** Whether an {@link Assumption} holds the barriers back. It takes several rounds to end. */
    public boolean awaitsAssumption() {
        return assumptions.keySet().stream().anyMatch(TrackedLog::isAwaited);
    }

    private boolean isBelowFloor(TrackedLog log) {
        return log.origin() == TrackedLog.Origin.FOUNDING
                && (floor.end(log) < 0 || (log.stable() < floor.end(log) && !hasOnlyLaterPieces(log)));
    }

    /** Whether nothing that was assumed includes or has consumed one of the log's undecided pieces. */
    private boolean hasOnlyLaterPieces(TrackedLog log) {
        return isAdmitted(upperFloor)
                && upperFloor.end(log) >= floor.end(log)
                && log.end() >= upperFloor.end(log)
                && replay.covers(log);
    }

    private boolean isProven() {
        return aboveFloor
                && assumptions.keySet().stream()
                        .allMatch(log -> log.isFrozen() || !log.topic().isInside());
    }

    /** Whether the log start offset has passed a group's input, which the group may have consumed in a commit that is not kept yet. */
    private boolean mayLackInput() {
        return logs.values().stream().anyMatch(log -> log.startBarrier() >= admitted.number())
                && offsets.anyTransactional(input -> {
                    TrackedLog log = logs.get(input.key().at());
                    return log != null
                            && log.topic().isInside()
                            && input.value().offset() < log.startOffset()
                            && log.startBarrier() >= admitted.number();
                });
    }

    /**
     * Empty while none is proven.
     *
     * @param whole whether it must have all offsets, because the previous one was not stored
     */
    public Optional<ProvenCut> takeCut(boolean whole) {
        return isProven()
                        && plain.released() != null
                        && offsets.isComplete(at -> logs.get(at).topic().isInside())
                        && !mayLackInput()
                ? Optional.of(
                        topics.takeCut(admitted, plain.released().plainAtMs(), bookmarks.at(plain.released()), whole))
                : Optional.empty();
    }

    /** The source's log start offsets at the time of the present cut's plain offsets, or 0 where they are unknown. */
    public ToLongFunction<PartitionName> sourceStarts() {
        Barrier barrier = plain.released();
        return at -> barrier == null || !logs.containsKey(at) ? 0 : barrier.sourceStart(logs.get(at));
    }

    /** Whether it has seen transaction version 1, and so needs {@link SourceEnds#states}. */
    public boolean counts() {
        return commits.isCounted();
    }

    /** The partitions that transactions have used, and that are going to be mirrored. */
    public Set<PartitionName> absentPartitions() {
        return commits.absent().stream()
                .filter(at -> topics.get(at.topic()) == null
                        || !topics.get(at.topic()).copying().hasEnded())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Whether a commit is still not kept although the logs have all that the source had this long after it. Only another tracker gets past it. */
    public boolean isStuck(long forMs) {
        return commits.next().stream()
                .filter(dropped::isAwaited)
                .limit(1)
                .anyMatch(first -> barriers.stream()
                        .anyMatch(barrier -> barrier.readAtMs() >= first.seenAtMs() + forMs
                                && lagging(barrier).isEmpty()));
    }

    /** The logs that lack records of the barrier, and for which barriers or commits wait. */
    private List<TrackedLog> lagging(Barrier barrier) {
        return logs.values().stream()
                .filter(log -> log.scannedOffset() < barrier.end(log))
                .filter(log -> log.isAwaited()
                        || (log.topic().isTransactional()
                                && !log.topic().isOutside()
                                && !log.topic().copying().hasEnded()))
                .toList();
    }

    /** The first cause that holds the cut back, or none. */
    public Optional<CutObstacle> obstacle() {
        Barrier next = floor != null && !aboveFloor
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
                                absentPartitions().stream().map(at -> at.topic() + "-" + at.partition())),
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_RECORDS, lagging(next).stream()),
                        CutObstacle.of(
                                StatusCode.CUT_WAITS_FOR_TRANSACTIONS,
                                next == floor ? openBelowFloor() : Stream.empty()),
                        // A busy producer always has a last commit that is not counted yet.
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_PAUSE, commits.uncounted().stream()),
                        CutObstacle.of(
                                StatusCode.CUT_WAITS_FOR_COMMITS,
                                commits.next().stream()
                                        .filter(dropped::isAwaited)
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
        return withPlainCommits().mapToLong(Barrier::size).sum();
    }

    private Stream<Barrier> withPlainCommits() {
        return Stream.concat(plain.held().stream(), barriers.stream().filter(barrier -> !isAdmitted(barrier)));
    }
}
