package io.kagami.broker.transaction.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds out how transactions ended, or are to end, that are open in a partition because a crash took the newest records of a log: holds what is open
 * against each record of {@code __transaction_state}. Where a producer raises its epoch at every end (KIP-890), the epoch names one transaction. In
 * the older protocol the one that is open may as well be a later one, of which the coordinator lost the records: then nothing is said. Keeps
 * nothing but what is open.
 */
public final class LostMarkers {
    /** A transaction in one partition, with the epoch in which its records were written. */
    public record Open(TopicPartition at, long producerId, short epoch, long firstOffset) {}

    /** How a transaction ended, with the epoch that its markers have. */
    public record End(String id, long producerId, short epoch, boolean commit) {}

    /**
     * What one shard says.
     *
     * @param ended whose markers are to be written again
     * @param going those that end as any other
     * @param forgotten to be written, for transactions of which the log itself lost the records: by these they are known again
     */
    public record Verdict(Map<Open, End> ended, Set<Open> going, List<TxnRecord> forgotten) {}

    private final Map<Long, List<Open>> byProducer;
    private final Map<Long, String> ids = new HashMap<>();
    private final Map<Open, End> ends = new HashMap<>();
    private final Set<Open> doubtful = new HashSet<>();

    public LostMarkers(Collection<Open> open) {
        byProducer = open.stream().collect(Collectors.groupingBy(Open::producerId));
    }

    /** To be called with every record, in the order of the log. */
    public void replay(TxnRecord record) {
        Txn txn = record.value();
        List<Open> open = txn == null ? null : byProducer.get(txn.producerId());
        if (open == null) {
            return;
        }
        ids.put(txn.producerId(), txn.id());
        boolean commit = txn.phase() == TxnPhase.PREPARE_COMMIT || txn.phase() == TxnPhase.COMPLETE_COMMIT;
        if (commit || txn.phase() == TxnPhase.PREPARE_ABORT || txn.phase() == TxnPhase.COMPLETE_ABORT) {
            open.forEach(each -> onEnd(each, txn, commit));
        }
    }

    /** The partition need not be among those of the transaction: the record that named it may be lost, and the epoch says enough. */
    private void onEnd(Open open, Txn txn, boolean commit) {
        boolean next = txn.epoch() == open.epoch() + 1;
        if (!txn.bumps()) {
            if (next || txn.epoch() == open.epoch()) {
                doubtful.add(open);
            }
        } else if (next) {
            End end = new End(txn.id(), txn.producerId(), txn.epoch(), commit);
            if (!end.equals(ends.getOrDefault(open, end))) {
                doubtful.add(open);
            }
            ends.put(open, end);
        }
    }

    /** @param loaded from the same records */
    public Verdict verdict(TxnShard loaded, long nowMs) {
        Map<Open, End> ended = new HashMap<>(ends);
        ended.keySet().removeAll(doubtful);
        Set<Open> going = new HashSet<>();
        List<TxnRecord> forgotten = new ArrayList<>();
        byProducer.forEach((producerId, open) -> {
            String id = ids.get(producerId);
            Txn stored = id == null ? null : loaded.get(id);
            if (stored == null || stored.producerId() != producerId) {
                return;
            }
            Txn now = open.stream().anyMatch(each -> provesCompletion(each, stored)) ? stored.ended(nowMs) : stored;
            open.stream().filter(each -> goesOn(each, now)).forEach(going::add);
            List<Open> unknown = open.stream()
                    .filter(each -> !going.contains(each) && !ends.containsKey(each) && isForgotten(each, now))
                    .toList();
            if (!unknown.isEmpty()) {
                forgotten.add(TxnRecord.of(known(unknown, now, nowMs)));
                going.addAll(unknown);
            }
        });
        ended.keySet().removeAll(going);
        return new Verdict(ended, going, forgotten);
    }

    /** A producer can use the bumped epoch only after the prepared transaction has completed, even if the record of that was lost. */
    private static boolean provesCompletion(Open open, Txn stored) {
        return stored.phase().ending()
                && stored.bumps()
                && open.epoch() >= stored.epoch()
                && open.epoch() <= Txn.EPOCH_END;
    }

    private static boolean goesOn(Open open, Txn now) {
        boolean same = now.epoch() == open.epoch();
        boolean live = now.phase() == TxnPhase.ONGOING
                ? same
                : now.phase().ending() && (now.bumps() ? now.epoch() == open.epoch() + 1 : now.epoch() >= open.epoch());
        return live && now.partitions().contains(open.at());
    }

    /** Whether it began after the last record of its producer: no end of it can have been noted. */
    private static boolean isForgotten(Open open, Txn now) {
        boolean fresh = now.phase() == TxnPhase.EMPTY || now.bumps();
        return !now.phase().ending()
                && open.epoch() <= Txn.EPOCH_END
                && (open.epoch() > now.epoch() || (open.epoch() == now.epoch() && fresh));
    }

    /** With the epoch in use its producer may still end it, or run out of time; one with a later epoch would be refused, and so it is aborted. */
    private static Txn known(List<Open> open, Txn now, long nowMs) {
        Set<TopicPartition> partitions = open.stream().map(Open::at).collect(Collectors.toSet());
        Txn ongoing = now.with(partitions, now.version(), nowMs);
        int newest = open.stream().mapToInt(Open::epoch).max().orElseThrow();
        return newest == now.epoch() ? ongoing : ongoing.ending(false, (short) (newest + 1), -1, now.version(), nowMs);
    }
}
