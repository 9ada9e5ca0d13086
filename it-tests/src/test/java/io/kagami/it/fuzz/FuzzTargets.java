package io.kagami.it.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.codec.FrameDecoder;
import io.kagami.protocol.codec.MalformedFrame;
import io.kagami.protocol.codec.Messages;
import io.kagami.protocol.codec.ServerCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.utils.Utils;

/** Each target throws only if its input reveals a bug. */
public final class FuzzTargets {
    private static final int FRAME_BYTES_MAX = 1 << 17;

    private FuzzTargets() {}

    /** The frame decoder and the request decoder behind it. The first byte is the size of the reads. */
    public static void frames(byte[] input) {
        List<String> whole = decode(input, input.length);
        assertThat(input.length == 0 ? whole : decode(input, 1 + Byte.toUnsignedInt(input[0])))
                .isEqualTo(whole);
    }

    private static List<String> decode(byte[] input, int readBytes) {
        List<String> events = new ArrayList<>();
        EmbeddedChannel channel = new EmbeddedChannel(new FrameDecoder(FRAME_BYTES_MAX));
        try {
            for (int at = 1; at < input.length; at += readBytes) {
                channel.writeInbound(Unpooled.wrappedBuffer(input, at, Math.min(readBytes, input.length - at)));
            }
        } catch (MalformedFrame e) {
            events.add(e.getMessage());
        }
        for (ByteBuf frame = channel.readInbound(); frame != null; frame = channel.readInbound()) {
            events.add(ByteBufUtil.hexDump(frame) + parse(frame).isPresent());
            frame.release();
        }
        channel.finishAndReleaseAll();
        return events;
    }

    private static Optional<Request> parse(ByteBuf frame) {
        try {
            return Optional.of(ServerCodec.decode(frame, 0));
        } catch (MalformedFrame e) {
            return Optional.empty();
        }
    }

    /** Mirror request bodies, and the configs in them. The first byte selects the API. What decodes must survive a round trip. */
    public static void mirrors(byte[] input) {
        if (input.length == 0) {
            return;
        }
        List<PrivateApi> apis = List.of(PrivateApi.values());
        short key = apis.get(Byte.toUnsignedInt(input[0]) % apis.size()).key();
        parse(request(key, (short) 0, Arrays.copyOfRange(input, 1, input.length)))
                .ifPresent(request -> {
                    assertThat(parse(request(key, (short) 0, encode(request.body(), (short) 0)))
                                    .map(Request::body))
                            .contains(request.body());
                    if (((PrivateMessage) request.body()).body() instanceof CreateClusterMirrorRequest create) {
                        create.configs().values().removeIf(Objects::isNull);
                        assertThat(MirrorConfig.read(create.configs()).problems())
                                .doesNotContainNull();
                    }
                });
    }

    /** The batch walker, with and without checksums. What it accepts must be whole batches that it accepts again. */
    public static void batches(byte[] input) {
        for (boolean checkCrc : List.of(true, false)) {
            BatchWalker.Walk walk = BatchWalker.walk(ByteBuffer.wrap(input), checkCrc);
            ByteBuffer valid = ByteBuffer.wrap(input, 0, walk.validBytes());
            assertThat(BatchWalker.walk(valid, checkCrc).validBytes()).isEqualTo(walk.validBytes());
            assertThat(walk.records()).isBetween(0L, walk.nextOffset() - walk.firstOffset());
            for (int at = 0; at < valid.limit(); at += BatchHeader.sizeInBytes(valid, at)) {
                assertThat(BatchWalker.faultOrTorn(valid, at)).isNull();
            }
        }
    }

    static ByteBuf request(short key, short version, byte[] body) {
        return Unpooled.copiedBuffer(
                encode(
                        new RequestHeaderData().setRequestApiKey(key).setRequestApiVersion(version),
                        Messages.requestHeaderVersion(key, version)),
                body);
    }

    static byte[] encode(ApiMessage message, short version) {
        return Utils.toArray(MessageUtil.toByteBufferAccessor(message, version).buffer());
    }

    /** Jazzer's entry point. */
    public static void fuzzerTestOneInput(byte[] input) {
        run(System.getProperty("fuzz.target"), input);
    }

    static void run(String target, byte[] input) {
        switch (target) {
            case "frames" -> frames(input);
            case "mirrors" -> mirrors(input);
            case "batches" -> batches(input);
            default -> throw new IllegalArgumentException("unknown fuzz target " + target);
        }
    }
}
