package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchWalker;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.kept.core.Amount;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.ListedId;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RemovalReach;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.KeptItem;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Replaces the bounds of a survey with counts, by reading the records. What is too large or too slow to read keeps its bound. Used on the mirror's loop
 * only.
 */
record RecordCounts(MirrorContext mirror, PartitionLeaders leaders, HeldCleaning held) {
    private static final long TIMEOUT_MS = 10_000;
    private static final int ITEMS_IN_FLIGHT = 4;
    private static final long FILE_BYTES_MAX = 64 << 20;

    /** With these configs, a count includes exactly the records below the given offsets. */
    private static final Map<String, String> NO_CLEANING = Map.of("cleanup.policy", "", "min.compaction.lag.ms", "0");

    private record Read(long offset, long records, boolean exact, boolean ended) {}

    /** @param reaches by partition, what the count of a held config has covered */
    private record Count(Amount amount, List<RemovalReach> reaches) {}

    /** It never fails. */
    CompletableFuture<List<Item>> count(List<Item> items, Survey.Result survey) {
        return count(items, survey, (item, count) -> item.with(count.amount()));
    }

    /** As {@link #count}, with the {@link ListedId}s that an operator confirms. */
    CompletableFuture<List<Item>> list(List<Item> items, Survey.Result survey) {
        return count(items, survey, (item, count) -> item.with(count.amount()).listed(count.reaches()));
    }

    private CompletableFuture<List<Item>> count(
            List<Item> items, Survey.Result survey, BiFunction<Item, Count, Item> result) {

        Map<String, Count> counted = new HashMap<>();
        return mirror.flow()
                .eachWithin(
                        TIMEOUT_MS,
                        completedFuture(items),
                        ITEMS_IN_FLIGHT,
                        item -> Stages.accept(
                                mirror.flow().on(count(item, survey)),
                                count -> counted.put(item.id(), count),
                                failure -> {}))
                .thenApply(done -> items.stream()
                        .map(item -> result.apply(item, counted.getOrDefault(item.id(), uncounted(item, survey))))
                        .toList());
    }

    /** The bound of a held config covers its whole logs. */
    private Count uncounted(Item item, Survey.Result survey) {
        List<RemovalReach> reaches = new ArrayList<>();
        for (PartitionStatus part :
                held.keepsUncounted(item.cause()) ? survey.statuses().of(item.topic()) : List.<PartitionStatus>of()) {
            long end = part.log().map(Position::endOffset).orElse(0L);
            reaches.add(part.id().partition() == reaches.size() ? new RemovalReach(end, end) : RemovalReach.NONE);
        }
        return new Count(bound(item, survey), reaches);
    }

    /** An accepted config can remove more than the source has deleted so far. */
    static Amount bound(Item item, Survey.Result survey) {
        return item.cause() == KeptItem.Cause.CONFIG_HELD
                ? LogItems.whole(survey.statuses().of(item.topic()))
                : item.amount();
    }

    private CompletableFuture<Count> count(Item item, Survey.Result survey) {
        Function<Amount, Count> plain = amount -> new Count(amount, List.of());
        if (Item.isSaved(item.id())) {
            return survey.saved().byId().get(item.id()) instanceof SavedItems.File file
                    ? count(file.file(), item.amount()).thenApply(plain)
                    : completedFuture(plain.apply(item.amount()));
        }
        LocalTopic topic = mirror.cluster().topic(item.topic()).orElse(null);
        List<PartitionStatus> parts = survey.statuses().of(item.topic());
        if (topic == null || item.amount().records() < 0) {
            return completedFuture(uncounted(item, survey));
        }
        return switch (item.cause()) {
            case CONFIG_HELD, RECORDS_HELD, HELD_AFTER_FAILOVER ->
                held.count(item.cause(), topic)
                        .thenApply(count -> new Count(
                                LogItems.whole(parts)
                                        .part(
                                                count.removed().records(),
                                                count.removed().exact()),
                                count.reaches()));
            case RETENTION_GAP ->
                countAll(item, parts.stream().filter(LogItems::isHalted).toList())
                        .thenApply(plain);
            default -> countAll(item, parts).thenApply(plain);
        };
    }

    /** The count ends at an open transaction, so only the offsets bound a log that has one. */
    private CompletableFuture<Amount> countAll(Item item, List<PartitionStatus> parts) {
        return parts.stream().anyMatch(part -> part.openTransaction() >= 0)
                ? completedFuture(item.amount())
                : leaders.countRemovals(wholeLogs(parts), NO_CLEANING)
                        .thenApply(count -> new Amount(
                                count.records(), count.exact(), item.amount().bytes()));
    }

    private static Map<MirrorPartition, Long> wholeLogs(List<PartitionStatus> parts) {
        Map<MirrorPartition, Long> offsets = new LinkedHashMap<>();
        parts.forEach(part -> offsets.put(part.id(), Long.MAX_VALUE));
        return offsets;
    }

    private CompletableFuture<Amount> count(Located file, Amount bound) {
        if (file.bytes() > FILE_BYTES_MAX) {
            return completedFuture(bound);
        }
        return mirror.flow()
                .iterate(
                        new Read(file.fromOffset(), 0, true, false),
                        Read::ended,
                        read -> mirror.saved()
                                .read(file.node(), file.path(), read.offset())
                                .thenApply(batches -> add(read, batches)))
                .thenApply(read -> new Amount(read.records(), read.exact(), file.bytes()));
    }

    /** The records of a transaction may have been aborted. */
    private static Read add(Read read, ByteBuffer batches) {
        Read sum = new Read(read.offset(), read.records(), read.exact(), true);
        for (BatchView batch : RecordBatches.of(batches)) {
            long records =
                    batch.control() ? 0 : BatchWalker.walk(batch.bytes(), false).records();
            sum = new Read(
                    batch.lastOffset() + 1,
                    sum.records() + records,
                    sum.exact() && !batch.transactional() && batch.magic() >= 2,
                    false);
        }
        return sum;
    }
}
