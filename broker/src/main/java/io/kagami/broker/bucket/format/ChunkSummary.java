package io.kagami.broker.bucket.format;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.partition.core.PrefixCodec;
import io.kagami.log.AbortedTxn;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.core.EpochHistory;
import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.core.ProducerTable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What a log derives from the batches of a chunk and all earlier ones, so that no reader needs those. It describes the whole object, of which a
 * {@link ChunkRef} may name only a part.
 *
 * @param aborts the transactions whose abort markers it has, in the order of the markers
 * @param epochs of the log up to the chunk's end
 * @param batchesEnd the offset after its last batch, or -1
 * @param producersBefore a producer snapshot with all open transactions and the latest other producers
 */
public record ChunkSummary(
        List<AbortedTxn> aborts,
        EpochHistory epochs,
        long batchesEnd,
        ByteBuffer producersBefore,
        ByteBuffer producersAfter) {
    private static final int IDLE_PRODUCERS_MAX = 256;

    /** Derives a summary from consecutive batches. */
    public static final class Builder {
        private final List<AbortedTxn> aborts = new ArrayList<>();
        private final ProducerTable producers = new ProducerTable(new ProducerTable.Listener() {
            @Override
            public void onAdded(ProducerTable table) {
                if (table.idleCount() > 2 * IDLE_PRODUCERS_MAX) {
                    table.evictDownTo(IDLE_PRODUCERS_MAX);
                }
            }
        });
        private final ByteBuffer before;
        private EpochHistory epochs;
        private long batchesEnd = -1;

        /** Takes the state of the log before the first batch. */
        public Builder(EpochHistory epochs, ByteBuffer snapshot) {
            try {
                ProducerSnapshot.read(snapshot.slice(), Long.MAX_VALUE, producers);
            } catch (ProducerSnapshot.Unreadable e) {
                throw new IllegalArgumentException("a verified producer snapshot cannot be read", e);
            }
            this.epochs = epochs;
            this.before = snapshot();
        }

        public void add(ByteBuffer batches) {
            for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
                epochs = epochs.assign(BatchHeader.leaderEpoch(batches, at), BatchHeader.baseOffset(batches, at));
                batchesEnd = BatchHeader.lastOffset(batches, at) + 1;
                ProducerTable.Aborted abort = producers.onBatch(batches, at, ControlRecord.of(batches, at));
                if (abort != null) {
                    aborts.add(new AbortedTxn(abort.producerId(), abort.firstOffset(), abort.lastOffset()));
                }
            }
        }

        /** Takes the earlier first offsets from a log's index, which also knows deleted batches and those that a repair may bring back. */
        public void widen(List<AbortedTxn> indexed) {
            Map<Long, AbortedTxn> byMarker = new HashMap<>();
            indexed.forEach(abort -> byMarker.put(abort.lastOffset(), abort));
            aborts.replaceAll(own -> {
                AbortedTxn other = byMarker.getOrDefault(own.lastOffset(), own);
                return other.producerId() == own.producerId() && other.firstOffset() < own.firstOffset() ? other : own;
            });
        }

        /** The producers with an open transaction, by its first offset. */
        public List<ProducerEntry> open() {
            return producers.openEntries();
        }

        public void expireProducers(long nowMs) {
            producers.expire(nowMs, ProducerTable.ENDED_EXPIRY_MS);
        }

        private ByteBuffer snapshot() {
            producers.evictDownTo(IDLE_PRODUCERS_MAX);
            return ProducerSnapshot.write(producers);
        }

        public ChunkSummary build() {
            return new ChunkSummary(List.copyOf(aborts), epochs, batchesEnd, before, snapshot());
        }
    }

    public static ByteBuffer noProducers() {
        return ProducerSnapshot.write(new ProducerTable());
    }

    long abortedFrom() {
        return aborts.stream().mapToLong(AbortedTxn::firstOffset).min().orElse(ChunkRef.NO_ABORTS);
    }

    void write(ByteWriter out) {
        out.list(aborts, abort -> out.int64(abort.producerId())
                .int64(abort.firstOffset())
                .int64(abort.lastOffset()));
        PrefixCodec.writeEpochs(epochs, out);
        out.int64(batchesEnd).bytes(producersBefore).bytes(producersAfter);
    }

    static ChunkSummary read(ByteReader in) {
        List<AbortedTxn> aborts = in.list(() -> new AbortedTxn(in.int64(), in.int64(), in.int64()));
        return new ChunkSummary(aborts, PrefixCodec.readEpochs(in), in.int64(), in.bytes(), in.bytes());
    }
}
