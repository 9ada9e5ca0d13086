package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** The TLS context of a listener, and the mapping of client certificates to user names. */
public final class ServerTls {
    public static final String CLIENT_AUTH = "ssl.client.auth";
    public static final String MAPPING_RULES = "ssl.principal.mapping.rules";

    /** The keys that hold PEM text. */
    public static final List<String> INLINE_STORES = List.of(
            SslConfigs.SSL_KEYSTORE_KEY_CONFIG,
            SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG,
            SslConfigs.SSL_TRUSTSTORE_CERTIFICATES_CONFIG);

    /**
     * The other nodes that have this listener.
     *
     * @param ownHost the host by which they and clients connect to this listener; null if it has none
     * @param superUser tests the user name of a certificate
     */
    public record Peers(List<InetSocketAddress> addresses, String ownHost, Predicate<String> superUser) {
        public static final Peers NONE = new Peers(List.of(), null, user -> false);
    }

    /** @param awaited the peers because of which new stores are not in use yet */
    public record Reload(boolean changed, List<InetSocketAddress> awaited) {}

    private record Loaded(
            KeyMaterial.Stores stores,
            TlsContext contexts,
            SslContext server,
            Set<String> trusted,
            Map<String, Boolean> testedHosts) {
        boolean namesHost(String host) {
            return testedHosts.computeIfAbsent(
                    host, untested -> TestHandshakes.namesHost(server, certificates(), untested));
        }

        Certificates certificates() {
            return contexts.certificates();
        }
    }

    private final SecuritySettings settings;
    private final Map<String, Supplier<String>> references;
    private final ClientAuth clientAuth;
    private final SslPrincipalMapper mapper;
    private volatile Loaded accepted;
    /** The usable stores that await the peers, or else the accepted ones. */
    private volatile Loaded next;

    /**
     * Loads and tests the stores.
     *
     * @param configs the listener's ssl.* keys, without their prefix
     * @param references reads those {@link #INLINE_STORES} again that come from a config provider
     * @throws SecurityFault if no client could connect with these settings
     */
    public ServerTls(Map<String, String> configs, Map<String, Supplier<String>> references) {
        this.references = references;
        settings = new SecuritySettings(configs, SecurityPolicy.local());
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
        accepted = load(read(configs::get));
        next = accepted;
    }

    private KeyMaterial.Stores read(Function<String, String> referenced) {
        Map<String, ByteBuffer> files =
                new HashMap<>(new KeyMaterial(settings).readStores().files());
        references
                .keySet()
                .forEach(key ->
                        files.put(key, ByteBuffer.wrap(referenced.apply(key).getBytes(StandardCharsets.UTF_8))));
        return new KeyMaterial.Stores(files);
    }

    private Loaded load(KeyMaterial.Stores stores) {
        TlsContext contexts = new TlsContext(settings, clientAuth, () -> stores);
        SslContext server = contexts.current();
        TestHandshakes.requireUsableKey(server);
        return new Loaded(
                stores,
                contexts,
                server,
                Set.copyOf(contexts.certificates().trustedFingerprints()),
                new ConcurrentHashMap<>());
    }

    /**
     * Reads the stores again, and uses them unless that would cut this node off from its clients or a peer. It blocks.
     *
     * @throws RuntimeException if they are unusable; the previous ones then stay in use
     */
    public synchronized Reload reload(Peers peers, Instant now) {
        Function<String, String> referenced = key -> references.get(key).get();
        Loaded usable = accepted;
        try {
            KeyMaterial.Stores stores = read(referenced);
            // If two reads differ, the files were replaced meanwhile and may not belong together.
            if (stores.equals(accepted.stores()) || !stores.equals(read(referenced))) {
                return new Reload(false, List.of());
            }
            Loaded candidate = stores.equals(next.stores()) ? next : load(stores);
            requireValid(candidate, now);
            requireHostAndTrust(candidate, peers.ownHost());
            if (!peers.addresses().isEmpty()) {
                requireNodeLogin(candidate, peers, now);
            }
            usable = candidate;
        } finally {
            next = usable;
        }
        List<InetSocketAddress> awaited = awaited(peers.addresses());
        if (awaited.isEmpty()) {
            accepted = usable;
        }
        return new Reload(awaited.isEmpty(), awaited);
    }

    private void requireValid(Loaded candidate, Instant now) {
        for (X509Certificate certificate : candidate.certificates().presented().toList()) {
            if (!Certificates.isValid(certificate, now)
                    && certificates().presented().noneMatch(certificate::equals)) {
                throw new SecurityFault("the new certificate "
                        + Printable.of(certificate.getSubjectX500Principal().getName()) + " is valid only from "
                        + certificate.getNotBefore().toInstant() + " to "
                        + certificate.getNotAfter().toInstant() + "; install a current one");
            }
        }
    }

    private void requireHostAndTrust(Loaded candidate, String host) {
        if (host != null && accepted.namesHost(host) && !candidate.namesHost(host)) {
            throw new SecurityFault("the new certificate does not name the advertised host " + Printable.of(host)
                    + "; add it to the subject alternative names");
        }
        if (candidate.certificates().leavesTrustOf(certificates())) {
            throw new SecurityFault(
                    "the trust store lacks the CA of the renewed certificate; complete the chain, or add the new CA to the trust stores, also those of clients");
        }
    }

    /** Nodes have equivalent stores, so one that can no longer log in to itself could not log in to the others. */
    private void requireNodeLogin(Loaded candidate, Peers peers, Instant now) {
        Optional<String> before = Optional.empty();
        try {
            before = logInToItself(accepted, peers.ownHost());
        } catch (IOException e) {
            if (peers.ownHost() == null
                    || certificates().presented().allMatch(each -> Certificates.isValid(each, now))) {
                return; // This cluster's stores are not symmetric, so the test says nothing.
            }
        }
        try {
            Optional<String> user = logInToItself(candidate, peers.ownHost());
            if (before.filter(peers.superUser()).isPresent()
                    && user.filter(peers.superUser()).isEmpty()) {
                throw new SecurityFault("the new certificate logs in as " + Printable.of("User:" + user.orElseThrow())
                        + ", which is not in super.users; keep the subject, or first add this principal on every node");
            }
        } catch (IOException e) {
            Certificates found = candidate.certificates();
            if (!found.trusted().equals(certificates().trusted())
                    && (!found.trusts(found)
                            || found.chains().equals(certificates().chains()))) {
                throw new SecurityFault(
                        "the new trust store would reject the certificates of the nodes (" + Causes.rootMessage(e)
                                + "); keep their CA in ssl.truststore.location or ssl.truststore.certificates");
            }
            throw new SecurityFault("other nodes would reject the new certificate (" + Causes.rootMessage(e)
                    + "); it needs its CA in the trust store, the node's advertised host, and the key usage serverAuth"
                    + (clientAuth == ClientAuth.NONE ? "" : " and clientAuth"));
        }
    }

    /** Returns the user name, if the listener asks for client certificates. */
    private Optional<String> logInToItself(Loaded stores, String host) throws IOException {
        SslHandler client = stores.contexts().newTestClient().newHandler(ByteBufAllocator.DEFAULT, host, -1);
        if (host == null) {
            SSLParameters parameters = client.engine().getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("");
            client.engine().setSSLParameters(parameters);
        }
        String subject = TestHandshakes.inMemory(client, stores.server().newHandler(ByteBufAllocator.DEFAULT));
        return clientAuth == ClientAuth.NONE ? Optional.empty() : Optional.of(mapper.getName(subject));
    }

    /**
     * A change of CAs waits for every peer that only the accepted stores reach. A peer that is down holds up nothing, but at least one must
     * confirm the change, so that an isolated node does not make it alone.
     */
    private List<InetSocketAddress> awaited(List<InetSocketAddress> peers) {
        if (next.certificates().keepsCasOf(certificates())) {
            return List.of();
        }
        String query = CaQuery.serverName(next.certificates());
        List<InetSocketAddress> unconfirmed =
                peers.stream().filter(peer -> !reaches(next, peer, query)).toList();
        return unconfirmed.size() == peers.size()
                ? unconfirmed
                : unconfirmed.stream()
                        .filter(peer -> reaches(accepted, peer, null))
                        .toList();
    }

    private static boolean reaches(Loaded stores, InetSocketAddress peer, String query) {
        return TestHandshakes.with(peer, stores.contexts().newTestClient(), query)
                .isPresent();
    }

    KeyMaterial.Stores acceptedStores() {
        return accepted.stores();
    }

    /** Whether the certificate in use is valid for this host. */
    public boolean namesHost(String host) {
        return accepted.namesHost(host);
    }

    /** The certificates in use, which a rejected reload does not change. */
    public Certificates certificates() {
        return accepted.certificates();
    }

    /**
     * The caller enforces the handshake timeout.
     *
     * @param forPeers whether other nodes connect. The handler then replaces itself with an {@link SslHandler} after the client's first message.
     */
    public ChannelHandler newHandler(ByteBufAllocator allocator, boolean forPeers) {
        return forPeers
                ? new CaQuery(cas -> trusting(cas).map(stores -> sslHandler(stores, allocator)))
                : sslHandler(accepted, allocator);
    }

    private Optional<Loaded> trusting(List<String> cas) {
        return cas.isEmpty()
                ? Optional.of(accepted)
                : Stream.of(next, accepted)
                        .filter(stores ->
                                stores.trusted().isEmpty() || cas.stream().anyMatch(stores.trusted()::contains))
                        .findFirst();
    }

    private static SslHandler sslHandler(Loaded stores, ByteBufAllocator allocator) {
        SslHandler handler = stores.server().newHandler(allocator);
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
