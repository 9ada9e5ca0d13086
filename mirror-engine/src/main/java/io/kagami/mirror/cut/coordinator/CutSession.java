package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.LogScan;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.coordinator.core.Copying;
import io.kagami.mirror.cut.coordinator.core.CutObstacle;
import io.kagami.mirror.cut.coordinator.core.CutTracker;
import io.kagami.mirror.cut.coordinator.core.SourceEnds;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.InternalRecords.StateRecord;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceLogs;
import io.kagami.mirror.source.SourceLogs.Offset;
import io.kagami.mirror.source.SourceOffsets;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.offsets.CommitTail;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Feeds one {@link CutTracker} from the source and from the partition leaders. A future that fails with a {@link Halt} ends the session. Used on the
 * mirror's loop only.
 */
final class CutSession {
    /** The time between a barrier and the scan, in which a mirror that is caught up passes the barrier. */
    private static final long SETTLE_MS = 150;

    private static final long STUCK_MS = 120_000;
    /** How long the commits of a group are ignored that the principal may not describe. */
    private static final long HIDDEN_MS = 60_000;

    /** A successor replays about this much more than it has missed. */
    private static final long BOOKMARK_MS = 5_000;

    /** @param piecesFrom {@link Long#MAX_VALUE} outside the cut, where only the log's end matters */
    private record Scanned(PartitionName at, long piecesFrom) {}

    /**
     * What a round reads, for one version of the tracker's topics.
     *
     * @param listed the logs of a barrier
     * @param outside the topics that may enter
     */
    private record Logs(
            long version,
            List<PartitionName> listed,
            Map<MirrorPartition, Scanned> scanned,
            List<CutScope.Topic> outside) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Flow flow;
    private final CommitTail commits;
    private final Syncs syncs;
    private final CutMembers members;
    private final TopicEntries entries;
    private final SourceLogs sourceLogs;
    private final CutTracker tracker;
    private final String groupFilter;
    /** A log without an entry is new, and is followed from offset 0. */
    private final Map<PartitionName, Long> piecesFrom = new HashMap<>();
    /** Where a log is about to get padding. */
    private final Map<MirrorPartition, Long> paddings = new HashMap<>();

    private final Map<PartitionName, Long> offsetsPositions = new LinkedHashMap<>();
    private final Map<PartitionName, Long> statePositions = new LinkedHashMap<>();
    /** Why the current round could not read all of the source, or null. */
    private Throwable readFailure;

    private String hiddenTopic;
    private Logs logs;
    /** The number of logs that the last barrier has lacked. */
    private int unlisted;

    private long expireAtMs;
    private long bookmarkAtMs;

    /** @param sendHolds completes when all brokers have the present holds */
    CutSession(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            CutMembers members,
            Supplier<CompletableFuture<?>> sendHolds) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.flow = mirror.flow();
        this.syncs = syncs;
        this.commits = syncs.newCommitTail();
        this.members = members;
        this.tracker = members.tracker();
        this.groupFilter = CutKeeper.groupFilter(mirror.config().filters());
        this.sourceLogs = new SourceLogs(mirror, source);
        this.entries = new TopicEntries(
                mirror,
                members,
                sourceLogs,
                (partitions, receiver) -> sendHolds.get().thenCompose(held -> readGroups(partitions, receiver)));
    }

    CutMembers members() {
        return members;
    }

    String groupFilter() {
        return groupFilter;
    }

    /** No cut of this session is below this offset. */
    long startOffset(PartitionName log) {
        return piecesFrom.getOrDefault(log, 0L);
    }

    private Logs logs() {
        if (logs != null && logs.version() == tracker.topics().version()) {
            return logs;
        }
        logs = new Logs(
                tracker.topics().version(),
                new ArrayList<>(members.offsets().all()),
                new LinkedHashMap<>(),
                new ArrayList<>());
        Set<String> followed = new HashSet<>();
        for (CutScope.Topic topic : members.scope().topics()) {
            boolean outside = tracker.topics().isOutside(topic.name());
            Copying copying = members.copying(topic.name());
            if (!outside) {
                followed.add(topic.name());
            } else if (copying == Copying.ACTIVE) {
                logs.outside().add(topic);
            } else {
                continue;
            }
            for (PartitionName at : topic.all()) {
                logs.scanned()
                        .put(
                                new MirrorPartition(mirror.name(), at.topic(), topic.topicId(), at.partition()),
                                new Scanned(at, outside ? Long.MAX_VALUE : startOffset(at)));
                if (copying != Copying.GONE) {
                    logs.listed().add(at);
                }
            }
        }
        piecesFrom.keySet().removeIf(at -> !followed.contains(at.topic()));
        paddings.keySet().retainAll(logs.scanned().keySet());
        return logs;
    }

    /** The partitions that the rules apply to, and that the source still has. */
    private Set<PartitionName> followed() {
        return members.scope().topics().stream()
                .filter(topic ->
                        !tracker.topics().isOutside(topic.name()) && members.copying(topic.name()) != Copying.GONE)
                .flatMap(topic -> topic.all().stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** The number that a round scans. */
    int partitions() {
        return logs().scanned().size();
    }

    /** The next scan that passes the offset has a gap. Returns false if one has passed it already, so that the session must end. */
    boolean beforePadding(MirrorPartition id, long offset) {
        Scanned log = logs().scanned().get(id);
        if (log == null || tracker.topics().isOutside(id.topic())) {
            return true;
        }
        paddings.merge(id, offset, Math::min);
        return tracker.scannedOffset(log.at()) <= offset;
    }

    CutTracker tracker() {
        return tracker;
    }

    /**
     * Finds where to begin in each log, in the order that {@link CutTracker} requires. The first reads show a missing ACL before all groups are fetched.
     *
     * @param predecessor null to start without the stored cut
     */
    CompletableFuture<?> start(StoredCut predecessor) {
        return list(
                        Stream.concat(followed().stream(), members.offsets().all().stream())
                                .toList(),
                        OffsetQuery.LAST_STABLE)
                .thenCompose(stable -> {
                    followed().forEach(at -> piecesFrom.put(at, stable.get(at).offset()));
                    for (PartitionName at : members.offsets().all()) {
                        offsetsPositions.put(at, stable.get(at).offset());
                        tracker.onOffsets(at, stable.get(at).offset(), null, Collections.emptySortedMap());
                    }
                    return list(members.states().all(), OffsetQuery.HIGH_WATERMARK);
                })
                .thenCompose(ends -> {
                    members.states()
                            .all()
                            .forEach(at -> statePositions.put(at, ends.get(at).offset()));
                    proposeBookmark();
                    return members.onTailFound();
                })
                .thenCompose(listed -> predecessor == null
                        ? CompletableFuture.completedFuture(null)
                        : BookmarkReader.read(mirror, sourceLogs, members, predecessor))
                .thenCompose(replayed -> readOffsets())
                .thenCompose(read -> sourceLogs.read(members.states().topicId(), statePositions, this::onStates))
                .thenCompose(read -> readGroups(followed(), tracker::onFetched))
                .thenAccept(CutSession::requireNone)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(classify(failure)));
    }

    private void proposeBookmark() {
        bookmarkAtMs = mirror.executor().elapsedMs() + BOOKMARK_MS;
        tracker.proposeBookmark(
                members.offsets().topicId(),
                new Bookmark.Positions(members.states().topicId(), List.copyOf(statePositions.values())));
    }

    /** The synced groups are requested by name, because a listing can miss a group. These offsets take effect without a barrier, so the topics are compared at once. */
    private CompletableFuture<Set<String>> readGroups(Set<PartitionName> partitions, SourceOffsets.Receiver receiver) {
        Set<String> synced = syncs.groupsOf(
                partitions.stream().map(PartitionName::topic).distinct().toList());
        return SourceOffsets.readAll(mirror, source, synced, partitions, receiver)
                .thenCompose(denied -> members.compare().thenApply(compared -> denied));
    }

    private static void requireNone(Collection<String> deniedGroups) {
        if (!deniedGroups.isEmpty()) {
            throw new Halt(StatusCode.CUT_GROUPS_DENIED.of("groups", Texts.named(deniedGroups, Printable::of)));
        }
    }

    /**
     * Advances the tracker. Without the source, it still takes what the leaders have. Completes with why the source could not be read, if it could not.
     *
     * @param hurried whether the next round follows so soon that this one need not wait for the mirror to pass its barrier
     * @param scanned is told the truncations of each partition that has any
     */
    CompletableFuture<Optional<Throwable>> round(boolean hurried, BiConsumer<MirrorPartition, Cuts> scanned) {
        readFailure = null;
        if (mirror.executor().elapsedMs() >= bookmarkAtMs) {
            proposeBookmark();
        }
        if (members.offsets().isMissing() && hasSyncedGroups()) {
            return CompletableFuture.failedFuture(hidden(members.offsets()));
        }
        commits.takeShareOffsets().forEach(tracker::onShareOffsets);
        CompletableFuture<SourceEnds> ends = new CompletableFuture<>();
        return tolerate(() -> members.refresh()
                        .thenCompose(refreshed -> entries.advance(logs().outside(), piecesFrom::put))
                        .thenCompose(entered -> readBarrier())
                        .thenAccept(ends::complete)
                        .thenRun(members::compareIfDue))
                .thenCompose(read -> flow.delay(hurried ? 0 : SETTLE_MS))
                .thenCompose(settled -> tolerate(members::refresh))
                .thenCompose(confirmed ->
                        confirmed ? CompletableFuture.allOf(tolerate(this::readOffsets), scan(scanned)) : scan(scanned))
                .thenCompose(read -> tolerate(() -> members.refresh().thenCompose(refreshed -> readStates())))
                .thenCompose(commitsKnown -> {
                    require(tracker.advance(commitsKnown));
                    requireRoom(tracker.size());
                    if (tracker.isStuck(STUCK_MS)) {
                        throw new Halt(StatusCode.CUT_RESTARTED
                                .of()
                                .causedBy(obstacle().stream().toList()));
                    }
                    return tolerate(this::checkGroups);
                })
                .thenApply(done -> {
                    if (ends.isDone() && !members.offsets().isMissing()) {
                        onOffsetsRead(ends.join());
                    }
                    return Optional.ofNullable(readFailure);
                });
    }

    private boolean hasSyncedGroups() {
        return !syncs.groupsOf(members.scope().topics().stream()
                        .map(CutScope.Topic::name)
                        .toList())
                .isEmpty();
    }

    /** A missing internal topic counts as empty, until something shows that it is in use. If the source has just created it, the next session finds it. */
    private Halt hidden(CutScope.Topic internal) {
        hiddenTopic = internal.name();
        return new Halt(StatusCode.CUT_TOPIC_HIDDEN.of("name", internal.name()));
    }

    private void requirePresent(CutScope.Topic internal, boolean used) {
        if (used && internal.isMissing()) {
            throw hidden(internal);
        }
    }

    /** The missing internal topic that has ended this session. */
    Optional<String> hiddenTopic() {
        return Optional.ofNullable(hiddenTopic);
    }

    /** A log that has become shorter or unreadable may be that of a deleted or recreated topic, so the metadata is read before that is believed. */
    private CompletableFuture<SourceEnds> readBarrier() {
        return readEnds()
                .handle((ends, failure) -> {
                    if (failure == null && take(ends)) {
                        return CompletableFuture.completedFuture(ends);
                    } else if (failure != null && !(Causes.of(failure) instanceof SourceLogs.Unreadable)) {
                        return CompletableFuture.<SourceEnds>failedFuture(failure);
                    }
                    members.suspect();
                    return members.refresh()
                            .thenCompose(refreshed -> readEnds())
                            .thenApply(again -> {
                                unlisted = logs().listed().size() - again.logs().size();
                                require(tracker.onEnds(again));
                                return again;
                            });
                })
                .thenCompose(Function.identity());
    }

    private boolean take(SourceEnds ends) {
        int before = unlisted;
        unlisted = logs().listed().size() - ends.logs().size();
        if (unlisted > 0) {
            members.suspect();
        }
        return unlisted <= before && tracker.onEnds(ends).isEmpty();
    }

    /** A denied group is left out, unless it commits in transactions. Those could not be kept with their offsets. */
    private CompletableFuture<?> checkGroups() {
        if (mirror.executor().elapsedMs() >= expireAtMs) {
            expireAtMs = mirror.executor().elapsedMs() + HIDDEN_MS;
            tracker.expireHiddenGroups();
        }
        Set<String> required = tracker.unfetchedGroups();
        Set<String> groups = tracker.uncheckedGroups();
        groups.addAll(required);
        if (groups.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return SourceOffsets.readNamed(mirror, source, groups, followed(), (group, committed, pending) -> {
                    if (required.contains(group)) {
                        tracker.onRefetched(group, committed, pending);
                    } else {
                        tracker.onVisible(group, committed);
                    }
                })
                .thenAccept(denied -> {
                    requireNone(denied.stream().filter(required::contains).toList());
                    if (!denied.isEmpty()) {
                        tracker.onHidden(denied);
                    }
                });
    }

    /** Completes with whether the read has succeeded. */
    private CompletableFuture<Boolean> tolerate(Supplier<CompletableFuture<?>> read) {
        return read.get().handle((done, failure) -> {
            Throwable cause = failure == null ? null : classify(failure);
            if (cause instanceof Halt halt) {
                throw halt;
            }
            readFailure = readFailure == null ? cause : readFailure;
            if (cause != null) {
                members.suspect();
            }
            return cause == null;
        });
    }

    /** Turns the errors that no retry removes into a {@link Halt}. */
    private static Throwable classify(Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof SourceLogs.Unreadable unreadable) {
            PartitionName at = unreadable.partition();
            if (unreadable.error() == Errors.TOPIC_AUTHORIZATION_FAILED) {
                return new Halt(StatusCode.CUT_DENIED.of("name", at.topic()));
            } else if (unreadable.error() == Errors.OFFSET_OUT_OF_RANGE) {
                return new Halt(StatusCode.CUT_RECORDS_MISSED.of("partition", InternalBatches.name(at)));
            }
        }
        return cause;
    }

    private static void require(Optional<Notice> problem) {
        if (problem.isPresent()) {
            throw new Halt(problem.get());
        }
    }

    private void requireRoom(long entries) {
        if (entries > mirror.options().cutEntriesMax()) {
            throw new Halt(StatusCode.CUT_TOO_LARGE
                    .of()
                    .with("reason", obstacle().map(Notice::cause).orElse(null)));
        }
    }

    Optional<Notice> obstacle() {
        return tracker.obstacle().map(CutSession::notice);
    }

    Optional<Notice> entryObstacle(List<String> topics) {
        return entries.problem().or(() -> tracker.topics().entryObstacle(topics).map(CutSession::notice));
    }

    private static Notice notice(CutObstacle obstacle) {
        return obstacle.code().about(Texts.named(obstacle.names(), Printable::of));
    }

    private CompletableFuture<Map<PartitionName, Offset>> list(List<PartitionName> some, OffsetQuery query) {
        return sourceLogs.list(List.of(some), query, at -> false).thenApply(results -> results.get(0));
    }

    private CompletableFuture<SourceEnds> readEnds() {
        long readAtMs = mirror.executor().elapsedMs();
        List<PartitionName> states = tracker.counts() ? members.states().all() : List.of();
        OffsetQuery query = OffsetQuery.HIGH_WATERMARK;
        return list(states, query)
                .thenCompose(before -> sourceLogs
                        .list(List.of(states, logs().listed(), states), query, this::isOptional)
                        .thenCompose(inner -> list(states, query).thenApply(after -> {
                            Map<PartitionName, SourceEnds.End> ends =
                                    new HashMap<>(2 * inner.get(1).size());
                            inner.get(1)
                                    .forEach((at, end) -> ends.put(at, new SourceEnds.End(end.broker(), end.offset())));
                            Map<Integer, SourceEnds.Bracket> brackets = new HashMap<>();
                            for (PartitionName at : states) {
                                Offset justBefore = inner.get(0).get(at);
                                brackets.put(
                                        at.partition(),
                                        new SourceEnds.Bracket(
                                                justBefore.broker(),
                                                before.get(at).offset(),
                                                justBefore.offset(),
                                                inner.get(2).get(at).offset(),
                                                after.get(at).offset()));
                            }
                            return new SourceEnds(readAtMs, ends, brackets);
                        })));
    }

    private boolean isOptional(PartitionName at) {
        return !at.topic().equals(members.states().name()) && !tracker.topics().isAwaited(at);
    }

    private CompletableFuture<Void> scan(BiConsumer<MirrorPartition, Cuts> scanned) {
        Map<MirrorPartition, Scanned> partitions = logs().scanned();
        List<LeaderCalls.Scan> scans = new ArrayList<>(partitions.size());
        partitions.forEach((id, log) -> scans.add(new LeaderCalls.Scan(
                id, log.piecesFrom() == Long.MAX_VALUE ? -1 : tracker.scannedOffset(log.at()), log.piecesFrom())));
        return leaders.scan(scans).thenAccept(responses -> {
            List<Notice> problems = new ArrayList<>();
            responses.forEach(found -> found.forEach((id, scan) -> {
                requirePresent(members.states(), !scan.pieces().isEmpty());
                tracker.onScan(partitions.get(id).at(), withPadding(id, scan)).ifPresent(problems::add);
                if (!scan.truncations().all().isEmpty() && !tracker.topics().isOutside(id.topic())) {
                    scanned.accept(id, scan.truncations());
                }
            }));
            require(problems.stream().findFirst());
        });
    }

    /** A scan can end among the padding's ABORT markers, which look like the source's. */
    private LogScan withPadding(MirrorPartition id, LogScan scan) {
        if (paddings.isEmpty() || scan.endOffset() <= paddings.getOrDefault(id, Long.MAX_VALUE)) {
            return scan;
        }
        paddings.remove(id);
        return new LogScan(
                scan.endOffset(),
                scan.pieces(),
                true,
                true,
                scan.startOffset(),
                scan.sourceStartOffset(),
                scan.truncations());
    }

    private CompletableFuture<?> readOffsets() {
        return sourceLogs.read(
                members.offsets().topicId(),
                offsetsPositions,
                (at, from, batches) -> decode(at, from, batches, batch -> onOffsets(at, batch)));
    }

    /** A new leader's fetch response can have an outdated high watermark, so only the listed end offsets show that no commit is missing. */
    private void onOffsetsRead(SourceEnds ends) {
        if (offsetsPositions.entrySet().stream()
                .allMatch(each ->
                        each.getValue() >= ends.logs().get(each.getKey()).offset())) {
            commits.onRead(ends.readAtMs(), tracker::isWithheld);
        }
    }

    private void onOffsets(PartitionName at, BatchView batch) {
        SortedMap<Long, OffsetRecord> records = InternalBatches.offsets(mirror.internalRecords(), batch);
        Piece piece = InternalBatches.piece(batch);
        requirePresent(members.states(), piece != null);
        tracker.onOffsets(at, batch.lastOffset() + 1, piece, records);
        if (piece != null) {
            records.values().forEach(record -> members.onTransaction(record.at().topic()));
        }
        commits.onBatch(at, piece, records.values());
    }

    /** The ends come from ListOffsets, because a new leader's fetch responses can have an outdated high watermark. */
    private CompletableFuture<?> readStates() {
        return list(members.states().all(), OffsetQuery.HIGH_WATERMARK).thenCompose(ends -> {
            Map<PartitionName, Long> behind = new LinkedHashMap<>(statePositions);
            behind.entrySet()
                    .removeIf(each -> each.getValue() >= ends.get(each.getKey()).offset());
            return sourceLogs
                    .read(members.states().topicId(), behind, this::onStates)
                    .whenComplete((done, failure) -> statePositions.putAll(behind))
                    .thenRun(() -> behind.forEach((at, position) -> {
                        if (position < ends.get(at).offset()) {
                            throw new Refused(
                                    Errors.OFFSET_NOT_AVAILABLE.code(),
                                    "the high watermark of " + InternalBatches.name(at) + " has fallen");
                        }
                    }));
        });
    }

    private long onStates(PartitionName at, long from, ByteBuffer batches) {
        long nowMs = mirror.executor().elapsedMs();
        return decode(
                at,
                from,
                batches,
                batch -> InternalBatches.states(mirror.internalRecords(), batch, (state, offset) -> {
                    requirePresent(members.offsets(), commitsOffsets(state));
                    require(tracker.onState(at.partition(), offset, state, nowMs));
                    state.partitions().forEach(listed -> members.onTransaction(listed.topic()));
                }));
    }

    private static boolean commitsOffsets(StateRecord state) {
        return state.partitions().stream().anyMatch(at -> at.topic().equals(InternalRecords.OFFSETS_TOPIC));
    }

    /** Returns the offset after the last batch. */
    private long decode(PartitionName at, long from, ByteBuffer batches, Consumer<BatchView> reader) {
        long next = InternalBatches.read(at, from, batches, reader);
        requireRoom(tracker.sizeWithoutMarkers());
        return next;
    }

    void close() {
        sourceLogs.close();
        commits.close();
    }
}
