package io.kagami.cli.salvage;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter.Position;
import io.kagami.cli.wire.Refused;
import io.kagami.protocol.records.BatchView;
import java.util.function.Consumer;

/** Finds in a partition's log what has become of a write that got no response, by its producer ID and sequence numbers. */
record InterruptedWrite(LeaderReader partition, Position position, int count) {
    /**
     * Returns how many of the write's first records the log has.
     *
     * @throws Refused if that cannot be decided now
     */
    int stored(Consumer<String> warnings) {
        // Unlike a fetch, the producer state includes batches that are not replicated yet. But it expires.
        int appended = upTo(partition.lastSequence(position.producerId()));
        long start = partition.startOffset();
        long end = partition.highWatermark();
        int found = 0;
        for (long offset = Math.max(start, position.offset()); offset < end && found < count; ) {
            for (BatchView batch : partition.batches(offset)) {
                if (batch.producerId() == position.producerId()) {
                    found = upTo(batch.baseSequence() + batch.lastOffset() - batch.baseOffset());
                }
                offset = batch.lastOffset() + 1;
            }
        }
        if (start <= position.offset() && found < appended) {
            throw new Refused("It is not replicated yet.");
        }
        int stored = Math.max(found, appended);
        if (start > position.offset() && stored < count) {
            warnings.accept("Warning: the topic has deleted the offsets of an interrupted write, so up to "
                    + Numbers.of(count - stored, "record") + " may be produced a second time.");
        }
        return stored;
    }

    private int upTo(long lastSequence) {
        return (int) Math.max(0, Math.min(count, lastSequence + 1 - position.sequence()));
    }
}
