package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.partition.Replica;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * A consumer that seeks into evicted ranges, by offset and by time, and compares each response with the leader's log. It judges only a response during
 * which the partition's metadata and log start have stayed the same.
 */
final class HistoryReader {
    private static final int PAUSE_MS_MAX = 1_000;
    private static final int FETCH_BYTES_MAX = 3_000;

    private final World world;
    private final Consumer<OffloadFact> facts;
    private final RandomGenerator random;
    private final Applications reader;

    private record Leader(Node node, MachineProcess process, Replica replica, PartitionImage image, long startOffset) {
        TopicPartition partition() {
            return new TopicPartition(replica.topic(), replica.partition());
        }
    }

    HistoryReader(World world, Consumer<OffloadFact> facts) {
        this.world = world;
        this.facts = facts;
        this.random = world.scheduler().newRandom();
        this.reader = new Applications(world);
    }

    void start() {
        List<Leader> leaders = leaders();
        try {
            if (!leaders.isEmpty()) {
                read(leaders.get(random.nextInt(leaders.size())));
            }
        } catch (RequestFailed e) {
            world.note("EVENT", "a read of history failed: " + e.getMessage());
            reader.client.backOff();
        }
        world.scheduler().after(random.nextInt(PAUSE_MS_MAX), this::start);
    }

    private List<Leader> leaders() {
        return world.nodes().stream()
                .filter(Node::ready)
                .flatMap(node -> node.partitions().replicas().stream()
                        .filter(replica -> replica.readable()
                                && replica.settled()
                                && !replica.view().evicted().isEmpty())
                        .map(replica -> new Leader(
                                node,
                                node.process(),
                                replica,
                                replica.role().image(),
                                replica.view().startOffset())))
                .filter(leader -> leader.image.leader() == leader.node.id())
                .sorted(Comparator.comparing(leader -> leader.partition().toString()))
                .toList();
    }

    private void read(Leader leader) {
        List<RecordBatch> evicted = world.evicted(leader.node, leader.replica)
                .batches(leader.replica.view())
                .orElse(List.of());
        if (evicted.isEmpty()) {
            return;
        }
        if (reader.client.leader(leader.partition()) != leader.node.id()) {
            throw new RequestFailed(Errors.NOT_LEADER_OR_FOLLOWER, leader.partition() + " has another leader");
        }
        int first = random.nextInt(evicted.size());
        try {
            if (random.nextInt(3) == 0) {
                lookUp(leader, evicted, evicted.get(first).maxTimestamp());
            } else {
                fetch(leader, evicted.subList(first, evicted.size()));
            }
        } catch (RequestFailed e) {
            require(leader, e.error().exception() instanceof RetriableException, e::getMessage);
            throw e;
        }
    }

    private void fetch(Leader leader, List<RecordBatch> expected) {
        long offset = expected.get(0).lastOffset();
        boolean committed = random.nextBoolean();
        Records.Fetched fetched = reader.records.fetch(
                leader.partition(),
                offset,
                committed ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED,
                1 + random.nextInt(FETCH_BYTES_MAX));
        List<RecordBatch> batches =
                fetched.batches().stream().limit(expected.size()).toList();
        if (batches.isEmpty()) {
            return;
        }
        require(
                leader,
                batches.equals(expected.subList(0, batches.size())),
                () -> "returns " + batches + " at " + offset + " instead of " + expected);
        facts.accept(OffloadFact.REMOTE_READ);
        if (committed) {
            ReadCommitted.entries(offset, batches, fetched.data().abortedTransactions())
                    .forEach(entry -> checkOutcome(leader, entry, expected));
        }
    }

    /** The swarms' own consumers check the transactions whose markers are local. */
    private void checkOutcome(Leader leader, ReadCommitted.Entry entry, List<RecordBatch> evicted) {
        List<RecordBatch> rest = evicted.stream()
                .dropWhile(batch -> batch.lastOffset() < entry.record().offset())
                .toList();
        if (rest.stream()
                .anyMatch(batch -> batch.isControlBatch()
                        && batch.producerId() == rest.get(0).producerId())) {
            require(
                    leader,
                    entry.aborted() != ReadCommitted.visible(rest).contains(entry.record()),
                    () -> "returns " + entry);
            if (entry.aborted()) {
                facts.accept(OffloadFact.REMOTE_ABORT);
            }
        }
    }

    private void lookUp(Leader leader, List<RecordBatch> evicted, long timestampMs) {
        Optional<Long> expected = evicted.stream()
                .flatMap(batch -> Utils.toList(batch.iterator()).stream())
                .filter(record -> record.offset() >= leader.startOffset && record.timestamp() >= timestampMs)
                .map(record -> record.offset())
                .findFirst();
        if (timestampMs >= 0 && expected.isPresent() && expected.get() < leader.replica.highWatermark()) {
            long found = reader.records.offset(leader.partition(), timestampMs, IsolationLevel.READ_UNCOMMITTED);
            require(
                    leader,
                    found == expected.get(),
                    () -> "finds " + timestampMs + " at " + found + " instead of " + expected.get());
            facts.accept(OffloadFact.REMOTE_TIME_LOOKUP);
        }
    }

    private void require(Leader leader, boolean holds, Supplier<String> otherwise) {
        Violation.require(
                holds || !leaders().contains(leader),
                Invariant.OFFLOADED_READS,
                () -> leader.partition() + " on " + leader.node + " " + otherwise.get());
    }
}
