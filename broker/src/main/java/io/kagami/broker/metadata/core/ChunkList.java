package io.kagami.broker.metadata.core;

import java.util.ArrayList;
import java.util.List;

/** A partition's chunks, in the order of their offsets and without gaps. Index pages in the bucket list all but the last few. */
public record ChunkList(List<Page> pages, List<ChunkRef> recent) {
    public static final ChunkList EMPTY = new ChunkList(List.of(), List.of());

    /**
     * @param copies two, because no replica can supply a lost page
     * @param sizeInBytes of its chunks; estimated once the page has been clipped
     * @param abortedFrom the lowest {@link ChunkRef#abortedFrom} of its chunks
     * @param inherited the offsets of those chunks that have another prefix than the page
     */
    public record Page(
            List<ObjectKey> copies,
            long startOffset,
            long endOffset,
            long sizeInBytes,
            long maxTimestampMs,
            long abortedFrom,
            OffsetRanges inherited) {
        public Page {
            copies = List.copyOf(copies);
        }

        private Page within(long from, long to) {
            long start = Math.max(from, startOffset);
            long end = Math.min(to, endOffset);
            double share = (double) (end - start) / (endOffset - startOffset);
            return new Page(
                    copies,
                    start,
                    end,
                    Math.round(share * sizeInBytes),
                    maxTimestampMs,
                    abortedFrom,
                    inherited.within(start, end));
        }
    }

    public ChunkList {
        pages = List.copyOf(pages);
        recent = List.copyOf(recent);
    }

    /** 0 without chunks. */
    public long endOffset() {
        if (!recent.isEmpty()) {
            return recent.get(recent.size() - 1).endOffset();
        }
        return pages.isEmpty() ? 0 : pages.get(pages.size() - 1).endOffset();
    }

    public long sizeInBytes() {
        return pages.stream().mapToLong(Page::sizeInBytes).sum()
                + recent.stream()
                        .mapToLong(chunk -> chunk.object().batchBytes())
                        .sum();
    }

    /** The offsets that need an object with another prefix. */
    public OffsetRanges inherited(String prefix) {
        List<OffsetRanges.Range> ranges = new ArrayList<>();
        for (Page page : pages) {
            boolean own = page.copies.get(0).prefix().equals(prefix);
            ranges.addAll((own ? page.inherited : OffsetRanges.of(page.startOffset, page.endOffset)).ranges());
        }
        recent.stream()
                .filter(chunk -> !chunk.object().key().prefix().equals(prefix))
                .forEach(chunk -> ranges.add(new OffsetRanges.Range(chunk.startOffset(), chunk.endOffset())));
        return OffsetRanges.NONE.plus(new OffsetRanges(ranges));
    }

    public ChunkList within(long from, long to) {
        return new ChunkList(
                pages.stream()
                        .map(page -> page.within(from, to))
                        .filter(page -> page.startOffset < page.endOffset)
                        .toList(),
                ChunkRef.within(recent, from, to));
    }

    public void write(ByteWriter out) {
        out.list(
                pages,
                page -> page.inherited.write(out.list(page.copies, copy -> copy.write(out))
                        .int64(page.startOffset)
                        .int64(page.endOffset)
                        .int64(page.sizeInBytes)
                        .int64(page.maxTimestampMs)
                        .int64(page.abortedFrom)));
        out.list(recent, chunk -> chunk.write(out));
    }

    public static ChunkList read(ByteReader in) {
        return new ChunkList(
                in.list(() -> new Page(
                        in.list(() -> ObjectKey.read(in)),
                        in.int64(),
                        in.int64(),
                        in.int64(),
                        in.int64(),
                        in.int64(),
                        OffsetRanges.read(in))),
                in.list(() -> ChunkRef.read(in)));
    }
}
