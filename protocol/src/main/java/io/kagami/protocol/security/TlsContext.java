package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.ReferenceCountUtil;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/** The TLS context of one client, rebuilt when a store file changes. It uses BoringSSL where that loads; {@code -Dkagami.tls=jdk} forces the JDK. */
final class TlsContext {
    private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");
    /** Only suites with forward secrecy and authenticated encryption. */
    private static final List<String> SERVER_CIPHERS = List.of(
            "TLS_AES_128_GCM_SHA256",
            "TLS_AES_256_GCM_SHA384",
            "TLS_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
            "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

    private final SecuritySettings settings;
    private final Supplier<KeyMaterial.Stores> source;
    /** Null on the client side. */
    private final ClientAuth clientAuth;

    private SslContext context;
    private KeyMaterial.Stores stores;
    private boolean builtWithoutBoringSsl;
    private volatile Certificates certificates = Certificates.NONE;
    private volatile boolean boringSslRejected;

    /** @param source supplies the stores; null to read the files */
    TlsContext(SecuritySettings settings, ClientAuth clientAuth, Supplier<KeyMaterial.Stores> source) {
        this.clientAuth = clientAuth;
        this.settings = settings;
        KeyMaterial material = new KeyMaterial(settings);
        this.source = source == null ? material::readStores : source;
        Object factory = settings.values().get(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG);
        if (factory != null && factory != DefaultSslEngineFactory.class) {
            throw new SecurityFault(
                    "ssl.engine.factory.class is not supported; configure a key store and a trust store instead");
        }
    }

    /** May read files. */
    synchronized SslContext current() {
        KeyMaterial.Stores latest = source.get();
        boolean withoutBoringSsl = boringSslRejected;
        if (!latest.equals(stores) || withoutBoringSsl != builtWithoutBoringSsl) {
            context = build(new KeyMaterial(settings, latest));
            stores = latest;
            builtWithoutBoringSsl = withoutBoringSsl;
        }
        return context;
    }

    /** A client context for {@link TestHandshakes}. It is new, because a resumed session would show an earlier certificate. */
    JdkSslContext newTestClient() {
        TlsContext client = new TlsContext(settings, null, source);
        client.boringSslRejected = true;
        return (JdkSslContext) client.current();
    }

    /** Applies to the context that {@link #current} returned last. */
    Certificates certificates() {
        return certificates;
    }

    /** BoringSSL offers fewer algorithms than the JDK, for example no Ed25519. After a broker has rejected a handshake, later connections use the JDK. */
    void handshakeFailed(Throwable error) {
        if (Causes.find(error, SSLHandshakeException.class).isPresent()
                && Causes.find(error, SslHandshakeTimeoutException.class).isEmpty()
                && Causes.find(error, CertificateException.class).isEmpty()) {
            boringSslRejected = true;
        }
    }

    private SslContext build(KeyMaterial material) {
        List<String> ciphers = settings.list(SslConfigs.SSL_CIPHER_SUITES_CONFIG);
        Provider provider = provider();
        SslContextBuilder builder = clientAuth == null ? SslContextBuilder.forClient() : serverBuilder();
        List<Certificate> trusted = material.addTrust(builder);
        List<List<Certificate>> chains = material.addKey(builder);
        boolean unusualKey = chains.stream().anyMatch(chain -> !Set.of("RSA", "EC")
                .contains(chain.get(0).getPublicKey().getAlgorithm()));
        // BoringSSL ignores a list of TLS 1.3 cipher suites.
        boolean jdk = provider != null
                || unusualKey
                || boringSslRejected
                || !ciphers.isEmpty()
                || "jdk".equals(System.getProperty("kagami.tls"))
                || !OpenSsl.isAvailable();
        builder.sslProvider(jdk ? SslProvider.JDK : SslProvider.OPENSSL)
                .sslContextProvider(provider)
                .protocols(protocols())
                .ciphers(
                        ciphers.isEmpty() ? defaultCiphers() : ciphers,
                        ciphers.isEmpty() && clientAuth != null
                                ? SupportedCipherSuiteFilter.INSTANCE
                                : IdentityCipherSuiteFilter.INSTANCE)
                .endpointIdentificationAlgorithm(clientAuth == null && verifiesHostName() ? "HTTPS" : null);

        try {
            SslContext built = builder.build();
            // Cipher suite names are only checked when an engine is created.
            ReferenceCountUtil.release(built.newEngine(ByteBufAllocator.DEFAULT));
            certificates =
                    new Certificates(chains.stream().map(Certificates::x509).toList(), Certificates.x509(trusted));
            return built;
        } catch (SSLException | IllegalArgumentException e) {
            throw new SecurityFault("TLS cannot be set up: " + settings.redact(Causes.rootMessage(e))
                    + "; check ssl.cipher.suites, ssl.provider and the stores");
        }
    }

    private Provider provider() {
        String name = settings.text(SslConfigs.SSL_PROVIDER_CONFIG);
        Provider provider = name == null ? null : Security.getProvider(name);
        if (name != null && provider == null) {
            throw new SecurityFault(
                    "ssl.provider " + name + " is not installed in this JVM; remove the key to use the default");
        }
        return provider;
    }

    private boolean verifiesHostName() {
        String algorithm = settings.text(SslConfigs.SSL_ENDPOINT_IDENTIFICATION_ALGORITHM_CONFIG);
        if (!algorithm.isEmpty() && !algorithm.equalsIgnoreCase("https")) {
            throw new SecurityFault(
                    "ssl.endpoint.identification.algorithm must be https, or empty to skip the host name check, not "
                            + algorithm);
        }
        return !algorithm.isEmpty();
    }

    private List<String> protocols() {
        String highest = settings.text(SslConfigs.SSL_PROTOCOL_CONFIG);
        if (Stream.of("TLSv1.3", "TLSv1.2", "TLS", "SSL").noneMatch(highest::equalsIgnoreCase)) {
            throw new SecurityFault("ssl.protocol must be TLSv1.3, TLSv1.2 or TLS, not " + highest);
        }
        List<String> enabled = settings.list(SslConfigs.SSL_ENABLED_PROTOCOLS_CONFIG);
        List<String> usable = PROTOCOLS.stream()
                .filter(protocol -> enabled.isEmpty() || enabled.contains(protocol))
                .filter(protocol -> !highest.equalsIgnoreCase("TLSv1.2") || protocol.equals("TLSv1.2"))
                .toList();
        if (usable.isEmpty()) {
            throw new SecurityFault(
                    "ssl.enabled.protocols and ssl.protocol must allow TLSv1.2 or TLSv1.3; older versions are not supported");
        }
        return usable;
    }

    private List<String> defaultCiphers() {
        return clientAuth == null ? null : SERVER_CIPHERS;
    }

    /** Netty needs a key manager to create the builder. {@link KeyMaterial#addKey} replaces it. */
    private SslContextBuilder serverBuilder() {
        try {
            return SslContextBuilder.forServer(
                            KeyManagerFactory.getInstance(settings.text(SslConfigs.SSL_KEYMANAGER_ALGORITHM_CONFIG)))
                    .clientAuth(clientAuth);
        } catch (NoSuchAlgorithmException e) {
            throw new SecurityFault(
                    "ssl.keymanager.algorithm: " + e.getMessage() + "; remove the key to use the default");
        }
    }
}
