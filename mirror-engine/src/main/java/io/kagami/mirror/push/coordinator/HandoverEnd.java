package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.failover.core.ReceiptGroups;
import io.kagami.mirror.failover.stop.core.ReceiptDraft;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords.Range;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.push.coordinator.core.HandoverState;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes the receipt of a decided handover, and makes the topic a mirror topic again. It can be repeated. Used on the mirror's loop only. */
record HandoverEnd(PushPeers peers, PushedTopic topic) {
    private static final int COPIES_AT_ONCE = 4;

    CompletableFuture<?> writeReceipt() {
        Flow flow = peers.flow();
        HandoverGroups groups = new HandoverGroups(peers, List.of(topic.name()));
        Set<String> different = new TreeSet<>();
        return groups.onTarget(different)
                .thenCompose(rows -> storeAsSynced(rows, different).thenApply(stored -> rows))
                .thenCompose(rows -> flow.on(peers.mirror()
                        .ledger()
                        .add(receipt(ReceiptGroups.of(rows), different, groups.notices(topic.name())))));
    }

    CompletableFuture<Void> run() {
        Flow flow = peers.flow();
        return writeReceipt()
                .thenCompose(written -> flow.each(
                        topic.partitions(),
                        PushPeers.TOPICS_AT_ONCE,
                        id -> peers.atLeader(id, leader -> leader.prepareStandby(id))))
                // This cluster truncates its logs next, perhaps long after the decision.
                .thenCompose(prefixes -> checkEnds(true).thenApply(intact -> inTargetEpochs(prefixes)))
                .thenCompose(prefixes -> peers.rejoin().pass(topic.name()).thenApply(passed -> prefixes))
                .thenCompose(prefixes -> flow.on(peers.mirror().pushes().finish(topic, prefixes)))
                .thenApply(finished -> null);
    }

    /** A failover before the next sync compares with these offsets. That sync must still apply one that somebody else has changed. */
    private CompletableFuture<Void> storeAsSynced(List<Receipt.GroupReceipt> rows, Set<String> different) {
        Map<SyncedOffsets.Key, SyncedOffset> offsets = new HashMap<>();
        for (Receipt.GroupReceipt row : rows) {
            SyncedOffsets.Key key = new SyncedOffsets.Key(row.group(), topic.topicId(), row.partition());
            SyncedOffset found = new SyncedOffset(row.offset(), SyncedOffset.State.SYNCED);
            boolean pending = different.contains(row.group())
                    && peers.mirror().synced().last(peers.mirror().name(), key).stream()
                            .anyMatch(last -> last != found.encode());
            offsets.put(key, pending ? found.with(SyncedOffset.State.PENDING) : found);
        }
        return peers.syncs().storeOffsets(offsets);
    }

    /** The lookup of the end offsets has just confirmed these epochs. */
    private List<KeptPrefix> inTargetEpochs(List<KeptPrefix> prefixes) {
        return IntStream.range(0, prefixes.size())
                .mapToObj(number -> {
                    KeptPrefix kept = prefixes.get(number);
                    return kept.copyBack() == null
                            ? kept
                            : kept.with(kept.copyBack()
                                    .inTargetEpoch(peers.client().cluster().fencingEpoch(topic.name(), number)));
                })
                .toList();
    }

    /**
     * Copies the segments that the truncation will shorten while the topic is still writable, which keeps that out of its downtime and finds a full
     * disk in time. A compacted log must be retained as it is at one moment.
     */
    CompletableFuture<?> retainAhead(Runnable onProgress) {
        boolean possible = !peers.mirror().compacted(topic.name());
        return peers.flow().each(possible ? topic.partitions() : List.<MirrorPartition>of(), COPIES_AT_ONCE, id -> {
            PushProgress progress = topic.push().partitions().get(id.partition());
            Range range =
                    new Range(topic.push().id(), progress.origin().commonOffset(), progress.confirmedOffset(), true);
            return range.from() == 0 || range.from() >= range.to()
                    ? CompletableFuture.<Void>completedFuture(null)
                    : peers.flow()
                            .retry(
                                    PushPeers.RETRY_MS,
                                    () -> peers.mirror().pushes().retained().retain(id, range))
                            .thenRun(onProgress);
        });
    }

    /** Fails unless the target's logs end where they were compared, or where this push has ended. */
    CompletableFuture<Void> checkEnds(boolean mayHaveGrown) {
        return peers.targetOf(topic).thenCompose(peers::logsOf).thenCompose(logs -> {
            if (!mayHaveGrown) {
                PushPeers.requireNoMorePartitions(topic, logs.size());
            }
            ToLongFunction<MirrorPartition> ends =
                    id -> logs.get(id.partition()).endOffset();
            List<MirrorPartition> different = topic.partitions().stream()
                    .filter(id -> !HandoverState.isIntact(endOffset(id), ends.applyAsLong(id), mayHaveGrown))
                    .toList();
            return different.isEmpty() ? CompletableFuture.completedFuture(null) : requireOwnMarkers(different, ends);
        });
    }

    /** A closed log still takes the marker of a transaction whose write it has refused, which the push may send after the comparison. */
    private CompletableFuture<Void> requireOwnMarkers(
            List<MirrorPartition> partitions, ToLongFunction<MirrorPartition> ends) {
        return peers.statuses(List.of(topic), false).thenAccept(statuses -> {
            for (MirrorPartition id : partitions) {
                long end = ends.applyAsLong(id);
                boolean own = end > endOffset(id)
                        && statuses.stream()
                                .anyMatch(status -> status.id().equals(id)
                                        && status.description().sourceOffset() == end);
                if (!own) {
                    throw new Halt(StatusCode.PUSH_DIFFERS
                            .of("offset", Math.min(end, endOffset(id)), "reason", "its log now ends at offset " + end)
                            .with(Notice.SUBJECTS, id));
                }
            }
        });
    }

    private long endOffset(MirrorPartition id) {
        return topic.push().partitions().get(id.partition()).verifiedOffset();
    }

    private Receipt receipt(ReceiptGroups groups, Set<String> different, List<Notice> notices) {
        List<Notice> differences = Stream.of(
                        PushResults.naming(StatusCode.HANDOVER_OFFSETS_DIFFER, different),
                        notices.stream(),
                        Traces.notices(topic.push().partitions().stream()
                                        .map(PushProgress::traces)
                                        .toList())
                                .stream())
                .flatMap(Function.identity())
                .toList();
        boolean forced = peers.mirror().cluster().operations().of(peers.mirror().name()).stream()
                .map(StoredOperation::request)
                .anyMatch(request -> request != null
                        && request.kind() == MirrorOperation.Kind.HANDOVER
                        && request.selection().permits().contains(Permit.FORCE)
                        && request.selection().topics().contains(topic.name()));
        ReceiptDraft draft =
                new ReceiptDraft(peers.mirror().name(), peers.client().cluster().pinned(), groups, differences);
        return draft.ofHandover(
                topic,
                topic.partitions().stream().map(this::endOffset).toList(),
                forced,
                peers.flow().loop().nowMs());
    }
}
