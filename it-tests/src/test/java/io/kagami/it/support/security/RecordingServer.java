package io.kagami.it.support.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * A server on 127.0.0.1 that records the credentials that it receives. One port serves Kafka's SASL requests and OAuth token requests, with or
 * without TLS, whichever the client begins. It rejects every SASL login and advertises no broker, so the client connects nowhere else.
 */
public final class RecordingServer implements AutoCloseable {
    private static final int TLS_HANDSHAKE = 0x16;
    private static final int HTTP_POST = 0x504f5354;
    private static final int READ_TIMEOUT_MS = 30_000;

    /** The certificate and TLS versions that the server offers. */
    public record Identity(String name, SSLContext context, List<String> protocols) {
        /** @param clientCa signs the client certificates that the server requests */
        public static Identity of(String name, KeyMaterial own, KeyMaterial clientCa, String... protocols)
                throws IOException, GeneralSecurityException {
            char[] password = KeyMaterial.STORE_PASSWORD.toCharArray();
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(
                    KeyStore.getInstance(new File(own.keyStore("PKCS12").get("ssl.keystore.location")), password),
                    password);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(KeyStore.getInstance(
                    new File(clientCa.trustStore("JKS").get("ssl.truststore.location")), password));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return new Identity(name, context, List.of(protocols));
        }
    }

    /**
     * How a credential arrived.
     *
     * @param tls the identity, TLS version and cipher suite, or "plaintext"
     * @param mechanism a SASL mechanism, "HTTP" or "certificate"
     */
    public record Route(String server, String tls, String mechanism) {}

    public record Received(Route route, String credential) {}

    private final String name;
    private final Consumer<Received> recorder;
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private volatile Identity identity;

    /** @param recorder is called, on any thread, before the client gets a response */
    public RecordingServer(String name, Consumer<Received> recorder) throws IOException {
        this.name = name;
        this.recorder = recorder;
        start(this::accept);
    }

    public String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Applies to later connections. */
    public void actAs(Identity next) {
        identity = next;
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private void start(SocketTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException closed) {
                        // The listener was closed, or a client hung up, as it must when it does not trust the identity.
                    }
                },
                "recording-" + name);
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() throws IOException {
        while (true) {
            Socket socket = listener.accept();
            Identity current = identity;
            start(() -> serve(socket, current));
        }
    }

    private void serve(Socket socket, Identity current) throws IOException {
        try (socket) {
            socket.setSoTimeout(READ_TIMEOUT_MS);
            socket.setTcpNoDelay(true);
            int opening = new DataInputStream(socket.getInputStream()).readInt();
            if (opening >>> 24 != TLS_HANDSHAKE) {
                serve(socket, opening, "plaintext");
                return;
            }
            byte[] consumed = ByteBuffer.allocate(Integer.BYTES).putInt(opening).array();
            try (SSLSocket secured = (SSLSocket) current.context()
                    .getSocketFactory()
                    .createSocket(socket, new ByteArrayInputStream(consumed), true)) {
                secured.setEnabledProtocols(current.protocols().toArray(String[]::new));
                secured.setWantClientAuth(true);
                secured.startHandshake();
                SSLSession session = secured.getSession();
                String tls = current.name() + " " + session.getProtocol() + " " + session.getCipherSuite();
                record(tls, "certificate", clientName(session));
                serve(secured, new DataInputStream(secured.getInputStream()).readInt(), tls);
            }
        }
    }

    private static String clientName(SSLSession session) {
        try {
            return session.getPeerPrincipal().getName();
        } catch (SSLPeerUnverifiedException noCertificate) {
            return "";
        }
    }

    private void serve(Socket socket, int opening, String tls) throws IOException {
        if (opening == HTTP_POST) {
            grantToken(socket, tls);
        } else {
            serveKafka(socket, opening, tls);
        }
    }

    /** The token's signature is the client secret, so a token that reaches a server is recognized as that secret. */
    private void grantToken(Socket socket, String tls) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
        String client = "";
        long bodyLength = 0;
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
            String value = line.substring(line.lastIndexOf(' ') + 1);
            if (line.startsWith("Authorization:")) {
                client = new String(Base64.getDecoder().decode(value), ISO_8859_1);
            } else if (line.startsWith("Content-Length:")) {
                bodyLength = Long.parseLong(value);
            }
        }
        record(tls, "HTTP", client);
        if (in.skip(bodyLength) < bodyLength) {
            return;
        }
        String claims = "{\"sub\":\"client\",\"exp\":" + (Instant.now().getEpochSecond() + 3_600) + "}";
        String token =
                base64("{\"alg\":\"RS256\"}") + "." + base64(claims) + "." + client.substring(client.indexOf(':') + 1);
        String body = "{\"access_token\":\"" + token + "\"}";
        socket.getOutputStream()
                .write(("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                        .getBytes(ISO_8859_1));
    }

    private static String base64(String text) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(text.getBytes(ISO_8859_1));
    }

    private void serveKafka(Socket socket, int firstSize, String tls) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        String mechanism = "";
        for (int size = firstSize; ; size = in.readInt()) {
            ByteBuffer frame = ByteBuffer.wrap(in.readNBytes(size));
            RequestHeader header = RequestHeader.parse(frame);
            ByteBufferAccessor body = new ByteBufferAccessor(frame);
            ApiMessage response;
            switch (header.apiKey()) {
                case API_VERSIONS -> response = apiVersions();
                case SASL_HANDSHAKE -> {
                    mechanism = new SaslHandshakeRequestData(body, header.apiVersion()).mechanism();
                    response = new SaslHandshakeResponseData().setMechanisms(List.of(mechanism));
                }
                case SASL_AUTHENTICATE -> {
                    byte[] token = new SaslAuthenticateRequestData(body, header.apiVersion()).authBytes();
                    record(tls, mechanism, new String(token, ISO_8859_1));
                    response =
                            new SaslAuthenticateResponseData().setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code());
                }
                default -> {
                    return;
                }
            }
            respond(socket.getOutputStream(), header, response);
        }
    }

    private static ApiVersionsResponseData apiVersions() {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        for (ApiKeys api :
                List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE, ApiKeys.METADATA)) {
            response.apiKeys()
                    .add(new ApiVersionsResponseData.ApiVersion()
                            .setApiKey(api.id)
                            .setMinVersion(api.oldestVersion())
                            .setMaxVersion(api.latestVersion()));
        }
        return response;
    }

    private static void respond(OutputStream out, RequestHeader request, ApiMessage response) throws IOException {
        ResponseHeader header = request.toResponseHeader();
        byte[] bytes = Utils.toArray(
                RequestUtils.serialize(header.data(), header.headerVersion(), response, request.apiVersion()));
        out.write(ByteBuffer.allocate(Integer.BYTES + bytes.length)
                .putInt(bytes.length)
                .put(bytes)
                .array());
    }

    private void record(String tls, String mechanism, String credential) {
        recorder.accept(new Received(new Route(name, tls, mechanism), credential));
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
