package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.wire.Message;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Probes other nodes while this node knows no leader, and explains why it knows none. */
public final class Discovery {
    private static final long PROBE_PERIOD_MS = 200;
    private static final long CONFLICT_SHOWN_MS = 5000;
    private static final int REPORTED_ADDRESSES_MAX = 64;

    private record Unfounded(Node node, long heardMs) {}

    private final RaftConfig config;
    private final long session;
    private final Links links;
    private final LongSupplier clockMs;
    /** Addresses of leaders and voters that other nodes have named, oldest first. */
    private final Set<String> reported = new LinkedHashSet<>();

    /** By node ID, the nodes that have responded that they belong to no group. */
    private final Map<Integer, Unfounded> unfounded = new TreeMap<>();

    private long probeAtMs;
    private String conflict = "";
    private long conflictMs;

    public Discovery(RaftConfig config, long session, Links links, LongSupplier clockMs) {
        this.config = config;
        this.session = session;
        this.links = links;
        this.clockMs = clockMs;
        this.probeAtMs = clockMs.getAsLong();
    }

    /** @param membership the latest that this node knows; null if it belongs to no group */
    public void probeIfDue(Membership membership) {
        long now = clockMs.getAsLong();
        if (now < probeAtMs) {
            return;
        }
        probeAtMs = now + PROBE_PERIOD_MS;
        Set<String> addresses = configuredAddresses();
        addresses.addAll(reported);
        if (membership != null) {
            membership
                    .voters()
                    .forEach(voter -> addresses.add(links.current(voter.node()).address()));
        }
        addresses.remove(config.self().address());
        addresses.forEach(address -> links.send(address, new Message.Probe(session, now)));
    }

    public void receive(Node sender, Message.Status status) {
        unfounded.remove(sender.id());
        if (status.founders() == null && unfounded.size() < REPORTED_ADDRESSES_MAX) {
            unfounded.put(sender.id(), new Unfounded(sender, clockMs.getAsLong()));
        }
        if (status.applied() != null) {
            status.applied().voters().forEach(voter -> remember(voter.node().address()));
        }
        if (status.leader() != null) {
            remember(status.leader().address());
        }
    }

    /** Records why a contacted node was refused. */
    public void refused(String reason) {
        conflict = reason;
        conflictMs = clockMs.getAsLong();
    }

    /** The recent reason for refusing a contacted node; empty if there is none. */
    public String conflict() {
        return clockMs.getAsLong() - conflictMs < CONFLICT_SHOWN_MS ? conflict : "";
    }

    /** Why no leader is known, with the remedy. The membership is null if this node belongs to no group. */
    public String problem(Membership membership) {
        if (config.self().address().isEmpty()) {
            return "This node has no controller listener, so the metadata quorum cannot reach it. Set controller.listener.names.";
        }
        if (membership == null) {
            return joinProblem();
        }
        List<Node> voters = membership.voters().stream().map(Member::node).toList();
        List<Node> silent = voters.stream().filter(node -> !links.live(node)).toList();
        return "The metadata quorum has no leader. It needs " + (voters.size() / 2 + 1) + " of its voters ("
                + names(voters) + ")"
                + (silent.isEmpty()
                        ? ", which are electing one. If this persists, check the network between them."
                        : ", and there is no response from " + names(silent)
                                + ". Start the missing voters with their metadata directories, or restore the network. A node whose"
                                + " directory was emptied or rolled back cannot vote until the others have a leader. If a"
                                + " majority of the voters is lost permanently, stop the remaining nodes and run"
                                + " kagami storage recover on one of them.");
    }

    private String joinProblem() {
        if (configuredAddresses().isEmpty()) {
            return "This node belongs to no cluster and knows no other controller. Set controller.quorum.voters to found a cluster, or controller.quorum.bootstrap.servers to join one.";
        }
        List<Node> empty = unfounded.values().stream()
                .filter(each -> clockMs.getAsLong() - each.heardMs() < CONFLICT_SHOWN_MS)
                .map(Unfounded::node)
                .toList();
        if (empty.isEmpty()) {
            return "No member of a metadata quorum responds at " + configuredAddresses()
                    + ". Start the controllers, or correct controller.quorum.bootstrap.servers.";
        }
        String cause = "No cluster has been initialized on " + names(empty) + ". ";
        Set<String> silent = configuredAddresses();
        silent.remove(config.self().address());
        if (empty.size() < silent.size()) {
            return cause + "The other controllers of " + silent
                    + " do not respond; start them. A new cluster needs controller.quorum.voters on each controller.";
        }
        String voters = Stream.concat(empty.stream(), Stream.of(config.self()).filter(self -> config.voterRole()))
                .sorted(Comparator.comparingInt(Node::id))
                .map(node -> node.id() + "@" + node.address())
                .distinct()
                .collect(Collectors.joining(","));
        return cause
                + "A new cluster needs the same controller.quorum.voters on each controller, such as controller.quorum.voters="
                + voters + ". If these nodes had a cluster, restore their metadata directories instead.";
    }

    /** An observer stores only the founders, which may all have been removed since, so it needs a configured address. */
    public String observerProblem(Membership membership) {
        return problem(membership) + " This node is an observer, and its list of voters may be out of date: if the"
                + " voters have changed, name the current ones in controller.quorum.bootstrap.servers.";
    }

    private String names(List<Node> nodes) {
        return nodes.stream().map(links::current).map(Links::name).collect(Collectors.joining(", "));
    }

    private Set<String> configuredAddresses() {
        Set<String> addresses = new LinkedHashSet<>(config.bootstrapAddresses());
        addresses.addAll(config.founders().values());
        return addresses;
    }

    /** Adds an address to those that are probed. */
    public void remember(String address) {
        reported.remove(address);
        reported.add(address);
        if (reported.size() > REPORTED_ADDRESSES_MAX) {
            reported.remove(reported.iterator().next());
        }
    }
}
