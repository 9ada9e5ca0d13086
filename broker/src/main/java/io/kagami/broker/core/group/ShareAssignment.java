package io.kagami.broker.core.group;

import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.ShareGroupRecord.Subscription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Deals out each topic's partitions and subscribers in turn until all of both are taken, so members share partitions only where they outnumber them. */
final class ShareAssignment {
    private ShareAssignment() {}

    /** One member's partitions, in the order of the topic names. */
    static Map<TopicImage, List<Integer>> of(
            String memberId, NavigableMap<String, Subscription> members, Map<String, TopicImage> topics) {
        Map<TopicImage, List<Integer>> assignment = new TreeMap<>(Comparator.comparing(TopicImage::name));
        Set<String> own = members.get(memberId).topics();
        // Each topic continues with the member after the last one of the previous topic.
        long dealt = 0;
        for (String name : ShareGroup.topicsOf(members.values())) {
            TopicImage topic = topics.get(name);
            if (topic == null) {
                continue;
            }
            int subscribers = subscribers(members, name);
            int turns = Math.max(subscribers, topic.partitions());
            if (own.contains(name)) {
                List<Integer> partitions = new ArrayList<>();
                int rank = subscribers(members.headMap(memberId), name);
                for (int turn = Math.floorMod(rank - dealt, subscribers); turn < turns; turn += subscribers) {
                    partitions.add(turn % topic.partitions());
                }
                assignment.put(topic, partitions);
            }
            dealt += turns;
        }
        return assignment;
    }

    private static int subscribers(Map<String, Subscription> members, String topic) {
        return (int) members.values().stream()
                .filter(member -> member.topics().contains(topic))
                .count();
    }
}
