package io.kagami.protocol.codec;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.ReferenceCounted;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * A range of an open file, or leased memory, as the records of a response. A file range leaves by sendfile. The lease is returned exactly
 * once, when its bytes are out, or when the response cannot be sent. Safe to release from any thread.
 */
public final class SliceRecords implements BaseRecords {
    private final FileChannel file;

    /** Null for a file range. */
    private final ByteBuffer memory;

    private final long position;
    private final int sizeInBytes;
    private final Runnable onRelease;
    private final AtomicBoolean released = new AtomicBoolean();

    /**
     * @param position bytes from the start of the file
     * @param onRelease called once; must not throw
     */
    public SliceRecords(FileChannel file, long position, int sizeInBytes, Runnable onRelease) {
        this(
                file,
                file instanceof MemoryChannel bytes ? bytes.range(position, sizeInBytes) : null,
                position,
                sizeInBytes,
                onRelease);
    }

    /** The remaining bytes, which must stay unchanged until {@code onRelease} is called. */
    public SliceRecords(ByteBuffer memory, Runnable onRelease) {
        this(null, memory, 0, memory.remaining(), onRelease);
    }

    private SliceRecords(FileChannel file, ByteBuffer memory, long position, int sizeInBytes, Runnable onRelease) {
        if (position < 0 || sizeInBytes < 0) {
            throw new IllegalArgumentException("position " + position + ", size " + sizeInBytes);
        }
        this.file = file;
        this.memory = memory;
        this.position = position;
        this.sizeInBytes = sizeInBytes;
        this.onRelease = onRelease;
    }

    /** A part of a frame that returns the lease when it is released. */
    ReferenceCounted toPart(ByteBufAllocator allocator) {
        if (memory == null) {
            return new SliceRegion(this);
        }
        return new CompositeByteBuf(allocator, true, 1, Unpooled.wrappedBuffer(memory)) {
            @Override
            protected void deallocate() {
                super.deallocate();
                SliceRecords.this.release();
            }
        };
    }

    /** Null for leased memory. */
    public FileChannel file() {
        return file;
    }

    public long position() {
        return position;
    }

    @Override
    public int sizeInBytes() {
        return sizeInBytes;
    }

    /** Returns the lease; further calls do nothing. */
    public void release() {
        if (released.compareAndSet(false, true)) {
            onRelease.run();
        }
    }

    @Override
    public RecordsSend<SliceRecords> toSend() {
        throw new UnsupportedOperationException("file ranges are sent by PartWritable");
    }

    /** Releases every range that a response holds; for a response that will not be sent. */
    public static void releaseAll(ApiMessage response) {
        if (response instanceof ShareFetchResponseData fetch) {
            fetch.responses()
                    .forEach(topic -> topic.partitions().forEach(partition -> {
                        if (partition.records() instanceof SliceRecords slice) {
                            slice.release();
                        }
                    }));
        } else if (response instanceof FetchResponseData fetch) {
            for (FetchResponseData.FetchableTopicResponse topic : fetch.responses()) {
                for (FetchResponseData.PartitionData partition : topic.partitions()) {
                    if (partition.records() instanceof SliceRecords slice) {
                        slice.release();
                    }
                }
            }
        }
    }
}
