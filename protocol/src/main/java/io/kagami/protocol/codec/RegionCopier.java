package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Turns file regions into buffers for TLS, which cannot use sendfile. The next chunk is read only when the socket has taken the previous one,
 * so a slow client holds one chunk however much it fetches. The channel is unwritable meanwhile. Writes keep their order.
 */
public final class RegionCopier extends ChannelOutboundHandlerAdapter {
    static final int CHUNK_BYTES = 128 << 10;
    private static final int WRITABILITY_INDEX = 1;

    private record Write(Object message, ChannelPromise promise) {}

    private final Queue<Write> queue = new ArrayDeque<>();
    /** Bytes already copied from the region at the head of the queue. */
    private long copied;

    private boolean sending;

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (queue.isEmpty() && !(message instanceof SliceRegion)) {
            ctx.write(message, promise);
        } else {
            queue.add(new Write(message, promise));
        }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (queue.isEmpty()) {
            ctx.flush();
        } else if (!sending) {
            send(ctx);
        }
    }

    private void send(ChannelHandlerContext ctx) {
        sending = true;
        try {
            while (!queue.isEmpty()) {
                ChannelFuture sent = writeChunk(ctx);
                ctx.flush();
                if (!sent.isSuccess()) {
                    setWritable(ctx, false);
                    // Not from within the listener, which runs in the middle of a flush.
                    sent.addListener(done -> ctx.executor().execute(() -> {
                        if (done.isSuccess()) {
                            send(ctx);
                        } else {
                            fail(ctx, done.cause());
                        }
                    }));
                    return;
                }
            }
            sending = false;
            setWritable(ctx, true);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            fail(ctx, e);
        }
    }

    /** Passes on about one chunk of the queue. Returns the future of the last write. */
    private ChannelFuture writeChunk(ChannelHandlerContext ctx) throws IOException {
        ChannelFuture last = ctx.newSucceededFuture();
        for (int room = CHUNK_BYTES; room > 0 && !queue.isEmpty(); ) {
            Write head = queue.element();
            ByteBuf bytes;
            boolean complete = true;
            if (head.message() instanceof SliceRegion region) {
                bytes = read(ctx, region, (int) Math.min(room, region.count() - copied));
                complete = copied == region.count();
                if (complete) {
                    copied = 0;
                    region.release();
                }
            } else {
                bytes = (ByteBuf) head.message();
            }
            room -= bytes.readableBytes();
            last = ctx.write(bytes, complete ? queue.remove().promise().unvoid() : ctx.newPromise());
        }
        return last;
    }

    private ByteBuf read(ChannelHandlerContext ctx, SliceRegion region, int length) throws IOException {
        ByteBuf chunk = ctx.alloc().directBuffer(length, length);
        try {
            region.copyTo(chunk, copied, length);
        } catch (IOException | RuntimeException e) {
            chunk.release();
            throw e;
        }
        copied += length;
        return chunk;
    }

    private static void setWritable(ChannelHandlerContext ctx, boolean writable) {
        ChannelOutboundBuffer buffer = ctx.channel().unsafe().outboundBuffer();
        if (buffer != null) {
            buffer.setUserDefinedWritability(WRITABILITY_INDEX, writable);
        }
    }

    /** Part of a response is missing, so the connection cannot continue. */
    private void fail(ChannelHandlerContext ctx, Throwable cause) {
        discard(cause);
        if (ctx.channel().isActive()) {
            ctx.fireExceptionCaught(cause);
            ctx.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        discard(new ClosedChannelException());
    }

    private void discard(Throwable cause) {
        while (!queue.isEmpty()) {
            Write write = queue.remove();
            ReferenceCountUtil.release(write.message());
            write.promise().tryFailure(cause);
        }
    }
}
