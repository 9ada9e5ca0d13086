package io.kagami.broker.bucket.format;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * What a pack or a chunk has of each partition.
 *
 * @param summary empty in a pack
 */
public record Directory(Map<PartitionId, Entry> entries, Optional<ChunkSummary> summary) {
    /**
     * The unit of reading: all batches whose last offsets lie in {@code [startOffset, endOffset)}, which may be none.
     *
     * @param checksum the CRC-32C of all its bytes; a batch's own leaves out its offset and leader epoch
     */
    public record Extent(
            long startOffset, long endOffset, long maxTimestampMs, int position, int sizeInBytes, int checksum) {
        public static int checksumOf(ByteBuffer batches) {
            CRC32C crc = new CRC32C();
            crc.update(batches.duplicate());
            return (int) crc.getValue();
        }
    }

    /**
     * @param extents at least one, consecutive
     * @param previous the pack that has the offsets before them; empty in a chunk
     */
    public record Entry(List<Extent> extents, Optional<ObjectRef> previous) {
        public long startOffset() {
            return extents.get(0).startOffset();
        }

        public long endOffset() {
            return extents.get(extents.size() - 1).endOffset();
        }

        public long maxTimestampMs() {
            return extents.stream().mapToLong(Extent::maxTimestampMs).max().orElse(-1);
        }
    }

    void write(ByteWriter out) {
        out.list(entries.entrySet(), entry -> {
            out.uuid(entry.getKey().topicId()).int32(entry.getKey().partition());
            out.list(entry.getValue().extents, extent -> out.int64(extent.startOffset)
                    .int64(extent.endOffset)
                    .int64(extent.maxTimestampMs)
                    .int32(extent.position)
                    .int32(extent.sizeInBytes)
                    .int32(extent.checksum));
            ObjectRef.writeOptional(entry.getValue().previous, out);
        });
        out.int8(summary.isPresent() ? 1 : 0);
        summary.ifPresent(present -> present.write(out));
    }

    static Directory read(ByteReader in) {
        Map<PartitionId, Entry> entries = new LinkedHashMap<>();
        for (int left = in.int32(); left > 0; left--) {
            entries.put(
                    new PartitionId(in.uuid(), in.int32()),
                    new Entry(
                            in.list(() ->
                                    new Extent(in.int64(), in.int64(), in.int64(), in.int32(), in.int32(), in.int32())),
                            ObjectRef.readOptional(in)));
        }
        return new Directory(entries, in.int8() == 0 ? Optional.empty() : Optional.of(ChunkSummary.read(in)));
    }
}
