package io.kagami.sim.move;

import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.push.PushAudit;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Judges each command by what applications get on the two clusters. It reads neither the move's node nor its state. */
final class MoveAudit {
    private final MoveWorld world;

    /** The topics whose applications a command has told to switch, and that have not started over since. */
    final Set<String> moved = new TreeSet<>();

    /** The topics whose applications certainly still run on the old cluster. */
    final Set<String> inUse = new TreeSet<>();

    /** The topics whose applications certainly run on the new cluster. */
    final Set<String> inUseOnNext = new TreeSet<>();

    /** The topics for which the operator has accepted that. */
    final Set<String> lacksLateRecords = new TreeSet<>();

    private boolean mayWriteBack;

    /** By group. Each checks what it gets. */
    final Map<String, Reader> readers = new TreeMap<>();

    /** By log of the new cluster, the acknowledged records that somebody else than the move has written there. */
    private final Map<SourceLog, Map<Long, SimpleRecord>> foreign = new LinkedHashMap<>();

    /** By topic, the old cluster when the command began or last changed the topic's offsets or configs on the new one. It cannot know later writes. */
    private final Map<String, Snapshot> known = new TreeMap<>();

    /** By log, what forgotten producers have sent to it in {@link Waves}. */
    private final Map<SourceLog, NavigableMap<Long, SimpleRecord>> forgotten = new LinkedHashMap<>();

    /** By log, its end before the first of those records that no command can know yet. */
    private final Map<SourceLog, Long> unknownFrom = new LinkedHashMap<>();

    /** By topic, its configs where it was created, before any copy has turned its retention off. */
    private final Map<String, Map<String, String>> ownConfigs = new TreeMap<>();

    /** @param offsets by group and partition */
    private record Snapshot(List<Long> ends, Map<String, List<Long>> offsets) {}

    MoveAudit(MoveWorld world) {
        this.world = world;
    }

    void onForeignWrite(SourceLog log, long offset, SimpleRecord record) {
        foreign.computeIfAbsent(log, any -> new TreeMap<>()).put(offset, record);
    }

    /** Just before the append. */
    void onForgottenWrite(SourceLog log, SimpleRecord record) {
        forgotten.computeIfAbsent(log, any -> new TreeMap<>()).put(log.end, record);
        unknownFrom.putIfAbsent(log, log.end);
    }

    boolean isForgotten(SourceLog log, SimpleRecord record) {
        return forgotten.containsKey(log) && forgotten.get(log).containsValue(record);
    }

    /** The first offset at which a forgotten producer has given the log a record that the other cluster lacks there, or {@link Long#MAX_VALUE}. */
    long partsAt(Source cluster, String topic, int partition) {
        SourceLog log = cluster.log(topic, partition);
        SourceLog other = world.apis(world.other(cluster)).find(topic, partition);
        return !forgotten.containsKey(log) || other == null
                ? Long.MAX_VALUE
                : visible(log, forgotten.get(log).firstKey()).entrySet().stream()
                        .filter(entry -> isForgotten(log, entry.getValue())
                                && !entry.getValue()
                                        .equals(visible(other, entry.getKey()).get(entry.getKey())))
                        .mapToLong(Map.Entry::getKey)
                        .findFirst()
                        .orElse(Long.MAX_VALUE);
    }

    /** The cluster on which a command has last told the topic's writers to run. */
    Source home(String topic) {
        return moved.contains(topic) ? world.next : world.old;
    }

    /** The operator has saved what only the new cluster has. */
    void onSaved(String topic) {
        world.next.logs(topic).forEach(foreign::remove);
    }

    void onCommand(Set<Option> options) {
        mayWriteBack |= options.contains(Option.ROLL_BACK) || options.contains(Option.TWO_WAY);
        world.old.topics.keySet().forEach(this::remember);
        unknownFrom.clear();
        for (Source cluster : List.of(world.old, world.next)) {
            cluster.topics
                    .keySet()
                    .forEach(topic -> ownConfigs.computeIfAbsent(
                            topic, any -> Map.copyOf(world.apis(cluster).configs(topic))));
        }
    }

    private void remember(String topic) {
        List<SourceLog> logs = world.old.topics.containsKey(topic) ? world.old.logs(topic) : List.of();
        Map<String, List<Long>> offsets = new TreeMap<>();
        for (String group : world.old.groups.committed.keySet()) {
            offsets.put(
                    group,
                    IntStream.range(0, logs.size())
                            .mapToObj(partition -> MoveWorld.offset(world.old, group, topic, partition))
                            .toList());
        }
        known.put(topic, new Snapshot(logs.stream().map(log -> log.end).toList(), offsets));
    }

    void onSourceRequest(ApiMessage request) {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        Violation.require(
                mayWriteBack
                        ? api != ApiKeys.DELETE_TOPICS
                        : api.name()
                                .matches(
                                        "API_VERSIONS|METADATA|FIND_COORDINATOR|LIST_.*|.*DESCRIBE.*|READ_.*|OFFSET_F.*"),
                Invariant.UNHARMED_TARGET,
                () -> "The old cluster gets " + request);
        if (request instanceof OffsetCommitRequestData commit
                && !commit.topics().isEmpty()) {
            require(
                    !world.next.groups.active.contains(commit.groupId()),
                    () -> "The offsets of " + commit.groupId() + " are set back while it runs");
        } else if (request instanceof IncrementalAlterConfigsRequestData alter && !alter.validateOnly()) {
            alter.resources().stream()
                    .filter(resource -> world.next.topics.containsKey(resource.resourceName()))
                    .forEach(
                            resource -> world.next.logs(resource.resourceName()).forEach(unknownFrom::remove));
        }
    }

    void onTargetRequest(ApiMessage request) {
        switch (request) {
            case OffsetCommitRequestData commit
            when readers.containsKey(commit.groupId()) ->
                require(
                        !readers.get(commit.groupId()).runsOn(world.old),
                        () -> "The offsets of " + commit.groupId() + " are set while it runs");
            case OffsetCommitRequestData commit -> commit.topics().forEach(topic -> onSwitch(topic.name()));
            case IncrementalAlterConfigsRequestData alter
            when !alter.validateOnly() -> alter.resources().forEach(resource -> remember(resource.resourceName()));
            default -> {}
        }
    }

    private void onSwitch(String topic) {
        require(!inUse.contains(topic), () -> "The groups of " + topic + " are set while its applications run");
        remember(topic);
    }

    void onOutcome(Outcome outcome, Set<Option> options) {
        Source to = options.contains(Option.ROLL_BACK) ? world.old : world.next;
        if (to == world.old) {
            outcome.receipts().forEach(receipt -> checkRollback(receipt.topic(), outcome, options));
        } else {
            checkForward(outcome, options);
        }
        readers.values().stream()
                .filter(reader -> !outcome.staying().contains(reader.group))
                .filter(reader -> outcome.groups().contains(reader.group)
                        || outcome.receipts().stream()
                                .anyMatch(receipt -> receipt.topic().equals(reader.topic)))
                .forEach(reader -> reader.onReceipt(to));
        checkForeignRecords();
    }

    private void checkRollback(String topic, Outcome outcome, Set<Option> options) {
        require(!inUseOnNext.contains(topic), () -> topic + " has rolled back while its applications run");
        require(!world.receiptTopics().contains(topic), () -> topic + " still has the receipt of its finish");
        if (moved.remove(topic)) {
            for (int partition = 0; partition < world.next.logs(topic).size(); partition++) {
                SourceLog log = world.next.log(topic, partition);
                SourceLog original = world.old.log(topic, partition);
                long from = Math.max(log.start, original.start);
                boolean lacksLate = reports(outcome, topic, Code.SOURCE_CHANGED) && forgotten.containsKey(log);
                long end = lacksLate ? partsAt(world.next, topic, partition) : unknownFrom.getOrDefault(log, log.end);
                long common = Math.min(end, log.end);
                require(
                        original.end >= common
                                && original.end <= log.end
                                && visible(original)
                                        .subMap(from, common)
                                        .equals(visible(log).subMap(from, common)),
                        () -> "The clusters have other records in " + topic + " after its rollback");
                long offset = MoveWorld.offset(world.next, topic, topic, partition);
                require(
                        offset < 0
                                || outcome.staying().contains(topic)
                                || offset == MoveWorld.offset(world.old, topic, topic, partition),
                        () -> "The group " + topic + " has not got its offset " + offset + " back");
            }
            checkConfigs(world.old, topic, options);
        }
    }

    private static boolean reports(Outcome outcome, String topic, Enum<?> code) {
        return Stream.concat(outcome.warnings().stream(), outcome.errors().stream())
                .anyMatch(finding -> finding.is(code) && topic.equals(finding.topic()));
    }

    private void checkForward(Outcome outcome, Set<Option> options) {
        if (options.contains(Option.START_OVER) && outcome.state() != State.REFUSED) {
            moved.retainAll(world.receiptTopics());
        }
        List<String> receipts = outcome.receipts().stream().map(Receipt::topic).toList();
        require(
                outcome.state() != State.FINISHED || receipts.equals(outcome.topics()),
                () -> outcome.topics() + " have finished with the receipts " + receipts);
        require(
                world.receiptTopics().containsAll(receipts),
                () -> "The file has " + world.receiptTopics() + " instead of " + receipts);
        receipts.forEach(topic -> checkSwitch(topic, outcome, options));
        if (outcome.state() == State.ABANDONED && !options.contains(Option.FORCE)) {
            outcome.topics().stream()
                    .filter(topic -> world.next.topics.containsKey(topic) && !hasForeignRecords(topic))
                    .forEach(this::checkRetention);
        }
    }

    private boolean hasForeignRecords(String topic) {
        return world.next.logs(topic).stream().anyMatch(foreign::containsKey);
    }

    private void checkSwitch(String topic, Outcome outcome, Set<Option> options) {
        require(!inUse.contains(topic), () -> topic + " has finished while its applications run");
        Predicate<Enum<?>> reports = code -> reports(outcome, topic, code);
        if (reports.test(Code.SOURCE_CHANGED)) {
            lacksLateRecords.add(topic);
        }
        Snapshot before = world.old.topics.containsKey(topic) ? known.get(topic) : new Snapshot(List.of(), Map.of());
        for (int partition = 0; partition < before.ends().size(); partition++) {
            if (!reports.test(Code.SOURCE_CHANGED)) {
                checkRecords(
                        topic,
                        partition,
                        before.ends().get(partition),
                        reports.test(StatusCode.RETENTION_GAP),
                        reports.test(Code.START_POSITION));
            }
            if (!moved.contains(topic) && !reports.test(Code.OFFSETS_DIFFER)) {
                checkOffsets(topic, partition, before);
            }
        }
        // The copy back turns the old cluster's retention off.
        if (world.old.topics.containsKey(topic) && !(mayWriteBack && moved.contains(topic))) {
            checkConfigs(world.next, topic, options);
        }
        moved.add(topic);
    }

    /**
     * @param lossy whether the command has said that the old cluster's retention was faster
     * @param leavesOut whether it has said that the copy begins at a start position
     */
    private void checkRecords(String topic, int partition, long end, boolean lossy, boolean leavesOut) {
        SourceLog log = world.old.log(topic, partition);
        SourceLog copy = world.nextApis.find(topic, partition);
        Map<Long, SimpleRecord> expected = visible(log).headMap(end);
        NavigableMap<Long, SimpleRecord> actual =
                copy == null ? new TreeMap<>() : visible(copy).tailMap(copy.start, true);
        actual.entrySet().stream()
                .filter(entry -> entry.getKey() < end)
                .forEach(entry -> require(
                        entry.getValue().equals(expected.get(entry.getKey())),
                        () -> topic + "-" + partition + " has " + entry + " instead of "
                                + expected.get(entry.getKey())));
        expected.keySet()
                .forEach(offset -> require(
                        actual.containsKey(offset)
                                || (leavesOut && offset < copy.start)
                                || (offset < log.start
                                        && (lossy
                                                || (copy != null
                                                        && visible(copy).containsKey(offset)))),
                        () -> topic + "-" + partition + " lacks the offset " + offset));
    }

    /** A group may have committed since the snapshot, and its offsets only rise. */
    private void checkOffsets(String topic, int partition, Snapshot before) {
        long start = world.old.log(topic, partition).start;
        before.offsets().forEach((group, offsets) -> {
            long least = offsets.get(partition);
            long most = MoveWorld.offset(world.old, group, topic, partition);
            long found = MoveWorld.offset(world.next, group, topic, partition);
            require(
                    least < 0 || readers.containsKey(group) || (found >= least && found <= Math.max(start, most)),
                    () -> group + " has the offset " + found + " in " + topic + "-" + partition + " instead of "
                            + least);
        });
    }

    /** The copy of {@code --two-way} may have begun, if an earlier command has died after the switch. */
    private void checkConfigs(Source to, String topic, Set<Option> options) {
        if (options.contains(Option.TWO_WAY)) {
            checkOwnConfigs(to, topic);
        } else {
            checkConfigs(topic);
        }
    }

    void checkOwnConfigs(Source cluster, String topic) {
        require(
                world.apis(cluster).configs(topic).equals(ownConfigs.get(topic)),
                () -> topic + " has the configs " + cluster.configs.get(topic) + " on " + cluster.clusterId);
    }

    void checkConfigs(String topic) {
        require(
                world.nextApis.configs(topic).equals(world.oldApis.configs(topic)),
                () -> topic + " has the configs " + world.next.configs.get(topic) + " instead of "
                        + world.old.configs.get(topic));
    }

    private void checkRetention(String topic) {
        require(
                !world.nextApis.configs(topic).get("retention.ms").equals("-1"),
                () -> "The abandoned topic " + topic + " keeps its records for ever");
    }

    /** Only the new cluster has them. */
    private void checkForeignRecords() {
        foreign.forEach((log, records) -> Violation.require(
                world.next.topics.values().stream().anyMatch(topic -> topic.partitions.contains(log))
                        && visible(log).tailMap(log.start).entrySet().containsAll(records.entrySet()),
                Invariant.UNHARMED_TARGET,
                () -> "The new cluster has lost some of its own records at " + records.keySet()));
    }

    /** What a {@code read_committed} consumer has ever been able to get. */
    static NavigableMap<Long, SimpleRecord> visible(SourceLog log) {
        return visible(log, 0);
    }

    /** From that offset on. */
    static NavigableMap<Long, SimpleRecord> visible(SourceLog log, long from) {
        long base = Objects.requireNonNullElse(log.history.floorKey(from), from);
        return PushAudit.visible(log.history.tailMap(base).values().stream()
                        .map(SourceLog.Batch::decode)
                        .toList())
                .tailMap(from, true);
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        Violation.require(holds, Invariant.SAFE_SWITCH, otherwise);
    }
}
