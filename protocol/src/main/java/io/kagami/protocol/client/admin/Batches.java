package io.kagami.protocol.client.admin;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;

/** Groups and splits the keys of requests. */
public final class Batches {
    private Batches() {}

    /** Consecutive views of at most {@code size} items. */
    public static <T> List<List<T>> split(List<T> items, int size) {
        return split(items, size, Integer.MAX_VALUE, item -> 0);
    }

    /** Consecutive views of at most {@code size} items. A view also ends with the item that brings it to {@code bytesMax}. */
    public static <T> List<List<T>> split(List<T> items, int size, int bytesMax, ToIntFunction<T> bytesOf) {
        List<List<T>> slices = new ArrayList<>();
        int from = 0;
        long bytes = 0;
        for (int end = 1; end <= items.size(); end++) {
            bytes += bytesOf.applyAsInt(items.get(end - 1));
            if (end - from == size || bytes >= bytesMax || end == items.size()) {
                slices.add(items.subList(from, end));
                from = end;
                bytes = 0;
            }
        }
        return slices;
    }

    /** Builds one entry of a request for each topic, from its name and the rows of its partitions. */
    static <P, T> List<T> byTopic(
            Collection<TopicPartition> partitions,
            Function<TopicPartition, P> row,
            BiFunction<String, List<P>, T> topic) {
        Map<String, List<P>> rows = new TreeMap<>();
        partitions.forEach(partition -> rows.computeIfAbsent(partition.topic(), name -> new ArrayList<>())
                .add(row.apply(partition)));
        List<T> topics = new ArrayList<>();
        rows.forEach((name, ofTopic) -> topics.add(topic.apply(name, ofTopic)));
        return topics;
    }
}
