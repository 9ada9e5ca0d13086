package io.kagami.broker.admin;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.MetadataErrors;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.broker.network.api.HostPort;
import io.kagami.broker.network.api.Repeats;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.Request;
import io.kagami.raft.Quorum;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData.TopicData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.NodeCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * DescribeQuorum 0-2, AddRaftVoter 0-1 and RemoveRaftVoter 0. Only the quorum's leader can handle them, so any other node forwards them to
 * its controller listener. Forwarding cannot loop: a former leader knows either no leader or the leader of a later term. The endpoints in AddRaftVoter are not
 * used, because the leader knows the address of each observer.
 */
public final class QuorumHandler {
    private static final short NODES_FROM = 2;
    private static final Refusal SUCCESS = Refusal.of(Errors.NONE, null);

    private final Cluster cluster;
    private final BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers;
    private final String controllerListener;
    private final Function<String, HostPort> advertised;
    private final InstantSource clock;

    /**
     * @param controllers sends a request to the controller listener at an address
     * @param controllerListener its name; unused if this node has none
     * @param advertised this broker's addresses by listener name
     */
    public QuorumHandler(
            Cluster cluster,
            BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers,
            String controllerListener,
            Function<String, HostPort> advertised,
            InstantSource clock) {
        this.cluster = cluster;
        this.controllers = controllers;
        this.controllerListener = controllerListener;
        this.advertised = advertised;
        this.clock = clock;
    }

    public Map<Short, Handler> handlers() {
        return Map.of(
                ApiKeys.DESCRIBE_QUORUM.id, this::describe,
                ApiKeys.ADD_RAFT_VOTER.id, this::addVoter,
                ApiKeys.REMOVE_RAFT_VOTER.id, this::removeVoter);
    }

    /** Wraps the handlers for the controller listener, where DescribeCluster lists the voters (KIP-919) and needs ALTER on the cluster. */
    public Handler onControllerListener(Handler others) {
        return (request, session) -> request.body() instanceof DescribeClusterRequestData body
                ? CompletableFuture.completedFuture(describeControllers(body, session))
                : others.handle(request, session);
    }

    private ApiMessage describeControllers(DescribeClusterRequestData body, Session session) {
        if (!session.access().checkOnCluster(AclOperation.ALTER)) {
            return new DescribeClusterResponseData()
                    .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())
                    .setErrorMessage(
                            Printable.of(session.principal())
                                    + " needs ALTER on the cluster to describe it on a controller listener. Grant that right, or use a broker's listener.");
        }
        if (body.endpointType() != QuorumDescription.CONTROLLER_ENDPOINTS) {
            return new DescribeClusterResponseData()
                    .setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                    .setErrorMessage(
                            "This is a controller listener. Use bootstrap.controllers, or a broker's listener.");
        }
        return QuorumDescription.controllers(cluster.quorum())
                .setClusterId(cluster.image().clusterId());
    }

    private CompletionStage<ApiMessage> describe(Request request, Session session) {
        DescribeQuorumRequestData body = (DescribeQuorumRequestData) request.body();
        return onLeader(
                        body,
                        quorum -> CompletableFuture.completedFuture(describe(body, quorum, session)),
                        refusal -> new DescribeQuorumResponseData()
                                .setErrorCode(refusal.errorCode())
                                .setErrorMessage(refusal.message()))
                .thenApply(response ->
                        request.version() < NODES_FROM ? downgrade((DescribeQuorumResponseData) response) : response);
    }

    private ApiMessage describe(DescribeQuorumRequestData body, Quorum quorum, Session session) {
        DescribeQuorumResponseData response = new DescribeQuorumResponseData();
        Repeats repeats = new Repeats();
        for (TopicData topic : body.topics()) {
            DescribeQuorumResponseData.TopicData row =
                    new DescribeQuorumResponseData.TopicData().setTopicName(topic.topicName());
            response.topics().add(row);
            for (DescribeQuorumRequestData.PartitionData partition :
                    repeats.limit(topic.topicName(), topic.partitions(), each -> each.partitionIndex())) {
                if (topic.topicName().equals(Topic.CLUSTER_METADATA_TOPIC_NAME) && partition.partitionIndex() == 0) {
                    row.partitions().add(QuorumDescription.partition(quorum, clock.millis()));
                    response.setNodes(QuorumDescription.nodes(
                            quorum,
                            controllerListener,
                            session.listener(),
                            () -> advertised.apply(session.listener())));
                } else {
                    row.partitions()
                            .add(new PartitionData()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                                    .setErrorMessage(Errors.UNKNOWN_TOPIC_OR_PARTITION.message()));
                }
            }
        }
        return response;
    }

    /** Removes the fields that versions 0 and 1 cannot encode. */
    private static ApiMessage downgrade(DescribeQuorumResponseData response) {
        response.topics().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> Stream.concat(partition.currentVoters().stream(), partition.observers().stream()))
                .forEach(replica -> replica.setReplicaDirectoryId(Uuid.ZERO_UUID));
        return response.setNodes(new NodeCollection());
    }

    private CompletionStage<ApiMessage> addVoter(Request request, Session session) {
        AddRaftVoterRequestData body = (AddRaftVoterRequestData) request.body();
        return changeVoters(
                body,
                body.clusterId(),
                quorum -> contains(quorum.voters(), body.voterId(), body.voterDirectoryId())
                        ? refuse(Errors.DUPLICATE_VOTER, "Node " + body.voterId() + " is already a voter.")
                        : outcome(cluster.addVoter(body.voterId(), body.voterDirectoryId())),
                result -> new AddRaftVoterResponseData()
                        .setErrorCode(result.errorCode())
                        .setErrorMessage(result.message()));
    }

    private CompletionStage<ApiMessage> removeVoter(Request request, Session session) {
        RemoveRaftVoterRequestData body = (RemoveRaftVoterRequestData) request.body();
        return changeVoters(
                body,
                body.clusterId(),
                quorum -> contains(quorum.voters(), body.voterId(), body.voterDirectoryId())
                                || contains(quorum.learners(), body.voterId(), body.voterDirectoryId())
                        ? outcome(cluster.removeVoter(body.voterId(), body.voterDirectoryId()))
                        : refuse(
                                Errors.VOTER_NOT_FOUND,
                                "Node " + body.voterId() + " with directory ID " + body.voterDirectoryId()
                                        + " is not a voter. kafka-metadata-quorum describe --status lists the voters."),
                result -> new RemoveRaftVoterResponseData()
                        .setErrorCode(result.errorCode())
                        .setErrorMessage(result.message()));
    }

    /** @param clusterId null if the client does not check it */
    private CompletionStage<ApiMessage> changeVoters(
            ApiMessage body,
            String clusterId,
            Function<Quorum, CompletionStage<Refusal>> change,
            Function<Refusal, ApiMessage> response) {
        String own = cluster.image().clusterId();
        if (clusterId != null && !clusterId.equals(own)) {
            return refuse(Errors.INCONSISTENT_CLUSTER_ID, "This is the cluster " + own + ", not " + clusterId + ".")
                    .thenApply(response);
        }
        return onLeader(body, quorum -> change.apply(quorum).thenApply(response), response);
    }

    /** A zero directory id matches any. */
    private static boolean contains(List<Quorum.Peer> members, int id, Uuid directoryId) {
        return members.stream()
                .anyMatch(voter -> voter.node().id() == id
                        && (directoryId.equals(Uuid.ZERO_UUID)
                                || directoryId.equals(QuorumDescription.directoryId(voter))));
    }

    private static CompletionStage<Refusal> outcome(CompletionStage<Void> change) {
        return change.handle((done, failure) -> failure == null ? SUCCESS : MetadataErrors.refusalIn(failure));
    }

    private static CompletionStage<Refusal> refuse(Errors error, String message) {
        return CompletableFuture.completedFuture(Refusal.of(error, message));
    }

    /** During an election, a barrier waits for the new leader; whether it succeeded shows in the quorum afterwards. */
    private CompletionStage<ApiMessage> onLeader(
            ApiMessage body,
            Function<Quorum, CompletionStage<ApiMessage>> local,
            Function<Refusal, ApiMessage> refused) {
        Quorum quorum = cluster.quorum();
        return hasLeader(quorum)
                ? route(quorum, body, local, refused)
                : cluster.barrier()
                        .handle((image, failure) -> route(cluster.quorum(), body, local, refused))
                        .thenCompose(response -> response);
    }

    private boolean hasLeader(Quorum quorum) {
        return quorum.leading() || (quorum.leaderId() >= 0 && quorum.leaderId() != cluster.nodeId());
    }

    /** Clients retry a retriable error until they time out and then hide its message, so a lost quorum gets one that is not. */
    private CompletionStage<ApiMessage> route(
            Quorum quorum,
            ApiMessage body,
            Function<Quorum, CompletionStage<ApiMessage>> local,
            Function<Refusal, ApiMessage> refused) {
        int leader = quorum.leaderId();
        if (quorum.leading()) {
            return local.apply(quorum);
        }
        if (!quorum.problem().isEmpty()) {
            return refuse(Errors.BROKER_NOT_AVAILABLE, quorum.problem()).thenApply(refused);
        }
        if (!hasLeader(quorum)) {
            return refuse(Errors.NOT_CONTROLLER, "The metadata quorum is electing a leader. Retry the request.")
                    .thenApply(refused);
        }
        return controllers
                .apply(quorum.leaderAddress(), body)
                .exceptionally(failure -> refused.apply(Refusal.of(
                        Errors.REQUEST_TIMED_OUT,
                        "Node " + leader + ", the leader of the metadata quorum, did not respond to node "
                                + cluster.nodeId() + ": " + Causes.of(failure).getMessage())));
    }
}
