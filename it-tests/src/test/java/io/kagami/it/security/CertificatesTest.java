package io.kagami.it.security;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.security.certificate.ListenerCertificates;
import io.kagami.broker.security.certificate.MirrorCertificates;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.KeyMaterial;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.security.Certificates;
import io.kagami.protocol.security.Certificates.Validity;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.SecurityPolicy;
import io.kagami.protocol.security.ServerTls;
import io.kagami.protocol.status.StatusCode;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reloads and findings, on listeners that only complete TLS handshakes. */
class CertificatesTest {
    private static final String HOST = "localhost";

    @TempDir
    static Path dir;

    private static CertificateAuthority oldCa;
    private static CertificateAuthority newCa;
    private static KeyMaterial oldKey;
    private static KeyMaterial newKey;

    private final EventLoopGroup io = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<Node> nodes = new ArrayList<>();

    @BeforeAll
    static void issue() throws Exception {
        oldCa = new CertificateAuthority(dir, "ca");
        newCa = new CertificateAuthority(dir, "ca");
        oldKey = oldCa.issue(HOST, HOST);
        newKey = newCa.issueEc(HOST, HOST);
    }

    @AfterEach
    void close() {
        io.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private final class Node {
        final Path files = Files.createTempDirectory(dir, "node");
        final BrokerConfig config;
        final ServerTls tls;
        final Channel listener;
        final InetSocketAddress address;

        Node(KeyMaterial key, CertificateAuthority... trusted) throws Exception {
            write(key, trusted);
            config = BrokerConfigReader.parse(
                    List.of(
                            "log.dirs=" + files,
                            "listeners=A://127.0.0.1:1,B://127.0.0.1:2",
                            "advertised.listeners=A://localhost:1,B://localhost:2",
                            "listener.security.protocol.map=A:SSL,B:SSL",
                            "inter.broker.listener.name=A",
                            "ssl.client.auth=required",
                            "ssl.keystore.key=${directory:" + files + ":tls.key}",
                            "ssl.keystore.certificate.chain=${directory:" + files + ":tls.crt}",
                            "ssl.truststore.location=" + files.resolve("ca.crt")),
                    "server");
            tls = config.security().listeners().get(0).openTls(config);
            listener = new ServerBootstrap()
                    .group(io)
                    .channel(NioServerSocketChannel.class)
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            channel.pipeline().addLast(tls.newHandler(channel.alloc(), true));
                        }
                    })
                    .bind(HOST, 0)
                    .sync()
                    .channel();
            address = InetSocketAddress.createUnresolved(HOST, ((InetSocketAddress) listener.localAddress()).getPort());
            nodes.add(this);
        }

        void write(KeyMaterial key, CertificateAuthority... trusted) throws Exception {
            Files.writeString(files.resolve("tls.key"), key.traditionalKeyPem());
            Files.writeString(files.resolve("tls.crt"), key.certificatePem());
            Files.writeString(files.resolve("ca.crt"), CertificateAuthority.bundle(trusted));
        }

        ServerTls.Reload swap(KeyMaterial key, CertificateAuthority... trusted) throws Exception {
            write(key, trusted);
            return reload();
        }

        ServerTls.Reload reload() {
            List<InetSocketAddress> others = nodes.stream()
                    .filter(node -> !node.equals(this))
                    .map(node -> node.address)
                    .toList();
            return tls.reload(new ServerTls.Peers(others, HOST, ("CN=" + HOST)::equals), Instant.now());
        }
    }

    @Test
    void aNewCaIsUsedOnceEveryNodeHasIt() throws Exception {
        Node first = new Node(oldKey, oldCa);
        Node second = new Node(oldKey, oldCa);
        Node third = new Node(oldKey, oldCa);
        Certificates before = first.tls.certificates();
        assertThat(first.reload().changed()).isFalse();
        assertThat(first.swap(newKey, newCa).awaited()).containsExactly(second.address, third.address);
        assertThat(second.swap(newKey, newCa).awaited()).containsExactly(third.address);
        assertThat(first.tls.certificates()).isEqualTo(before);
        third.write(newKey, newCa);
        assertThat(List.of(third.reload(), first.reload(), second.reload())).allMatch(ServerTls.Reload::changed);
        assertThat(first.tls.certificates()).isNotEqualTo(before);
    }

    @Test
    void noStepOfARolloverOvertakesAnotherNode() throws Exception {
        Node fast = new Node(oldKey, oldCa);
        Node slow = new Node(oldKey, oldCa);
        assertThat(fast.swap(oldKey, oldCa, newCa).changed()).isTrue();
        assertThat(fast.swap(newKey, oldCa, newCa).awaited()).containsExactly(slow.address);
        assertThat(slow.swap(oldKey, oldCa, newCa).changed()).isTrue();
        assertThat(fast.reload().changed()).isTrue();
        assertThat(fast.swap(newKey, newCa).awaited()).containsExactly(slow.address);
        assertThat(slow.swap(newKey, oldCa, newCa).changed()).isTrue();
        assertThat(fast.reload().changed()).isTrue();
    }

    @Test
    void aNodeThatIsDownHoldsUpNothingButAnIsolatedNodeOnlyRenews() throws Exception {
        Node node = new Node(oldKey, oldCa);
        new Node(oldKey, oldCa).listener.close().sync();
        assertThat(node.swap(oldCa.issueEc(HOST, HOST), oldCa).changed()).isTrue();
        assertThat(node.swap(newKey, newCa).changed()).isFalse();
        Node restarted = new Node(newKey, newCa);
        assertThat(node.reload().changed()).isTrue();
        assertThat(node.tls.certificates()).isEqualTo(restarted.tls.certificates());
    }

    @Test
    void aCertificateThatOtherNodesWouldRejectIsNotUsed() throws Exception {
        Node node = new Node(oldKey, oldCa);
        Node other = new Node(oldKey, oldCa);
        for (KeyMaterial unfit : List.of(
                newKey,
                oldCa.issueForServersOnly(HOST),
                oldCa.issueEc(HOST, "elsewhere"),
                oldCa.issueEc("stranger", HOST),
                oldCa.issueExpired(HOST, HOST))) {
            assertThatThrownBy(() -> node.swap(unfit, oldCa)).isInstanceOf(SecurityFault.class);
            assertThat(node.tls.certificates()).isEqualTo(other.tls.certificates());
        }
    }

    @Test
    void aWrongTrustStoreIsReportedWithItsConfigKey() throws Exception {
        Node node = new Node(oldKey, oldCa);
        new Node(oldKey, oldCa);
        for (KeyMaterial key : List.of(oldKey, oldCa.issueEc(HOST, HOST))) {
            assertThatThrownBy(() -> node.swap(key, newCa)).hasMessageContaining("ssl.truststore.location");
        }
    }

    @Test
    void aListenerWithoutPeersKeepsItsHostAndATrustedCa() throws Exception {
        Node node = new Node(oldCa.issueExpired(HOST, HOST), oldCa);
        Certificates before = node.tls.certificates();
        for (KeyMaterial unfit : List.of(oldCa.issueEc(HOST, "elsewhere"), newKey)) {
            assertThatThrownBy(() -> node.swap(unfit, oldCa)).isInstanceOf(SecurityFault.class);
            assertThat(node.tls.certificates()).isEqualTo(before);
        }
        assertThat(node.swap(oldCa.issueEc("renamed", HOST, "*.example.com", "::1"), oldCa)
                        .changed())
                .isTrue();
        assertThat(List.of("a.example.com", "::1")).allMatch(node.tls::namesHost);
        assertThat(node.tls.certificates().hasRootsOf(before)).isTrue();
        assertThat(node.swap(newKey, newCa).changed()).isTrue();
        assertThat(node.swap(newKey, oldCa).changed())
                .as("a revocation of the clients' CA")
                .isTrue();
    }

    @Test
    @FullTier
    void aClientListenerReportsAMissingHostANewCaAndAHeldRenewal() throws Exception {
        Node node = new Node(oldCa.issueEc(HOST, "elsewhere"), oldCa);
        try (ListenerCertificates certificates = new ListenerCertificates(node.config, InstantSource.system())) {
            certificates.open(node.config.security().listeners().get(1));
            awaitWarnings(certificates, StatusCode.CERTIFICATE_LACKS_HOST);
            node.write(newKey, newCa);
            awaitWarnings(certificates, StatusCode.CERTIFICATE_CA_CHANGED);
            node.write(newCa.issueEc(HOST, "elsewhere"), newCa);
            awaitWarnings(certificates, StatusCode.CERTIFICATE_FILES_UNUSABLE, StatusCode.CERTIFICATE_CA_CHANGED);
            node.write(oldKey, oldCa);
            awaitWarnings(certificates);
        }
    }

    private static void awaitWarnings(ListenerCertificates certificates, StatusCode... codes) throws Exception {
        Eventually.succeeds(
                SOON,
                () -> assertThat(certificates.findings())
                        .allMatch(found -> found.severity() == Severity.WARNING)
                        .extracting(found -> StatusCode.valueOf(found.notice().code()))
                        .containsExactly(codes));
    }

    @Test
    void anInvalidCaIsFatalOnlyIfTheChainNeedsIt() throws Exception {
        CertificateAuthority expired = new CertificateAuthority(dir, "ca", Duration.ofDays(-1));
        assertThat(new Node(oldKey, oldCa, expired).tls.certificates().problems(Instant.now()))
                .extracting(Certificates.Problem::fatal)
                .containsExactly(false);
        assertThat(new Node(expired.issueEc(HOST), oldCa, expired)
                        .tls
                        .certificates()
                        .problems(Instant.now()))
                .extracting(Certificates.Problem::fatal)
                .containsExactly(true);
    }

    @Test
    void anInvalidIssuerInAChainIsReportedButProvesNothing() throws Exception {
        X509Certificate crossSigned = new CertificateAuthority(dir, "retired")
                .crossSign(oldCa, Duration.ofDays(-1))
                .certificate();
        Certificates store = new Certificates(List.of(List.of(oldKey.certificate(), crossSigned)), List.of());
        Instant now = Instant.now();
        assertThat(store.problems(now))
                .isEqualTo(store.problemsOfServers(now))
                .extracting(Certificates.Problem::code, Certificates.Problem::fatal)
                .containsExactly(tuple(StatusCode.CERTIFICATE_EXPIRED, false));
        assertThat(store.validity(now.minus(Duration.ofDays(2)))).isEqualTo(Validity.VALID);
        assertThat(store.validity(now)).isEqualTo(Validity.UNKNOWN);
        Instant late = now.plus(Duration.ofDays(91));
        assertThat(store.validity(late)).isEqualTo(Validity.INVALID);
        assertThat(store.problems(late)).extracting(Certificates.Problem::fatal).containsExactly(true, false);
    }

    @Test
    @FullTier
    void anAliasMayBeUnusedButEveryServerCounts() throws Exception {
        CertificateAuthority expired = new CertificateAuthority(dir, "expired", Duration.ofDays(-1));
        Instant now = Instant.now();
        for (KeyMaterial broken : List.of(oldCa.issueExpired(HOST), expired.issueEc(HOST))) {
            Certificates both = new Certificates(
                    List.of(List.of(broken.certificate()), List.of(oldKey.certificate())),
                    List.of(oldCa.root().certificate(), expired.root().certificate()));
            assertThat(both.validity(now)).isEqualTo(Validity.UNKNOWN);
            assertThat(both.problems(now)).isNotEmpty().noneMatch(Certificates.Problem::fatal);
            assertThat(both.problemsOfServers(now))
                    .filteredOn(Certificates.Problem::fatal)
                    .hasSize(1);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "-91,2,ERROR,CERTIFICATE_NOT_YET_VALID",
        "75,0,,",
        "77,2,WARNING,CERTIFICATE_EXPIRING",
        "91,2,ERROR,CERTIFICATE_EXPIRED"
    })
    @FullTier
    void listenersShareTheFindingsOfTheirCertificateAndItsCa(int days, int count, Severity severity, StatusCode code)
            throws Exception {
        BrokerConfig config = new Node(oldKey, oldCa).config;
        try (ListenerCertificates certificates =
                new ListenerCertificates(config, InstantSource.offset(InstantSource.system(), Duration.ofDays(days)))) {
            config.security().listeners().forEach(certificates::open);
            assertThat(certificates.findings())
                    .hasSize(count)
                    .allMatch(found ->
                            found.severity() == severity && found.notice().is(code));
        }
    }

    @Test
    void aMirrorReportsItsOwnCertificateAndTheCurrentOneOfItsSource() throws Exception {
        Node source = new Node(oldCa.issue("source", Duration.ofDays(1), HOST), oldCa);
        MirrorCredentials credentials = credentials();
        Map<String, String> configs =
                new HashMap<>(oldCa.issue("mirror", Duration.ofDays(5)).keyStore("PEM"));
        configs.putAll(oldCa.root().trustStore("PEM"));
        configs.put("security.protocol", "SSL");
        ClientSecurity security = credentials.security("m", configs);
        int port = source.address.getPort();
        Channel connection = new Bootstrap()
                .group(io)
                .channel(NioSocketChannel.class)
                .handler(security.prepare().newTlsHandler(ByteBufAllocator.DEFAULT, HOST, port))
                .connect(HOST, port)
                .sync()
                .channel();
        InstantSource later = InstantSource.offset(InstantSource.system(), Duration.ofDays(2));
        try (MirrorCertificates certificates = new MirrorCertificates(credentials, later)) {
            certificates.follow(List.of(new MirrorSpec("m", null, configs)));
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(certificates.findings())
                            .extracting(
                                    NodeFinding::severity,
                                    found -> found.notice().values().get("store"))
                            .containsExactly(
                                    tuple(Severity.WARNING, "key store"), tuple(Severity.ERROR, "source cluster")));
            source.swap(oldKey, oldCa);
            Eventually.succeeds(SOON, () -> {
                credentials.sourceChains().refresh("m", security, later.instant());
                assertThat(certificates.findings())
                        .extracting(NodeFinding::severity)
                        .containsExactly(Severity.WARNING);
            });
            assertThat(credentials.sourceChains().of("m"))
                    .isEqualTo(source.tls.certificates().chains());
            certificates.follow(List.of());
            assertThat(certificates.findings()).isEmpty();
        }
        connection.close();
        Eventually.within(SOON).until(() -> credentials.sourceChains().of("m").isEmpty());
    }

    /** The server's certificate names only localhost. */
    @ParameterizedTest
    @CsvSource({
        "localhost, true, , true",
        "localhost, false, , false",
        "elsewhere, true, , false",
        "elsewhere, true, HTTPS, false",
        "elsewhere, true, '', true",
        "elsewhere, false, '', false"
    })
    void aClientAcceptsOnlyATrustedServerOfItsName(String host, boolean trusted, String algorithm, boolean accepted)
            throws Exception {
        int port = new Node(oldKey, oldCa).address.getPort();
        Map<String, String> configs = new HashMap<>(oldKey.keyStore("PEM"));
        configs.putAll((trusted ? oldCa : newCa).root().trustStore("PEM"));
        configs.put("security.protocol", "SSL");
        configs.compute("ssl.endpoint.identification.algorithm", (key, unset) -> algorithm);
        SslHandler tls =
                credentials().security("m", configs).prepare().newTlsHandler(ByteBufAllocator.DEFAULT, host, port);
        new Bootstrap()
                .group(io)
                .channel(NioSocketChannel.class)
                .handler(tls)
                .connect(HOST, port)
                .sync();

        assertThat(tls.handshakeFuture().await().isSuccess()).isEqualTo(accepted);
    }

    private static MirrorCredentials credentials() {
        return new MirrorCredentials(
                new SecurityPolicy.AllowList(List.of(dir), dir.resolve("key"), List.of(), List.of(), List.of()),
                List.of(),
                MirrorCredentials.Membership.SINGLE_NODE);
    }
}
