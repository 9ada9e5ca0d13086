package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.undo.core.Mistake;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/** Says what the undo of one topic changes, with counts of the committed records. Used on the mirror's loop only. */
record UndoPreview(UndoContext context, TopicReview review, UndoPlan plan) {
    /** Beyond it, the offsets of kept ranges count as records. */
    private static final long FILE_BYTES_MAX = 64 << 20;

    /** Up to this size, one sample of the cost is the whole log. */
    private static final long WHOLLY_READ_BYTES = 256 << 10;

    private static final Map<String, String> KEEP_ALL = Map.of(
            "cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1", "min.compaction.lag.ms", "0");

    private record FileScan(long offset, long bytes, RemovalCount count, boolean ended) {}

    private LocalTopic topic() {
        return review.topic();
    }

    /** Fails with a {@link Halt} if kept records cannot be read. */
    CompletableFuture<List<Notice>> notices(PushCost cost) {
        List<Notice> notices = new ArrayList<>();
        return (review.past().isPresent()
                        ? later().thenApply(count -> counted(
                                StatusCode.UNDO_TO_POINT.of(
                                        "time", Times.format(review.past().get().timeMs()), "records", count.records()),
                                count))
                        : restored()
                                .thenApply(count -> counted(
                                                StatusCode.UNDO_RESTORES.of(
                                                        "mistake",
                                                        review.mistake()
                                                                .orElse(Mistake.DELETE_RECORDS)
                                                                .phrase(),
                                                        "records",
                                                        count.records()),
                                                count)
                                        .with("cause", review.mistake().orElse(Mistake.DELETE_RECORDS))))
                .thenAccept(notices::add)
                .thenCompose(counted -> review.earlier()
                        .map(row -> completedFuture(review.offsetTargets(plan).rewound(row.offsets())))
                        .orElseGet(() -> new GroupRewind(context, topic(), review.offsetTargets(plan)).preview()))
                .thenAccept(groups -> notices.addAll(TopicResults.naming(StatusCode.UNDO_REWINDS, groups)))
                .thenCompose(named -> context.target().groups(review.copy()))
                .thenApply(groups -> {
                    // A full screen omits the last notices.
                    notices.add(StatusCode.UNDO_APPLICATIONS
                            .of()
                            .with("groups", groups.isEmpty() ? null : Texts.named(groups.keySet(), Printable::of)));
                    if (leading(cost) > 0 || mayFill(cost)) {
                        notices.add(StatusCode.UNDO_PLACEHOLDERS.of());
                    }
                    notices.addAll(effects());
                    notices.addAll(costs(cost));
                    return notices;
                });
    }

    private List<Notice> effects() {
        List<Notice> notices = new ArrayList<>();
        UndoTarget.State source = review.source();
        if (source.topic().exists()) {
            notices.add(StatusCode.UNDO_RECREATES.of());
        }
        List<String> unsaved = unsaved();
        if (!unsaved.isEmpty()) {
            notices.add(StatusCode.UNDO_UNSAVED.of("partitions", Texts.some(unsaved)));
        }
        if (review.past().isEmpty() && review.newerOffsets() > 0) {
            notices.add(
                    counted(StatusCode.UNDO_APPENDS.of("records", review.newerOffsets()), new RemovalCount(0, false)));
            if (source.logs().size() != topic().partitions()) {
                notices.add(StatusCode.COMMAND_NOTE.of(
                        "reason",
                        "the source's new topic has " + source.logs().size() + " partitions and the old one had "
                                + topic().partitions()
                                + ", so each appended key goes to the partition that it has in the old one"));
            }
        }
        if (review.past()
                .filter(past -> past.transactional() && !past.isAtCut(topic().name()))
                .isPresent()) {
            notices.add(StatusCode.UNDO_WITHOUT_CUT.of());
        }
        Map<String, String> configs = new TreeMap<>(context.target().changes(review.copy(), source));
        review.past().ifPresent(past -> configs.putAll(past.configChanges(topic().name())));
        if (!configs.isEmpty()) {
            notices.add(
                    StatusCode.COMMAND_NOTE.of("reason", "the source's topic gets " + TargetConfigs.describe(configs)));
        }
        if (context.target().keepsHistory(review.copy(), source)) {
            notices.add(StatusCode.UNDO_KEEPS_HISTORY.of());
        }
        if (review.mistake().filter(Mistake::replacesTopic).isPresent()) {
            notices.add(context.target().creation(review.copy(), source));
        }
        if (review.past().isEmpty()
                && context.predecessors().replaced(topic().name()).stream()
                        .anyMatch(row -> !row.topicId().equals(topic().topicId()))) {
            notices.add(StatusCode.UNDO_LEAVES_EARLIER.of());
        }
        return notices;
    }

    /** The partitions that may have lost records, although only others have a kept range. */
    private List<String> unsaved() {
        if (plan.files().isEmpty()
                || review.mistake().filter(Mistake.DELETE_RECORDS::equals).isEmpty()) {
            return List.of();
        }
        List<Long> starts = review.offsetTargets(plan).startOffsets();
        return IntStream.range(0, starts.size())
                .filter(partition ->
                        starts.get(partition) > 0 && !plan.rewrites().containsKey(partition))
                .mapToObj(Integer::toString)
                .toList();
    }

    /** @param present that of the logs before they are rewritten, which moves their starts */
    private long leading(PushCost present) {
        return context.target().keepsHistory(review.copy(), review.source())
                ? present.leading()
                : review.offsetTargets(plan).startOffsets().stream()
                        .mapToLong(Long::longValue)
                        .sum();
    }

    /** The cost has not seen the gaps between its samples, or those that a rewrite brings back. */
    private boolean mayFill(PushCost present) {
        boolean unread = present.bytes() > WHOLLY_READ_BYTES
                || plan.hasPoint()
                || plan.files().size()
                        > (review.earlier().isEmpty() ? 0 : review.copy().logs().size());
        return present.fillers() > 0 || (unread && context.mirror().compacted(topic().name()));
    }

    private List<Notice> costs(PushCost present) {
        List<Notice> notices =
                new ArrayList<>(present.withLeading(leading(present)).delays());
        // The stop ends each log with a marker.
        notices.add(StatusCode.UNDO_MARKERS.of());
        return notices;
    }

    private static Notice counted(Notice notice, RemovalCount count) {
        return notice.with("bound", count.exact() ? null : "at most");
    }

    /** Counts the records below an offset of each partition, and those that the configs remove. */
    private CompletableFuture<RemovalCount> below(IntToLongFunction offsets, Map<String, String> configs) {
        if (review.earlier().isPresent()) {
            return completedFuture(RemovalCount.NONE);
        }
        Map<MirrorPartition, Long> starts = new LinkedHashMap<>();
        context.mirror().partitionsOf(topic()).forEach(id -> starts.put(id, offsets.applyAsLong(id.partition())));
        return context.leaders().countRemovals(starts, configs);
    }

    private CompletableFuture<RemovalCount> later() {
        IntToLongFunction ends =
                partition -> plan.rewrites().get(partition).rewind().endOffset();
        long offsets = IntStream.range(0, topic().partitions())
                .mapToLong(partition -> Math.max(0, plan.mirroredEnds().get(partition) - ends.applyAsLong(partition)))
                .sum();
        return below(partition -> plan.mirroredEnds().get(partition), KEEP_ALL)
                .thenCompose(all -> !all.exact() || review.earlier().isPresent()
                        ? completedFuture(new RemovalCount(offsets, false))
                        : below(ends, KEEP_ALL)
                                .thenApply(earlier -> new RemovalCount(
                                        Math.max(0, all.records() - earlier.records()), earlier.exact())));
    }

    private CompletableFuture<RemovalCount> restored() {
        UndoTarget.State source = review.source();
        boolean replaced = review.mistake().filter(Mistake::replacesTopic).isPresent();
        boolean compacted =
                !replaced && source.configs().isCompacted() && review.mistake().equals(Optional.of(Mistake.CONFIG));
        Map<String, String> configs = new TreeMap<>(KEEP_ALL);
        configs.put("cleanup.policy", compacted ? "compact" : "delete");
        List<MirrorPartition> prefixed = context.mirror().partitionsOf(topic()).stream()
                .filter(id -> plan.rewrites().containsKey(id.partition()))
                .toList();
        // Whether the source's cleaner has run is not known.
        return below(
                        partition -> replaced || partition >= source.logs().size()
                                ? Long.MAX_VALUE
                                : source.logs().get(partition).startOffset(),
                        configs)
                .thenApply(held -> new RemovalCount(
                        held.records(),
                        held.exact() && !compacted && !context.target().keepsHistory(review.copy(), source)))
                .thenCombine(
                        context.flow().each(prefixed, 1, id -> inFiles(id, FILE_BYTES_MAX / prefixed.size())),
                        (held, saved) -> saved.stream().reduce(held, RemovalCount::plus))
                .thenApply(count -> replaced || review.isHalted() ? count.plus(notMirroredBack()) : count);
    }

    /** The undo's stop takes these from the ranges of an earlier handover or undo. */
    private RemovalCount notMirroredBack() {
        return review.statuses().stream()
                .flatMap(status -> context.mirror().saved().keptOf(status.id()).stream()
                        .filter(range -> range.cause() == Cause.HANDOVER
                                && range.purpose().isOwned())
                        .flatMap(range -> range.from(status.log().orElseThrow().endOffset()).stream()))
                .map(range -> new RemovalCount(range.records(), range.isCounted()))
                .reduce(RemovalCount.NONE, RemovalCount::plus);
    }

    private CompletableFuture<RemovalCount> inFiles(MirrorPartition id, long bytesMax) {
        Prefix prefix = plan.rewrites().get(id.partition()).prefix();
        List<LogRewrite.SavedFile> files = prefix.files();
        return context.flow()
                .each(
                        IntStream.range(0, files.size()).boxed().toList(),
                        1,
                        index -> counted(id, files.get(index), prefix.endOf(index))
                                .map(count -> inFile(files.get(index), prefix.endOf(index), 1)
                                        .thenApply(readable -> count))
                                .orElseGet(
                                        () -> inFile(files.get(index), prefix.endOf(index), bytesMax / files.size())))
                .thenApply(counts -> counts.stream().reduce(RemovalCount.NONE, RemovalCount::plus));
    }

    /** Empty unless a range returns whole, and has its count. */
    private Optional<RemovalCount> counted(MirrorPartition id, LogRewrite.SavedFile file, long endOffset) {
        return context.mirror().saved().keptOf(id).stream()
                .filter(range ->
                        range.id().toString().equals(file.path()) && range.toOffset() <= endOffset && range.isCounted())
                .map(range -> new RemovalCount(range.records(), true))
                .findAny();
    }

    /** It reads at least the first batches. The headers do not show whether a transaction was aborted. */
    private CompletableFuture<RemovalCount> inFile(LogRewrite.SavedFile file, long endOffset, long bytesMax) {
        return context.flow()
                .iterate(
                        new FileScan(file.startOffset(), 0, RemovalCount.NONE, false),
                        scan -> scan.ended() || scan.offset() >= endOffset || scan.bytes() > bytesMax,
                        scan -> context.mirror()
                                .saved()
                                .read(file.node(), file.path(), scan.offset())
                                .thenApply(batches -> add(scan, batches, endOffset)))
                .handle((scan, failure) -> {
                    if (failure != null) {
                        throw new Halt(StatusCode.UNDO_FILE_UNAVAILABLE.of("reason", Texts.reason(failure)));
                    }
                    return scan.ended() || scan.offset() >= endOffset
                            ? scan.count()
                            : scan.count().plus(new RemovalCount(endOffset - scan.offset(), false));
                });
    }

    private static FileScan add(FileScan scan, ByteBuffer batches, long endOffset) {
        long offset = scan.offset();
        RemovalCount count = scan.count();
        for (BatchView batch : RecordBatches.of(batches)) {
            long offsets = Math.min(endOffset, batch.lastOffset() + 1) - Math.max(offset, batch.baseOffset());
            long records = batch.magic() < 2 ? offsets : BatchHeader.recordCount(batch.bytes(), 0);
            boolean dense = records == batch.lastOffset() + 1 - batch.baseOffset();
            if (offsets > 0 && !batch.control()) {
                count = count.plus(new RemovalCount(
                        Math.min(offsets, records), !batch.transactional() && (dense || offsets >= records)));
            }
            offset = batch.lastOffset() + 1;
        }
        return new FileScan(offset, scan.bytes() + batches.remaining(), count, !batches.hasRemaining());
    }
}
