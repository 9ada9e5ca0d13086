package io.kagami.broker.bucket.upload.core;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.OffsetRanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans the bucket's copy of one log, for as long as the log is not truncated and no one else changes its head. Not thread-safe.
 *
 * <p>The <em>extension</em> appends chunks, a <em>patch</em> replaces a range, and a <em>renewal</em> replaces the whole copy. Their chunks wait
 * here until a head with them is committed, so a lost commit wastes only packs.
 *
 * <p>A copy that has a record but lacks its tombstone or transaction marker would revive the record. Therefore only a renewal reads or replaces
 * offsets that may have lost those, and it reads them all under one revision of the log's removals.
 *
 * <p>Below its local start offset, the log consists of the copy, so none of these goes there. That part has a {@link ReplacementPlan}.
 */
public final class LogCopy {
    /** How long the copy keeps records that compaction has removed from the log. */
    public static final long SURPLUS_MS = 7 * 24 * 3_600_000L;

    /**
     * The next chunk to read. It may end before {@code to}.
     *
     * @param onlyIfFull it is not due unless the range fills a chunk
     * @param optional the copy is valid without it, so it must not put placeholders in the place of batches
     */
    public record Order(ChunkRun run, long from, long to, boolean onlyIfFull, boolean optional) {}

    private record Renewal(ChunkRun run, LogState log) {}

    private record Proposal(BucketHead head, Draft draft) {}

    private final List<ChunkRun> patches = new ArrayList<>();
    private final ReplacementPlan replacements = new ReplacementPlan();
    private BucketHead committed;
    /** The part of the committed head that the log still has. */
    private BucketHead base;

    private ChunkRun extension = extensionFrom(0);
    /** Null unless one is under way. */
    private Renewal renewal;
    /** Null unless its outcome is unknown. */
    private Proposal proposal;

    /** Where the copy's objects are missing or damaged. */
    private OffsetRanges damaged = OffsetRanges.NONE;
    /** What the log has below the copy's end, and the copy lacks. */
    private OffsetRanges lacking = OffsetRanges.NONE;

    /** The offsets whose chunks must not be offloaded yet. */
    private OffsetRanges unverified = OffsetRanges.NONE;

    private boolean offloads;

    private boolean renewalRequired;
    /** Below this offset, the extension does not wait for full chunks. */
    private long goal;

    private LogState log;

    /** @param base the committed head, lowered to what it has in common with the log; {@link #plan} must be called next */
    public LogCopy(BucketHead committed, BucketHead base) {
        this.committed = committed;
        this.base = base;
    }

    private static ChunkRun extensionFrom(long offset) {
        return new ChunkRun(offset, Long.MAX_VALUE, ChunkRun.NO_REVISION);
    }

    /** Takes the head at the beginning of a round, and returns false if someone else has changed it. */
    public boolean follow(BucketHead head) {
        if (proposal != null
                && head.revision() != committed.revision()
                && head.equals(proposal.head.withRevision(head.revision()))) {
            committed = head;
            base = head;
            damaged = damaged.minus(proposal.draft.replaced());
            patches.removeAll(proposal.draft.runs());
            replacements.onCommitted(proposal.draft.rewritten());
            if (renewal != null && proposal.draft.runs().contains(renewal.run)) {
                renewal = null;
                patches.clear();
            }
        }
        proposal = null;
        return head.revision() == committed.revision();
    }

    /** All chunks that this object gets have been read back. The earlier ones are offloaded once they have been compared with the log. */
    public void beginOffloading() {
        offloads = true;
        unverified = OffsetRanges.of(base.offloadedEnd(), base.chunkedEnd());
    }

    public OffsetRanges unverified() {
        return unverified.within(base.startOffset(), Long.MAX_VALUE);
    }

    public void onCompared(long from, long to, boolean equal) {
        unverified = unverified.within(to, Long.MAX_VALUE);
        damaged = damaged.plus(equal ? OffsetRanges.NONE : OffsetRanges.of(from, to));
    }

    /** The offsets that a replica may have, and for which the copy has no good object. */
    public OffsetRanges lost() {
        return lacking.plus(damaged).plus(replacements.unreadable());
    }

    public ReplacementPlan replacements() {
        return replacements;
    }

    /** How far the next head would be offloaded. */
    public long offloadableEnd() {
        return Math.min(extension.storedEnd(), offloadBound(OffsetRanges.NONE));
    }

    /** A renewal needs the whole log on the disk. */
    private long offloadBound(OffsetRanges replaced) {
        return !offloads || renewal != null
                ? 0
                : unverified()
                        .plus(lost().minus(replaced))
                        .within(base.offloadedEnd(), Long.MAX_VALUE)
                        .first();
    }

    private BucketHead offloaded(BucketHead head, OffsetRanges replaced) {
        long bound = offloadBound(replaced);
        return bound > head.offloadedEnd() ? head.withOffloadedEnd(bound) : head;
    }

    /** The next plan replaces the range. */
    public void onDamaged(long generation, long from, long to) {
        if (generation == committed.generation()) {
            damaged = damaged.plus(OffsetRanges.of(from, to));
        }
    }

    /** @param floor chunks of a lower round may have been collected */
    public void plan(LogState state, String prefix, long floor, long nowMs) {
        log = state;
        base = base.from(log.startOffset());
        BucketHead.Surplus surplus = base.facts().surplus();
        if (surplus.sinceMs() == 0
                && base.hasOffsets()
                && log.compactedTo() > Math.max(surplus.cleanedTo(), base.startOffset())) {
            base = base.with(base.facts().last(), new BucketHead.Surplus(surplus.cleanedTo(), nowMs));
        }
        if (extension.oldestRound() < floor) {
            extension = extensionFrom(0);
        }
        extension.skipTo(base.chunkedEnd());
        damaged = replacements.plan(base, log.localStartOffset(), damaged, prefix, floor);
        lacking = damaged.plus(base.facts().lost().minus(log.damage()))
                .plus(OffsetRanges.of(log.startOffset(), base.startOffset()))
                .within(log.localStartOffset(), Long.MAX_VALUE);
        // Chunks leave no gap, so a patch in the tail begins where they end.
        OffsetRanges due = lacking.plus(OffsetRanges.of(base.chunkedEnd(), lacking.end()));
        planRenewal(due, floor, nowMs);
        patches.removeIf(patch -> renewalRequired || !continues(patch, floor));
        for (ChunkRun patch : patches) {
            due = due.minus(OffsetRanges.of(patch.startOffset(), patch.endOffset()));
            replacements.onPatched(patch.startOffset(), patch.storedEnd());
        }
        if (!renewalRequired) {
            due.ranges().forEach(range -> patches.add(new ChunkRun(range.from(), range.to(), ChunkRun.NO_REVISION)));
        }
    }

    private boolean continues(ChunkRun run, long floor) {
        run.skipTo(log.startOffset());
        return run.startOffset() < run.endOffset()
                && run.oldestRound() >= floor
                && (run.isDone() || run.storedEnd() >= log.localStartOffset());
    }

    private void planRenewal(OffsetRanges due, long floor, long nowMs) {
        boolean passed = log.removedEnd() > extension.storedEnd() || extension.startOffset() > base.chunkedEnd();
        renewalRequired = passed || Math.max(log.removedEnd(), base.facts().removedEnd()) > due.first();
        boolean allowed = renewalRequired
                || !(base.isOffloaded() || onlyInCopy(base, log.damage()).any());
        if (renewal != null && !(allowed && continues(renewal.run, floor) && isCurrent(renewal, passed))) {
            renewal = null;
        }
        if (renewal == null && (renewalRequired || (allowed && isBloated(nowMs)))) {
            renewal = new Renewal(
                    new ChunkRun(
                            log.localStartOffset(),
                            log.highWatermark(),
                            log.removals().revision()),
                    log);
        }
        if (passed) {
            extension.skipTo(renewal.run.endOffset());
        }
    }

    /** Whether the renewal can still be finished, and be continued by the extension. */
    private boolean isCurrent(Renewal begun, boolean passed) {
        ChunkRun run = begun.run;
        return run.startOffset() <= log.localStartOffset()
                && (run.revision() == log.removals().revision() || log.removedEnd() <= run.storedEnd() || run.isDone())
                && (!passed || Math.max(log.removedEnd(), extension.startOffset()) <= run.endOffset());
    }

    /** The offsets for which a log has placeholders, and the head has batches. */
    public static OffsetRanges onlyInCopy(BucketHead head, OffsetRanges logDamage) {
        return logDamage
                .within(head.startOffset(), head.endOffset())
                .minus(head.facts().lost());
    }

    private boolean isBloated(long nowMs) {
        long sinceMs = base.facts().surplus().sinceMs();
        return sinceMs != 0
                && (!log.compacted()
                        || Math.abs(nowMs - sinceMs) >= SURPLUS_MS
                        || base.chunks().sizeInBytes() > 2 * log.sizeInBytes());
    }

    /** Has the tail turned into a chunk once in each period. The phase spreads the partitions over that time. */
    public void expireTail(long nowMs, long periodMs, long phaseMs) {
        if (base.tail().isPresent()
                && !extension.hasChunks()
                && Math.floorDiv(nowMs + phaseMs, periodMs) != Math.floorDiv(base.tailSinceMs() + phaseMs, periodMs)) {
            chunkUpTo(base.endOffset());
        }
    }

    public void chunkUpTo(long offset) {
        goal = Math.max(goal, offset);
    }

    /**
     * @param markedEnd no chunk of the extension crosses it, so that a head never ends inside one
     * @param mayFillChunk whether the log may have a full chunk after those that were read
     */
    public Optional<Order> next(long startOffset, long highWatermark, long markedEnd, boolean mayFillChunk) {
        for (ChunkRun run : runs()) {
            if (startOffset > run.storedEnd() && !run.isDone()) {
                run.skipTo(startOffset);
            }
            OffsetRanges.Range gap = run.gap();
            long to = Math.min(gap.to(), run == extension && gap.from() < markedEnd ? markedEnd : highWatermark);
            boolean onlyIfFull = gap.to() == Long.MAX_VALUE && gap.from() >= goal;
            if (gap.from() < to && (mayFillChunk || !onlyIfFull)) {
                return Optional.of(new Order(run, gap.from(), to, onlyIfFull, isOptional(run)));
            }
        }
        return Optional.empty();
    }

    /** In the order of their urgency. */
    private List<ChunkRun> runs() {
        List<ChunkRun> runs = new ArrayList<>(patches);
        runs.add(extension);
        if (renewal != null) {
            runs.add(renewalRequired ? 0 : runs.size(), renewal.run);
        }
        return runs;
    }

    private boolean isOptional(ChunkRun run) {
        return !renewalRequired && renewal != null && run == renewal.run;
    }

    public boolean isExtension(ChunkRun run) {
        return run == extension;
    }

    /** The run of the renewal, which needs the log's tombstones and markers to stay. */
    public Optional<ChunkRun> renewal() {
        return Optional.ofNullable(renewal).map(Renewal::run);
    }

    public BucketHead base() {
        return base;
    }

    /** What is still to be stored before the chunks alone are a complete copy up to the offset. */
    public OffsetRanges unstored(long endOffset) {
        OffsetRanges all = OffsetRanges.NONE;
        for (ChunkRun run : runs()) {
            if (!isOptional(run)) {
                all = all.plus(OffsetRanges.of(run.storedEnd(), Math.min(endOffset, run.endOffset())));
            }
        }
        return all;
    }

    /** The lowest round of the chunks that may still be proposed, or Long.MAX_VALUE. */
    public long oldestRound() {
        long oldest = replacements.oldestRound();
        for (ChunkRun run : runs()) {
            oldest = Math.min(oldest, run.oldestRound());
        }
        return oldest;
    }

    /** Whether the committed head is complete, and no chunk waits for it. */
    public boolean isUnchanged(long markedEnd) {
        return offloaded(base, OffsetRanges.NONE).equals(committed)
                && base.endOffset() == markedEnd
                && !lacking.any()
                && !damaged.any()
                && renewal == null
                && patches.isEmpty()
                && replacements.runs().isEmpty()
                && !extension.hasChunks();
    }

    /** The head with all stored chunks that fit. */
    public Draft draft(long markedEnd, long round, long nowMs) {
        Draft draft = new Draft(base, round, nowMs);
        replacements.runs().forEach(run -> draft.add(run, base.startOffset(), base.chunkedEnd()));
        draft.onCopied(log.localStartOffset());
        if (renewal != null && renewal.run.isDone() && renewal.run.startOffset() <= log.localStartOffset()) {
            draft.add(renewal.run, renewal.run.startOffset(), markedEnd);
            draft.onRenewed(renewal.log);
        } else {
            for (ChunkRun patch : patches) {
                if (patch.isDone() && patch.startOffset() <= draft.chunkedEnd()) {
                    draft.add(patch, patch.startOffset(), markedEnd);
                }
            }
        }
        if (extension.startOffset() <= draft.chunkedEnd()) {
            draft.add(extension, draft.chunkedEnd(), markedEnd);
        }
        return draft;
    }

    /** Whether the draft has all of the local log below its end. */
    public boolean isWhole(Draft draft) {
        return !lacking.plus(damaged.within(Math.max(base.startOffset(), log.localStartOffset()), base.endOffset()))
                .minus(draft.replaced())
                .any();
    }

    public boolean mayPack(Draft draft) {
        return log.removedEnd() <= draft.endOffset();
    }

    /**
     * Returns the draft's head, unless it is the committed one.
     *
     * @param chunks the draft's base chunks with its additions
     */
    public Optional<BucketHead> propose(Draft draft, ChunkList chunks) {
        proposal = new Proposal(offloaded(draft.head(chunks, log), draft.replaced()), draft);
        return Optional.of(proposal.head).filter(head -> !head.equals(committed));
    }
}
