package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.Damage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Reads the batches that a {@link Survey} has found intact, in offset order. Not thread-safe. */
public final class IntactBatches {
    private final BatchScan.Source file;
    private final Iterator<Part> parts;
    private final long startOffset;
    private Part part;
    private BatchScan scan;
    private boolean positioned;

    /** @param startOffset the batches below it are skipped */
    public IntactBatches(BatchScan.Source file, List<Part> parts, long startOffset) {
        this.file = file;
        this.parts = parts.stream().filter(each -> each.kind() == Kind.INTACT).iterator();
        this.startOffset = startOffset;
    }

    /** The next batch, unless it ends above the offset. */
    public Optional<ByteBuffer> nextUpTo(long lastOffset) throws IOException {
        if (!advance() || scan.lastOffset() > lastOffset) {
            return Optional.empty();
        }
        positioned = false;
        ByteBuffer batch = ByteBuffer.allocate(scan.sizeInBytes());
        file.fill(batch, scan.position());
        if (batch.hasRemaining() || !BatchHeader.crcValid(batch.flip(), 0)) {
            throw changed();
        }
        return Optional.of(batch);
    }

    private boolean advance() throws IOException {
        while (!positioned && (scan != null || parts.hasNext())) {
            if (scan == null) {
                part = parts.next();
                scan = new BatchScan(
                        file, part.position(), part.endPosition(), ByteBuffer.allocate(BatchScan.WINDOW_BYTES));
            } else if (scan.next()) {
                positioned = scan.lastOffset() >= startOffset;
            } else if (scan.position() == part.endPosition()) {
                scan = null;
            } else {
                throw changed();
            }
        }
        return positioned;
    }

    private Damage changed() {
        return new Damage("the batch at position " + scan.position() + " has changed during the repair");
    }
}
