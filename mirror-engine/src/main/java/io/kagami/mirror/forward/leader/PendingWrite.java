package io.kagami.mirror.forward.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.ports.ClientWrite;
import java.nio.ByteBuffer;

/** A client's write until its response. The header fields are those that the client has sent. */
record PendingWrite(
        ClientWrite client,
        ProducerQueue queue,
        long producerId,
        short epoch,
        int sequence,
        int records,
        int bytes,
        long deadlineMs) {
    /** Below the clients' default request timeout, so that they get a reason instead of a disconnect. */
    static final int WAIT_MS_MAX = 25_000;

    /** Clients that want no acknowledgement from replicas may send a timeout of 0. */
    private static final int WAIT_MS_MIN = 5_000;

    static PendingWrite of(ClientWrite client, ProducerQueue queue, long nowMs) {
        ByteBuffer batch = client.batch();
        return new PendingWrite(
                client,
                queue,
                BatchHeader.producerId(batch, 0),
                BatchHeader.producerEpoch(batch, 0),
                BatchHeader.baseSequence(batch, 0),
                BatchHeader.recordCount(batch, 0),
                batch.remaining(),
                nowMs + Math.max(WAIT_MS_MIN, Math.min(WAIT_MS_MAX, client.timeoutMs())));
    }

    /** The producer's batch with this write's epoch and sequences, or null. */
    ProducerEntry.Batch findIn(ProducerEntry producer) {
        return producer.appended(epoch, sequence, ProducerEntry.plus(sequence, records - 1));
    }

    /** Whether it is the retry of a batch with its sequences, of which only the producer state is left. */
    boolean repeatsDeleted(ProducerEntry.Batch copy) {
        return !client.mayReuseSequences() && BatchHeader.maxTimestamp(client.batch(), 0) == copy.timestampMs();
    }

    boolean isIdempotent() {
        return producerId >= 0;
    }
}
