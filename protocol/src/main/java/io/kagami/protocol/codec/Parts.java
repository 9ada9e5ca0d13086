package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelOutboundInvoker;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.List;

/**
 * One frame ready to leave: buffers and file regions in wire order. Owned by the holder until {@link #writeTo}, {@link #gather} or
 * {@link #release} is called, each at most once.
 *
 * @param parts {@link ByteBuf} or {@link FileRegion}, never empty
 * @param sizeInBytes of the whole frame, length prefix included
 */
public record Parts(List<Object> parts, int sizeInBytes) {
    /**
     * Hands all parts to the channel without flushing; the channel releases them, sent or not. On the event loop.
     *
     * @param promise completed with the last part
     */
    public void writeTo(ChannelOutboundInvoker channel, ChannelPromise promise) {
        int last = parts.size() - 1;
        for (int i = 0; i < last; i++) {
            channel.write(parts.get(i));
        }
        channel.write(parts.get(last), promise);
    }

    /** Copies the frame into one buffer and releases the parts. */
    public ByteBuf gather(io.netty.buffer.ByteBufAllocator allocator) throws IOException {
        ByteBuf out = null;
        try {
            out = allocator.ioBuffer(sizeInBytes);
            for (Object part : parts) {
                if (part instanceof ByteBuf bytes) {
                    out.writeBytes(bytes, bytes.readerIndex(), bytes.readableBytes());
                } else {
                    SliceRegion region = (SliceRegion) part;
                    region.copyTo(out, 0, (int) region.count());
                }
            }
            return out;
        } catch (IOException | RuntimeException e) {
            ReferenceCountUtil.release(out);
            throw e;
        } finally {
            release();
        }
    }

    /** Gives every part back unsent. */
    public void release() {
        parts.forEach(ReferenceCountUtil::release);
    }
}
