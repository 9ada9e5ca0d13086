package io.kagami.mirror.runtime;

import io.kagami.mirror.core.GroupRules.There;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks what the mirror reports against what the simulated source really has. */
final class Claims {
    private static final String LAG = "Z, a lag of 0 was true at its stated time";
    private static final String DRAIN =
            "A, after a drain the destination equals the source, or the difference is named";
    /** The longest time for which a former leader or a lagging high watermark misreports a log. */
    private static final long MISREPORTED_MS = 5_100;

    private final SimWorld world;
    /** The end offset of each source log over time. */
    private final Map<SimSourceLog, NavigableMap<Long, Long>> ends = new HashMap<>();

    private final Map<SimSourceLog, Long> reliableFromMs = new HashMap<>();

    int zeroLags;
    int drains;

    Claims(SimWorld world) {
        this.world = world;
    }

    /** To be called after each change of the source. */
    void recordEnds() {
        world.source
                .topics
                .values()
                .forEach(topic -> topic.partitions.forEach(
                        log -> ends.computeIfAbsent(log, key -> new TreeMap<>()).put(world.sim.nowMs(), log.end)));
    }

    /** The source itself reports a wrong end for this log for a while, or has lost its tail. */
    void misreported(SimSourceLog log) {
        reliableFromMs.put(log, world.sim.nowMs() + MISREPORTED_MS);
    }

    /** @param requestedAtMs the description is not older than this */
    void checkLags(MirrorDescription description, long requestedAtMs) {
        for (MirrorTopicDescription topic : description.topics()) {
            for (MirrorPartitionDescription partition : topic.partitions()) {
                if (partition.lag() != 0) {
                    continue;
                }
                SimSourceLog log =
                        world.source.known.get(topic.topicId()).partitions.get(partition.partition());
                long atMs = requestedAtMs - partition.measuredAgoMs();
                Map.Entry<Long, Long> end = ends.get(log).lowerEntry(atMs);
                if (end != null
                        && !log.understated.contains(partition.sourceOffset())
                        && atMs >= reliableFromMs.getOrDefault(log, 0L)) {
                    zeroLags++;
                    MirrorPartition id =
                            new MirrorPartition("m", topic.topic(), topic.topicId(), partition.partition());
                    require(
                            LAG,
                            end.getValue() <= partition.destinationOffset()
                                    || world.broker.auditor.inLedger(id, end.getValue() - 1, end.getValue() - 1),
                            id + " reports " + partition + ", but the source ended at " + end.getValue());
                }
            }
        }
    }

    /** @param said the topic's result and the warnings of a drain that has just succeeded */
    void checkDrained(String name, String said) {
        drains++;
        LocalTopic local = world.broker.topics.get(name);
        SimSource.SimTopic topic = world.source.topics.get(name);
        require(DRAIN, topic != null && topic.id.equals(local.sourceTopicId()), name + " is not the source's topic");
        require(DRAIN, topic.partitions.size() == local.partitions(), name + " lacks partitions: " + said);
        for (int partition = 0; partition < local.partitions(); partition++) {
            MirrorPartition id = new MirrorPartition("m", name, local.topicId(), partition);
            checkRecords(id, topic.partitions.get(partition), said);
            checkGroups(new At(name, partition), said);
        }
        world.source
                .configs
                .getOrDefault(name, Map.of())
                .forEach((key, value) -> require(
                        DRAIN,
                        value.equals(world.broker.configs(name).get(key)) || said.contains(key),
                        name + " has another " + key + ": " + said));
    }

    private void checkRecords(MirrorPartition id, SimSourceLog log, String said) {
        for (Batch batch : log.history.tailMap(log.start).values()) {
            boolean named =
                    said.contains("ledger") && world.broker.auditor.inLedger(id, batch.base(), batch.next() - 1);
            require(
                    DRAIN,
                    batch.removed()
                            || named
                            || batch.same(world.broker.logs.get(id).batches.get(batch.base())),
                    id + " lacks " + batch + ": " + said);
        }
    }

    private void checkGroups(At at, String said) {
        Set<String> groups = new TreeSet<>(world.source.groups.committed.keySet());
        groups.addAll(world.groups.groups.keySet());
        for (String group : groups) {
            There source =
                    world.source.groups.committed.getOrDefault(group, Map.of()).get(at);
            Committed local = world.groups.groups.getOrDefault(group, Map.of()).get(at);
            // An offset that only a destination client has committed is not the mirror's.
            boolean equal = source == null
                    ? local == null || local.metadata().isEmpty()
                    : local != null && local.offset() == source.offset();
            require(
                    DRAIN,
                    equal || said.contains(group),
                    group + " has " + local + " in " + at + " and " + source + " on the source: " + said);
        }
    }

    private static void require(String claim, boolean holds, String detail) {
        if (!holds) {
            throw new AssertionError(claim + ": " + detail);
        }
    }
}
