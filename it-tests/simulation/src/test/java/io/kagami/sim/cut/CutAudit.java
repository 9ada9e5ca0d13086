package io.kagami.sim.cut;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.Source;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;

/**
 * Judges each stop of the {@link Pipelines}' topics by what its receipts claim. It looks at a partition as soon as that
 * is writable.
 *
 * <p>Only the topics that one command has stopped are compared with each other, and with those that the mirror had yet
 * to discover. The cut's age is not checked after clock jumps or for topics that are behind.
 */
public final class CutAudit {
    /** The cut's age is rounded, and passes from node to node. */
    private static final long AGE_SLACK_MS = 100;

    /** The codes that warn of work which the pipelines' groups skip. */
    private static final List<String> EXCUSES = Stream.of(
                    StatusCode.PARTITIONS_NOT_COVERED,
                    StatusCode.GROUPS_NOT_COVERED,
                    StatusCode.CUT_MISSED,
                    StatusCode.CUT_TOPICS_BEHIND,
                    StatusCode.CUT_OMITS_TOPICS)
            .map(StatusCode::name)
            .toList();

    private static final String INCLUDE = "topics.include";

    private final MirrorWorld world;
    private final Pipelines pipelines;
    private final Map<Long, Stop> stops = new TreeMap<>();
    private final Map<String, Boolean> mirrored = new HashMap<>();
    private final Set<Fact> facts = new TreeSet<>();

    /** A new coordinator has only its wall clock to tell the cut's age. */
    private final boolean clocksJump;

    private long newestImage;
    /** The names that the mirror has had, or that its filters have left out at some time. */
    private final Set<String> accountedFor = new HashSet<>();

    /** The topics that were paused or excluded at some time. */
    private final Set<String> paused = new HashSet<>();

    /** Whether {@code topics.include} has always selected new topics. */
    private boolean selectsAll = true;

    /** Null unless a passed check vouches for the next stop. */
    private Promise promise;

    /**
     * What a passed check has stated.
     *
     * @param recordsUntilMs the failover keeps the records that were committed before this time
     * @param offsetsUntilMs no group repeats the work that it had committed before this time
     */
    public record Promise(long recordsUntilMs, long offsetsUntilMs, boolean consistent) {}

    /** What has happened in a run. */
    public enum Fact {
        /** A consistent failover has stopped topics. */
        ACCEPTED,
        /** A receipt has claimed a cut, and the claim was checked. */
        CUT,
        /** The cut has relied on counting markers. */
        COUNTED,
        TRUNCATED,
        APPENDED_COMMIT,
        /** A receipt has named its topic as outside the cut. */
        OMITTED,
        /** Records had been removed from the changelog. */
        COMPACTED,
        /** An accepted consistent failover has ended without a cut, and says so. */
        MISSED,
        /** A topic was started again before the claim of its receipt could be checked. */
        UNCHECKED,
        /** The plain pipeline was checked after an ordinary failover whose receipt allows no skipped input. */
        COVERED
    }

    /** The topics that one command has stopped. */
    private static final class Stop {
        final long id;
        final long atMs;
        final boolean consistent;
        final List<TopicImage> topics = new ArrayList<>();

        /** The batches that consumers could read before the stop. */
        final Map<TopicPartition, List<ReplicaLog.Stored>> before = new LinkedHashMap<>();

        /** How far a {@code read_committed} consumer could read then. */
        final Map<TopicPartition, Long> readable = new HashMap<>();

        final Map<TopicPartition, Snapshot> released = new LinkedHashMap<>();
        final Map<String, Receipt> receipts = new TreeMap<>();
        /** The source's topics that the mirror selects, but has not found yet. */
        final List<Source.Topic> undiscovered = new ArrayList<>();

        /** Null unless it is the stop of a recovered cluster. */
        List<LedgerEntry> ledger;

        Promise promise;
        boolean judged;

        Stop(long id, long atMs, boolean consistent) {
            this.id = id;
            this.atMs = atMs;
            this.consistent = consistent;
        }

        boolean concerns(Unit.Output output) {
            return undiscovered.contains(output.topic)
                    || topics.stream().anyMatch(topic -> topic.sourceTopicId().equals(output.topic.id));
        }

        /** Whether the topic's receipt says that it is no part of the cut. */
        boolean omits(TopicPartition partition) {
            return names(partition, StatusCode.CUT_OMITS_TOPICS)
                    && receipts.get(partition.topic()).cut() == null;
        }

        boolean names(TopicPartition partition, StatusCode code) {
            Receipt receipt = receipts.get(partition.topic());
            return receipt != null && receipt.maySkip().contains(code.name());
        }

        Optional<Receipt.Cut> claim() {
            return receipts.values().stream()
                    .flatMap(receipt -> Optional.ofNullable(receipt.cut()).stream())
                    .findFirst();
        }
    }

    /** @param faults those that may hit the destination */
    public CutAudit(MirrorWorld world, Pipelines pipelines, Set<Fault> faults) {

        this.clocksJump = faults.contains(Fault.CLOCK_JUMP);
        this.world = world;
        this.pipelines = pipelines;
        world.world.onImage(this::onImage);
        world.auditor.always(this::follow);
    }

    public Set<Fact> facts() {
        return facts;
    }

    private void onImage(ClusterImage image) {
        // A follower can publish an image that the leader has skipped.
        if (image.index() < newestImage) {
            return;
        }
        newestImage = image.index();
        noteFilters(image.mirrors().get(MirrorWorld.MIRROR));
        for (String name : pipelines.topics()) {
            TopicImage topic = image.topics().get(name);
            if (topic != null) {
                accountedFor.add(name);
                if (topic.role().isPaused()) {
                    paused.add(name);
                }
            }
            boolean follows = topic == null || topic.mirrored();
            if (!Boolean.FALSE.equals(mirrored.put(name, follows)) && !follows) {
                Stop stop = stops.computeIfAbsent(topic.desiredIndex(), id -> newStop(image, topic));
                stop.topics.add(topic);
                if (stop.consistent) {
                    facts.add(Fact.ACCEPTED);
                }
                for (int number = 0; number < topic.partitions(); number++) {
                    ReplicaLog log = world.log(name, number);
                    stop.readable.put(new TopicPartition(name, number), readableEnd(topic, number));
                    stop.before.put(
                            new TopicPartition(name, number),
                            log == null
                                    ? List.of()
                                    : List.copyOf(new TreeMap<>(log.batches())
                                            .headMap(world.auditor.copiedEnd(topic, number))
                                            .values()));
                }
            }
        }
    }

    private long readableEnd(TopicImage topic, int number) {
        return world.world.nodes().stream()
                .filter(node -> node.id() == topic.partition(number).leader() && node.running() && node.ready())
                .flatMap(node -> node.partitions().get(topic.id(), number).stream())
                .filter(Partition::readable)
                .mapToLong(leader -> Math.min(leader.lastStableOffset(), leader.committedReadLimit()))
                .findAny()
                .orElse(0);
    }

    private void noteFilters(MirrorSpec spec) {
        if (spec != null) {
            accountedFor.addAll(
                    List.of(spec.configs().getOrDefault(Churn.EXCLUDE, "").split(",")));
        }
        selectsAll &= spec == null
                ? stops.isEmpty()
                : world.configs.get(INCLUDE).equals(spec.configs().get(INCLUDE));
    }

    private Stop newStop(ClusterImage image, TopicImage first) {
        Stop stop = new Stop(
                first.desiredIndex(), world.nowMs(), first.role().lastStop().isConsistent());
        stop.promise = promise;
        pipelines.churn.names().stream()
                .filter(name -> selectsAll
                        && !accountedFor.contains(name)
                        && !image.topics().containsKey(name))
                .flatMap(name -> Stream.ofNullable(world.source.topics.get(name)))
                .forEach(stop.undiscovered::add);
        return stop;
    }

    /** The following stops must keep the promise. */
    public void expect(Promise stated) {
        promise = stated;
    }

    private boolean isCurrent(Stop stop, String name) {
        TopicImage topic = world.topic(name);
        return topic != null && topic.desiredIndex() == stop.id;
    }

    private void follow() {
        for (Stop stop : stops.values()) {
            if (!stop.judged) {
                follow(stop);
            }
        }
    }

    private void follow(Stop stop) {
        for (TopicPartition partition : stop.before.keySet()) {
            if (!stop.released.containsKey(partition)
                    && isCurrent(stop, partition.topic())
                    && world.writable(partition.topic(), partition.partition())) {
                Snapshot.ofLogs(world, partition).ifPresent(snapshot -> stop.released.put(partition, snapshot));
            }
        }
        stop.topics.forEach(topic -> world.auditor
                .stores()
                .receipt(topic.id(), stop.id)
                .ifPresent(receipt -> stop.receipts.putIfAbsent(topic.name(), receipt)));
        if (stop.receipts.size() == stop.topics.size() && stop.released.size() == stop.before.size()) {
            stop.judged = true;
            judge(stop, stop.released);
            stop.claim().ifPresent(cut -> stop.before.keySet().forEach(partition -> checkSalvage(stop, partition)));
            if (stop.consistent && stop.claim().isEmpty()) {
                facts.add(Fact.MISSED);
            }
        }
    }

    /** Judges the topics that are still stopped again, as consumers find them. The cluster must be healthy, and its stops finished. */
    public void readBack() {
        for (Stop stop : stops.values()) {
            if (stop.topics.stream().allMatch(topic -> isCurrent(stop, topic.name()))) {
                world.await("the receipts of stop " + stop.id, () -> stop.judged);
                Map<TopicPartition, Snapshot> found = new LinkedHashMap<>();
                stop.before
                        .keySet()
                        .forEach(partition -> found.put(
                                partition, Snapshot.ofRequests(world.applications, partition, groupsOf(partition))));
                judge(stop, found);
            } else if (!stop.judged && stop.claim().isPresent()) {
                facts.add(Fact.UNCHECKED);
            }
        }
    }

    /** Judges the failover of a cluster that was recovered from a bucket, as its consumers find it. */
    public void judgeRecovered(
            ClusterImage image, List<Receipt> receipts, List<LedgerEntry> ledger, Applications reader) {
        Receipt first = receipts.get(0);
        Stop stop = new Stop(
                first.stopId(),
                first.stoppedAtMs() - Machine.EPOCH_MS,
                image.topics().get(first.topic()).role().lastStop().isConsistent());
        stop.ledger = ledger;
        for (Receipt receipt : receipts) {
            if (pipelines.topics().contains(receipt.topic())) {
                stop.topics.add(image.topics().get(receipt.topic()));
                stop.receipts.put(receipt.topic(), receipt);
                receipt.partitions().stream()
                        .map(row -> new TopicPartition(receipt.topic(), row.partition()))
                        .forEach(partition -> stop.released.put(
                                partition, Snapshot.ofRequests(reader, partition, groupsOf(partition))));
            }
        }
        judge(stop, stop.released);
    }

    private static List<String> groupsOf(TopicPartition partition) {
        return switch (partition.topic()) {
            case Pipelines.INPUT -> List.of(Pipelines.ROUTER);
            case Pipelines.REPARTITION -> List.of(Pipelines.COUNTER);
            case Pipelines.TICKS -> List.of(Pipelines.COPIER);
            default -> List.of();
        };
    }

    private void judge(Stop stop, Map<TopicPartition, Snapshot> snapshots) {
        Map<TopicPartition, Snapshot> found = new LinkedHashMap<>(snapshots);
        found.replaceAll((partition, snapshot) -> snapshot.withoutGap(
                stop.receipts.get(partition.topic()).partitions().get(partition.partition())));
        found.replaceAll((partition, snapshot) -> afterPurges(stop, partition, snapshot));
        // What the source has deleted itself is no loss, unless that tears a transaction.
        Verdicts verdicts =
                new Verdicts(pipelines, found, output -> stop.concerns(output) && pipelines.churn.exists(output.topic));
        if (stop.promise != null) {
            judgePromise(stop, verdicts);
        }
        Map<TopicPartition, Snapshot> atCut = new LinkedHashMap<>(found);
        atCut.keySet().removeIf(stop::omits);
        stop.claim()
                .ifPresent(cut -> judgeCut(
                        stop,
                        cut,
                        new Verdicts(
                                pipelines, atCut, output -> stop.concerns(output) && !stop.omits(output.partition))));
        stop.receipts.values().stream()
                .filter(receipt -> Collections.disjoint(receipt.maySkip(), EXCUSES))
                .forEach(receipt -> judgeCoverage(stop, receipt, verdicts));
    }

    private void judgePromise(Stop stop, Verdicts verdicts) {
        Pipelines.PARTITIONS.stream()
                .filter(stop::omits)
                .forEach(partition -> world.auditor.require(
                        paused.contains(partition.topic())
                                || stop.before.keySet().stream()
                                        .anyMatch(each -> each.topic().equals(partition.topic())
                                                && !Pipelines.PARTITIONS.contains(each)),
                        Invariant.STORED_FAILOVER,
                        () -> "The cut omits " + partition.topic() + ", which was neither paused nor grown"));
        List<Unit.Output> lost =
                verdicts.lostBefore(stop.promise.recordsUntilMs()).toList();

        List<Unit> repeated =
                verdicts.repeatedBefore(stop.promise.offsetsUntilMs()).toList();
        world.auditor.require(
                lost.isEmpty() && repeated.isEmpty() && stop.claim().isPresent() == stop.promise.consistent(),
                Invariant.STORED_FAILOVER,
                () -> "Despite " + stop.promise + ", the failover loses " + lost + ", repeats " + repeated
                        + " and has the cut " + stop.claim());
    }

    /** A cut excuses only the gaps that the group has passed. After any other stop, the work that the group skips in a gap needs a warning. */
    private Snapshot afterPurges(Stop stop, TopicPartition partition, Snapshot snapshot) {
        Snapshot result = snapshot;
        Receipt receipt = stop.receipts.get(partition.topic());
        for (LedgerEntry entry : stop.ledger == null ? world.auditor.stores().ledger() : stop.ledger) {
            if (entry.kind() == LedgerEntry.Kind.RETENTION_GAP
                    && entry.topicId().equals(receipt.topicId())
                    && entry.partition() == partition.partition()
                    && partition.topic().equals(Pipelines.REPARTITION)
                    && (stop.claim().isEmpty() || snapshot.position(Pipelines.COUNTER) > entry.lastOffset())) {
                result = result.afterPurge(entry.lastOffset() + 1);
            }
        }
        return result;
    }

    private void judgeCoverage(Stop stop, Receipt receipt, Verdicts verdicts) {
        List<Unit> skipped = verdicts.skipped(receipt.topic()).toList();
        world.auditor.require(
                skipped.isEmpty(),
                Invariant.GROUP_OFFSETS,
                () -> "The output of " + skipped + " is missing and its input is skipped, despite " + receipt);
        if (!stop.consistent
                && receipt.topic().equals(Pipelines.TICKS)
                && stop.receipts.containsKey(Pipelines.COPIES)) {
            facts.add(Fact.COVERED);
        }
    }

    private void judgeCut(Stop stop, Receipt.Cut cut, Verdicts verdicts) {
        require(stop, verdicts.faults().isEmpty(), () -> String.join("\n", verdicts.faults()));

        verdicts.dropped()
                .filter(unit -> !clocksJump)
                .filter(unit -> unit.outputs.stream()
                        .noneMatch(output -> stop.names(output.partition, StatusCode.CUT_TOPICS_BEHIND)))
                .forEach(unit -> world.auditor.require(
                        unit.transaction.completedAtMs() > stop.atMs - cut.ageMs() - AGE_SLACK_MS,
                        Invariant.HONEST_RECEIPT,
                        () -> "The stop at " + stop.atMs + " ms claims " + cut + ", but drops " + unit
                                + ", which was complete at " + unit.transaction.completedAtMs() + " ms"));
        stop.readable.forEach((partition, offset) -> {
            Receipt.PartitionReceipt row =
                    stop.receipts.get(partition.topic()).partitions().get(partition.partition());
            require(
                    stop,
                    row.truncated() == null
                            || offset <= row.lastMirroredOffset()
                            || cut.ageMs() > CutHold.READ_DELAY_MS_MAX,
                    () -> partition + " was readable up to " + offset + ", and fails over with " + row);
        });
        facts.add(Fact.CUT);
        if (stop.before.keySet().stream().anyMatch(stop::omits)) {
            facts.add(Fact.OMITTED);
        }
        if (cut.counted()) {
            facts.add(Fact.COUNTED);
        }
        if (verdicts.hasCompactedRecords()) {
            facts.add(Fact.COMPACTED);
        }
    }

    private void checkSalvage(Stop stop, TopicPartition partition) {
        Receipt receipt = stop.receipts.get(partition.topic());
        long end = receipt.partitions().get(partition.partition()).lastMirroredOffset();
        List<LedgerEntry> entries = world.auditor.stores().ledger(receipt.topicId(), partition.partition()).stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.BEYOND_CUT && entry.mark() == stop.id)
                .toList();
        for (ReplicaLog.Stored dropped : stop.before.get(partition).stream()
                .filter(batch -> batch.next() > end)
                .toList()) {
            facts.add(Fact.TRUNCATED);
            require(
                    stop,
                    entries.stream().anyMatch(entry -> holds(entry, dropped)),
                    () -> partition + " has lost " + dropped + ", which is in no salvage file of " + entries);
        }
        if (world.log(partition.topic(), partition.partition()).batches().values().stream()
                .filter(batch -> batch.base() >= end)
                .map(ReplicaLog.Stored::header)
                .anyMatch(batch -> batch.isControlBatch()
                        && ControlRecordType.parse(batch.iterator().next().key()) == ControlRecordType.COMMIT)) {
            facts.add(Fact.APPENDED_COMMIT);
        }
    }

    private boolean holds(LedgerEntry entry, ReplicaLog.Stored batch) {
        if (entry.salvaged() == null || entry.firstOffset() > batch.base() || entry.lastOffset() < batch.next() - 1) {
            return false;
        }
        return world.world.salvaged(entry).stream()
                .anyMatch(saved -> saved.baseOffset() == batch.base()
                        && saved.checksum() == batch.header().checksum());
    }

    private void require(Stop stop, boolean holds, Supplier<String> otherwise) {
        world.auditor.require(
                holds,
                Invariant.CONSISTENT_CUT,
                () -> "Stop " + stop.id + " claims " + stop.claim().orElseThrow() + ": " + otherwise.get());
    }
}
