package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.log.DamagedRange;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.fault.DiskAudit;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The base of scenarios in which files of t0-0 decay. */
abstract class DamageScenarios extends PartitionScenarios {
    static final TopicPartition T0 = new TopicPartition("t0", 0);
    static final int SEGMENTS = 4;
    static final long ABORTING = 1;
    static final long COMMITTING = 2;

    private static final long ROLL_MS = 1_000;

    /** What happens to a batch. */
    enum Harm {
        VALUE,
        BASE_OFFSET,
        LENGTH,
        EPOCH,
        MAGIC,
        SHORTENED,
        REMOVED;

        void to(Located at) {
            switch (this) {
                case VALUE -> Decay.flip(at.file(), at.endPosition() - 2, 0);
                case BASE_OFFSET -> Decay.flip(at.file(), at.position() + NodeFiles.LENGTH_POSITION - 2, 0);
                case LENGTH -> Decay.flip(at.file(), at.position() + NodeFiles.EPOCH_POSITION - 1, 3);
                case EPOCH -> Decay.flip(at.file(), at.position() + NodeFiles.MAGIC_POSITION - 1, 0);
                case MAGIC -> Decay.flip(at.file(), at.position() + NodeFiles.MAGIC_POSITION, 1);
                case SHORTENED -> Decay.shorten(at.file(), at.position());
                case REMOVED -> Decay.remove(at.file());
            }
        }
    }

    /** Each segment has nine batches: two plain ones, one each of two transactions, a plain one, the abort, the commit, and two plain ones. */
    void mirrorSegments() {
        // The source shows no internal topics, so it can have no cut.
        world.configs.putIfAbsent("failover.mode", "covered");
        configure("delete");
        for (int segment = 0; segment < SEGMENTS; segment++) {
            produce(2);
            source.appendTransactional(ABORTING);
            source.appendTransactional(COMMITTING);
            produce(1);
            source.endTransaction(ABORTING, false);
            source.endTransaction(COMMITTING, true);
            produce(2);
            endSegment();
        }
        world.source.groups.commit("g", "t0", 0, 3, source.epoch);
        world.await("the group's offset", () -> world.committed("g", "t0", 0) == 3);
        assertThat(scrub()).isZero();
    }

    void configure(String cleanupPolicy) {
        world.source.holes = 0;
        world.configs.put("groups.sync.interval.ms", "1000");
        world.source.configs.put(
                "t0",
                Map.of(
                        "cleanup.policy",
                        cleanupPolicy,
                        "segment.ms",
                        Long.toString(ROLL_MS),
                        "index.interval.bytes",
                        "200",
                        "min.cleanable.dirty.ratio",
                        "0.01"));
        mirror(0);
    }

    void endSegment() {
        world.awaitEqual();
        world.run(ROLL_MS + 100);
    }

    Node leader() {
        return world.leader("t0", 0);
    }

    List<Node> followers(TopicPartition partition) {
        PartitionImage image = world.topic(partition.topic()).partition(partition.partition());
        return image.replicas().stream()
                .filter(id -> id != image.leader())
                .map(world.world::node)
                .toList();
    }

    static Located batch(Node node, int segment, int index) {
        return NodeFiles.batches(NodeFiles.of(node, T0, ".log").get(segment)).get(index);
    }

    /** Returns the exit code. */
    int scrub() {
        Operator.CliResult result = world.operator.cli("storage", "scrub");
        world.world.note("scrub", result.toString());
        return result.exitCode();
    }

    List<Notice> checkErrors() {
        return world.operator.check("all").findings().stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .map(MirrorFinding::notice)
                .toList();
    }

    /** The offsets and contents that a new {@code read_committed} consumer gets. */
    Map<Long, SimpleRecord> consume(long from, long to) {
        return byOffset(world.applications.retry(() -> world.applications.records.consume(T0, from, to)));
    }

    /** The same for all that the source has ever had. */
    NavigableMap<Long, SimpleRecord> produced() {
        return byOffset(ReadCommitted.visible(
                source.history.values().stream().map(SourceLog.Batch::decode).toList()));
    }

    private static NavigableMap<Long, SimpleRecord> byOffset(List<Record> records) {
        NavigableMap<Long, SimpleRecord> rows = new TreeMap<>();
        records.forEach(record ->
                assertThat(rows.put(record.offset(), new SimpleRecord(record))).isNull());
        return rows;
    }

    /** The auditor knows no placeholders, so the scenario compares what a consumer gets. */
    void acceptLoss() {
        world.auditor.waive(Invariant.IDENTICAL_BATCHES);
        world.auditor.waive(Invariant.NO_UNASKED_TRUNCATION);
    }

    /** Flips a bit of the partition's last batch on every replica. */
    void harmLastBatch(TopicPartition partition) {
        for (Node node : world.world.nodes()) {
            List<Located> batches = NodeFiles.batches(node, partition);
            Harm.VALUE.to(batches.get(batches.size() - 1));
        }
    }

    void acknowledgeLosses() {
        world.await(
                "the recorded losses",
                () -> world.world.nodes().stream()
                        .filter(Node::running)
                        .flatMap(node -> node.repairs().damage().stream())
                        .allMatch(damage -> damage.range().state().compareTo(DamagedRange.State.RECORDED) >= 0));
        Operator.CliResult result = world.operator.cli("ledger", "--damaged", "--acknowledge");
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    /** Starts no scrub. A kept range goes on lacking the records that no copy has. */
    void awaitRefill() {
        world.await(
                "the refill",
                () -> world.world.nodes().stream()
                        .flatMap(node -> node.repairs().damage().stream())
                        .allMatch(damage -> OwnTopics.isKept(damage.topic())
                                && !damage.range().isPending()));
        assertAllRecords();
    }

    void assertAllRecords() {
        assertThat(consume(0, source.end)).isEqualTo(produced());
    }

    /** Starts no scrub. */
    void assertRepaired() {
        new DiskAudit(world.world).requireIntact();
        assertAllRecords();
        assertThat(world.ledger()).isEmpty();
    }
}
