package io.kagami.it.bench;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.it.support.BucketView;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The objects that were stored after one point, up to another. Each is one PUT, and the default history keeps them all.
 *
 * @param others chunks and index pages
 */
record Puts(long points, long packs, long others, long elapsedMs) {
    static Puts between(BucketView bucket, PointKey first, PointKey last) throws IOException {
        Set<ObjectKey> data = new HashSet<>();
        bucket.objects().forEach(object -> ObjectKey.parse(object.key()).ifPresent(data::add));
        data.removeIf(key -> key.round() <= first.round() || key.round() > last.round());
        int objects = data.size();
        List<PointKey> points = bucket.points().stream()
                .filter(key -> key.round() > first.round() && key.round() <= last.round())
                .toList();
        for (PointKey point : points) {
            bucket.read(point).heads().values().forEach(head -> head.tail().ifPresent(pack -> data.remove(pack.key())));
        }
        return new Puts(points.size(), objects - data.size(), data.size(), last.timeMs() - first.timeMs());
    }
}
