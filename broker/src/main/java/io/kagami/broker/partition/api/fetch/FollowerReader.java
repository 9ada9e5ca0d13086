package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.partition.LeaderResponse;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.partition.api.fetch.FetchReader.Found;
import io.kagami.broker.partition.api.fetch.FetchSessions.Turn;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.broker.partition.core.Divergence;
import io.kagami.broker.partition.core.FollowerFetch;
import io.kagami.broker.partition.core.PrefixCodec;
import io.kagami.broker.partition.core.ReadLease;
import io.kagami.broker.partition.replication.ReplicationThrottle;
import io.kagami.log.LogFetch.Kind;
import io.kagami.log.LogView;
import io.kagami.log.LogView.EpochEnd;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StorageFault;
import io.kagami.protocol.codec.SliceRecords;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the partitions of one follower's fetch, up to the log end, and records its offsets as acknowledgements. Never waits. */
final class FollowerReader {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerReader.class);

    private final FetchReader reader;
    private final ReplicationThrottle throttle;
    private final int follower;
    private final long brokerEpoch;
    private final boolean isPeer;

    /** @param isPeer whether the request came from a broker on the inter-broker listener; nobody else may acknowledge records */
    FollowerReader(FetchReader reader, ReplicationThrottle throttle, int follower, long brokerEpoch, boolean isPeer) {
        this.isPeer = isPeer;
        this.reader = reader;
        this.throttle = throttle;
        this.follower = follower;
        this.brokerEpoch = brokerEpoch;
    }

    /** @param arrived false when a waiting request is read again, which says nothing new about the follower */
    Found read(Wanted wanted, boolean arrived, Room room) {
        Partition partition = reader.find(wanted.key()).orElse(null);
        if (!(partition instanceof Replica replica)
                || !isPeer
                || wanted.currentLeaderEpoch() < 0
                || !replica.role().image().replicas().contains(follower)
                || follower == replica.role().image().leader()) {
            // As in Kafka, a follower with an epoch may be ahead of this broker's metadata.
            Errors error =
                    wanted.currentLeaderEpoch() >= 0 ? Errors.UNKNOWN_LEADER_EPOCH : Errors.NOT_LEADER_OR_FOLLOWER;
            return FetchReader.failed(wanted, partition, error);
        }
        if (replica.mode() == Partition.Mode.OFFLINE) {
            return FetchReader.failed(wanted, replica, Errors.KAFKA_STORAGE_ERROR);
        }
        int tenure = replica.tenure();
        Errors fenced = EpochAnswers.fence(wanted.currentLeaderEpoch(), replica.leaderEpoch());
        // The epoch rises before a pending truncation is applied, and the role follows after it.
        if (fenced == Errors.NONE && replica.role().image().leaderEpoch() < wanted.currentLeaderEpoch()) {
            fenced = Errors.UNKNOWN_LEADER_EPOCH;
        }
        LogView view = replica.view();
        // The view must be of the requested epoch: a former leader truncates its log.
        if (fenced == Errors.NONE && (tenure == Partition.NOT_LEADER || tenure != replica.tenure())) {
            fenced = Errors.NOT_LEADER_OR_FOLLOWER;
        }
        if (fenced != Errors.NONE) {
            return FetchReader.failed(wanted, replica, fenced);
        }
        try {
            return readLog(wanted, replica, view, arrived, room);
        } catch (StorageFault | StaleViewException e) {
            FetchReader.logFailure(replica, wanted.offset(), e);
            return FetchReader.failed(wanted, replica, Errors.KAFKA_STORAGE_ERROR);
        } catch (IllegalArgumentException segmentRemoved) {
            // Retention, compaction or a truncation overtook the view. The follower retries.
            return FetchReader.failed(wanted, replica, Errors.NOT_LEADER_OR_FOLLOWER);
        }
    }

    /** Returns whether the follower lacks nothing of the partition, so that its session no longer reads it. */
    boolean park(Turn turn, Wanted wanted, Found found) {
        PartitionData data = found.data();
        if (found.atOnce()
                || wanted.offset() != found.end()
                || data.highWatermark() != found.end()
                || !(found.partition() instanceof Replica replica)) {
            return false;
        }
        // The role does not know the last three, so they are compared once their next change would wake the fetch.
        return turn.park(
                wanted,
                data,
                replica.role().clock(),
                parked -> replica.role().park(fetchOf(wanted), parked)
                        && replica.mode() != Partition.Mode.OFFLINE
                        && replica.leaderEpoch() == wanted.currentLeaderEpoch()
                        && replica.view().startOffset() == data.logStartOffset());
    }

    private FollowerFetch fetchOf(Wanted wanted) {
        return new FollowerFetch(
                follower,
                brokerEpoch,
                wanted.currentLeaderEpoch(),
                wanted.offset(),
                wanted.startOffset(),
                ReadLease.isServing(wanted.highWatermark()));
    }

    private Found readLog(Wanted wanted, Replica replica, LogView view, boolean arrived, Room room) {
        long offset = wanted.offset();
        PartitionData data = new PartitionData()
                .setPartitionIndex(replica.partition())
                .setLogStartOffset(view.startOffset())
                .setAbortedTransactions(null);
        Optional<EpochEnd> diverging = offset < view.startOffset()
                ? Optional.empty()
                : Divergence.find(view, offset, wanted.lastFetchedEpoch());
        FollowerFetch fetch = fetchOf(wanted);
        SliceRecords records = FetchReader.empty();
        NotLocalException miss = null;
        if (diverging.isPresent() && awaitsRepairAt(view, diverging.get().endOffset())) {
            // The epochs of the damaged batches may be unknown, and the follower may have their only copy.
            return FetchReader.failed(wanted, replica, Errors.KAFKA_STORAGE_ERROR);
        }
        if (diverging.isPresent()) {
            data.setDivergingEpoch(new EpochEndOffset()
                    .setEpoch(diverging.get().epoch())
                    .setEndOffset(diverging.get().endOffset()));
        } else if (offset < view.startOffset() || offset > view.endOffset()) {
            data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        } else if (!replica.role().admit(fetch, wanted.lastFetchedEpoch(), view, arrived)) {
            data.setErrorCode(refuse(replica, fetch, view).code());
        } else {
            boolean verified = offset < view.endOffset()
                    && (!replica.role().image().isr().contains(follower)
                            || (arrived && replica.role().isRepeated(fetch)));
            if (arrived) {
                replica.role().onFetch(fetch);
            }
            try {
                if (offset < view.localStartOffset()) {
                    records = prefix(data, replica, view, room);
                } else {
                    LeaderResponse.putRemovals(data, offset, view.removals());
                    records = records(replica, view, wanted, room, verified);
                }
            } catch (NotLocalException loading) {
                miss = loading;
            }
        }
        LeaderResponse.putStartDigest(data, view);
        data.setHighWatermark(replica.watermarks(view).high()).setRecords(records);
        return miss != null
                ? Found.missed(data, replica, miss)
                : new Found(data, replica, records.sizeInBytes(), () -> false, view.endOffset());
    }

    /** Unlike in Kafka, the response has all that the follower needs to continue at the local start offset, so replication needs no bucket. */
    private static SliceRecords prefix(PartitionData data, Replica replica, LogView view, Room room) {
        if (room.isFull()) {
            return FetchReader.empty();
        }
        long endOffset = view.localStartOffset();
        ByteBuffer bytes = room.reads()
                .search(
                        replica,
                        view,
                        endOffset,
                        ByteBuffer.class,
                        () -> replica.evictedPrefix()
                                .filter(prefix -> prefix.range().endOffset() == endOffset)
                                .map(PrefixCodec::write)
                                .orElse(null));
        if (bytes == null || (!room.atLeastOne() && bytes.remaining() > room.bytesMax())) {
            // As with a batch that does not fit, the partition has its turn in a later response.
            return FetchReader.empty();
        }
        data.setErrorCode(Errors.OFFSET_MOVED_TO_TIERED_STORAGE.code());
        LeaderResponse.putRemovals(data, 0, view.removals());
        return new SliceRecords(bytes, () -> {});
    }

    /** A follower of any version responds to OFFSET_OUT_OF_RANGE by emptying its log and fetching from the leader's log start. */
    private Errors refuse(Replica replica, FollowerFetch fetch, LogView view) {
        if (replica.role().image().isr().contains(follower)) {
            // It could be elected with an empty log, so it must first lag and leave the ISR.
            replica.role().onFetch(fetch);
            return Errors.REPLICA_NOT_AVAILABLE;
        }
        LOG.warn(
                "Broker {} must copy {} again: its log ends at {}, and compaction has removed tombstones or transaction markers"
                        + " below offset {}. To avoid such copies, set delete.retention.ms above the longest outage of a broker.",
                follower,
                replica,
                fetch.offset(),
                view.removals().endOffset());
        return Errors.OFFSET_OUT_OF_RANGE;
    }

    private static boolean awaitsRepairAt(LogView view, long offset) {
        return view.damage().stream()
                .anyMatch(range -> range.isPending() && range.startOffset() <= offset && offset <= range.endOffset());
    }

    private SliceRecords records(Replica replica, LogView view, Wanted wanted, Room room, boolean verified) {
        if (wanted.offset() == view.endOffset() || room.isFull()) {
            return FetchReader.empty();
        }
        boolean throttled = throttle.applies(replica, follower);
        if (throttled && throttle.delayMs() > 0) {
            return FetchReader.empty();
        }
        Kind kind = verified ? Kind.VERIFIED : Kind.FOLLOWER;
        SliceRecords records = view.readRecent(wanted.offset(), room.bytesMax(), room.atLeastOne(), verified)
                .map(recent -> new SliceRecords(recent.bytes(), recent.release()))
                .orElseGet(() -> FetchReader.records(room.fetch(replica, view, wanted, kind, view.endOffset())));
        if (throttled) {
            throttle.spend(records.sizeInBytes());
        }
        return records;
    }
}
