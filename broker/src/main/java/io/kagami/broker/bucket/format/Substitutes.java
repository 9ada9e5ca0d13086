package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Reads the offsets that a point has lost from the cluster's other points. A newer one has them if they were uploaded again, and an older one
 * has what was stored before the lost object. Thread-safe.
 */
public final class Substitutes {
    private static final int CACHED_POINTS = 16;

    private final Points points;
    private final BucketReader reader;
    private final String prefix;
    private final long ownRound;
    private final Function<PartitionId, BucketHead> own;
    private final Map<PointKey, Map<PartitionId, BucketHead>> cache = new LinkedHashMap<>(CACHED_POINTS, 0.75f, true);
    private final Set<PointKey> donors = new LinkedHashSet<>();
    private List<PointKey> history;

    private record Candidate(PointKey key, BucketHead head) {}

    public Substitutes(Points points, BucketReader reader, Point point) {
        this(points, reader, point.key().prefix(), point.key().round(), point::head);
    }

    private Substitutes(
            Points points, BucketReader reader, String prefix, long ownRound, Function<PartitionId, BucketHead> own) {
        this.points = points;
        this.reader = reader;
        this.prefix = prefix;
        this.ownRound = ownRound;
        this.own = own;
    }

    /** The heads that may have what a current one has lost, from the cluster that wrote the object. Each may be of another generation. */
    public static List<BucketHead> of(
            Points points, BucketReader reader, PartitionId partition, BucketHead head, BucketReader.Loss loss)
            throws BucketException {
        Optional<ObjectKey> key = ObjectKey.parse(loss.cause().key());
        return key.isEmpty()
                ? List.of()
                : new Substitutes(points, reader, key.get().prefix(), key.get().round(), any -> head)
                        .candidates(partition, loss).stream()
                                .map(Candidate::head)
                                .distinct()
                                .toList();
    }

    /** Uses only these points. */
    public synchronized Substitutes among(List<PointKey> keys) {
        history = keys.stream()
                .distinct()
                .sorted(Comparator.comparingLong(PointKey::round))
                .toList();
        return this;
    }

    /** The points that have supplied batches since the last call. */
    public synchronized List<PointKey> takeDonors() {
        List<PointKey> taken = List.copyOf(donors);
        donors.clear();
        return taken;
    }

    /** Passes on the batches from the start of the loss, without a gap, and returns the offset that they reach. */
    public long read(PartitionId partition, BucketReader.Loss loss, BucketReader.Sink sink) throws IOException {
        AtomicLong reached = new AtomicLong(loss.startOffset());
        for (Candidate candidate : candidates(partition, loss)) {
            BucketHead other = candidate.head;
            long to = Math.min(loss.endOffset(), other.endOffset());
            if (reached.get() < to && other.substitutes(own.apply(partition), reached.get(), to)) {
                try {
                    reader.read(partition, other, reached.get(), to, (piece, batches) -> {
                        sink.accept(piece, batches);
                        reached.set(piece.endOffset());
                        synchronized (this) {
                            donors.add(candidate.key);
                        }
                    });
                } catch (BucketException e) {
                    e.requireLoss();
                }
            }
        }
        return reached.get();
    }

    private synchronized List<Candidate> candidates(PartitionId partition, BucketReader.Loss loss)
            throws BucketException {
        if (history == null) {
            history = points.available(prefix);
        }
        List<Candidate> heads = new ArrayList<>();
        newest(partition, loss).ifPresent(heads::add);
        long round = ObjectKey.parse(loss.cause().key()).map(ObjectKey::round).orElse(ownRound);
        List<PointKey> before =
                history.stream().filter(key -> key.round() <= round).toList();
        // The point of the object's own round may need it already.
        for (PointKey key : before.subList(Math.max(0, before.size() - 2), before.size())) {
            Optional.ofNullable(heads(key).get(partition)).ifPresent(head -> heads.add(new Candidate(key, head)));
        }
        return heads;
    }

    /** A head that has ceased to have the range never has it again, which allows a binary search. */
    private Optional<Candidate> newest(PartitionId partition, BucketReader.Loss loss) throws BucketException {
        List<PointKey> left = new ArrayList<>(history);
        left.removeIf(key -> key.round() <= ownRound);
        Candidate found = null;
        for (int at = left.size() - 1; !left.isEmpty(); at = left.size() / 2) {
            Map<PartitionId, BucketHead> heads = heads(left.get(at));
            BucketHead head = heads.get(partition);
            if (heads.isEmpty()) {
                left.remove(at);
            } else if (head != null && head.substitutes(own.apply(partition), loss.startOffset(), loss.endOffset())) {
                found = new Candidate(left.get(at), head);
                left = left.subList(at + 1, left.size());
            } else {
                left = left.subList(0, at);
            }
        }
        return Optional.ofNullable(found);
    }

    /** Empty if the point itself is lost. */
    private Map<PartitionId, BucketHead> heads(PointKey key) throws BucketException {
        if (!cache.containsKey(key)) {
            if (cache.size() == CACHED_POINTS) {
                cache.remove(cache.keySet().iterator().next());
            }
            try {
                cache.put(key, points.read(key).heads());
            } catch (BucketException e) {
                e.requireLoss();
                cache.put(key, Map.of());
            }
        }
        return cache.get(key);
    }
}
