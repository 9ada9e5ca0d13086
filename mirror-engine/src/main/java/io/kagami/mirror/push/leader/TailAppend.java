package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.copy.leader.LogHeaders;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.AppendStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.PlainBatches;
import io.kagami.protocol.records.RegistryTopics;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/**
 * One step that appends the other cluster's records to a writable log. Each batch names the last offset that it has copied, in the producer fields
 * that a batch without a producer ID does not use. That progress is replicated with the records, so no crash or election repeats or skips one. The
 * steps of a partition must not overlap. Used on the mirror's loop only.
 */
record TailAppend(PushContext context, MirrorPartition id, Append request) {
    /** A batch has the low 31 bits of an offset, which are unambiguous within this distance of the stored progress. */
    private static final long OFFSETS_MAX = 1L << 30;

    /** Producers use epochs from -1 on. */
    private static final short FIRST_TAG = Short.MIN_VALUE;

    private static final short LAST_TAG = -2;

    /**
     * @param lastOffset of the last record that belongs into this partition
     * @param records also those that do not
     */
    private record Collected(long lastOffset, int records) {}

    CompletableFuture<AppendStep> run() {
        TailRange range = request.range();
        if (request.scanOffset() < 0 && !request.dryRun()) {
            return completedFuture(
                    new AppendStep(range.fromOffset(), context.log(id).highWatermark(), 0, 0, 0));
        }
        return context.client()
                .metadata(id.topic())
                .thenCompose(leaders -> request.dryRun()
                        ? completedFuture(new AppendStep(range.fromOffset(), -1, 0, 0, 0))
                        : findEarlierAttempt())
                .thenCompose(earlier -> earlier.nextOffset() > range.fromOffset()
                        ? completedFuture(earlier)
                        : copy(earlier.scanOffset()));
    }

    /** Several partitions of the source can share one here. Those whose home is another partition count down. */
    private short tag() {
        int partitions = context.partitionsOf(id);
        int source = request.sourcePartition();
        return (short) (source % partitions == id.partition() ? FIRST_TAG + source / partitions : LAST_TAG - source);
    }

    /** An append without a response may be in the log, so the search begins when the log is committed. */
    private CompletableFuture<AppendStep> findEarlierAttempt() {
        long from = request.range().fromOffset();
        short tag = tag();
        return context.flow()
                .on(context.mirror().local().force(id))
                .thenCompose(committed -> context.flow().on(context.scan(id, request.scanOffset(), log -> {
                    AtomicLong next = new AtomicLong(from);
                    AtomicLong records = new AtomicLong();
                    new LogHeaders()
                            .readAll(
                                    log.view(),
                                    Math.max(request.scanOffset(), log.view().startOffset()),
                                    log.highWatermark(),
                                    (header, at, control) -> {
                                        if (BatchHeader.magic(header, at) >= 2
                                                && BatchHeader.producerId(header, at) < 0
                                                && BatchHeader.producerEpoch(header, at) == tag) {
                                            next.set(from
                                                    + 1
                                                    + ((BatchHeader.baseSequence(header, at) - from)
                                                            & Integer.MAX_VALUE));
                                            records.addAndGet(BatchHeader.recordCount(header, at));
                                        }
                                        return true;
                                    });
                    return new AppendStep(next.get(), log.highWatermark(), 0, records.get(), 0);
                })));
    }

    private CompletableFuture<AppendStep> copy(long scanOffset) {
        TailRange range = request.range();
        SourceKey key = new SourceKey(id.topic(), range.sourceTopicId(), request.sourcePartition());
        short tag = tag();
        int partitions = context.partitionsOf(id);
        return context.comparer()
                .read(key, range.fromOffset(), Math.min(range.toOffset(), range.fromOffset() + OFFSETS_MAX), read -> {
                    ByteBufferOutputStream out = new ByteBufferOutputStream(0);
                    AppendStep step = encode(read, tag, partitions, scanOffset, out);
                    return out.position() == 0
                            ? completedFuture(step)
                            : context.mirror()
                                    .local()
                                    .append(id, out.buffer().flip())
                                    .thenApply(log -> new AppendStep(
                                            step.nextOffset(),
                                            log.highWatermark(),
                                            step.lastHash(),
                                            step.records(),
                                            step.transactional()));
                });
    }

    /** On a reader thread. */
    private AppendStep encode(
            LogComparer.Committed read, short tag, int partitions, long scanOffset, ByteBufferOutputStream out) {
        long records = 0;
        long transactional = 0;
        PlainBatches plain = new PlainBatches();
        try (Decompression decompression = new Decompression()) {
            for (BatchView batch : read.batches().stream()
                    .filter(each -> RemoteSalvage.isInTail(each, request.range()))
                    .toList()) {
                Collected found = collect(new LazyRecords(decompression, batch), read.nextOffset(), partitions, plain);
                if (found.records() == 0) {
                    continue;
                }
                Transactions choice = batch.transactional() ? request.transactions() : Transactions.APPEND;
                transactional += batch.transactional() ? found.records() : 0;
                if (choice == Transactions.STOP) {
                    return new AppendStep(
                            Math.max(request.range().fromOffset(), batch.baseOffset()),
                            scanOffset,
                            0,
                            records,
                            transactional);
                }
                int count = plain.count();
                if (count == 0) {
                    continue;
                }
                ByteBuffer built = plain.build(request.dryRun() ? Codec.NONE : batch.codec());
                records += choice == Transactions.APPEND ? count : 0;
                if (choice == Transactions.APPEND && !request.dryRun()) {
                    out.write(PlainBatches.tag(built, tag, (int) found.lastOffset() & Integer.MAX_VALUE));
                }
            }
        }
        return new AppendStep(read.nextOffset(), scanOffset, read.lastHash(), records, transactional);
    }

    /** Adds the records of the range that belong into this partition. */
    private Collected collect(LazyRecords batch, long toOffset, int partitions, PlainBatches plain) {
        long last = -1;
        int records = 0;
        while (batch.next() && batch.offset() < toOffset) {
            if (batch.offset() >= request.range().fromOffset()) {
                if (RegistryTopics.isSchemaKey(batch.record().key())) {
                    // The coordinator recognizes a registry only by the topic's name.
                    throw new Refused(
                            Errors.INVALID_REQUEST.code(),
                            "they include a registry's schemas, whose IDs can conflict with newer ones; salvage this topic without --append");
                }
                records++;
                if (partitionOf(batch.record().key(), partitions) == id.partition()) {
                    plain.append(batch.record());
                    last = batch.offset();
                }
            }
        }
        return new Collected(last, records);
    }

    private int partitionOf(ByteBuffer key, int partitions) {
        int home = request.sourcePartition() % partitions;
        if (key == null || request.placement() == null) {
            return home;
        }
        return request.placement()
                .partitionOf(
                        KeyDigest.hash(key.duplicate()),
                        home,
                        hash -> KeyHashing.partitionOf(hash, Utils.toArray(key), partitions))
                .orElseThrow(() -> new Refused(
                        Errors.INVALID_REQUEST.code(),
                        "the source's records have changed since their keys were placed; repeat the command"));
    }
}
