package io.kagami.broker.cluster;

import io.kagami.broker.cluster.SimLog.Batch;
import io.kagami.broker.cluster.SimLog.Kind;
import io.kagami.broker.core.cluster.ClusterRecord;
import io.kagami.broker.core.cluster.ClusterRecord.TopicAdopted;
import io.kagami.broker.core.cluster.ClusterRecord.TopicCreated;
import io.kagami.broker.core.cluster.ClusterSnapshot;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.PartitionId;
import io.kagami.broker.core.cluster.PartitionImage;
import io.kagami.broker.core.cluster.ReplicationChange.LeadersElected;
import io.kagami.broker.core.cluster.ReplicationChange.LogsTruncated;
import io.kagami.broker.core.cluster.ReplicationChange.TruncationPoint;
import io.kagami.broker.core.cluster.TopicImage;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The invariants of replication, checked after every change of a replica or an image. */
final class ReplicationAuditor {
    /** What a range of seeds must contain to be a test of it. */
    enum Occurrence {
        TRUNCATION_BELOW_HIGH_WATERMARK,
        RESTART,
        TRUNCATION_UNDONE,
        WRITE_AFTER_STOP,
        NEW_START,
        RECREATION,
        UNCLEAN_ELECTION,
        LEADER_RESIGNED,
        OLDER_COPY,
        SNAPSHOT_RESTORED
    }

    /** @param epoch of the leader that committed it */
    private record Committed(Batch batch, int epoch) {}

    /**
     * The committed records of a partition, from one event that may remove some until the next. A node with an old image still lives in an
     * earlier history.
     *
     * @param removedFrom earlier records from this offset on must never return
     * @param inherits whether the earlier records below that offset stay committed
     * @param uncleanEpoch of the last unclean election, or -1
     */
    private record History(
            long removedFrom, boolean inherits, int uncleanEpoch, NavigableMap<Long, Committed> records) {}

    final Set<Occurrence> occurred = EnumSet.noneOf(Occurrence.class);

    private final Map<Long, byte[]> images = new HashMap<>();
    /** By the leader epoch in which they begin. */
    private final Map<PartitionId, NavigableMap<Integer, History>> histories = new HashMap<>();

    private final Map<PartitionId, Integer> commits = new HashMap<>();
    /** A bit for each broker that has ever appended the value. */
    private final Map<Long, Integer> copies = new HashMap<>();

    private long appliedIndex;

    void note(Occurrence occurrence) {
        occurred.add(occurrence);
    }

    void stored(int broker, Batch batch) {
        copies.merge(batch.value(), 1 << broker, (a, b) -> a | b);
    }

    /** How many records were ever committed. */
    int commits(PartitionId id) {
        return commits.getOrDefault(id, 0);
    }

    long committedEnd(PartitionId id) {
        return latest(id).records().lastKey() + 1;
    }

    private History latest(PartitionId id) {
        return histories.get(id).lastEntry().getValue();
    }

    /** Begins a new history where the record allows committed records to be removed. */
    void applied(ClusterState before, Supplier<ClusterRecord> decoded, ClusterState after) {
        if (after.index() <= appliedIndex) {
            return;
        }
        appliedIndex = after.index();
        ClusterRecord record = decoded.get();
        if (record instanceof TopicCreated created && before.topic(created.id()).isEmpty()) {
            after.topic(created.id()).ifPresent(this::created);
        } else if (record instanceof TopicAdopted && !before.topics().equals(after.topics())) {
            note(Occurrence.NEW_START);
        } else if (record instanceof LogsTruncated truncated) {
            truncated.points().stream()
                    .filter(point -> point.includesLeader() && epoch(before, point.id()) != epoch(after, point.id()))
                    .forEach(point -> truncated(point, epoch(after, point.id())));
        } else if (record instanceof LeadersElected elected && elected.unclean()) {
            elected.partitions().stream()
                    .filter(id -> epoch(before, id) != epoch(after, id))
                    .forEach(id -> {
                        note(Occurrence.UNCLEAN_ELECTION);
                        int epoch = epoch(after, id);
                        histories.get(id).put(epoch, new History(Long.MAX_VALUE, false, epoch, new TreeMap<>()));
                    });
        }
    }

    private static int epoch(ClusterState image, PartitionId id) {
        return image.partition(id).map(PartitionImage::leaderEpoch).orElse(-1);
    }

    private void created(TopicImage topic) {
        for (int i = 0; i < topic.partitions(); i++) {
            NavigableMap<Integer, History> all =
                    histories.computeIfAbsent(new PartitionId(topic.id(), i), id -> new TreeMap<>());
            if (!all.isEmpty()) {
                note(Occurrence.RECREATION);
            }
            all.put(topic.partition(i).leaderEpoch(), new History(0, false, -1, new TreeMap<>()));
        }
    }

    private void truncated(TruncationPoint point, int epoch) {
        History before = latest(point.id());
        long from = point.truncation().restarts() ? 0 : point.truncation().offset();
        if (!before.records().tailMap(from).isEmpty()) {
            note(point.truncation().restarts() ? Occurrence.RESTART : Occurrence.TRUNCATION_BELOW_HIGH_WATERMARK);
        }
        NavigableMap<Long, Committed> kept = new TreeMap<>(before.records().headMap(from));
        histories.get(point.id()).put(epoch, new History(from, true, before.uncleanEpoch(), kept));
    }

    void check(ClusterState image) {
        byte[] bytes = ClusterSnapshot.encode(image);
        byte[] known = images.putIfAbsent(image.index(), bytes);
        if (known != null) {
            require(Arrays.equals(known, bytes), () -> "Two images have the index " + image.index());
            return;
        }
        image.topics().values().forEach(topic -> topic.partitionImages().forEach(partition -> {
            require(
                    partition.replicas().containsAll(partition.isr()),
                    () -> "An ISR member is no replica: " + partition);
            require(
                    partition
                            .replicas()
                            .containsAll(partition.mirroring().pending().keySet()),
                    () -> "A truncation is pending for a broker without a replica: " + partition);
            require(
                    partition.lost().stream()
                            .noneMatch(id -> partition.isr().contains(id)
                                    || partition.elr().contains(id)
                                    || partition.lastKnownElr().contains(id)),
                    () -> "A lost replica is trusted: " + partition);
            require(
                    partition.isr().stream().allMatch(image.brokers()::isActive),
                    () -> "A fenced broker is in the ISR: " + partition);
            require(
                    partition.leader() == PartitionImage.NO_LEADER
                            ? partition.isr().isEmpty()
                            : partition.isr().contains(partition.leader()),
                    () -> "The leader and the ISR disagree: " + partition);
        }));
    }

    void check(int broker, SimReplica replica) {
        History history = historyOf(replica);
        SimLog log = replica.log;
        long high = replica.state.watermarks().high();
        boolean leads = replica.state.leads();
        require(high <= log.endOffset(), () -> "The high watermark of broker " + broker + " is above its log end");
        // After an unclean election, replicas keep high watermarks that nothing has confirmed, as in Apache Kafka.
        boolean unclean = history.uncleanEpoch() >= 0;
        if (replica.matchedEpoch < history.uncleanEpoch()) {
            replica.auditedOffset = 0;
            if (!leads) {
                return;
            }
            replica.matchedEpoch = replica.image.leaderEpoch();
        }
        for (long offset = Math.max(replica.auditedOffset, log.startOffset()); offset < high; offset++) {
            Committed known = history.records().get(offset);
            if (known == null && unclean && (!leads || replica.state.underMinIsr())) {
                break;
            }
            if (known == null && leads) {
                commit(replica, offset);
            } else if (known == null || !known.batch().equals(log.at(offset))) {
                throw new AssertionError("Broker " + broker + " shows a record at offset " + offset + " of "
                        + replica.id + " that is not the committed one: " + replica.image);
            }
            replica.auditedOffset = offset + 1;
        }
        if (leads) {
            requireCommittedRecords(broker, replica, history);
        }
    }

    private History historyOf(SimReplica replica) {
        return histories.get(replica.id).floorEntry(replica.image.leaderEpoch()).getValue();
    }

    private void commit(SimReplica leader, long offset) {
        Batch batch = leader.log.at(offset);
        int epoch = leader.image.leaderEpoch();
        NavigableMap<Integer, History> all = histories.get(leader.id);
        require(
                Integer.bitCount(copies.get(batch.value())) >= SimCluster.MIN_ISR,
                () -> "A record was committed with too few copies");
        require(
                all.subMap(batch.leaderEpoch(), false, epoch, true).values().stream()
                        .allMatch(history -> offset < history.removedFrom()),
                () -> "A removed record was committed again at offset " + offset + ": " + leader.image);
        commits.merge(leader.id, 1, Integer::sum);
        Committed record = new Committed(batch, epoch);
        historyOf(leader).records().put(offset, record);
        // A leader with an old image can commit after a truncation was recorded.
        for (History later : all.tailMap(epoch, false).values()) {
            if (!later.inherits() || offset >= later.removedFrom()) {
                break;
            }
            require(
                    later.records()
                            .computeIfAbsent(offset, any -> record)
                            .batch()
                            .equals(batch),
                    () -> "Two records were committed at offset " + offset + ": " + leader.image);
        }
    }

    /** A leader has the last record that it or a predecessor committed. It compares the earlier ones as its high watermark rises. */
    private static void requireCommittedRecords(int broker, SimReplica leader, History history) {
        Map.Entry<Long, Committed> owed = history.records().lastEntry();
        while (owed != null && owed.getValue().epoch() > leader.image.leaderEpoch()) {
            owed = history.records().lowerEntry(owed.getKey());
        }
        if (owed != null
                && (owed.getKey() < leader.log.startOffset()
                        || owed.getKey() >= leader.log.endOffset()
                        || !leader.log.at(owed.getKey()).equals(owed.getValue().batch()))) {
            throw new AssertionError("The leader " + broker + " lacks the committed offset " + owed.getKey() + " of "
                    + leader.id + ": " + leader.image);
        }
    }

    /** Before a client's write. An unclean election can remove the reset, like any other record. */
    void checkClientWrite(SimReplica leader) {
        History history = historyOf(leader);
        long last = leader.log.endOffset() - 1;
        Batch previous = last < leader.log.startOffset() ? null : leader.log.at(last);
        if (leader.topic.mirror() == null
                || history.uncleanEpoch() >= 0
                || (previous != null && previous.kind() == Kind.CLIENT)) {
            return;
        }
        note(Occurrence.WRITE_AFTER_STOP);
        require(
                previous != null
                        && previous.kind() == Kind.RESET
                        && history.records().containsKey(last),
                () -> "A client writes before the reset is replicated: " + leader.image);
    }

    void requireComplete(int broker, SimReplica replica) {
        SimLog log = replica.log;
        require(
                log.slice(log.startOffset(), log.endOffset())
                        .equals(latest(replica.id).records().values().stream()
                                .map(Committed::batch)
                                .toList()),
                () -> "The log of broker " + broker + " differs from the committed records of " + replica.id);
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise.get());
        }
    }
}
