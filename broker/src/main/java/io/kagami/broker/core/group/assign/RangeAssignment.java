package io.kagami.broker.core.group.assign;

import io.kagami.broker.core.group.assign.Assignor.Subscriber;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * Ranges in the order of the members: static ones by their instance id, so that a restart under a new member id changes nothing, then the
 * others.
 */
final class RangeAssignment {
    private static final Comparator<Subscriber> ORDER = Comparator.comparing(
                    Subscriber::instanceId, Comparator.nullsLast(Comparator.<String>naturalOrder()))
            .thenComparing(Subscriber::memberId);

    private RangeAssignment() {}

    static Map<String, Map<Uuid, Set<Integer>>> make(List<Subscriber> subscribers, Map<Uuid, Integer> partitions) {
        Map<String, Map<Uuid, Set<Integer>>> result = new HashMap<>();
        Map<Uuid, List<String>> readers = new HashMap<>();
        for (Subscriber subscriber : subscribers.stream().sorted(ORDER).toList()) {
            result.put(subscriber.memberId(), new TreeMap<>());
            for (Uuid topic : subscriber.topics()) {
                List<String> members = readers.computeIfAbsent(topic, t -> new ArrayList<>());
                // Further members would get no partition.
                if (members.size() < partitions.get(topic)) {
                    members.add(subscriber.memberId());
                }
            }
        }
        readers.forEach((topic, members) -> {
            int share = partitions.get(topic) / members.size();
            int larger = partitions.get(topic) % members.size();
            int next = 0;
            for (int i = 0; i < members.size(); i++) {
                int end = next + share + (i < larger ? 1 : 0);
                Set<Integer> range = new TreeSet<>();
                for (; next < end; next++) {
                    range.add(next);
                }
                if (!range.isEmpty()) {
                    result.get(members.get(i)).put(topic, range);
                }
            }
        });
        return result;
    }
}
