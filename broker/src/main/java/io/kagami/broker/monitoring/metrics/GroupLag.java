package io.kagami.broker.monitoring.metrics;

import io.kagami.protocol.Printable;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Computes the consumer group series from committed offsets and high watermarks. */
final class GroupLag {
    static final long UNKNOWN = -1;
    private static final GroupTopic OTHER = new GroupTopic("(other)", "(other)");

    record Offset(String topic, int partition, long committed) {}

    record Group(String id, int members, Collection<Offset> offsets) {}

    private record GroupTopic(String group, String topic) {}

    private record Lag(long offsets, int unknownPartitions) {
        Lag plus(Lag other) {
            return new Lag(offsets + other.offsets, unknownPartitions + other.unknownPartitions);
        }

        /** 0 only if every partition is known to be consumed. */
        double gauge() {
            return offsets == 0 && unknownPartitions > 0 ? Double.NaN : (double) offsets;
        }
    }

    private final int seriesMax;
    private final boolean perPartition;

    /** @param seriesMax pairs of group and topic beyond this number, in the order of the group IDs, are summed as {@code (other)} */
    GroupLag(int seriesMax, boolean perPartition) {
        this.seriesMax = seriesMax;
        this.perPartition = perPartition;
    }

    /** @param highWatermark of an offset's partition, or {@link #UNKNOWN} */
    void collect(List<Group> groups, ToLongFunction<Offset> highWatermark, Samples samples) {
        Map<GroupTopic, Lag> lags = new LinkedHashMap<>();
        for (Group group :
                groups.stream().sorted(Comparator.comparing(Group::id)).toList()) {
            String label = lags.size() < seriesMax ? Printable.shorten(group.id()) : OTHER.group();
            if (lags.size() < seriesMax && !group.offsets().isEmpty()) {
                samples.add("kagami_consumer_group_members", group.members(), "group", label);
            }
            for (Offset offset : group.offsets()) {
                long end = highWatermark.applyAsLong(offset);
                Lag lag = end == UNKNOWN ? new Lag(0, 1) : new Lag(Math.max(0, end - offset.committed()), 0);
                GroupTopic key = new GroupTopic(label, offset.topic());
                boolean labelled = lags.size() < seriesMax || lags.containsKey(key);
                lags.merge(labelled ? key : OTHER, lag, Lag::plus);
                if (perPartition && labelled) {
                    String partition = Integer.toString(offset.partition());
                    String[] labels = {"group", key.group(), "partition", partition, "topic", key.topic()};
                    samples.add("kagami_consumer_group_partition_lag", lag.gauge(), labels);
                }
            }
        }
        Map<String, Integer> unknown = new LinkedHashMap<>();
        lags.forEach((key, lag) -> {
            samples.add("kagami_consumer_group_lag", lag.gauge(), "group", key.group(), "topic", key.topic());
            unknown.merge(key.group(), lag.unknownPartitions(), Integer::sum);
        });
        unknown.forEach(
                (group, count) -> samples.add("kagami_consumer_group_lag_unknown_partitions", count, "group", group));
    }
}
