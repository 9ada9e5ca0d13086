package io.kagami.protocol.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RegionCopierTest {
    private final byte[] content = new byte[3 * RegionCopier.CHUNK_BYTES + 5];
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private final Queue<ChannelPromise> unsent = new ArrayDeque<>();
    private final AtomicInteger releases = new AtomicInteger();
    private final EmbeddedChannel channel = new EmbeddedChannel(new SlowSocket(), new RegionCopier());

    @AutoClose
    private FileChannel file;

    private final class SlowSocket extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            sent.writeBytes(ByteBufUtil.getBytes((ByteBuf) message));
            ReferenceCountUtil.release(message);
            unsent.add(promise);
        }
    }

    @BeforeEach
    void writeFile(@TempDir Path dir) throws IOException {
        new Random(1).nextBytes(content);
        file = FileChannel.open(Files.write(dir.resolve("segment"), content));
    }

    private SliceRegion region(int from, int to) {
        return new SliceRegion(new SliceRecords(file, from, to - from, releases::incrementAndGet));
    }

    @Test
    void aSlowClientHoldsOneChunkAndGetsEverythingInOrder() {
        channel.write(region(0, 200_000));
        channel.write(Unpooled.wrappedBuffer(content, 200_000, 10));
        ChannelFuture last = channel.writeAndFlush(region(200_010, content.length));
        assertThat(sent.size()).isEqualTo(RegionCopier.CHUNK_BYTES);
        assertThat(channel.isWritable()).isFalse();
        while (!unsent.isEmpty()) {
            unsent.remove().setSuccess();
            channel.runPendingTasks();
        }
        assertThat(sent.toByteArray()).isEqualTo(content);
        assertThat(last.isSuccess() && channel.isWritable()).isTrue();
        assertThat(releases).hasValue(2);
    }

    @Test
    void aDisconnectReleasesTheSegment() {
        channel.writeAndFlush(region(0, content.length));
        channel.close();
        assertThat(releases).hasValue(1);
    }

    @Test
    void aTruncatedSegmentClosesTheConnection() {
        assertThat(channel.writeAndFlush(region(content.length - 1, content.length + 1))
                        .cause())
                .isInstanceOf(EOFException.class);
        assertThat(channel.isOpen()).isFalse();
        assertThat(releases).hasValue(1);
    }
}
