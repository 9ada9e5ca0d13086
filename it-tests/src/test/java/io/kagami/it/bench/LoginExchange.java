package io.kagami.it.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.utils.Utils;

/** The requests of a new connection: ApiVersions, the SASL exchange, and a Metadata request that proves the login. */
final class LoginExchange extends SimpleChannelInboundHandler<ByteBuf> {
    /** @param secret the password for PLAIN, or the salted password for SCRAM, which is too expensive to derive for each login */
    record Credentials(String mechanism, String user, ByteBuffer secret) {}

    private final Credentials credentials;
    private final Runnable onLogin;
    private final Consumer<Throwable> onFatalError;
    private RequestHeader sent;
    /** Null unless a SCRAM challenge is expected. */
    private ClientFirstMessage clientFirst;

    private boolean complete;

    LoginExchange(Credentials credentials, Runnable onLogin, Consumer<Throwable> onFatalError) {
        this.credentials = credentials;
        this.onLogin = onLogin;
        this.onFatalError = onFatalError;
    }

    boolean isComplete() {
        return complete;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        send(ctx, new ApiVersionsRequest.Builder().build((short) 3));
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf frame) throws IOException, GeneralSecurityException {
        AbstractResponse response = AbstractResponse.parseResponse(frame.nioBuffer(), sent);
        response.errorCounts().keySet().forEach(Errors::maybeThrow);
        if (sent.apiKey() == ApiKeys.API_VERSIONS) {
            send(
                    ctx,
                    new SaslHandshakeRequest(
                            new SaslHandshakeRequestData().setMechanism(credentials.mechanism()), (short) 1));
        } else if (sent.apiKey() == ApiKeys.SASL_HANDSHAKE) {
            sendToken(ctx, firstToken());
        } else if (clientFirst != null) {
            sendToken(ctx, proof(((SaslAuthenticateResponse) response).saslAuthBytes()));
            clientFirst = null;
        } else if (sent.apiKey() == ApiKeys.SASL_AUTHENTICATE) {
            send(ctx, new MetadataRequest.Builder(List.of(), false).build((short) 12));
        } else {
            complete = true;
            onLogin.run();
        }
    }

    private byte[] firstToken() {
        if (!ScramMechanism.isScram(credentials.mechanism())) {
            return ("\0" + credentials.user() + "\0"
                            + UTF_8.decode(credentials.secret().duplicate()))
                    .getBytes(UTF_8);
        }
        clientFirst =
                new ClientFirstMessage(credentials.user(), UUID.randomUUID().toString(), Map.of());
        return clientFirst.toBytes();
    }

    private byte[] proof(byte[] challenge) throws IOException, GeneralSecurityException {
        ServerFirstMessage serverFirst = new ServerFirstMessage(challenge);
        ClientFinalMessage message = new ClientFinalMessage("n,,".getBytes(UTF_8), serverFirst.nonce());
        message.proof(new ScramFormatter(ScramMechanism.forMechanismName(credentials.mechanism()))
                .clientProof(Utils.toArray(credentials.secret()), clientFirst, serverFirst, message));
        return message.toBytes();
    }

    private void sendToken(ChannelHandlerContext ctx, byte[] token) {
        send(ctx, new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(token), (short) 2));
    }

    private void send(ChannelHandlerContext ctx, AbstractRequest request) {
        sent = new RequestHeader(
                request.apiKey(), request.version(), "bench", sent == null ? 0 : sent.correlationId() + 1);
        ByteBuffer bytes = request.serializeWithHeader(sent);
        ctx.writeAndFlush(ctx.alloc().buffer().writeInt(bytes.remaining()).writeBytes(bytes));
    }

    /** After a network error, closing the connection causes a retry. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (!(cause instanceof IOException)) {
            onFatalError.accept(cause);
        }
        ctx.close();
    }
}
