package io.kagami.sim.bucket;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.utils.Utils;

/** An application of Kagami itself. It has a table whose tombstones expire and a queue that it purges and recreates, and changes configs and ACLs. */
final class LocalTopics {
    private static final TopicPartition TABLE = new TopicPartition("local-table", 0);
    private static final TopicPartition QUEUE = new TopicPartition("local-queue", 0);
    private static final int KEYS = 8;
    private static final int PAUSE_MS_MAX = 500;

    private final World world;
    private final Applications applications;
    private final RandomGenerator random;
    private int steps;

    LocalTopics(World world) {
        this.world = world;
        this.applications = new Applications(world);
        this.random = world.scheduler().newRandom();
    }

    void runWhile(BooleanSupplier running) {
        applications.admin.createTopic(
                TABLE.topic(),
                1,
                -1,
                Map.of(
                        "cleanup.policy",
                        "compact",
                        "min.cleanable.dirty.ratio",
                        "0.01",
                        "segment.ms",
                        "1000",
                        "delete.retention.ms",
                        "1000"));
        createQueue();
        applications.client.process().spawn("main", () -> {
            while (running.getAsBoolean()) {
                world.sleep(random.nextInt(PAUSE_MS_MAX));
                try {
                    step();
                } catch (RequestFailed e) {
                    world.note("EVENT", "a request failed: " + e.getMessage());
                    applications.client.backOff();
                }
            }
        });
    }

    private void createQueue() {
        applications.admin.createTopic(QUEUE.topic(), 1, -1, Map.of("segment.ms", "1000"));
    }

    private void step() {
        steps++;
        write(TABLE, random.nextInt(3) == 0 ? null : new byte[200]);
        switch (random.nextInt(40)) {
            case 0 -> {
                applications.admin.deleteTopic(QUEUE.topic());
                createQueue();
            }
            case 1, 2 -> applications.records.deleteBefore(QUEUE, write(QUEUE, new byte[1]) + random.nextInt(2));
            case 3, 4 ->
                applications.alterConfig(
                        ConfigResource.Type.TOPIC, QUEUE.topic(), "retention.ms", Integer.toString(2_000 + steps));
            case 5, 6 -> allow("User:u" + steps);
            default -> applications.commit("local", QUEUE.topic(), 0, write(QUEUE, new byte[1]) + 1);
        }
    }

    private long write(TopicPartition partition, byte[] value) {
        SimpleRecord record = new SimpleRecord(
                Machine.EPOCH_MS + world.scheduler().nowMs(), Utils.utf8("k" + random.nextInt(KEYS)), value);
        return applications.records.produce(partition, null, MemoryRecords.withRecords(Compression.NONE, record));
    }

    private void allow(String user) {
        Acl acl = new Acl(
                AclResource.TOPIC,
                TABLE.topic(),
                PatternType.LITERAL,
                user,
                "*",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        var response = applications.client.sendToAny(
                new CreateAclsRequestData().setCreations(List.of(AclMessages.creation(acl))),
                CreateAclsResponseData.class);
        RequestFailed.check(response.results().get(0).errorCode(), acl);
    }
}
