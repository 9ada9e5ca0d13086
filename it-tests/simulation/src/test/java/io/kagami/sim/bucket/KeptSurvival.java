package io.kagami.sim.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.ListedRange;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.KeptReader;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.KeptCopies;
import io.kagami.sim.world.Node;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** The records that one cause has put into the kept ranges of a topic's partition 0, and what they must outlast. */
public record KeptSurvival(MirrorWorld world, String topic, Cause cause) {
    private static final TopicPartition RETURNED = new TopicPartition("returned", 0);
    private static final long PATIENCE_MS = 30_000;

    public static void loseDisk(MirrorWorld world, Node node) {
        world.kill(node, true);
        node.data().wipe();
        node.start();
        Health.awaitRecovery(world.world);
    }

    /** What the node's own replicas have. */
    public Map<Long, SimpleRecord> on(Node node) {
        KeptCopies kept = world.world.kept();
        Map<Long, SimpleRecord> records = new TreeMap<>();
        kept.rangesOf(topic).stream()
                .filter(range -> range.cause() == cause && range.origin().partition() == 0)
                .forEach(range -> ReadCommitted.visible(kept.onNode(node, range).orElse(List.of())).stream()
                        .filter(record -> range.fromOffset() <= record.offset() && record.offset() < range.toOffset())
                        .forEach(record -> records.put(record.offset(), new SimpleRecord(record))));
        return records;
    }

    /** The count of {@code kagami mirrors kept} for all partitions, which must be exact. */
    public long listed() {
        List<KeptItem> rows = world.operator.kept(topic).items().stream()
                .filter(item -> item.cause() == cause)
                .toList();
        assertThat(rows).singleElement().matches(KeptItem::exact);
        return rows.getFirst().records();
    }

    /**
     * Each node in turn loses its disk, and then the cluster is recovered from its bucket, which ends it.
     *
     * @param expected by offset
     * @param elsewhere the number of such records in the other partitions
     */
    public void assertOutlastEachDiskAndTheCluster(SimBucket bucket, Map<Long, SimpleRecord> expected, long elsewhere) {
        assertThat(expected).isNotEmpty();
        for (Node node : world.world.nodes()) {
            assertThat(listed()).isEqualTo(expected.size() + elsewhere);
            loseDisk(world, node);
        }
        assertThat(listed()).isEqualTo(expected.size() + elsewhere);
        world.world.nodes().forEach(node -> assertThat(on(node)).isEqualTo(expected));
        assertRead(expected);

        bucket.awaitPoint();
        PointKey point = bucket.awaitPoint();
        world.world.nodes().forEach(Node::kill);
        Recovered copy = new Recovered(world.world, "copy", SimBucket.settings(2_000, 600_000)).open(point);

        assertThat(on(copy.node)).isEqualTo(expected);
        copy.applications.admin.createTopic(RETURNED.topic(), 1, 1, Map.of());
        world.operator.via(copy.node, () -> {
            assertThat(listed()).isEqualTo(expected.size() + elsewhere);
            assertRead(expected);
            // The journal keeps the second command from writing anything.
            for (int run = 0; run < 2; run++) {
                cli("salvage", "produce", id(), "--topic", RETURNED.topic(), "--yes");
            }
        });
        Records records = copy.applications.records;
        assertThat(copy.applications.client.retry(
                        PATIENCE_MS,
                        () -> records.consume(
                                RETURNED, 0, records.offset(RETURNED, Records.LATEST, IsolationLevel.READ_COMMITTED))))
                .map(SimpleRecord::new)
                .containsExactlyElementsOf(new TreeMap<>(expected).values());
    }

    /** The command also prints aborted records. */
    private void assertRead(Map<Long, SimpleRecord> expected) {
        assertThat(new KeptReader(world.operator).read(range()))
                .map(record -> Map.entry(record.offset(), new SimpleRecord(record)))
                .containsExactlyInAnyOrderElementsOf(expected.entrySet());
        Map<Long, String> printed = new TreeMap<>();
        cli("salvage", "read", "--base64", id())
                .lines()
                .map(line -> line.split("\t", -1))
                .forEach(fields -> printed.put(Long.valueOf(fields[0]), fields[3]));
        expected.forEach((offset, record) -> assertThat(printed)
                .containsEntry(offset, Base64.getEncoder().encodeToString(Utils.toArray(record.value()))));
    }

    private ListedRange range() {
        List<ListedRange> ranges = new KeptReader(world.operator)
                .rangesOf(topic).stream()
                        .filter(range -> range.cause() == cause && range.partition() == 0)
                        .toList();
        assertThat(ranges).hasSize(1);
        return ranges.getFirst();
    }

    private String id() {
        return range().id().toString();
    }

    private String cli(String... arguments) {
        Operator.CliResult result = world.operator.cli(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
