package io.kagami.it.diff;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/** One connection that says what came back, whatever that was. One thread at a time. */
final class Wire implements AutoCloseable {
    static final String CLOSED = "the connection is closed";
    static final String NOTHING = "no answer";

    private static final int TIMEOUT_MS = 15_000;
    private static final String CLIENT = "same-answers";

    private final Socket socket = new Socket();
    private final DataInputStream in;
    private final DataOutputStream out;
    private int correlationId;
    private ApiKeys api;
    private short version;
    private boolean unanswered;

    Wire(int port) throws IOException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MS);
        in = new DataInputStream(socket.getInputStream());
        out = new DataOutputStream(socket.getOutputStream());
    }

    void send(ApiKeys requestApi, short requestVersion, ApiMessage request) throws IOException {
        api = requestApi;
        version = requestVersion;
        unanswered = request instanceof ProduceRequestData produce && produce.acks() == 0;
        write(frame(api, version, ++correlationId, request));
        if (unanswered) {
            // what comes first tells whether the request was answered
            write(frame(ApiKeys.API_VERSIONS, (short) 0, ++correlationId, new ApiVersionsRequestData()));
        }
    }

    void send(byte[] bytes) throws IOException {
        api = null;
        write(bytes);
    }

    private void write(byte[] bytes) throws IOException {
        try {
            out.write(bytes);
            out.flush();
        } catch (SocketException closed) {
            // the answer says so
        }
    }

    /** Whether {@link #receive} need not wait. */
    boolean answered() throws IOException {
        return in.available() > 0;
    }

    /** The decoded answer as a tree, or a text for what is none. */
    Object receive() throws IOException {
        byte[] answer;
        try {
            answer = new byte[in.readInt()];
            in.readFully(answer);
        } catch (EOFException | SocketException closed) {
            return CLOSED;
        } catch (SocketTimeoutException silent) {
            return NOTHING;
        }
        ByteBuffer bytes = ByteBuffer.wrap(answer);
        if (api == null) {
            return HexFormat.of().formatHex(answer);
        } else if (unanswered && bytes.getInt(0) == correlationId) {
            return NOTHING;
        }
        int answered = bytes.getInt();
        if (answered != correlationId) {
            return "answer " + answered + " to request " + correlationId;
        }
        if (api.responseHeaderVersion(version) > 0) {
            // tagged fields; Kafka knows none
            bytes.get();
        }
        Object tree = AnswerTree.of(
                ApiMessageType.fromApiKey(api.id).responseSchemas()[version].read(bytes));
        return bytes.hasRemaining() ? tree + " and " + bytes.remaining() + " bytes more" : tree;
    }

    private static byte[] frame(ApiKeys api, short version, int correlationId, ApiMessage request) {
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(api.id)
                .setRequestApiVersion(version)
                .setCorrelationId(correlationId)
                .setClientId(CLIENT);
        short headerVersion = api.requestHeaderVersion(version);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        MessageSizeAccumulator size = new MessageSizeAccumulator();
        header.addSize(size, cache, headerVersion);
        request.addSize(size, cache, version);
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + size.totalSize()).putInt(size.totalSize());
        ByteBufferAccessor writable = new ByteBufferAccessor(frame);
        header.write(writable, cache, headerVersion);
        request.write(writable, cache, version);
        return frame.array();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    /** Logs in with SASL/PLAIN. The password is the user name. */
    void logIn(String user) throws IOException {
        send(ApiKeys.SASL_HANDSHAKE, (short) 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
        receive();
        send(
                ApiKeys.SASL_AUTHENTICATE,
                (short) 1,
                new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0" + user).getBytes(UTF_8)));
        Object response = receive();
        if (!(response instanceof Map<?, ?> fields && fields.get("errorCode").equals(0L))) {
            throw new IOException(user + " cannot log in: " + response);
        }
    }
}
