package io.kagami.mirror.push.leader;

import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.status.Traces;

/** Finds the {@link Traces} that a push leaves on the target. */
final class TraceEstimate {

    private static final int SAMPLES = 16;
    private static final int SAMPLE_BYTES = 256 << 10;

    private TraceEstimate() {}

    /**
     * Of the writes for the offsets [from, to) of one read.
     *
     * @param markers how many of these offsets have become markers
     */
    static Traces of(Batches batches, long from, long to, long markers) {
        long replacedBytes = 0;
        long stops = 0;
        boolean appendTimes = false;
        for (Batches.Batch each : batches.all()) {
            BatchView batch = each.view();
            if (batch.lastOffset() >= from && batch.lastOffset() < to) {
                replacedBytes += each.isHidden() ? batch.sizeInBytes() : 0;
                stops += Holes.isStop(batch) ? 1 : 0;
                appendTimes |= each.visible() && batch.logAppendTime();
            }
        }
        return new Traces(
                false,
                markers > 0,
                markers > stops,
                appendTimes,
                markers == 0 ? 0 : markers * Traces.MARKER_BYTES - replacedBytes);
    }

    /**
     * Reads a small log whole, and evenly spaced samples of a large one, as far as it is on the disk. It blocks on that.
     *
     * @param fillableOffset a read with a gap below this offset gets fillers
     */
    static PushCalls.Outlook sample(LeaderLog log, long from, long fillableOffset) {
        Traces sum = Traces.NONE;
        boolean gaps = false;
        long recordBytes = 0;
        long end = log.lastStableOffset();
        long offset =
                Math.max(from, Math.max(log.view().startOffset(), log.view().localStartOffset()));
        for (int left = SAMPLES; offset < end; left--) {
            Batches read = Batches.await(log, offset, SAMPLE_BYTES);
            long next = Math.max(read.nextOffset(), offset + (end - offset) / left);
            long gap = Holes.lastGap(read, offset, read.nextOffset());
            boolean marks = offset == log.view().startOffset() && Holes.needsMarkers(read, offset, end);
            long unfilled = marks
                    ? offset
                    : Math.max(offset, Holes.lastGap(read, offset, Math.min(read.nextOffset(), fillableOffset)) + 1);
            Holes holes = Holes.exact(read, unfilled);
            // A single run, such as a failover leaves, says nothing about the unread offsets.
            double weight = holes.runs() > 1 ? (double) (next - offset) / (read.nextOffset() - offset) : 1;
            sum = sum.plus(of(read, offset, read.nextOffset(), 0))
                    .plus(of(read, unfilled, read.nextOffset(), holes.count()).scaled(weight));
            gaps |= gap >= unfilled && !marks;
            for (Batches.Batch batch : read.all()) {
                if (batch.visible() && batch.view().magic() >= 2) {
                    recordBytes = Math.max(recordBytes, batch.view().sizeInBytes() / Batching.records(batch.view()));
                }
            }
            offset = next;
        }
        return new PushCalls.Outlook(sum, gaps, PushLag.bytesFrom(log, 0), recordBytes);
    }
}
