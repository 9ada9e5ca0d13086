package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.TopicRows;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Metadata 0-13, DescribeCluster 0-2, DescribeTopicPartitions 0, answered from the current image as Kafka 4.4.0 does. A missing topic is
 * created only where the request and {@code auto.create.topics.enable} both allow it; the first answer says UNKNOWN_TOPIC_OR_PARTITION
 * all the same. Internal topics and {@link AwaitedTopics} are never created this way. {@link ClientView} decides which brokers and replicas
 * count as available.
 */
final class MetadataHandler {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataHandler.class);
    private static final int PARTITIONS_PER_ANSWER_MAX = 2000;
    /** A client repeats its request for the topics that are still missing. */
    private static final int CREATIONS_MAX = 1_000;

    private static final short BY_ID_FROM = 12;
    private static final short LISTENER_ERROR_FROM = 6;
    private static final byte BROKERS = 1;
    private static final byte CONTROLLERS = 2;
    /** Operations on a topic, as KIP-430 numbers them: read, write, create, delete, alter, describe, describe and alter configs. */
    private static final int ALL_TOPIC_OPERATIONS = bits(3, 4, 5, 6, 7, 8, 10, 11);
    /** The same of a cluster: create, alter, describe, cluster action, describe and alter configs, idempotent write. */
    private static final int ALL_CLUSTER_OPERATIONS = bits(5, 7, 8, 9, 10, 11, 12);

    private final Cluster cluster;
    private final MetadataOptions options;
    private final BiPredicate<String, Integer> led;
    private final AwaitedTopics awaited = new AwaitedTopics();

    MetadataHandler(Cluster cluster, MetadataOptions options, BiPredicate<String, Integer> led) {
        this.cluster = cluster;
        this.options = options;
        this.led = led;
    }

    CompletionStage<ApiMessage> metadata(Request request, Session session) {
        MetadataRequestData body = (MetadataRequestData) request.body();
        short version = request.version();
        List<MetadataRequestTopic> asked = body.topics();
        if (version < BY_ID_FROM && asked != null && asked.stream().anyMatch(MetadataHandler::needsId)) {
            return CompletableFuture.completedFuture(refused(asked));
        }
        ClusterImage image = cluster.image();
        ClientView view = view(image, session);
        Access access = session.access();
        MetadataResponseData answer =
                new MetadataResponseData().setClusterId(image.clusterId()).setControllerId(view.controllerId());
        view.active()
                .forEach(node -> answer.brokers()
                        .add(new MetadataResponseBroker()
                                .setNodeId(node.id())
                                .setHost(node.address().host())
                                .setPort(node.address().port())
                                .setRack(node.rack())));
        if (version >= 8 && version <= 10 && body.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(clusterOperations(session.access()));
        }
        List<MetadataResponseTopic> rows = new ArrayList<>();
        if (asked == null || (version == 0 && asked.isEmpty())) {
            image.topics().values().stream()
                    .filter(topic -> isVisible(access, topic.name()))
                    .forEach(topic -> rows.add(known(topic, view)));
        } else if (asked.stream().anyMatch(topic -> !topic.topicId().equals(Uuid.ZERO_UUID))) {
            byId(image, view, access, asked, rows);
        } else {
            boolean mayCreate = options.autoCreateTopics() && (version < 4 || body.allowAutoTopicCreation());
            byName(image, view, access, asked, mayCreate, rows);
        }
        answer.setTopics(TopicRows.ofMetadata(rows));
        if (version >= 8 && body.includeTopicAuthorizedOperations()) {
            // also of names that there are not: one may create them
            answer.topics().stream()
                    .filter(topic ->
                            topic.name() != null && topic.errorCode() != Errors.TOPIC_AUTHORIZATION_FAILED.code())
                    .forEach(topic -> topic.setTopicAuthorizedOperations(topicOperations(access, topic.name())));
        }
        if (version < LISTENER_ERROR_FROM) {
            answer.topics()
                    .forEach(topic -> topic.partitions().forEach(partition -> downgrade(partition, version, view)));
        }
        return CompletableFuture.completedFuture(answer);
    }

    private ClientView view(ClusterImage image, Session session) {
        String listener = session.listener();
        return new ClientView(
                image.brokers(),
                cluster.nodeId(),
                listener,
                options.advertised().apply(listener),
                led);
    }

    /** Old versions lack LISTENER_NOT_FOUND, and version 0 must not name a broker that the response does not list. */
    private static void downgrade(MetadataResponsePartition partition, short version, ClientView view) {
        if (partition.errorCode() == Errors.LISTENER_NOT_FOUND.code()) {
            partition.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
        }
        if (version == 0 && !partition.replicaNodes().stream().allMatch(view::isActive)) {
            partition.setReplicaNodes(
                    partition.replicaNodes().stream().filter(view::isActive).toList());
            partition.setIsrNodes(
                    partition.isrNodes().stream().filter(view::isActive).toList());
            if (partition.errorCode() == Errors.NONE.code()) {
                partition.setErrorCode(Errors.REPLICA_NOT_AVAILABLE.code());
            }
        }
    }

    private void byName(
            ClusterImage image,
            ClientView view,
            Access access,
            List<MetadataRequestTopic> asked,
            boolean mayCreate,
            List<MetadataResponseTopic> rows) {
        Set<String> seen = new HashSet<>();
        int creations = 0;
        for (MetadataRequestTopic one : asked) {
            String name = one.name();
            if (name == null) {
                rows.add(unknown(name, Uuid.ZERO_UUID, Errors.INVALID_REQUEST));
                continue;
            }
            if (!seen.add(name)) {
                continue;
            }
            TopicImage topic = image.topics().get(name);
            if (!checkDescribe(access, name) || (topic == null && mayCreate && !access.checkCreateTopic(name))) {
                rows.add(unknown(name, Uuid.ZERO_UUID, Errors.TOPIC_AUTHORIZATION_FAILED)
                        .setIsInternal(false));
            } else if (topic != null) {
                rows.add(known(topic, view));
            } else if (!legal(name)) {
                rows.add(unknown(name, Uuid.ZERO_UUID, Errors.INVALID_TOPIC_EXCEPTION));
            } else {
                rows.add(unknown(name, Uuid.ZERO_UUID, Errors.UNKNOWN_TOPIC_OR_PARTITION));
                if (mayCreate && creations < CREATIONS_MAX && !awaited.contains(image, name)) {
                    creations++;
                    create(name);
                }
            }
        }
    }

    private static boolean needsId(MetadataRequestTopic topic) {
        return topic.name() == null || !topic.topicId().equals(Uuid.ZERO_UUID);
    }

    /** The whole request fails, and the answer says nothing of the cluster. */
    private static MetadataResponseData refused(List<MetadataRequestTopic> asked) {
        return new MetadataResponseData()
                .setTopics(TopicRows.ofMetadata(asked.stream()
                        .map(topic -> unknown(
                                topic.name() == null ? "" : topic.name(), topic.topicId(), Errors.INVALID_REQUEST))
                        .toList()));
    }

    private static void byId(
            ClusterImage image,
            ClientView view,
            Access access,
            List<MetadataRequestTopic> asked,
            List<MetadataResponseTopic> rows) {
        Set<Uuid> seen = new HashSet<>();
        for (MetadataRequestTopic one : asked) {
            if (one.topicId().equals(Uuid.ZERO_UUID) || !seen.add(one.topicId())) {
                continue;
            }
            rows.add(image.topic(one.topicId())
                    .map(topic -> checkDescribe(access, topic.name())
                            ? known(topic, view)
                            : unknown(null, topic.id(), Errors.TOPIC_AUTHORIZATION_FAILED))
                    .orElseGet(() -> unknown(null, one.topicId(), Errors.UNKNOWN_TOPIC_ID)));
        }
    }

    private void create(String name) {
        if (OwnTopics.contains(name) || (options.countsBrokers() && cluster.awaitsFounders())) {
            return;
        }
        cluster.createTopic(
                        name,
                        options.numPartitions(),
                        Map.of(),
                        Placement.automatic(
                                cluster.image().defaultReplicationFactor(options.defaultReplicationFactor())))
                .whenComplete((image, failure) -> {
                    if (failure == null) {
                        LOG.atInfo().addKeyValue("topic", name).log("created a topic that a client asked for");
                    } else {
                        LOG.atDebug()
                                .addKeyValue("topic", name)
                                .addKeyValue("reason", failure.getMessage())
                                .log("did not create a topic that a client asked for");
                    }
                });
    }

    private static MetadataResponseTopic known(TopicImage topic, ClientView view) {
        MetadataResponseTopic answer = new MetadataResponseTopic()
                .setName(topic.name())
                .setTopicId(topic.id())
                .setIsInternal(OwnTopics.contains(topic.name()));
        for (int p = 0; p < topic.partitions(); p++) {
            ClientView.Replicas replicas = view.replicas(topic, p);
            answer.partitions()
                    .add(new MetadataResponsePartition()
                            .setErrorCode(replicas.error().code())
                            .setPartitionIndex(p)
                            .setLeaderId(replicas.leader())
                            .setLeaderEpoch(topic.partition(p).leaderEpoch())
                            .setReplicaNodes(replicas.all())
                            .setIsrNodes(replicas.isr())
                            .setOfflineReplicas(replicas.offline()));
        }
        return answer;
    }

    private static MetadataResponseTopic unknown(String name, Uuid id, Errors error) {
        return new MetadataResponseTopic()
                .setErrorCode(error.code())
                .setName(name)
                .setTopicId(id)
                .setIsInternal(name != null && OwnTopics.contains(name));
    }

    CompletionStage<ApiMessage> describeCluster(Request request, Session session) {
        DescribeClusterRequestData body = (DescribeClusterRequestData) request.body();
        DescribeClusterResponseData answer = new DescribeClusterResponseData();
        if (body.endpointType() != BROKERS) {
            boolean controllers = body.endpointType() == CONTROLLERS;
            Errors error = controllers ? Errors.MISMATCHED_ENDPOINT_TYPE : Errors.UNSUPPORTED_ENDPOINT_TYPE;
            return CompletableFuture.completedFuture(answer.setErrorCode(error.code())
                    .setErrorMessage(
                            controllers
                                    ? "The request was sent to an endpoint of type BROKER, "
                                            + "but we wanted an endpoint of type CONTROLLER"
                                    : "Unsupported endpoint type " + body.endpointType()));
        }
        ClusterImage image = cluster.image();
        ClientView view = view(image, session);
        answer.setEndpointType(BROKERS).setClusterId(image.clusterId()).setControllerId(view.controllerId());
        for (ClientView.Node node : body.includeFencedBrokers() ? view.all() : view.active()) {
            answer.brokers()
                    .add(new DescribeClusterBroker()
                            .setBrokerId(node.id())
                            .setHost(node.address().host())
                            .setPort(node.address().port())
                            .setRack(node.rack())
                            .setIsFenced(node.fenced()));
        }
        if (body.includeClusterAuthorizedOperations()) {
            answer.setClusterAuthorizedOperations(clusterOperations(session.access()));
        }
        return CompletableFuture.completedFuture(answer);
    }

    CompletionStage<ApiMessage> describeTopicPartitions(Request request, Session session) {
        DescribeTopicPartitionsRequestData body = (DescribeTopicPartitionsRequestData) request.body();
        ClusterImage image = cluster.image();
        DescribeTopicPartitionsResponseData answer = new DescribeTopicPartitionsResponseData();
        Access access = session.access();
        List<DescribeTopicPartitionsResponseTopic> rows = new ArrayList<>();
        TreeSet<String> names = new TreeSet<>();
        if (body.topics().isEmpty()) {
            names.addAll(image.topics().keySet());
            names.removeIf(name -> !isVisible(access, name));
        } else {
            body.topics().stream().map(TopicRequest::name).forEach(names::add);
        }
        if (body.cursor() != null && badCursor(body)) {
            // each as often as it is in the request
            body.topics()
                    .forEach(topic -> rows.add(new DescribeTopicPartitionsResponseTopic()
                            .setErrorCode(Errors.INVALID_REQUEST.code())
                            .setName(topic.name())));
            return CompletableFuture.completedFuture(answer.setTopics(TopicRows.ofDescriptions(rows)));
        }
        String fromTopic = body.cursor() == null ? "" : body.cursor().topicName();
        int fromPartition = body.cursor() == null ? 0 : body.cursor().partitionIndex();
        ClientView view = view(image, session);
        int room = Math.max(1, Math.min(PARTITIONS_PER_ANSWER_MAX, body.responsePartitionLimit()));
        for (String name : names.tailSet(fromTopic)) {
            if (room == 0) {
                answer.setNextCursor(new DescribeTopicPartitionsResponseData.Cursor()
                        .setTopicName(name)
                        .setPartitionIndex(0));
                break;
            }
            if (!checkDescribe(access, name)) {
                rows.add(new DescribeTopicPartitionsResponseTopic()
                        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
                        .setName(name));
                continue;
            }
            TopicImage topic = image.topics().get(name);
            if (topic == null) {
                Errors error = legal(name) ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_TOPIC_EXCEPTION;
                rows.add(new DescribeTopicPartitionsResponseTopic()
                        .setErrorCode(error.code())
                        .setName(name)
                        .setIsInternal(OwnTopics.contains(name))
                        .setTopicAuthorizedOperations(topicOperations(access, name)));
                continue;
            }
            int first = name.equals(fromTopic) ? fromPartition : 0;
            int end = (int) Math.min(topic.partitions(), (long) first + room);
            rows.add(described(topic, view, first, end).setTopicAuthorizedOperations(topicOperations(access, name)));
            room -= Math.max(0, end - first);
            if (end < topic.partitions()) {
                answer.setNextCursor(new DescribeTopicPartitionsResponseData.Cursor()
                        .setTopicName(name)
                        .setPartitionIndex(end));
                break;
            }
        }
        return CompletableFuture.completedFuture(answer.setTopics(TopicRows.ofDescriptions(rows)));
    }

    /** A cursor must name a topic that is asked for and a partition that can exist. */
    private static boolean badCursor(DescribeTopicPartitionsRequestData body) {
        boolean asked = body.topics().isEmpty()
                || body.topics().stream()
                        .anyMatch(topic -> topic.name().equals(body.cursor().topicName()));
        return !asked || body.cursor().partitionIndex() < 0;
    }

    private static DescribeTopicPartitionsResponseTopic described(
            TopicImage topic, ClientView view, int first, int end) {
        DescribeTopicPartitionsResponseTopic answer = new DescribeTopicPartitionsResponseTopic()
                .setName(topic.name())
                .setTopicId(topic.id())
                .setIsInternal(OwnTopics.contains(topic.name()));
        for (int p = first; p < end; p++) {
            ClientView.Replicas replicas = view.replicas(topic, p);
            answer.partitions()
                    .add(new DescribeTopicPartitionsResponsePartition()
                            .setErrorCode(replicas.error().code())
                            .setOfflineReplicas(replicas.offline())
                            .setPartitionIndex(p)
                            .setLeaderId(replicas.leader())
                            .setLeaderEpoch(topic.partition(p).leaderEpoch())
                            .setReplicaNodes(replicas.all())
                            .setIsrNodes(replicas.isr())
                            .setEligibleLeaderReplicas(topic.partition(p).elr())
                            .setLastKnownElr(lastKnown(topic.partition(p))));
        }
        return answer;
    }

    /** As in Kafka, a partition without a leader names its last one, which was the last to leave the ISR. */
    private static List<Integer> lastKnown(PartitionImage partition) {
        return partition.isr().isEmpty()
                        && partition.lastKnownElr().isEmpty()
                        && !partition.elr().isEmpty()
                ? List.of(partition.elr().getLast())
                : partition.lastKnownElr();
    }

    private static boolean legal(String name) {
        try {
            Topic.validate(name);
            return true;
        } catch (InvalidTopicException e) {
            return false;
        }
    }

    private static int bits(int... operations) {
        return IntStream.of(operations).map(operation -> 1 << operation).reduce(0, (a, b) -> a | b);
    }

    /** Whether a request for all topics gets this one. */
    private static boolean isVisible(Access access, String topic) {
        return !OwnTopics.isKept(topic) && access.allows(AclOperation.DESCRIBE, AclResource.TOPIC, topic);
    }

    private static boolean checkDescribe(Access access, String topic) {
        return access.check(AclOperation.DESCRIBE, AclResource.TOPIC, topic);
    }

    private static int topicOperations(Access access, String topic) {
        return access.restrict(ALL_TOPIC_OPERATIONS, AclResource.TOPIC, topic);
    }

    private static int clusterOperations(Access access) {
        return access.allowsOnCluster(AclOperation.DESCRIBE)
                ? access.restrict(ALL_CLUSTER_OPERATIONS, AclResource.CLUSTER, AclResource.CLUSTER_NAME)
                : 0;
    }
}
