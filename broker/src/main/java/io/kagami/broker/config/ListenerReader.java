package io.kagami.broker.config;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.protocol.security.ServerMechanism;
import io.kagami.protocol.security.ServerTls;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** Parses and validates listeners and advertised listeners. Resolves host names. */
public final class ListenerReader {
    private static final Pattern HTTP = Pattern.compile("(http://.+?)/?");

    private final UnaryOperator<String> file;
    private final Function<BrokerKey, String> text;
    private final BiFunction<BrokerKey, String, ConfigFault> fault;
    private final Consumer<String> warnings;

    /**
     * @param text value of a key
     * @param fault says where the key was set
     */
    public ListenerReader(
            UnaryOperator<String> file,
            Function<BrokerKey, String> text,
            BiFunction<BrokerKey, String, ConfigFault> fault,
            Consumer<String> warnings) {
        this.file = file;
        this.text = text;
        this.fault = fault;
        this.warnings = warnings;
    }

    /** The listeners that serve clients. */
    public List<Listener> listeners() {
        checkProtocolMap();
        List<Listener> declared = parseListeners(BrokerKey.LISTENERS);
        if (declared.isEmpty()) {
            throw fault.apply(BrokerKey.LISTENERS, "must name at least one listener");
        }
        List<Listener> all = declared.stream()
                .filter(each -> !isController(each.name()))
                .map(each -> narrowed(each, advertised(each.name())))
                .toList();
        Set<String> addresses = new HashSet<>();
        for (Listener each : all) {
            if (each.address().port() != 0 && !addresses.add(each.address().toString())) {
                throw fault.apply(BrokerKey.LISTENERS, "two listeners use the address " + each.address());
            }
            ListenerSecurityConfig security = security(each.name());
            if (security.isSecured()) {
                checkSecured(each, security);
            } else {
                checkReach(each);
            }
        }
        return all;
    }

    /** The listener with the first name in controller.listener.names, unchecked. */
    Optional<Listener> controllerListener() {
        List<Listener> declared = parseListeners(BrokerKey.LISTENERS);
        return controllerNames().stream()
                .limit(1)
                .flatMap(name -> declared.stream().filter(each -> each.name().equalsIgnoreCase(name)))
                .findFirst();
    }

    Optional<HostPort> advertisedController() {
        return controllerListener()
                .flatMap(listener -> advertised(listener.name()))
                .filter(address -> !Addresses.isWildcard(address.host()));
    }

    /**
     * The controller listener as it is to be bound.
     *
     * @throws ConfigFault if it cannot be opened safely
     */
    Listener checkedController(Listener declared, HostPort advertised, List<Listener> others) {
        Listener listener = narrowed(declared, Optional.of(advertised));
        if (listener.address().port() != 0
                && others.stream().anyMatch(each -> each.address().equals(listener.address()))) {
            throw fault.apply(BrokerKey.LISTENERS, "two listeners use the address " + listener.address());
        }
        ListenerSecurityConfig security = security(listener.name());
        if (security.isSecured()) {
            checkSecured(listener, security);
            checkControllerMechanism(security);
            checkPeerMechanism(security, ListenerKey.CONTROLLER_MECHANISM);
        }
        // An authorizer is no substitute: nodes without certificates are User:ANONYMOUS, like everyone else.
        if (!security.authenticates() && !loopback(listener.address().host())) {
            String exposure = "controller listener " + listener
                    + (security.isSecured() ? " requires no client certificate" : " is plaintext")
                    + ", so anyone who can reach it may pose as a node of the cluster";
            if (!Boolean.parseBoolean(text.apply(BrokerKey.ALLOW_PLAINTEXT))) {
                throw fault.apply(
                        BrokerKey.LISTENERS,
                        exposure + ". Use SASL_SSL, or SSL with "
                                + new ListenerKey.Name(listener.name(), null, ServerTls.CLIENT_AUTH)
                                + "=required and the nodes' certificate names in super.users, or set allow.plaintext=true to accept that");
            }
            warnings.accept(exposure);
        }
        if (controllerNames().size() > 1) {
            warnings.accept("Only the first listener in controller.listener.names is opened: " + listener);
        }
        return listener;
    }

    /** @throws ConfigFault if a broker without a controller listener could not log in to the controllers */
    void checkControllerLogin() {
        if (controllerNames().isEmpty()) {
            throw fault.apply(
                    BrokerKey.CONTROLLER_LISTENERS,
                    "must name the listener of the controllers, such as CONTROLLER, so that this broker knows its security protocol");
        }
        checkControllerMechanism(security(controllerNames().get(0)));
    }

    private void checkControllerMechanism(ListenerSecurityConfig security) {
        if (security.peerMechanism(ListenerKey.CONTROLLER_MECHANISM).startsWith("SCRAM")) {
            throw fault.apply(
                    BrokerKey.CONTROLLER_LISTENERS,
                    "listener " + security.name()
                            + " cannot use SCRAM, whose credentials are stored in the metadata"
                            + " log that this listener replicates. Use mutual TLS, or set "
                            + ListenerKey.CONTROLLER_MECHANISM + " to PLAIN, OAUTHBEARER or GSSAPI");
        }
    }

    /** @throws ConfigFault if brokers could not log in to each other on this listener */
    void checkInterBroker(String listener) {
        checkPeerMechanism(security(listener), ListenerKey.INTER_BROKER_MECHANISM);
    }

    private void checkPeerMechanism(ListenerSecurityConfig security, String key) {
        if (security.usesSasl() && !security.mechanisms().contains(security.peerMechanism(key))) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    key + " must be among the sasl.enabled.mechanisms of listener " + security.name() + ", "
                            + security.mechanisms() + ", not " + security.peerMechanism(key));
        }
    }

    private List<String> controllerNames() {
        return ValueRule.split(text.apply(BrokerKey.CONTROLLER_LISTENERS));
    }

    private boolean isController(String listener) {
        return controllerNames().stream().anyMatch(listener::equalsIgnoreCase);
    }

    private Optional<HostPort> advertised(String listener) {
        return parseListeners(BrokerKey.ADVERTISED_LISTENERS).stream()
                .filter(each -> each.name().equalsIgnoreCase(listener))
                .map(Listener::address)
                .findFirst();
    }

    /** Kafka's stock file binds all interfaces but advertises localhost, so loopback serves the same clients. */
    private Listener narrowed(Listener listener, Optional<HostPort> advertised) {
        if (!listener.address().host().isEmpty()
                || security(listener.name()).isSecured()
                || Boolean.parseBoolean(text.apply(BrokerKey.ALLOW_PLAINTEXT))
                || advertised
                        .filter(address -> Set.of("localhost", "127.0.0.1").contains(address.host()))
                        .isEmpty()) {
            return listener;
        }
        warnings.accept("listener " + listener + " is advertised as localhost and binds 127.0.0.1 only; set"
                + " allow.plaintext=true to bind all interfaces, as a container needs");
        return new Listener(
                listener.name(), new HostPort("127.0.0.1", listener.address().port()));
    }

    private void checkReach(Listener listener) {
        if (loopback(listener.address().host())) {
            return;
        }
        if (!Boolean.parseBoolean(text.apply(BrokerKey.ALLOW_PLAINTEXT))) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    "listener " + listener
                            + " is plaintext and reachable from other machines, so any client can "
                            + (text.apply(BrokerKey.AUTHORIZER).isEmpty()
                                    ? "read and write all topics."
                                    : "act as User:ANONYMOUS.")
                            + " Set allow.plaintext=true to accept that");
        }
        warnings.accept("listener " + listener + " is plaintext: anyone who can reach it "
                + (text.apply(BrokerKey.AUTHORIZER).isEmpty()
                        ? "may read and write all topics"
                        : "has the rights of User:ANONYMOUS"));
    }

    private boolean loopback(String host) {
        if (host.isEmpty()) {
            return false;
        }
        try {
            for (InetAddress address : InetAddress.getAllByName(host)) {
                if (!address.isLoopbackAddress()) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException e) {
            throw fault.apply(BrokerKey.LISTENERS, "host " + host + " cannot be resolved");
        }
    }

    private void checkProtocolMap() {
        for (String pair : ValueRule.split(text.apply(BrokerKey.SECURITY_MAP))) {
            if (pair.split(":", -1).length != 2) {
                throw fault.apply(BrokerKey.SECURITY_MAP, "\"" + pair + "\" is not NAME:PROTOCOL");
            }
        }
    }

    private ListenerSecurityConfig security(String listener) {
        String protocolMap = text.apply(BrokerKey.SECURITY_MAP);
        SecurityProtocol protocol = (isController(listener)
                        ? ListenerSecurityConfig.controllerProtocolOf(
                                listener, protocolMap, text.apply(BrokerKey.LISTENERS))
                        : ListenerSecurityConfig.protocolOf(listener, protocolMap))
                .orElseThrow(
                        () -> fault.apply(
                                BrokerKey.LISTENERS,
                                "listener " + listener
                                        + " has no known security protocol; map it to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL with listener.security.protocol.map"));
        return new ListenerSecurityConfig(listener, protocol, file);
    }

    private void checkSecured(Listener listener, ListenerSecurityConfig security) {
        List<String> mechanisms = security.mechanisms();
        if (security.usesSasl() && (mechanisms.isEmpty() || !ServerMechanism.NAMES.containsAll(mechanisms))) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    "sasl.enabled.mechanisms of listener " + listener.name() + " must be among " + ServerMechanism.NAMES
                            + ", not " + mechanisms);
        }
        if (!security.usesTls()
                && mechanisms.contains("PLAIN")
                && !loopback(listener.address().host())
                && !Boolean.parseBoolean(text.apply(BrokerKey.ALLOW_PLAINTEXT))) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    "listener " + listener
                            + " would receive PLAIN passwords unencrypted from other machines. Use SASL_SSL, or set allow.plaintext=true to accept that");
        }
        String clientAuth = file.apply(ServerTls.CLIENT_AUTH);
        if (security.ignoresClientAuth() && clientAuth != null && !clientAuth.equalsIgnoreCase("none")) {
            warnings.accept(
                    "as in Kafka, ssl.client.auth does not apply to a SASL_SSL listener; to require certificates there, set "
                            + new ListenerKey.Name(listener.name(), null, ServerTls.CLIENT_AUTH));
        }
        if (text.apply(BrokerKey.AUTHORIZER).isEmpty()) {
            warnings.accept(
                    "listener " + listener
                            + " has no authorizer: every client that it admits has full access. Set authorizer.class.name to enforce ACLs");
        }
    }

    public Map<String, HostPort> advertised(List<Listener> listeners) {
        Map<String, HostPort> result = new LinkedHashMap<>();
        Map<String, Listener> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        listeners.forEach(each -> byName.put(each.name(), each));
        for (Listener each : parseListeners(BrokerKey.ADVERTISED_LISTENERS)) {
            if (isController(each.name())) {
                continue;
            }
            Listener bound = byName.get(each.name());
            if (bound == null) {
                throw fault.apply(BrokerKey.ADVERTISED_LISTENERS, "listeners does not define " + each.name());
            }
            HostPort address = each.address();
            if (address.host().isEmpty()) {
                address = onLocalHost(bound, address.port());
            } else if (Addresses.isWildcard(address.host())) {
                throw fault.apply(
                        BrokerKey.ADVERTISED_LISTENERS,
                        "clients cannot connect to " + address + "; use the host name that they know");
            }
            result.put(bound.name(), address);
        }
        for (Listener each : listeners) {
            if (result.containsKey(each.name())
                    || !Addresses.isWildcard(each.address().host())) {
                continue;
            }
            if (!each.address().host().isEmpty()) {
                throw fault.apply(
                        BrokerKey.LISTENERS,
                        "listener " + each
                                + " binds all interfaces; set advertised.listeners to the address that clients use");
            }
            result.put(each.name(), onLocalHost(each, each.address().port()));
        }
        return result;
    }

    /** The address to advertise for a listener whose host is not given. */
    HostPort onLocalHost(Listener listener, int port) {
        try {
            return new HostPort(Addresses.localHost(listener.address().host()), port);
        } catch (UnknownHostException e) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    "listener " + listener + " has no advertised host, and the name of this machine cannot be resolved;"
                            + " give it a host in advertised.listeners");
        }
    }

    private List<Listener> parseListeners(BrokerKey key) {
        List<Listener> all = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (String each : ValueRule.split(text.apply(key))) {
            Listener listener = Addresses.listener(each)
                    .orElseThrow(() -> fault.apply(key, "\"" + each + "\" is not NAME://host:port"));
            if (!names.add(listener.name())) {
                throw fault.apply(key, "listener " + listener.name() + " is defined twice");
            }
            all.add(listener);
        }
        return List.copyOf(all);
    }

    public HostPort metricsListener() {
        String value = text.apply(BrokerKey.METRICS_LISTENER);
        if (value.isEmpty()) {
            return null;
        }
        return http(value)
                .orElseThrow(
                        () -> fault.apply(BrokerKey.METRICS_LISTENER, "\"" + value + "\" is not http://host:port"));
    }

    /** Empty unless it is {@code http://host:port}. */
    public static Optional<HostPort> http(String value) {
        return Optional.of(HTTP.matcher(value))
                .filter(Matcher::matches)
                .flatMap(match -> Addresses.address(match.group(1)))
                .filter(address -> !address.host().isEmpty());
    }
}
