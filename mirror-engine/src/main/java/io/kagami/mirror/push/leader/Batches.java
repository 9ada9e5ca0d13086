package io.kagami.mirror.push.leader;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogReader.Chunk;
import io.kagami.log.NotLocalException;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.CommitFilter;
import io.kagami.protocol.records.MalformedRecords;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;

/**
 * Consecutive batches of either cluster, with verified checksums.
 *
 * @param nextOffset where the next read begins
 */
record Batches(List<Batch> all, long nextOffset) {
    /** @param visible whether a {@code read_committed} consumer sees records of it */
    record Batch(BatchView view, boolean visible) {
        /** A marker or an aborted batch. Unlike a gap, it proves that its offsets never had a visible record. */
        boolean isHidden() {
            return !visible && (view.control() || BatchHeader.recordCount(view.bytes(), 0) > 0);
        }
    }

    /**
     * @param endOffset the next offset if there is no batch
     * @throws MalformedRecords if a batch is corrupt
     */
    static Batches of(ByteBuffer bytes, LongFunction<List<AbortedTransaction>> abortedBelow, long endOffset) {
        List<BatchView> views = RecordBatches.of(bytes);
        if (views.isEmpty()) {
            return new Batches(List.of(), endOffset);
        }
        long nextOffset = views.get(views.size() - 1).lastOffset() + 1;
        CommitFilter filter = new CommitFilter(abortedBelow.apply(nextOffset));
        List<Batch> all = new ArrayList<>();
        for (BatchView view : views) {
            if (!view.valid()) {
                throw new MalformedRecords("the checksum of " + view + " is wrong");
            }
            // The checksum does not cover the base offset.
            if (!all.isEmpty()
                    && view.baseOffset() <= all.get(all.size() - 1).view().lastOffset()) {
                throw new MalformedRecords(view + " is out of order");
            }
            all.add(new Batch(view, filter.isCommitted(view) && BatchHeader.recordCount(view.bytes(), 0) > 0));
        }
        return new Batches(all, nextOffset);
    }

    /**
     * Reads from this cluster's log, and blocks on its disk.
     *
     * @param buffers gives a buffer of exactly the size
     */
    static Batches read(LeaderLog log, long from, int bytesMax, IntFunction<ByteBuffer> buffers) {
        long end = log.lastStableOffset();
        try (Chunk chunk =
                new LogReader(log.view(), Check.COLD, bytesMax).read(from, end).orThrow()) {
            if (chunk.isEmpty()) {
                return new Batches(List.of(), end);
            }
            Batches read = of(chunk.readInto(buffers.apply(chunk.sizeInBytes()), 0), next -> aborted(chunk), end);
            if (read.nextOffset() <= from || read.nextOffset() > log.view().endOffset()) {
                throw new MalformedRecords("the batches end at offset " + read.nextOffset());
            }
            return read;
        } catch (MalformedRecords e) {
            throw new Halt(StatusCode.PUSH_UNREADABLE.of("offset", from, "reason", e.getMessage()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** As {@link #read}, but it also waits for the bucket; see {@link PushContext#scan}. */
    static Batches await(LeaderLog log, long from, int bytesMax) {
        return NotLocalException.await(() -> read(log, from, bytesMax, ByteBuffer::allocate));
    }

    private static List<AbortedTransaction> aborted(Chunk chunk) {
        return chunk.aborted().stream()
                .map(each -> new AbortedTransaction()
                        .setProducerId(each.producerId())
                        .setFirstOffset(each.firstOffset()))
                .toList();
    }
}
