package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.cut.coordinator.CutRows.TopicCut;
import io.kagami.mirror.cut.coordinator.core.Bookmark;
import io.kagami.mirror.cut.coordinator.core.BookmarkReplay;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.mirror.source.SourceLogs;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.status.StatusCode;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Replays the source's internal topics from the stored cut's {@link Bookmark}, for one new tracker. Used on the mirror's loop only. */
final class BookmarkReader {
    private static final Logger LOG = LoggerFactory.getLogger(BookmarkReader.class);
    /** For each topic. A longer replay could take more time than the open transactions. */
    private static final long RECORDS_MAX = 1_000_000;

    private final SourceLogs sourceLogs;
    private final BookmarkReplay replay;
    private final long entriesMax;

    private BookmarkReader(SourceLogs sourceLogs, BookmarkReplay replay, long entriesMax) {
        this.entriesMax = entriesMax;
        this.sourceLogs = sourceLogs;
        this.replay = replay;
    }

    /** Gives the tracker its {@link BookmarkReplay}. After any failure the tracker starts without one, which is only slower. */
    static CompletableFuture<Void> read(
            MirrorContext mirror, SourceLogs sourceLogs, CutMembers members, StoredCut stored) {
        Bookmark bookmark = stored.bookmark().orElse(null);
        if (bookmark == null
                || !fits(bookmark.offsets(), members.offsets())
                || !fits(bookmark.states(), members.states())) {
            return CompletableFuture.completedFuture(null);
        }
        BookmarkReplay replay = new BookmarkReplay(unchanged(members.scope(), stored), stored.transactionalGroups());
        BookmarkReader reader =
                new BookmarkReader(sourceLogs, replay, mirror.options().cutEntriesMax());
        InternalRecords codec = mirror.internalRecords();
        BiConsumer<PartitionName, BatchView> offsets =
                (at, batch) -> replay.replay(at, InternalBatches.piece(batch), InternalBatches.offsets(codec, batch));
        BiConsumer<PartitionName, BatchView> states =
                (at, batch) -> InternalBatches.states(codec, batch, (state, offset) -> replay.replay(state));
        return reader.replay(members.offsets(), bookmark.offsets(), offsets)
                .thenCompose(read -> reader.replay(members.states(), bookmark.states(), states))
                .thenRun(() -> members.tracker().onReplayed(replay))
                .exceptionally(failure -> {
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log(
                                    "The commits since the stored cut cannot be read; the next cut waits for open transactions");
                    return null;
                });
    }

    private static boolean fits(Bookmark.Positions positions, CutScope.Topic topic) {
        return positions.topicId().equals(topic.topicId())
                && positions.byPartition().size() == topic.partitions();
    }

    private static Set<PartitionName> unchanged(CutScope scope, StoredCut stored) {
        Set<PartitionName> logs = new HashSet<>();
        for (CutScope.Topic topic : scope.topics()) {
            TopicCut cut = stored.topics().get(topic.name());
            if (cut != null
                    && cut.topicId().equals(topic.topicId())
                    && cut.forwardingIndex() == topic.forwardingIndex()) {
                topic.all().stream().limit(cut.partitions().size()).forEach(logs::add);
            }
        }
        return logs;
    }

    /** The ends come from ListOffsets, because a new leader's fetch responses can have an outdated high watermark. */
    private CompletableFuture<?> replay(
            CutScope.Topic topic, Bookmark.Positions start, BiConsumer<PartitionName, BatchView> reader) {
        Map<PartitionName, Long> positions = new LinkedHashMap<>();
        topic.all().forEach(at -> positions.put(at, start.byPartition().get(at.partition())));
        return sourceLogs
                .list(List.of(topic.all()), OffsetQuery.HIGH_WATERMARK, at -> false)
                .thenCompose(listed -> {
                    Map<PartitionName, SourceLogs.Offset> ends = listed.get(0);
                    positions.forEach((at, position) ->
                            requireRecords(at, position <= ends.get(at).offset()));
                    requireRoom(topic.all().stream()
                                    .mapToLong(at -> ends.get(at).offset() - positions.get(at))
                                    .sum()
                            <= RECORDS_MAX);
                    return sourceLogs
                            .read(
                                    topic.topicId(),
                                    positions,
                                    (at, from, batches) -> InternalBatches.read(at, from, batches, batch -> {
                                        reader.accept(at, batch);
                                        requireRoom(replay.size() <= entriesMax);
                                    }))
                            .thenRun(() -> positions.forEach((at, position) ->
                                    requireRecords(at, position >= ends.get(at).offset())));
                });
    }

    private static void requireRecords(PartitionName at, boolean present) {
        if (!present) {
            throw new Halt(StatusCode.CUT_RECORDS_MISSED.of("partition", InternalBatches.name(at)));
        }
    }

    private static void requireRoom(boolean fits) {
        if (!fits) {
            throw new Halt(StatusCode.CUT_TOO_LARGE.of());
        }
    }
}
