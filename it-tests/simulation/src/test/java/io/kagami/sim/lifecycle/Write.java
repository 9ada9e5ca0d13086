package io.kagami.sim.lifecycle;

import io.kagami.sim.world.Machine;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** One record of an application, in a batch of its own. Its key is its name. */
final class Write {
    private static final int VALUE_BYTES = 120;

    /** The kind of producer. */
    enum Kind {
        PLAIN,
        IDEMPOTENT,
        TRANSACTIONAL
    }

    final String name;
    final TopicPartition partition;
    final Kind kind;

    /** Whether it was sent to the source. */
    final boolean direct;

    final long sentAtMs;
    long producerId = RecordBatch.NO_PRODUCER_ID;

    /** Whether a {@code read_committed} consumer may get it. A transaction has to request its commit first. */
    boolean committable;

    /** -1 until it is acknowledged, with its commit if it has a transaction. */
    long offset = -1;

    long acknowledgedAtMs;

    /** The source has lost it, or the operator has deleted its topic. */
    boolean waived;

    Write(String name, TopicPartition partition, Kind kind, boolean direct, long sentAtMs) {
        this.name = name;
        this.partition = partition;
        this.kind = kind;
        this.direct = direct;
        this.sentAtMs = sentAtMs;
        this.committable = kind != Kind.TRANSACTIONAL;
    }

    static String nameOf(Record record) {
        return record.hasKey() ? Utils.utf8(record.key()) : "";
    }

    SimpleRecord record() {
        return new SimpleRecord(Machine.EPOCH_MS + sentAtMs, Utils.utf8(name), new byte[VALUE_BYTES]);
    }

    @Override
    public String toString() {
        return "%s (%s to %s, %s@%d, sent at %d ms)"
                .formatted(name, kind, direct ? "the source" : "Kagami", partition, offset, sentAtMs);
    }
}
