package io.kagami.log;

import io.kagami.log.clean.Cleaned;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.core.DirtyRange;
import io.kagami.log.clean.core.RetentionPlan;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerTable;
import io.kagami.log.disk.DiskSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** A log that is not open: it has a name, and a reason that every other call answers with. Its files are left as they are. */
final class OfflineLog implements PartitionLog, LogView {
    private final LogName name;
    private final UUID topicId;
    private final StorageFault reason;
    private final boolean loading;

    OfflineLog(LogName name, UUID topicId, StorageFault reason) {
        this(name, topicId, reason, false);
    }

    /** @param loading see {@link #isLoading} */
    OfflineLog(LogName name, UUID topicId, StorageFault reason, boolean loading) {
        this.loading = loading;
        this.name = name;
        this.topicId = topicId;
        this.reason = reason;
    }

    private StorageFault refusal() {
        return new StorageFault("log " + name + " is offline: " + reason.getMessage(), reason);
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
    public LogView view() {
        return this;
    }

    @Override
    public boolean offline() {
        return true;
    }

    @Override
    public boolean isLoading() {
        return loading;
    }

    @Override
    public boolean readable() {
        return false;
    }

    @Override
    public Optional<StorageFault> fault() {
        return Optional.of(reason);
    }

    @Override
    public ProducerTable producers() {
        throw refusal();
    }

    @Override
    public void retire() {
        // it never had a writer
    }

    @Override
    public CompletionStage<Void> forceSoon() {
        return CompletableFuture.failedFuture(refusal());
    }

    @Override
    public boolean flushDue() {
        return false;
    }

    @Override
    public Appended append(ByteBuffer batches, int leaderEpoch) {
        throw refusal();
    }

    @Override
    public Appended appendMirrored(ByteBuffer batches) {
        throw refusal();
    }

    @Override
    public List<ProducerEntry> abortOpen(int leaderEpoch) {
        throw refusal();
    }

    @Override
    public void resetProducers(int leaderEpoch) {
        throw refusal();
    }

    @Override
    public void truncateTo(long endOffset) {
        throw refusal();
    }

    @Override
    public void restartAt(long offset) {
        throw refusal();
    }

    @Override
    public void advanceStart(long startOffset) {
        throw refusal();
    }

    @Override
    public void deleteBelow(long offset) {
        throw refusal();
    }

    @Override
    public void rollIfDue(long nowMs) {
        // nothing to roll
    }

    @Override
    public int expireProducers(long nowMs) {
        return 0;
    }

    @Override
    public RetentionPlan retain(long nowMs, long bound) {
        throw refusal();
    }

    @Override
    public Optional<DirtyRange> dirty(long nowMs, long bound) {
        return Optional.empty();
    }

    @Override
    public Cleaned compact(Compactor compactor, long nowMs, LongSupplier bound, Executor writer) {
        throw refusal();
    }

    @Override
    public void reconfigure(LogOptions options) {
        // read again at the next start
    }

    @Override
    public LogOptions options() {
        return LogOptions.DEFAULT;
    }

    @Override
    public void force() {
        throw refusal();
    }

    @Override
    public long startOffset() {
        return 0;
    }

    @Override
    public long endOffset() {
        return 0;
    }

    @Override
    public long lastStableOffset() {
        return 0;
    }

    @Override
    public int lastEpoch() {
        return EpochHistory.EMPTY.lastEpoch();
    }

    @Override
    public Optional<TimestampOffset> maxTimestamp() {
        throw refusal();
    }

    @Override
    public long sizeFrom(long offset) {
        return 0;
    }

    @Override
    public long sizeInBytes() {
        return 0;
    }

    @Override
    public LogFetches fetches(Executor closer) {
        throw refusal();
    }

    @Override
    public Path logDirectory() {
        throw refusal();
    }

    @Override
    public Optional<LogSlice> read(long offset, long upperOffset, int bytesMax, boolean atLeastOne) {
        throw refusal();
    }

    @Override
    public long endIfTruncated(long offset) {
        throw refusal();
    }

    @Override
    public Optional<LogSlice> batchAtOrAfter(long timestampMs) {
        throw refusal();
    }

    @Override
    public long abortedCount() {
        return 0;
    }

    @Override
    public List<AbortedTxn> abortedIn(LogSlice slice) {
        throw refusal();
    }

    @Override
    public List<AbortedTxn> abortedIn(long fromOffset, long toOffset, int countMax) {
        throw refusal();
    }

    @Override
    public List<AbortedTxn> abortedIn(long fromOffset, long toOffset) {
        throw refusal();
    }

    @Override
    public int epochAt(long offset) {
        return -1;
    }

    @Override
    public Optional<EpochEnd> endOfEpoch(int epoch) {
        throw refusal();
    }

    @Override
    public OptionalLong startOfEpoch(int epoch) {
        return OptionalLong.empty();
    }

    @Override
    public long maxProducerId() {
        return -1;
    }

    @Override
    public Optional<LogIntegrity> integrity() {
        return Optional.empty();
    }

    @Override
    public DiskSpace space() {
        return DiskSpace.UNLIMITED;
    }

    @Override
    public boolean isFlushedBelow(long offset) {
        return false;
    }

    @Override
    public void renewResumePoint() {}

    @Override
    public CompletionStage<Void> storeResumePoint() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public Optional<CompletionStage<Void>> flushSnapshots() {
        return Optional.empty();
    }

    @Override
    public Cleaned compact(
            Compactor compactor, long nowMs, LongSupplier bound, LongSupplier removalBound, Executor writer) {
        throw refusal();
    }

    @Override
    public long retainedFrom(long nowMs, long bound) {
        return view().startOffset();
    }

    @Override
    public void onFilledFromCopy() {}

    @Override
    public void rollIfActive(long baseOffset) {}

    @Override
    public void keepDigest(StartDigest digest) {}

    @Override
    public Optional<LogPrefix> evictedPrefix() {
        return Optional.empty();
    }

    @Override
    public boolean download(long bytesMax, long removedEnd, Pace pace, Executor writer)
            throws IOException, Pace.Stopped {
        return false;
    }

    @Override
    public void readEvictedFrom(RemoteLog copy) {}

    @Override
    public void evictBelow(long offset) {}

    @Override
    public void restartAt(LogPrefix prefix, long removedEnd) {
        throw new StorageFault("log " + name() + " takes no evicted range", null);
    }

    @Override
    public void skipTo(int leaderEpoch, long endOffset) {
        throw new StorageFault("log " + name() + " takes no offset gap", null);
    }

    @Override
    public void resetProducers(int leaderEpoch, int aliasNamespace) {
        resetProducers(leaderEpoch);
    }

    @Override
    public void commitOpen(int leaderEpoch, Predicate<ProducerEntry> which) {
        throw new StorageFault("log " + name() + " takes no COMMIT markers", null);
    }

    @Override
    public boolean appendLinked(LogView original, long baseOffset) {
        return false;
    }

    @Override
    public Optional<Appended> appendReplicated(int leaderEpoch, ByteBuffer batches, long leaderRemovedEnd) {
        return appendMirroredUpTo(leaderEpoch, batches);
    }

    @Override
    public Optional<Appended> appendUncached(int leaderEpoch, ByteBuffer batches, CompletionStage<?> keptUntil) {
        return appendMirroredUpTo(leaderEpoch, batches);
    }

    @Override
    public Optional<Appended> appendMirroredUpTo(int leaderEpoch, ByteBuffer batches) {
        return BatchHeader.maxLeaderEpoch(batches) > leaderEpoch
                ? Optional.empty()
                : Optional.of(appendMirrored(batches));
    }
}
