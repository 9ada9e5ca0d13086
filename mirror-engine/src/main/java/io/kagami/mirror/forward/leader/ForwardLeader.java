package io.kagami.mirror.forward.leader;

import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.copy.fetch.PartitionFetch;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.Leadership;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.TopicDelta;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.ForwardStatus;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package: the forwarded partitions that this node leads for one mirror. Used on the mirror's loop only. */
public final class ForwardLeader {
    public static final String CLOSED = "the mirror is not running on this node";

    static final long TICK_MS = 100;

    private static final int TICKS_PER_SCAN = 10;

    private final LeaderContext mirror;
    private final ForwardContext context;
    private final Map<MirrorPartition, PartitionForward> led = new LinkedHashMap<>();

    /** Those with unanswered writes, including ones that this node no longer leads. */
    private final Set<PartitionForward> busy = new LinkedHashSet<>();

    /** The elected epochs in which this node led before a topic was first forwarded. No earlier leader can hold a write. */
    private final Map<MirrorPartition, Integer> epochsBeforeForwarding = new HashMap<>();

    private boolean ticking;
    private long ticks;
    private boolean closed;

    public ForwardLeader(
            LeaderContext mirror, SourceCluster source, Function<MirrorPartition, Optional<PartitionFetch>> fetches) {
        this.mirror = mirror;
        this.context = new ForwardContext(mirror, source, fetches);
    }

    /** The metadata of these topics has changed. */
    public void reconcile(List<TopicDelta> deltas) {
        deltas.forEach(this::noteLeadership);
        deltas.stream()
                .map(TopicDelta::after)
                .filter(topic -> topic != null && topic.isForwarded())
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .forEach(this::find);
        busy.removeIf(partition -> !partition.advance());
    }

    private void noteLeadership(TopicDelta delta) {
        LocalTopic after = delta.after();
        if (delta.before() != null
                && (after == null || !after.topicId().equals(delta.before().topicId()))) {
            mirror.partitionsOf(delta.before()).forEach(epochsBeforeForwarding::remove);
        }
        if (after == null || after.hasBeenForwarded()) {
            return;
        }
        Map<MirrorPartition, Integer> epochs = new HashMap<>();
        mirror.partitionsOf(after)
                .forEach(id -> epochs.put(id, mirror.leadership().electedEpoch(id)));
        epochs.values().removeIf(epoch -> epoch == Leadership.NONE);
        // The epochs may be from newer metadata than the delta.
        if (mirror.cluster().topic(after.name()).filter(after::equals).isPresent()) {
            epochsBeforeForwarding.putAll(epochs);
        }
    }

    /** Null unless this node leads it. */
    private PartitionForward find(MirrorPartition id) {
        PartitionForward partition = led.get(id);
        if (partition == null || !partition.isCurrent()) {
            LocalTopic topic = mirror.cluster().topic(id.topic()).orElse(null);
            if (topic == null || mirror.leadership().electedEpoch(id) == Leadership.NONE) {
                return null;
            }
            partition = new PartitionForward(
                    context, id, topic.aliasNamespace(), epochsBeforeForwarding.getOrDefault(id, Leadership.NONE));
            led.put(id, partition);
            tickSoon();
        }
        return partition;
    }

    public void write(ClientWrite write) {
        PartitionForward partition = closed ? null : find(write.partition());
        if (partition == null) {
            write.refuse(Errors.NOT_LEADER_OR_FOLLOWER, "the partition's leader is changing");
        } else {
            busy.add(partition);
            partition.add(write);
        }
    }

    /** Omits the partitions that this node does not lead. */
    public List<ForwardStatus> statuses(List<MirrorPartition> partitions) {
        return partitions.stream()
                .map(this::find)
                .filter(Objects::nonNull)
                .map(PartitionForward::status)
                .toList();
    }

    private void tickSoon() {
        if (!ticking) {
            ticking = true;
            mirror.executor().after(TICK_MS, this::tick);
        }
    }

    private void tick() {
        ticking = false;
        busy.removeIf(partition -> !partition.advance());
        if (ticks++ % TICKS_PER_SCAN == 0) {
            led.values()
                    .removeIf(
                            partition -> !partition.advance() && !partition.isForwarded() && !partition.hasProducers());
            List<PartitionForward> forwarded =
                    led.values().stream().filter(PartitionForward::isForwarded).toList();
            mirror.meters()
                    .forward()
                    .publish(
                            forwarded.size(),
                            forwarded.stream()
                                    .filter(partition -> partition.problem() != null)
                                    .count());
        }
        if (led.isEmpty() && busy.isEmpty()) {
            context.disconnect();
        } else {
            tickSoon();
        }
    }

    public void close() {
        closed = true;
        busy.forEach(PartitionForward::close);
        context.disconnect();
    }
}
