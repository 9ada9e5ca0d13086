package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.collect.OtherCopy;
import io.kagami.broker.bucket.format.Heartbeats;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * Proves that a cluster's backup or {@linkplain Points#inheritedPinName pin} can be removed. A cluster that has stopped writing may only be down
 * for now, so the records that it has only in the bucket must also be in the backup of a cluster that is still writing. Nobody can delete that
 * backup meanwhile. The same holds for all records of a recovered copy, and for the topics that a recovery has left out.
 */
final class DiscardChecks {
    private static final int QUIET_INTERVALS = 4;
    private static final long QUIET_MS_MIN = 60_000;
    private static final String AWAIT_POINT =
            " After a recovery, wait until the new cluster has taken over and stored a point.";

    private final BucketSession session;
    private final String cluster;
    private final List<PointKey> points;
    private final List<Points.Pin> inherited;
    private final OptionalLong writtenMs;
    private final long nowMs;
    private final Map<PointKey, Optional<Point>> loaded = new HashMap<>();

    /** Null until they are listed. */
    private List<List<PointKey>> writers;

    /**
     * @param points the cluster's
     * @param objectTimes when its objects were written
     */
    DiscardChecks(BucketSession session, String cluster, List<PointKey> points, LongSummaryStatistics objectTimes)
            throws BucketException {
        this.session = session;
        this.cluster = cluster;
        this.points = points;
        this.inherited = session.points().pinsNamed(Points.inheritedPinName(cluster));
        Heartbeats heartbeats = new Heartbeats(session.store());
        this.nowMs = heartbeats.nowMs(cluster);
        OptionalLong heartbeatMs = heartbeats.lastMs(cluster);
        this.writtenMs = objectTimes.getCount() == 0
                ? heartbeatMs
                : OptionalLong.of(Math.max(objectTimes.getMax(), heartbeatMs.orElse(0)));
    }

    void requireQuiet() throws BucketException {
        // A cluster without points most likely has the interval of the one that it was recovered from.
        long quietMs = quietMs(
                points.isEmpty() && !inherited.isEmpty()
                        ? session.points().list(inherited.get(0).point().prefix())
                        : points);
        if (writtenMs.isPresent() && nowMs - writtenMs.getAsLong() < quietMs) {
            throw new CommandRefused("The cluster " + Printable.of(cluster) + " is still writing: its last object is "
                    + Times.duration(Math.max(0, nowMs - writtenMs.getAsLong()))
                    + " old. If you want to discard it, stop it, and try again when it has written nothing for "
                    + Times.duration(quietMs) + ".");
        }
    }

    private long quietMs(List<PointKey> history) {
        return Math.max(
                QUIET_MS_MIN,
                QUIET_INTERVALS * Report.intervalMs(history, session.config().intervalMs()));
    }

    /** This is the only check that {@code --accept-loss} skips. */
    void requireOtherCopy() throws BucketException {
        if (writtenMs.isEmpty()) {
            throw refusal("The bucket does not show whether the cluster " + Printable.of(cluster)
                    + " is running, because it has never written to it.");
        }
        if (!points.isEmpty()) {
            Point newest = require(points.get(points.size() - 1));
            List<Point> relatives = relatives(newest);
            // A successor may have truncated what its predecessor had, but a recovered copy is no predecessor of its
            // original.
            if (!relatives.isEmpty()
                    && relatives.stream().allMatch(other -> recoveryIndex(other) < recoveryIndex(newest))) {
                requireCopies(
                        newest, BucketHead::endOffset, " It is a recovered copy, whose original lacks those records.");
            } else {
                requireCopies(newest, BucketHead::offloadedEnd, AWAIT_POINT);
            }
            requireTopics(newest, relatives);
            return;
        }
        for (Points.Pin pin : inherited) {
            if (writers().stream().noneMatch(history -> history.contains(pin.point()))) {
                // The recovery may have left any chunk of the point in the bucket.
                requireCopies(require(pin.point()), BucketHead::chunkedEnd, AWAIT_POINT);
            }
        }
    }

    /** A sentence that names the topics whose only backup would be deleted, or nothing. */
    String lastBackup() throws BucketException {
        if (points.isEmpty()) {
            return "";
        }
        Optional<Point> newest = read(points.get(points.size() - 1));
        if (newest.isEmpty()) {
            return " It may be the last backup of that cluster's records.";
        }
        Set<PartitionId> uncopied = uncopied(newest.get(), BucketHead::endOffset);
        return uncopied.isEmpty()
                ? ""
                : " It has records of " + topics(newest.get(), uncopied) + " that no running cluster's backup has.";
    }

    /** Empty, with a warning, if the point is lost or a later release has stored it. */
    private Optional<Point> read(PointKey key) throws BucketException {
        if (!loaded.containsKey(key)) {
            loaded.put(key, load(key));
        }
        return loaded.get(key);
    }

    private Optional<Point> load(PointKey key) throws BucketException {
        String reason;
        try {
            Point point = session.points().read(key);
            PointState.imageOf(point);
            return Optional.of(point);
        } catch (IllegalStateException e) {
            reason = Texts.reason(e);
        } catch (BucketException e) {
            reason = (e.kind() == BucketException.Kind.UNSUPPORTED ? e : e.requireLoss()).getMessage();
        }
        session.err().println("Warning: " + Printable.of(key.path()) + " is unreadable: " + Printable.text(reason));
        return Optional.empty();
    }

    private Point require(PointKey key) throws BucketException {
        return read(key)
                .orElseThrow(() -> refusal("The cluster " + Printable.of(cluster)
                        + " may have records only in the bucket, because its point is unreadable."));
    }

    private void requireCopies(Point point, ToLongFunction<BucketHead> end, String advice) throws BucketException {
        Set<PartitionId> uncopied = uncopied(point, end);
        if (!uncopied.isEmpty()) {
            throw refusal("The cluster " + Printable.of(cluster) + " may have records of " + topics(point, uncopied)
                    + " only in the bucket, and no running cluster's backup has them all." + advice);
        }
    }

    /** @param end the offset below which a head's records need a copy */
    private Set<PartitionId> uncopied(Point point, ToLongFunction<BucketHead> end) throws BucketException {
        Map<PartitionId, BucketHead> uncopied = userHeads(point);
        uncopied.values().removeIf(head -> end.applyAsLong(head) <= head.startOffset());
        if (!uncopied.isEmpty()) {
            for (Point relative : relatives(point)) {
                uncopied.keySet().removeAll(new OtherCopy(session.store(), point, relative).covered(uncopied, end));
            }
        }
        return uncopied.keySet();
    }

    /** A recovery of some topics looks like a successor, but leaves this backup as the only copy of the others. */
    private void requireTopics(Point point, List<Point> relatives) {
        Map<PartitionId, BucketHead> absent = userHeads(point);
        absent.values().removeIf(head -> head.endOffset() <= head.startOffset());
        relatives.forEach(other -> absent.keySet().removeAll(other.heads().keySet()));
        if (!relatives.isEmpty() && !absent.isEmpty()) {
            throw refusal("The backup of " + Printable.of(cluster) + " has the only copy of "
                    + topics(point, absent.keySet()) + ". Recover those topics first.");
        }
    }

    /** The newest points of the running clusters that have a topic of this point. */
    private List<Point> relatives(Point point) throws BucketException {
        Set<PartitionId> partitions = userHeads(point).keySet();
        List<Point> relatives = new ArrayList<>();
        for (List<PointKey> history : writers()) {
            read(history.get(history.size() - 1))
                    .filter(newest ->
                            !Collections.disjoint(partitions, newest.heads().keySet()))
                    .ifPresent(relatives::add);
        }
        return relatives;
    }

    /** Each recovery raises it. */
    private static long recoveryIndex(Point point) {
        return PointState.withoutSecrets(point).incidents().recoveryIndex();
    }

    private static Map<PartitionId, BucketHead> userHeads(Point point) {
        Optional<ClusterImage> image = PointState.imageOf(point);
        Map<PartitionId, BucketHead> heads = new TreeMap<>(point.heads());
        heads.keySet().removeIf(id -> OwnTopics.holdsState(topicOf(image, id)));
        return heads;
    }

    /** The points of each other cluster that is still storing them. */
    private List<List<PointKey>> writers() throws BucketException {
        if (writers != null) {
            return writers;
        }
        writers = new ArrayList<>();
        for (String prefix : session.points().directories()) {
            List<PointKey> history = new ArrayList<>();
            LongSummaryStatistics times = new LongSummaryStatistics();
            session.store().list(PointKey.directory(prefix), "", entry -> {
                PointKey.parse(entry.key()).ifPresent(key -> {
                    history.add(key);
                    times.accept(entry.modifiedMs());
                });
                return true;
            });
            if (!prefix.equals(cluster) && !history.isEmpty() && nowMs - times.getMax() < quietMs(history)) {
                writers.add(history);
            }
        }
        return writers;
    }

    private static String topics(Point point, Collection<PartitionId> partitions) {
        Optional<ClusterImage> image = PointState.imageOf(point);
        return Texts.named(
                partitions.stream()
                        .map(id -> topicOf(image, id))
                        .distinct()
                        .sorted()
                        .toList(),
                Printable::of);
    }

    private static String topicOf(Optional<ClusterImage> image, PartitionId id) {
        return image.flatMap(known -> known.topic(id.topicId()))
                .map(TopicImage::name)
                .orElseGet(id.topicId()::toString);
    }

    private static CommandRefused refusal(String cause) {
        return new CommandRefused(
                cause + " Add --accept-loss only if that cluster will never run again, and nobody needs its records.");
    }
}
