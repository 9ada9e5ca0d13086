package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.protocol.Errors;

/** The part of {@link ClusterRules} that concerns brokers and replicas. An empty result means that the change is allowed. */
public final class ReplicationRules {
    private ReplicationRules() {}

    static Optional<Refusal> checkRegistration(ClusterImage image, Registration node) {
        Brokers brokers = image.brokers();
        Optional<BrokerImage> known = brokers.node(node.id());
        if (node.version() < brokers.metadataVersion()) {
            return refuse(
                    Errors.UNSUPPORTED_VERSION,
                    "Node " + node.id() + " supports metadata version " + node.version() + ", but the cluster uses "
                            + brokers.metadataVersion() + ". Upgrade the node.");
        }
        boolean sameDirectory =
                known.isPresent() && known.get().registration().directoryId().equals(node.directoryId());
        // A single node holds the only copy of everything, so no other directory may take its place.
        if (known.isPresent() && !sameDirectory && (!known.get().fenced() || brokers.singleNode())) {
            return refuse(Errors.DUPLICATE_BROKER_REGISTRATION, Registration.idInUse(node.id()));
        }
        if (known.isEmpty()
                && !brokers.nodes().isEmpty()
                && !image.mirrors().isEmpty()
                && !brokers.supports(PastFeature.REPLICATED_MIRRORS)) {
            return refuse(
                    Errors.INVALID_REGISTRATION,
                    "Node " + node.id() + " cannot join, because the cluster has the mirrors "
                            + new TreeSet<>(image.mirrors().keySet())
                            + " and its node runs an older release. Upgrade that node first.");
        }
        if (!node.broker()
                && (brokers.nodes().isEmpty()
                        ? !image.topics().isEmpty()
                        : replicaOn(image, node.id()).isPresent())) {
            return refuse(
                    Errors.INVALID_REGISTRATION,
                    "Node " + node.id()
                            + " hosts partitions, so process.roles must include broker. Reassign them before you remove the role.");
        }
        return Optional.empty();
    }

    static Optional<Refusal> checkUnregistration(ClusterImage image, int id) {
        Optional<BrokerImage> node = image.brokers().node(id);
        if (node.isEmpty()) {
            return refuse(Errors.BROKER_ID_NOT_REGISTERED, "Broker ID " + id + " is not currently registered");
        }
        if (!node.get().fenced()) {
            return refuse(Errors.INVALID_REQUEST, "Node " + id + " is running. Stop it before you unregister it.");
        }
        return replicaOn(image, id)
                .flatMap(topic -> refuse(
                        Errors.INVALID_REQUEST,
                        "Broker " + id + " still has replicas, for example of topic '" + topic
                                + "'. Reassign them first."));
    }

    /** The first topic, by name, that has a replica on the broker. */
    private static Optional<String> replicaOn(ClusterImage image, int id) {
        return image.topics().values().stream()
                .filter(topic -> topic.partitionImages().stream()
                        .anyMatch(partition -> partition.replicas().contains(id)))
                .map(TopicImage::name)
                .min(String::compareTo);
    }

    /** Checks the replicas of one new or reassigned partition. */
    public static Optional<Refusal> checkReplicas(ClusterImage image, List<Integer> replicas) {
        if (replicas.isEmpty()) {
            return refuse(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    "The manual partition assignment includes an empty replica list.");
        }
        if (Set.copyOf(replicas).size() < replicas.size()) {
            return refuse(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    "The manual partition assignment " + replicas + " includes a broker more than once.");
        }
        return replicas.stream()
                .filter(id -> !image.brokers().isBroker(id))
                .findFirst()
                .flatMap(id -> refuse(
                        Errors.INVALID_REPLICA_ASSIGNMENT,
                        "The manual partition assignment includes broker " + id
                                + ", but no such broker is registered."));
    }

    public static Optional<Refusal> checkReassignment(ClusterImage image, Reassignment reassignment) {
        PartitionImage partition = image.partition(reassignment.id()).orElse(null);
        if (partition == null) {
            return refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION, "The partition does not exist.");
        }
        if (!reassignment.target().isEmpty()) {
            String topic =
                    image.topic(reassignment.id().topicId()).orElseThrow().name();
            return OwnTopics.reserved(topic)
                            && !image.brokers().supports(PastFeature.REPLICATED_MIRRORS)
                            && !reassignment.target().equals(partition.replicas())
                    ? refuse(
                            Errors.INVALID_TOPIC_EXCEPTION,
                            "Topic '" + topic
                                    + "' holds the state of mirrors, and cannot move until all nodes are upgraded.")
                    : checkReplicas(image, reassignment.target());
        }
        return partition.reassigning()
                ? Optional.empty()
                : refuse(Errors.NO_REASSIGNMENT_IN_PROGRESS, Errors.NO_REASSIGNMENT_IN_PROGRESS.message());
    }

    static Optional<Refusal> checkMirrorsPossible(ClusterImage image) {
        // Every release runs mirrors on a single node.
        return image.brokers().singleNode() || image.brokers().supports(PastFeature.REPLICATED_MIRRORS)
                ? Optional.empty()
                : refuse(
                        Errors.UNSUPPORTED_VERSION,
                        "Some nodes run an older release, which cannot run mirrors in a cluster. Upgrade all nodes first.");
    }

    private static Optional<Refusal> refuse(Errors error, String message) {
        return Optional.of(Refusal.of(error, message));
    }
}
