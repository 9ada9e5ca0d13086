package io.kagami.broker.security.auth;

import io.kagami.protocol.codec.MalformedFrame;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Inspects frames until the first SASL login, so that an unauthenticated client can have only a few small requests decoded.
 * Also carries the bare tokens that follow SaslHandshake version 0.
 */
final class SaslGate extends ChannelInboundHandlerAdapter {
    private static final int FRAMES_MAX = 16;
    /** For requests that carry no token. */
    private static final int SMALL_FRAME_BYTES = 4096;

    /** Behind the API key, the version and the correlation ID. */
    private static final int CLIENT_ID_POSITION = 8;

    /** Every request repeats the client ID, and a login takes at most this many. */
    private static final int CLIENT_IDS_MAX = 8;

    private final SaslSession sasl;
    private int framesLeft = FRAMES_MAX;
    private long bytesLeft;

    SaslGate(SaslSession sasl, int frameBytesMax) {
        this.sasl = sasl;
        this.bytesLeft = frameBytesMax + 4L * SMALL_FRAME_BYTES;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf frame = (ByteBuf) message;
        try {
            boolean repeatsClientId = !sasl.expectsBareTokens() && FRAMES_MAX - framesLeft < CLIENT_IDS_MAX;
            bytesLeft -= repeatsClientId ? bytesWithoutClientId(frame) : frame.readableBytes();
            if (--framesLeft < 0 || bytesLeft < 0) {
                sasl.abort("too much data before authentication");
            } else if (sasl.expectsBareTokens()) {
                sasl.authenticate(ByteBufUtil.getBytes(frame)).thenAccept(response -> sendBare(ctx, response));
            } else if (isAllowed(frame)) {
                ctx.fireChannelRead(frame.retain());
            } else {
                sasl.abort("a request before authentication; check the client's security.protocol");
            }
        } finally {
            frame.release();
        }
    }

    private static int bytesWithoutClientId(ByteBuf frame) {
        int rest = frame.readableBytes() - CLIENT_ID_POSITION - Short.BYTES;
        int clientIdBytes = rest < 0 ? 0 : frame.getShort(frame.readerIndex() + CLIENT_ID_POSITION);
        return frame.readableBytes() - Math.max(0, Math.min(clientIdBytes, rest));
    }

    private static boolean isAllowed(ByteBuf frame) {
        int key = frame.readableBytes() < Short.BYTES ? -1 : frame.getShort(frame.readerIndex());
        return key == ApiKeys.SASL_AUTHENTICATE.id
                || ((key == ApiKeys.API_VERSIONS.id || key == ApiKeys.SASL_HANDSHAKE.id)
                        && bytesWithoutClientId(frame) <= SMALL_FRAME_BYTES);
    }

    /** Version 0 cannot report an error, and sends nothing when the mechanism has no final token. */
    private static void sendBare(ChannelHandlerContext ctx, SaslAuthenticateResponseData response) {
        if (response.errorCode() == Errors.NONE.code() && response.authBytes() != null) {
            ctx.writeAndFlush(
                    ctx.alloc().buffer().writeInt(response.authBytes().length).writeBytes(response.authBytes()));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof MalformedFrame) {
            sasl.abort(cause.getMessage());
        } else {
            ctx.fireExceptionCaught(cause);
        }
    }
}
