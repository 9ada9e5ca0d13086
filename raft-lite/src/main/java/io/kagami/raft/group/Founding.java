package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Membership;
import io.kagami.raft.wire.Envelope;
import io.kagami.raft.wire.Message;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Decides when an empty node founds a group: only when every listed voter has just reported that it is empty too, with the same list
 * and the same cluster id. The reports carry the directory ids, so all founders arrive at the same membership.
 */
public final class Founding {
    /** A report counts for this long after the probe that it responds to was sent. */
    private static final long REPORT_VALID_MS = 2000;

    private record Report(Node node, long probedMs, String objection) {}

    private final RaftConfig config;
    private final long session;
    private final LongSupplier clockMs;
    private final Map<Integer, Report> reports = new HashMap<>();

    public Founding(RaftConfig config, long session, LongSupplier clockMs) {
        this.config = config;
        this.session = session;
        this.clockMs = clockMs;
    }

    /** The voters with which this node would found a group; empty if it never founds one. */
    public Map<Integer, String> list() {
        boolean listed = config.voterRole()
                && config.founders().containsKey(config.self().id());
        return listed ? config.founders() : Map.of();
    }

    /** Takes the status of a node that belongs to no group. */
    public void receive(Envelope envelope, Message.Status status) {
        Node sender = envelope.sender();
        if (status.probe() == null || status.probe().session() != session || !list().containsKey(sender.id())) {
            return;
        }
        String objection = "";
        if (status.foundingList().isEmpty()) {
            objection = "A new cluster is not founded, because " + Links.name(sender)
                    + " waits to join an existing one. Give every listed node the controller role and the same"
                    + " controller.quorum.voters. If that node has logs but no metadata, see its /health/ready.";
        } else if (!status.foundingList().equals(list())) {
            objection = "The founding voters of " + Links.name(sender) + " are " + status.foundingList()
                    + ", but this node's are " + list()
                    + ". Give every listed node the controller role and the same controller.quorum.voters.";
        } else if (!Objects.equals(envelope.clusterId(), config.clusterId())) {
            objection = "Only one of this node and " + Links.name(sender)
                    + " sets cluster.id. Set the same value on all founding voters, or on none.";
        }
        reports.put(sender.id(), new Report(sender, status.probe().sentMs(), objection));
    }

    /** The founders in the order of their ids, once all agree. */
    public Optional<Membership> founders() {
        List<Node> nodes = new ArrayList<>();
        for (Map.Entry<Integer, String> listed : list().entrySet()) {
            Report report = report(listed.getKey());
            if (report == null || !report.objection().isEmpty()) {
                return Optional.empty();
            }
            nodes.add(report.node().withAddress(listed.getValue()));
        }
        return nodes.isEmpty() ? Optional.empty() : Optional.of(Membership.founders(nodes));
    }

    /** Why the group has not been founded, with the remedy. */
    public String problem() {
        List<String> missing = new ArrayList<>();
        for (Map.Entry<Integer, String> listed : list().entrySet()) {
            Report report = report(listed.getKey());
            if (report == null) {
                missing.add("node " + listed.getKey() + " at " + listed.getValue());
            } else if (!report.objection().isEmpty()) {
                return report.objection();
            }
        }
        return "A new cluster needs every node of controller.quorum.voters, and there is no response from "
                + String.join(", ", missing) + ". Start the missing nodes, or correct the list.";
    }

    private Report report(int id) {
        long now = clockMs.getAsLong();
        if (id == config.self().id()) {
            return new Report(config.self(), now, "");
        }
        Report report = reports.get(id);
        return report != null && now - report.probedMs() < REPORT_VALID_MS ? report : null;
    }
}
