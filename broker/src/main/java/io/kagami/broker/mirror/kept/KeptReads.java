package io.kagami.broker.mirror.kept;

import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.BatchWindow;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * What a client may see of the kept ranges: no empty one, and no record outside a range's offsets, which its log can have. Thread-safe.
 *
 * @param threads decompress batches
 */
public record KeptReads(KeptStore store, Executor threads) {
    /** @param nextOffset -1 at the end */
    public record Page(ByteBuffer batches, long nextOffset) {}

    public List<KeptRange> all() {
        return store.all().stream().filter(range -> !range.isEmpty()).toList();
    }

    public Optional<KeptRange> find(String name) {
        return store.find(name).filter(range -> !range.isEmpty());
    }

    /** The page can be empty before the end. */
    public CompletionStage<Page> read(String name, long offset) {
        // The range is found after the read, because an accept may have shortened it meanwhile.
        return store.read(name, offset)
                .thenApplyAsync(
                        batches -> trim(batches, offset, find(name).orElseThrow(() -> KeptStore.gone(name))), threads);
    }

    /** A page stops at the range's end, so that a node whose metadata lags catches up before it shows or skips a later record. */
    private static Page trim(ByteBuffer bytes, long offset, KeptRange range) {
        long limit = offset < range.toOffset() ? range.toOffset() : Long.MAX_VALUE;
        List<BatchView> batches = RecordBatches.of(bytes);
        BatchWindow window = new BatchWindow(Math.max(offset, range.fromOffset()), range.toOffset());
        List<ByteBuffer> shown = batches.stream()
                .filter(batch -> !batch.control() || batch.lastOffset() < limit)
                .map(window::trim)
                .flatMap(Optional::stream)
                .toList();
        ByteBuffer page = ByteBuffer.allocate(
                shown.stream().mapToInt(ByteBuffer::remaining).sum());
        shown.forEach(page::put);
        return new Page(
                page.flip(),
                batches.isEmpty() ? -1 : Math.min(limit, batches.getLast().lastOffset() + 1));
    }
}
