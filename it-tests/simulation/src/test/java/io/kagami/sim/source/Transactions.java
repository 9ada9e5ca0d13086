package io.kagami.sim.source;

import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Gives a source with a {@link Target} its internal topics, in Kafka's record formats. The leaders of their partitions are the coordinators, so an
 * election there is a change of coordinator.
 */
public final class Transactions {
    public static final String OFFSETS = "__consumer_offsets";
    public static final String STATES = "__transaction_state";

    private static final int PARTITIONS = 2;

    /** Each marker of a transaction arrives after its own delay. */
    public int markerMsMax = 30;

    /** The share of markers that are sent again: before the transaction is complete, and afterwards. */
    public double duplicates;

    /** The share of commits whose PrepareCommit is written but times out, so that the coordinator aborts them. */
    public double withdrawals;

    /** Replaces the version in the values of the transaction log, unless it is -1. */
    public int stateVersion = -1;

    final Source source;

    /** From now on, the commits of {@link SourceGroups} are written to {@link #OFFSETS} too. */
    public Transactions(Source source) {
        this.source = source;
        source.create(STATES, PARTITIONS);
        source.groups.logTo(source.env, source.create(OFFSETS, PARTITIONS).partitions);
    }

    /** @param version the transaction version; from 2, the end of each transaction raises the epoch */
    public TransactionalId register(String id, long producerId, int epoch, int version) {
        return new TransactionalId(this, id, producerId, (short) epoch, version >= Txn.EPOCH_BUMPS);
    }

    /** The partitions of both internal topics. */
    public List<SourceLog> logs() {
        return Stream.of(OFFSETS, STATES)
                .flatMap(topic -> source.logs(topic).stream())
                .toList();
    }

    SourceLog stateLog(String id) {
        return source.log(STATES, Math.floorMod(id.hashCode(), PARTITIONS));
    }

    TopicPartition offsetsPartition(String group) {
        return new TopicPartition(OFFSETS, source.logs(OFFSETS).indexOf(source.groups.log(group)));
    }

    CompletableFuture<Long> store(Txn state) {
        TxnRecord record = new TxnRecord(state.id(), state);
        byte[] value = TxnRecords.value(record);
        if (stateVersion >= 0) {
            ByteBuffer.wrap(value).putShort((short) stateVersion);
        }
        return append(
                stateLog(state.id()),
                () -> MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(source.env.wallMs(), TxnRecords.key(record), value)));
    }

    void appendOnce(SourceLog log, MemoryRecords batch) {
        if (source.logs(OFFSETS).contains(log)) {
            log.putReplicated(batch);
        } else {
            source.target.write(log, batch);
        }
    }

    /** Completes with the base offset once the batch is replicated. After an election it is sent again, which can duplicate it. */
    CompletableFuture<Long> append(SourceLog log, Supplier<MemoryRecords> batch) {
        if (source.logs(OFFSETS).contains(log)) {
            return CompletableFuture.completedFuture(log.putReplicated(batch.get()));
        }
        CompletableFuture<TargetLog.Appended> attempt = new CompletableFuture<>();
        source.target.log(log).append(batch.get(), attempt::complete);
        return attempt.thenCompose(result -> {
            if (result.error() == Errors.NOT_LEADER_OR_FOLLOWER) {
                return append(log, batch);
            } else if (result.error() != Errors.NONE) {
                source.env.fail(new AssertionError("The source refuses a write of its own: " + result.error()));
            }
            return CompletableFuture.completedFuture(result.baseOffset());
        });
    }
}
