package io.kagami.mirror.coordinator.cut;

import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.coordinator.cut.core.CutTracker;
import io.kagami.mirror.coordinator.cut.core.SourceEnds;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.InternalRecords.OffsetRecord;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceLogs;
import io.kagami.mirror.source.SourceLogs.Offset;
import io.kagami.mirror.sync.offsets.CommitTail;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/**
 * Feeds one {@link CutTracker} from the source and from the partition leaders. A future that fails with a {@link Halt} ends the session. Used on the
 * mirror's loop only.
 */
final class CutSession {
    /** About 50 MB. */
    static final long ENTRIES_MAX = 150_000;

    /** The time between a barrier and the scan, in which a mirror that is caught up passes the barrier. */
    private static final long SETTLE_MS = 150;

    private static final long STUCK_MS = 120_000;
    private static final long GONE_MS = 30_000;
    private static final int INFLATED_BYTES_MAX = 16 << 20;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Flow flow;
    private final CommitTail commits;
    private final CutScope scope;
    private final SourceLogs sourceLogs;
    private final CutTracker tracker;
    private final List<PartitionName> logs;
    /** The mirror's logs. */
    private final Map<MirrorPartition, PartitionName> partitions = new LinkedHashMap<>();

    private final Map<PartitionName, Long> piecesFrom = new HashMap<>();
    private final Map<PartitionName, Long> offsetsPositions = new LinkedHashMap<>();
    private final Map<PartitionName, Long> statePositions = new LinkedHashMap<>();
    /** Why the current round could not read all of the source, or null. */
    private Throwable readFailure;
    /** From this time on, the source is not read before its metadata has confirmed the scope. */
    private long confirmAtMs;

    CutSession(
            MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, CommitTail commits, CutScope scope) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.flow = new Flow(mirror.executor());
        this.commits = commits;
        this.scope = scope;
        this.sourceLogs = new SourceLogs(mirror, source);
        this.logs = Stream.concat(scope.mirroredPartitions().stream(), scope.offsets().all().stream())
                .toList();
        scope.topics().forEach(topic -> topic.all()
                .forEach(at -> partitions.put(
                        new MirrorPartition(mirror.name(), at.topic(), topic.topicId(), at.partition()), at)));
        TopicSelector groups = mirror.config().syncs().groups();
        this.tracker = new CutTracker(
                logs, at -> mirror.covers(at.topic()) && !scope.gone().contains(at.topic()), groups::matches);
        onConfirmed();
    }

    CutScope scope() {
        return scope;
    }

    /** No cut of this session is below this offset. */
    long startOffset(PartitionName log) {
        return piecesFrom.get(log);
    }

    CutTracker tracker() {
        return tracker;
    }

    /**
     * Finds where to begin in each log, in the order that {@link CutTracker} requires. The first reads show a missing ACL before all groups are fetched.
     *
     * @param syncedGroups are requested by name, because a listing can miss a group
     */
    CompletableFuture<?> start(Set<String> syncedGroups) {
        return list(logs, OffsetQuery.LAST_STABLE)
                .thenCompose(stable -> {
                    stable.forEach((at, found) -> piecesFrom.put(at, found.offset()));
                    for (PartitionName at : scope.offsets().all()) {
                        offsetsPositions.put(at, piecesFrom.get(at));
                        tracker.onOffsets(at, piecesFrom.get(at), null, Collections.emptySortedMap());
                    }
                    return list(scope.states().all(), OffsetQuery.HIGH_WATERMARK);
                })
                .thenCompose(ends -> {
                    scope.states()
                            .all()
                            .forEach(at -> statePositions.put(at, ends.get(at).offset()));
                    return readOffsets();
                })
                .thenCompose(read -> sourceLogs.read(scope.states().topicId(), statePositions, this::onStates))
                .thenCompose(read -> SourceOffsets.readAll(
                        mirror, source, syncedGroups, Set.copyOf(scope.mirroredPartitions()), tracker::onFetched))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(classify(failure)));
    }

    /**
     * Advances the tracker. Without the source, it still takes what the leaders have. Completes with why the source could not be read, if it could not.
     *
     * @param scanned is told each partition's truncations
     */
    CompletableFuture<Optional<Throwable>> round(BiConsumer<MirrorPartition, Cuts> scanned) {
        readFailure = null;
        commits.takeShareOffsets().forEach(tracker::onShareOffsets);
        CompletableFuture<SourceEnds> ends = new CompletableFuture<>();
        return tolerate(() -> readEnds().thenAccept(read -> {
                    require(tracker.onEnds(read));
                    ends.complete(read);
                }))
                .thenCompose(read -> flow.delay(SETTLE_MS))
                .thenCompose(settled -> CompletableFuture.allOf(
                        tolerate(() -> readOffsets().thenRun(() -> ends.thenAccept(this::onOffsetsRead))),
                        scan(scanned)))
                .thenCompose(read -> tolerate(this::readStates))
                .thenCompose(commitsKnown -> {
                    require(tracker.advance(commitsKnown));
                    requireRoom(tracker.size());
                    if (tracker.isStuck(STUCK_MS)) {
                        throw new Halt(StatusCode.CUT_RESTARTED
                                .of()
                                .causedBy(obstacle().stream().toList()));
                    }
                    Set<String> groups = tracker.unfetchedGroups();
                    return groups.isEmpty()
                            ? CompletableFuture.completedFuture(true)
                            : tolerate(() -> SourceOffsets.readNamed(
                                    mirror,
                                    source,
                                    groups,
                                    Set.copyOf(scope.mirroredPartitions()),
                                    tracker::onRefetched));
                })
                .thenApply(done -> Optional.ofNullable(readFailure));
    }

    /** Completes with whether the read has succeeded. */
    private CompletableFuture<Boolean> tolerate(Supplier<CompletableFuture<?>> read) {
        return confirmScope().thenCompose(confirmed -> read.get()).handle((done, failure) -> {
            Throwable cause = failure == null ? null : classify(failure);
            if (cause instanceof Halt halt) {
                throw halt;
            }
            readFailure = readFailure == null ? cause : readFailure;
            confirmAtMs = cause == null ? confirmAtMs : Long.MIN_VALUE;
            return cause == null;
        });
    }

    /** After a failed request, a leader may have moved, or a topic may have been deleted and created again. */
    private CompletableFuture<?> confirmScope() {
        if (mirror.executor().elapsedMs() < confirmAtMs) {
            return CompletableFuture.completedFuture(null);
        }
        return CutScope.read(mirror, source).thenAccept(current -> {
            if (!current.equals(scope)) {
                throw new Halt(StatusCode.CUT_FAILED.of("the topics have changed, so the proof begins again"));
            }
            onConfirmed();
        });
    }

    /** A topic may seem gone only because a broker's metadata was outdated. */
    private void onConfirmed() {
        confirmAtMs =
                scope.gone().isEmpty() ? Long.MAX_VALUE : mirror.executor().elapsedMs() + GONE_MS;
    }

    /** Turns the errors that no retry removes into a {@link Halt}. */
    private static Throwable classify(Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof SourceLogs.Unreadable unreadable) {
            PartitionName at = unreadable.partition();
            if (unreadable.error() == Errors.TOPIC_AUTHORIZATION_FAILED) {
                return new Halt(StatusCode.CUT_DENIED.of(at.topic()));
            } else if (unreadable.error() == Errors.OFFSET_OUT_OF_RANGE) {
                return new Halt(StatusCode.CUT_RECORDS_MISSED.of(name(at)));
            }
        }
        return cause;
    }

    private static String name(PartitionName at) {
        return at.topic() + "-" + at.partition();
    }

    private static void require(Optional<Notice> problem) {
        if (problem.isPresent()) {
            throw new Halt(problem.get());
        }
    }

    private void requireRoom(long entries) {
        if (entries > ENTRIES_MAX) {
            throw new Halt(StatusCode.CUT_TOO_LARGE
                    .of()
                    .with("reason", obstacle().map(Notice::cause).orElse(null)));
        }
    }

    Optional<Notice> obstacle() {
        return tracker.obstacle().map(found -> found.code().of(Texts.named(found.names(), Printable::of)));
    }

    private CompletableFuture<Map<PartitionName, Offset>> list(List<PartitionName> some, OffsetQuery query) {
        return sourceLogs.list(List.of(some), query).thenApply(results -> results.get(0));
    }

    private CompletableFuture<SourceEnds> readEnds() {
        long readAtMs = mirror.executor().elapsedMs();
        List<PartitionName> states = tracker.counts() ? scope.states().all() : List.of();
        OffsetQuery query = OffsetQuery.HIGH_WATERMARK;
        return list(states, query).thenCompose(before -> sourceLogs
                .list(List.of(states, logs, states), query)
                .thenCompose(inner -> list(states, query).thenApply(after -> {
                    Map<PartitionName, SourceEnds.End> ends = new HashMap<>();
                    inner.get(1).forEach((at, end) -> ends.put(at, new SourceEnds.End(end.broker(), end.offset())));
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

    private CompletableFuture<?> scan(BiConsumer<MirrorPartition, Cuts> scanned) {
        List<LeaderCalls.Scan> scans = new ArrayList<>(partitions.size());
        partitions.forEach(
                (id, at) -> scans.add(new LeaderCalls.Scan(id, tracker.scannedOffset(at), piecesFrom.get(at))));
        return leaders.scan(scans).thenAccept(responses -> {
            responses.forEach(found -> found.forEach((id, scan) -> scanned.accept(id, scan.truncations())));
            responses.forEach(found -> found.forEach((id, scan) -> require(tracker.onScan(partitions.get(id), scan))));
        });
    }

    private CompletableFuture<?> readOffsets() {
        return sourceLogs.read(
                scope.offsets().topicId(),
                offsetsPositions,
                (at, from, batches) -> decode(at, from, batches, batch -> onOffsets(at, batch)));
    }

    /** A new leader's fetch response can have an outdated high watermark, so only the listed end offsets show that no commit is missing. */
    private void onOffsetsRead(SourceEnds ends) {
        if (offsetsPositions.entrySet().stream()
                .allMatch(each ->
                        each.getValue() >= ends.logs().get(each.getKey()).offset())) {
            commits.onRead(ends.readAtMs());
        }
    }

    private void onOffsets(PartitionName at, BatchView batch) {
        SortedMap<Long, OffsetRecord> records = new TreeMap<>();
        if (!batch.control()) {
            batch.forEach(INFLATED_BYTES_MAX, each -> mirror.internalRecords()
                    .offset(each.key(), each.value())
                    .ifPresent(offset -> records.put(each.offset(), offset)));
        }
        Piece piece = PieceScan.pieceOf(batch.bytes(), 0, ControlRecord.of(batch.bytes(), 0))
                .orElse(null);
        tracker.onOffsets(at, batch.lastOffset() + 1, piece, records);
        commits.onBatch(at, piece, records.values());
    }

    /** The ends come from ListOffsets, because a new leader's fetch responses can have an outdated high watermark. */
    private CompletableFuture<?> readStates() {
        return list(scope.states().all(), OffsetQuery.HIGH_WATERMARK).thenCompose(ends -> {
            Map<PartitionName, Long> behind = new LinkedHashMap<>(statePositions);
            behind.entrySet()
                    .removeIf(each -> each.getValue() >= ends.get(each.getKey()).offset());
            return sourceLogs
                    .read(scope.states().topicId(), behind, this::onStates)
                    .whenComplete((done, failure) -> statePositions.putAll(behind))
                    .thenRun(() -> behind.forEach((at, position) -> {
                        if (position < ends.get(at).offset()) {
                            throw new Refused(
                                    Errors.OFFSET_NOT_AVAILABLE.code(),
                                    "the high watermark of " + name(at) + " has fallen");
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
                batch -> batch.forEach(INFLATED_BYTES_MAX, each -> mirror.internalRecords()
                        .state(each.key(), each.value())
                        .ifPresent(state -> require(tracker.onState(at.partition(), each.offset(), state, nowMs)))));
    }

    /** Returns the offset after the last batch. */
    private long decode(PartitionName at, long from, ByteBuffer batches, Consumer<BatchView> reader) {
        long next = from;
        try {
            for (BatchView batch : RecordBatches.of(batches)) {
                if (batch.baseOffset() != next || PieceScan.lacksRecords(batch.bytes(), 0, next) || !batch.valid()) {
                    throw new Halt(StatusCode.CUT_RECORDS_MISSED.of(name(at)));
                }
                reader.accept(batch);
                next = batch.lastOffset() + 1;
            }
        } catch (Halt e) {
            throw e;
        } catch (RuntimeException e) {
            throw new Halt(StatusCode.CUT_RECORD_UNKNOWN.of(next, name(at), Texts.reason(e)));
        }
        requireRoom(tracker.sizeWithoutMarkers());
        return next;
    }

    void close() {
        sourceLogs.close();
        commits.close();
    }
}
