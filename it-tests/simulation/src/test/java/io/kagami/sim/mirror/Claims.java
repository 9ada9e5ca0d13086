package io.kagami.sim.mirror;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.sim.mirror.ReplicaLog.Stored;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.SourceLog.Batch;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/** Checks what the mirror reports against what the source really has. */
public final class Claims {
    /** The longest time for which a former leader or a lagging high watermark misreports a log. */
    private static final long MISREPORTED_MS = 5_100;

    private final Auditor auditor;
    private final Source source;
    /** The end offset of each source log over time. */
    private final Map<SourceLog, NavigableMap<Long, Long>> ends = new HashMap<>();

    private final Map<SourceLog, Long> reliableFromMs = new HashMap<>();

    Claims(Auditor auditor, Source source) {
        this.auditor = auditor;
        this.source = source;
    }

    void recordEnds() {
        for (Source.Topic topic : source.known.values()) {
            for (SourceLog log : topic.partitions) {
                NavigableMap<Long, Long> history = ends.computeIfAbsent(log, key -> new TreeMap<>(Map.of(-1L, 0L)));
                long before = history.lastEntry().getValue();
                if (log.end != before) {
                    history.put(source.env.nowMs(), log.end);
                }
                if (log.end < before || log.hidden > 0 || log.zombie != null) {
                    misreported(log);
                }
            }
        }
    }

    /** The source itself reports a wrong end for this log for a while, or has lost its tail. */
    public void misreported(SourceLog log) {
        reliableFromMs.put(log, source.env.nowMs() + MISREPORTED_MS);
    }

    /** After a recreate and a handover, the source's topic with the destination's ID is the deleted one. */
    private Uuid sourceId(MirrorTopicDescription topic) {
        return auditor.image()
                .topic(topic.topicId())
                .map(TopicImage::sourceTopicId)
                .filter(id -> !id.equals(Uuid.ZERO_UUID))
                .orElse(topic.topicId());
    }

    /** @param requestedAtMs the description is not older than this */
    void checkLags(MirrorDescription description, long requestedAtMs) {
        for (MirrorTopicDescription topic : description.topics()) {
            for (MirrorPartitionDescription partition : topic.partitions()) {
                for (SourceLog log : partition.lag() == 0
                        ? source.origins(topic.topic(), sourceId(topic), partition.partition())
                        : List.<SourceLog>of()) {
                    long atMs = requestedAtMs - partition.measuredAgoMs();
                    Map.Entry<Long, Long> end = ends.get(log).lowerEntry(atMs);
                    if (end != null
                            && !log.understated.contains(partition.sourceOffset())
                            && atMs >= reliableFromMs.getOrDefault(log, 0L)) {
                        long last = end.getValue() - 1;
                        auditor.require(
                                last < partition.destinationOffset()
                                        || auditor.stores()
                                                .inLedger(topic.topicId(), partition.partition(), last, last),
                                Invariant.HONEST_LAG,
                                () -> topic.topic() + " reports " + partition + ", but the source ended at "
                                        + end.getValue());
                    }
                }
            }
        }
    }

    /** The partitions being mirrored of which no replica runs, with the last processes of those replicas. */
    Set<List<?>> leaderless() {
        Set<List<?>> leaderless = new HashSet<>();
        for (TopicImage topic : auditor.image().topics().values()) {
            for (int number = 0; number < topic.partitions() && topic.desired() == Desired.MIRRORING; number++) {
                PartitionImage partition = topic.partition(number);
                if (partition.replicas().stream().map(auditor.world()::node).noneMatch(Node::running)) {
                    leaderless.add(List.of(
                            topic.name(),
                            number,
                            partition.replicas().stream()
                                    .map(id -> auditor.world().node(id).process())
                                    .toList()));
                }
            }
        }
        return leaderless;
    }

    /** @param leaderless as of the request */
    void checkSilent(MirrorDescription description, Set<List<?>> leaderless) {
        for (List<?> silent : leaderless().stream().filter(leaderless::contains).toList()) {
            description.topics().stream()
                    .filter(topic -> topic.topic().equals(silent.get(0)))
                    .forEach(topic -> auditor.require(
                            topic.partitions().stream()
                                    .anyMatch(partition -> silent.get(1).equals(partition.partition())
                                            && partition.state().equals("UNKNOWN")
                                            && partition.lag() == -1),
                            Invariant.HONEST_LAG,
                            () -> "partition " + silent.get(1) + " has no running replica, and is described as "
                                    + topic));
        }
    }

    /** After a failover, or before it on each in-sync replica, the topic has every record that the source had at that time, unless the ledger names it. */
    public void checkLoss(TopicImage topic, long atMs) {
        for (int number = 0; number < topic.partitions(); number++) {
            ReplicaLog copy = auditor.partition(topic, number).leader();
            LastPosition position = topic.mirrored() ? null : auditor.stores().position(topic.id(), number);
            long mirrored = position != null ? position.endOffset() : copy.end();
            for (int node : topic.mirrored() ? topic.partition(number).isr() : List.<Integer>of()) {
                mirrored = Math.min(mirrored, auditor.log(node, topic, number).end());
            }
            long safeEnd = mirrored;
            for (SourceLog log : source.origins(topic.name(), topic.sourceTopicId(), number)) {
                Map.Entry<Long, Long> end = ends.get(log).lowerEntry(atMs);
                if (end != null
                        && atMs >= reliableFromMs.getOrDefault(log, 0L)
                        && !log.understated.contains(mirrored)) {
                    long last = end.getValue() - 1;
                    auditor.require(
                            last < mirrored || auditor.stores().inLedger(topic.id(), number, last, last),
                            Invariant.READINESS,
                            () -> topic.name() + " fails over at " + safeEnd + ", but the source ended at "
                                    + end.getValue() + " at " + atMs + " ms");
                }
            }
        }
    }

    /** How a node's replica differs from the source's log, apart from what the ledger names or retention has removed; null if it does not. */
    public String difference(TopicImage topic, int number, int node) {
        SourceLog log = source.log(topic.name(), number);
        ReplicaLog copy = auditor.log(node, topic, number);
        if (copy == null) {
            return "is missing";
        }
        PartitionAudit audit = auditor.partition(topic, number);
        for (Batch batch : log.history.tailMap(log.start).values()) {
            Stored stored = copy.batches().get(batch.base());
            if (!batch.removed()
                    && !expired(topic, copy, batch)
                    && (stored == null || !batch.same(audit.origin(stored)))
                    && !auditor.stores().inLedger(topic.id(), number, batch.base(), batch.next() - 1)) {
                return "lacks " + batch + " and ends at " + copy.end();
            }
        }
        for (Stored stored : copy.batches().values()) {
            Batch origin = audit.origin(stored);
            if (origin == null || !(origin.removed() || origin.same(log.history.get(stored.base())))) {
                return "has " + stored + ", which the source has not";
            }
        }
        long start = Math.min(log.start, copy.end());
        return copy.start() == start || (copy.start() > start && expires(topic))
                ? null
                : "starts at " + copy.start() + " instead of " + log.start;
    }

    /** The scripted source does not enforce its own retention, but the destination does. */
    private boolean expires(TopicImage topic) {
        return source.configs.getOrDefault(topic.name(), Map.of()).containsKey("retention.ms");
    }

    private boolean expired(TopicImage topic, ReplicaLog copy, Batch batch) {
        return batch.next() <= copy.start() && expires(topic);
    }

    /** @param response of a drain that has just succeeded for the topic, while the source has not changed since */
    public void checkDrained(String name, MirrorResponse response) {
        String said = response.topics().stream()
                        .filter(result -> result.topic().equals(name))
                        .map(TopicResult::errorMessage)
                        .toList()
                + " " + response.warnings();
        TopicImage local = auditor.image().topics().get(name);
        Source.Topic topic = source.topics.get(name);
        require(
                topic != null && source.origins(name, local.sourceTopicId(), 0).contains(topic.partitions.get(0)),
                name + " is not the source's topic",
                said);
        require(topic.partitions.size() == local.partitions(), name + " lacks partitions", said);
        for (int partition = 0; partition < local.partitions(); partition++) {
            checkRecords(local, partition, topic.partitions.get(partition), said);
            checkGroups(new PartitionName(name, partition), said);
        }
        source.configs
                .getOrDefault(name, Map.of())
                .forEach((key, value) -> require(
                        value.equals(local.configs().get(key)) || said.contains(key),
                        name + " has another " + key,
                        said));
    }

    /** For a restore that has ended, while neither the source nor a client has changed anything. The ledger excuses nothing here. */
    public void checkRestored(String name, String... excludedGroups) {
        auditor.audit();
        TopicImage local = auditor.image().topics().get(name);
        requireRestored(local.configs(), source.configs.getOrDefault(name, Map.of()));
        for (int partition = 0; partition < local.partitions(); partition++) {
            SourceLog log = source.log(name, partition);
            for (int node : local.partition(partition).isr()) {
                ReplicaLog copy = auditor.log(node, local, partition);
                requireRestored(difference(local, partition, node), null);
                requireRestored(
                        List.copyOf(copy.batches().tailMap(copy.start()).keySet()),
                        log.history.tailMap(log.start).values().stream()
                                .filter(batch -> !expired(local, copy, batch))
                                .map(Batch::base)
                                .toList());
            }
            PartitionName at = new PartitionName(name, partition);
            Map<String, List<?>> here = new TreeMap<>();
            Map<String, List<?>> there = new TreeMap<>();
            auditor.stores()
                    .offsets(name, partition)
                    .forEach((group, commit) -> here.put(group, List.of(commit.offset(), commit.metadata())));
            source.groups.committed.forEach((group, offsets) -> Optional.ofNullable(offsets.get(at))
                    .ifPresent(commit -> there.put(group, List.of(commit.offset(), commit.metadata()))));
            here.keySet().removeAll(Set.of(excludedGroups));
            requireRestored(here, there);
        }
    }

    private void requireRestored(Object actual, Object expected) {
        auditor.require(
                Objects.equals(actual, expected),
                Invariant.COMPLETE_RESTORE,
                () -> "a restore has left " + actual + " instead of " + expected);
    }

    private void checkRecords(TopicImage local, int partition, SourceLog log, String said) {
        PartitionAudit audit = auditor.partition(local, partition);
        for (Batch batch : log.history.tailMap(log.start).values()) {
            Stored copy = audit.leader().batches().get(batch.base());
            boolean named = said.contains("ledger")
                    && auditor.stores().inLedger(local.id(), partition, batch.base(), batch.next() - 1);
            require(
                    batch.removed()
                            || named
                            || expired(local, audit.leader(), batch)
                            || (copy != null && batch.same(audit.origin(copy))),
                    local.name() + "-" + partition + " lacks " + batch,
                    said);
        }
    }

    private void checkGroups(PartitionName at, String said) {
        Map<String, GroupRecord.Commit> offsets = auditor.stores().offsets(at.topic(), at.partition());
        Set<String> groups = new TreeSet<>(source.groups.committed.keySet());
        groups.addAll(offsets.keySet());
        for (String group : groups) {
            GroupPosition there =
                    source.groups.committed.getOrDefault(group, Map.of()).get(at);
            GroupRecord.Commit local = offsets.get(group);
            // An offset that only a destination client has committed is not the mirror's.
            boolean equal = there == null
                    ? local == null || local.metadata().isEmpty()
                    : local != null && local.offset() == there.offset();
            require(
                    equal || said.contains(group),
                    group + " has " + local + " in " + at + " and " + there + " on the source",
                    said);
        }
    }

    private void require(boolean holds, String detail, String said) {
        auditor.require(holds, Invariant.COMPLETE_DRAIN, () -> detail + "; the drain said " + said);
    }
}
