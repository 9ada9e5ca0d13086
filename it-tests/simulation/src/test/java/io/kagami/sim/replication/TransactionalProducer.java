package io.kagami.sim.replication;

import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.replication.Write.Transaction;
import io.kagami.sim.replication.Write.Transaction.State;
import io.kagami.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Commits and aborts transactions over several partitions. After any failure it starts again with a new epoch, as a restarted application does. */
final class TransactionalProducer extends Workload {
    private static final byte TRANSACTION_KEY = 1;
    private static final int TIMEOUT_MS = 20_000;
    private static final int ADD_PARTITIONS_VERSION = 3;
    private static final int END_VERSION = 4;
    private static final int CONCURRENT_ATTEMPTS_MAX = 20;
    private static final long CONCURRENT_BACKOFF_MS = 50;

    private final String id;
    private final List<History> histories;
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    private int coordinator;
    private InitProducerIdResponseData identity;

    TransactionalProducer(World world, String id, List<History> histories) {
        super(world, id);
        this.id = id;
        this.histories = histories;
    }

    @Override
    void step() {
        Transaction transaction = new Transaction(State.OPEN);
        try {
            if (identity == null) {
                initialize();
            }
            for (History history : histories) {
                if (history == histories.get(0) || random.nextBoolean()) {
                    write(history, transaction);
                }
            }
            world.sleep(random.nextInt(random.nextInt(4) == 0 ? 3_000 : 300));
            end(transaction, random.nextInt(5) > 1);
        } catch (RequestFailed e) {
            identity = null;
            throw e;
        }
    }

    int findCoordinator() {
        coordinator = client.coordinator(TRANSACTION_KEY, id);
        return coordinator;
    }

    void useCoordinator(int node) {
        coordinator = node;
    }

    void initialize() {
        findCoordinator();
        InitProducerIdRequestData request =
                new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(TIMEOUT_MS);
        InitProducerIdResponseData response = client.send(coordinator, request, InitProducerIdResponseData.class);
        RequestFailed.check(response.errorCode(), "InitProducerId");
        identity = response;
        sequences.clear();
    }

    void write(History history, Transaction transaction) {
        TopicPartition partition = history.partition;
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(identity.producerId())
                .setV3AndBelowProducerEpoch(identity.producerEpoch());
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(partition.partition())));
        untilNotConcurrent("AddPartitionsToTxn", () -> client.send(
                        coordinator, request, ADD_PARTITIONS_VERSION, AddPartitionsToTxnResponseData.class)
                .resultsByTopicV3AndBelow()
                .find(partition.topic())
                .resultsByPartition()
                .find(partition.partition())
                .partitionErrorCode());
        List<Write> batch = Producer.newBatch(history, random, world.scheduler().nowMs(), transaction);
        int sequence = sequences.merge(partition, batch.size(), Integer::sum) - batch.size();
        MemoryRecords bytes = MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                identity.producerId(),
                identity.producerEpoch(),
                sequence,
                Producer.toRecords(batch, client.process().wallClock().millis()));
        long offset = records.produce(partition, id, bytes);
        for (Write write : batch) {
            history.onCommitted(offset++, write);
        }
    }

    void end(Transaction transaction, boolean commit) {
        if (transaction.state == State.OPEN) {
            transaction.state = commit ? State.COMMITTING : State.ABORTED;
        }
        EndTxnRequestData request = new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(identity.producerId())
                .setProducerEpoch(identity.producerEpoch())
                .setCommitted(commit);
        untilNotConcurrent("EndTxn", () -> client.send(coordinator, request, END_VERSION, EndTxnResponseData.class)
                .errorCode());
        if (commit) {
            transaction.onCommitAcknowledged();
        }
    }

    private void untilNotConcurrent(String what, IntSupplier request) {
        int code = request.getAsInt();
        for (int attempt = 1;
                code == Errors.CONCURRENT_TRANSACTIONS.code() && attempt < CONCURRENT_ATTEMPTS_MAX;
                attempt++) {
            world.sleep(CONCURRENT_BACKOFF_MS);
            code = request.getAsInt();
        }
        RequestFailed.check((short) code, what);
    }

    @Override
    int pauseMs() {
        return 800;
    }

    @Override
    boolean needs(String topic, int partition) {
        return topic.equals(Topic.TRANSACTION_STATE_TOPIC_NAME)
                || histories.stream()
                        .anyMatch(history -> history.partition.equals(new TopicPartition(topic, partition)));
    }
}
