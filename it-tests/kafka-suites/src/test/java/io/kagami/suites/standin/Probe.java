package io.kagami.suites.standin;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** Sends single requests to one broker. It has no cache, so that an answer is that broker's present view. */
record Probe(int port, boolean logsIn) {
    static final String USER = "probe";

    <T extends ApiMessage> T ask(ApiMessage request, Class<T> response) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.setTcpNoDelay(true);
            if (logsIn) {
                exchange(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"));
                exchange(socket, new SaslAuthenticateRequestData().setAuthBytes(Utils.utf8("\0" + USER + "\0" + USER)));
            }
            return response.cast(exchange(socket, request));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ApiMessage exchange(Socket socket, ApiMessage request) throws IOException {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        RequestHeader header = new RequestHeader(api, api.latestVersion(), USER, 1);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + body.remaining())
                        .putInt(body.remaining())
                        .put(body)
                        .array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header)
                .data();
    }

    MetadataResponseData metadata() {
        return ask(
                new MetadataRequestData().setAllowAutoTopicCreation(false).setTopics(null), MetadataResponseData.class);
    }

    Optional<MetadataResponsePartition> partition(TopicPartition partition) {
        return Optional.ofNullable(metadata().topics().find(partition.topic())).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(each -> each.partitionIndex() == partition.partition())
                .findAny();
    }

    List<Integer> eligibleReplicas(String topic, int partition) {
        DescribeTopicPartitionsRequestData request = new DescribeTopicPartitionsRequestData()
                .setTopics(List.of(new DescribeTopicPartitionsRequestData.TopicRequest().setName(topic)));
        return ask(request, DescribeTopicPartitionsResponseData.class).topics().find(topic).partitions().stream()
                .filter(each -> each.partitionIndex() == partition && each.eligibleLeaderReplicas() != null)
                .flatMap(each -> each.eligibleLeaderReplicas().stream())
                .toList();
    }

    long offset(TopicPartition partition, long timestamp, int replicaId, IsolationLevel isolation) {
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(replicaId)
                .setIsolationLevel(isolation.id())
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new ListOffsetsPartition()
                                .setPartitionIndex(partition.partition())
                                .setTimestamp(timestamp)))));
        return ask(request, ListOffsetsResponseData.class)
                .topics()
                .getFirst()
                .partitions()
                .getFirst()
                .offset();
    }

    List<DescribeConfigsResourceResult> configs(ConfigResource resource) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(resource.type().id())
                        .setResourceName(resource.name())
                        .setConfigurationKeys(null)));
        return ask(request, DescribeConfigsResponseData.class)
                .results()
                .getFirst()
                .configs();
    }

    DescribeQuorumResponseData.PartitionData quorum() {
        return ask(
                        DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION),
                        DescribeQuorumResponseData.class)
                .topics()
                .getFirst()
                .partitions()
                .getFirst();
    }
}
