package io.kagami.mirror.runtime;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.PartitionReceipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.LocalGroups.Rewound;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.Auditor.Promise;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Checks the promises that only a cluster can break, and counts the situations that put them at risk. */
final class ClusterAuditor {
    /** A simulation in which one of these never happens proves too little. */
    enum Seen {
        APPEND_BY_FORMER_LEADER,
        FENCED_WRITE,
        FENCED_COMMIT,
        REWIND,
        ULE_RECOVERY_FINISHED,
        UNKNOWN_STATE,
        RECEIPT
    }

    final Map<Seen, Integer> seen = new EnumMap<>(Seen.class);

    private final ClusterWorld world;
    private final Auditor auditor;
    /** The first position of each stop, by partition and stop id. */
    private final Map<List<?>, LastPosition> positions = new HashMap<>();
    /** The last time at which a running node considered itself the partition's leader. */
    private final Map<MirrorPartition, Long> ledAtMs = new HashMap<>();

    private final Map<At, Long> rewoundAtStep = new HashMap<>();

    ClusterAuditor(ClusterWorld world) {
        this.world = world;
        this.auditor = world.broker.auditor;
    }

    void count(Seen situation) {
        seen.merge(situation, 1, Integer::sum);
    }

    void changed(PartitionState before, PartitionState after) {
        if (before != null && before.phase() == Phase.ULE_RECOVERY && after.phase() == Phase.MIRRORING) {
            count(Seen.ULE_RECOVERY_FINISHED);
        }
    }

    void positionStored(MirrorPartition id, LastPosition stored) {
        world.sim.tell(() -> id + " has " + stored);
        LastPosition first = positions.computeIfAbsent(List.of(id, stored.stopId()), key -> stored);
        auditor.require(Promise.ONE_STOP, first.equals(stored), id + " had " + first + " and now has " + stored);
    }

    /** The ledger keeps the first receipt of a stop, so each one that is offered must be right. */
    void receiptOffered(Receipt receipt) {
        if (world.broker.auditor.stateLost) {
            return;
        }
        count(Seen.RECEIPT);
        world.sim.tell(receipt::toString);
        LocalTopic topic = world.broker.topics.get(receipt.topic());
        if (topic.desiredIndex() != receipt.stopId()) {
            return;
        }
        List<Integer> numbers =
                receipt.partitions().stream().map(PartitionReceipt::partition).toList();
        auditor.require(
                Promise.ONE_STOP,
                numbers.equals(IntStream.range(0, topic.partitions()).boxed().toList()),
                "the receipt of " + topic + " has the partitions " + numbers);
        for (PartitionReceipt partition : receipt.partitions()) {
            MirrorPartition id = new MirrorPartition("m", topic.name(), topic.topicId(), partition.partition());
            LastPosition position = positions.get(List.of(id, receipt.stopId()));
            auditor.require(
                    Promise.ONE_STOP, world.broker.logs.get(id).writable, id + " has a receipt and is read-only");
            auditor.require(
                    Promise.ONE_STOP,
                    position == null || position.endOffset() == partition.lastMirroredOffset(),
                    id + " stopped at " + position + ", but its receipt has " + partition);
        }
    }

    /** Null if every stopped topic has its receipt. */
    String missingReceipt() {
        return world.broker.topics.values().stream()
                .filter(topic -> topic.desired() == Desired.STOPPED)
                .filter(topic -> !world.ledger.receipts.containsKey(List.of(topic.topicId(), topic.desiredIndex())))
                .map(topic -> topic + " has no receipt")
                .findFirst()
                .orElse(null);
    }

    void rewound(int node, At at, long toOffset, List<Rewound> groups) {
        world.sim.tell(() -> "node " + node + " rewinds " + groups + " in " + at + " to " + toOffset);
        rewoundAtStep.put(at, world.sim.steps);
        if (!groups.isEmpty()) {
            count(Seen.REWIND);
            SimImage image = world.network.storeImage();
            auditor.require(
                    Promise.REWIND,
                    image.leader(image.id(at.topic(), at.partition())).node() == node,
                    "node " + node + " rewinds " + groups + " in " + at);
        }
    }

    void committed(String group, At at, long decidedAtStep) {
        world.sim.tell(() -> group + " gets " + world.groups.groups.get(group).get(at) + " in " + at);
        auditor.require(
                Promise.REWIND,
                decidedAtStep > rewoundAtStep.getOrDefault(at, -1L),
                group + " gets an offset in " + at + " that was decided in step " + decidedAtStep);
    }

    /** No synced offset may point to a record that is about to be removed. */
    void truncating(MirrorPartition id, long endOffset) {
        world.groups.groups.forEach((group, offsets) -> {
            Committed committed = offsets.get(new At(id.topic(), id.partition()));
            auditor.require(
                    Promise.REWIND,
                    committed == null || committed.metadata().isEmpty() || committed.offset() <= endOffset,
                    group + " has " + committed + " in " + id + ", which is truncated to " + endOffset);
        });
    }

    /** To be called before a node falls silent or gets new metadata. */
    void observeLeaders() {
        for (SimNode node : world.nodes()) {
            if (node.executor.isRunning()) {
                node.image().partitions().forEach((id, partition) -> {
                    if (partition.leader().node() == node.id) {
                        ledAtMs.put(id, world.sim.nowMs());
                    }
                });
            }
        }
    }

    private boolean silentSince(MirrorPartition id, long sinceMs) {
        return ledAtMs.getOrDefault(id, -1L) < sinceMs;
    }

    /** @param known the metadata of the node that was asked, at that time */
    void described(MirrorDescription description, SimImage known, long requestedAtMs) {
        observeLeaders();
        Set<MirrorPartition> missing = new HashSet<>(known.partitions().keySet());
        for (MirrorTopicDescription topic : description.topics()) {
            for (MirrorPartitionDescription partition : topic.partitions()) {
                MirrorPartition id = new MirrorPartition("m", topic.topic(), topic.topicId(), partition.partition());
                missing.remove(id);
                boolean unknown = partition.state().equals("UNKNOWN");
                if (unknown) {
                    count(Seen.UNKNOWN_STATE);
                }
                auditor.require(
                        Promise.SILENT,
                        unknown ? partition.lag() == -1 : !silentSince(id, requestedAtMs),
                        id + " is described as " + partition);
            }
        }
        auditor.require(Promise.SILENT, missing.isEmpty(), "a description omits " + missing);
    }

    void drained(String name, long requestedAtMs) {
        observeLeaders();
        world.controller.image().partitions().keySet().stream()
                .filter(id -> id.topic().equals(name))
                .forEach(id -> auditor.require(
                        Promise.SILENT, !silentSince(id, requestedAtMs), id + " was drained without a leader"));
    }
}
