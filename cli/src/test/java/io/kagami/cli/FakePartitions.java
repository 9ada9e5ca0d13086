package io.kagami.cli;

import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** One broker with one topic that takes batches of an idempotent producer as Kafka does, or answers what a test has put in. */
public final class FakePartitions implements ClusterClient {
    static final String TOPIC = "t";
    private static final Node NODE = new Node(1, "here", 9092);

    /** What happens with the next batches, then all is well. */
    public enum Next {
        /** Stored, but the answer is lost with the connection. */
        LOSE_ANSWER,
        REFUSE_CONNECTION,
        /** The command is interrupted while it waits for the response, before or after the batch is stored. */
        INTERRUPT_UNSTORED,
        INTERRUPT_STORED
    }

    public final Deque<Object> next = new ArrayDeque<>();
    public final List<String> stored = new ArrayList<>();
    public int recordsMax = Integer.MAX_VALUE;
    private final int partitions;
    private int sequence;
    private long producerId = 6;
    private final NavigableMap<Long, BatchView> log = new TreeMap<>();

    /** How many of the last records are above the high watermark. */
    public int unreplicated;

    public boolean forgetsProducers;
    public boolean deniesReads;
    public long startOffset;
    public String clusterId = "c";

    /** As JSON; null for a cluster that is not Kagami. */
    public List<String> receipts;

    public final List<FetchResponseData.AbortedTransaction> aborted = new ArrayList<>();

    /** Responds to all private requests, unless it is null. */
    public BiFunction<PrivateApi, Body, Body> privateApis;

    public FakePartitions(int partitions) {
        this.partitions = partitions;
    }

    /** Appends another producer's batch, which must have the next offsets. */
    public void append(ByteBuffer bytes) {
        BatchView batch = RecordBatches.of(bytes).get(0);
        log.put(batch.baseOffset(), batch);
        batch.forEach(1 << 20, record -> stored.add(text(record.value())));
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
        if (now instanceof Runnable meanwhile) {
            meanwhile.run();
        }
        if (now == Next.REFUSE_CONNECTION) {
            return CompletableFuture.failedFuture(new ConnectionClosed("connection refused", null));
        }
        if (now instanceof PartitionProduceResponse refusal) {
            answer = refusal;
        } else if (now != Next.INTERRUPT_UNSTORED) {
            store(data, answer);
        }
        if (now == Next.INTERRUPT_UNSTORED || now == Next.INTERRUPT_STORED) {
            Thread.currentThread().interrupt();
            return new CompletableFuture<>();
        }
        if (now == Next.LOSE_ANSWER) {
            return CompletableFuture.failedFuture(new ConnectionClosed("closed by the peer", null));
        }
        ProduceResponseData response = new ProduceResponseData();
        response.responses().add(new TopicProduceResponse().setName(TOPIC).setPartitionResponses(List.of(answer)));
        return CompletableFuture.completedFuture(new Answer(response));
    }

    private ApiMessage read(ApiMessage request) {
        if (request instanceof ListOffsetsRequestData list) {
            var asked = list.topics().get(0).partitions().get(0);
            var found = new ListOffsetsPartitionResponse()
                    .setPartitionIndex(asked.partitionIndex())
                    .setOffset(asked.timestamp() == -1 ? stored.size() - unreplicated : startOffset);
            return new ListOffsetsResponseData()
                    .setTopics(List.of(
                            new ListOffsetsTopicResponse().setName(TOPIC).setPartitions(List.of(found))));
        }
        if (request instanceof FetchRequestData fetch) {
            BatchView batch = log.floorEntry(
                            fetch.topics().get(0).partitions().get(0).fetchOffset())
                    .getValue();
            var found = new FetchResponseData.PartitionData()
                    .setErrorCode(deniesReads ? Errors.TOPIC_AUTHORIZATION_FAILED.code() : 0)
                    .setAbortedTransactions(aborted)
                    .setRecords(RecordBatches.toRecords(batch.bytes()));
            return new FetchResponseData()
                    .setResponses(List.of(new FetchableTopicResponse().setPartitions(List.of(found))));
        }
        var last = new DescribeProducersResponseData.ProducerState()
                .setProducerId(producerId)
                .setLastSequence(sequence - 1);
        var found = new DescribeProducersResponseData.PartitionResponse()
                .setPartitionIndex(((DescribeProducersRequestData) request)
                        .topics()
                        .iterator()
                        .next()
                        .partitionIndexes()
                        .get(0))
                .setActiveProducers(forgetsProducers ? List.of() : List.of(last));
        return new DescribeProducersResponseData()
                .setTopics(List.of(new DescribeProducersResponseData.TopicResponse()
                        .setName(TOPIC)
                        .setPartitions(List.of(found))));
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
        ByteBuffer copy = ByteBuffer.allocate(batch.sizeInBytes())
                .put(batch.bytes())
                .putLong(0, stored.size())
                .flip();
        log.put((long) stored.size(), RecordBatches.of(copy).get(0));
        sequence += records.size();
        answer.setBaseOffset(stored.size()).setLogAppendTimeMs(-1);
        records.forEach(record -> stored.add(data.index() + " " + record.timestamp() + " " + text(record.key()) + "="
                + text(record.value())
                + (record.headers().isEmpty()
                        ? ""
                        : " " + record.headers().get(0).key() + ":"
                                + text(record.headers().get(0).value()))));
    }

    private static String text(ByteBuffer bytes) {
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
                clusterId,
                1,
                Map.of(1, NODE),
                Map.of(TOPIC, new ClusterMetadata.Topic(TOPIC, Uuid.ZERO_UUID, false, (short) 0, infos)),
                true));
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        if (request instanceof PrivateMessage call && privateApis != null) {
            return CompletableFuture.completedFuture(
                    new Answer(PrivateMessages.response(call.api(), privateApis.apply(call.api(), call.body()))));
        } else if (request instanceof PrivateMessage call) {
            return receipts == null
                    ? CompletableFuture.failedFuture(
                            new UnsupportedApi(call.api().toString()))
                    : CompletableFuture.completedFuture(new Answer(PrivateMessages.response(
                            call.api(), new ReadMirrorLedgerResponse((short) 0, null, receipts, -1))));
        }
        sequence = 0;
        return CompletableFuture.completedFuture(new Answer(
                new InitProducerIdResponseData().setProducerId(++producerId).setProducerEpoch((short) 0)));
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
                return request instanceof ProduceRequestData write
                        ? produce(write)
                        : CompletableFuture.completedFuture(new Answer(read(request)));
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
