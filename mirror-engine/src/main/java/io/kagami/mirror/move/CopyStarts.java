package io.kagami.mirror.move;

import io.kagami.mirror.core.copy.StartPosition;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Where the copy of new topics begins under {@code --start-position}. It leaves out nothing that an application still needs: neither records that a group
 * has yet to read, nor the keys of a compacted topic.
 *
 * @param offsets by topic and partition; a topic that is copied whole is absent
 */
record CopyStarts(Map<String, List<Long>> offsets, List<Finding> warnings) {
    /** @param text null for the earliest */
    static CopyStarts resolve(String text, Side source, ClusterMetadata metadata, GroupReader.Listing groups) {
        CopyStarts starts = new CopyStarts(new TreeMap<>(), new ArrayList<>());
        StartPosition position = parse(text);
        if (position.isEarliest() || metadata.topics().isEmpty()) {
            return starts;
        }
        Map<String, List<Long>> stable = source.offsets(metadata, OffsetQuery.LAST_STABLE);
        Map<String, List<Long>> first = source.offsets(metadata, OffsetQuery.LOG_START);
        Map<String, List<Long>> found =
                position.isLatest() ? stable : source.offsets(metadata, OffsetQuery.committed(position.timestamp()));
        Map<String, Result<List<ConfigEntry>>> policies = source.wire()
                .call(
                        source.anyBroker(),
                        ConfigCalls.describe(
                                ConfigCalls.TOPIC,
                                List.copyOf(metadata.topics().keySet()),
                                List.of(TopicConfig.CLEANUP_POLICY_CONFIG)));
        policies.forEach((name, policy) -> {
            // The survey refuses a topic whose configs it cannot read.
            if (!policy.ok()
                    || ConfigEntry.values(policy.value())
                            .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                            .contains("compact")) {
                starts.warnings.add(Code.START_POSITION.of(
                        name, "the topic is compacted, so it is copied whole, with all its keys"));
            } else {
                starts.add(
                        name,
                        IntStream.range(0, first.get(name).size())
                                .mapToObj(number -> LeftOut.resolve(
                                        first.get(name).get(number),
                                        stable.get(name).get(number),
                                        found.get(name).get(number)))
                                .toList(),
                        groups.within(List.of(name)));
            }
        });
        return starts;
    }

    private static StartPosition parse(String text) {
        try {
            return text == null ? StartPosition.EARLIEST : StartPosition.parse(text);
        } catch (IllegalArgumentException e) {
            throw new Refused("--start-position " + e.getMessage() + ".", e);
        }
    }

    /** A group without an offset in a partition may have to read all of it. */
    private void add(String topic, List<LeftOut> wanted, Map<String, GroupReader.Group> readers) {
        List<LeftOut> ranges = new ArrayList<>(wanted);
        Set<String> behind = new TreeSet<>();
        readers.forEach((name, group) -> IntStream.range(0, wanted.size()).forEach(number -> {
            long offset = group.offsets().getOrDefault(new TopicPartition(topic, number), 0L);
            if (!wanted.get(number).below(offset).equals(wanted.get(number))) {
                behind.add(name);
                ranges.set(number, ranges.get(number).below(offset));
            }
        }));
        long count = ranges.stream().mapToLong(LeftOut::offsets).sum();
        if (count > 0) {
            offsets.put(topic, ranges.stream().map(LeftOut::endOffset).toList());
        }
        if (count > 0 || !behind.isEmpty()) {
            warnings.add(Code.START_POSITION.of(
                    topic,
                    "the start position leaves out " + count + " offsets, which stay only on the source"
                            + (behind.isEmpty()
                                    ? ""
                                    : ". The copy begins earlier for the groups "
                                            + Printable.list(behind, Printable::of, 10)
                                            + ", which have yet to read those records")));
        }
    }

    /** The refusal for a group that was rewound after the plan. */
    static Optional<Finding> unread(Map<String, List<Long>> starts, String group, Map<TopicPartition, Long> offsets) {
        return offsets.keySet().stream()
                .filter(partition -> offsets.get(partition) < of(starts, partition))
                .map(TopicPartition::topic)
                .min(Comparator.naturalOrder())
                .map(
                        topic -> Code.START_POSITION.of(
                                topic,
                                "the group " + Printable.of(group)
                                        + " has yet to read records that the start position has left out. Let it read them on the source, or raise its offsets there"));
    }

    /** 0 for a partition that is copied whole. */
    static long of(Map<String, List<Long>> offsets, TopicPartition partition) {
        List<Long> starts = offsets.getOrDefault(partition.topic(), List.of());
        return partition.partition() < starts.size() ? starts.get(partition.partition()) : 0;
    }
}
