package io.kagami.broker.bucket.round;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * What a listing says about the cluster's prefix. Two clusters under one prefix would collect each other's objects, so whichever finds a point
 * that it has not claimed takes a new one.
 *
 * @param newest the path of the last point
 * @param lost why the heads can no longer be trusted
 */
record Ownership(Optional<String> newest, Optional<Notice> lost) {
    /** Lists all claimed rounds, because a copy of the cluster may store its point late. It usually takes one request. */
    static Ownership of(ObjectStore store, BucketState bucket) throws BucketException {
        long from = bucket.claimedFrom();
        List<PointKey> points = list(store, bucket, from);
        if (points.isEmpty() && from > 0) {
            points = list(store, bucket, 0);
        }
        if (points.isEmpty()) {
            return new Ownership(
                    Optional.empty(),
                    bucket.progress().storedRound() == 0
                            ? Optional.empty()
                            : Optional.of(StatusCode.BACKUP_EMPTIED.of(bucket.prefix())));
        }
        PointKey last = points.get(points.size() - 1);
        return new Ownership(
                Optional.of(last.path()),
                isForeign(last, bucket)
                        ? Optional.of(StatusCode.BACKUP_FORKED.of(last.path()).with("prefix", bucket.prefix()))
                        : Optional.empty());
    }

    /** Ends with the first foreign point. */
    private static List<PointKey> list(ObjectStore store, BucketState bucket, long fromRound) throws BucketException {
        String directory = PointKey.directory(bucket.prefix());
        List<PointKey> points = new ArrayList<>();
        store.list(directory, directory + HexFormat.of().toHexDigits(fromRound), entry -> {
            Optional<PointKey> point = PointKey.parse(entry.key());
            point.ifPresent(points::add);
            return point.filter(key -> isForeign(key, bucket)).isEmpty();
        });
        return points;
    }

    private static boolean isForeign(PointKey point, BucketState bucket) {
        return point.round() >= bucket.claimedFrom()
                && !bucket.claims().contains(new BucketState.Claim(point.round(), point.nonce()));
    }
}
