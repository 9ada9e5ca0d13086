package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.copy.fetch.core.BatchSpan;
import io.kagami.mirror.copy.fetch.core.LogDensity;
import io.kagami.mirror.copy.fetch.core.RangePlan;
import io.kagami.mirror.copy.fetch.core.RangePlan.Range;
import io.kagami.mirror.copy.fetch.core.RangeWaste;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.loop.Moment;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** One partition in a catch-up: its position, and its ranges in flight or waiting to be appended. Used on the mirror's loop only. */
final class Backlog {
    /** A received range, which holds a reference to its buffer. */
    record Received(BatchSpan span, ByteBuffer batches, Walk walk, ResponseBuffer buffer) {}

    /** A requested range, with the source's offsets as they were known at that time. */
    record Requested(Backlog backlog, Range range, Slot slot, long sourceStart, long sourceEnd) {}

    private final PartitionFetch part;
    private final boolean fenced;
    private final RangePlan<Received> plan = new RangePlan<>();
    private final RangeWaste waste;
    private Slot position;
    /** Only the first partition of a request is guaranteed a whole batch. */
    private boolean mustLead;
    /** The last offset at which a range was not accepted. */
    private long stuckAt = -1;

    private boolean ended;

    /** @param fenced whether requests carry the leader epoch; without it, concurrent ranges could come from different leaders */
    Backlog(PartitionFetch part, Slot position, boolean fenced) {
        this.part = part;
        this.position = position;
        this.fenced = fenced;
        this.waste = new RangeWaste(part.density());
    }

    PartitionFetch part() {
        return part;
    }

    /** Where the log ends after the appends in flight. */
    Slot position() {
        return position;
    }

    void move(Slot next) {
        position = next;
    }

    boolean mustLead() {
        return mustLead;
    }

    boolean isEnded() {
        return ended;
    }

    boolean isCaughtUp() {
        return plan.isEmpty() && position.offset() >= part.sourceEnd();
    }

    /** Whether a range may start only where the previous one has ended. */
    boolean isSequential() {
        return !fenced || waste.isSequential();
    }

    Optional<Range> next(int bytesMax, LogDensity guess) {
        LogDensity density = part.density().measured() ? part.density() : guess.asGuess();
        return plan.next(position.offset(), part.sourceEnd(), bytesMax, density, isSequential())
                .filter(range -> range.unblocks() || !part.awaitsBuffer());
    }

    Requested request(Range range) {
        plan.requested(range);
        mustLead = false;
        int lastEpoch = range.offset() == position.offset() ? position.lastEpoch() : -1;
        return new Requested(
                this,
                range,
                new Slot(range.offset(), lastEpoch, position.leaderEpoch(), range.bytesMax()),
                part.sourceStart(),
                part.sourceEnd());
    }

    void onMissed(Range range) {
        plan.missed(range);
        mustLead = true;
    }

    /**
     * Keeps a range's batches. Returns false for anything unusual, which the fetch session then repeats and handles.
     *
     * @param response null if the response omits the partition
     * @param led whether the partition was first in its request
     */
    boolean onResponse(
            Requested requested, RangeResponse.Part response, ResponseBuffer buffer, boolean led, Moment requestedAt) {
        PartitionData data = response == null ? null : response.data();
        if (data == null
                || data.errorCode() != 0
                || data.divergingEpoch().endOffset() >= 0
                || data.highWatermark() < requested.sourceEnd()
                || (data.logStartOffset() >= 0 && data.logStartOffset() < requested.sourceStart())) {
            return false;
        }
        ByteBuffer batches = response.batches();
        Walk walk = response.walk();
        if (walk.batches() == 0) {
            onMissed(requested.range());
            return !led && walk.fault() == null;
        }
        if (walk.fault() != null || walk.nextOffset() <= requested.range().offset()) {
            return false;
        }
        part.onRangeOffsets(position.leaderEpoch(), data.logStartOffset(), data.highWatermark(), requestedAt);
        BatchSpan span = BatchSpan.of(requested.range().offset(), batches, walk);
        buffer.retain();
        plan.received(requested.range(), span, LogDensity.of(walk), new Received(span, batches, walk, buffer));
        return true;
    }

    /**
     * Passes on the ranges that continue the log. Returns false if one was refused twice; once is normal, because a hole must be seen twice.
     *
     * @param owner validates and appends batches at {@link #position}, and moves it
     */
    boolean drain(CatchUp.Owner owner) {
        for (Optional<Received> next = plan.poll(position.offset());
                next.isPresent();
                next = plan.poll(position.offset())) {
            Received range = next.get();
            long offset = position.offset();
            int receivedBytes = range.batches().remaining();
            try {
                int overlap = range.span().overlapBytes(range.batches(), offset);
                if (overlap < 0) {
                    waste.onRange(receivedBytes, 0, false);
                    continue;
                }
                ByteBuffer batches = range.batches().position(range.batches().position() + overlap);
                Walk walk = overlap == 0 ? range.walk() : BatchWalker.walk(batches, false);
                owner.append(part, position, batches, walk, range.buffer());
                // The owner lowers the limit to exclude batches behind an unconfirmed hole.
                int storedBytes = position.offset() == offset ? 0 : Math.min(walk.validBytes(), batches.remaining());
                waste.onRange(
                        receivedBytes,
                        storedBytes,
                        storedBytes > 0 && part.density().changed());
            } finally {
                range.buffer().release();
            }
            if (position.offset() == offset) {
                if (stuckAt == offset) {
                    return false;
                }
                stuckAt = offset;
            }
        }
        return true;
    }

    /** Releases the waiting ranges. Responses in flight are discarded. */
    void end() {
        ended = true;
        dropRanges();
    }

    /** Requires that the backlog has ended or has no range in flight. */
    void dropRanges() {
        plan.clear().forEach(range -> range.buffer().release());
    }
}
