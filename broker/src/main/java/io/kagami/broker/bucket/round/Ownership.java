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
    /**
     * Lists all claimed rounds, because a copy of the cluster may store its point late. It usually takes one request.
     *
     * @param recoveryIndex a recovery of the quorum has dropped the claims below it
     */
    static Ownership of(ObjectStore store, BucketState bucket, long recoveryIndex) throws BucketException {
        long from = bucket.claimedFrom();
        List<PointKey> points = list(store, bucket, from);
        if (points.isEmpty() && from > 0) {
            points = list(store, bucket, 0);
        }
        Optional<PointKey> last = points.stream().reduce((earlier, later) -> later);
        Optional<Notice> lost = last.filter(point -> isForeign(point, bucket))
                .map(point -> point.round() < recoveryIndex
                        ? StatusCode.BACKUP_QUORUM_RECOVERED.of()
                        : StatusCode.BACKUP_FORKED.of("point", point.path()))
                .map(reason -> reason.with("prefix", bucket.prefix()));
        // Whatever has removed the last point may have removed its packs too.
        if (last.map(PointKey::round).orElse(0L) < bucket.progress().storedRound()) {
            lost = lost.or(() -> Optional.of(StatusCode.BACKUP_EMPTIED.of("prefix", bucket.prefix())));
        }
        return new Ownership(last.map(PointKey::path), lost);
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
