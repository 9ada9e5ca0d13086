package io.kagami.sim.replication;

import io.kagami.sim.client.RackReads;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads one partition with {@code read_committed}, now and then again from an earlier offset. It may also delete what it has read. */
final class Consumer extends Workload {
    private static final int FETCH_BYTES = 16 << 10;
    private static final long UNKNOWN = -1;

    private final History history;
    private final Copies copies;
    private final boolean deletes;
    private final RackReads inRack;
    private long position = UNKNOWN;

    /** @param near the node in its rack; null if it names none */
    Consumer(World world, History history, Copies copies, boolean deletes, Node near) {
        super(world, "from " + history.partition + (near == null ? "" : " in " + near.rack()));
        this.inRack = near == null ? null : new RackReads(world, client, near);
        this.history = history;
        this.copies = copies;
        this.deletes = deletes;
    }

    @Override
    void step() {
        if (position == UNKNOWN || random.nextInt(30) == 0) {
            position = records.offset(history.partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED);
        }
        try {
            read();
        } catch (RequestFailed e) {
            position = e.error() == Errors.OFFSET_OUT_OF_RANGE ? UNKNOWN : position;
            throw e;
        }
        if (deletes && random.nextInt(20) == 0) {
            long offset = random.nextLong(position + 1);
            history.onDeleting(offset);
            history.onDeleted(Math.min(offset, records.deleteBefore(history.partition, offset)));
        }
    }

    private void read() {
        // A former leader serves reads until it learns of its successor, and a follower that is cut off until its lease
        // ends.
        long deletedBefore = inRack == null && copies.leads(client.leader(history.partition), history.partition)
                ? history.deletedBelow()
                : 0;
        Records.Fetched fetched = inRack == null
                ? records.fetch(history.partition, position, IsolationLevel.READ_COMMITTED, FETCH_BYTES)
                : inRack.fetch(history.partition, position, FETCH_BYTES);
        history.onLogStart(fetched.data().logStartOffset(), deletedBefore);
        List<RecordBatch> batches = fetched.batches();
        if (!batches.isEmpty()) {
            long next = batches.get(batches.size() - 1).nextOffset();
            history.onRead(
                    position,
                    next,
                    ReadCommitted.entries(position, batches, fetched.data().abortedTransactions()));
            copies.requireEnough(history.partition, next - 1);
            position = next;
        }
    }

    @Override
    int pauseMs() {
        return 800;
    }

    @Override
    boolean needs(String topic, int partition) {
        return history.partition.topic().equals(topic) && history.partition.partition() == partition;
    }
}
