package io.kagami.sim.replication;

import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A record that a producer has tried to write.
 *
 * @param id unique in its partition; a header carries it, because a tombstone has no value
 * @param valueBytes -1 for a tombstone
 */
record Write(int id, String key, int valueBytes, Transaction transaction) {
    /** What the clients know of a transaction. Records outside transactions share one that is committed. */
    static final class Transaction {
        enum State {
            OPEN,
            /** The commit was requested, and its outcome is unknown. */
            COMMITTING,
            COMMITTED,
            ABORTED
        }

        State state;

        Transaction(State state) {
            this.state = state;
        }

        void onCommitAcknowledged() {
            Violation.require(
                    state != State.ABORTED,
                    Invariant.DURABILITY,
                    () -> "A commit of an aborted transaction was acknowledged");
            state = State.COMMITTED;
        }

        boolean mayBeCommitted() {
            return state == State.COMMITTING || state == State.COMMITTED;
        }

        @Override
        public String toString() {
            return state.name();
        }
    }

    static int idOf(Record record) {
        return ByteBuffer.wrap(record.headers()[0].value()).getInt();
    }

    boolean tombstone() {
        return valueBytes < 0;
    }

    SimpleRecord toRecord(long timestampMs) {
        Header header = new RecordHeader(
                "id", ByteBuffer.allocate(Integer.BYTES).putInt(id).array());
        return new SimpleRecord(
                timestampMs,
                key.getBytes(StandardCharsets.UTF_8),
                tombstone() ? null : new byte[valueBytes],
                new Header[] {header});
    }
}
