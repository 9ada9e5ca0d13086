package io.kagami.broker.security.certificate;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.security.CertificateExpiry;
import io.kagami.protocol.security.Certificates;
import io.kagami.protocol.security.SecurityFault;
import io.kagami.protocol.security.ServerTls;
import io.kagami.protocol.status.StatusCode;
import io.kagami.raft.Quorum;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads and reloads the certificates of this node's listeners, and reports their problems. Thread-safe. */
public final class ListenerCertificates implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerCertificates.class);
    /** A node cannot see what its clients trust, so the warning of a new root CA ends by time. */
    private static final Duration CA_WARNING_PERIOD = Duration.ofDays(14);

    private record CaChange(Certificates before, Instant warnUntil) {}

    private final BrokerConfig server;
    private final InstantSource clock;
    private final Map<String, Listener> listeners = new ConcurrentSkipListMap<>();
    /** Null until the metadata is open. A node that cannot join does not wait for the others. */
    private volatile Cluster cluster;

    public ListenerCertificates(BrokerConfig server, InstantSource clock) {
        this.server = server;
        this.clock = clock;
    }

    /** @throws ConfigFault if the stores are unusable */
    public ServerTls open(ListenerSecurityConfig config) {
        try {
            Listener listener = new Listener(config);
            listeners.put(config.name(), listener);
            listener.watch.start();
            return listener.tls;
        } catch (SecurityFault e) {
            throw new ConfigFault("listener " + config.name() + ": " + e.getMessage(), e);
        }
    }

    /** From now on, new stores must fit those of the other nodes. */
    public void joined(Cluster metadata) {
        cluster = metadata;
    }

    public Optional<ServerTls> tls(String listener) {
        return Optional.ofNullable(listeners.get(listener)).map(open -> open.tls);
    }

    /** Whether other nodes may connect to the listener. */
    public boolean servesNodes(String listener) {
        return listener.equals(server.cluster().interBrokerListener()) || isController(listener);
    }

    private boolean isController(String listener) {
        return server.security()
                .controller()
                .filter(controller -> controller.name().equals(listener))
                .isPresent();
    }

    /** Of the certificates in use, by listener. */
    public Map<String, CertificateExpiry> expiry() {
        Map<String, CertificateExpiry> all = new HashMap<>();
        listeners.forEach(
                (name, listener) -> all.put(name, listener.tls.certificates().expiry()));
        return all;
    }

    /** Listeners with the same problem share a finding. Does not block. */
    public List<NodeFinding> findings() {
        Map<NodeFinding, List<String>> owners = new LinkedHashMap<>();
        listeners.forEach((name, listener) -> listener.findings()
                .forEach(found -> owners.computeIfAbsent(
                                found.with(CertificateWatch.OWNER, null), same -> new ArrayList<>())
                        .add(name)));
        return owners.entrySet().stream()
                .map(each -> each.getKey()
                        .with(
                                CertificateWatch.OWNER,
                                (each.getValue().size() == 1 ? "listener " : "listeners ")
                                        + String.join(", ", each.getValue())))
                .toList();
    }

    /** Null for the controller listener, whose address is in the quorum. */
    private String advertisedHost(String listener) {
        return server.listeners().stream()
                .filter(each -> each.name().equals(listener))
                .map(each -> server.advertised()
                        .getOrDefault(listener, each.address())
                        .host())
                .findAny()
                .orElse(null);
    }

    private ServerTls.Peers peers(ListenerSecurityConfig listener) {
        if (cluster == null || !servesNodes(listener.name())) {
            return new ServerTls.Peers(List.of(), advertisedHost(listener.name()), user -> false);
        }
        Map<Integer, InetSocketAddress> nodes = new TreeMap<>();
        if (listener.name().equals(server.cluster().interBrokerListener())) {
            for (BrokerImage node : cluster.image().brokers().nodes()) {
                node.registration().endpoints().forEach((name, at) -> {
                    if (name.equalsIgnoreCase(listener.name())) {
                        nodes.put(node.id(), InetSocketAddress.createUnresolved(at.host(), at.port()));
                    }
                });
            }
        } else {
            for (Quorum.Peer voter : cluster.quorum().voters()) {
                if (!voter.node().address().isEmpty()) {
                    Node at =
                            HostPort.parse(voter.node().address(), voter.node().id());
                    nodes.put(at.id(), InetSocketAddress.createUnresolved(at.host(), at.port()));
                }
            }
        }
        InetSocketAddress own = nodes.remove(server.nodeId());
        return new ServerTls.Peers(
                List.copyOf(nodes.values()),
                own == null ? advertisedHost(listener.name()) : own.getHostString(),
                user -> !listener.usesSasl()
                        && server.security()
                                .authorizer()
                                .filter(rules -> rules.superUsers().contains("User:" + user))
                                .isPresent());
    }

    @Override
    public void close() {
        listeners.values().forEach(listener -> listener.watch.close());
    }

    private final class Listener {
        private final ListenerSecurityConfig config;
        private final String owner;
        private final ServerTls tls;
        private final CertificateWatch watch = new CertificateWatch(this::reload, this::findings);
        /** Why the files are not in use; null if they are. */
        private volatile NodeFinding held;
        /** The advertised host if the certificate in use does not name it; otherwise null. */
        private volatile String missingHost;
        /** Null unless the root CA has changed recently. */
        private volatile CaChange caChange;

        Listener(ListenerSecurityConfig config) {
            this.config = config;
            this.owner = "listener " + config.name();
            this.tls = config.openTls(server);
            checkHost();
        }

        private void checkHost() {
            String host = peers(config).ownHost();
            missingHost = host == null || tls.namesHost(host) ? null : host;
        }

        /** A return to the earlier CA ends the warning. */
        private void checkCa(Certificates replaced) {
            if (caChange != null && tls.certificates().hasRootsOf(caChange.before())) {
                caChange = null;
            } else if (!isController(config.name()) && !tls.certificates().hasRootsOf(replaced)) {
                caChange = new CaChange(
                        caChange == null ? replaced : caChange.before(),
                        clock.instant().plus(CA_WARNING_PERIOD));
            }
        }

        private void reload() {
            NodeFinding before = held;
            Certificates previous = tls.certificates();
            if (caChange != null && clock.instant().isAfter(caChange.warnUntil())) {
                caChange = null;
            }
            try {
                ServerTls.Reload result = tls.reload(peers(config), clock.instant());
                String awaited = result.awaited().stream()
                        .map(peer -> Utils.formatAddress(peer.getHostString(), peer.getPort()))
                        .collect(Collectors.joining(", "));
                held = awaited.isEmpty()
                        ? null
                        : CertificateWatch.warning(
                                StatusCode.CERTIFICATE_AWAITS_NODES.of("owner", owner, "addresses", awaited));
                if (result.changed()) {
                    checkCa(previous);
                    LOG.info("Listener {} has reloaded its certificates", config.name());
                }
            } catch (RuntimeException e) {
                held = CertificateWatch.unusable(owner, e);
            }
            checkHost();
            if (before == null && held != null) {
                LOG.warn("Listener {} keeps its previous certificates", config.name());
            }
        }

        private List<NodeFinding> findings() {
            return Stream.of(
                            CertificateWatch.describe(
                                    tls.certificates().problems(clock.instant()).stream(), "key store", owner),
                            Stream.ofNullable(held),
                            Stream.ofNullable(missingHost)
                                    .map(host -> CertificateWatch.warning(
                                            StatusCode.CERTIFICATE_LACKS_HOST.of("owner", owner, "host", host))),
                            Stream.ofNullable(caChange)
                                    .map(change -> CertificateWatch.warning(
                                            StatusCode.CERTIFICATE_CA_CHANGED.of("owner", owner))))
                    .flatMap(found -> found)
                    .toList();
        }
    }
}
