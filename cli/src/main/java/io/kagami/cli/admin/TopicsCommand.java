package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.ClusterMetadata.Topic;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami topics}: what topics a cluster has, where their partitions begin and end, and which mirror writes them. */
abstract class TopicsCommand extends AdminCommand {
    @Command(
            name = "topics",
            description = "List, create or delete topics, and elect leaders. Works with any Kafka cluster.",
            customSynopsis = "kagami topics [COMMAND | ACTION] [OPTIONS]",
            footer = {"  kagami topics list --bootstrap-server kafka1:9092", "  kagami topics describe --topic orders"})
    static final class Flags extends TopicsCommand {
        @ArgGroup(heading = "%nActions:%n")
        private Action action = new Action();

        Flags(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean describing() {
            return action.describe && !action.list;
        }
    }

    private static final class Action {
        @Option(names = "--list", description = "The flag form of list (default).")
        boolean list;

        @Option(names = "--describe", description = "The flag form of describe.")
        boolean describe;
    }

    @Command(
            name = "list",
            description = "List topics.",
            footer = "  kagami topics list --bootstrap-server kafka1:9092")
    static final class Listing extends TopicsCommand {
        Listing(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean describing() {
            return false;
        }
    }

    @Command(
            name = "describe",
            description = "Show the leader, offsets, size and mirror state per partition.",
            footer = "  kagami topics describe --topic orders")
    static final class Describe extends TopicsCommand {
        Describe(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean describing() {
            return true;
        }
    }

    @Option(
            names = "--topic",
            paramLabel = "NAME",
            split = ",",
            description = "Topic names, comma-separated (default: all).")
    private List<String> names = List.of();

    TopicsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    abstract boolean describing();

    /** Everything the command knows of one partition; -1 and -1L are unknown. */
    private record Row(
            Topic topic, PartitionInfo partition, long start, long end, long bytes, String mirror, String state) {}

    @Override
    final int run() {
        try (Wire wire = connection.connect(clusters)) {
            ClusterMetadata metadata = wire.metadata(names.isEmpty() ? null : names);
            for (Topic topic : metadata.topics().values()) {
                wire.check(topic.errorCode(), null, "Topic " + topic.name());
            }
            for (String name : names) {
                if (!metadata.topics().containsKey(name)) {
                    throw new Refused("There is no topic " + name + " at " + wire.address());
                }
            }
            print(rows(wire, metadata));
        }
        return ExitCode.DONE;
    }

    private List<Row> rows(Wire wire, ClusterMetadata metadata) {
        Offsets offsets = new Offsets(wire);
        Map<TopicPartition, Long> starts = offsets.starts(metadata);
        Map<TopicPartition, Long> ends = offsets.ends(metadata);
        Map<TopicPartition, Long> bytes = offsets.bytes(metadata);
        Map<TopicPartition, String[]> mirrors = mirrors(wire, metadata);
        List<Row> rows = new ArrayList<>();
        for (Topic topic : new TreeMap<>(metadata.topics()).values()) {
            topic.partitions().stream()
                    .sorted(Comparator.comparingInt(PartitionInfo::partition))
                    .forEach(partition -> {
                        TopicPartition tp = new TopicPartition(topic.name(), partition.partition());
                        String[] mirror = mirrors.getOrDefault(tp, new String[] {null, null});
                        rows.add(new Row(
                                topic,
                                partition,
                                starts.getOrDefault(tp, -1L),
                                ends.getOrDefault(tp, -1L),
                                bytes.getOrDefault(tp, -1L),
                                mirror[0],
                                mirror[1]));
                    });
        }
        return rows;
    }

    /** Mirror and state of each mirrored partition; nothing when the cluster is an ordinary Kafka. */
    static Map<TopicPartition, String[]> mirrors(Wire wire, ClusterMetadata metadata) {
        Map<TopicPartition, String[]> mirrors = new HashMap<>();
        for (MirrorDescription mirror : describeMirrors(wire, metadata)) {
            mirror.topics()
                    .forEach(topic -> topic.partitions()
                            .forEach(p -> mirrors.put(
                                    new TopicPartition(topic.topic(), p.partition()),
                                    new String[] {mirror.mirror(), p.state()})));
        }
        return mirrors;
    }

    /** Empty for an ordinary Kafka. */
    static List<MirrorDescription> describeMirrors(Wire wire, ClusterMetadata metadata) {
        boolean known = metadata.nodes().keySet().stream()
                .findFirst()
                .filter(node -> wire.version(node, PrivateApi.DESCRIBE_CLUSTER_MIRRORS.key())
                        .isPresent())
                .isPresent();
        return known ? wire.describeMirrors(List.of()) : List.of();
    }

    private void print(List<Row> rows) {
        if (json) {
            screen.out().println(Json.write(describing() ? partitionsJson(rows) : topicsJson(rows)));
        } else if (rows.isEmpty()) {
            screen.err().println("No topics.");
        } else if (describing() && screen.live()) {
            describeInTerminal(rows);
        } else {
            (describing() ? partitions(rows) : topics(rows)).lines().forEach(screen.out()::println);
        }
    }

    /** An internal partition is shown only if its topic was named or it has no leader. */
    private void describeInTerminal(List<Row> rows) {
        List<Row> shown = rows.stream()
                .filter(row -> !names.isEmpty() || !row.topic.internal() || row.partition.leader() < 0)
                .toList();
        partitions(shown).lines().forEach(screen.out()::println);
        if (shown.size() < rows.size()) {
            screen.err()
                    .println("Not shown: " + Numbers.of(rows.size() - shown.size(), "partition")
                            + " of internal topics. Name a topic with --topic.");
        }
    }

    private Table partitions(List<Row> rows) {
        // The shorter headings keep a row within 80 columns.
        String suffix = screen.live() ? "" : "-OFFSET";
        Table table =
                new Table("TOPIC", "PARTITION", "LEADER", "START" + suffix, "END" + suffix, "BYTES", "MIRROR", "STATE");
        for (Row row : rows) {
            table.row(
                    row.topic.name(),
                    row.partition.partition(),
                    row.partition.leader() < 0 ? "none" : row.partition.leader(),
                    Numbers.plain(row.start),
                    Numbers.plain(row.end),
                    screen.live() ? Numbers.bytes(row.bytes) : Numbers.plain(row.bytes),
                    orDash(row.mirror),
                    orDash(row.state));
        }
        return table;
    }

    private static Table topics(List<Row> rows) {
        Table table = new Table("TOPIC", "PARTITIONS", "OFFSETS", "BYTES", "MIRROR");
        byTopic(rows)
                .forEach((name, of) -> table.row(
                        name, of.size(), Numbers.plain(spans(of)), Numbers.plain(bytes(of)), orDash(of.get(0).mirror)));
        return table;
    }

    private static List<TopicJson> topicsJson(List<Row> rows) {
        List<TopicJson> list = new ArrayList<>();
        byTopic(rows).forEach((name, of) -> {
            list.add(new TopicJson(
                    name,
                    id(of.get(0).topic),
                    of.size(),
                    Json.known(spans(of)),
                    Json.known(bytes(of)),
                    of.get(0).mirror));
        });
        return list;
    }

    private record TopicJson(String topic, String topicId, int partitions, Long offsets, Long bytes, String mirror) {}

    private static List<PartitionJson> partitionsJson(List<Row> rows) {
        List<PartitionJson> list = new ArrayList<>();
        for (Row row : rows) {
            list.add(new PartitionJson(
                    row.topic.name(),
                    id(row.topic),
                    row.partition.partition(),
                    row.partition.leader() < 0 ? null : row.partition.leader(),
                    Json.known(row.partition.leaderEpoch()),
                    Json.known(row.start),
                    Json.known(row.end),
                    Json.known(row.bytes),
                    row.mirror,
                    row.state));
        }
        return list;
    }

    private record PartitionJson(
            String topic,
            String topicId,
            int partition,
            Integer leader,
            Long leaderEpoch,
            Long startOffset,
            Long endOffset,
            Long bytes,
            String mirror,
            String state) {}

    private static Map<String, List<Row>> byTopic(List<Row> rows) {
        Map<String, List<Row>> topics = new TreeMap<>();
        rows.forEach(row -> topics.computeIfAbsent(row.topic.name(), name -> new ArrayList<>())
                .add(row));
        return topics;
    }

    /** Offsets between start and end, gaps of compaction included; -1 when an end is unknown. */
    private static long spans(List<Row> rows) {
        return rows.stream().anyMatch(row -> row.start < 0 || row.end < 0)
                ? -1
                : rows.stream().mapToLong(row -> row.end - row.start).sum();
    }

    private static long bytes(List<Row> rows) {
        return rows.stream().anyMatch(row -> row.bytes < 0)
                ? -1
                : rows.stream().mapToLong(Row::bytes).sum();
    }

    private static String id(Topic topic) {
        return topic.topicId().equals(Uuid.ZERO_UUID) ? null : topic.topicId().toString();
    }

    private static String orDash(String text) {
        return text == null ? "-" : text;
    }
}
