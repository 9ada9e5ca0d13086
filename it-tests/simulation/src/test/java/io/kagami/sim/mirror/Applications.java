package io.kagami.sim.mirror;

import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.sim.client.Admin;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** What clients do on the destination. Each call retries retriable errors for a while, and throws the others as {@link RequestFailed}. */
public final class Applications {
    private static final long PATIENCE_MS = 30_000;
    private static final int TRANSACTION_TIMEOUT_MS = 600_000;
    /** The last version for clients. */
    private static final int ADD_PARTITIONS_VERSION = 3;
    /** The last version without the epoch bumps of KIP-890. */
    private static final int END_TXN_VERSION = 4;

    private static final int TXN_COMMIT_VERSION = 4;
    /** The last version that names topics. */
    private static final int OFFSET_COMMIT_VERSION = 9;
    /** The last version for a single group. */
    private static final int OFFSET_FETCH_VERSION = 7;

    public final Client client;
    public final Admin admin;
    public final Records records;
    private final World world;

    /** An open transaction. */
    public record Transaction(String id, long producerId, short epoch, long firstOffset) {}

    public Applications(World world) {
        this(world, world.bootstrapServers());
    }

    public Applications(World world, List<String> bootstrapServers) {
        this.world = world;
        this.client = new Client(world, "application", Duration.ofSeconds(10), bootstrapServers);
        this.admin = new Admin(client);
        this.records = new Records(client);
    }

    /** Writes one record and returns its offset. */
    public long produce(String topic, int partition) {
        return retry(() -> records.produce(
                new TopicPartition(topic, partition), null, MemoryRecords.withRecords(Compression.NONE, newRecord())));
    }

    private SimpleRecord newRecord() {
        return new SimpleRecord(Machine.EPOCH_MS + world.scheduler().nowMs(), new byte[1], new byte[10]);
    }

    /** Opens a transaction with one record. */
    public Transaction begin(String id, String topic, int partition) {
        return begin(id, topic, partition, Compression.NONE, () -> new SimpleRecord[] {newRecord()});
    }

    /** Takes a new producer epoch, which aborts an open transaction. */
    public InitProducerIdResponseData initialize(String id) {
        return retry(() -> {
            var response = client.send(
                    client.coordinator((byte) 1, id),
                    new InitProducerIdRequestData()
                            .setTransactionalId(id)
                            .setTransactionTimeoutMs(TRANSACTION_TIMEOUT_MS),
                    InitProducerIdResponseData.class);
            return checked(response.errorCode(), response);
        });
    }

    /** Opens a transaction with one batch. */
    public Transaction begin(
            String id, String topic, int partition, Compression codec, Supplier<SimpleRecord[]> batch) {
        InitProducerIdResponseData producer = initialize(id);
        addPartitions(id, producer, topic, List.of(partition));
        long offset = retry(() -> records.produce(
                new TopicPartition(topic, partition),
                id,
                MemoryRecords.withTransactionalRecords(
                        codec, producer.producerId(), producer.producerEpoch(), 0, batch.get())));
        return new Transaction(id, producer.producerId(), producer.producerEpoch(), offset);
    }

    public void addPartitions(String id, InitProducerIdResponseData producer, String topic, List<Integer> partitions) {
        var add = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producer.producerId())
                .setV3AndBelowProducerEpoch(producer.producerEpoch());
        add.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(topic)
                        .setPartitions(partitions));
        retry(() -> checked(
                client.send(
                                client.coordinator((byte) 1, id),
                                add,
                                ADD_PARTITIONS_VERSION,
                                AddPartitionsToTxnResponseData.class)
                        .resultsByTopicV3AndBelow()
                        .find(topic)
                        .resultsByPartition()
                        .find(partitions.get(0))
                        .partitionErrorCode(),
                id));
    }

    /** Opens a transaction that has only this offset. */
    public Transaction sendOffsets(String id, String group, String topic, int partition, long offset) {
        InitProducerIdResponseData producer = initialize(id);
        var add = new AddOffsetsToTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setGroupId(group);
        retry(() -> checked(
                client.send(client.coordinator((byte) 1, id), add, AddOffsetsToTxnResponseData.class)
                        .errorCode(),
                id));
        var commit = new TxnOffsetCommitRequestData()
                .setTransactionalId(id)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setGroupId(group)
                .setTopics(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(offset)))));
        retry(() -> checked(
                client.send(
                                client.coordinator((byte) 0, group),
                                commit,
                                TXN_COMMIT_VERSION,
                                TxnOffsetCommitResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode(),
                id));
        return new Transaction(id, producer.producerId(), producer.producerEpoch(), -1);
    }

    /** The records that a read_committed consumer gets up to the log end. */
    public int countCommitted(TopicPartition partition) {
        return retry(() -> records.consume(
                        partition, 0, records.offset(partition, Records.LATEST, IsolationLevel.READ_UNCOMMITTED)))
                .size();
    }

    public void end(Transaction open, boolean commit) {
        var request = new EndTxnRequestData()
                .setTransactionalId(open.id())
                .setProducerId(open.producerId())
                .setProducerEpoch(open.epoch())
                .setCommitted(commit);
        retry(() -> checked(
                client.send(client.coordinator((byte) 1, open.id()), request, END_TXN_VERSION, EndTxnResponseData.class)
                        .errorCode(),
                open));
    }

    /** Commits without membership, and with empty metadata. */
    public void commit(String group, String topic, int partition, long offset) {
        commit(group, "", -1, topic, partition, offset);
    }

    public void commit(String group, String member, int memberEpoch, String topic, int partition, long offset) {
        var request = new OffsetCommitRequestData()
                .setMemberId(member)
                .setGenerationIdOrMemberEpoch(memberEpoch)
                .setGroupId(group)
                .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(topic)
                        .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedOffset(offset)))));
        retry(() -> checked(
                client.send(
                                client.coordinator((byte) 0, group),
                                request,
                                OFFSET_COMMIT_VERSION,
                                OffsetCommitResponseData.class)
                        .topics()
                        .get(0)
                        .partitions()
                        .get(0)
                        .errorCode(),
                group));
    }

    /** Returns -1 if the group has no offset. */
    public long committed(String group, String topic, int partition) {
        return position(group, topic, partition).offset();
    }

    /** Fetches the offset as a consumer does, and not as a tool. */
    public long resume(String group, String topic, int partition) {
        return position(group, topic, partition, true).offset();
    }

    public GroupPosition position(String group, String topic, int partition) {
        return position(group, topic, partition, false);
    }

    private GroupPosition position(String group, String topic, int partition, boolean stable) {
        var request = new OffsetFetchRequestData()
                .setRequireStable(stable)
                .setGroupId(group)
                .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(topic)
                        .setPartitionIndexes(List.of(partition))));
        return retry(() -> {
            var response = client.send(
                    client.coordinator((byte) 0, group), request, OFFSET_FETCH_VERSION, OffsetFetchResponseData.class);
            var row = checked(response.errorCode(), response)
                    .topics()
                    .get(0)
                    .partitions()
                    .get(0);
            return checked(
                    row.errorCode(),
                    GroupPosition.consumer(row.committedOffset(), row.committedLeaderEpoch(), row.metadata()));
        });
    }

    /** @param value null deletes the key */
    public void alterConfig(ConfigResource.Type type, String name, String key, String value) {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(type.id())
                .setResourceName(name);
        resource.configs()
                .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                        .setName(key)
                        .setValue(value)
                        .setConfigOperation((byte) (value == null ? 1 : 0)));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        retry(() -> {
            var result = client.sendToAny(request, IncrementalAlterConfigsResponseData.class)
                    .responses()
                    .get(0);
            return checked(result.errorCode(), result);
        });
    }

    private static <T> T checked(short errorCode, T result) {
        RequestFailed.check(errorCode, result);
        return result;
    }

    public <T> T retry(Supplier<T> attempt) {
        long deadlineMs = world.scheduler().nowMs() + PATIENCE_MS;
        while (true) {
            try {
                return attempt.get();
            } catch (RequestFailed e) {
                if (!(e.error().exception() instanceof RetriableException)
                        || world.scheduler().nowMs() >= deadlineMs) {
                    throw e;
                }
                client.backOff();
            }
        }
    }

    /** Adds a member that subscribes to the topic and sends no further heartbeat. */
    public int join(String group, String topic) {
        return heartbeat(new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setRebalanceTimeoutMs(600_000)
                .setSubscribedTopicNames(List.of(topic))
                .setTopicPartitions(List.of()));
    }

    public void leave(String group) {
        heartbeat(new ConsumerGroupHeartbeatRequestData().setGroupId(group).setMemberEpoch(-1));
    }

    /** Returns the member epoch. */
    private int heartbeat(ConsumerGroupHeartbeatRequestData request) {
        return retry(() -> {
            var response = client.send(
                    client.coordinator((byte) 0, request.groupId()),
                    request.setMemberId("member"),
                    ConsumerGroupHeartbeatResponseData.class);
            RequestFailed.check(response.errorCode(), response.errorMessage());
            return response.memberEpoch();
        });
    }
}
