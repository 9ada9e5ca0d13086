package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.configs.MinIsr;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.Seeds;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.TargetWorld;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The push of one topic with one group. */
final class PushWorld extends TargetWorld {
    static final String GROUP = "g";
    static final long HANDOVER_MS = 60_000;

    final Writer writer;
    /** The overrides that the topic is created with, and that the target must have after a handover. */
    final Map<String, String> configs = new TreeMap<>();
    /** The partitions for which a failure has a reason. */
    final Set<Integer> mayFail = new TreeSet<>();

    /** Of the mirror that pushes. */
    Operator operator;

    private final List<PushAudit> audits = new ArrayList<>();
    private final Map<Integer, Long> groupOffsets = new TreeMap<>();
    private int handovers;

    PushWorld(World simulated, int nodes) {
        this(simulated, nodes, Map.of());
    }

    PushWorld(World simulated, int nodes, Map<String, String> settings) {
        super(simulated, nodes, settings);
        this.operator = mirror.operator;
        this.writer = new Writer(this, "writer");
    }

    static void simulate(Consumer<PushWorld> scenario) {
        simulate(1, scenario);
    }

    static void simulate(int nodes, Consumer<PushWorld> scenario) {
        Seeds.range(1).forEach(seed -> run(seed, nodes, scenario));
    }

    /** On a single node that can lose acknowledged writes in a power failure. */
    static void simulateWithoutFlushes(Consumer<PushWorld> scenario) {
        Map<String, String> settings = Map.of("log.flush.unreplicated.enable", "false");
        Seeds.range(1)
                .forEach(seed -> World.run(seed, simulated -> scenario.accept(new PushWorld(simulated, 1, settings))));
    }

    static void run(long seed, int nodes, Consumer<PushWorld> scenario) {
        World.run(seed, simulated -> scenario.accept(new PushWorld(simulated, nodes)));
    }

    /** Creates the topic on the source, with a committed and an aborted transaction, and mirrors it. */
    void mirrorTopic() {
        source.create(TOPIC, PARTITIONS);
        source.configs.put(TOPIC, new TreeMap<>(configs));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            log(partition).appendTransactional(900);
            source.produce(log(partition), 2);
            log(partition).endTransaction(900, partition == 0);
            source.produce(log(partition));
            source.groups.commit(GROUP, TOPIC, partition, 1, log(partition).epoch);
        }
        mirror.startMirror();
        mirror.awaitEqual();
        startAudits();
    }

    void drain() {
        ok(operator.drain(TOPIC, HANDOVER_MS));
    }

    /** Fails over while the source is down, and lets it return with what the action has appended. */
    void failOver(Runnable tail) {
        source.stopAll();
        tail.run();
        ok(operator.stop(TOPIC));
        source.startAll();
    }

    /** Creates the topic on Kagami only. Its first partition starts at this offset. */
    void createLocalTopic(int startOffset) {
        mirror.startMirror();
        applications.admin.createTopic(TOPIC, PARTITIONS, simulated.nodes().size(), configs);
        if (startOffset > 0) {
            SimpleRecord[] deleted = new SimpleRecord[startOffset];
            Arrays.fill(deleted, new SimpleRecord(source.env.wallMs(), new byte[0], new byte[0]));
            applications.retry(() -> applications.records.produce(
                    new TopicPartition(TOPIC, 0),
                    null,
                    MemoryRecords.withRecords(Compression.lz4().build(), deleted)));
            deleteRecords(0, startOffset);
        }
        mirror.await("the topic", () -> mirror.topic(TOPIC) != null);
        startAudits();
    }

    /** Drains the topic, writes to it, and pushes it back to the end. */
    void pushDrainedTopic() {
        mirrorTopic();
        drain();
        writer.write(6);
        ok(operator.push(TOPIC));
        awaitPushed();
    }

    /** Forgets the records that Kagami no longer has. */
    void startAudits() {
        audits.clear();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            audits.add(new PushAudit(mirror, TOPIC, partition));
        }
    }

    PushAudit audit(int partition) {
        return audits.get(partition);
    }

    void deleteRecords(int partition, long offset) {
        applications.retry(() -> applications.records.deleteBefore(new TopicPartition(TOPIC, partition), offset));
    }

    /** Commits the end of each partition on Kagami. */
    void commitOffsets() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            groupOffsets.put(partition, audit(partition).end());
            applications.commit(GROUP, TOPIC, partition, groupOffsets.get(partition));
        }
    }

    /** Of the first partition, or -1. */
    long offsetOnTarget(String group) {
        GroupPosition commit =
                source.groups.committed.getOrDefault(group, Map.of()).get(new PartitionName(TOPIC, 0));
        return commit == null ? -1 : commit.offset();
    }

    void commitOnTarget(String group, long offset) {
        source.groups.commit(group, TOPIC, 0, offset, -1);
    }

    void setConfig(String key, String value) {
        mirror.setTopicConfig(TOPIC, key, value);
        configs.put(key, value);
    }

    void writeForeign(int partition) {
        simulated.note("FAULT", "a foreign write lands in partition " + partition + " at " + log(partition).end);
        mayFail.add(partition);
        source.produce(log(partition));
    }

    /** The kept records that the ledger names. */
    Map<Long, SimpleRecord> salvaged(int partition) {
        mirror.auditor.audit();
        Map<Long, SimpleRecord> records = new TreeMap<>();
        for (LedgerEntry entry : mirror.ledger()) {
            if (entry.kind() == LedgerEntry.Kind.TARGET_SALVAGED && entry.partition() == partition) {
                simulated
                        .salvaged(entry)
                        .forEach(batch ->
                                batch.forEach(record -> records.put(record.offset(), new SimpleRecord(record))));
            }
        }
        return records;
    }

    /** Empty if the topic is not pushed. Each failure in the description must have a reason. */
    Optional<MirrorTopicDescription> describe() {
        Optional<MirrorTopicDescription> push = applications.client.retry(PATIENCE_MS, () -> {
            MirrorDescription description = operator.describe();
            RequestFailed.check(description.errorCode(), description.errorMessage());
            return description.pushes().stream().findAny();
        });
        push.ifPresent(topic -> topic.partitions()
                .forEach(row -> Violation.require(
                        !is(row, PushState.FAILED)
                                || (row.error() != null
                                        && (mayFail.contains(row.partition())
                                                || row.error().is(StatusCode.PUSH_UNVERIFIABLE))),
                        Invariant.NO_NEEDLESS_FAILURE,
                        row::toString)));
        return push;
    }

    MirrorPartitionDescription status(int partition) {
        return describe().orElseThrow().partitions().get(partition);
    }

    static boolean is(MirrorPartitionDescription row, PushState state) {
        return state.name().equals(row.state());
    }

    /** Waits until each partition has failed, or is identical on the target and described so. Returns the failures. */
    List<Notice> awaitPushed() {
        List<MirrorPartitionDescription> rows = new ArrayList<>();
        boolean settled = poll(() -> {
            rows.clear();
            describe().ifPresent(topic -> rows.addAll(topic.partitions()));
            return rows.size() == PARTITIONS
                    && !target.hasDelayedWrites()
                    && rows.stream().allMatch(row -> is(row, PushState.FAILED) || isPushed(row));
        });
        for (MirrorPartitionDescription row : settled ? List.<MirrorPartitionDescription>of() : rows) {
            if (!is(row, PushState.FAILED)) {
                requireIdentical(row.partition(), log(row.partition()).end);
            }
        }
        Violation.require(settled, Invariant.PROGRESS, () -> "The push does not catch up: " + rows);
        return rows.stream()
                .filter(row -> is(row, PushState.FAILED))
                .map(MirrorPartitionDescription::error)
                .toList();
    }

    private boolean isPushed(MirrorPartitionDescription row) {
        long end = mirror.log(TOPIC, row.partition()).end();
        return is(row, PushState.PUSHING)
                && row.lag() == 0
                && row.sourceOffset() == end
                && log(row.partition()).end == end
                && audit(row.partition()).difference(end).isEmpty();
    }

    void requireIdentical(int partition, long end) {
        Optional<String> difference = audit(partition).difference(end);
        Violation.require(difference.isEmpty(), Invariant.IDENTICAL_PUSH, difference::get);
    }

    void handOver() {
        ok(operator.handOver(TOPIC, HANDOVER_MS));
        requireHandedOver();
    }

    /** Waits until no handover runs, and checks the side that it has left writable. Returns whether that is the target. */
    boolean awaitHandover() {
        // The auditor may not have seen an operation that its coordinator stored while shutting down.
        mirror.auditor.audit();
        Violation.require(
                poll(() -> mirror.auditor.operations().running().isEmpty()
                        && describe()
                                .filter(topic -> PushState.HANDING_OVER.name().equals(topic.desiredState()))
                                .isEmpty()),
                Invariant.PROGRESS,
                () -> "The handover does not end");
        boolean handedOver = mirror.topic(TOPIC).mirrored();
        if (handedOver) {
            requireHandedOver();
        } else {
            requireWritable();
        }
        return handedOver;
    }

    void requireWritable() {
        require(receipts().size() == handovers, () -> "The topic has a receipt, but was not handed over");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            require(accepts(partition), () -> "The topic is read-only, but was not handed over");
        }
    }

    private boolean accepts(int partition) {
        try {
            writer.produce(partition);
            return true;
        } catch (RequestFailed e) {
            if (e.error() != Errors.INVALID_REQUEST) {
                throw e;
            }
            return false;
        }
    }

    private List<Receipt> receipts() {
        return applications.client.retry(PATIENCE_MS, operator::receipts).stream()
                .filter(Receipt::handover)
                .toList();
    }

    /** For a handover that {@link #requireHandedOver} does not follow. */
    void countHandover() {
        handovers++;
    }

    void requireHandedOver() {
        List<Receipt> receipts = receipts();
        require(receipts.size() == ++handovers, () -> "Handover " + handovers + " leaves the receipts " + receipts);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            long end = receipts.get(handovers - 1).partitions().get(partition).endOffset();
            PushAudit audit = audit(partition);
            require(!accepts(partition), () -> audit + " is writable after its handover");
            require(
                    audit.lostBelow(end).isEmpty(),
                    () -> audit + " was handed over without the acknowledged offsets " + audit.lostBelow(end));
            // The closed log may have taken the marker of a transaction whose write it has refused.
            boolean complete = log(partition).end >= end
                    && log(partition).history.tailMap(end).values().stream()
                            .allMatch(batch -> batch.decode().isControlBatch());
            require(
                    complete || mayFail.contains(partition),
                    () -> audit + " does not end at " + end + " on the target");
            requireIdentical(partition, end);
            long segmentBytes = target.cleaners.segmentBytesMax(log(partition));
            Violation.require(
                    segmentBytes <= Long.parseLong(target.configs(TOPIC).get("segment.bytes")),
                    Invariant.SAME_TREATMENT,
                    () -> audit + " has segments of up to " + segmentBytes + " bytes, which a follower would refuse");
        }
        groupOffsets.forEach((partition, offset) -> {
            GroupPosition commit =
                    source.groups.committed.getOrDefault(GROUP, Map.of()).get(new PartitionName(TOPIC, partition));
            require(
                    commit != null && commit.offset() == offset && commit.leaderEpoch() == -1,
                    () -> "The group has committed " + offset + ", but the target has " + commit);
        });
        requireConfigsRestored();
        requireMirrored();
    }

    void requireConfigsRestored() {
        Map<String, String> expected = new TreeMap<>(source.defaults);
        expected.putAll(configs);
        // A topic that the push has created is as durable as it was on Kagami.
        if (simulated.nodes().size() >= 3 && "2".equals(target.configs(TOPIC).get(MinIsr.KEY))) {
            expected.put(MinIsr.KEY, "2");
        }
        require(
                target.configs(TOPIC).equals(expected),
                () -> "The target has " + source.configs.get(TOPIC) + " instead of " + configs);
    }

    private void requireMirrored() {
        source.logs(TOPIC).forEach(source::produce);
        mirror.await(
                "the copy back",
                () -> IntStream.range(0, PARTITIONS)
                        .allMatch(
                                partition -> simulated.nodes().stream().allMatch(node -> isMirrored(node, partition))));
        require(
                mirror.ledger().stream()
                        .allMatch(entry -> entry.kind() == LedgerEntry.Kind.TARGET_SALVAGED
                                || (entry.kind() == LedgerEntry.Kind.UNREAD_DELETED && entry.salvaged() == null)
                                || (entry.kind() == LedgerEntry.Kind.TAIL_BACKUP
                                        && salvaged(entry.partition())
                                                .keySet()
                                                .containsAll(List.of(entry.firstOffset(), entry.lastOffset())))),
                () -> "The ledger has " + mirror.ledger());
        groupOffsets.forEach((partition, offset) ->
                mirror.await("the group's offset", () -> mirror.committed(GROUP, TOPIC, partition) == offset));
    }

    /** Kagami need not copy back what it had deleted, and may have compacted the rest. */
    private boolean isMirrored(Node node, int partition) {
        ReplicaLog copy = mirror.auditor.log(node.id(), mirror.topic(TOPIC), partition);
        SourceLog log = log(partition);
        return copy != null
                && copy.end() == log.end
                && copy.start() <= Math.max(log.start, audit(partition).start())
                && (configs.containsKey("cleanup.policy")
                        || log.history.tailMap(copy.start()).values().stream()
                                .allMatch(batch -> copy.batches().containsKey(batch.base())))
                && copy.reread().batches().values().stream()
                        .allMatch(batch -> mirror.auditor.isCopy(mirror.topic(TOPIC), partition, batch));
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.COMPLETE_HANDOVER, otherwise);
    }
}
