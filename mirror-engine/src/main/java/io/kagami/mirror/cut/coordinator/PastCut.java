package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.core.TopicStanding;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * A consistent cut as a point of the backup has stored it.
 *
 * @param partitions by topic, for the topics that are inside the cut
 */
public record PastCut(long atMs, Map<String, List<PartitionCut>> partitions, List<GroupOffsets> groups) {
    /** Empty unless the rows have a complete cut that includes those of the topics which have transactions, and there are such topics. */
    public static Optional<PastCut> of(Map<String, ByteBuffer> rows, Map<String, Uuid> topicIds) {
        if (!rows.containsKey(CutRows.HEADER)) {
            return Optional.empty();
        }
        CutRows.Header header = CutRows.header(rows.get(CutRows.HEADER));
        long checksum = rows.entrySet().stream()
                .filter(row -> !row.getKey().equals(CutRows.HEADER))
                .mapToLong(row -> CutRows.checksum(row.getKey(), row.getValue()))
                .sum();
        if (header.isUsed() || header.checksum() != checksum) {
            return Optional.empty();
        }
        Map<String, CutRows.TopicCut> topics = CutRows.topics(rows);
        topics.entrySet().removeIf(topic -> !topic.getValue().topicId().equals(topicIds.get(topic.getKey())));
        Map<String, TopicStanding> standings = CutRows.standings(rows);
        List<String> transactional = topicIds.keySet().stream()
                .filter(name ->
                        standings.getOrDefault(name, TopicStanding.PLAIN).transactional())
                .toList();
        if (transactional.isEmpty() || !topics.keySet().containsAll(transactional)) {
            return Optional.empty();
        }
        Map<String, List<PartitionCut>> partitions = new TreeMap<>();
        topics.forEach((name, topic) -> partitions.put(name, topic.partitions()));
        return Optional.of(new PastCut(
                header.atMs(),
                partitions,
                CutRows.groups(rows)
                        .filter(group -> topics.containsKey(group.topic()))
                        .toList()));
    }
}
