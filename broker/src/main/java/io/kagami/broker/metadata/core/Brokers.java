package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.Feature;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** The registered nodes. Immutable; all lists are ordered by node id. */
public final class Brokers {
    public static final Brokers NONE = new Brokers(new TreeMap<>());

    private final SortedMap<Integer, BrokerImage> nodes;
    private final List<BrokerImage> brokers;
    private final int metadataVersion;

    private Brokers(SortedMap<Integer, BrokerImage> nodes) {
        this.nodes = Collections.unmodifiableSortedMap(nodes);
        this.metadataVersion = nodes.values().stream()
                .mapToInt(node -> node.registration().version())
                .min()
                .orElse(Registration.VERSION_2);
        this.brokers = nodes.values().stream()
                .filter(node -> node.registration().broker())
                .toList();
    }

    /** Includes the nodes that are only controllers. */
    public Collection<BrokerImage> nodes() {
        return nodes.values();
    }

    public Optional<BrokerImage> node(int id) {
        return Optional.ofNullable(nodes.get(id));
    }

    /** The nodes with the broker role, fenced or not. */
    public List<BrokerImage> all() {
        return brokers;
    }

    /** The brokers that are not fenced. */
    public List<BrokerImage> active() {
        return brokers.stream().filter(broker -> !broker.fenced()).toList();
    }

    public boolean isBroker(int id) {
        BrokerImage node = nodes.get(id);
        return node != null && node.registration().broker();
    }

    public boolean isActive(int id) {
        BrokerImage node = nodes.get(id);
        return node != null && node.registration().broker() && !node.fenced();
    }

    /** The node's current epoch, or -1 if it is not registered. */
    public long epoch(int id) {
        BrokerImage node = nodes.get(id);
        return node == null ? -1 : node.epoch();
    }

    /** Whether the cluster has at most one node. That node leads all partitions, without elections. */
    public boolean singleNode() {
        return nodes.size() <= 1;
    }

    /** The highest metadata version that every node can apply. It never decreases, because an older node cannot register. */
    public int metadataVersion() {
        return metadataVersion;
    }

    /** Whether every node has the feature. */
    public boolean supports(Feature feature) {
        return metadataVersion >= feature.metadataVersion();
    }

    boolean supports(PastFeature feature) {
        return metadataVersion >= feature.metadataVersion;
    }

    /** The nodes beside which a node with this metadata version must not run: those that are older than its previous release. */
    public List<BrokerImage> tooOldFor(int version) {
        return nodes().stream()
                .filter(node -> node.registration().version() < version - 1)
                .toList();
    }

    /** Whether the nodes differ at most in what changes while they run, so that every {@link ReplicationPolicy} is the same. */
    public boolean sameRegistrations(Brokers other) {
        return nodes.size() == other.nodes.size()
                && nodes().stream().allMatch(node -> node.epoch() == other.epoch(node.id()));
    }

    /** Whether the broker is active or about to become so. */
    boolean hasReturned(int id) {
        return isActive(id) || (isBroker(id) && nodes.get(id).starting());
    }

    /**
     * The stamps describe the node's log directories, so they outlive its registrations. Its heap does too, or else the cluster could give it any
     * number of partitions while it starts.
     */
    Brokers register(Registration node, long epoch) {
        Map<Uuid, Long> stamps = node(node.id()).map(BrokerImage::stamps).orElse(Map.of());
        Brokers next = with(new BrokerImage(node, epoch, true));
        int heapUnits = next.supports(Feature.FORMAT_11)
                ? node(node.id()).map(BrokerImage::heapUnits).orElse(0)
                : 0;
        return with(new BrokerImage(node, epoch, true, next.supports(PastFeature.REPLICA_LOSS), stamps, heapUnits));
    }

    Brokers with(BrokerImage node) {
        SortedMap<Integer, BrokerImage> changed = new TreeMap<>(nodes);
        changed.put(node.id(), node);
        return new Brokers(changed);
    }

    Brokers without(int id) {
        SortedMap<Integer, BrokerImage> changed = new TreeMap<>(nodes);
        changed.remove(id);
        return new Brokers(changed);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Brokers that && nodes.equals(that.nodes);
    }

    @Override
    public int hashCode() {
        return nodes.hashCode();
    }

    @Override
    public String toString() {
        return nodes.values().toString();
    }
}
