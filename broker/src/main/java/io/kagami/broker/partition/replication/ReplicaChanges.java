package io.kagami.broker.partition.replication;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.log.LogName;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/**
 * Tells the replication loop which local replicas have changed, so that it need not scan them. Changes come from the metadata and from the
 * replicas themselves. A slow sweep also reports every replica, which bounds the effect of a missed change. Used by one thread.
 */
final class ReplicaChanges {
    private final Partitions partitions;
    private final Consumer<Replica> onChanged;
    private final Consumer<Replica> onRemoved;
    private final Map<LogName, Replica> known = new HashMap<>();
    /** A replica adds itself at most once each time that it is visited. */
    private final Queue<Replica> announced = new ConcurrentLinkedQueue<>();

    private ClusterImage followed = ClusterState.EMPTY;
    private List<Partition> sweeping = List.of();
    private int swept;
    private long sweepStartMs;

    /** @param onChanged also receives new replicas */
    ReplicaChanges(Partitions partitions, Consumer<Replica> onChanged, Consumer<Replica> onRemoved) {
        this.partitions = partitions;
        this.onChanged = onChanged;
        this.onRemoved = onRemoved;
    }

    /** Reports the changes since the last call. The replicas must have followed the image. */
    void poll(ClusterImage image) {
        if (followed.topics() != image.topics()) {
            TopicChange.between(followed, image).forEach(this::visitChanged);
        }
        followed = image;
        // A busy replica announces itself again meanwhile.
        for (int left = announced.size(); left > 0; left--) {
            visit(announced.remove());
        }
    }

    void visitAll() {
        partitions.all().forEach(this::visit);
    }

    /** Reports the share of the replicas that is due, so that each is reported once per period. */
    void sweep(long nowMs, long periodMs) {
        if (swept == sweeping.size()) {
            sweeping = List.copyOf(partitions.all());
            swept = 0;
            sweepStartMs = nowMs;
        }
        long due = Math.min(sweeping.size(), sweeping.size() * (nowMs - sweepStartMs) / periodMs);
        while (swept < due) {
            visit(sweeping.get(swept++));
        }
    }

    private void visitChanged(TopicChange change) {
        TopicImage before = change.before();
        TopicImage after = change.after();
        int countBefore = before == null ? 0 : before.partitions();
        int countAfter = after == null ? 0 : after.partitions();
        int kept = change.deletes() ? 0 : Math.min(countBefore, countAfter);
        for (int i = 0; i < Math.max(countBefore, countAfter); i++) {
            if (i >= kept || !before.partition(i).equals(after.partition(i))) {
                visit((after == null ? before : after).name(), i);
            }
        }
    }

    private void visit(Partition partition) {
        visit(partition.topic(), partition.partition());
    }

    private void visit(String topic, int partition) {
        LogName name = new LogName(topic, partition);
        Replica current = partitions.replica(topic, partition).orElse(null) instanceof Replica found ? found : null;
        Replica previous = current == null ? known.remove(name) : known.put(name, current);
        if (previous != null && previous != current) {
            onRemoved.accept(previous);
        }
        if (current != null) {
            current.role().onNextChange(() -> announced.add(current));
            onChanged.accept(current);
        }
    }
}
