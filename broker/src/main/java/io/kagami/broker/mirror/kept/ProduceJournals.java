package io.kagami.broker.mirror.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.JournalPiece;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Stores the journals of {@code kagami salvage produce}, whose bytes only that command understands. All ranges of a partition's name share one log
 * of them, because ranges can overlap. It is the log of a range that stays empty, so it is replicated and backed up, but never listed. Thread-safe;
 * nothing blocks.
 */
public final class ProduceJournals {
    public static final int PIECE_BYTES_MAX = 512 << 10;

    private static final Purpose PURPOSE = Purpose.ownedBy(Cause.TAIL, -2);
    private static final long NAME_BITS = 0xffff_ffff_ffffL;

    /** @param endOffset of the log, which the pieces may not reach yet */
    public record Page(List<JournalPiece> pieces, long endOffset) {}

    private final Cluster cluster;
    private final KeptStore store;
    private final RangeWriter writer;
    private final InstantSource clock;

    ProduceJournals(RangeWriter writer) {
        this.cluster = writer.cluster();
        this.store = writer.store();
        this.writer = writer;
        this.clock = writer.clock();
    }

    /** Whether the range has the journals of records that are still kept. */
    static boolean isNeeded(KeptRange range, ClusterImage image) {
        MirrorPartition origin = range.origin();
        return range.purpose().equals(PURPOSE)
                && Stream.of(
                                image.topicIndex().keptRangesOf(KeptStore.idOf(origin)),
                                image.topicIndex().keptRanges())
                        .flatMap(ranges -> ranges.stream())
                        .anyMatch(other -> !other.isEmpty()
                                && other.origin().partition() == origin.partition()
                                && other.origin().topic().equals(origin.topic()));
    }

    /** Every node derives the same name, so only one of them can create the log. */
    private static Uuid idOf(MirrorPartition origin, Uuid random) {
        long hash = UUID.nameUUIDFromBytes((origin.topic() + "/" + origin.partition()).getBytes(UTF_8))
                .getLeastSignificantBits();
        return new Uuid(random.getMostSignificantBits(), hash & NAME_BITS);
    }

    private static String nameOf(MirrorPartition origin) {
        return KeptLogs.nameOf(idOf(origin, Uuid.ZERO_UUID));
    }

    /** Empty while the partition has no journal. It differs after the journals have been deleted. */
    Optional<Uuid> logOf(MirrorPartition origin) {
        return KeptLogs.topic(cluster.image(), nameOf(origin)).map(TopicImage::id);
    }

    /** The next replicated pieces. If this node's metadata lags, it can find no log; an append at its offset 0 then fails. */
    public CompletableFuture<Page> read(MirrorPartition origin, long offset) {
        String name = nameOf(origin);
        if (store.find(name).isEmpty()) {
            return completedFuture(new Page(List.of(), 0));
        }
        return store.atLeader(
                name,
                leader -> leader.end(name)
                        .thenCompose(end -> leader.commit(name, 0, -1)
                                .thenCompose(committed -> leader.read(name, offset))
                                .thenApply(batches ->
                                        new Page(pieces(batches, offset, end.endOffset()), end.endOffset()))));
    }

    private List<JournalPiece> pieces(ByteBuffer batches, long fromOffset, long toOffset) {
        return RecordBatches.of(batches).stream()
                .flatMap(batch -> batch.records(0).stream())
                .filter(record -> fromOffset <= record.offset() && record.offset() < toOffset)
                .map(this::piece)
                .toList();
    }

    private JournalPiece piece(RecordView record) {
        ByteBuffer value = record.value().slice();
        return new JournalPiece(
                record.offset(),
                Math.max(0, clock.millis() - record.timestamp()),
                UTF_8.decode(record.key().duplicate()).toString(),
                value.getLong(),
                value.slice());
    }

    /** Completes when the piece is replicated. It fails with PRODUCER_FENCED if another piece has the offset, or the log ends before it. */
    public CompletableFuture<Void> append(
            MirrorPartition origin, long offset, String journal, long position, ByteBuffer bytes) {
        String name = nameOf(origin);
        ByteBuffer value = ByteBuffer.allocate(Long.BYTES + bytes.remaining())
                .putLong(position)
                .put(bytes.duplicate())
                .flip();
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .append(clock.millis(), UTF_8.encode(journal), value, List.of())
                .build();
        return create(origin)
                .thenCompose(created -> store.atLeader(name, leader -> leader.appendOwn(name, offset, batch)))
                .exceptionallyCompose(failure -> has(failure, Errors.INVALID_REQUEST)
                        ? requireAppended(origin, new JournalPiece(offset, 0, journal, position, bytes))
                        : failedFuture(failure));
    }

    /** An attempt before an election may have appended it. */
    private CompletableFuture<Void> requireAppended(MirrorPartition origin, JournalPiece own) {
        return read(origin, own.offset()).thenAccept(page -> {
            if (page.pieces().stream()
                    .limit(1)
                    .noneMatch(found -> found.offset() == own.offset()
                            && found.journal().equals(own.journal())
                            && found.position() == own.position()
                            && found.bytes().equals(own.bytes()))) {
                throw new Refused(
                        Errors.PRODUCER_FENCED.code(),
                        "another command is producing kept records of " + origin.topic() + "-" + origin.partition()
                                + "; repeat this one when that has ended");
            }
        });
    }

    private CompletableFuture<?> create(MirrorPartition origin) {
        if (logOf(origin).isPresent()) {
            return completedFuture(null);
        }
        return writer.create(
                        idOf(origin, Platform.current().randomUuid()),
                        new RangeWriter.Request(origin, PURPOSE, 0, 0),
                        Optional.empty(),
                        Optional.empty())
                .thenRun(() -> {})
                .exceptionallyCompose(failure -> has(failure, Errors.TOPIC_ALREADY_EXISTS)
                        ? cluster.barrier().thenRun(() -> {})
                        : failedFuture(failure));
    }

    private static boolean has(Throwable failure, Errors error) {
        return Refused.codeOf(Causes.of(failure)) == error.code();
    }
}
