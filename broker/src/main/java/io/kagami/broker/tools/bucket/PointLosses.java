package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.Incident;
import io.kagami.broker.metadata.core.LastBatch;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Times;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the losses of logs that precede a point. A point copies the cluster as it is, so one after a loss is complete even if it lacks records that
 * the earlier points have.
 */
final class PointLosses {
    private static final int LOSSES_MAX = 10;

    /**
     * The incidents between two points.
     *
     * @param before the last complete point without them, or else the last one
     * @param lacking the partitions in which the examined point lacks records of that one, with their names
     */
    record Loss(String cause, PointKey before, PointKey after, Map<PartitionId, String> lacking) {
        /** @param point what to call the examined point */
        String describe(String point) {
            return "logs were lost between " + Times.format(before.timeMs()) + " and " + Times.format(after.timeMs())
                    + " (" + Printable.text(cause) + "). " + point
                    + (lacking.isEmpty()
                            ? " still has the records of the earlier ones."
                            : " lacks records that the earlier ones have, in " + Texts.some(names()) + ".")
                    + "\n  The last point before the loss: --at " + Printable.of(before.path());
        }

        List<String> names() {
            return lacking.values().stream().sorted().toList();
        }
    }

    private final BucketSession session;
    private final BucketReader reader;
    private final Point point;
    private final ClusterState state;
    /** Oldest first, up to the examined point. */
    private final List<PointKey> history = new ArrayList<>();

    private final Map<PointKey, Long> lastIncidents = new HashMap<>();

    private PointLosses(BucketSession session, Point point, ClusterState state) {
        this.session = session;
        this.reader = new BucketReader(session.store());
        this.point = point;
        this.state = state;
    }

    /** The latest losses that the bucket has an earlier point of, newest first. */
    static List<Loss> before(BucketSession session, Point point, ClusterState state) throws BucketException {
        return new PointLosses(session, point, state).find();
    }

    private List<Loss> find() throws BucketException {
        List<Incident> left = new ArrayList<>(state.incidents().all());
        left.removeIf(incident -> incident.kind() == Incident.Kind.QUORUM_RECOVERED);
        if (!left.isEmpty()) {
            listHistory();
        }
        List<Loss> losses = new ArrayList<>();
        while (!left.isEmpty() && losses.size() < LOSSES_MAX) {
            int after = firstWith(left.get(left.size() - 1).number());
            if (after == 0) {
                break;
            }
            long known = lastIncidents.get(history.get(after - 1));
            List<Incident> incidents =
                    left.stream().filter(each -> each.number() > known).toList();
            left.removeIf(each -> each.number() > known);
            Point before = lastUsable(after);
            losses.add(new Loss(
                    incidents.get(0).cause(), before.key(), history.get(after), lacking(before, affected(incidents))));
        }
        return losses;
    }

    /** A cluster takes a new prefix after the recovery of its quorum, which is also when it loses logs. */
    private void listHistory() throws BucketException {
        history.add(point.key());
        session.points().available(point.key().prefix()).stream()
                .filter(key -> key.round() < point.key().round())
                .forEach(history::add);
        history.sort(Comparator.comparingLong(PointKey::round));
        PointKey first = history.get(0);
        for (String prefix : session.points().clusters()) {
            if (prefix.startsWith(state.clusterId() + ".") && !prefix.equals(first.prefix())) {
                session.points().available(prefix).stream()
                        .filter(key -> key.round() < first.round() && key.timeMs() <= first.timeMs())
                        .forEach(history::add);
            }
        }
        history.sort(Comparator.comparingLong(PointKey::round));
        lastIncidents.put(point.key(), lastIncident(state));
    }

    /** The index of the first readable point that has the incident. The oldest is read first, because most incidents precede the history. */
    private int firstWith(long incident) throws BucketException {
        int low = 0;
        int high = history.size() - 1;
        while (low < high) {
            int middle = low == 0 ? 0 : (low + high) >>> 1;
            PointKey key = history.get(middle);
            try {
                if (!lastIncidents.containsKey(key)) {
                    lastIncidents.put(
                            key,
                            lastIncident(
                                    PointState.withoutSecrets(session.points().read(key))));
                }
                if (lastIncidents.get(key) >= incident) {
                    high = middle;
                } else {
                    low = middle + 1;
                }
            } catch (BucketException e) {
                e.requireLoss();
                history.remove(middle);
                high--;
            }
        }
        return high;
    }

    private static long lastIncident(ClusterState state) {
        return state.incidents().all().stream()
                .mapToLong(Incident::number)
                .max()
                .orElse(0);
    }

    private Point lastUsable(int after) throws BucketException {
        for (int i = after - 1; i >= 0; i--) {
            try {
                if (history.get(i).complete()) {
                    return session.points().read(history.get(i));
                }
            } catch (BucketException e) {
                e.requireLoss();
            }
        }
        return session.points().read(history.get(after - 1));
    }

    private Set<PartitionId> affected(List<Incident> incidents) {
        Set<PartitionId> affected = new TreeSet<>();
        for (Incident incident : incidents) {
            incident.partitions().forEach(each -> affected.add(new PartitionId(each.topicId(), each.partition())));
            if (incident.omitted() > 0) {
                affected.addAll(point.heads().keySet());
            }
        }
        affected.removeIf(id -> state.partition(id).isEmpty());
        return affected;
    }

    private Map<PartitionId, String> lacking(Point before, Set<PartitionId> affected) throws BucketException {
        Map<PartitionId, String> lacking = new HashMap<>();
        for (PartitionId id : affected) {
            if (lacks(id, point.head(id), before.head(id))) {
                lacking.put(id, LogRecovery.nameOf(state, id).toString());
            }
        }
        return lacking;
    }

    /** Records that were written after the loss can have the same offsets, but have a higher leader epoch. */
    private boolean lacks(PartitionId id, BucketHead now, BucketHead old) throws BucketException {
        if (!old.hasOffsets() || now.generation() == old.generation() || now.startOffset() >= old.endOffset()) {
            return false;
        }
        if (now.endOffset() < old.endOffset()) {
            return true;
        }
        try {
            LastBatch last = old.facts().last().offset() >= 0
                    ? old.facts().last()
                    : reader.lastBatchBelow(id, old, old.endOffset());
            return reader.lastBatchBelow(id, now, old.endOffset()).leaderEpoch() > last.leaderEpoch();
        } catch (BucketException e) {
            e.requireLoss();
            return true;
        }
    }
}
