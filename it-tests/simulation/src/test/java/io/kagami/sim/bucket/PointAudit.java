package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Violation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Reads each point as it arrives and compares it with its cluster's {@link Timeline}, and checks each deletion. A point whose upload is overtaken and
 * delayed for half the history may have expired on arrival, and is ignored.
 */
final class PointAudit {
    /** The keys that a fault has corrupted or lost. */
    final Set<String> damaged = new HashSet<>();

    final Set<Machine> frozen = new HashSet<>();
    final List<Timeline> clusters = new ArrayList<>();

    /** For each machine of a {@link CleanUp}, the prefixes that it may delete. */
    final Map<Machine, List<String>> deletable = new HashMap<>();

    private final SimBucket bucket;
    private final BucketMix mix;
    private final boolean wrongClocks;
    private final Consumer<BucketFact> facts;
    private final Map<String, Timeline> owners = new HashMap<>();
    private final List<Opened> unjudged = new ArrayList<>();

    /** By the key of the point or pin. */
    private final NavigableMap<String, Opened> retained = new TreeMap<>();

    /** @param logs without those that a damaged object hides */
    record Opened(
            Point point,
            ClusterImage image,
            Timeline cluster,
            long storedMs,
            Map<PartitionId, Contents> logs,
            Set<String> objects) {
        PointKey key() {
            return point.key();
        }

        long begunMs() {
            return cluster.timeOf(key().round());
        }

        TopicImage topic(PartitionId id) {
            return image.topic(id.topicId()).orElseThrow();
        }

        @Override
        public String toString() {
            return key().path() + " of " + begunMs() + " to " + storedMs + " ms";
        }
    }

    /** @param contents null if an object is damaged */
    private record Copy(Contents contents, Set<String> objects) {}

    PointAudit(SimBucket bucket, BucketMix mix, boolean wrongClocks, Consumer<BucketFact> facts) {
        this.wrongClocks = wrongClocks;
        this.bucket = bucket;
        this.mix = mix;
        this.facts = facts;
        bucket.onChange(this::onChange);
    }

    /** With the pinned ones, oldest first. */
    List<Opened> points(Timeline cluster) {
        return retained.values().stream()
                .filter(point -> point.cluster == cluster)
                .sorted(Comparator.comparingLong(point -> point.key().round()))
                .toList();
    }

    Optional<Opened> newestComplete(Timeline cluster) {
        return points(cluster).stream().filter(point -> point.key().complete()).reduce((older, newer) -> newer);
    }

    boolean isRetained(PointKey key) {
        return retained.values().stream().anyMatch(point -> point.key().equals(key));
    }

    boolean isIntact(Opened point) {
        return Collections.disjoint(point.objects, damaged);
    }

    Optional<Opened> userOf(String key) {
        return retained.values().stream()
                .filter(point -> point.objects.contains(key))
                .findFirst();
    }

    /** What salvages and handovers have pinned. All of it must be intact. */
    static Set<String> keptObjects(SimBucket bucket) {
        Set<String> objects = new HashSet<>();
        BucketReader reader = new BucketReader(bucket.view());
        try {
            for (Points.Pin pin : new Points(bucket.view()).pins()) {
                if (pin.name().startsWith(Points.keptPinName(""))) {
                    for (var head :
                            Point.load(bucket.view(), pin.path()).heads().entrySet()) {
                        objects.addAll(objectsOf(reader, head.getKey(), head.getValue()));
                        reader.read(
                                head.getKey(),
                                head.getValue(),
                                0,
                                head.getValue().offloadedEnd(),
                                (piece, batches) -> {});
                    }
                }
            }
        } catch (IOException e) {
            throw new Violation(Invariant.BUCKET_OBJECTS, "Pinned records cannot be read", e);
        }
        return objects;
    }

    private long nowMs() {
        return bucket.world.scheduler().nowMs();
    }

    private void onChange(SimBucket.Call call) {
        boolean put = call.operation() == SimBucket.Operation.PUT;
        if (SimBucket.isPin(call.key())) {
            if (put) {
                retained.values().stream()
                        .filter(point -> call.key().endsWith(point.key().path()))
                        .findFirst()
                        .ifPresent(point -> retained.put(call.key(), point));
            } else {
                retained.remove(call.key());
            }
            return;
        }
        Violation.require(!frozen.contains(call.machine()), Invariant.FROZEN, call::toString);
        String prefix = call.key().split("/", 2)[0];
        if (deletable.containsKey(call.machine())) {
            Violation.require(
                    !put && deletable.get(call.machine()).contains(prefix),
                    Invariant.BUCKET_OBJECTS,
                    () -> call + " changes the backup of a running cluster");
            retained.remove(call.key());
            requireUnused(call);
            return;
        }
        Timeline cluster = clusters.stream()
                .filter(each -> each.has(call.machine()))
                .findAny()
                .orElseThrow();
        Timeline owner = owners.computeIfAbsent(prefix, any -> cluster);
        Violation.require(owner == cluster, Invariant.BUCKET_OBJECTS, () -> call + " changes another cluster's object");
        if (put) {
            damaged.remove(call.key());
            PointKey.parse(call.key()).ifPresent(key -> onPoint(cluster, key));
        } else if (retained.containsKey(call.key())) {
            onExpiry(retained.remove(call.key()));
        } else {
            requireUnused(call);
            facts.accept(BucketFact.COLLECTED_OBJECT);
        }
    }

    private void requireUnused(SimBucket.Call deletion) {
        Optional<Opened> user = userOf(deletion.key());
        Violation.require(
                user.isEmpty(), Invariant.BUCKET_OBJECTS, () -> deletion + " takes an object of " + user.orElseThrow());
    }

    /** A clock that jumps ahead can add an interval to a point's age. */
    private void onExpiry(Opened point) {
        Violation.require(
                nowMs() - point.begunMs() >= mix.historyMs() / (wrongClocks ? 2 : 1)
                        && (!point.key().complete()
                                || bucket.points().stream()
                                        .anyMatch(other -> other.complete()
                                                && other.prefix()
                                                        .equals(point.key().prefix()))),
                Invariant.BUCKET_OBJECTS,
                () -> point + " is deleted too early, and leaves " + bucket.points());
        facts.accept(BucketFact.EXPIRED_POINT);
    }

    private void onPoint(Timeline cluster, PointKey key) {
        cluster.sample();
        Optional<Opened> previous = points(cluster).stream().reduce((older, newer) -> newer);
        boolean overtaken =
                previous.filter(point -> point.key().round() > key.round()).isPresent();
        if (overtaken && nowMs() - cluster.timeOf(key.round()) >= mix.historyMs() / 2) {
            return;
        }
        try {
            Opened opened = open(cluster, Point.load(bucket.view(), key.path()));
            bucket.world.note("POINT", opened + " names as behind " + opened.point.behind());
            retained.put(key.path(), opened);
            unjudged.add(opened);
            previous.filter(point -> !overtaken).ifPresent(point -> count(point.point, opened.point));
        } catch (IOException e) {
            throw new Violation(Invariant.BUCKET_OBJECTS, key.path() + " cannot be read: " + e.getMessage(), e);
        }
    }

    private void count(Point previous, Point point) {
        facts.accept(point.key().complete() ? BucketFact.COMPLETE_POINT : BucketFact.PARTIAL_POINT);
        point.heads().forEach((id, head) -> {
            BucketHead before = previous.head(id);
            if (head.endOffset() < before.endOffset()) {
                facts.accept(BucketFact.LOWERED_HEAD);
            }
            if (head.chunks().endOffset() > before.chunks().endOffset()) {
                facts.accept(head.chunks().recent().isEmpty() ? BucketFact.INDEX_PAGE : BucketFact.CHUNK);
            }
        });
    }

    private Opened open(Timeline cluster, Point point) throws IOException {
        Opened opened =
                new Opened(point, PointState.withoutSecrets(point), cluster, nowMs(), new TreeMap<>(), new TreeSet<>());
        BucketReader reader = new BucketReader(bucket.view());
        for (TopicImage topic : opened.image.topics().values()) {
            for (int number = 0; number < topic.partitions(); number++) {
                PartitionId id = new PartitionId(topic.id(), number);
                Copy copy = read(reader, id, point.head(id));
                opened.objects.addAll(copy.objects);
                if (copy.contents != null) {
                    opened.logs.put(id, copy.contents);
                }
            }
        }
        return opened;
    }

    private static Set<String> objectsOf(BucketReader reader, PartitionId id, BucketHead head) throws IOException {
        Set<String> objects = new HashSet<>();
        head.chunks().pages().forEach(page -> page.copies().forEach(copy -> objects.add(copy.path())));
        reader.layout(id, head, head.startOffset(), head.endOffset())
                .runs()
                .forEach(run -> objects.add(run.object().key().path()));
        return objects;
    }

    private Copy read(BucketReader reader, PartitionId id, BucketHead head) throws IOException {
        Set<String> objects = objectsOf(reader, id, head);
        List<RecordBatch> batches = new ArrayList<>();
        try {
            reader.read(id, head, head.startOffset(), head.endOffset(), (piece, bytes) -> MemoryRecords.readableRecords(
                            bytes)
                    .batches()
                    .forEach(batches::add));
            return new Copy(new Contents(head.startOffset(), head.endOffset(), batches), objects);
        } catch (BucketException e) {
            if (!damaged.contains(e.key())) {
                throw e;
            }
            objects.add(e.key());
            return new Copy(null, objects);
        }
    }

    /** Every partition must have had a leader since the last point, because a timeline lacks the last moments of a killed one until then. */
    void judge() {
        unjudged.forEach(point -> new PointVerdict(point, wrongClocks, facts).check());
        unjudged.clear();
    }
}
