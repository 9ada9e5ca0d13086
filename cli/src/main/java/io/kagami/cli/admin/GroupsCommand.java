package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Groups.Described;
import io.kagami.protocol.client.blocking.Groups.Listed;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami groups}: groups of all types, what they have committed and how far that is from the end. */
abstract class GroupsCommand extends AdminCommand {
    @Command(
            name = "groups",
            description = "List groups, show their lag, or reset their offsets. Works with any Kafka cluster.",
            customSynopsis = "kagami groups [COMMAND | ACTION] [OPTIONS]",
            footer = {"  kagami groups list --bootstrap-server kafka1:9092", "  kagami groups describe --group billing"
            })
    static final class Flags extends GroupsCommand {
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
            description = "List consumer, share and streams groups.",
            footer = "  kagami groups list --bootstrap-server kafka1:9092")
    static final class Listing extends GroupsCommand {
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
            description = "Show the committed offset and lag per partition.",
            footer = "  kagami groups describe --group billing")
    static final class Describe extends GroupsCommand {
        Describe(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        boolean describing() {
            return true;
        }
    }

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "Group ids, comma-separated. A value that is the id of an existing group is not split.")
    private List<String> names = List.of();

    @Option(names = "--all-groups", description = "All groups (default).")
    private boolean allGroups;

    GroupsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    abstract boolean describing();

    private record Row(Described group, TopicPartition partition, long committed, long end, long shareLag) {
        /** -1 when the end is unknown, or lies before the commit. */
        long lag() {
            return shareLag >= 0 ? shareLag : end < committed ? -1 : end - committed;
        }
    }

    @Override
    final int run() {
        require(!allGroups || names.isEmpty(), "Use either --all-groups or --group, not both.");
        try (Wire wire = connection.connect(clusters)) {
            Groups groups = new Groups(wire);
            List<Listed> existing = groups.list();
            List<String> ids = requestedIds(existing);
            List<Listed> listed = existing.stream()
                    .filter(group -> ids.isEmpty() || ids.contains(group.group()))
                    .toList();
            List<String> missing = ids.stream()
                    .filter(name ->
                            listed.stream().noneMatch(group -> group.group().equals(name)))
                    .toList();
            // "there is no such group" says it all when nothing else was asked for
            if (json || missing.isEmpty() || !listed.isEmpty()) {
                if (describing()) {
                    describe(wire, groups, listed);
                } else {
                    list(listed);
                }
            }
            missing.forEach(name ->
                    screen.err().println("kagami: there is no group " + Printable.of(name) + " at " + wire.address()));
            return missing.isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }
    }

    /** A group id may contain commas, so a value is treated as a list only if no group has that id. */
    private List<String> requestedIds(List<Listed> existing) {
        Set<String> ids = existing.stream().map(Listed::group).collect(Collectors.toSet());
        return names.stream()
                .flatMap(name -> ids.contains(name) ? Stream.of(name) : Stream.of(name.split(",")))
                .toList();
    }

    private void list(List<Listed> groups) {
        if (json) {
            List<GroupJson> list = new ArrayList<>();
            for (Listed group : groups) {
                list.add(new GroupJson(
                        group.group(),
                        group.type(),
                        group.protocolType().isEmpty() ? null : group.protocolType(),
                        group.state(),
                        group.coordinator()));
            }
            screen.out().println(Json.write(list));
        } else if (groups.isEmpty()) {
            screen.err().println("No groups.");
        } else {
            Table table = new Table("GROUP", "TYPE", "PROTOCOL", "STATE", "COORDINATOR");
            groups.forEach(group -> table.row(
                    Printable.shorten(group.group()),
                    group.type(),
                    group.protocolType().isEmpty() ? "-" : Printable.shorten(group.protocolType()),
                    group.state() == null ? Numbers.UNKNOWN : group.state(),
                    group.coordinator()));
            table.lines().forEach(screen.out()::println);
        }
    }

    private record GroupJson(String group, String type, String protocolType, String state, int coordinator) {}

    private void describe(Wire wire, Groups groups, List<Listed> listed) {
        List<Row> rows = rows(wire, groups, listed);
        if (json) {
            List<OffsetJson> list = new ArrayList<>();
            for (Row row : rows) {
                list.add(new OffsetJson(
                        Printable.shorten(row.group.group()),
                        row.partition.topic(),
                        row.partition.partition(),
                        row.committed,
                        Json.known(row.end),
                        Json.known(row.lag()),
                        row.group.state(),
                        Json.known(row.group.members())));
            }
            screen.out().println(Json.write(list));
        } else if (rows.isEmpty()) {
            screen.err().println("No committed offsets.");
        } else {
            Table table = new Table(
                    "GROUP", "TOPIC", "PARTITION", "COMMITTED-OFFSET", "END-OFFSET", "LAG", "STATE", "MEMBERS");
            rows.forEach(row -> table.row(
                    Printable.shorten(row.group.group()),
                    row.partition.topic(),
                    row.partition.partition(),
                    row.committed,
                    Numbers.plain(row.end),
                    Numbers.plain(row.lag()),
                    row.group.state(),
                    Numbers.plain(row.group.members())));
            table.lines().forEach(screen.out()::println);
        }
    }

    private record OffsetJson(
            String group,
            String topic,
            int partition,
            long committedOffset,
            Long endOffset,
            Long lag,
            String state,
            Long members) {}

    private static List<Row> rows(Wire wire, Groups groups, List<Listed> listed) {
        Map<Listed, Map<TopicPartition, Groups.Position>> committed = new LinkedHashMap<>();
        listed.forEach(group -> committed.put(group, groups.positions(group.group(), group.isShare())));
        TreeSet<String> topics = committed.values().stream()
                .flatMap(offsets -> offsets.keySet().stream())
                .map(TopicPartition::topic)
                .collect(Collectors.toCollection(TreeSet::new));
        if (topics.isEmpty()) {
            return List.of();
        }
        ClusterMetadata metadata = wire.metadata(topics);
        Map<TopicPartition, Long> ends = new Offsets(wire).ends(metadata);
        List<Row> rows = new ArrayList<>();
        committed.forEach((group, offsets) -> {
            Described described = groups.describe(group);
            offsets.forEach((partition, offset) -> rows.add(
                    new Row(described, partition, offset.offset(), ends.getOrDefault(partition, -1L), offset.lag())));
        });
        return List.copyOf(rows);
    }
}
