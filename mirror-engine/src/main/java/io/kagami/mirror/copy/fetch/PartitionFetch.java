package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.fetch.core.HoleCheck;
import io.kagami.mirror.copy.fetch.core.LogDensity;
import io.kagami.mirror.copy.fetch.core.SourceMark;
import io.kagami.mirror.core.OffsetRules;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.loop.Moment;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.SourceEnd;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** One partition in the fetch pipeline: what the source has reported about it, and the private state of each stage. Used on the mirror's loop only. */
public final class PartitionFetch {
    private static final long BLOCKED_MS = 1_000;

    private final LeaderContext mirror;
    private final SourceCluster source;
    private final MirrorPartition id;
    private final PartitionOwner owner;
    private final FetchAssignment assignment = new FetchAssignment();
    private final HoleCheck holes = new HoleCheck();
    private final BadBatches.State badBatches = new BadBatches.State();
    private final TailCheck.State tail = new TailCheck.State();
    private final CompactionWatch.State compaction = new CompactionWatch.State();

    private final UncopiedOffsets uncopied = new UncopiedOffsets();
    private final RecentPieces recentPieces = new RecentPieces();

    private SourceKey sourceKey;
    private SourceMark mark = SourceMark.NONE;
    private SkippedOffsets skipped = SkippedOffsets.NONE;
    private OptionalLong recreation = OptionalLong.empty();
    private long sourceStart = -1;

    /** -1 until it is needed. */
    private long leftOutEnd = -1;

    private long sourceEnd = -1;
    private long reviewedOffset;
    private long reviewedInAction;
    private long notedOffset;
    private long copyStart;
    private Moment measuredAt = Moment.NEVER;
    private Moment caughtUpAt = Moment.NEVER;
    private ReplicatedCatchUp replicated = new ReplicatedCatchUp();
    private int seenEpoch = -1;
    private long mirroredBytes;
    private int writesInFlight;
    private LogDensity density = LogDensity.UNKNOWN;
    private Consumer<ByteBuffer> observer = batches -> {};

    PartitionFetch(
            LeaderContext mirror, SourceCluster source, MirrorPartition id, Uuid sourceTopicId, PartitionOwner owner) {
        this.mirror = mirror;
        this.source = source;
        this.id = id;
        this.owner = owner;
        identify(sourceTopicId);
    }

    public MirrorPartition id() {
        return id;
    }

    public SourceKey sourceKey() {
        return sourceKey;
    }

    /** Requires that no fetcher has the partition. */
    void identify(Uuid sourceTopicId) {
        sourceKey = new SourceKey(id.topic(), sourceTopicId, id.partition());
    }

    PartitionOwner owner() {
        return owner;
    }

    /** Null before the first state. */
    public Phase phase() {
        return owner.state() == null ? null : owner.state().phase();
    }

    FetchAssignment assignment() {
        return assignment;
    }

    HoleCheck holes() {
        return holes;
    }

    BadBatches.State badBatches() {
        return badBatches;
    }

    TailCheck.State tail() {
        return tail;
    }

    CompactionWatch.State compaction() {
        return compaction;
    }

    public RecentPieces recentPieces() {
        return recentPieces;
    }

    SourceFetcher fetcher() {
        return assignment.fetcher();
    }

    /** Whether the lifecycle wants the partition to be fetched. */
    public boolean isWanted() {
        return assignment.isWanted();
    }

    public boolean isAssigned() {
        return fetcher() != null;
    }

    public boolean isConnected() {
        return isAssigned() && fetcher().connected();
    }

    /** Changes whenever the partition is detached. A result from an earlier generation must be discarded. */
    public long generation() {
        return assignment.generation();
    }

    /** Counts an append or a truncation as in flight. No fetcher is assigned, and no pause or stop proceeds, until {@link #endWrite}. */
    public void beginWrite() {
        writesInFlight++;
    }

    public void endWrite() {
        writesInFlight--;
    }

    public boolean isWriting() {
        return writesInFlight > 0;
    }

    /** Whether a buffer has no room for more of its records. */
    public boolean awaitsBuffer() {
        return mirror.buffer().isWaiting(id);
    }

    /** Whether the destination log's disk does not respond. */
    public boolean isLogBlocked() {
        return mirror.local().blockedMs(id) >= BLOCKED_MS;
    }

    /** The source's log start offset, or -1. */
    public long sourceStart() {
        return sourceStart;
    }

    /** The log start offset must not pass this one before the mirror's cut has advanced. */
    public long heldOffset() {
        return mirror.keepsCut() ? mirror.cluster().configs().hold(id).startOffset() : Long.MAX_VALUE;
    }

    /** The push of a buffer cannot tell dropped records from those that were left out, so it takes the latter for deleted. */
    public void onSourceStart(long offset) {
        sourceStart = offset;
        if (leftOutEnd < 0) {
            leftOutEnd =
                    mirror.policy().push().dropsRecords() ? mirror.leftOut(id).endOffset() : 0;
        }
        mirror.local().sourceStart(id, offset < 0 ? offset : Math.max(offset, leftOutEnd));
    }

    /** The source's deletions below this offset are ordinary, or salvaged. A new action may have truncated the log, and so resets it. */
    public long reviewedOffset() {
        return Math.max(copyStart, reviewedInAction == owner().action() ? reviewedOffset : 0);
    }

    /** A copy begins with a whole batch, whose first records the source may have deleted long ago. They need no review. */
    public void onCopyStart() {
        copyStart = sourceStart;
    }

    void onReviewed(long offset) {
        reviewedOffset = offset;
        reviewedInAction = owner().action();
    }

    /** The groups that held deletions below this offset have passed are in the ledger. */
    long notedOffset() {
        return notedOffset;
    }

    void onNoted(long offset) {
        notedOffset = offset;
    }

    long sourceEnd() {
        return sourceEnd;
    }

    Moment caughtUpAt() {
        return caughtUpAt;
    }

    /** By the wall clock as it is set now; -1 if the partition has not caught up. */
    public long caughtUpAtMs() {
        return caughtUpAt.adjustedMs(mirror.executor());
    }

    /** The largest batch epoch received, including batches that were not appended; -1 before the first. */
    public int seenEpoch() {
        return seenEpoch;
    }

    void onBatchEpoch(int epoch) {
        seenEpoch = Math.max(seenEpoch, epoch);
    }

    /** The offset below which nothing is left to fetch, for a log that ends at {@code end}. */
    long reached(long end) {
        return skipped.reached(end);
    }

    /** The fetch offset for a log that ends at {@code end}. */
    long fetchOffset(long end, int leaderEpoch) {
        return skipped.next(end, leaderEpoch);
    }

    /** A log that ends at {@code from} is fetched from {@code to} on, in this leader epoch of the source. */
    public void skip(long from, long to, int leaderEpoch) {
        skipped = skipped.plus(from, to, leaderEpoch);
        onUncopied(from, to);
    }

    /** The log is about to pass the offsets [from, to) without their records. */
    public void onUncopied(long from, long to) {
        uncopied.add(from, to);
    }

    /** Whether this leader has passed any of these offsets without copying it. */
    public boolean hasSkipped(long firstOffset, long lastOffset) {
        return uncopied.overlap(firstOffset, lastOffset);
    }

    private long mirroredEnd() {
        return mirror.local().position(id).map(log -> reached(log.endOffset())).orElse(-1L);
    }

    /** Records that only the leader has are not safe, so they count as lag. */
    private long committedEnd() {
        return mirror.local()
                .position(id)
                .map(log -> log.highWatermark() < log.endOffset() ? log.highWatermark() : reached(log.endOffset()))
                .orElse(-1L);
    }

    /** Whether the log has records that its followers have not acknowledged. */
    public boolean awaitsFollowers() {
        return mirror.local()
                .position(id)
                .filter(log -> log.highWatermark() < log.endOffset())
                .isPresent();
    }

    void onHighWatermark(SourceFetcher from, long highWatermark) {
        long end = mirroredEnd();
        if (assignment.isTracked()) {
            // The previous high watermark was valid until the response before this one.
            checkCaughtUp(end, from.measuredBefore());
        }
        assignment.onHighWatermark();
        updateSourceEnd(highWatermark);
        measuredAt = from.requestedAt();
        checkCaughtUp(end, measuredAt);
    }

    /** Responses to ranges arrive in any order, so their offsets only count where they are higher. */
    void onRangeOffsets(int leaderEpoch, long logStartOffset, long highWatermark, Moment requestedAt) {
        onSourceStart(Math.max(sourceStart, logStartOffset));
        updateSourceEnd(Math.max(sourceEnd, highWatermark));
        measuredAt = measuredAt.max(requestedAt);
        if (mark.leaderEpoch() == leaderEpoch) {
            mark = new SourceMark(
                    leaderEpoch, Math.max(mark.start(), logStartOffset), Math.max(mark.end(), highWatermark));
        }
    }

    /** Sets who reads the validated batches before their append. */
    public void observe(Consumer<ByteBuffer> reader) {
        observer = reader;
    }

    void onValidated(Walk batches, ByteBuffer bytes) {
        observer.accept(bytes);
        uncopied.forgetFrom(batches.firstOffset());
        updateSourceEnd(Math.max(sourceEnd, batches.nextOffset()));
        density = density.observe(batches);
    }

    LogDensity density() {
        return density;
    }

    /** Whether the partition's backlog is fetched outside the session, in turns with other backlogs. */
    public boolean isCatchingUp() {
        return isAssigned() && fetcher().isCatchingUp(this);
    }

    private void updateSourceEnd(long offset) {
        if (sourceEnd != offset) {
            mirror.local().sourceEnd(id, offset);
        }
        sourceEnd = offset;
    }

    void onAppended(int bytes, long endOffset) {
        mirroredBytes += bytes;
        checkCaughtUp(reached(endOffset), measuredAt);
    }

    /** Counts the session's last response as progress: responses omit a partition that has nothing new. */
    void recordIdleProgress() {
        if (isAssigned() && assignment.responded()) {
            Moment at = lastMeasuredAt();
            compaction.onFetched(checkCaughtUp(mirroredEnd(), at), at);
        }
    }

    private boolean checkCaughtUp(long end, Moment at) {
        boolean caughtUp = sourceEnd >= 0 && end >= sourceEnd;
        if (caughtUp) {
            caughtUpAt = caughtUpAt.max(at);
            replicated.onLeaderCaughtUp(sourceEnd, caughtUpAt, committedEnd());
        }
        return caughtUp;
    }

    /** Remembers the leader's offsets, and returns how they contradict the previous ones, or null. */
    Notice checkMark(SourceMark now) {
        Notice contradiction = mark.contradiction(now);
        mark = now;
        return contradiction;
    }

    /** Returns false if this incarnation of the source topic was noticed before. */
    boolean noticeRecreation(long incarnation) {
        OptionalLong previous = recreation;
        recreation = OptionalLong.of(incarnation);
        return !recreation.equals(previous);
    }

    /** Records the source leader epoch, if any, whose comparison the next fetcher need not repeat. */
    public void onEpochsCompared(OptionalInt leaderEpoch) {
        assignment.onCompared(leaderEpoch);
    }

    /** The records were compared, so source offsets that moved backwards earlier are no longer suspicious. */
    public void onAligned() {
        mark = SourceMark.NONE;
    }

    /** The whole log was truncated to be copied again. */
    public void onLogEmptied() {
        onCopyStart();
        caughtUpAt = Moment.NEVER;
        replicated = new ReplicatedCatchUp();
    }

    /** The log was last mirrored at this time, which bounds how long it may have missed tombstones. */
    public void onEarlierStop(long stoppedAtMs) {
        compaction.completeAtIfUnknown(Moment.stored(stoppedAtMs, mirror.executor()));
    }

    /** An idle partition is omitted from the responses of its session, so the session's last response is its measurement. */
    private Moment lastMeasuredAt() {
        return measuredAt.isKnown() && isAssigned() && assignment.isTracked()
                ? measuredAt.max(fetcher().measuredAt())
                : measuredAt;
    }

    /** The source's end offset according to fetch responses. */
    public SourceEnd fetchedEnd() {
        return new SourceEnd(sourceEnd, lastMeasuredAt().adjustedMs(mirror.executor()));
    }

    /** Whether fetch responses keep the source's end offset up to date. */
    public boolean isCurrent() {
        return assignment.responded() && isAssigned() && fetcher().isCurrent(lastMeasuredAt());
    }

    /** The session that measures this partition until the next {@link PartitionOwner#fetchChanged}; empty during a write or a catch-up. */
    public Optional<SessionMeasurement> session() {
        return assignment.isTracked() && !isWriting() ? Optional.ofNullable(fetcher()) : Optional.empty();
    }

    private long lag(long end) {
        boolean known =
                phase() == Phase.MIRRORING && source.isReachable() && isConnected() && sourceEnd >= 0 && end >= 0;
        long lag = known ? OffsetRules.lag(sourceEnd, end, true) : -1;
        // An old measurement still proves a backlog, but not its absence.
        return lag == 0 && !isCurrent() ? -1 : lag;
    }

    /** @param polled a newer end offset from ListOffsets, which is reported while the lag is unknown */
    public FetchStatus status(Optional<SourceEnd> polled) {
        long end = committedEnd();
        long lag = lag(end);
        return new FetchStatus(
                sourceStart,
                polled.filter(newer -> lag < 0).orElseGet(this::fetchedEnd),
                end,
                lag,
                replicated.at(end).adjustedMs(mirror.executor()),
                mirroredBytes,
                assignment.responded(),
                isAssigned() && assignment.leaderErrors() == 0
                        ? fetcher().respondedAt().adjustedMs(mirror.executor())
                        : -1,
                isAssigned() ? fetcher().slowedBy() : null);
    }

    /** Warnings for describe. */
    public List<Notice> warnings() {
        return Stream.of(
                        compaction.suspect() ? StatusCode.COMPACTION_GAP.of() : null,
                        isAssigned() ? fetcher().trouble() : null)
                .filter(Objects::nonNull)
                .toList();
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
