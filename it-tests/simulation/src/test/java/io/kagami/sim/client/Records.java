package io.kagami.sim.client;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The requests that write, read and delete the records of a partition. Each makes one attempt, at the leader that the client knows. */
public final class Records {
    public static final long EARLIEST = -2;
    public static final long LATEST = -1;

    private static final int TIMEOUT_MS = 5_000;
    /** So small that most fetches begin within a segment, and need its indexes. */
    private static final int CONSUME_BYTES = 1_500;

    /** The last version without the epoch bumps of KIP-890. */
    private static final int PRODUCE_VERSION = 11;

    private final Client client;

    /** One partition of a Fetch response. */
    public record Fetched(int leader, FetchResponseData.PartitionData data) {
        public List<RecordBatch> batches() {
            List<RecordBatch> batches = new ArrayList<>();
            if (data.records() instanceof MemoryRecords records) {
                records.batches().forEach(batches::add);
            }
            return batches;
        }
    }

    public Records(Client client) {
        this.client = client;
    }

    /** With {@code acks=all}. Returns the base offset. */
    public long produce(TopicPartition partition, String transactionalId, MemoryRecords records) {
        return produce(partition, transactionalId, records, PRODUCE_VERSION);
    }

    public long produce(TopicPartition partition, String transactionalId, MemoryRecords records, int version) {
        ProduceRequestData request = new ProduceRequestData()
                .setAcks((short) -1)
                .setTimeoutMs(TIMEOUT_MS)
                .setTransactionalId(transactionalId);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(partition.topic())
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(partition.partition())
                                .setRecords(records))));
        var result = client.send(client.leader(partition), request, version, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        RequestFailed.check(result.errorCode(), "Produce to " + partition);
        return result.baseOffset();
    }

    public Fetched fetch(TopicPartition partition, long offset, IsolationLevel isolation, int bytesMax) {
        return fetch(partition, offset, isolation, bytesMax, 0);
    }

    /** A {@code read_committed} fetch that waits for its first byte. */
    public Fetched awaitCommitted(TopicPartition partition, long offset, int waitMs) {
        return fetch(partition, offset, IsolationLevel.READ_COMMITTED, CONSUME_BYTES, waitMs);
    }

    private Fetched fetch(TopicPartition partition, long offset, IsolationLevel isolation, int bytesMax, int waitMs) {
        int leader = client.leader(partition);
        FetchRequestData request = new FetchRequestData()
                .setMaxWaitMs(waitMs)
                .setMinBytes(Math.min(1, waitMs))
                .setIsolationLevel(isolation.id())
                .setTopics(List.of(new FetchRequestData.FetchTopic()
                        .setTopicId(client.topicId(partition.topic()))
                        .setPartitions(List.of(new FetchRequestData.FetchPartition()
                                .setPartition(partition.partition())
                                .setFetchOffset(offset)
                                .setPartitionMaxBytes(bytesMax)))));
        FetchResponseData response = client.send(leader, request, FetchResponseData.class);
        RequestFailed.check(response.errorCode(), "Fetch");
        FetchResponseData.PartitionData data =
                response.responses().get(0).partitions().get(0);
        RequestFailed.check(data.errorCode(), "Fetch from " + partition + " at " + offset);
        return client.verified(new Fetched(leader, data));
    }

    /** What a new {@code read_committed} consumer gets in the range. */
    public List<Record> consume(TopicPartition partition, long from, long to) {
        List<Record> visible = new ArrayList<>();
        long position = from;
        while (position < to) {
            Fetched fetched = fetch(partition, position, IsolationLevel.READ_COMMITTED, CONSUME_BYTES);
            List<RecordBatch> batches = fetched.batches();
            if (batches.isEmpty() || batches.get(batches.size() - 1).nextOffset() <= position) {
                throw new RequestFailed(Errors.OFFSET_NOT_AVAILABLE, partition + " has nothing at " + position);
            }
            ReadCommitted.entries(position, batches, fetched.data().abortedTransactions()).stream()
                    .filter(entry -> !entry.aborted() && entry.record().offset() < to)
                    .forEach(entry -> visible.add(entry.record()));
            position = batches.get(batches.size() - 1).nextOffset();
        }
        return visible;
    }

    public long offset(TopicPartition partition, long timestamp, IsolationLevel isolation) {
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setIsolationLevel(isolation.id())
                .setTopics(List.of(new ListOffsetsRequestData.ListOffsetsTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new ListOffsetsRequestData.ListOffsetsPartition()
                                .setPartitionIndex(partition.partition())
                                .setTimestamp(timestamp)))));
        var result = client.send(client.leader(partition), request, ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
        RequestFailed.check(result.errorCode(), "ListOffsets of " + partition);
        return result.offset();
    }

    /** Returns the low watermark. */
    public long deleteBefore(TopicPartition partition, long offset) {
        DeleteRecordsRequestData request = new DeleteRecordsRequestData()
                .setTimeoutMs(TIMEOUT_MS)
                .setTopics(List.of(new DeleteRecordsRequestData.DeleteRecordsTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new DeleteRecordsRequestData.DeleteRecordsPartition()
                                .setPartitionIndex(partition.partition())
                                .setOffset(offset)))));
        var result = client.send(client.leader(partition), request, DeleteRecordsResponseData.class)
                .topics()
                .iterator()
                .next()
                .partitions()
                .iterator()
                .next();
        RequestFailed.check(result.errorCode(), "DeleteRecords of " + partition);
        return result.lowWatermark();
    }
}
