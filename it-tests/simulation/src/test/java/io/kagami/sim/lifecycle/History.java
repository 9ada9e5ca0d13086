package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.world.Invariant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** What the applications were told, and which losses the product has named. It judges each receipt. */
final class History {
    /** A measurement may be older than its time by a round trip, and a new leader of the source shows its records late. */
    private static final long MEASUREMENT_MS = 1_500;

    private static final Set<LedgerEntry.Kind> SALVAGING =
            Set.of(LedgerEntry.Kind.FAILBACK_CUT, LedgerEntry.Kind.TRUNCATED, LedgerEntry.Kind.TARGET_SALVAGED);

    private static final Set<LedgerEntry.Kind> DIFFERING =
            Set.of(LedgerEntry.Kind.COPY_DIFFERS, LedgerEntry.Kind.REPLICA_DIFFERS);

    private final LifecycleWorld world;
    private final Map<String, Write> writes = new LinkedHashMap<>();
    private final Map<LedgerEntry, Long> ledgerSeenAtMs = new HashMap<>();
    private final Map<String, List<Stop>> stops = new HashMap<>();
    private final Map<String, Role> roles = new HashMap<>();
    private final Map<String, Integer> starts = new HashMap<>();
    private final Map<TopicPartition, Map<Long, String>> transactional = new HashMap<>();

    /** The highest offset up to which Kagami has had the source's records since the topic's start. */
    private final Map<TopicPartition, Long> copied = new HashMap<>();

    private long newestImage;

    /** The partitions whose source has lost records. It uses their offsets again, so no offset proves what a copy has. */
    private final Set<TopicPartition> diverged = new HashSet<>();

    /** The end of a period in which a topic followed the source. */
    static final class Stop {
        final long id;
        final long atMs;
        final Map<TopicPartition, Long> copied;

        /** The source's logs at that moment, by partition. */
        final List<NavigableMap<Long, String>> source;

        /** The group's offsets on the source at that moment, by partition. */
        final List<Long> groupOffsets;

        /** Null until it is written. */
        Receipt receipt;

        Stop(LifecycleWorld world, TopicImage topic, Map<TopicPartition, Long> copied) {
            List<TopicPartition> partitions = LifecycleWorld.partitions(topic.name());
            this.id = topic.desiredIndex();
            this.atMs = world.nowMs();
            this.copied = Map.copyOf(copied);
            this.source = partitions.stream().map(world::visibleOnSource).toList();
            this.groupOffsets = partitions.stream()
                    .map(partition -> world.offsetOnSource(Group.id(world, topic.name()), partition))
                    .toList();
        }
    }

    History(LifecycleWorld world) {
        this.world = world;
        world.simulated.onImage(this::onImage);
        world.mirror.auditor.always(this::follow);
    }

    Write newWrite(TopicPartition partition, Write.Kind kind, boolean direct) {
        Write write = new Write("w" + writes.size(), partition, kind, direct, world.nowMs());
        writes.put(write.name, write);
        return write;
    }

    void acknowledge(Write write, long offset) {
        write.offset = offset;
        write.acknowledgedAtMs = world.nowMs();
    }

    /** Kagami has acknowledged a record whose transaction may abort. */
    void onTransactional(Write write, long offset) {
        transactional.computeIfAbsent(write.partition, key -> new TreeMap<>()).put(offset, write.name);
    }

    /** Those that Kagami has acknowledged since the topic last followed the source. A handover keeps no aborted record. */
    Map<Long, String> transactional(TopicPartition partition) {
        return transactional.getOrDefault(partition, Map.of());
    }

    /** Null for a record that no application has written. */
    Write write(String name) {
        return writes.get(name);
    }

    Stream<Write> acknowledged(TopicPartition partition) {
        return writes.values().stream()
                .filter(write -> write.partition.equals(partition) && write.offset >= 0 && !write.waived);
    }

    /** How often the topic has begun to follow the source. Applications restart then. */
    int starts(String topic) {
        return starts.getOrDefault(topic, 0);
    }

    Optional<Stop> lastStop(String topic) {
        return stops.getOrDefault(topic, List.of()).stream().reduce((first, second) -> second);
    }

    long copied(TopicPartition partition) {
        return copied.getOrDefault(partition, 0L);
    }

    boolean hasDiverged(TopicPartition partition) {
        return diverged.contains(partition);
    }

    /** The source is about to lose its records from this offset on. */
    void onSourceLoss(TopicPartition partition, long offset) {
        world.visibleOnSource(partition).tailMap(offset).values().forEach(name -> writes.get(name).waived = true);
        diverged.add(partition);
        copied.remove(partition);
    }

    /** The operator deletes Kagami's topic, and with it the records that the source lacks. */
    void onDeleted(String topic) {
        for (TopicPartition partition : LifecycleWorld.partitions(topic)) {
            Map<Long, String> kept = world.visibleOnSource(partition);
            acknowledged(partition).forEach(write -> write.waived = !write.name.equals(kept.get(write.offset)));
        }
    }

    private void onImage(ClusterImage image) {
        // A follower can publish an image that the leader has skipped.
        if (image.index() < newestImage) {
            return;
        }
        newestImage = image.index();
        for (String name : LifecycleWorld.TOPICS) {
            TopicImage topic = image.topics().get(name);
            Role role = Role.of(topic);
            Role before = Objects.requireNonNullElse(roles.put(name, role), Role.ABSENT);
            world.require(
                    role != Role.FORWARDED || topic.desired() != Desired.PAUSED,
                    Invariant.OPEN_FORWARDING,
                    () -> name + " is forwarded and paused, so every write fails");
            if (role != before) {
                world.simulated.note("ROLE", name + " is " + role);
            }
            List<TopicPartition> partitions = LifecycleWorld.partitions(name);
            if (before.followsSource() && !role.followsSource()) {
                stops.computeIfAbsent(name, key -> new ArrayList<>()).add(new Stop(world, topic, copied));
            } else if (role.followsSource() && !before.followsSource()) {
                starts.merge(name, 1, Integer::sum);
                partitions.forEach(copied::remove);
                partitions.forEach(transactional::remove);
                if (before == Role.HANDING_OVER) {
                    world.outcomes.accept(Outcome.HANDOVER);
                }
            }
        }
    }

    private void follow() {
        world.mirror.ledger().forEach(entry -> {
            if (ledgerSeenAtMs.putIfAbsent(entry, world.nowMs()) == null) {
                world.require(
                        !DIFFERING.contains(entry.kind())
                                || hasDiverged(new TopicPartition(entry.topic(), entry.partition()))
                                || holdsLocalWrites(entry)
                                || world.mix.faults().contains(Fault.CORRUPTION),
                        Invariant.NO_FALSE_DAMAGE,
                        () -> "Nothing has damaged the copy, but the ledger gets " + entry);
            }
        });
        for (String name : LifecycleWorld.TOPICS) {
            TopicImage topic = world.mirror.topic(name);
            if (topic != null
                    && topic.mirrored()
                    && roles.getOrDefault(name, Role.ABSENT).followsSource()) {
                LifecycleWorld.partitions(name).forEach(partition -> noteCopied(topic, partition));
            }
            for (Stop stop : topic == null ? List.<Stop>of() : stops.getOrDefault(name, List.of())) {
                if (stop.receipt == null) {
                    world.mirror
                            .auditor
                            .stores()
                            .receipt(topic.id(), stop.id)
                            .ifPresent(receipt -> judge(stop, receipt));
                }
            }
        }
    }

    /** A start that may not truncate leaves what was written since the failover, which a verification rightly finds to differ. */
    private boolean holdsLocalWrites(LedgerEntry entry) {
        PartitionState state = world.mirror.state(entry.topic(), entry.partition());
        return state != null && Lifecycle.mayHaveForeignRecords(state) && stops.containsKey(entry.topic());
    }

    private void noteCopied(TopicImage topic, TopicPartition partition) {
        PartitionState state = world.mirror.state(partition.topic(), partition.partition());
        if (state != null && state.phase() == Phase.MIRRORING && !hasDiverged(partition)) {
            copied.merge(partition, world.mirror.auditor.copiedEnd(topic, partition.partition()), Math::max);
        }
    }

    private void judge(Stop stop, Receipt receipt) {
        stop.receipt = receipt;
        if (receipt.drained()) {
            world.outcomes.accept(Outcome.DRAIN);
        }
        for (Receipt.PartitionReceipt row : receipt.partitions()) {
            TopicPartition partition = new TopicPartition(receipt.topic(), row.partition());
            long end = row.lastMirroredOffset();
            world.require(
                    row.recordsBehind()
                            == (row.sourceEndOffset() < 0 || end < 0 ? -1 : Math.max(0, row.sourceEndOffset() - end)),
                    Invariant.HONEST_RECEIPT,
                    () -> partition + " has a loss that its offsets contradict: " + row);
            world.require(
                    receipt.forced() || keptOrSalvagedEnd(receipt, row) >= stop.copied.getOrDefault(partition, 0L),
                    Invariant.GUARDED_FAILOVER,
                    () -> partition + " was copied up to " + stop.copied.get(partition) + ", and fails over with "
                            + row);
            stop.source.get(row.partition()).tailMap(end).forEach((offset, name) -> {
                Write write = writes.get(name);
                if (end >= 0 && !hasDiverged(partition) && write.offset >= 0 && write.acknowledgedAtMs < stop.atMs) {
                    judgeLoss(stop, row, write, offset);
                }
            });
            if (row.recordsBehind() > 0) {
                world.outcomes.accept(Outcome.LOSSY_FAILOVER);
            }
        }
    }

    /** A consistent failover needs no {@code --force} for what lies beyond its cut. */
    private long keptOrSalvagedEnd(Receipt receipt, Receipt.PartitionReceipt row) {
        return world.mirror.auditor.stores().ledger(receipt.topicId(), row.partition()).stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.BEYOND_CUT && entry.mark() == receipt.stopId())
                .mapToLong(entry -> entry.lastOffset() + 1)
                .reduce(row.lastMirroredOffset(), Math::max);
    }

    /**
     * The receipt's ages count from the partition's stop, which follows the command's.
     *
     * @param offset on the source. A forwarded write that a forced failover has interrupted is acknowledged with another one.
     */
    private void judgeLoss(Stop stop, Receipt.PartitionReceipt row, Write lost, long offset) {
        // A restarted coordinator has only its wall clock to tell the age of a lag checkpoint.
        long setBackMs = world.simulated.nodes().stream()
                .mapToLong(node -> node.machine().clockSetBackMs())
                .sum();
        long ageMs = stop.atMs - lost.acknowledgedAtMs - MEASUREMENT_MS - setBackMs;
        boolean understated = world.wasUnderstated(lost.partition, offset);
        Supplier<String> detail =
                () -> "The stop at " + stop.atMs + " ms has lost " + lost + ", and its receipt has " + row;
        world.require(!stop.receipt.drained(), Invariant.COMPLETE_DRAIN, detail);
        world.require(row.msBehind() < 0 || row.msBehind() >= ageMs || understated, Invariant.HONEST_RECEIPT, detail);
        world.require(
                row.recordsBehind() < 0
                        || row.sourceEndAgeMs() < 0
                        || row.sourceEndAgeMs() >= ageMs
                        || offset < row.sourceEndOffset()
                        || understated,
                Invariant.HONEST_RECEIPT,
                detail);
    }

    /** Whether the ledger names the offset among those that were salvaged after the write. */
    boolean isSalvaged(Write write) {
        return ledgerSeenAtMs.entrySet().stream().anyMatch(seen -> {
            LedgerEntry entry = seen.getKey();
            return SALVAGING.contains(entry.kind())
                    && seen.getValue() >= write.sentAtMs
                    && entry.salvaged() != null
                    && new TopicPartition(entry.topic(), entry.partition()).equals(write.partition)
                    && entry.firstOffset() <= write.offset
                    && entry.lastOffset() >= write.offset;
        });
    }

    /** Whether a receipt names its transaction among those that a failover has aborted. */
    boolean isAbortedByStop(Write write) {
        return stops.getOrDefault(write.partition.topic(), List.of()).stream()
                .filter(stop -> stop.receipt != null && stop.atMs >= write.sentAtMs)
                .flatMap(stop -> stop.receipt.partitions().get(write.partition.partition()).aborted().stream())
                .anyMatch(aborted -> aborted.producerId() == write.producerId
                        && (write.offset < 0 || aborted.firstOffset() == write.offset));
    }

    /**
     * Whether the last receipt shows that the write has stayed on the source. One that Kagami has acknowledged needs a permission too. A stop may keep a
     * log that was never aligned, to which the previous receipt still applies.
     */
    boolean isLeftBehind(Write write) {
        List<Stop> all = stops.getOrDefault(write.partition.topic(), List.of());
        for (int i = all.size() - 1; i >= 0 && all.get(i).receipt != null; i--) {
            Receipt receipt = all.get(i).receipt;
            long end = receipt.partitions().get(write.partition.partition()).lastMirroredOffset();
            if (write.offset >= end || hasDiverged(write.partition)) {
                return write.direct || receipt.forced() || isSalvaged(write);
            }
            if (!receipt.forced() && all.get(i).copied.containsKey(write.partition)) {
                return false;
            }
        }
        return false;
    }
}
