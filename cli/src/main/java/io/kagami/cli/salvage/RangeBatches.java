package io.kagami.cli.salvage;

import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.SalvageName;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.ListedRange;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;

/** The offsets of a kept range that an ID names. */
record RangeBatches(KeptRanges cluster, ListedRange range, KeptId id) implements SavedBatches {
    @Override
    public SalvageName name() {
        return new SalvageName(id.fromOffset(), id.toOffset(), range.backup(), false);
    }

    @Override
    public OptionalInt partition() {
        return OptionalInt.of(range.partition());
    }

    @Override
    public boolean isFrom(ClusterMetadata.Topic topic) {
        return range.topic().equals(topic.name()) || range.topicId().equals(topic.topicId());
    }

    @Override
    public void read(OffsetOptions offsets, Consumer<BatchView> consumer) {
        read(Math.max(id.fromOffset(), offsets.fromOffset()), Math.min(id.toOffset(), offsets.toOffset()), consumer);
    }

    /** Beyond the offsets, it reads on until their transactions have ended. */
    void read(long fromOffset, long toOffset, Consumer<BatchView> consumer) {
        Set<Long> open = new HashSet<>();
        for (long offset = fromOffset; offset >= 0 && (offset < toOffset || !open.isEmpty()); ) {
            ReadKeptRangeResponse page = cluster.read(id, offset);
            for (BatchView batch : KeptRanges.batches(id, page)) {
                boolean inside = (batch.magic() < 2 ? offset : batch.baseOffset()) < toOffset;
                boolean ends = batch.control() && open.remove(batch.producerId());
                if (inside && batch.transactional() && !batch.control()) {
                    open.add(batch.producerId());
                }
                if (inside || ends) {
                    consumer.accept(batch);
                }
                offset = batch.lastOffset() + 1;
            }
            offset = page.nextOffset();
        }
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
