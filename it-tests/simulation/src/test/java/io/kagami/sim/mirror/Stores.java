package io.kagami.sim.mirror;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.core.LedgerKeys;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.mirror.ReplicaLog.Stored;
import io.kagami.sim.world.Invariant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/** The records of the internal topics, as their leaders' logs hold them. Reading them takes no simulated time, and works while nodes are down. */
public final class Stores {
    private static final Map<Phase, String> ENTERED_FROM = Map.of(
            Phase.LOG_ALIGNMENT, "STOPPED FAILED PAUSED",
            Phase.EPOCH_FENCING, "LOG_ALIGNMENT MIRRORING",
            Phase.ULE_RECOVERY, "MIRRORING PAUSED",
            Phase.MIRRORING, "LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY PAUSED FAILED",
            Phase.PAUSING, "MIRRORING LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY FAILED",
            Phase.PAUSED, "PAUSING",
            Phase.STOPPING, "LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED FAILED",
            Phase.STOPPED, "STOPPING",
            Phase.FAILED, "LOG_ALIGNMENT EPOCH_FENCING ULE_RECOVERY MIRRORING PAUSING PAUSED STOPPING");

    private final Auditor auditor;
    private final Map<TopicPartition, Shard> shards = new LinkedHashMap<>();

    /** What one partition of an internal topic holds. */
    private static final class Shard {
        final Map<StoreKey, PartitionState> states = new LinkedHashMap<>();
        final Map<StoreKey, LastPosition> positions = new LinkedHashMap<>();
        final Map<String, LedgerEntry> entries = new LinkedHashMap<>();
        final Map<PartitionName, Map<String, GroupRecord.Commit>> offsets = new LinkedHashMap<>();
        final Map<List<?>, Receipt> receipts = new HashMap<>();
        final Set<StoreKey.OfSynced> groupRows = new HashSet<>();
        ReplicaLog log;
        int truncations;
        long next;
    }

    Stores(Auditor auditor) {
        this.auditor = auditor;
    }

    /** Null if none is stored. */
    public PartitionState state(TopicImage topic, int partition) {
        StoreKey key = new StoreKey.OfState(topic.mirror(), topic.id(), topic.incarnation(), partition);
        return shards.values().stream()
                .map(shard -> shard.states.get(key))
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
    }

    /** That of the latest stop, or null. */
    public LastPosition position(Uuid topicId, int partition) {
        return shards.values().stream()
                .flatMap(shard -> shard.positions.entrySet().stream())
                .filter(row ->
                        row.getKey().topicId().equals(topicId) && row.getKey().partition() == partition)
                .map(Map.Entry::getValue)
                .max(Comparator.comparingLong(LastPosition::stopId))
                .orElse(null);
    }

    /** In the order of writing. */
    public List<LedgerEntry> ledger() {
        return shards.values().stream()
                .flatMap(shard -> shard.entries.values().stream())
                .toList();
    }

    public List<LedgerEntry> ledger(Uuid topicId, int partition) {
        return ledger().stream()
                .filter(entry -> entry.topicId().equals(topicId) && entry.partition() == partition)
                .toList();
    }

    /** Several entries may share the range. */
    boolean inLedger(Uuid topicId, int partition, long first, long last) {
        return ledger(topicId, partition).stream()
                .anyMatch(entry -> entry.kind() != LedgerEntry.Kind.GROUP_REWOUND
                        && entry.kind() != LedgerEntry.Kind.CUT_CALLED_OFF
                        && entry.kind() != LedgerEntry.Kind.REPAIRED
                        && !entry.isFinding()
                        && entry.firstOffset() <= first
                        && entry.lastOffset() >= first
                        && (entry.kind() != LedgerEntry.Kind.QUARANTINED || entry.salvaged() != null)
                        && (entry.lastOffset() >= last || inLedger(topicId, partition, entry.lastOffset() + 1, last)));
    }

    /** Whether the topic's last stop has its receipt. */
    public boolean hasReceipt(TopicImage topic) {
        return receipt(topic).isPresent();
    }

    public Optional<Receipt> receipt(TopicImage topic) {
        return receipt(topic.id(), topic.desiredIndex());
    }

    public Optional<Receipt> receipt(Uuid topicId, long stopId) {
        return shards.values().stream()
                .map(shard -> shard.receipts.get(List.of(topicId, stopId)))
                .filter(Objects::nonNull)
                .findAny();
    }

    /** What the mirrors have stored about groups. */
    public List<StoreKey.OfSynced> groupRows() {
        return shards.values().stream()
                .flatMap(shard -> shard.groupRows.stream())
                .toList();
    }

    /** By group. */
    public Map<String, GroupRecord.Commit> offsets(String topic, int partition) {
        Map<String, GroupRecord.Commit> all = new TreeMap<>();
        shards.values()
                .forEach(
                        shard -> all.putAll(shard.offsets.getOrDefault(new PartitionName(topic, partition), Map.of())));
        return all;
    }

    /** Starts again after a change of leader or a truncation. Commits that are read again are not judged again. */
    void follow(TopicPartition id, ReplicaLog leader) {
        Shard shard = shards.get(id);
        long judgedFrom = shard == null ? 0 : shard.next;
        if (shard == null || shard.log != leader || shard.truncations != leader.truncations()) {
            shard = new Shard();
            shard.log = leader;
            shard.truncations = leader.truncations();
            shards.put(id, shard);
        }
        if (shard.next == leader.end()) {
            return;
        }
        for (Stored batch : leader.from(shard.next)) {
            if (!batch.header().isControlBatch()) {
                for (Record row : batch.header()) {
                    switch (id.topic()) {
                        case OwnTopics.MIRROR_STATE -> replayState(shard, row);
                        case OwnTopics.MIRROR_LEDGER -> replayEntry(shard, row, batch.base() >= judgedFrom);
                        default -> replayOffset(shard, row, batch.base() >= judgedFrom);
                    }
                }
            }
        }
        shard.next = leader.end();
    }

    /** Follows a follower's log if that is longer than the last one seen. */
    void catchUp(TopicPartition id, ReplicaLog follower) {
        if (!shards.containsKey(id) || follower.end() > shards.get(id).next) {
            follow(id, follower);
        }
    }

    private void replayState(Shard shard, Record row) {
        StoreKey key = StoreRecords.key(Utils.toArray(row.key()));
        if (!row.hasValue()) {
            shard.states.remove(key);
            shard.positions.remove(key);
            shard.groupRows.remove(key);
        } else if (key instanceof StoreKey.OfSynced synced && synced.group() != null) {
            shard.groupRows.add(synced);
        } else if (key instanceof StoreKey.OfPosition) {
            LastPosition after = StoreRecords.position(Utils.toArray(row.value()));
            LastPosition before = shard.positions.put(key, after);
            auditor.require(
                    before == null
                            || before.stopId() != after.stopId()
                            || after.equals(before.lowered(after.endOffset())),
                    Invariant.CLEAN_STOP,
                    () -> key + " had " + before + " and gets " + after);
        } else if (key instanceof StoreKey.OfState) {
            PartitionState after =
                    StoreRecords.state(Utils.toArray(row.value())).state();
            PartitionState before = shard.states.put(key, after);
            if (before != null && before.phase() != after.phase() && before.stateEpoch() + 1 == after.stateEpoch()) {
                boolean unaligned = after.phase() == Phase.MIRRORING
                        && before.phase() == Phase.FAILED
                        && before.origin() != Origin.FETCH;
                auditor.require(
                        !unaligned
                                && List.of(ENTERED_FROM.get(after.phase()).split(" "))
                                        .contains(before.phase().name()),
                        Invariant.MIRROR_STATES,
                        () -> key + " goes from " + before + " to " + after);
            }
        }
    }

    private void replayEntry(Shard shard, Record row, boolean judge) {
        String identity = Utils.utf8(row.key());
        if (!row.hasValue()) {
            shard.entries.remove(identity);
        } else if (!LedgerKeys.isReceipt(identity)) {
            shard.entries.put(identity, LedgerJson.readEntry(Utils.utf8(row.value())));
        } else {
            Receipt receipt = LedgerJson.readReceipt(Utils.utf8(row.value()));
            if (shard.receipts.putIfAbsent(List.of(receipt.topicId(), receipt.stopId()), receipt) == null && judge) {
                auditor.received(receipt);
            }
        }
    }

    private void replayOffset(Shard shard, Record row, boolean judge) {
        if (GroupRecords.decode(row.key(), row.value()).orElse(null) instanceof GroupRecord.Offset offset) {
            Map<String, GroupRecord.Commit> groups = shard.offsets.computeIfAbsent(
                    new PartitionName(offset.topic(), offset.partition()), at -> new TreeMap<>());
            if (offset.value() == null) {
                groups.remove(offset.groupId());
            } else {
                GroupRecord.Commit before = groups.put(offset.groupId(), offset.value());
                if (judge) {
                    auditor.committed(offset, before);
                }
            }
        }
    }
}
