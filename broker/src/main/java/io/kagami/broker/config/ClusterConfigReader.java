package io.kagami.broker.config;

import io.kagami.broker.config.BrokerConfig.HostPort;
import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.raft.RaftConfig;
import java.net.InetAddress;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds a {@link ClusterConfig} and refuses contradictory settings. A single node needs neither a controller listener nor credentials for its
 * peers, so there a fault in those is a warning. Resolves host names.
 */
public final class ClusterConfigReader {
    private static final Pattern VOTER = Pattern.compile("(\\d{1,9})@(.*)");

    /** The part of the configuration that is fixed at startup. */
    private record Membership(
            Map<Integer, String> voters,
            List<String> bootstrapServers,
            Listener controllerListener,
            String controllerAddress,
            String interBrokerListener) {}

    private final Function<BrokerKey, String> text;
    private final Predicate<BrokerKey> isSet;
    private final BiFunction<BrokerKey, String, ConfigFault> fault;
    private final Consumer<String> warnings;
    private final boolean broker;
    private final boolean controller;

    public ClusterConfigReader(
            Function<BrokerKey, String> text,
            Predicate<BrokerKey> isSet,
            BiFunction<BrokerKey, String, ConfigFault> fault,
            Consumer<String> warnings) {
        this.text = text;
        this.isSet = isSet;
        this.fault = fault;
        this.warnings = warnings;
        String roles = text.apply(BrokerKey.PROCESS_ROLES);
        this.broker = roles.isEmpty() || roles.contains("broker");
        this.controller = roles.isEmpty() || roles.contains("controller");
    }

    static ClusterConfig defaults(List<Listener> listeners) {
        ClusterConfigReader reader = new ClusterConfigReader(
                BrokerKey::defaultValue,
                key -> false,
                (key, sentence) -> new ConfigFault(key.key() + ": " + sentence),
                unused -> {});
        return reader.build(new Membership(Map.of(), List.of(), null, "", defaultInterBrokerListener(listeners)));
    }

    /** Applies dynamic configs to the membership of a running node. */
    public ClusterConfig update(ClusterConfig running) {
        return build(new Membership(
                running.voters(),
                running.bootstrapServers(),
                running.controllerListener(),
                running.controllerAddress(),
                running.interBrokerListener()));
    }

    /** @param listeners all but the controller listeners */
    public ClusterConfig read(ListenerReader reader, List<Listener> listeners) {
        int nodeId = integer(BrokerKey.NODE_ID);
        Map<Integer, HostPort> voters = voters(nodeId);
        Optional<Listener> declared = reader.controllerListener();
        Optional<HostPort> advertised = reader.advertisedController();
        List<String> bootstrapServers = bootstrapServers(nodeId, voters, declared, advertised);
        boolean founder = voters.containsKey(nodeId) && (voters.size() > 1 || !broker);
        boolean standalone = broker && !founder && bootstrapServers.isEmpty();
        checkRoles(listeners, voters.containsKey(nodeId), bootstrapServers);

        Listener bound = null;
        String address = "";
        if (declared.isPresent()) {
            Optional<HostPort> asVoter =
                    Optional.ofNullable(voters.get(nodeId)).filter(voter -> !Addresses.isWildcard(voter.host()));
            try {
                HostPort told = controllerAddress(
                        reader, declared.get(), voters.size() > 1 && founder ? asVoter : advertised.or(() -> asVoter));
                if (founder && declared.get().address().port() == 0) {
                    throw fault.apply(
                            BrokerKey.LISTENERS, "the controller listener of a voter needs a fixed port, not 0");
                }
                bound = reader.checkedController(declared.get(), told, listeners);
                address = told.toString();
            } catch (ConfigFault e) {
                tolerate(standalone, e, "The controller listener is not opened, so no other node can join");
            }
        } else if (!controller) {
            reader.checkControllerLogin();
        } else if (!standalone) {
            throw fault.apply(
                    BrokerKey.LISTENERS,
                    "a controller needs a controller listener. Add one, such as CONTROLLER://HOST:9093, and name it in"
                            + " controller.listener.names"
                            + (founder || !broker ? "" : ", or set process.roles=broker"));
        }

        String interBroker = defaultInterBrokerListener(listeners);
        if (broker) {
            checkInterBrokerKeys(listeners);
            try {
                interBroker = interBrokerListener(listeners).orElse(interBroker);
                if (!standalone || bound != null) {
                    reader.checkInterBroker(interBroker);
                }
            } catch (ConfigFault e) {
                tolerate(standalone, e, "Correct this before another node joins");
            }
        }
        Map<Integer, String> founders = new TreeMap<>();
        if (founder) {
            voters.forEach((id, voter) -> founders.put(id, voter.toString()));
            founders.put(nodeId, address);
        }
        return build(
                new Membership(Collections.unmodifiableMap(founders), bootstrapServers, bound, address, interBroker));
    }

    private void tolerate(boolean tolerable, ConfigFault problem, String consequence) {
        if (!tolerable) {
            throw problem;
        }
        warnings.accept(problem.getMessage() + ". " + consequence);
    }

    private void checkRoles(List<Listener> listeners, boolean voter, List<String> bootstrapServers) {
        if (!controller && voter) {
            throw fault.apply(
                    BrokerKey.QUORUM_VOTERS,
                    "lists this node, but process.roles lacks controller. Add the role, or use another node.id");
        }
        if (!controller && bootstrapServers.isEmpty()) {
            throw fault.apply(
                    BrokerKey.PROCESS_ROLES,
                    "a node that is only a broker must join a cluster. Set controller.quorum.bootstrap.servers to the"
                            + " controller listeners of the voters, or add the role controller");
        }
        if (broker && listeners.isEmpty()) {
            throw fault.apply(BrokerKey.LISTENERS, "must name at least one listener that is not a controller listener");
        }
        if (!broker && !listeners.isEmpty()) {
            throw fault.apply(
                    BrokerKey.PROCESS_ROLES,
                    "a node that is only a controller serves no clients, but listeners has " + listeners.get(0)
                            + ". Keep only the listener of controller.listener.names, or add the role broker");
        }
    }

    private Map<Integer, HostPort> voters(int nodeId) {
        Map<Integer, HostPort> voters = new TreeMap<>();
        for (String each : ValueRule.split(text.apply(BrokerKey.QUORUM_VOTERS))) {
            Matcher match = VOTER.matcher(each);
            HostPort address = Optional.of(match)
                    .filter(Matcher::matches)
                    .flatMap(voter -> address(voter.group(2)))
                    .orElseThrow(() -> fault.apply(BrokerKey.QUORUM_VOTERS, "\"" + each + "\" is not id@host:port"));
            if (voters.containsValue(address)) {
                throw fault.apply(BrokerKey.QUORUM_VOTERS, "lists the address " + address + " twice");
            }
            if (voters.put(Integer.parseInt(match.group(1)), address) != null) {
                throw fault.apply(BrokerKey.QUORUM_VOTERS, "lists node " + match.group(1) + " twice");
            }
        }
        if (!voters.keySet().equals(Set.of(nodeId))) {
            voters.values().forEach(address -> requireHost(BrokerKey.QUORUM_VOTERS, address));
        }
        return voters;
    }

    /** The addresses through which this node joins; empty if it founds a cluster. */
    private List<String> bootstrapServers(
            int nodeId, Map<Integer, HostPort> voters, Optional<Listener> own, Optional<HostPort> advertised) {
        voters.forEach((id, address) -> {
            if (id != nodeId && isOwn(address, own, advertised)) {
                // A pod can get the IP address that another one had, before the DNS record of that one has expired.
                boolean mayBeStale = Addresses.isDnsName(address.host())
                        && advertised
                                .filter(told -> Addresses.isDnsName(told.host()) && !told.equals(address))
                                .isPresent();
                tolerate(
                        mayBeStale,
                        fault.apply(
                                BrokerKey.QUORUM_VOTERS,
                                "lists " + address + " as node " + id
                                        + ", but that is the controller listener of this node," + " whose node.id is "
                                        + nodeId),
                        "Correct one of them, unless the DNS record is about to change");
            }
        });
        List<HostPort> others = listedBootstrapServers().stream()
                .filter(address -> !address.equals(voters.get(nodeId)) && !isOwn(address, own, advertised))
                .distinct()
                .toList();
        others.forEach(address -> requireHost(BrokerKey.QUORUM_BOOTSTRAP, address));
        if (voters.keySet().equals(Set.of(nodeId)) && !others.isEmpty()) {
            throw fault.apply(
                    BrokerKey.QUORUM_BOOTSTRAP,
                    "joins the cluster at " + others.get(0) + ", but controller.quorum.voters founds a cluster of this"
                            + " node alone. Remove one of the two keys");
        }
        if (voters.containsKey(nodeId)) {
            return List.of();
        }
        return (others.isEmpty() ? voters.values() : others)
                .stream().map(HostPort::toString).toList();
    }

    private List<HostPort> listedBootstrapServers() {
        return ValueRule.split(text.apply(BrokerKey.QUORUM_BOOTSTRAP)).stream()
                .map(each -> address(each)
                        .orElseThrow(
                                () -> fault.apply(BrokerKey.QUORUM_BOOTSTRAP, "\"" + each + "\" is not host:port")))
                .toList();
    }

    private static Optional<HostPort> address(String text) {
        return Addresses.address(text).filter(address -> address.port() > 0);
    }

    /** Only a node that is its whole quorum can do without a host, as in {@code 1@:9093}. */
    private void requireHost(BrokerKey key, HostPort address) {
        if (Addresses.isWildcard(address.host())) {
            throw fault.apply(key, "no node can connect to " + address + "; use the host name of that controller");
        }
    }

    private boolean isOwn(HostPort address, Optional<Listener> own, Optional<HostPort> advertised) {
        if (advertised.equals(Optional.of(address))) {
            return true;
        }
        if (own.isEmpty() || own.get().address().port() != address.port()) {
            return false;
        }
        if (Addresses.isWildcard(address.host())) {
            return true;
        }
        try {
            return Addresses.reachOnly(
                    List.of(InetAddress.getAllByName(address.host())),
                    own.get().address().host());
        } catch (UnknownHostException | SocketException e) {
            warnings.accept(
                    "Controller address " + address + " cannot be resolved yet and is taken to be another node");
            return false;
        }
    }

    private HostPort controllerAddress(ListenerReader reader, Listener listener, Optional<HostPort> advertised) {
        HostPort address = advertised
                .or(() -> Optional.of(listener.address()).filter(bound -> !Addresses.isWildcard(bound.host())))
                .or(() -> listedBootstrapServers().stream()
                        .filter(listed -> !Addresses.isWildcard(listed.host())
                                && isOwn(listed, Optional.of(listener), Optional.empty()))
                        .findFirst())
                .orElseGet(() -> reader.onLocalHost(listener, listener.address().port()));
        return address.port() == 0
                ? new HostPort(address.host(), listener.address().port())
                : address;
    }

    /** Traffic that was meant to be secured never falls back to another listener. */
    private void checkInterBrokerKeys(List<Listener> listeners) {
        String protocol = text.apply(BrokerKey.INTER_BROKER_PROTOCOL);
        if (!protocol.isEmpty() && !text.apply(BrokerKey.INTER_BROKER_LISTENER).isEmpty()) {
            throw fault.apply(
                    BrokerKey.INTER_BROKER_PROTOCOL, "cannot be set together with inter.broker.listener.name");
        }
        if (!protocol.isEmpty() && !protocol.equalsIgnoreCase("PLAINTEXT")) {
            interBrokerListener(listeners);
        }
    }

    /** Empty if neither key is set. As in Kafka, a security protocol selects the listener of that name. */
    private Optional<String> interBrokerListener(List<Listener> listeners) {
        BrokerKey key = text.apply(BrokerKey.INTER_BROKER_LISTENER).isEmpty()
                ? BrokerKey.INTER_BROKER_PROTOCOL
                : BrokerKey.INTER_BROKER_LISTENER;
        String wanted = text.apply(key);
        if (wanted.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(named(listeners, wanted)
                .orElseThrow(() -> fault.apply(
                        key,
                        "must name one of the broker's listeners "
                                + listeners.stream().map(Listener::name).toList() + ", not " + wanted)));
    }

    private static String defaultInterBrokerListener(List<Listener> listeners) {
        return named(listeners, "PLAINTEXT")
                .orElse(listeners.isEmpty() ? "" : listeners.get(0).name());
    }

    private static Optional<String> named(List<Listener> listeners, String name) {
        return listeners.stream()
                .map(Listener::name)
                .filter(name::equalsIgnoreCase)
                .findFirst();
    }

    private ClusterConfig build(Membership membership) {
        int heartbeatMs = integer(BrokerKey.HEARTBEAT_INTERVAL);
        int sessionMs = integer(BrokerKey.SESSION_TIMEOUT);
        if (heartbeatMs >= sessionMs) {
            throw fault.apply(BrokerKey.HEARTBEAT_INTERVAL, "must be below broker.session.timeout.ms=" + sessionMs);
        }
        long lagMs = Long.parseLong(text.apply(BrokerKey.REPLICA_LAG));
        if (integer(BrokerKey.REPLICA_FETCH_WAIT) > lagMs) {
            throw fault.apply(
                    BrokerKey.REPLICA_FETCH_WAIT,
                    "must not exceed replica.lag.time.max.ms=" + lagMs + ", or idle followers would leave the ISR");
        }
        String rack = text.apply(BrokerKey.RACK);
        return new ClusterConfig(
                broker,
                controller,
                membership.voters(),
                membership.bootstrapServers(),
                membership.controllerListener(),
                membership.controllerAddress(),
                membership.interBrokerListener(),
                rack.isEmpty() ? null : rack,
                heartbeatMs,
                sessionMs,
                lagMs,
                integer(BrokerKey.REPLICA_FETCH_WAIT),
                integer(BrokerKey.REPLICA_FETCH_BYTES),
                integer(BrokerKey.REPLICA_RESPONSE_BYTES),
                integer(BrokerKey.REPLICA_FETCHERS),
                bool(BrokerKey.CONTROLLED_SHUTDOWN),
                bool(BrokerKey.AUTO_REBALANCE)
                        ? TimeUnit.SECONDS.toMillis(Long.parseLong(text.apply(BrokerKey.REBALANCE_INTERVAL)))
                        : 0,
                integer(BrokerKey.OFFSETS_REPLICAS),
                integer(BrokerKey.TRANSACTION_REPLICAS),
                integer(BrokerKey.MIRROR_STATE_REPLICAS),
                isSet.test(BrokerKey.MIN_IN_SYNC) ? integer(BrokerKey.MIN_IN_SYNC) : ReplicationPolicy.UNSET,
                bool(BrokerKey.UNCLEAN_ELECTION),
                new RaftConfig.Timeouts(
                        integer(BrokerKey.QUORUM_ELECTION_TIMEOUT),
                        integer(BrokerKey.QUORUM_ELECTION_BACKOFF),
                        integer(BrokerKey.QUORUM_FETCH_TIMEOUT)));
    }

    private int integer(BrokerKey key) {
        return Integer.parseInt(text.apply(key));
    }

    private boolean bool(BrokerKey key) {
        return Boolean.parseBoolean(text.apply(key));
    }
}
