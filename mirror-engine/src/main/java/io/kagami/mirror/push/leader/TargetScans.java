package io.kagami.mirror.push.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.push.Fillers.Range;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.TargetReplicas;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.RecordCursor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Reads the target's logs for sweeps, which need none of this cluster's records. Used on the mirror's loop only. */
final class TargetScans {
    /** Bounds the memory of the {@link KeyDigest}s. */
    private static final int DIGESTS_AT_ONCE = 2;

    private static final int PROBES_AT_ONCE = 4;
    private static final int PROBE_BYTES = 256 << 10;

    /**
     * @param lastFiller -1 if the range has none
     * @param padded whether that filler is padded
     */
    record Digest(long value, long lastFiller, boolean padded) {}

    private record Probe(long offset, boolean blocked) {}

    private final PushContext context;
    private final Flow.Gate digests;
    private final Flow.Gate probes;

    TargetScans(PushContext context) {
        this.context = context;
        this.digests = new Flow.Gate(context.flow(), DIGESTS_AT_ONCE);
        this.probes = new Flow.Gate(context.flow(), PROBES_AT_ONCE);
    }

    /**
     * Reads the leader's log. The cleaner may run meanwhile.
     *
     * @param tombstoneOffset as for a {@link KeyDigest}
     * @param wanted the scan fails once this is false
     */
    CompletableFuture<Digest> digest(SourceKey key, Range range, long tombstoneOffset, BooleanSupplier wanted) {
        return digests.run(() -> {
            KeyDigest keys = new KeyDigest(KeyDigest.SLOTS_MAX, tombstoneOffset);
            AtomicLong lastFiller = new AtomicLong(-1);
            AtomicBoolean padded = new AtomicBoolean();
            Consumer<RecordCursor> each = record -> {
                if (FillerRecords.isFiller(record)) {
                    lastFiller.lazySet(record.offset());
                    padded.lazySet(FillerRecords.isPadded(record));
                } else {
                    keys.add(record);
                }
            };
            return context.flow()
                    .iterate(
                            false,
                            complete -> complete,
                            incomplete -> pass(key, range, each, wanted).thenApply(end -> keys.endPass()))
                    .thenApply(complete -> new Digest(keys.value(), lastFiller.get(), padded.get()));
        });
    }

    /** Whether the leader's log has a record with this key in the range. */
    CompletableFuture<Boolean> hasKey(SourceKey key, Range range, ByteBuffer recordKey, BooleanSupplier wanted) {
        AtomicBoolean found = new AtomicBoolean();
        Consumer<RecordCursor> each = record -> {
            if (recordKey.equals(record.key())) {
                found.set(true);
            }
        };
        return digests.run(() -> pass(key, range, each, wanted)).thenApply(end -> found.get());
    }

    private CompletableFuture<Long> pass(
            SourceKey key, Range range, Consumer<RecordCursor> each, BooleanSupplier wanted) {
        return context.flow().iterate(range.from(), offset -> offset >= range.to(), offset -> {
            if (!wanted.getAsBoolean()) {
                throw TargetCheck.notYet("the sweep was interrupted");
            }
            return context.comparer().read(key, offset, range.to(), read -> {
                visit(read.batches(), new Range(offset, read.nextOffset()), each);
                return completedFuture(read.nextOffset());
            });
        });
    }

    /** Completes with the offset up to which the replica has no filler in the range. */
    CompletableFuture<Long> probe(int broker, PartitionName at, Range range) {
        TargetReplicas replicas = new TargetReplicas(context.client());
        return context.flow()
                .iterate(
                        new Probe(range.from(), false),
                        probe -> probe.blocked() || probe.offset() >= range.to(),
                        probe -> probes.run(() -> replicas.read(broker, at, probe.offset(), (int)
                                        Math.min(PROBE_BYTES, range.to() - probe.offset()))
                                .thenApplyAsync(
                                        bytes -> firstFiller(
                                                Batches.of(bytes, next -> List.of(), probe.offset()),
                                                new Range(probe.offset(), range.to())),
                                        context.mirror().pushes().readers())))
                .thenApply(Probe::offset);
    }

    private static Probe firstFiller(Batches read, Range range) {
        AtomicLong first = new AtomicLong(Long.MAX_VALUE);
        visit(
                read.all().stream()
                        .filter(Batches.Batch::visible)
                        .map(Batches.Batch::view)
                        .toList(),
                range,
                record -> {
                    if (record.offset() < first.get() && FillerRecords.isFiller(record)) {
                        first.set(record.offset());
                    }
                });
        return new Probe(
                Math.min(first.get(), read.nextOffset()),
                first.get() < range.to() || read.nextOffset() <= range.from());
    }

    private static void visit(List<BatchView> batches, Range range, Consumer<RecordCursor> each) {
        try (Decompression decompression = new Decompression()) {
            for (BatchView batch : batches) {
                RecordCursor record = Decompression.openIfSmall(batch).orElseGet(() -> decompression.openLarge(batch));
                while (record.next() && record.offset() < range.to()) {
                    if (record.offset() >= range.from()) {
                        each.accept(record);
                    }
                }
            }
        }
    }
}
