package io.kagami.sim.world;

import io.kagami.broker.bucket.format.PinnedLog;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.partition.Partition;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads kept ranges from the replicas' logs, and salvage files from the disks. It takes no simulated time, and uses none of the product's calls. */
public final class KeptCopies {
    private final World world;
    private final Supplier<ObjectStore> objects;

    /** What was last read of each range, for the moments in which none of its replicas is up. */
    private final Map<String, List<RecordBatch>> lastRead = new HashMap<>();

    private ClusterImage image;

    KeptCopies(World world, Supplier<ObjectStore> objects) {
        this.world = world;
        this.objects = objects;
    }

    /** Without the empty ones, in the order of their offsets. */
    public List<KeptRange> ranges() {
        image = Optional.ofNullable(world.image()).orElse(image);
        return image.topicIndex().keptRanges().stream()
                .filter(range -> !range.isEmpty())
                .sorted(Comparator.comparingLong(KeptRange::fromOffset).thenComparingLong(KeptRange::begunAtMs))
                .toList();
    }

    public List<KeptRange> rangesOf(String topic) {
        return ranges().stream()
                .filter(range -> range.origin().topic().equals(topic))
                .toList();
    }

    /** The batches of the entry's range or file, or of the range that the file has become. Empty if they are gone. */
    public List<RecordBatch> of(LedgerEntry entry) {
        KeptId id = entry.salvaged().keptId().orElse(null);
        if (id != null) {
            return ranges().stream()
                    .filter(range -> range.name().equals(id.range()))
                    .flatMap(range -> of(range, id.fromOffset(), id.toOffset()).stream())
                    .toList();
        }
        Path file = world.node(entry.salvaged().broker())
                .machine()
                .files()
                .getPath(entry.salvaged().path());
        if (!Files.exists(file)) {
            return ranges().stream()
                    .filter(range -> range.origin().topicId().equals(entry.topicId())
                            && range.origin().partition() == entry.partition())
                    .flatMap(range -> of(range, entry.firstOffset(), entry.lastOffset() + 1).stream())
                    .toList();
        }
        ByteBuffer bytes = ByteBuffer.wrap(NodeFiles.read(file));
        List<RecordBatch> batches = new ArrayList<>();
        PinnedRange.parse(bytes).ifPresent(pinned -> {
            addPinned(pinned, batches);
            bytes.position(pinned.header().remaining());
        });
        add(bytes, batches);
        return List.copyOf(batches);
    }

    public List<RecordBatch> of(KeptRange range) {
        return of(range, 0, Long.MAX_VALUE);
    }

    /** The batches with these offsets, and the markers of their transactions. */
    private List<RecordBatch> of(KeptRange range, long fromOffset, long toOffset) {
        long from = Math.max(fromOffset, range.fromOffset());
        long to = Math.min(toOffset, range.toOffset());
        List<RecordBatch> all = new ArrayList<>();
        range.pinned().ifPresent(pinned -> addPinned(pinned, all));
        world.nodes().stream()
                .filter(Node::ready)
                .flatMap(node -> onNode(node, range).stream())
                .max(Comparator.comparingLong(
                        batches -> batches.isEmpty() ? -1 : batches.getLast().lastOffset()))
                .ifPresent(batches -> lastRead.put(range.name(), batches));
        all.addAll(lastRead.getOrDefault(range.name(), List.of()));

        Set<Long> open = new HashSet<>();
        List<RecordBatch> selected = new ArrayList<>();
        for (RecordBatch batch : from < to ? all : List.<RecordBatch>of()) {
            boolean within = batch.lastOffset() >= from && batch.baseOffset() < to;
            if ((batch.isControlBatch() && open.remove(batch.producerId())) || within) {
                selected.add(batch);
            }
            if (within && batch.isTransactional() && !batch.isControlBatch()) {
                open.add(batch.producerId());
            }
        }
        return selected;
    }

    /** The batches of one replica's log. Empty if it has none that can be read now. */
    public Optional<List<RecordBatch>> onNode(Node node, KeptRange range) {
        Partition replica = node.partitions()
                .replica(KeptLogs.topicOf(range.name()), 0)
                .filter(Partition::readable)
                .orElse(null);
        if (replica == null) {
            return Optional.empty();
        }
        LogView view = replica.view();
        try {
            List<RecordBatch> batches =
                    new ArrayList<>(world.evicted(node, replica).batches(view).orElse(List.of()));
            new LogReader(view, LogReader.Check.ALL, 1 << 20)
                    .scan(view.localStartOffset(), view.endOffset(), bytes -> add(bytes, batches));
            return Optional.of(batches);
        } catch (IOException | StorageFault | IllegalArgumentException e) {
            world.note("EVENT", "node " + node.id() + " cannot supply " + range.id() + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    private void addPinned(PinnedRange range, List<RecordBatch> batches) {
        try {
            new PinnedLog(objects.get(), range.pin())
                    .forEach(range.fromOffset(), range.toOffset(), bytes -> add(bytes, batches));
        } catch (IOException e) {
            throw new Violation(Invariant.BUCKET_OBJECTS, range + " cannot be read", e);
        }
    }

    private static boolean add(ByteBuffer bytes, List<RecordBatch> batches) {
        for (RecordBatch batch : MemoryRecords.readableRecords(bytes.slice()).batches()) {
            batch.ensureValid();
            batches.add(batch);
        }
        return true;
    }
}
