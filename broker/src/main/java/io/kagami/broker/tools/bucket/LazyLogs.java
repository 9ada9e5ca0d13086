package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.ChunkPrefixes;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.log.LogPrefix;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Chooses the chunks that a recovery leaves in the bucket. From its first lost chunk on, a log is downloaded, which takes the missing batches from
 * other points or reports them.
 */
final class LazyLogs {
    /** The smallest logs are downloaded up to this sum, which takes about a second. A small cluster then needs neither the bucket nor a pin. */
    private static final int SMALL_LOGS_BYTES = 64 << 20;

    private static final int CHUNKS_PER_LISTING = 10_000;

    private final ObjectStore store;
    private final BucketReader reader;
    private final Point point;
    private final Download download;

    LazyLogs(ObjectStore store, Point point, Download download) {
        this.store = store;
        this.reader = new BucketReader(store);
        this.point = point;
        this.download = download;
    }

    /**
     * Returns what stays of each log that is not downloaded whole.
     *
     * @param onLoss gets the large logs that lack an object
     */
    Map<PartitionId, LogPrefix> choose(List<PartitionId> partitions, Consumer<PartitionId> onLoss) throws IOException {
        Map<PartitionId, BucketReader.Layout> layouts = download.map(
                large(partitions),
                id -> reader.layout(id, point.head(id), 0, point.head(id).chunkedEnd()));
        Set<ObjectRef> lost = lost(layouts.values().stream()
                .flatMap(layout -> layout.runs().stream())
                .map(ChunkRef::object)
                .toList());
        layouts.forEach((id, layout) -> {
            if (!layout.losses().isEmpty()
                    || layout.runs().stream().map(ChunkRef::object).anyMatch(lost::contains)) {
                onLoss.accept(id);
            }
        });
        Map<PartitionId, LogPrefix> prefixes = new TreeMap<>();
        download.map(layouts.keySet(), id -> prefix(id, layouts.get(id).runs(), lost))
                .forEach((id, prefix) -> prefix.ifPresent(present -> prefixes.put(id, present)));
        return prefixes;
    }

    private List<PartitionId> large(List<PartitionId> partitions) {
        List<PartitionId> large = new ArrayList<>();
        int roomBytes = SMALL_LOGS_BYTES;
        for (PartitionId id : partitions.stream()
                .sorted(Comparator.comparingLong(this::sizeOf))
                .toList()) {
            if (point.head(id).isOffloaded() || sizeOf(id) > roomBytes) {
                large.add(id);
            } else {
                roomBytes -= (int) sizeOf(id);
            }
        }
        return large;
    }

    private long sizeOf(PartitionId id) {
        return point.head(id).chunks().sizeInBytes();
    }

    /** The objects that the bucket does not list with their sizes. */
    private Set<ObjectRef> lost(List<ObjectRef> objects) throws IOException {
        List<List<ObjectRef>> ranges = new ArrayList<>();
        for (List<ObjectRef> ofCluster : objects.stream()
                .sorted(Comparator.comparingLong(
                                (ObjectRef object) -> object.key().round())
                        .thenComparing(object -> object.key().nonce(), Long::compareUnsigned))
                .collect(Collectors.groupingBy(object -> object.key().prefix()))
                .values()) {
            for (int from = 0; from < ofCluster.size(); from += CHUNKS_PER_LISTING) {
                ranges.add(ofCluster.subList(from, Math.min(ofCluster.size(), from + CHUNKS_PER_LISTING)));
            }
        }
        Set<ObjectRef> lost = new HashSet<>();
        download.map(ranges, this::unlisted).values().forEach(lost::addAll);
        return lost;
    }

    /** @param objects of one cluster, in the order of their keys */
    private List<ObjectRef> unlisted(List<ObjectRef> objects) throws BucketException {
        Map<String, ObjectRef> left = new HashMap<>();
        objects.forEach(object -> left.put(object.key().path(), object));
        ObjectKey first = objects.get(0).key();
        String last = objects.get(objects.size() - 1).key().path();
        store.list(
                ObjectKey.directory(first.prefix()),
                first.path().substring(0, first.path().length() - 1),
                entry -> {
                    left.computeIfPresent(
                            entry.key(),
                            (key, object) -> entry.sizeInBytes() == (long) object.batchBytes() + object.directoryBytes()
                                    ? null
                                    : object);
                    return entry.key().compareTo(last) < 0;
                });
        return List.copyOf(left.values());
    }

    private Optional<LogPrefix> prefix(PartitionId id, List<ChunkRef> chunks, Set<ObjectRef> lost)
            throws BucketException {
        BucketHead head = point.head(id);
        int intact = 0;
        long end = head.startOffset();
        while (intact < chunks.size()
                && chunks.get(intact).startOffset() == end
                && !lost.contains(chunks.get(intact).object())) {
            end = chunks.get(intact++).endOffset();
        }
        for (; intact > 0; intact--) {
            try {
                // Without timestamps, only a segment's file tells retention the age of the records.
                return ChunkPrefixes.prefix(
                                reader,
                                id,
                                head,
                                head.startOffset(),
                                chunks.get(intact - 1).endOffset())
                        .filter(prefix -> prefix.range().maxTimestampMs() >= 0);
            } catch (BucketException e) {
                e.requireLoss();
            }
        }
        return Optional.empty();
    }
}
