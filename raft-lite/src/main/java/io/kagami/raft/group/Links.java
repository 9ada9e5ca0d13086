package io.kagami.raft.group;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.Transport;
import io.kagami.raft.wire.Envelope;
import io.kagami.raft.wire.EnvelopeCodec;
import io.kagami.raft.wire.Message;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;

/** Sends messages to other nodes, and knows their addresses and when each was last heard. */
public final class Links {
    private static final int NODES_MAX = 4096;

    private record Contact(String address, long heardMs) {}

    private final RaftConfig config;
    private final Transport transport;
    private final LongSupplier clockMs;
    /** By node without its address, least recently heard first. */
    private final Map<Node, Contact> contacts = new LinkedHashMap<>();

    private UUID groupId;
    private long listeningSinceMs;

    public Links(RaftConfig config, Transport transport, LongSupplier clockMs) {
        this.config = config;
        this.transport = transport;
        this.clockMs = clockMs;
    }

    public void joined(UUID group) {
        groupId = group;
    }

    /** Why the sender of an envelope cannot be in this node's group; empty if it can. */
    public String conflict(Envelope envelope) {
        String cluster = envelope.clusterId();
        if (cluster != null && config.clusterId() != null && !cluster.equals(config.clusterId())) {
            return "The cluster id of " + name(envelope.sender()) + " is " + cluster + ", but this node's is "
                    + config.clusterId() + ". Correct cluster.id or the controller addresses.";
        }
        if (groupId != null && envelope.groupId() != null && !groupId.equals(envelope.groupId())) {
            return "The metadata log of " + name(envelope.sender())
                    + " was founded separately from this node's, so they belong to different clusters. Correct the"
                    + " controller addresses, or empty the data directories of the node that is to join, which loses its records.";
        }
        return "";
    }

    public void heard(Node sender) {
        Node key = sender.withAddress("");
        contacts.remove(key);
        contacts.put(key, new Contact(sender.address(), clockMs.getAsLong()));
        if (contacts.size() > NODES_MAX) {
            contacts.remove(contacts.keySet().iterator().next());
        }
    }

    /** The node with its best known address: the one it has sent, else the configured one, else the given one. */
    public Node current(Node node) {
        if (node.sameAs(config.self())) {
            return config.self();
        }
        Contact contact = contacts.get(node.withAddress(""));
        return node.withAddress(
                contact != null ? contact.address() : config.founders().getOrDefault(node.id(), node.address()));
    }

    /** Time since the node's last message; -1 if there was none. */
    public long silentMs(Node node) {
        if (node.sameAs(config.self())) {
            return 0;
        }
        Contact contact = contacts.get(node.withAddress(""));
        return contact == null ? -1 : clockMs.getAsLong() - contact.heardMs();
    }

    public boolean live(Node node) {
        long silentMs = silentMs(node);
        return silentMs >= 0 && silentMs < Quorum.Peer.DOWN_AFTER_MS;
    }

    /** Unlike the opposite of {@link #live}, false while this node has not been listening for long enough to tell. */
    public boolean down(Node node) {
        return !live(node) && clockMs.getAsLong() - listeningSinceMs >= Quorum.Peer.DOWN_AFTER_MS;
    }

    /** This node has become a member, which hears from every other running member. */
    public void listen() {
        listeningSinceMs = clockMs.getAsLong();
    }

    public void send(Node target, Message message) {
        send(current(target).address(), message);
    }

    public void send(String address, Message message) {
        prepare(address, message).run();
    }

    /** Encodes the message. The result sends it, any number of times and on any thread. */
    public Runnable prepare(String address, Message message) {
        if (address.isEmpty()) {
            return () -> {};
        }
        Envelope envelope = new Envelope(config.self(), groupId, config.clusterId(), message);
        byte[] bytes = EnvelopeCodec.encode(envelope, config.limits().chunkBytes());
        return () -> transport.send(address, bytes);
    }

    /** For messages to the operator. */
    static String name(Node node) {
        return "node " + node.id() + (node.address().isEmpty() ? "" : " at " + node.address());
    }
}
