package io.kagami.cli;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** A cluster that serves one partition to a consumer. */
public final class FakeLog implements ClusterClient {
    public final List<ByteBuffer> batches = new ArrayList<>();
    public final List<AbortedTransaction> aborted = new ArrayList<>();
    public final List<DescribeConfigsResourceResult> configs = new ArrayList<>();

    /** Each may change one fetch response. */
    public final Queue<Consumer<PartitionData>> onFetch = new ArrayDeque<>();

    public String topic = "t";
    public Uuid topicId = new Uuid(1, 1);
    public int leader = 1;
    public int batchesPerFetch = Integer.MAX_VALUE;
    public long startOffset;
    public long lastStableOffset;

    private record Response(ApiMessage body, short version, int sizeInBytes) implements Reply {
        @Override
        public void close() {}
    }

    private static CompletableFuture<Reply> reply(ApiMessage body) {
        return CompletableFuture.completedFuture(new Response(body, (short) 0, 0));
    }

    private FetchResponseData fetch(long offset) {
        ByteBuffer records = ByteBuffer.allocate(1 << 16);
        batches.stream()
                .dropWhile(batch -> RecordBatches.of(batch).get(0).lastOffset() < offset)
                .limit(batchesPerFetch)
                .forEach(batch -> records.put(batch.duplicate()));
        PartitionData data = new PartitionData()
                .setHighWatermark(lastStableOffset + 100)
                .setAbortedTransactions(aborted)
                .setRecords(RecordBatches.toRecords(records.flip()));
        if (offset < startOffset) {
            data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        }
        if (!onFetch.isEmpty()) {
            onFetch.remove().accept(data);
        }
        return new FetchResponseData().setResponses(List.of(new FetchableTopicResponse().setPartitions(List.of(data))));
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        if (nodeId != leader) {
            return CompletableFuture.failedFuture(new ConnectionClosed("closed by the peer", null));
        }
        if (request instanceof FetchRequestData fetch) {
            return reply(fetch(fetch.topics().get(0).partitions().get(0).fetchOffset()));
        }
        long timestamp = ((ListOffsetsRequestData) request)
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .timestamp();
        ListOffsetsPartitionResponse offset =
                new ListOffsetsPartitionResponse().setOffset(timestamp == -2 ? startOffset : lastStableOffset);
        return reply(new ListOffsetsResponseData()
                .setTopics(List.of(new ListOffsetsTopicResponse().setName(topic).setPartitions(List.of(offset)))));
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        return reply(new DescribeConfigsResponseData()
                .setResults(List.of(
                        new DescribeConfigsResult().setResourceName(topic).setConfigs(configs))));
    }

    @Override
    public ClusterMetadata lastMetadata() {
        List<PartitionInfo> partitions = List.of(new PartitionInfo(0, (short) 0, leader, 0));
        return new ClusterMetadata(
                "c",
                1,
                Map.of(),
                Map.of(topic, new ClusterMetadata.Topic(topic, topicId, false, (short) 0, partitions)),
                true);
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        return CompletableFuture.completedFuture(lastMetadata());
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return CompletableFuture.completedFuture(new Connection() {
            @Override
            public Node node() {
                return new Node(nodeId, "127.0.0.1", 9092);
            }

            @Override
            public OptionalInt version(short apiKey) {
                return OptionalInt.empty();
            }

            @Override
            public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
                return FakeLog.this.send(nodeId, request, versionMax);
            }

            @Override
            public boolean open() {
                return true;
            }

            @Override
            public CompletableFuture<ConnectionClosed> closed() {
                return new CompletableFuture<>();
            }

            @Override
            public void close() {}
        });
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
