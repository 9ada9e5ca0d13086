package io.kagami.mirror.ports;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * A client's batch for a partition whose writes are forwarded.
 *
 * @param connection identifies a producer that has no id
 * @param batch one non-transactional batch at position 0, with a valid header and checksum. The engine may change it until the result completes.
 * @param mayReuseSequences whether the client can be one before Kafka 2.5, which restarts at sequence 0 within its epoch
 * @param fits false if it must not wait, because the waiting requests have reached their memory limit
 * @param result empty if the partition no longer forwards. The unchanged batch must then be queued for the local log within that completion, which keeps the order.
 */
public record ClientWrite(
        MirrorPartition partition,
        Object connection,
        ByteBuffer batch,
        int timeoutMs,
        boolean mayReuseSequences,
        boolean fits,
        CompletableFuture<Optional<PartitionProduceResponse>> result) {
    /** Every client retries it, and knows that the batch was not appended. */
    public static final Errors NOT_SENT = Errors.NOT_ENOUGH_REPLICAS;

    public static final Errors UNKNOWN_OUTCOME = Errors.REQUEST_TIMED_OUT;

    public void refuse(Errors error, String reason) {
        result.complete(Optional.of(new PartitionProduceResponse()
                .setErrorCode(error.code())
                .setBaseOffset(-1)
                .setErrorMessage("The write is forwarded by mirror " + partition.mirror() + ", but " + reason + ".")));
    }
}
