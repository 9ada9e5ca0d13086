package io.kagami.it.soak;

import io.kagami.it.support.Fill;
import io.kagami.it.support.security.ClientProperties;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** The applications' topics, and two more that are replaced in turn, so that the number of partitions stays the same. */
final class Topics {
    static final TopicPartition OFFLOADING = new TopicPartition(Role.TRACKER.topic, 0);

    private final Checker checker;
    private final Map<String, Integer> partitions = new TreeMap<>();
    private int newest = 1;

    Topics(Admin admin, ClientProperties client, Checker checker) {
        this.checker = checker;
        Role.ALL.forEach(role -> partitions.put(role.topic, role.partitions));
        partitions.putAll(Map.of(name(0), 2, name(1), 1));
        partitions.keySet().forEach(topic -> create(admin, topic, partitions.get(topic)));
        // A smaller log would not be offloaded in the first minutes.
        Records.write(client, checker, List.of(OFFLOADING), 600, Records.LARGE);
        writeToChanging(client);
    }

    String names() {
        return String.join(",", partitions.keySet());
    }

    List<TopicPartition> partitions() {
        return partitions.keySet().stream().flatMap(this::partitions).toList();
    }

    private Stream<TopicPartition> partitions(String topic) {
        return partitions(topic, partitions.get(topic));
    }

    private static Stream<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count).mapToObj(number -> new TopicPartition(topic, number));
    }

    /** Grows and reconfigures one topic, creates the next, and writes to both. Returns the oldest, which the caller must delete. */
    String change(Admin admin, ClientProperties client) {
        String oldest = name(newest - 1);
        partitions.remove(oldest);
        checker.deleted(oldest);
        String grown = name(newest++);
        partitions.putAll(Map.of(grown, 2, name(newest), 1));
        Report.say("Growing " + grown + ", creating " + name(newest) + " and deleting " + oldest);
        Fill.get(admin.createPartitions(Map.of(grown, NewPartitions.increaseTo(2)))
                .all());
        Sites.configure(
                admin,
                new ConfigResource(ConfigResource.Type.TOPIC, grown),
                "max.message.bytes",
                Integer.toString(2_000_000 + newest));
        create(admin, name(newest), 1);
        writeToChanging(client);
        return oldest;
    }

    static void delete(Admin admin, String topic) {
        Fill.get(admin.deleteTopics(List.of(topic)).all());
    }

    static List<TopicPartition> create(Admin admin, String topic, int partitions) {
        Fill.get(admin.createTopics(List.of(new NewTopic(topic, Optional.of(partitions), Optional.empty())))
                .all());
        return partitions(topic, partitions).toList();
    }

    private void writeToChanging(ClientProperties client) {
        Records.write(
                client,
                checker,
                Stream.of(name(newest - 1), name(newest))
                        .flatMap(this::partitions)
                        .toList(),
                20,
                Records.SMALL);
    }

    private static String name(int number) {
        return "campaign-" + number;
    }
}
