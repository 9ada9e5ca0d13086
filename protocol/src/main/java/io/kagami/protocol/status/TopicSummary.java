package io.kagami.protocol.status;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of one topic, computed from a response to describe of any release. The CLI, the status page and the readiness check print and rank
 * topics from it.
 *
 * @param partitionsByState the number of partitions by the name of their state, worst first
 * @param records the sum of the partitions' offset lags
 * @param millis the longest time since a partition was last caught up
 * @param loss of a failover; unknown for a pushed topic, and if the broker reports none
 */
public record TopicSummary(
        MirrorTopicDescription description,
        Role role,
        SortedMap<String, Integer> partitionsByState,
        Rank rank,
        Lag records,
        Lag millis,
        FailoverLoss loss) {

    /** Within a rank, an unknown lag comes first, because it may be the largest. */
    public static final Comparator<TopicSummary> WORST_FIRST = Comparator.comparing(TopicSummary::rank)
            .thenComparing(topic -> topic.records().unknown() == 0)
            .thenComparingLong(topic -> -topic.records().value())
            .thenComparingLong(topic -> -topic.loss().records())
            .thenComparing(TopicSummary::name);

    private static final Comparator<String> WORST_STATE_FIRST =
            Comparator.comparing(CopyState::named).thenComparing(Comparator.naturalOrder());

    /** What the mirror is meant to do with the topic. The partitions may not have followed yet. */
    public enum Role {
        MIRRORED,
        FORWARDED,
        STOPPED,
        PUSHED
    }

    /** What delays one partition. */
    public record PartitionNotice(int partition, Notice notice) {}

    /** Every topic once, worst first. A stopped topic that is pushed counts as pushed. */
    public static List<TopicSummary> all(MirrorDescription mirror) {
        List<TopicSummary> pushed = pushed(mirror);
        Set<String> names = pushed.stream().map(TopicSummary::name).collect(Collectors.toSet());
        return Stream.concat(mirrored(mirror).stream().filter(topic -> !names.contains(topic.name())), pushed.stream())
                .sorted(WORST_FIRST)
                .toList();
    }

    /** The topics that are or were mirrored, worst first. */
    public static List<TopicSummary> mirrored(MirrorDescription mirror) {
        Map<String, FailoverLoss> losses = new HashMap<>();
        if (mirror.health() != null) {
            mirror.health().losses().forEach(each -> losses.put(each.topic(), each.loss()));
        }
        Set<String> forwarded =
                mirror.forwards().stream().map(ForwardedTopic::topic).collect(Collectors.toSet());
        return mirror.topics().stream()
                .map(topic ->
                        of(topic, role(topic, forwarded), losses.getOrDefault(topic.topic(), FailoverLoss.UNKNOWN)))
                .sorted(WORST_FIRST)
                .toList();
    }

    /** The pushed topics, worst first. */
    public static List<TopicSummary> pushed(MirrorDescription mirror) {
        return mirror.pushes().stream()
                .map(topic -> of(topic, Role.PUSHED, FailoverLoss.UNKNOWN))
                .sorted(WORST_FIRST)
                .toList();
    }

    private static Role role(MirrorTopicDescription topic, Set<String> forwarded) {
        if (CopyState.named(topic.desiredState()) == CopyState.STOPPED) {
            return Role.STOPPED;
        }
        return forwarded.contains(topic.topic()) ? Role.FORWARDED : Role.MIRRORED;
    }

    public static TopicSummary of(MirrorTopicDescription topic, Role role, FailoverLoss loss) {
        SortedMap<String, Integer> states = new TreeMap<>(WORST_STATE_FIRST);
        Lag records = topic.partitions().isEmpty() ? Lag.UNKNOWN : Lag.NONE;
        Lag millis = records;
        for (MirrorPartitionDescription partition : topic.partitions()) {
            states.merge(CopyState.shownName(topic, partition), 1, Integer::sum);
            if (CopyState.of(partition) != CopyState.STOPPED) {
                records = records.plus(Lag.of(partition.lag()));
                millis = millis.max(Lag.of(partition.lagMs()));
            }
        }
        return new TopicSummary(
                topic, role, Collections.unmodifiableSortedMap(states), rankOf(states, records), records, millis, loss);
    }

    private static Rank rankOf(SortedMap<String, Integer> states, Lag records) {
        Rank worst = states.isEmpty()
                ? Rank.STATE_UNKNOWN
                : CopyState.named(states.firstKey()).rank();
        if (worst != Rank.COPYING) {
            return worst;
        }
        if (states.containsKey(CopyState.STOPPED.name())) {
            return Rank.NOT_COPYING;
        }
        return records.unknown() > 0 ? Rank.LAG_UNKNOWN : Rank.COPYING;
    }

    /** The sum of the topics' offset lags. */
    public static Lag totalRecords(Collection<TopicSummary> topics) {
        return topics.stream().map(TopicSummary::records).reduce(Lag.NONE, Lag::plus);
    }

    /** The longest time since one of the topics was last caught up. */
    public static Lag longestMillis(Collection<TopicSummary> topics) {
        return topics.stream().map(TopicSummary::millis).reduce(Lag.NONE, Lag::max);
    }

    public String name() {
        return description.topic();
    }

    public int partitions() {
        return description.partitions().size();
    }

    public int partitionsIn(CopyState state) {
        return partitionsByState.getOrDefault(state.name(), 0);
    }

    /** The worst state of a partition. */
    public CopyState state() {
        return CopyState.named(stateName());
    }

    /** As {@link #state}, but it keeps the name of a later release's state. */
    public String stateName() {
        return partitionsByState.isEmpty() ? CopyState.UNKNOWN.name() : partitionsByState.firstKey();
    }

    public boolean isStopped() {
        return rank == Rank.STOPPED;
    }

    /** A receipt proves the failover even while the state of a partition is unknown. */
    public boolean hasFailedOver() {
        return isStopped() || loss.stoppedAtMs() >= 0;
    }

    public List<MirrorPartitionDescription> failures() {
        return description.partitions().stream()
                .filter(partition -> CopyState.of(partition) == CopyState.FAILED)
                .toList();
    }

    public List<PartitionNotice> notices() {
        return description.partitions().stream()
                .flatMap(partition ->
                        partition.notes().stream().map(note -> new PartitionNotice(partition.partition(), note)))
                .toList();
    }
}
