package io.kagami.cli.admin;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Wire;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Names partitions and their errors in the output of a command. */
final class Partitions {
    static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    private static final int NAMES_MAX = 5;

    private Partitions() {}

    /** Prints each error once, with its partitions. */
    static void printErrors(Screen screen, Map<TopicPartition, Result<Void>> results) {
        results.keySet().stream()
                .filter(each -> !results.get(each).ok())
                .collect(
                        Collectors.groupingBy(each -> results.get(each).errorCode(), TreeMap::new, Collectors.toList()))
                .forEach((code, failed) -> screen.fit("kagami: " + names(failed) + ": "
                                + Wire.sentence(code, results.get(failed.get(0)).message()))
                        .forEach(screen.err()::println));
    }

    static String names(List<TopicPartition> partitions) {
        return partitions.stream()
                        .limit(NAMES_MAX)
                        .map(TopicPartition::toString)
                        .collect(Collectors.joining(", "))
                + (partitions.size() > NAMES_MAX ? " and " + (partitions.size() - NAMES_MAX) + " more" : "");
    }
}
