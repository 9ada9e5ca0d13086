package io.kagami.sim.fault;

import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogView;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.world.Evicted;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Checks {@link Invariant#REPAIR} on the ready nodes. It takes only the offsets of each log from the product, and parses the files itself. */
public final class DiskAudit {
    /** Replicas differ for a moment during an append or a compaction, and a consumer waits for a cut that a paused topic holds back. */
    private static final long SETTLE_MS = 20_000 + CutHold.READ_DELAY_MS_MAX;

    private static final long POLL_MS = 700;
    /** Files that nothing reads, or that a clean shutdown writes anew for the next start. */
    private static final Pattern UNUSED = Pattern.compile(
            "(reserve|kagami\\.ports|leader-epoch-checkpoint.*|clean-shutdown-epoch|\\.lock|audit\\.log|\\.damaged|\\.deleted|\\.tmp)$|/(salvage|handover)/|-(delete|stray)/");

    private final World world;
    private final Client client;

    public DiskAudit(World world) {
        this.world = world;
        this.client = new Client(world, "new consumer", Duration.ofSeconds(7));
    }

    public void requireIntact() {
        for (Node node : readyNodes()) {
            eventually(() -> checkNode(node));
        }
        requireEqualReplicas();
    }

    public void requireEqualReplicas() {
        for (TopicImage topic : world.image().topics().values()) {
            for (int number = 0; number < topic.partitions(); number++) {
                TopicPartition partition = new TopicPartition(topic.name(), number);
                eventually(() -> checkReplicas(partition));
            }
        }
    }

    private List<Node> readyNodes() {
        return world.nodes().stream().filter(Node::ready).toList();
    }

    private void eventually(Runnable check) {
        long deadlineMs = world.scheduler().nowMs() + SETTLE_MS;
        while (true) {
            try {
                check.run();
                return;
            } catch (RequestFailed e) {
                Violation.require(world.scheduler().nowMs() < deadlineMs, Invariant.REPAIR, e::getMessage);
                client.backOff();
                world.sleep(POLL_MS);
            }
        }
    }

    private static void expect(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new RequestFailed(Errors.KAFKA_STORAGE_ERROR, otherwise.get());
        }
    }

    private static void checkNode(Node node) {
        expect(
                node.repairs().damage().isEmpty(),
                () -> node + " reports " + node.repairs().damage());
        for (Path file : NodeFiles.all(node)) {
            if (!UNUSED.matcher(file.toString()).find()) {
                SortedSet<Long> damaged = Decay.remaining(file).headSet(bytesInUse(file));
                expect(damaged.isEmpty(), () -> file + " on " + node + " is still damaged at " + damaged.first());
            }
        }
    }

    /** A log may have been shortened by bytes that were never committed. */
    private static long bytesInUse(Path file) {
        return Set.of(".log", "log-.raft").contains(NodeFiles.kind(file)) ? NodeFiles.size(file) : Long.MAX_VALUE;
    }

    private void checkReplicas(TopicPartition partition) {
        TopicImage topic = world.image().topics().get(partition.topic());
        if (topic == null) {
            return;
        }
        Map<Node, LogView> views = new LinkedHashMap<>();
        for (int id : topic.partition(partition.partition()).replicas()) {
            Node node = world.node(id);
            expect(node.ready(), () -> node + " is not ready");
            Optional<Partition> replica = node.partitions()
                    .replica(partition.topic(), partition.partition())
                    .filter(Partition::readable);
            expect(replica.isPresent(), () -> partition + " is offline on " + node);
            views.put(node, replica.orElseThrow().view());
        }
        // A linked segment can begin before a kept range, where nothing reads it.
        long start = Math.max(
                views.values().stream().mapToLong(LogView::startOffset).max().orElseThrow(),
                KeptLogs.rangeOf(topic).map(KeptRange::fromOffset).orElse(0L));
        Node first = views.keySet().iterator().next();
        // A linked segment brings the open transactions of its origin, but no consumer reads a kept range.
        ToLongFunction<LogView> stableOf =
                OwnTopics.isKept(topic.name()) ? LogView::endOffset : LogView::lastStableOffset;
        long stable = stableOf.applyAsLong(views.get(first));
        Map<Node, List<RecordBatch>> stored = new LinkedHashMap<>();
        views.forEach((node, view) -> stored.put(node, read(node, partition, start, view)));
        // Each replica fills a kept range from its own copy of the origin, which it has compacted at its own times.
        boolean compacted = OwnTopics.isKept(topic.name())
                ? stored.values().stream().anyMatch(DiskAudit::showsCompaction)
                : topic.configs().getOrDefault("cleanup.policy", "").contains("compact");
        List<RecordBatch> reference = stored.get(first);
        List<?> expected = shown(ReadCommitted.visible(reference), start, stable, compacted);
        views.forEach((node, view) -> {
            String what = partition + " on " + node + " and on " + first;
            List<RecordBatch> batches = stored.get(node);
            expectEqual(
                    what,
                    List.of("end " + view.endOffset(), "stable " + Math.max(start, stableOf.applyAsLong(view))),
                    List.of("end " + views.get(first).endOffset(), "stable " + Math.max(start, stable)));
            expectEqual(what, shown(ReadCommitted.visible(batches), start, stable, compacted), expected);
            if (!compacted) {
                expectEqual(what, batches, reference);
            }
        });
        if (OwnTopics.isKept(topic.name())) {
            return;
        }
        long end = reference.isEmpty()
                ? start
                : Math.min(stable, reference.get(reference.size() - 1).nextOffset());
        List<Record> consumed = new Records(client).consume(partition, start, end);
        expectEqual(partition + " as consumed and on " + first, shown(consumed, start, stable, compacted), expected);
    }

    /** Whether the batches have a delete horizon, or lack an offset between their first and their last. */
    private static boolean showsCompaction(List<RecordBatch> batches) {
        return batches.stream().anyMatch(batch -> batch.deleteHorizonMs().isPresent())
                || (!batches.isEmpty()
                        && batches.stream()
                                        .mapToLong(batch ->
                                                Utils.toList(batch.iterator()).size())
                                        .sum()
                                < batches.getLast().nextOffset()
                                        - batches.getFirst().baseOffset());
    }

    private static void expectEqual(String what, List<?> one, List<?> other) {
        expect(
                one.equals(other),
                () -> what + " differ: " + firstOnlyIn(one, other) + " and " + firstOnlyIn(other, one));
    }

    private static List<?> firstOnlyIn(List<?> one, List<?> other) {
        return one.stream().filter(each -> !other.contains(each)).limit(3).toList();
    }

    private List<RecordBatch> read(Node node, TopicPartition partition, long start, LogView view) {
        Evicted evicted = world.evicted(
                node,
                node.partitions()
                        .replica(partition.topic(), partition.partition())
                        .orElseThrow());
        Optional<MemoryRecords> remote = evicted.read(start, view.localStartOffset());
        expect(
                remote.isPresent(),
                () -> partition + " lacks " + view.evicted() + " on " + node + " and in " + evicted.head());
        List<RecordBatch> batches =
                new ArrayList<>(Utils.toList(remote.orElseThrow().batches()));
        long next = 0;
        for (Path segment : NodeFiles.of(node, partition, ".log")) {
            int position = 0;
            for (Located located : NodeFiles.batches(segment)) {
                RecordBatch batch = located.batch();
                expect(
                        batch.baseOffset() >= next && batch.nextOffset() <= view.endOffset(),
                        () -> node + " has a misplaced " + located);
                next = batch.nextOffset();
                position = located.endPosition();
                if (next > Math.max(start, view.localStartOffset())) {
                    batches.add(batch);
                }
            }
            expect(position == NodeFiles.size(segment), () -> segment + " on " + node + " has an invalid batch");
        }
        return batches;
    }

    /** Each replica compacts at its own times, so only the last value of a key counts. */
    private static List<?> shown(List<Record> visible, long start, long end, boolean compacted) {
        Map<Object, List<?>> shown = new LinkedHashMap<>();
        for (Record record : visible) {
            if (record.offset() >= start && record.offset() < end) {
                Object key = compacted ? record.key() : record.offset();
                shown.remove(key);
                if (!compacted || record.hasValue()) {
                    shown.put(key, List.of(record.offset(), new SimpleRecord(record)));
                }
            }
        }
        return List.copyOf(shown.values());
    }
}
