package io.kagami.broker.api.admin;

import io.kagami.broker.api.Handler;
import io.kagami.broker.api.HostPort;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.net.Session;
import io.kagami.protocol.Request;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData.TopicData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ListenerCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.NodeCollection;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** DescribeQuorum 0-2: who keeps the metadata log, and how far it is. This broker is the one voter and always its leader. */
public final class QuorumHandler implements Handler {
    private static final short NODES_FROM = 2;

    private final Cluster cluster;
    private final Function<String, HostPort> advertised;
    private final InstantSource clock;

    /** @param advertised by listener name; there is no listener for controllers alone */
    public QuorumHandler(Cluster cluster, Function<String, HostPort> advertised, InstantSource clock) {
        this.cluster = cluster;
        this.advertised = advertised;
        this.clock = clock;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        DescribeQuorumRequestData body = (DescribeQuorumRequestData) request.body();
        DescribeQuorumResponseData reply = new DescribeQuorumResponseData();
        for (TopicData topic : body.topics()) {
            DescribeQuorumResponseData.TopicData row =
                    new DescribeQuorumResponseData.TopicData().setTopicName(topic.topicName());
            reply.topics().add(row);
            for (DescribeQuorumRequestData.PartitionData partition : topic.partitions()) {
                boolean known =
                        topic.topicName().equals(Topic.CLUSTER_METADATA_TOPIC_NAME) && partition.partitionIndex() == 0;
                row.partitions().add(known ? quorum() : unknown(partition.partitionIndex()));
                if (known && request.version() >= NODES_FROM) {
                    reply.setNodes(nodes(session));
                }
            }
        }
        return CompletableFuture.completedFuture(reply);
    }

    private static PartitionData unknown(int partition) {
        return new PartitionData()
                .setPartitionIndex(partition)
                .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                .setErrorMessage(Errors.UNKNOWN_TOPIC_OR_PARTITION.message());
    }

    private PartitionData quorum() {
        long end = cluster.image().index() + 1;
        return new PartitionData()
                .setLeaderId(cluster.nodeId())
                .setLeaderEpoch(cluster.metadataEpoch())
                .setHighWatermark(end)
                .setCurrentVoters(List.of(new ReplicaState()
                        .setReplicaId(cluster.nodeId())
                        .setLogEndOffset(end)
                        .setLastFetchTimestamp(clock.millis())
                        .setLastCaughtUpTimestamp(clock.millis())));
    }

    private NodeCollection nodes(Session session) {
        HostPort here = advertised.apply(session.listener());
        ListenerCollection listeners = new ListenerCollection();
        listeners.add(
                new Listener().setName(session.listener()).setHost(here.host()).setPort(here.port()));
        NodeCollection nodes = new NodeCollection();
        nodes.add(new Node().setNodeId(cluster.nodeId()).setListeners(listeners));
        return nodes;
    }
}
