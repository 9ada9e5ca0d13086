package io.kagami.log.clean;

import io.kagami.log.clean.core.DirtyKeys;
import io.kagami.log.clean.core.SegmentFacts;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Set;

/** The first half of a round: it notes the keys of the dirty records, as far as the map has room. One thread. */
final class KeyPass {
    private final Round round;
    private final DirtyKeys keys;
    private final BatchReader reader;
    private final long from;
    private final long to;
    private final AbortedFeed aborts;
    private long endOffset;
    private boolean full;
    private boolean plain;

    KeyPass(Round round, long to, DirtyKeys keys, BatchReader reader, Pace pace) throws IOException, Pace.Stopped {
        this.round = round;
        this.keys = keys;
        this.reader = reader;
        this.from = round.dirty().firstDirtyOffset();
        this.to = to;
        this.aborts = new AbortedFeed(round.segments(), from, pace);
        this.endOffset = from;
    }

    /** @param plainSegments gets those that have only keys with values, outside of transactions, so that only a later record can change them */
    void run(Set<Segment> plainSegments) throws IOException, CleaningFailed, Pace.Stopped {
        for (int i = 0; i < round.facts().size() && !full; i++) {
            SegmentFacts facts = round.facts().get(i);
            if (facts.endOffset() > from && facts.baseOffset() < to) {
                plain = facts.baseOffset() >= from && facts.endOffset() <= to;
                noteKeys(round.sealed().get(i));
                if (!full) {
                    endOffset = Math.min(to, facts.endOffset());
                }
                if (plain && !full) {
                    plainSegments.add(round.sealed().get(i));
                }
            }
        }
    }

    /** All keys below it have been noted. */
    long endOffset() {
        return endOffset;
    }

    boolean hasFilledMap() {
        return full;
    }

    private void noteKeys(Segment segment) throws IOException, CleaningFailed, Pace.Stopped {
        reader.openAt(segment, from);
        while (!full && reader.next()) {
            ByteBuffer buf = reader.buffer();
            int at = reader.at();
            if (BatchHeader.magic(buf, at) >= 2 && BatchHeader.baseOffset(buf, at) >= to) {
                break;
            }
            aborts.advanceTo(BatchHeader.lastOffset(buf, at));
            boolean control = BatchHeader.control(buf, at);
            plain &= !control
                    && !BatchHeader.transactional(buf, at)
                    && (BatchHeader.magic(buf, at) < 2 || BatchHeader.recordCount(buf, at) > 0);
            if (control) {
                aborts.sweep().onControl(buf, at, reader.control().type());
            } else if (!aborts.sweep().onData(buf, at)) {
                reader.records(this::note);
            }
        }
        reader.verifyOffsets();
    }

    private void note(long offset, ByteBuffer key, boolean hasValue) {
        plain &= key != null && hasValue;
        if (full || offset < from || offset >= to) {
            return;
        }
        full = key != null && !keys.note(key, offset);
        if (!full) {
            endOffset = offset + 1;
        }
    }
}
