package io.kagami.broker.group.core.record;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;

/** The tasks of one subtopology in one role. A task has the number of the partitions that it reads. */
public record TaskKey(Role role, String subtopology) implements Comparable<TaskKey> {
    private static final Comparator<TaskKey> ORDER =
            Comparator.comparing(TaskKey::role).thenComparing(TaskKey::subtopology);

    /** In the order of Kafka's messages and records. The coordinator assigns no warm-up tasks. */
    public enum Role {
        ACTIVE,
        STANDBY,
        WARMUP
    }

    public TaskKey as(Role other) {
        return new TaskKey(other, subtopology);
    }

    /** Maps each subtopology of one role, with its partitions, to an element of a message. */
    public static <T> List<T> list(
            Map<TaskKey, Set<Integer>> tasks, Role role, BiFunction<String, List<Integer>, T> element) {
        return tasks.entrySet().stream()
                .filter(entry -> entry.getKey().role() == role)
                .sorted(Map.Entry.comparingByKey())
                .map(entry -> element.apply(entry.getKey().subtopology(), List.copyOf(entry.getValue())))
                .toList();
    }

    @Override
    public int compareTo(TaskKey other) {
        return ORDER.compare(this, other);
    }
}
