package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handshakes that only try out certificates, and carry no data. */
final class TestHandshakes {
    private static final Logger LOG = LoggerFactory.getLogger(TestHandshakes.class);
    private static final int ROUNDS = 4;
    private static final int TIMEOUT_MS = 2_000;

    private TestHandshakes() {}

    /** Finds a key that does not fit its certificate or the cipher suites. Trust is for real clients to judge. */
    static void requireUsableKey(SslContext server) {
        try {
            asAnonymousClient(
                    SslContextBuilder.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE), null, server);
        } catch (IOException e) {
            throw new SecurityFault(
                    "a test handshake failed (" + Causes.rootMessage(e)
                            + "); check that the key is RSA or EC, belongs to the first certificate, and fits ssl.cipher.suites");
        }
    }

    /** Whether a Java client that trusts the server's certificate accepts it for this host. */
    static boolean namesHost(SslContext server, Certificates certificates, String host) {
        try {
            asAnonymousClient(
                    SslContextBuilder.forClient()
                            .trustManager(certificates.presented().toList()),
                    host,
                    server);
            return true;
        } catch (IOException e) {
            LOG.debug("A test handshake for the host {} failed: {}", host, Causes.rootMessage(e));
            return false;
        }
    }

    /** @param host null to verify no host name */
    private static void asAnonymousClient(SslContextBuilder client, String host, SslContext server) throws IOException {
        SslHandler clientSide = client.sslProvider(SslProvider.JDK)
                .endpointIdentificationAlgorithm(host == null ? null : "HTTPS")
                .build()
                .newHandler(ByteBufAllocator.DEFAULT, host, -1);
        clientSide.engine().setEnabledCipherSuites(clientSide.engine().getSupportedCipherSuites());
        SslHandler serverSide = server.newHandler(ByteBufAllocator.DEFAULT);
        serverSide.engine().setNeedClientAuth(false);
        inMemory(clientSide, serverSide);
    }

    /** Returns the subject of the server's certificate. */
    static String inMemory(SslHandler clientSide, SslHandler serverSide) throws IOException {
        EmbeddedChannel server = new EmbeddedChannel(serverSide);
        EmbeddedChannel client = new EmbeddedChannel();
        try {
            client.pipeline().addLast(clientSide);
            for (int round = 0; round < ROUNDS; round++) {
                transfer(client, server);
                transfer(server, client);
            }
            return clientSide.engine().getSession().getPeerPrincipal().getName();
        } catch (DecoderException e) {
            throw new SSLException(e);
        } finally {
            for (EmbeddedChannel channel : List.of(client, server)) {
                channel.close();
                channel.releaseOutbound();
            }
        }
    }

    private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
        while (!from.outboundMessages().isEmpty()) {
            to.writeInbound(from.outboundMessages().remove());
        }
    }

    /**
     * Connects to a server, which blocks. Returns its chain, or empty if the handshake fails.
     *
     * @param serverName sent by SNI; null to send the host
     */
    static Optional<List<X509Certificate>> with(InetSocketAddress server, JdkSslContext client, String serverName) {
        String host = server.getHostString();
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(host, server.getPort()), TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            SSLParameters parameters = client.newEngine(ByteBufAllocator.DEFAULT, host, server.getPort())
                    .getSSLParameters();
            if (serverName != null) {
                parameters.setServerNames(List.of(new SNIHostName(serverName)));
            }
            try (SSLSocket tls = (SSLSocket)
                    client.context().getSocketFactory().createSocket(socket, host, server.getPort(), true)) {
                tls.setSSLParameters(parameters);
                tls.startHandshake();
                return Optional.of(chain(tls.getSession()));
            }
        } catch (IOException e) {
            LOG.debug("A test handshake with {} failed: {}", server, Causes.rootMessage(e));
            return Optional.empty();
        }
    }

    static List<X509Certificate> chain(SSLSession session) throws SSLPeerUnverifiedException {
        return Certificates.x509(List.of(session.getPeerCertificates()));
    }
}
