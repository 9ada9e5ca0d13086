package io.kagami.cli;

import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;

/** One broker with one topic that takes batches of an idempotent producer as Kafka does, or answers what a test has put in. */
public final class FakePartitions implements ClusterClient {
    static final String TOPIC = "t";
    private static final Node NODE = new Node(1, "here", 9092);

    /** What happens with the next batches, then all is well. */
    public enum Next {
        /** Stored, but the answer is lost with the connection. */
        LOSE_ANSWER,
        REFUSE_CONNECTION
    }

    public final Deque<Object> next = new ArrayDeque<>();
    public final List<String> stored = new ArrayList<>();
    public int recordsMax = Integer.MAX_VALUE;
    private final int partitions;
    private int sequence;

    public FakePartitions(int partitions) {
        this.partitions = partitions;
    }

    private record Answer(ApiMessage body) implements Reply {
        @Override
        public short version() {
            return 0;
        }

        @Override
        public int sizeInBytes() {
            return 100;
        }

        @Override
        public void close() {}
    }

    private CompletableFuture<Reply> produce(ProduceRequestData request) {
        TopicProduceData topic = request.topicData().iterator().next();
        PartitionProduceData data = topic.partitionData().get(0);
        PartitionProduceResponse answer = new PartitionProduceResponse().setIndex(data.index());
        Object now = next.poll();
        if (now == Next.REFUSE_CONNECTION) {
            return CompletableFuture.failedFuture(new ConnectionClosed("connection refused", null));
        }
        if (now instanceof PartitionProduceResponse refusal) {
            answer = refusal;
        } else {
            store(data, answer);
        }
        if (now == Next.LOSE_ANSWER) {
            return CompletableFuture.failedFuture(new ConnectionClosed("closed by the peer", null));
        }
        ProduceResponseData response = new ProduceResponseData();
        response.responses().add(new TopicProduceResponse().setName(TOPIC).setPartitionResponses(List.of(answer)));
        return CompletableFuture.completedFuture(new Answer(response));
    }

    private void store(PartitionProduceData data, PartitionProduceResponse answer) {
        BatchView batch = RecordBatches.of(RecordBatches.bytes(data.records())).get(0);
        List<RecordView> records = batch.records(1 << 20);
        if (records.size() > recordsMax) {
            answer.setErrorCode((short) 10);
            return;
        }
        if (batch.baseSequence() + records.size() == sequence) {
            answer.setBaseOffset(stored.size() - records.size()).setLogAppendTimeMs(5);
            return;
        }
        if (batch.baseSequence() != sequence) {
            answer.setErrorCode((short) 45);
            return;
        }
        sequence += records.size();
        answer.setBaseOffset(stored.size()).setLogAppendTimeMs(-1);
        records.forEach(record -> stored.add(data.index() + " " + record.timestamp() + " " + text(record.key()) + "="
                + text(record.value())
                + (record.headers().isEmpty()
                        ? ""
                        : " " + record.headers().get(0).key() + ":"
                                + text(record.headers().get(0).value()))));
    }

    private static String text(java.nio.ByteBuffer bytes) {
        return bytes == null
                ? "null"
                : java.nio.charset.StandardCharsets.UTF_8
                        .decode(bytes.duplicate())
                        .toString();
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> topics) {
        List<PartitionInfo> infos = new ArrayList<>();
        for (int p = 0; p < partitions; p++) {
            infos.add(new PartitionInfo(p, (short) 0, 1, 0));
        }
        return CompletableFuture.completedFuture(new ClusterMetadata(
                "c",
                1,
                Map.of(1, NODE),
                Map.of(TOPIC, new ClusterMetadata.Topic(TOPIC, Uuid.ZERO_UUID, false, (short) 0, infos)),
                true));
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        sequence = 0;
        return CompletableFuture.completedFuture(
                new Answer(new InitProducerIdResponseData().setProducerId(7).setProducerEpoch((short) 0)));
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return CompletableFuture.completedFuture(new Connection() {
            @Override
            public Node node() {
                return NODE;
            }

            @Override
            public OptionalInt version(short apiKey) {
                return OptionalInt.of(8);
            }

            @Override
            public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
                return produce((ProduceRequestData) request);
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
    public ClusterMetadata lastMetadata() {
        return null;
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
