package io.kagami.log;

import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.LogView.TimestampOffset;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileReason;
import io.kagami.log.segment.AbortedSearch;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Damage;
import io.kagami.log.segment.ScanStart;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentGone;
import io.kagami.log.segment.SegmentIntegrity;
import io.kagami.log.segment.SegmentList;
import io.kagami.log.segment.TimeMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;

/**
 * What one state of the log looks like to readers. Takes a lease on a segment for as long as it looks into it. When a truncation
 * shortens a segment under an old view, reads on that view find less, never garbage beyond the file.
 */
final class SegmentedView implements LogView {
    /** Working memory of one look-up; no view keeps anything in it between calls. */
    private static final ThreadLocal<ByteBuffer> WINDOW =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(4096));

    /** The batches whose CRCs a read checks. Cold ones are from before the last checkpoint. */
    enum Check {
        ALL,
        COLD,
        /** Each cold batch once between two checkpoints. */
        COLD_ONCE
    }

    private final LogName name;
    private final SegmentList segments;
    private final int lastSegmentBytes;
    private final TimeMark lastSegmentTime;
    private final long startOffset;
    private final EvictedRange evicted;
    private final Optional<RemoteLog> remote;
    private final long endOffset;
    private final long lastStableOffset;
    private final EpochHistory epochs;
    private final long maxProducerId;
    private final long localSizeInBytes;
    private final Removals removals;
    private final long compactedTo;
    private final long replacedTo;
    private final Optional<StartDigest> startDigest;
    private final List<DamagedRange> damage;
    private final LogIntegrity integrity;
    private final RecentAppends recent;

    SegmentedView(
            LogName name,
            SegmentList segments,
            long startOffset,
            EvictedRange evicted,
            Optional<RemoteLog> remote,
            long endOffset,
            long lastStableOffset,
            EpochHistory epochs,
            long maxProducerId,
            long localSizeInBytes,
            Removals removals,
            long compactedTo,
            long replacedTo,
            Optional<StartDigest> startDigest,
            List<DamagedRange> damage,
            LogIntegrity integrity,
            RecentAppends recent) {
        this.name = name;
        this.segments = segments;
        this.lastSegmentBytes = segments.last().size();
        this.lastSegmentTime = segments.last().latest();
        this.startOffset = startOffset;
        this.evicted = evicted;
        this.remote = remote;
        this.endOffset = endOffset;
        this.lastStableOffset = Math.max(startOffset, lastStableOffset);
        this.epochs = epochs;
        this.maxProducerId = maxProducerId;
        this.localSizeInBytes = localSizeInBytes;
        this.removals = removals;
        this.compactedTo = compactedTo;
        this.replacedTo = replacedTo;
        this.startDigest = startDigest;
        this.damage = damage;
        this.integrity = integrity;
        this.recent = recent;
    }

    @Override
    public Optional<StartDigest> startDigest() {
        return startDigest;
    }

    @Override
    public long compactedTo() {
        return compactedTo;
    }

    @Override
    public long replacedTo() {
        return replacedTo;
    }

    @Override
    public Removals removals() {
        return removals;
    }

    @Override
    public List<DamagedRange> damage() {
        return damage;
    }

    List<DamagedRange> damageIn(long fromOffset, long toOffset) {
        return damage.isEmpty()
                ? damage
                : damage.stream()
                        .filter(range -> range.overlaps(fromOffset, toOffset))
                        .toList();
    }

    @Override
    public EpochHistory epochs() {
        return epochs;
    }

    @Override
    public Optional<ByteBuffer> producersAt(long offset) {
        if (offset <= startOffset || !isLocalFrom(offset)) {
            return Optional.empty();
        }
        try {
            ProducerSnapshots.Loaded stored = integrity.snapshots().load(offset);
            // A transaction in an older snapshot would stay open if its marker has expired.
            boolean usable = stored != null && (stored.offset() >= removals.endOffset() || !isLocalFrom(startOffset));
            if (stored != null && !usable) {
                stored.table().discard();
            }
            ProducerTable table = usable ? stored.table() : ProducerMemory.PROCESS.newTable();
            try {
                long from = usable ? stored.offset() : startOffset;
                for (int i = segments.floor(from); i <= segments.floor(offset); i++) {
                    replay(i, from, offset, table);
                }
                return Optional.of(ProducerSnapshot.write(table));
            } finally {
                table.discard();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private void replay(int index, long fromOffset, long toOffset, ProducerTable table) {
        Segment segment = segments.get(index);
        lease(segment);
        try {
            BatchScan scan = segment.find(fromOffset, limit(index), BatchScan.threadWindow());
            for (boolean more = scan != null; more && scan.lastOffset() < toOffset; more = scan.next()) {
                ControlRecord control = scan.control();
                table.onBatch(scan.header(), scan.at(), control);
            }
            if (scan != null && scan.fault() != null) {
                throw new Damage(scan.fault());
            }
        } catch (IOException | InternalError e) {
            throw failed(segment, e);
        } finally {
            release(segment);
        }
    }

    long endOffsetOf(int index) {
        return index + 1 < segments.count() ? segments.get(index + 1).baseOffset() : endOffset;
    }

    SegmentList segments() {
        return segments;
    }

    @Override
    public List<SegmentFacts> facts() {
        List<SegmentFacts> facts = new ArrayList<>(segments.count());
        for (int i = 0; i < segments.count(); i++) {
            Segment segment = segments.get(i);
            Segment next = i + 1 < segments.count() ? segments.get(i + 1) : null;
            long largestMs = (next == null ? lastSegmentTime : segment.latest()).timestampMs();
            long writtenMs = next == null ? segment.createdMs() : next.createdMs();
            if (largestMs < 0) { // Format v0 has no timestamps.
                largestMs = writtenMs;
            }
            if (next != null
                    && damageIn(segment.baseOffset(), next.baseOffset()).stream()
                            .anyMatch(DamagedRange::isPending)) {
                // The missing batches may be the newest, and a leader's retention deletes them on every replica.
                largestMs = Math.max(largestMs, next.createdMs());
            }
            facts.add(new SegmentFacts(
                    segment.baseOffset(),
                    next == null ? endOffset : next.baseOffset(),
                    limit(i),
                    segment.indexEntries(),
                    segment.firstTimestampMs(),
                    largestMs,
                    writtenMs));
        }
        return facts;
    }

    @Override
    public long startOffset() {
        return startOffset;
    }

    @Override
    public long localStartOffset() {
        return Math.max(startOffset, evicted.endOffset());
    }

    @Override
    public EvictedRange evicted() {
        return evicted.within(startOffset, endOffset);
    }

    /** Throws if a record at or above the offset is evicted. */
    void requireLocal(long offset) {
        if (!isLocalFrom(offset)) {
            throw notLocal();
        }
    }

    RemoteLog remote() {
        return remote.orElseThrow(this::notLocal);
    }

    private NotLocalException notLocal() {
        return NotLocalException.unavailable(
                "offsets " + startOffset + " to " + (evicted.endOffset() - 1) + " of " + name
                        + " exist, but are not on this disk",
                null);
    }

    /** Whether the segment is sealed, and neither a repair nor an operator still has to deal with it. */
    boolean isSettled(int index) {
        Segment segment = segments.get(index);
        return index + 1 < segments.count()
                && !segment.integrity().isSuspect()
                && damageIn(segment.baseOffset(), endOffsetOf(index)).stream().allMatch(DamagedRange::isAccepted);
    }

    /** What retention chooses from: the chunks of the evicted range, and then the segments. */
    List<SegmentFacts> parts() {
        List<SegmentFacts> parts = new ArrayList<>();
        if (!isLocalFrom(startOffset)) {
            for (SegmentFacts part : remote.map(copy -> copy.parts(startOffset, evicted.endOffset()))
                    .orElse(List.of(evicted().asSegment()))) {
                // Format v0 has no timestamps, and must not count as old.
                long largestMs = part.largestTimestampMs() < 0 ? evicted.maxTimestampMs() : part.largestTimestampMs();
                parts.add(new SegmentFacts(part.baseOffset(), part.endOffset(), part.sizeInBytes(), 0, -1, largestMs));
            }
        }
        parts.addAll(facts());
        return parts;
    }

    /** The evicted range after {@link PartitionLog#evictBelow}. */
    EvictedRange evictedBelow(long offset) {
        EvictedRange range = evicted();
        List<SegmentFacts> facts = facts();
        for (int i = segments.floor(startOffset); isSettled(i) && endOffsetOf(i) <= offset; i++) {
            range = new EvictedRange(
                    startOffset,
                    endOffsetOf(i),
                    range.sizeInBytes() + limit(i),
                    Math.max(range.maxTimestampMs(), facts.get(i).largestTimestampMs()),
                    epochs);
        }
        return range;
    }

    @Override
    public long endOffset() {
        return endOffset;
    }

    @Override
    public long lastStableOffset() {
        return lastStableOffset;
    }

    @Override
    public int lastEpoch() {
        return epochs.lastEpoch();
    }

    @Override
    public long sizeInBytes() {
        return localSizeInBytes + evicted().sizeInBytes();
    }

    @Override
    public long localSizeInBytes() {
        return localSizeInBytes;
    }

    @Override
    public long sizeFrom(long offset) {
        long from = Math.max(offset, startOffset);
        if (from >= endOffset) {
            return 0;
        }
        if (from == startOffset && from < localStartOffset()) {
            return sizeInBytes();
        }
        if (!isLocalFrom(from)) {
            return remote().sizeInBytes(from, evicted.endOffset()) + localSizeInBytes;
        }
        int first = segments.floor(from);
        long bytes = 0;
        for (int i = first + 1; i < segments.count(); i++) {
            bytes += limit(i);
        }
        Segment segment = segments.get(first);
        BatchScan found = withLease(segment, () -> segment.find(from, limit(first), WINDOW.get()));
        return found == null ? bytes : bytes + limit(first) - found.position();
    }

    @Override
    public long maxProducerId() {
        return maxProducerId;
    }

    @Override
    public Optional<TimestampOffset> maxTimestamp() {
        TimestampOffset best = null;
        for (int i = segments.floor(startOffset); i < segments.count(); i++) {
            TimeMark mark = i == segments.count() - 1
                    ? lastSegmentTime
                    : segments.get(i).latest();
            if (mark.timestampMs() >= 0 && mark.lastOffset() < startOffset) {
                mark = latestFrom(segments.get(i), startOffset, limit(i));
            }
            if (mark.timestampMs() >= 0 && (best == null || mark.timestampMs() > best.timestampMs())) {
                best = new TimestampOffset(mark.timestampMs(), mark.baseOffset());
            }
        }
        Optional<TimestampOffset> local = Optional.ofNullable(best);
        long localMs = best == null ? -1 : best.timestampMs();
        return !isLocalFrom(startOffset) && localMs <= evicted.maxTimestampMs()
                ? remote().maxTimestamp(startOffset, evicted.endOffset())
                        .filter(found -> found.timestampMs() >= localMs)
                        .or(() -> local)
                : local;
    }

    /** The largest timestamp when the batch that has the segment's largest one is below the log start. */
    private TimeMark latestFrom(Segment segment, long fromOffset, int limit) {
        TimeMark best = TimeMark.NONE;
        lease(segment);
        try {
            BatchScan scan = segment.find(fromOffset, limit, WINDOW.get());
            for (boolean more = scan != null; more; more = scan.next()) {
                if (scan.maxTimestamp() > best.timestampMs()) {
                    best = new TimeMark(scan.maxTimestamp(), scan.baseOffset(), scan.lastOffset());
                }
            }
            return best;
        } catch (IOException | InternalError e) {
            throw failed(segment, e);
        } finally {
            release(segment);
        }
    }

    @Override
    public Optional<LogSlice> read(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        return read(offset, belowDamage(offset, upperOffset), bytesMax, atLeastOne, Check.COLD);
    }

    @Override
    public Optional<LogSlice> readForConsumer(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        return read(offset, belowDamage(offset, upperOffset), bytesMax, atLeastOne, Check.COLD_ONCE);
    }

    @Override
    public Optional<LogSlice> readVerified(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        return read(offset, belowDamage(offset, upperOffset), bytesMax, atLeastOne, Check.ALL);
    }

    @Override
    public Optional<LogSlice> readForRepair(long offset, long upperOffset, int bytesMax) {
        return read(offset, upperOffset, bytesMax, true, Check.ALL);
    }

    @Override
    public Optional<MemorySlice> readRecent(long offset, int bytesMax, boolean atLeastOne, boolean verified) {
        return offset < localStartOffset() || !damageIn(offset, endOffset).isEmpty()
                ? Optional.empty()
                : recent.read(offset, bytesMax, atLeastOne, verified);
    }

    /** Ends a read before the next pending range, because a client would skip its placeholders. */
    private long belowDamage(long offset, long upperOffset) {
        return belowDamage(offset, upperOffset, false);
    }

    /** A consumer's fetch also ends before a loss that no operator has accepted. */
    long belowDamage(LogFetch fetch) {
        return belowDamage(fetch.offset(), fetch.upperOffset(), fetch.kind().isConsumer());
    }

    private long belowDamage(long offset, long upperOffset, boolean consumer) {
        long upper = upperOffset;
        for (int i = 0; i < damage.size(); i++) {
            DamagedRange range = damage.get(i);
            boolean stops = consumer ? !range.isAccepted() : range.isPending();
            if (stops && range.endOffset() > offset && range.affectedOffset() < upper) {
                upper = range.affectedOffset();
                if (upper <= offset && offset < upperOffset) {
                    throw range.isPending() ? awaitsRepair(range) : new UnacceptedLoss(describe(range) + " are lost");
                }
            }
        }
        return upper;
    }

    private StorageFault awaitsRepair(DamagedRange range) {
        String text = describe(range) + " are damaged and await a repair";
        return new StorageFault(text, new Damage(text));
    }

    private String describe(DamagedRange range) {
        return "offsets " + range.affectedOffset() + " to " + (range.endOffset() - 1) + " of " + name;
    }

    @Override
    public LogFetches fetches(Executor closer) {
        return new LogFetches(this, closer);
    }

    @Override
    public Path logDirectory() {
        return segments.last().path().getParent().getParent();
    }

    /** Whether the log has offsets from this one up to the upper one. Throws if it lies outside the log. */
    boolean hasOffsets(long offset, long upperOffset) {
        if (offset < startOffset || offset > endOffset) {
            throw new IllegalArgumentException(
                    "offset " + offset + " of " + name + " is not in [" + startOffset + ", " + endOffset + "]");
        }
        return offset < Math.min(upperOffset, endOffset);
    }

    /** Whether batches from the {@link RemoteLog} are within the limits of a read. */
    static boolean fits(LogSlice found, long upperOffset, int bytesMax, boolean atLeastOne) {
        return found.firstBatchOffset() < upperOffset && (atLeastOne || found.sizeInBytes() <= bytesMax);
    }

    private Optional<LogSlice> read(long offset, long upperOffset, int bytesMax, boolean atLeastOne, Check check) {
        if (!hasOffsets(offset, upperOffset)) {
            return Optional.empty();
        }
        if (!isLocalFrom(offset)) {
            LogSlice found = remote().read(offset, evicted.endOffset(), upperOffset, bytesMax)
                    .orElse(null);
            if (found == null) {
                return read(evicted.endOffset(), upperOffset, bytesMax, atLeastOne, check);
            }
            if (fits(found, upperOffset, bytesMax, atLeastOne)) {
                return Optional.of(found);
            }
            found.close();
            return Optional.empty();
        }
        for (int i = segments.floor(offset); i < segments.count(); i++) {
            Segment segment = segments.get(i);
            if (segment.baseOffset() >= upperOffset || (!atLeastOne && !segment.hasDescriptor())) {
                return Optional.empty();
            }
            lease(segment);
            try {
                SegmentRange range = find(i, offset, upperOffset, bytesMax, atLeastOne, check, ScanStart.SEGMENT);
                if (range != null) {
                    return range.isEmpty() ? Optional.empty() : Optional.of(range.lease(Runnable::run));
                }
            } finally {
                release(segment);
            }
        }
        return Optional.empty();
    }

    /** What a read gets from a segment that the caller has leased; null if its batches all end below the offset. */
    SegmentRange find(
            int index, long offset, long upperOffset, int bytesMax, boolean atLeastOne, Check check, ScanStart start) {
        Segment segment = segments.get(index);
        try {
            int limit = limit(index);
            BatchScan found = segment.find(offset, limit, WINDOW.get(), start);
            if (found == null) {
                verify(index, offset, Long.MAX_VALUE, limit, limit, check, start);
                return null;
            }
            long base = found.baseOffset();
            int from = (int) found.position();
            if (base >= upperOffset) {
                verify(index, offset, base, from, from + found.sizeInBytes(), check, start);
                return new SegmentRange(segment, from, from, base);
            }
            int bytes = sizeOfSlice(index, found, limit, upperOffset, bytesMax, atLeastOne, start);
            int to = bytes == 0 ? from : verify(index, offset, base, from, from + bytes, check, start);
            return new SegmentRange(segment, from, to, base);
        } catch (IOException | InternalError e) {
            throw failed(segment, e);
        }
    }

    /** Whether this view has the batches that another one has found. A truncation, a compaction and a repair all replace the segment. */
    boolean contains(SegmentRange range) {
        int index = segments.floor(range.firstBatchOffset());
        return segments.get(index) == range.segment() && range.to() <= limit(index);
    }

    /** The offset after the batches. Needs a lease. */
    long endOffsetOf(SegmentRange range, ScanStart start) {
        return withLease(
                range.segment(), () -> range.segment().endOffsetOf(range.from(), range.to(), WINDOW.get(), start));
    }

    <T> T withLease(Segment segment, DiskWatch.Work<T, IOException> work) {
        lease(segment);
        try {
            return work.run();
        } catch (IOException | InternalError e) {
            throw failed(segment, e);
        } finally {
            release(segment);
        }
    }

    /** Returns the position up to which the batches may be served. Recent ones are in the page cache, and are verified only after a gap. */
    private int verify(int index, long offset, long firstBatchOffset, int from, int to, Check check, ScanStart start)
            throws IOException {
        SegmentIntegrity segment = segments.get(index).integrity();
        boolean afterGap = firstBatchOffset > offset;
        if (check != Check.ALL && !afterGap && !segment.isCold(from)) {
            return to;
        }
        int intact = segment.verify(
                new SegmentIntegrity.Read(
                        offset,
                        from,
                        to,
                        afterGap,
                        Math.max(to, limit(index)),
                        endOffsetOf(index),
                        check == Check.COLD_ONCE,
                        start),
                epochs::epochAt,
                at -> !damageIn(at, at + 1).isEmpty());
        if (segment.isSuspect()) {
            integrity.onSuspect();
        }
        return intact;
    }

    private int sizeOfSlice(
            int index, BatchScan found, int limit, long upperOffset, int bytesMax, boolean atLeastOne, ScanStart start)
            throws IOException {
        Segment segment = segments.get(index);
        int from = (int) found.position();
        int firstBytes = found.sizeInBytes();
        int bytes;
        boolean allBelowUpper = endOffsetOf(index) <= upperOffset;
        if (allBelowUpper && limit - from <= bytesMax) {
            bytes = limit - from;
        } else if (firstBytes > bytesMax) {
            bytes = 0;
        } else {
            long upper = allBelowUpper ? Long.MAX_VALUE : upperOffset;
            bytes = segment.endOfRange(from, upper, bytesMax, limit, WINDOW.get(), start) - from;
        }
        return bytes > 0 ? bytes : atLeastOne ? firstBytes : 0;
    }

    @Override
    public long endIfTruncated(long offset) {
        if (offset <= startOffset || offset >= endOffset) {
            return Math.min(offset, endOffset);
        }
        if (!isLocalFrom(offset)) {
            return remote().endOffset(startOffset, offset);
        }
        int index = segments.floor(offset);
        Segment segment = segments.get(index);
        return Math.max(startOffset, withLease(segment, () -> segment.endBelow(offset, limit(index), WINDOW.get())));
    }

    @Override
    public Optional<LogSlice> batchAtOrAfter(long timestampMs) {
        if (timestampMs <= evicted.maxTimestampMs() && !isLocalFrom(startOffset)) {
            LogSlice found = remote().batchAtOrAfter(startOffset, evicted.endOffset(), timestampMs)
                    .orElse(null);
            if (found != null) {
                return Optional.of(found);
            }
        }
        for (int i = segments.floor(startOffset); i < segments.count(); i++) {
            Segment segment = segments.get(i);
            TimeMark mark = i == segments.count() - 1 ? lastSegmentTime : segment.latest();
            if (mark.timestampMs() < timestampMs) {
                continue;
            }
            lease(segment);
            try {
                BatchScan found = segment.findTime(timestampMs, startOffset, limit(i), WINDOW.get());
                if (found != null) {
                    long base = found.baseOffset();
                    int from = (int) found.position();
                    refuseAfterDamage(base);
                    int to = verify(i, base, base, from, from + found.sizeInBytes(), Check.COLD, ScanStart.SEGMENT);
                    return Optional.of(new SegmentRange(segment, from, to, base).lease(Runnable::run));
                }
            } catch (IOException | InternalError e) {
                throw failed(segment, e);
            } finally {
                release(segment);
            }
        }
        refuseAfterDamage(endOffset);
        return Optional.empty();
    }

    /** If a search by time ends right after a pending range, the result may lie within it. */
    private void refuseAfterDamage(long offset) {
        for (DamagedRange range : damageIn(offset - 1, offset)) {
            if (range.isPending()) {
                throw awaitsRepair(range);
            }
        }
    }

    @Override
    public List<AbortedTxn> abortedIn(long fromOffset, long toOffset) {
        return abortedIn(fromOffset, toOffset, Integer.MAX_VALUE);
    }

    @Override
    public List<AbortedTxn> abortedIn(long fromOffset, long toOffset, int countMax) {
        try {
            List<AbortedTxn> found = new ArrayList<>();
            for (Aborted entry : AbortedSearch.overlapping(segments, fromOffset, toOffset, countMax)) {
                found.add(new AbortedTxn(entry.producerId(), entry.firstOffset(), entry.lastOffset()));
            }
            if (!isLocalFrom(fromOffset)) {
                found.addAll(
                        remote().aborted(Math.max(fromOffset, startOffset), evicted.endOffset(), toOffset, countMax));
                return found.stream()
                        .sorted(Comparator.comparingLong(AbortedTxn::firstOffset))
                        .limit(countMax)
                        .toList();
            }
            return List.copyOf(found);
        } catch (SegmentGone e) {
            throw new StaleViewException(name, e);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    @Override
    public List<AbortedTxn> abortedIn(LogSlice slice) {
        long fromOffset = slice.firstBatchOffset();
        if (slice instanceof RemoteLog.Slice cached) {
            return abortedIn(fromOffset, cached.endOffset());
        }
        return AbortedSearch.readsFile(segments, fromOffset, Long.MAX_VALUE)
                ? abortedIn(fromOffset, endOffsetOf(((SegmentSlice) slice).range(), ScanStart.SEGMENT))
                : List.of();
    }

    @Override
    public long abortedCount() {
        long count = 0;
        for (int i = 0; i < segments.count(); i++) {
            count += segments.get(i).aborted().count();
        }
        return count;
    }

    @Override
    public int epochAt(long offset) {
        return epochs.epochAt(offset);
    }

    @Override
    public Optional<EpochEnd> endOfEpoch(int epoch) {
        return epochs.endOf(epoch, endOffset).map(end -> new EpochEnd(end.epoch(), end.endOffset()));
    }

    @Override
    public OptionalLong startOfEpoch(int epoch) {
        return epochs.startOf(epoch);
    }

    int limit(int index) {
        int now = segments.get(index).size();
        return index == segments.count() - 1 ? Math.min(lastSegmentBytes, now) : now;
    }

    private void lease(Segment segment) {
        try {
            if (!segment.retain()) {
                throw new StaleViewException(name, segment.baseOffset());
            }
        } catch (IOException e) {
            throw failed(segment, e);
        }
    }

    private void release(Segment segment) {
        try {
            segment.release();
        } catch (IOException | InternalError e) {
            throw failed(e);
        }
    }

    RuntimeException failed(Segment segment, Throwable e) {
        segment.integrity().onFailure(e);
        return e instanceof SegmentGone gone ? new StaleViewException(name, gone) : failed(e);
    }

    private StorageFault failed(Throwable e) {
        integrity.onSuspect();
        return new StorageFault("cannot read log " + name + ": " + FileReason.of(e), e);
    }

    @Override
    public String toString() {
        return name + "[" + startOffset + ", " + endOffset + "), stable below " + lastStableOffset;
    }
}
