package io.kagami.cli.demo;

import io.kagami.cli.view.Numbers;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;

/**
 * The second half of the demo on a cluster, after the sample data is mirrored: a node is killed, then the source, the topics fail over, and a consumer
 * group continues on Kagami. Each step throws {@link DemoFailed} unless its result is the one that it prints. Blocks; for one thread.
 */
final class FailoverDrill {
    private static final String TOPIC = "orders";
    private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
    private static final String GROUP = "billing";
    private static final int NEW_RECORDS = 500;
    /** How many of the new records the group has not read when the source dies. */
    private static final int UNREAD_RECORDS = 200;

    private static final int INFLATED_BYTES_MAX = 16 * 1024 * 1024;
    private static final long PATIENCE_MS = 90_000;

    private final Wire source;
    private final Wire destination;
    private final Steps steps;

    FailoverDrill(Wire source, Wire destination, Steps steps) {
        this.source = source;
        this.destination = destination;
        this.steps = steps;
    }

    void run(String mirror, KagamiNodes nodes, Runnable killSource) {
        long end = killLeader(nodes);
        long committed = end - UNREAD_RECORDS;
        commitOnSource(committed);
        List<String> expected = new ArrayList<>(keysFrom(source, committed));

        steps.begin("Killing the source");
        killSource.run();
        steps.done("Killed the source with SIGKILL");

        failOver(mirror);
        expected.addAll(produce(destination, "after-failover-", 1));
        continueGroup(committed, expected);
    }

    /** Returns the partition's new end offset. */
    private long killLeader(KagamiNodes nodes) {
        int leader = leader(destination);
        steps.begin("Killing node " + leader + ", the leader of " + PARTITION + ", and waiting for its successor");
        nodes.kill(leader);
        produce(source, "after-node-failure-", NEW_RECORDS);
        long end = highWatermark(source);
        await("the new records of " + PARTITION, () -> highWatermark(destination) == end);
        steps.done("Killed node " + leader + " with SIGKILL; node " + leader(destination) + " now leads " + PARTITION
                + " and has mirrored " + NEW_RECORDS + " new records");
        return end;
    }

    private void commitOnSource(long offset) {
        steps.begin("Committing an offset for group " + GROUP + " on the source");
        new SourceWriter(source).commit(GROUP, TOPIC, Map.of(PARTITION.partition(), offset));
        await("the offset of group " + GROUP, () -> committedOnDestination() == offset);
        steps.done("Group " + GROUP + " committed offset " + Numbers.count(offset) + " of " + PARTITION
                + " on the source, and Kagami synced it");
    }

    private void failOver(String mirror) {
        steps.begin("Failing over");
        MirrorResponse stopped = destination.mirrors(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorTopicsRequest(mirror, List.of("all"), List.of(), List.of()),
                MirrorResponse.class);
        destination.check(stopped.errorCode(), stopped.errorMessage(), "Cannot fail over");
        stopped.topics()
                .forEach(topic -> destination.check(
                        topic.errorCode(), topic.errorMessage(), "Cannot fail over topic " + topic.topic()));
        steps.done("Failed over " + Numbers.of(stopped.topics().size(), "topic")
                + " without the source and with one node down");
    }

    private void continueGroup(long committedOnSource, List<String> expected) {
        steps.begin("Consuming from Kagami as group " + GROUP);
        long offset = committedOnDestination();
        List<String> read = keysFrom(destination, offset);
        if (offset != committedOnSource || !read.equals(expected)) {
            throw new DemoFailed("Group " + GROUP + " should read " + expected.size() + " records of " + PARTITION
                    + " from offset " + committedOnSource + ", but it read " + read.size()
                    + " other records from offset " + offset + ".");
        }
        new SourceWriter(destination).commit(GROUP, TOPIC, Map.of(PARTITION.partition(), highWatermark(destination)));
        steps.done("Group " + GROUP + " continued at offset " + Numbers.count(offset) + " on Kagami: it read the "
                + UNREAD_RECORDS + " remaining records and 1 produced after the failover");
    }

    /** Produces one batch with acks=all and returns its keys. */
    private List<String> produce(Wire cluster, String keyPrefix, int records) {
        List<String> keys = new ArrayList<>();
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        for (int i = 0; i < records; i++) {
            keys.add(keyPrefix + i);
            batch.append(steps.nowMs(), bytes(keyPrefix + i), bytes("{\"order\":\"" + keyPrefix + i + "\"}"));
        }
        SourceWriter writer = new SourceWriter(cluster);
        writer.findLeaders(TOPIC);
        writer.produce(TOPIC, PARTITION.partition(), batch.build(), null);
        writer.flush();
        return keys;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** The keys that a consumer gets from the offset to the high watermark. */
    private static List<String> keysFrom(Wire cluster, long offset) {
        List<String> keys = new ArrayList<>();
        RawLog log = new RawLog(cluster, leader(cluster), TOPIC, PARTITION.partition(), offset);
        for (ByteBuffer bytes = log.next(); bytes != null; bytes = log.next()) {
            BatchView batch = RecordBatches.of(bytes).get(0);
            if (!batch.control()) {
                batch.forEach(INFLATED_BYTES_MAX, record -> {
                    if (record.offset() >= offset) {
                        keys.add(StandardCharsets.UTF_8.decode(record.key()).toString());
                    }
                });
            }
        }
        return keys;
    }

    private static int leader(Wire cluster) {
        return cluster.metadata(List.of(TOPIC)).topics().get(TOPIC).partitions().stream()
                .filter(partition -> partition.partition() == PARTITION.partition())
                .findFirst()
                .orElseThrow()
                .leader();
    }

    private static long highWatermark(Wire cluster) {
        return new Offsets(cluster).ends(cluster.metadata(List.of(TOPIC))).getOrDefault(PARTITION, -1L);
    }

    private long committedOnDestination() {
        return new Groups(destination).committed(GROUP).getOrDefault(PARTITION, -1L);
    }

    /** Requests fail while the metadata still names the killed node, so they are repeated. */
    private void await(String what, BooleanSupplier arrived) {
        long deadlineMs = steps.nowMs() + PATIENCE_MS;
        String lastError = "";
        while (steps.nowMs() < deadlineMs) {
            try {
                if (arrived.getAsBoolean()) {
                    return;
                }
                lastError = "";
            } catch (Refused e) {
                lastError = " " + e.getMessage();
            }
            SourceWriter.pause();
        }
        throw new DemoFailed("Kagami did not mirror " + what + " within " + PATIENCE_MS / 1000 + " s." + lastError);
    }
}
