package io.kagami.sim.replication;

import io.kagami.sim.client.Admin;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntSupplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Creates, uses and deletes a topic under one name. No record may show in two of its incarnations. */
final class TopicRecycler extends Workload {
    private static final TopicPartition PARTITION = new TopicPartition("recycled", 0);

    private final IntSupplier replicas;

    /** By the records' timestamps, which are unique. */
    private final Map<Long, Uuid> readFrom = new HashMap<>();

    TopicRecycler(World world, IntSupplier replicas) {
        super(world, "recycler");
        this.replicas = replicas;
    }

    @Override
    void step() {
        Admin admin = new Admin(client);
        try {
            admin.createTopic(PARTITION.topic(), 2, replicas.getAsInt(), Map.of());
            client.backOff();
        } catch (RequestFailed e) {
            if (e.error() != Errors.TOPIC_ALREADY_EXISTS) {
                throw e;
            }
        }
        SimpleRecord record = new SimpleRecord(client.process().wallClock().millis(), new byte[1]);
        records.produce(PARTITION, null, MemoryRecords.withRecords(Compression.NONE, record));
        Uuid topicId = client.topicId(PARTITION.topic());
        records.fetch(PARTITION, 0, IsolationLevel.READ_UNCOMMITTED, Integer.MAX_VALUE)
                .batches()
                .forEach(batch -> Violation.require(
                        readFrom.computeIfAbsent(batch.maxTimestamp(), first -> topicId)
                                .equals(topicId),
                        Invariant.DELETION,
                        () -> "A record of a deleted topic is in its successor " + topicId));
        if (random.nextBoolean()) {
            admin.deleteTopic(PARTITION.topic());
        }
    }

    @Override
    int pauseMs() {
        return 5_000;
    }

    @Override
    boolean needs(String topic, int partition) {
        return topic.equals(PARTITION.topic());
    }
}
