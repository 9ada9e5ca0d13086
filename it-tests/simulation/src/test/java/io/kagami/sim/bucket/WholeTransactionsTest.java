package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Producers of transaction version 1, whose markers all have one epoch, write each transaction to all partitions of a writable topic. */
class WholeTransactionsTest {
    private static final String TOPIC = "transfers";
    private static final List<Integer> PARTITIONS = List.of(0, 1, 2);
    private static final int POINTS = 8;

    private boolean running = true;

    @Test
    @Tag("full")
    void everyCompletePointHasWholeTransactions() {
        World.run(Long.getLong("seed", 1), world -> {
            Map<String, String> settings = SimBucket.settings(200, 3_600_000);
            SimBucket bucket = new SimBucket(world);
            MirrorWorld cluster = new MirrorWorld(world, 3, settings);
            new Applications(world).admin.createTopic(TOPIC, PARTITIONS.size(), 3, Map.of());
            List<CompletableFuture<?>> producers = new ArrayList<>();
            for (String id : List.of("a", "b", "c", "d")) {
                Applications clients = new Applications(world);
                InitProducerIdResponseData producer = clients.initialize(id);
                producers.add(clients.client.process().start("main", () -> transact(clients, id, producer)));
            }
            List<PointKey> points =
                    Stream.generate(bucket::awaitPoint).limit(POINTS).toList();
            running = false;
            cluster.await("the last transactions", () -> producers.stream().allMatch(CompletableFuture::isDone));
            producers.forEach(CompletableFuture::join);
            world.nodes().forEach(Node::kill);

            List<Integer> totals = new ArrayList<>();
            for (PointKey point : points) {
                Recovered copy = new Recovered(world, "copy" + point.round(), settings).open(point);
                List<Integer> counts = PARTITIONS.stream()
                        .map(number -> copy.applications.countCommitted(new TopicPartition(TOPIC, number)))
                        .toList();
                assertThat(counts).as(point.path()).containsOnly(counts.get(0));
                assertThat(copy.node.cluster().image().incidents().all())
                        .allMatch(incident -> incident.partitions().isEmpty());
                totals.add(counts.get(0));
                copy.node.kill();
            }
            assertThat(totals).isSorted().last().isNotEqualTo(totals.get(0));
        });
    }

    private int transact(Applications clients, String id, InitProducerIdResponseData producer) {
        int sequence = 0;
        for (; running; sequence++) {
            clients.addPartitions(id, producer, TOPIC, PARTITIONS);
            MemoryRecords batch = MemoryRecords.withTransactionalRecords(
                    Compression.NONE,
                    producer.producerId(),
                    producer.producerEpoch(),
                    sequence,
                    new SimpleRecord(Machine.EPOCH_MS, null, new byte[1]));
            PARTITIONS.forEach(number ->
                    clients.retry(() -> clients.records.produce(new TopicPartition(TOPIC, number), id, batch)));
            clients.end(
                    new Applications.Transaction(id, producer.producerId(), producer.producerEpoch(), -1),
                    sequence % 5 > 0);
        }
        return sequence;
    }
}
