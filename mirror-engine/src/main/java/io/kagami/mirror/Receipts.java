package io.kagami.mirror;

import io.kagami.mirror.GroupComparison.Row;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.core.Receipt.GroupReceipt;
import io.kagami.mirror.core.Receipt.PartitionReceipt;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.core.StopFigures;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.StopMarks;
import io.kagami.protocol.Causes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the receipt of each stop once all partitions of the topic are writable; the first that was ever written of a stop counts. All but the source's figures is read from
 * what is durable, so that a receipt can be written after a crash as well. Loop only.
 */
final class Receipts {
    private static final Logger LOG = LoggerFactory.getLogger(Receipts.class);
    private static final long PAUSE_FIRST_MS = 100;
    private static final long PAUSE_MAX_MS = 5_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final LateEnds ends;
    private final Syncs syncs;
    private final Consumer<String> written;
    private final Map<String, Receipt> latest = new HashMap<>();
    private final Set<Key> inWork = new HashSet<>();
    private boolean closed;

    private record Key(Uuid topicId, long stopId) {}

    /** What is read of one partition. */
    private record Gathered(MirrorPart part, LastPosition position, StopMarks marks, String trouble) {}

    /**
     * @param written a receipt of this topic is there now
     */
    Receipts(MirrorContext mirror, SourceCluster source, LateEnds ends, Syncs syncs, Consumer<String> written) {
        this.mirror = mirror;
        this.source = source;
        this.ends = ends;
        this.syncs = syncs;
        this.written = written;
    }

    /** Before the fetcher goes: what is known of the source. Begun anew, a stop keeps what it knew. */
    static void remember(MirrorContext mirror, MirrorPart part) {
        long stopId = mirror.cluster()
                .topic(part.id.topic())
                .map(LocalTopic::desiredIndex)
                .orElse(0L);
        if (part.figuresOf == stopId) {
            return;
        }
        part.figuresOf = stopId;
        part.figures = StopFigures.UNKNOWN;
        part.figuresStale = part.drainedAt == null && !Descriptions.isCurrent(mirror, part);
        if (part.drainedAt != null) {
            part.figures = part.drainedAt;
            part.drainedAt = null;
            return;
        }
        Optional<Position> local = mirror.local().position(part.id);
        // A poll proves a backlog, but not its absence: a diverged log can have the same end offset.
        boolean polled = local.isPresent()
                && part.polledAtMs > Descriptions.measuredAtMs(part)
                && part.polledEnd > local.get().endOffset();
        long sourceEnd = polled ? part.polledEnd : part.sourceEnd;
        if (sourceEnd < 0 || local.isEmpty()) {
            return;
        }
        Position at = local.get();
        long offsets = at.endOffset() - at.startOffset();
        long measuredAtMs = polled ? part.polledAtMs : Descriptions.measuredAtMs(part);
        boolean hadAll = at.endOffset() >= sourceEnd;
        // of a partition that has failed or is paused nobody has asked since, and what made it fail may be missing
        // records
        boolean hasAll = hadAll && part.failure == null && part.wantFetch;
        part.figures = new StopFigures(
                hadAll && !hasAll ? -1 : sourceEnd,
                measuredAtMs,
                hasAll ? Math.max(part.hadAllAtMs, measuredAtMs) : part.hadAllAtMs,
                offsets == 0 ? -1 : (double) at.sizeInBytes() / offsets,
                part.wantFetch && !Descriptions.isCurrent(mirror, part));
    }

    /** Of the topic's last stop; null while there is none. */
    Receipt of(LocalTopic topic) {
        Receipt receipt = latest.get(topic.name());
        boolean same = receipt != null
                && receipt.stopId() == topic.desiredIndex()
                && receipt.topicId().equals(topic.topicId());
        return same ? receipt : null;
    }

    /** All partitions of the topic are writable. */
    void stopped(LocalTopic topic, List<MirrorPart> parts) {
        Key key = new Key(topic.topicId(), topic.desiredIndex());
        if (of(topic) == null && inWork.add(key)) {
            ends.find(topic, parts, () -> syncs.groupOffsets(topic, groups -> attempt(topic, parts, groups, key, 1)));
        }
    }

    private void attempt(LocalTopic topic, List<MirrorPart> parts, List<Row> groups, Key key, int attempt) {
        if (closed) {
            return;
        }
        source.onLoop(
                gathered(parts, key.stopId())
                        .thenComposeAsync(
                                all -> mirror.ledger().add(receipt(topic, all, groups)), mirror.turns()::post),
                receipt -> {
                    Failpoint.reached("stop:after-receipt");
                    inWork.remove(key);
                    latest.put(topic.name(), receipt);
                    syncs.receiptWritten(topic.name());
                    written.accept(topic.name());
                },
                failure -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", topic.name())
                            .addKeyValue("reason", SourceCluster.text(failure))
                            .log("The receipt of a stop could not be written; trying again");
                    long pause = RetryPolicy.backoffMs(
                            attempt,
                            PAUSE_FIRST_MS,
                            PAUSE_MAX_MS,
                            mirror.turns().jitter());
                    mirror.turns().after(pause, () -> attempt(topic, parts, groups, key, attempt + 1));
                });
    }

    private CompletionStage<List<Gathered>> gathered(List<MirrorPart> parts, long stopId) {
        List<CompletableFuture<Gathered>> all = new ArrayList<>();
        for (MirrorPart part : parts) {
            all.add(gather(part, stopId).toCompletableFuture());
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    private CompletionStage<Gathered> gather(MirrorPart part, long stopId) {
        Optional<LastPosition> position = Stopping.stored(mirror, source, part.id, stopId);
        return position.isEmpty()
                ? CompletableFuture.completedFuture(new Gathered(part, null, null, null))
                : mirror.local()
                        .stopMarks(part.id, position.get().endOffset())
                        .handle((found, failure) -> new Gathered(
                                part,
                                position.get(),
                                found,
                                failure == null ? null : "its log cannot be read: " + text(failure)));
    }

    private static String text(Throwable failure) {
        return SourceCluster.text(Causes.of(failure));
    }

    private Receipt receipt(LocalTopic topic, List<Gathered> all, List<Row> offsets) {
        List<PartitionReceipt> partitions = new ArrayList<>();
        List<GroupReceipt> groups = offsets.stream()
                .map(row -> new GroupReceipt(
                        row.group(), row.at().partition(), row.offset(), row.ageMs(), row.difference()))
                .sorted(Comparator.comparingInt(GroupReceipt::partition).thenComparing(GroupReceipt::group))
                .toList();
        long stoppedAtMs = -1;
        for (Gathered each : all) {
            LastPosition position = each.position();
            String trouble = each.trouble();
            if (position != null && position.stopId() != topic.desiredIndex()) {
                trouble = "nothing was mirrored since the stop before";
            }
            if (each.part().failure != null) {
                String failed = "it had failed: " + each.part().failure;
                trouble = trouble == null ? failed : trouble + "; " + failed;
            }
            stoppedAtMs = Math.max(stoppedAtMs, position == null ? -1 : position.stoppedAtMs());
            StopMarks marks = each.marks() == null ? new StopMarks(-1, List.of(), -1) : each.marks();
            int number = each.part().id.partition();
            partitions.add(each.part()
                    .figures
                    .receipt(
                            number,
                            position,
                            marks.lastTimestampMs(),
                            marks.endOffset(),
                            marks.aborted(),
                            source.pinned() != null,
                            trouble));
        }
        partitions.sort(Comparator.comparingInt(PartitionReceipt::partition));
        return new Receipt(
                mirror.name(),
                topic.name(),
                topic.topicId(),
                topic.desiredIndex(),
                source.pinned(),
                stoppedAtMs < 0 ? mirror.turns().nowMs() : stoppedAtMs,
                topic.permits().contains(Permit.DRAIN),
                topic.permits().contains(Permit.FORCE),
                partitions,
                groups,
                differences(topic));
    }

    /** What a receipt written now would name. */
    List<String> differences(LocalTopic topic) {
        List<String> differences = new ArrayList<>(syncs.differences(topic.name()));
        int partitions = source.partitions(topic.name());
        if (partitions > topic.partitions()) {
            differences.add(
                    "the source has " + partitions + " partitions, of which " + topic.partitions() + " were mirrored");
        }
        return differences;
    }

    void close() {
        closed = true;
    }
}
