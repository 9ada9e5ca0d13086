package io.kagami.broker.partition.api.produce;

import io.kagami.broker.partition.Partition;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.SequenceGate;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

/**
 * Keeps the order of idempotent producers that retry through a failover. The log has no state for them afterwards, so it
 * would accept a batch that was in flight behind a refused one, and then reject the retry. Thread-safe.
 */
final class RefusedProducers {
    /** At this size all are forgotten. A producer that still retries is then added again. */
    private static final int PRODUCERS_MAX = 50_000;

    private record Sender(Uuid topicId, int partition, long producerId) {
        static Sender of(Partition partition, ByteBuffer batch) {
            return new Sender(
                    partition.topicId(), partition.partition(), BatchHeader.producerId(batch, batch.position()));
        }
    }

    private final Map<Sender, SequenceGate> gates = new ConcurrentHashMap<>();

    void add(Partition partition, ByteBuffer batch) {
        Sender sender = Sender.of(partition, batch);
        if (sender.producerId() >= 0) {
            if (gates.size() >= PRODUCERS_MAX) {
                gates.clear();
            }
            gates.put(sender, new SequenceGate());
        }
    }

    /** False if the producer must first resend its oldest batch. */
    boolean admit(Partition partition, ByteBuffer batch) {
        if (gates.isEmpty()) {
            return true;
        }
        Sender sender = Sender.of(partition, batch);
        SequenceGate gate = gates.get(sender);
        if (gate == null) {
            return true;
        }
        ProducerEntry stored = partition.producer(sender.producerId());
        if (stored.epoch() != ProducerEntry.NO_EPOCH) {
            gates.remove(sender);
            return true;
        }
        int at = batch.position();
        synchronized (gate) {
            return gate.admit(
                    BatchHeader.producerEpoch(batch, at),
                    BatchHeader.baseSequence(batch, at),
                    BatchHeader.lastOffsetDelta(batch, at) + 1,
                    stored,
                    false);
        }
    }
}
