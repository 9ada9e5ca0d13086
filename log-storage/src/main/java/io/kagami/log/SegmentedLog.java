package io.kagami.log;

import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.CleaningFailed;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.Round;
import io.kagami.log.clean.core.DirtyRange;
import io.kagami.log.clean.core.RetentionPlan;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.Pause;
import io.kagami.log.core.Placeholders;
import io.kagami.log.core.ProducerCheck;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerEntry.Batch;
import io.kagami.log.core.ProducerFault;
import io.kagami.log.core.ProducerFault.Reason;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.core.ProducerTable.Aborted;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskAction;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileReason;
import io.kagami.log.disk.WriteBuffer;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A log as a list of segments. An {@link InternalError} is what the JVM makes of a page of a mapped index that the disk cannot give. One
 * writer thread; {@link #force()} may come from any thread, so that waiting for a disk need not
 * hold up appends.
 */
final class SegmentedLog implements PartitionLog {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedLog.class);

    private final LogName name;
    private final UUID topicId;
    private final InstantSource clock;
    private final SegmentChain chain;
    private final RecoveryPoint recovery;
    private final LogCleaning cleaning;
    private final RemovalCheckpoint removals;
    private final DigestCheckpoint digests;
    private final EvictionCheckpoint eviction;
    private final DamageCheckpoint damage;
    private final ResumeCheckpoint resume;
    private final LogIntegrity integrity;
    private final DiskSpace space;
    private volatile LogOptions options;
    private long startOffset;
    private long endOffset;
    private EpochHistory epochs;
    private Optional<RemoteLog> remote = Optional.empty();
    private RecentAppends recent = RecentAppends.NONE;
    private volatile ProducerTable producers;
    private final ProducerSnapshots snapshots;
    private volatile SegmentedView view;
    private final Fence fence;
    private volatile long forcedMs;
    private FlushLoop flusher;
    private CompletableFuture<Void> snapshotFlush = CompletableFuture.completedFuture(null);
    private volatile CompletableFuture<Void> resumeFlush = CompletableFuture.completedFuture(null);
    private Consumer<PartitionLog> onChanged;
    private boolean released;
    private boolean resumePointLost;

    /** A crash can undo the roll that follows a link, in either of the two logs. */
    private boolean activeMayBeShared = true;

    private volatile boolean moved;

    SegmentedLog(
            Disk disk,
            Path directory,
            LogName name,
            UUID topicId,
            LogOptions options,
            InstantSource clock,
            RecoveryPoint.Written written,
            LogLoader.State state,
            long recoveryPoint,
            long cleanedTo,
            RemovedSegments removed) {
        this.name = name;
        this.topicId = topicId;
        this.options = options;
        this.clock = clock;
        this.chain = new SegmentChain(disk, directory, options.segmentSettings(), state.segments(), removed);
        long flushed = Math.max(
                recoveryPoint,
                state.resumed().map(ResumeCheckpoint.Position::offset).orElse(0L));
        this.recovery = new RecoveryPoint(name, written, Math.min(flushed, state.endOffset()), state.startOffset());
        this.resume = new ResumeCheckpoint(this, disk, directory, state.resumed());
        this.cleaning = new LogCleaning(this, chain, recovery, cleanedTo);
        this.removals = new RemovalCheckpoint(disk, directory, state.removedEnd(), cleanedTo, state.endOffset());
        this.digests = new DigestCheckpoint(disk, directory, state.digest());
        this.eviction = new EvictionCheckpoint(disk, directory, state.evicted());
        this.damage = new DamageCheckpoint(disk, directory, state.damage());
        this.integrity = new LogIntegrity(this, state.damage().stream().anyMatch(DamagedRange::isPending));
        this.startOffset = state.startOffset();
        this.endOffset = state.endOffset();
        this.epochs = state.epochs();
        this.producers = state.producers();
        this.snapshots = state.snapshots();
        this.fence = new Fence(name, directory);
        this.space = disk.space(directory.getParent());
        this.forcedMs = clock.millis();
        publish();
    }

    @Override
    public LogName name() {
        return name;
    }

    @Override
    public UUID topicId() {
        return topicId;
    }

    @Override
    public DiskSpace space() {
        return space;
    }

    @Override
    public SegmentedView view() {
        return view;
    }

    @Override
    public ProducerTable producers() {
        return producers;
    }

    @Override
    public boolean offline() {
        return fence.fault() != null;
    }

    @Override
    public boolean readable() {
        return fence.readable();
    }

    @Override
    public Optional<StorageFault> fault() {
        return Optional.ofNullable(fence.fault());
    }

    @Override
    public void retire() {
        fence.retire();
    }

    /** Whether the writer is through with it, so that its files may be opened anew. Any thread. */
    boolean retired() {
        return fence.retired();
    }

    /** The names of the files are known to be durable; called before the log is used. */
    void onDirectoryFlushed() {
        chain.onDirectoryFlushed();
    }

    /** Called before the log is used. The listener is told when the log has gone offline, may be damaged or has new options. */
    SegmentedLog attach(FlushLoop loop, Consumer<PartitionLog> listener) {
        onChanged = listener;
        flusher = loop;
        integrity.noticeSuspects();
        return this;
    }

    @Override
    public Appended append(ByteBuffer batches, int leaderEpoch) {
        requireOnline();
        leaveSharedSegment();
        long next = endOffset;
        int limit = batches.limit();
        ProducerCheck check = new ProducerCheck(producers);
        Batch original = null;
        boolean news = false;
        for (int at = batches.position(); at < limit; at += BatchHeader.sizeInBytes(batches, at)) {
            requireWhole(batches, at);
            if (BatchHeader.magic(batches, at) != 2) {
                throw new IllegalArgumentException(
                        "only v2 batches are appended to " + name + ", not v" + BatchHeader.magic(batches, at));
            }
            BatchHeader.stampBaseOffset(batches, at, next);
            BatchHeader.stampLeaderEpoch(batches, at, leaderEpoch);
            next = BatchHeader.lastOffset(batches, at) + 1;
            Batch found = check.onBatch(batches, at, ControlRecord.of(batches, at));
            original = original == null ? found : original;
            news |= found == null;
        }
        if (original == null) {
            return write(batches, endOffset);
        }
        if (news) {
            throw new ProducerFault(
                    Reason.OUT_OF_ORDER_SEQUENCE, "some of these batches are in " + name + " already, others are not");
        }
        batches.position(limit);
        return new Appended(original.firstOffset(), endOffset, 0, true, original.timestampMs());
    }

    @Override
    public Appended appendMirrored(ByteBuffer batches) {
        return appendMirroredUpTo(Integer.MAX_VALUE, batches).orElseThrow();
    }

    @Override
    public Optional<Appended> appendMirroredUpTo(int leaderEpoch, ByteBuffer batches) {
        return appendCopy(leaderEpoch, batches, null);
    }

    @Override
    public Optional<Appended> appendUncached(int leaderEpoch, ByteBuffer batches, CompletionStage<?> keptUntil) {
        return appendCopy(leaderEpoch, batches, keptUntil);
    }

    /** @param keptUntil null to write through the page cache */
    private Optional<Appended> appendCopy(int leaderEpoch, ByteBuffer batches, CompletionStage<?> keptUntil) {
        requireOnline();
        leaveSharedSegment();
        long maxTimestampMs = 0;
        long next = endOffset;
        int limit = batches.limit();
        for (int at = batches.position(); at < limit; at += BatchHeader.sizeInBytes(batches, at)) {
            requireWhole(batches, at);
            if (BatchHeader.leaderEpoch(batches, at) > leaderEpoch) {
                return Optional.empty();
            }
            long base = BatchHeader.baseOffset(batches, at);
            if (base < next) {
                throw new IllegalArgumentException("batch with base offset " + base + " does not continue " + name
                        + ", which ends at " + next + " with the batches before it");
            }
            next = base + BatchHeader.lastOffsetDelta(batches, at) + 1;
            maxTimestampMs = Math.max(maxTimestampMs, BatchHeader.maxTimestamp(batches, at));
        }
        long baseOffset = batches.hasRemaining() ? BatchHeader.baseOffset(batches, batches.position()) : endOffset;
        return Optional.of(
                fitsActiveSegment(batches.remaining(), next - 1, maxTimestampMs)
                        ? writeWithoutRoll(batches, baseOffset, keptUntil)
                        : write(batches, baseOffset));
    }

    @Override
    public Optional<Appended> appendReplicated(int leaderEpoch, ByteBuffer batches, long leaderRemovedEnd) {
        if (leaderRemovedEnd <= endOffset) {
            return appendMirroredUpTo(leaderEpoch, batches);
        }
        requireOnline();
        try {
            removals.reserve(leaderRemovedEnd);
        } catch (IOException e) {
            throw goOffline(Fence.APPEND, e);
        }
        Optional<Appended> appended = appendMirroredUpTo(leaderEpoch, batches);
        removals.onRemoved(Math.min(leaderRemovedEnd, endOffset));
        publish();
        return appended;
    }

    @Override
    public boolean appendLinked(LogView original, long baseOffset) {
        requireOnline();
        SegmentedView other = (SegmentedView) original;
        int index = other.segments().floor(baseOffset);
        Segment segment = other.segments().get(index);
        if (segment.baseOffset() != baseOffset
                || index + 1 == other.segments().count()
                || (view.sizeInBytes() > 0 && endOffset != baseOffset)
                || !other.damage().isEmpty()
                || segment.integrity().isSuspect()) {
            return false;
        }
        SegmentLink link = new SegmentLink(chain.disk(), chain.directory(), segment);
        long linkedEnd = other.segments().get(index + 1).baseOffset();
        ByteBuffer linkedProducers = other.producersAt(linkedEnd).orElse(null);
        try {
            boolean linked = linkedProducers != null && link.stage() && adopt(baseOffset, linkedEnd);
            link.discard();
            if (linked) {
                continueAfter(other, baseOffset, linkedEnd, linkedProducers);
            }
            publish();
            return linked;
        } catch (IOException | ProducerSnapshot.Unreadable | InternalError e) {
            throw goOffline(Fence.APPEND, e);
        }
    }

    private boolean adopt(long baseOffset, long linkedEnd) throws IOException {
        if (endOffset != baseOffset) {
            restartAt(baseOffset);
        } else if (chain.active().size() > 0) {
            roll(clock.millis());
        }
        return chain.adopt(SegmentLink.STAGED, linkedEnd, clock.millis());
    }

    /** Takes from the other log what an append of the linked batches would have derived. */
    private void continueAfter(SegmentedView other, long baseOffset, long linkedEnd, ByteBuffer linkedProducers)
            throws IOException, ProducerSnapshot.Unreadable {
        long removedEnd = Math.min(other.removals().endOffset(), linkedEnd);
        if (removedEnd > baseOffset) {
            removals.reserve(removedEnd);
            removals.onRemoved(removedEnd);
        }
        ProducerTable table = ProducerMemory.PROCESS.newTable();
        ProducerSnapshot.read(linkedProducers, linkedEnd, table);
        producers.discard();
        producers = table;
        for (EpochHistory.Entry entry : other.epochs()
                .truncateFromStart(baseOffset)
                .truncateFromEnd(linkedEnd)
                .entries()) {
            epochs = epochs.assign(entry.epoch(), entry.startOffset());
        }
        endOffset = linkedEnd;
        snapshots.take(endOffset, producers);
    }

    private void leaveSharedSegment() {
        try {
            if (activeMayBeShared
                    && chain.active().size() > 0
                    && chain.disk().exists(chain.active().path())
                    && chain.disk().isShared(chain.active().path())) {
                roll(clock.millis());
            }
            activeMayBeShared = false;
        } catch (IOException e) {
            throw goOffline(Fence.APPEND, e);
        }
    }

    /** Whether no batch of an append can roll the segment, which saves a pass over their headers. */
    private boolean fitsActiveSegment(int bytes, long lastOffset, long maxTimestampMs) {
        Segment active = chain.active();
        int indexEntriesMax = bytes / Math.max(BatchHeader.V0_MIN, active.indexIntervalBytes()) + 1;
        return active.size() > 0
                && !active.isFullFor(0, indexEntriesMax, bytes, lastOffset, options.segmentBytes())
                && active.ageMs(maxTimestampMs, clock.millis()) <= options.rollMs(active.baseOffset());
    }

    private Appended writeWithoutRoll(ByteBuffer batches, long baseOffset, CompletionStage<?> keptUntil) {
        int bytes = batches.remaining();
        try {
            writeRun(batches, batches.position(), batches.limit(), keptUntil);
        } catch (IOException | InternalError e) {
            throw goOffline(Fence.APPEND, e);
        }
        publish();
        batches.position(batches.limit());
        return new Appended(baseOffset, endOffset, bytes);
    }

    @Override
    public List<ProducerEntry> abortOpen(int leaderEpoch) {
        requireOnline();
        return PromotionMarks.abortOpen(this, producers, leaderEpoch, clock.millis());
    }

    @Override
    public void commitOpen(int leaderEpoch, Predicate<ProducerEntry> which) {
        requireOnline();
        PromotionMarks.end(
                this,
                producers.openEntries().stream().filter(which).toList(),
                ControlRecord.COMMIT,
                leaderEpoch,
                clock.millis());
    }

    @Override
    public void resetProducers(int leaderEpoch) {
        resetProducers(leaderEpoch, -1);
    }

    @Override
    public void resetProducers(int leaderEpoch, int aliasNamespace) {
        requireOnline();
        try {
            PromotionMarks.reset(this, chain.list(), leaderEpoch, aliasNamespace, clock.millis());
        } catch (IOException | InternalError e) {
            throw goOffline("read the end of", e);
        }
    }

    @Override
    public void skipTo(int leaderEpoch, long newEnd) {
        requireOnline();
        try {
            PromotionMarks.skipTo(this, chain.list(), leaderEpoch, newEnd);
        } catch (IOException | InternalError e) {
            throw goOffline("read the end of", e);
        }
    }

    private void requireWhole(ByteBuffer batches, int at) {
        String wrong = BatchWalker.faultOrTorn(batches, at);
        if (wrong != null) {
            throw new IllegalArgumentException(
                    "batch at byte " + (at - batches.position()) + " cannot be appended to " + name + ": " + wrong);
        }
    }

    /** Writes checked batches in runs, one for each segment. */
    private Appended write(ByteBuffer batches, long baseOffset) {
        int start = batches.position();
        int limit = batches.limit();
        int runStart = start;
        int entries = 0;
        Segment active = chain.active();
        long since = active.bytesSinceEntry();
        long nowMs = clock.millis();
        try {
            for (int at = start; at < limit; ) {
                int size = BatchHeader.sizeInBytes(batches, at);
                long last = BatchHeader.lastOffset(batches, at);
                boolean full = chain.isFullFor(at - runStart, entries, size, last, nowMs, options);
                // The marker of a stop is no write. A roll would expose updates to the cleaner that the source still
                // has.
                boolean stop = BatchHeader.control(batches, at) && BatchHeader.producerId(batches, at) < 0;
                if (full || (!stop && chain.isDue(BatchHeader.maxTimestamp(batches, at), nowMs, options))) {
                    writeRun(batches, runStart, at, null);
                    chain.rollFor(batches, at, endOffset, nowMs);
                    snapshots.take(endOffset, producers);
                    active = chain.active();
                    runStart = at;
                    entries = 0;
                    since = 0;
                }
                if (since > active.indexIntervalBytes()) {
                    entries++;
                    since = 0;
                }
                since += size;
                at += size;
            }
            writeRun(batches, runStart, limit, null);
        } catch (IOException | InternalError e) {
            throw goOffline(Fence.APPEND, e);
        }
        publish();
        batches.position(limit);
        return new Appended(baseOffset, endOffset, limit - start);
    }

    private void writeRun(ByteBuffer batches, int from, int to, CompletionStage<?> keptUntil) throws IOException {
        if (from == to) {
            return;
        }
        Segment active = chain.active();
        Optional<WriteBuffer> copy =
                active.write(batches.duplicate().position(from).limit(to), keptUntil == null);
        copy.ifPresent(buffer -> keptUntil.whenComplete((done, failure) -> buffer.release()));
        long firstOffset = endOffset;
        int position = active.size();
        for (int at = from; at < to; ) {
            int size = BatchHeader.sizeInBytes(batches, at);
            active.learn(batches, at, position);
            if (Placeholders.is(batches, at)) {
                // Recent batches are served unverified, so consumers would skip this loss until a scrub has found it.
                integrity.suspect(active);
            }
            epochs = epochs.assign(BatchHeader.leaderEpoch(batches, at), BatchHeader.baseOffset(batches, at));
            Aborted aborted = producers.onBatch(batches, at, ControlRecord.of(batches, at));
            if (aborted != null) {
                active.appendAborted(aborted);
            }
            endOffset = BatchHeader.lastOffset(batches, at) + 1;
            snapshots.recent().onBatch(size, endOffset, producers);
            position += size;
            at += size;
        }
        active.publish(position);
        copy.ifPresent(buffer -> recent = recent.plus(firstOffset, endOffset, buffer));
    }

    /** Between appends; the snapshot is all that tells of the producers once the segments before it are deleted. */
    private void roll(long nowMs) {
        try {
            chain.roll(endOffset, nowMs);
            snapshots.take(endOffset, producers);
        } catch (IOException | InternalError e) {
            throw goOffline(Fence.ROLL, e);
        }
    }

    @Override
    public void rollIfDue(long nowMs) {
        Segment active = chain.active();
        // or records of long ago, which are older than that when they come, would get a segment at every call
        boolean hasBeenHere = nowMs - active.createdMs() > options.rollMs(active.baseOffset());
        if (fence.fault() == null && hasBeenHere && chain.isDue(nowMs, nowMs, options)) {
            roll(nowMs);
            publish();
        }
    }

    @Override
    public void rollIfActive(long baseOffset) {
        requireOnline();
        if (chain.active().baseOffset() == baseOffset && chain.active().size() > 0) {
            roll(clock.millis());
            publish();
        }
    }

    @Override
    public void onFilledFromCopy() {
        if (options.compactsAndLimitsSize()) {
            rollIfActive(chain.active().baseOffset());
            cleaning.requestCompaction();
        }
    }

    @Override
    public void truncateTo(long newEnd) {
        requireOnline();
        if (newEnd < startOffset || (newEnd == startOffset && newEnd < view.localStartOffset())) {
            restartAt(newEnd);
            return;
        }
        if (newEnd >= endOffset) {
            truncateEpochs(newEnd);
            return;
        }
        view.requireLocal(newEnd);
        long bytesBefore = chain.sizeInBytes();
        recent = RecentAppends.NONE;
        try {
            resumePointLost |= resume.beforeTruncation(newEnd);
            // the cut may fall into a batch or into missing offsets; it does not go below the segment
            recovery.lowerTo(chain.baseOffsetAt(newEnd), newEnd);
            snapshots.removeAbove(newEnd);
            cleaning.lowerTo(newEnd);
            endOffset = chain.cutAt(newEnd, clock.millis());
            epochs = epochs.truncateFromEnd(endOffset);
            cleaning.lowerTo(endOffset); // below what was asked when that lay inside a batch
            snapshots.removeAbove(endOffset);
            if (!producers.unchangedBelow(newEnd)) {
                rebuildProducers();
            }
            snapshots.take(endOffset, producers);
            removals.onTruncated(endOffset);
            damage.onTruncated(endOffset);
        } catch (IOException | InternalError e) {
            throw goOffline("truncate", e);
        }
        if (endOffset < startOffset) {
            restartAt(startOffset); // the batch that holds the log start was cut
            return;
        }
        LOG.atInfo()
                .addKeyValue("log", name)
                .addKeyValue("asked", newEnd)
                .addKeyValue("endOffset", endOffset)
                .addKeyValue("bytesRemoved", bytesBefore - chain.sizeInBytes())
                .log("Log truncated");
        publishCut();
    }

    @Override
    public void renewResumePoint() {
        if (resumePointLost) {
            resumePointLost = false;
            resume.take().ifPresent(Runnable::run);
        }
    }

    /** Only an empty log has an epoch that begins at its end. */
    private void truncateEpochs(long newEnd) {
        EpochHistory kept = epochs.truncateFromEnd(newEnd);
        try {
            if (!kept.equals(epochs)) {
                resume.remove();
            }
        } catch (IOException e) {
            throw goOffline("truncate", e);
        }
        epochs = kept;
        publish();
    }

    private void publishCut() {
        publish();
        recovery.cutIsVisible();
        integrity.noticeSuspects();
    }

    @Override
    public void restartAt(long offset) {
        requireOnline();
        if (offset < 0) {
            throw new IllegalArgumentException("log " + name + " cannot start at " + offset);
        }
        restart(offset, EvictedRange.NONE, ProducerMemory.PROCESS.newTable(), 0);
    }

    @Override
    public void restartAt(LogPrefix prefix, long removedEnd) {
        requireOnline();
        EvictedRange range = prefix.range();
        if (range.isEmpty()) {
            throw new IllegalArgumentException("log " + name + " cannot restart with an empty evicted range");
        }
        ProducerTable table = ProducerMemory.PROCESS.newTable();
        try {
            ProducerSnapshot.read(prefix.producers().slice(), range.endOffset(), table);
        } catch (ProducerSnapshot.Unreadable e) {
            table.discard();
            throw new IllegalArgumentException(
                    "log " + name + " cannot restart with this producer snapshot: " + e.getMessage(), e);
        }
        restart(range.startOffset(), range, table, Math.min(removedEnd, range.endOffset()));
    }

    private void restart(long newStart, EvictedRange range, ProducerTable table, long removedEnd) {
        long offset = Math.max(newStart, range.endOffset());
        table.atLeast(producers.maxProducerId());
        recent = RecentAppends.NONE;
        try {
            resume.remove();
            if (removedEnd > 0) {
                removals.reserve(removedEnd);
                removals.onRemoved(removedEnd);
            }
            digests.removeAbove(newStart);
            recovery.lowerTo(0, newStart); // half way there, the log may end anywhere
            removeLocalSnapshots();
            cleaning.lowerTo(offset);
            chain.restartAt(offset, clock.millis(), () -> {
                storeEvicted(range, table);
                removeLocalSnapshots();
                snapshots.removeBelow(offset);
            });
            removals.onTruncated(range.endOffset());
            damage.onTruncated(0);
        } catch (IOException | InternalError e) {
            table.discard();
            throw goOffline("restart", e);
        }
        producers.discard();
        producers = table;
        epochs = range.epochs();
        startOffset = newStart;
        endOffset = offset;
        recovery.startToWrite(newStart);
        LOG.atInfo().addKeyValue("log", name).addKeyValue("offset", offset).log("Log emptied and restarted");
        publishCut();
    }

    /** Keeps the snapshot at the end of the stored evicted range, which no batch on this disk could rebuild. */
    private void removeLocalSnapshots() throws IOException {
        snapshots.removeAbove(
                eviction.stored().isEmpty() ? -1 : eviction.stored().endOffset());
    }

    private void storeEvicted(EvictedRange range, ProducerTable atItsEnd) throws IOException {
        if (!range.isEmpty()) {
            snapshots.takeUnlessStored(range.endOffset(), atItsEnd);
            snapshots.write();
        }
        eviction.store(range);
    }

    @Override
    public void evictBelow(long offset) {
        requireOnline();
        EvictedRange range = view.evictedBelow(offset);
        if (options.compaction().enabled() || range.endOffset() <= view.localStartOffset()) {
            return;
        }
        try {
            chain.markFirstSegment();
            storeEvicted(range, ProducerRebuild.before(chain.list().floor(range.endOffset()), snapshots, chain.list()));
        } catch (IOException | InternalError e) {
            throw goOffline(Fence.DELETE, e);
        }
        dropBelowStart();
    }

    @Override
    public boolean download(long bytesMax, long removedEnd, Pace pace, Executor writer)
            throws IOException, Pace.Stopped {
        return LogDownload.run(this, bytesMax, removedEnd, pace, writer);
    }

    @Override
    public void readEvictedFrom(RemoteLog copy) {
        remote = Optional.of(copy);
        publish();
    }

    @Override
    public Optional<LogPrefix> evictedPrefix() {
        EvictedRange range = view.evicted();
        if (range.isEmpty()) {
            return Optional.empty();
        }
        try {
            ByteBuffer snapshot = BoundarySnapshot.at(chain.disk(), chain.directory(), range.endOffset())
                    .read();
            return Optional.of(new LogPrefix(range, snapshot));
        } catch (IOException e) {
            if (moved || recovery.isCutting() || view.evicted().endOffset() != range.endOffset()) {
                return Optional.empty();
            }
            throw new StorageFault("cannot read the producers of log " + name + ": " + FileReason.of(e), e);
        }
    }

    @Override
    public void advanceStart(long newStart) {
        requireOnline();
        if (newStart > endOffset) {
            throw new IllegalArgumentException(
                    "log " + name + " cannot start at " + newStart + ", above its end " + endOffset);
        }
        if (newStart > startOffset) {
            try {
                eviction.onStartMoved(newStart);
            } catch (IOException e) {
                throw goOffline(Fence.DELETE, e);
            }
            startOffset = newStart;
            recovery.startToWrite(newStart);
            epochs = epochs.truncateFromStart(newStart);
            dropBelowStart();
        }
    }

    @Override
    public void keepDigest(StartDigest digest) {
        requireOnline();
        if (digest.startOffset() < startOffset || digest.startOffset() > endOffset) {
            throw new IllegalArgumentException(
                    digest + " lies outside log " + name + ", [" + startOffset + ", " + endOffset + "]");
        }
        try {
            digests.store(digest);
        } catch (IOException e) {
            throw goOffline(Fence.DELETE, e);
        }
        if (digest.startOffset() == startOffset) {
            publish();
        }
    }

    @Override
    public void deleteBelow(long offset) {
        advanceStart(offset);
        recovery.writeStart();
        if (startOffset == endOffset && chain.active().size() > 0) {
            // Otherwise a log of one segment would free no space.
            roll(clock.millis());
            dropBelowStart();
        }
        if (options.isBuffer()) {
            // A fast move refills its whole buffer between two sweeps.
            chain.removeDeleted(clock.millis());
        }
    }

    /** Also segments that were appended to when the start passed them, and were kept for that. */
    private void dropBelowStart() {
        List<Segment> dropped =
                chain.dropBelow(Math.max(startOffset, eviction.stored().endOffset()));
        publish();
        if (dropped.isEmpty()) {
            return;
        }
        try {
            // what the dropped batches said of their producers is nowhere else
            snapshots.writeUnlessDurable(chain.list().get(0).baseOffset());
            boolean evicted = startOffset < eviction.stored().endOffset();
            chain.delete(
                    dropped,
                    clock.millis(),
                    evicted ? RemovedSegments.PROMPTLY : options.retention().fileDeleteDelayMs());
            // after their segments: one that a power cut brings back needs what came before it, an open transaction
            // above all
            snapshots.removeBelow(chain.list().get(0).baseOffset());
        } catch (IOException | InternalError e) {
            throw goOffline(Fence.DELETE, e);
        }
    }

    @Override
    public int expireProducers(long nowMs) {
        return fence.fault() == null ? producers.expire(nowMs, options.producerExpiryMs()) : 0;
    }

    @Override
    public long retainedFrom(long nowMs, long bound) {
        return planRetention(nowMs, bound).startOffset();
    }

    private RetentionPlan planRetention(long nowMs, long bound) {
        LogOptions.Retention policy = options.retention();
        long bytesMax =
                policy.bytes() + Math.min(cleaning.surplusBytes(nowMs), Long.MAX_VALUE - Math.max(0, policy.bytes()));
        RetentionPlan.Limits limits = new RetentionPlan.Limits(policy.enabled(), policy.ms(), bytesMax);
        List<SegmentFacts> facts = view.facts();
        if (!view.evicted().isEmpty()) {
            facts.add(0, view.evicted().asSegment());
            RetentionPlan whole = RetentionPlan.of(facts, startOffset, Math.min(bound, endOffset), limits, nowMs);
            // Whatever frees local segments works without the bucket.
            if (whole.segments() > 0
                    || bound <= startOffset
                    || !policy.enabled()
                    || Math.max(policy.ms(), policy.bytes()) < 0) {
                return whole;
            }
            facts = view.parts();
        }
        return RetentionPlan.of(facts, startOffset, Math.min(bound, endOffset), limits, nowMs);
    }

    @Override
    public RetentionPlan retain(long nowMs, long bound) {
        requireOnline();
        RetentionPlan plan = planRetention(nowMs, bound);
        if (plan.segments() == 0) {
            return plan;
        }
        if (plan.all()) {
            roll(nowMs);
        }
        LOG.atInfo()
                .addKeyValue("log", name)
                .addKeyValue("segments", plan.segments())
                .addKeyValue("bytes", plan.bytes())
                .addKeyValue("startOffset", plan.startOffset())
                .log("Retention deletes segments");
        advanceStart(plan.startOffset());
        dropBelowStart();
        return plan;
    }

    @Override
    public Optional<DirtyRange> dirty(long nowMs, long bound) {
        return fence.fault() == null && !integrity.needsRepair() ? cleaning.dirty(nowMs, bound) : Optional.empty();
    }

    @Override
    public Cleaned compact(Compactor compactor, long nowMs, LongSupplier bound, Executor writer)
            throws CleaningFailed, Pace.Stopped {
        return compact(compactor, nowMs, bound, () -> Long.MAX_VALUE, writer);
    }

    @Override
    public Cleaned compact(
            Compactor compactor, long nowMs, LongSupplier bound, LongSupplier removalBound, Executor writer)
            throws CleaningFailed, Pace.Stopped {
        try {
            return cleaning.compact(compactor, nowMs, bound, removalBound, writer);
        } finally {
            integrity.noticeSuspects();
        }
    }

    RemovalCheckpoint removals() {
        return removals;
    }

    DigestCheckpoint digests() {
        return digests;
    }

    EvictionCheckpoint eviction() {
        return eviction;
    }

    /**
     * Swaps a compacted segment in; false when the old ones are no longer all there.
     *
     * @param removedEnd see {@link Round.Swap#replace}; it must have been reserved
     */
    boolean replace(List<Segment> old, Segment cleaned, long removedEnd) {
        requireOnline();
        try {
            resume.beforeReplacing(old.getLast().baseOffset());
            boolean done = chain.replace(
                    old, cleaned, clock.millis(), options.retention().fileDeleteDelayMs());
            if (done && removedEnd > 0) {
                removals.onRemoved(removedEnd);
            }
            publish();
            if (done) {
                chain.checkpoint(cleaned); // Without its checksum, a start after a crash would read the whole log.
                // They can name a transaction whose marker is gone now.
                snapshots.recent().removeBelow(view.endOffsetOf(chain.list().floor(cleaned.baseOffset())));
            }
            if (done && old.size() > 1) {
                snapshots.removeMerged(
                        old.get(0).baseOffset(), old.get(old.size() - 1).baseOffset());
            }
            return done;
        } catch (IOException | InternalError e) {
            throw goOffline("replace segments of", e);
        }
    }

    @Override
    public Optional<LogIntegrity> integrity() {
        return Optional.of(integrity);
    }

    SegmentChain chain() {
        return chain;
    }

    ProducerSnapshots snapshots() {
        return snapshots;
    }

    ResumeCheckpoint resume() {
        return resume;
    }

    DamageCheckpoint damage() {
        return damage;
    }

    long nowMs() {
        return clock.millis();
    }

    void announce() {
        onChanged.accept(this);
    }

    /** Runs a step of a repair. A failure takes the log offline, and recovery completes or undoes the step. */
    void repair(DiskAction step) {
        requireOnline();
        snapshots.recent().clear(); // They may derive from damaged headers.
        try {
            step.run();
        } catch (IOException | InternalError e) {
            throw goOffline("repair", e);
        }
        publish();
    }

    EpochHistory epochs() {
        return epochs;
    }

    void epochs(EpochHistory repaired) {
        epochs = repaired;
    }

    void rollForRepair() throws IOException {
        if (chain.active().size() > 0) {
            chain.rollUnsealed(endOffset, clock.millis());
        }
        snapshots.take(endOffset, producers);
        snapshots.write();
    }

    void rebuildProducers() throws IOException {
        producers.discard();
        producers = ProducerRebuild.at(endOffset, snapshots, chain.list(), producers.maxProducerId());
    }

    /** The batches of the range are about to come from a log that is compacted more or less than this one. */
    void onCompactedElsewhere(long offset, long toOffset, long otherRemovedEnd) throws IOException {
        long removedEnd = Math.min(otherRemovedEnd, toOffset);
        removals.reserve(Math.max(removedEnd, removals.current().endOffset()));
        removals.onRemoved(removedEnd > offset ? removedEnd : 0);
        long replacedTo = Math.max(cleaning.replacedTo(), Math.min(otherRemovedEnd, endOffset));
        cleaning.lowerTo(offset);
        cleaning.onReplacedElsewhere(replacedTo);
        recovery.lowerCleanedOffset(offset);
    }

    /** End of the last compaction, -1 when there was none. Any thread. */
    long cleanedTo() {
        return cleaning.cleanedTo();
    }

    @Override
    public void reconfigure(LogOptions newOptions) {
        options = newOptions;
        chain.settings(newOptions.segmentSettings());
        onChanged.accept(this);
    }

    @Override
    public LogOptions options() {
        return options;
    }

    @Override
    public void force() {
        force(true);
    }

    /** Forces the segments that are no longer appended to, as a rule long after the kernel has written them. Any thread. */
    void forceSealed() {
        force(false);
    }

    /** As {@link #forceSealed}, but includes an active segment that has aged or {@link Segment#needsFlush needs it}. */
    void forceForCheckpoint(boolean aged) {
        view.segments().all().forEach(chain::checkpoint);
        integrity.noticeSuspects();
        // The flush of a damaged segment would take the log offline, and its repair flushes it anyway.
        if (integrity.suspects().isEmpty()) {
            force(aged || view.segments().last().needsFlush());
        }
    }

    @Override
    public boolean isFlushedBelow(long offset) {
        return recovery.point() >= offset;
    }

    @Override
    public boolean flushDue() {
        return endOffset - recovery.point() >= options.flush().messages();
    }

    @Override
    public CompletionStage<Void> forceSoon() {
        return flusher.force(this);
    }

    @Override
    public Optional<CompletionStage<Void>> flushSnapshots() {
        if (!snapshots.hasPending()) {
            return Optional.empty();
        }
        if (snapshotFlush.isDone()) {
            snapshotFlush = flusher.run(this::writeSnapshots);
        }
        return Optional.of(snapshotFlush);
    }

    @Override
    public CompletionStage<Void> storeResumePoint() {
        if (!isStoringResumePoint()) {
            resume.take().ifPresent(store -> resumeFlush = flusher.runInBackground(store));
        }
        return resumeFlush;
    }

    /** Any thread. */
    boolean isStoringResumePoint() {
        return !resumeFlush.isDone();
    }

    private void writeSnapshots() {
        synchronized (recovery) { // The directory must not be renamed meanwhile.
            try {
                if (!offline()) {
                    snapshots.write();
                }
            } catch (IOException e) {
                LOG.warn("The producer snapshots of {} cannot be stored now: {}", name, FileReason.of(e));
            }
        }
    }

    /** Whether {@code flush.ms} is over for something that was appended. Any thread. */
    boolean flushDue(long nowMs) {
        return options.flush().ms() < Long.MAX_VALUE
                && isUnflushedFor(options.flush().ms(), nowMs);
    }

    /** Whether it has unflushed records, and its last flush is that old. Any thread. */
    boolean isUnflushedFor(long ms, long nowMs) {
        return fence.fault() == null && Pause.of(forcedMs, ms).isOver(nowMs) && view.endOffset() > recovery.point();
    }

    long forcedMs() {
        return forcedMs;
    }

    private void force(boolean activeToo) {
        synchronized (recovery) { // not while the directory loses its name
            if (moved) {
                return; // all that was appended here is on disk there
            }
            requireOnline();
            try {
                long begunMs = clock.millis();
                snapshots.write();
                recovery.force(() -> view, activeToo, chain);
                forcedMs = activeToo ? begunMs : forcedMs;
            } catch (IOException | InternalError e) {
                throw goOffline("force", e);
            }
        }
    }

    /** Returns when no flush is running. After {@link #release}, no further one touches a file. */
    void awaitFlush() {
        synchronized (recovery) {
            assert offline();
        }
    }

    /** All bytes below are on disk. Any thread. */
    long recoveryPoint() {
        return recovery.point();
    }

    /** Whoever holds its monitor keeps the log from being forced. */
    RecoveryPoint recovery() {
        return recovery;
    }

    /** Ends the log: everything on disk, files closed once their last reader is gone. False when that cannot be vouched for. */
    boolean close() {
        boolean clean = fence.fault() == null;
        if (clean) {
            try {
                if (isRebuiltByOneRead()) {
                    force();
                } else {
                    chain.active().seal();
                    snapshots.takeUnlessStored(endOffset, producers);
                    force();
                    LogLoader.writeEpochs(chain.disk(), chain.directory(), epochs);
                    resume.take().ifPresent(Runnable::run);
                }
                chain.list().all().forEach(chain::checkpoint);
            } catch (IOException | InternalError | StorageFault e) {
                LOG.atError().addKeyValue("log", name).setCause(e).log("Log could not be closed cleanly");
                clean = false;
            }
        }
        return release("it is closed") && clean;
    }

    /** Such a log has all its history in a few batches, which a start reads faster than indexes, a snapshot and an epoch checkpoint. */
    private boolean isRebuiltByOneRead() {
        Segment active = chain.active();
        return active.baseOffset() == 0
                && startOffset == 0
                && recovery.cuts() == 0
                && active.size() <= BatchScan.WINDOW_BYTES
                && active.indexEntries() == 0
                && !chain.disk().exists(chain.directory().resolve(FileNames.EPOCHS));
    }

    /** What this log is, told of copies of its segments. Writer only. */
    LogLoader.State with(SegmentList copies, long unbrokenFrom, ProducerSnapshots copied) {
        return new LogLoader.State(
                copies,
                unbrokenFrom,
                startOffset,
                endOffset,
                epochs,
                producers,
                copied,
                removals.copied(),
                digests.stored(),
                eviction.stored(),
                view.damage(),
                Optional.empty());
    }

    /** The log goes on in another directory, where all of it is on disk; the caller gives up the segments. Writer only. */
    List<Segment> moved() {
        moved = true;
        released = true;
        fence.closeQuietly("it is in another data directory now");
        snapshots.discard();
        return chain.list().all();
    }

    /** Gives up the files without touching them further. */
    boolean release(String why) {
        if (released) {
            return true;
        }
        released = true;
        fence.closeQuietly(why);
        onChanged.accept(this);
        producers.discard();
        snapshots.discard();
        return chain.release();
    }

    void publish() {
        view = new SegmentedView(
                name,
                chain.list(),
                startOffset,
                eviction.stored(),
                remote,
                endOffset,
                producers.lastStableOffset(endOffset),
                epochs,
                producers.maxProducerId(),
                chain.sizeInBytes(),
                removals.current(),
                cleaning.cleanedTo(),
                cleaning.replacedTo(),
                digests.at(startOffset),
                damage.within(startOffset, endOffset),
                integrity,
                recent);
    }

    void requireOnline() {
        fence.requireOpen();
    }

    /** Takes the log offline for a reason of its directory. Any thread. */
    void fence(StorageFault why) {
        fence.close(why);
        onChanged.accept(this);
    }

    private StorageFault goOffline(String doing, Throwable e) {
        StorageFault fault = fence.close(doing, e, view.endOffset());
        onChanged.accept(this);
        return fault;
    }

    @Override
    public boolean isLoading() {
        return false;
    }
}
