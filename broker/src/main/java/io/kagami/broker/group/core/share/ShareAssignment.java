package io.kagami.broker.group.core.share;

import io.kagami.broker.group.core.record.ShareGroupRecord.Subscription;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Spreads each topic's partitions evenly over its subscribers, which share a partition only where they outnumber them. The result depends only on the
 * members' order, and a member at its end moves no partition but those that it takes. That matters because Kafka's Java client 4.3 can drop the
 * acknowledgements of a partition that they lose, which then waits for the lock timeout.
 */
final class ShareAssignment {
    private final List<String> order;
    private final Map<String, Subscription> members;
    private final Map<String, TopicImage> topics;
    /** By topic and member, so that describing a group spreads each topic once. */
    private final Map<String, Map<String, List<Integer>>> spread = new HashMap<>();

    ShareAssignment(List<String> order, Map<String, Subscription> members, Map<String, TopicImage> topics) {
        this.order = order;
        this.members = members;
        this.topics = topics;
    }

    /** One member's partitions, in the order of the topic names. */
    Map<TopicImage, List<Integer>> of(String memberId) {
        Map<TopicImage, List<Integer>> assignment = new TreeMap<>(Comparator.comparing(TopicImage::name));
        for (String name : members.get(memberId).topics()) {
            if (topics.containsKey(name)) {
                assignment.put(
                        topics.get(name),
                        spread.computeIfAbsent(name, this::spread).get(memberId));
            }
        }
        return assignment;
    }

    private Map<String, List<Integer>> spread(String topic) {
        List<String> subscribers = order.stream()
                .filter(each -> members.get(each).topics().contains(topic))
                .toList();
        List<List<Integer>> shares =
                partitions(subscribers.size(), topics.get(topic).partitions(), topic.hashCode());
        return IntStream.range(0, subscribers.size()).boxed().collect(Collectors.toMap(subscribers::get, shares::get));
    }

    /**
     * Lets the subscribers join one by one, each taking its share from those with the most.
     *
     * @param seed decides who gets the remainder, so that it is not the same member in every topic
     */
    static List<List<Integer>> partitions(int subscribers, int partitions, int seed) {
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
        return IntStream.range(0, subscribers)
                .mapToObj(rank -> rank < partitions
                        ? owned.get(rank).stream().sorted().toList()
                        : List.of(Math.floorMod((long) rank + seed, partitions)))
                .toList();
    }
}
