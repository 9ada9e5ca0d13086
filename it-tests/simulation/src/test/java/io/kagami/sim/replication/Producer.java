package io.kagami.sim.replication;

import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.replication.Write.Transaction;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** An idempotent producer of one partition. It repeats a batch until that is acknowledged. */
final class Producer extends Workload {
    private static final int KEYS = 8;
    private static final int LARGE_BYTES = 48 << 10;

    /** The broker no longer knows the producer's last batch, which retention and lost records can cause. */
    private static final Set<Errors> FORGOTTEN =
            Set.of(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.UNKNOWN_PRODUCER_ID);

    private final History history;
    private final Copies copies;
    private final Transaction none = new Transaction(Transaction.State.COMMITTED);
    private InitProducerIdResponseData identity;
    private int sequence;
    private List<Write> batch;

    Producer(World world, History history, Copies copies) {
        super(world, "to " + history.partition);
        this.history = history;
        this.copies = copies;
    }

    /** Keys recur for ten seconds, so that compaction has work and each key soon has a final value. */
    static List<Write> newBatch(History history, SplittableRandom random, long nowMs, Transaction transaction) {
        return Stream.generate(() -> {
                    String key = random.nextInt(KEYS) + "/" + nowMs / 10_000;
                    return history.newWrite(
                            key, history.compacted && random.nextInt(3) == 0 ? -1 : random.nextInt(200), transaction);
                })
                .limit(random.nextInt(1, 4))
                .toList();
    }

    static SimpleRecord[] toRecords(List<Write> writes, long timestampMs) {
        return writes.stream().map(write -> write.toRecord(timestampMs)).toArray(SimpleRecord[]::new);
    }

    @Override
    void step() {
        if (identity == null) {
            InitProducerIdResponseData response = client.sendToAny(
                    new InitProducerIdRequestData().setTransactionalId(null), InitProducerIdResponseData.class);
            RequestFailed.check(response.errorCode(), "InitProducerId");
            identity = response;
            sequence = 0;
        }
        if (batch == null) {
            batch = copies.diskNearlyFull() && !history.compacted
                    ? List.of(history.newWrite("large", LARGE_BYTES, none))
                    : newBatch(history, random, world.scheduler().nowMs(), none);
        }
        MemoryRecords bytes = MemoryRecords.withIdempotentRecords(
                Compression.NONE,
                identity.producerId(),
                identity.producerEpoch(),
                sequence,
                toRecords(batch, client.process().wallClock().millis()));
        try {
            long offset = records.produce(history.partition, null, bytes);
            copies.requireEnough(history.partition, offset);
            history.forgetDuplicatesBelow(copies.highestLogStart(history.partition));
            for (Write write : batch) {
                history.onCommitted(offset++, write);
            }
            sequence += batch.size();
            batch = null;
        } catch (RequestFailed e) {
            if (FORGOTTEN.contains(e.error())) {
                identity = null;
                batch = null;
            }
            throw e;
        }
    }

    @Override
    int pauseMs() {
        return 600;
    }

    @Override
    boolean needs(String topic, int partition) {
        return history.partition.topic().equals(topic) && history.partition.partition() == partition;
    }
}
