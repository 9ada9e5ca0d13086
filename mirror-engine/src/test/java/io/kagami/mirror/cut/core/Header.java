package io.kagami.mirror.cut.core;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.HeaderReader;
import java.nio.ByteBuffer;

/** The header of a batch, for the scans. */
public record Header(long offset, int offsets, int records, long producerId, short epoch, Kind kind) {
    public enum Kind {
        PLAIN,
        DATA,
        COMMIT,
        ABORT
    }

    static final int BATCH_BYTES = 100;

    static Header of(long offset, long producerId, Kind kind) {
        return new Header(offset, 1, 1, producerId, (short) 4, kind);
    }

    public boolean sendTo(HeaderReader reader) {
        boolean marker = kind == Kind.COMMIT || kind == Kind.ABORT;
        ByteBuffer bytes = ByteBuffer.allocate(BatchHeader.V2_HEADER)
                .putLong(0, offset)
                .putInt(8, BATCH_BYTES - BatchHeader.LOG_OVERHEAD)
                .put(16, (byte) 2)
                .putShort(21, (short) (marker ? 0x30 : kind == Kind.DATA ? 0x10 : 0))
                .putInt(23, offsets - 1)
                .putLong(43, producerId)
                .putShort(51, epoch)
                .putInt(57, records);
        int type = kind == Kind.COMMIT ? ControlRecord.COMMIT : ControlRecord.ABORT;
        return reader.read(bytes, 0, marker ? new ControlRecord(type, 0) : ControlRecord.NONE);
    }
}
