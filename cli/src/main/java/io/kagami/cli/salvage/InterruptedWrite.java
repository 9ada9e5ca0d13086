package io.kagami.cli.salvage;

import io.kagami.cli.view.Numbers;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter.Position;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/** Finds in a partition's log what has become of a write that got no response, by its producer ID and sequence numbers. */
record InterruptedWrite(LeaderReader partition, Position position, int count) {
    private static final Duration POLL = Duration.ofSeconds(1);

    /**
     * Returns how many of the write's first records the log has.
     *
     * @param timeLeft for how long another command may still send it
     * @throws Refused if that cannot be decided now
     */
    int stored(Duration timeLeft, Consumer<String> warnings) {
        long deadline = System.nanoTime() + timeLeft.toNanos();
        if (timeLeft.isPositive() && stored(warning -> {}) < count) {
            warnings.accept("Waiting up to " + Math.ceilDiv(timeLeft.toMillis(), 1_000)
                    + " s for the last write of another run, which may still arrive.");
            while (System.nanoTime() - deadline < 0 && stored(warning -> {}) < count) {
                LockSupport.parkNanos(POLL.toNanos());
            }
        }
        return stored(warnings);
    }

    private int stored(Consumer<String> warnings) {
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
