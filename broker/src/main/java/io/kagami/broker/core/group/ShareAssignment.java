package io.kagami.broker.core.group;

import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.core.group.ShareGroupRecord.Subscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Spreads each topic's partitions evenly over its subscribers, which share a partition only where they outnumber them. The result depends only on the
 * members' order, and a member at its end moves no partition but those that it takes. That matters because Kafka's Java client 4.3 can drop the
 * acknowledgements of a partition that they lose, which then waits for the lock timeout.
 */
final class ShareAssignment {
    private ShareAssignment() {}

    /** One member's partitions, in the order of the topic names. */
    static Map<TopicImage, List<Integer>> of(
            String memberId, List<String> order, Map<String, Subscription> members, Map<String, TopicImage> topics) {
        Map<TopicImage, List<Integer>> assignment = new TreeMap<>(Comparator.comparing(TopicImage::name));
        for (String name : members.get(memberId).topics()) {
            TopicImage topic = topics.get(name);
            if (topic != null) {
                List<String> subscribers = order.stream()
                        .filter(each -> members.get(each).topics().contains(name))
                        .toList();
                assignment.put(
                        topic,
                        partitions(
                                subscribers.indexOf(memberId),
                                subscribers.size(),
                                topic.partitions(),
                                name.hashCode()));
            }
        }
        return assignment;
    }

    /**
     * Lets the subscribers join one by one, each taking its share from those with the most.
     *
     * @param seed decides who gets the remainder, so that it is not the same member in every topic
     */
    static List<Integer> partitions(int rank, int subscribers, int partitions, int seed) {
        if (rank >= partitions) {
            return List.of(Math.floorMod((long) rank + seed, partitions));
        }
        List<Deque<Integer>> owned = new ArrayList<>();
        owned.add(new ArrayDeque<>(IntStream.range(0, partitions).boxed().toList()));
        SplittableRandom random = new SplittableRandom(seed);
        for (int givers = 1; givers < Math.min(subscribers, partitions); givers++) {
            int left = partitions - (partitions + random.nextInt(givers + 1)) / (givers + 1);
            int extra = left % givers;
            int first = random.nextInt(givers);
            Deque<Integer> taken = new ArrayDeque<>();
            for (int turn = 0; turn < givers; turn++) {
                Deque<Integer> giver = owned.get((first + turn) % givers);
                int keeps = left / givers;
                if (extra > 0 && giver.size() > keeps) {
                    keeps++;
                    extra--;
                }
                while (giver.size() > keeps) {
                    taken.add(giver.removeLast());
                }
            }
            owned.add(taken);
        }
        return owned.get(rank).stream().sorted().toList();
    }
}
