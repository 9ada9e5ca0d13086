package io.kagami.broker.mirror.verify;

import io.kagami.mirror.inspect.core.VisibilityCheck.Outcomes;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The replicas on one broker, as a partition's leader reads them for a verification. */
interface ReplicaLogs {
    /** A digest and a read cover the first batches of [from, to), at most {@code bytes} unless the first is larger. */
    record Range(String topic, Uuid topicId, int partition, long from, long to, int bytes) {}

    /**
     * Identifies the bytes of one read. Batches carry a CRC32C of their own, so this is a CRC32.
     *
     * @param evicted nothing was read, because the replica would read the whole range from the bucket
     */
    record Digest(long startOffset, int bytes, long crc, boolean evicted) {}

    /**
     * @param startOffset the replica's log start offset, if that is above the requested offset; else the requested offset
     * @param endOffset the replica's log end offset
     * @param fault why the log cannot be read at the offset, or null
     */
    record Batches(long startOffset, long endOffset, ByteBuffer bytes, String fault) {}

    CompletionStage<Digest> digest(Range range);

    CompletionStage<Batches> read(Range range);

    /** The outcomes of the transactions in the range. A broker of an earlier version refuses this call. */
    CompletionStage<Outcomes> outcomes(Range range);

    /** Has the segment at the start of the range examined, and repaired if it is damaged. A broker of an earlier version refuses this call. */
    CompletionStage<Void> examine(Range range);
}
