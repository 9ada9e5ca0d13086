package io.kagami.log;

import io.kagami.log.core.EpochHistory;
import io.kagami.log.segment.SegmentChecksum;
import io.kagami.log.segment.SegmentState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of a log between two appends, from which a start can continue without reading the earlier batches.
 *
 * @param segment the one that was active
 * @param snapshots oldest first; the last has the producers at this point, and the others keep a truncation short. A position counts back from here.
 */
record ResumePoint(
        SegmentState segment, long startOffset, EpochHistory epochs, List<RecentSnapshots.Snapshot> snapshots) {
    private static final short VERSION = 0;
    private static final int HEAD_BYTES = Integer.BYTES + Short.BYTES;
    private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;
    private static final int SNAPSHOT_HEAD_BYTES = 2 * Long.BYTES + Integer.BYTES;

    long offset() {
        return segment.endOffset();
    }

    ByteBuffer encode() {
        List<EpochHistory.Entry> entries = epochs.entries();
        int bytes = HEAD_BYTES + SegmentState.BYTES + Long.BYTES + 2 * Integer.BYTES + entries.size() * EPOCH_BYTES;
        for (RecentSnapshots.Snapshot snapshot : snapshots) {
            bytes += SNAPSHOT_HEAD_BYTES + snapshot.bytes().remaining();
        }
        ByteBuffer out = ByteBuffer.allocate(bytes).putInt(0).putShort(VERSION);
        out.put(segment.encode()).putLong(startOffset).putInt(entries.size());
        entries.forEach(entry -> out.putInt(entry.epoch()).putLong(entry.startOffset()));
        out.putInt(snapshots.size());
        for (RecentSnapshots.Snapshot snapshot : snapshots) {
            out.putLong(snapshot.offset()).putLong(snapshot.position());
            out.putInt(snapshot.bytes().remaining()).put(snapshot.bytes().duplicate());
        }
        return out.flip().putInt(0, crc(out));
    }

    /** Empty if the bytes are not what was written. */
    static Optional<ResumePoint> decode(ByteBuffer in) {
        if (in.limit() < HEAD_BYTES || in.getInt() != crc(in) || in.getShort() != VERSION) {
            return Optional.empty();
        }
        SegmentState segment = SegmentState.decode(take(in, SegmentState.BYTES)).orElseThrow();
        long startOffset = in.getLong();
        EpochHistory epochs = EpochHistory.EMPTY;
        for (int left = in.getInt(); left > 0; left--) {
            epochs = epochs.assign(in.getInt(), in.getLong());
        }
        List<RecentSnapshots.Snapshot> snapshots = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            snapshots.add(new RecentSnapshots.Snapshot(in.getLong(), in.getLong(), take(in, in.getInt())));
        }
        return Optional.of(new ResumePoint(segment, startOffset, epochs, snapshots));
    }

    /** A copy, so that a snapshot does not keep the whole file in memory. */
    private static ByteBuffer take(ByteBuffer in, int bytes) {
        byte[] copy = new byte[bytes];
        in.get(copy);
        return ByteBuffer.wrap(copy);
    }

    private static int crc(ByteBuffer file) {
        return SegmentChecksum.crc(file.slice(Integer.BYTES, file.limit() - Integer.BYTES));
    }
}
