package io.kagami.broker.admin;

import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.Registration.Endpoint;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.api.HostPort;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.apache.kafka.common.protocol.Errors;

/** The brokers and replicas of one image, as the clients of one listener can reach them. */
final class ClientView {
    /** @param rack null if the broker has none */
    record Node(int id, HostPort address, String rack, boolean fenced) {}

    /** @param error why the partition has no leader for this client, or NONE */
    record Replicas(Errors error, int leader, List<Integer> all, List<Integer> isr, List<Integer> offline) {}

    private final Brokers brokers;
    private final int nodeId;
    private final BiPredicate<String, Integer> readable;
    private final Map<Integer, Node> nodes = new LinkedHashMap<>();

    /**
     * @param own this node's advertised address on the listener
     * @param readable whether the log of a partition that this node leads can be read
     */
    ClientView(Brokers brokers, int nodeId, String listener, HostPort own, BiPredicate<String, Integer> readable) {
        this.brokers = brokers;
        this.nodeId = nodeId;
        this.readable = readable;
        if (brokers.nodes().isEmpty()) {
            nodes.put(nodeId, new Node(nodeId, own, null, false));
        }
        for (BrokerImage broker : brokers.all()) {
            Endpoint endpoint = broker.registration().endpoints().get(listener);
            boolean self = broker.id() == nodeId;
            if (self || endpoint != null) {
                HostPort address = self ? own : new HostPort(endpoint.host(), endpoint.port());
                // A single node leads its partitions even while it is fenced.
                boolean fenced = broker.fenced() && !brokers.singleNode();
                nodes.put(
                        broker.id(),
                        new Node(broker.id(), address, broker.registration().rack(), fenced));
            }
        }
    }

    /** The brokers that have the listener, fenced or not. */
    Collection<Node> all() {
        return nodes.values();
    }

    List<Node> active() {
        return nodes.values().stream().filter(node -> !node.fenced()).toList();
    }

    boolean isActive(int id) {
        Node node = nodes.get(id);
        return node != null && !node.fenced();
    }

    /** Every broker accepts admin requests, so any active one can be named. -1 if there is none. */
    int controllerId() {
        return isActive(nodeId)
                ? nodeId
                : active().stream().mapToInt(Node::id).findFirst().orElse(-1);
    }

    Replicas replicas(TopicImage topic, int number) {
        PartitionImage partition = topic.partition(number);
        if (partition.replicas().isEmpty()) {
            partition = PartitionImage.created(List.of(nodeId), partition.leaderEpoch());
        }
        int leader = partition.leader();
        boolean unreadable = leader == nodeId && !readable.test(topic.name(), number);
        List<Integer> offline = new ArrayList<>();
        for (int id : partition.replicas()) {
            if (!isActive(id) || partition.offline().contains(id) || (unreadable && id == nodeId)) {
                offline.add(id);
            }
        }
        if (isActive(leader) && !unreadable) {
            return new Replicas(Errors.NONE, leader, partition.replicas(), partition.isr(), offline);
        }
        Errors error = brokers.isActive(leader) && !nodes.containsKey(leader)
                ? Errors.LISTENER_NOT_FOUND
                : Errors.LEADER_NOT_AVAILABLE;
        return new Replicas(error, PartitionImage.NO_LEADER, partition.replicas(), partition.isr(), offline);
    }
}
