package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** The TLS context of a listener, and the mapping of client certificates to user names. */
public final class ServerTls {
    public static final String CLIENT_AUTH = "ssl.client.auth";
    public static final String MAPPING_RULES = "ssl.principal.mapping.rules";

    private static final int HANDSHAKE_ROUNDS = 4;

    private final ClientAuth clientAuth;
    private final TlsContext contexts;
    private final SslPrincipalMapper mapper;
    private volatile SslContext context;
    private volatile CertificateExpiry expiry;
    private volatile KeyMaterial.Stores accepted;

    /**
     * Loads and tests the stores.
     *
     * @param configs the listener's ssl.* keys, without their prefix
     * @throws SecurityFault if no client could connect with these settings
     */
    public ServerTls(Map<String, String> configs) {
        SecuritySettings settings = new SecuritySettings(configs, SecurityPolicy.local());
        clientAuth = switch (configs.getOrDefault(CLIENT_AUTH, "none").toLowerCase(Locale.ROOT)) {
            case "none" -> ClientAuth.NONE;
            case "requested" -> ClientAuth.OPTIONAL;
            case "required" -> ClientAuth.REQUIRE;
            default -> throw new SecurityFault(CLIENT_AUTH + " must be none, requested or required");
        };
        if (!settings.has(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG)
                && !settings.has(SslConfigs.SSL_KEYSTORE_KEY_CONFIG)) {
            throw new SecurityFault("TLS needs a certificate; set ssl.keystore.location or ssl.keystore.key");
        }
        if (clientAuth != ClientAuth.NONE
                && !settings.has(SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG)
                && !settings.has(SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG)) {
            throw new SecurityFault(
                    CLIENT_AUTH
                            + " needs the CA of the client certificates; set ssl.truststore.location or ssl.truststore.certificates");
        }
        try {
            mapper = SslPrincipalMapper.fromRules(configs.getOrDefault(MAPPING_RULES, "DEFAULT"));
        } catch (IllegalArgumentException e) {
            throw new SecurityFault(
                    MAPPING_RULES + " must list DEFAULT or RULE:pattern/replacement/[LU]: " + e.getMessage());
        }
        contexts = new TlsContext(settings, clientAuth, null);
        reload();
    }

    /**
     * Reads the store files again, which can block. Returns whether they changed.
     *
     * @throws SecurityFault if they are unusable; the previous context then stays in use
     */
    public synchronized boolean reload() {
        SslContext latest = contexts.current();
        if (latest.equals(context)) {
            return false;
        }
        X509Certificate certificate = testHandshake(latest);
        if (context != null) {
            requireValid(certificate);
        }
        context = latest;
        expiry = contexts.expiry();
        accepted = contexts.stores();
        return true;
    }

    /** The stores in use, which a rejected reload does not change. */
    KeyMaterial.Stores acceptedStores() {
        return accepted;
    }

    /** The expiry of the certificates in use, which a rejected reload does not change. */
    public CertificateExpiry certificateExpiry() {
        return expiry;
    }

    private static void requireValid(X509Certificate certificate) {
        try {
            certificate.checkValidity();
        } catch (GeneralSecurityException e) {
            throw new SecurityFault(
                    "the new certificate is not valid now (" + e.getMessage() + "); install a current one");
        }
    }

    /** A handshake in memory finds a key that does not fit its certificate or the cipher suites. Trust is for real clients to judge. */
    private static X509Certificate testHandshake(SslContext candidate) {
        SslHandler serverSide = candidate.newHandler(ByteBufAllocator.DEFAULT);
        serverSide.engine().setNeedClientAuth(false);
        EmbeddedChannel server = new EmbeddedChannel(serverSide);
        EmbeddedChannel client = new EmbeddedChannel();
        try {
            SslHandler clientSide = SslContextBuilder.forClient()
                    .sslProvider(SslProvider.JDK)
                    .trustManager(InsecureTrustManagerFactory.INSTANCE)
                    .endpointIdentificationAlgorithm(null)
                    .build()
                    .newHandler(ByteBufAllocator.DEFAULT);
            clientSide.engine().setEnabledCipherSuites(clientSide.engine().getSupportedCipherSuites());
            client.pipeline().addLast(clientSide);
            for (int round = 0; round < HANDSHAKE_ROUNDS; round++) {
                transfer(client, server);
                transfer(server, client);
            }
            return (X509Certificate) clientSide.engine().getSession().getPeerCertificates()[0];
        } catch (SSLException | DecoderException e) {
            throw new SecurityFault(
                    "a test handshake failed (" + Causes.rootMessage(e)
                            + "); check that the key is RSA or EC, belongs to the first certificate, and fits ssl.cipher.suites");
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

    /** The caller enforces the handshake timeout. */
    public SslHandler newHandler(ByteBufAllocator allocator) {
        SslHandler handler = context.newHandler(allocator);
        handler.setHandshakeTimeoutMillis(0);
        return handler;
    }

    /**
     * The user name of the client's certificate, or empty if it needed none and sent none.
     *
     * @throws IOException if no mapping rule applies
     */
    public Optional<String> user(SSLSession session) throws IOException {
        try {
            return Optional.of(mapper.getName(session.getPeerPrincipal().getName()));
        } catch (SSLPeerUnverifiedException e) {
            if (clientAuth == ClientAuth.REQUIRE) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
