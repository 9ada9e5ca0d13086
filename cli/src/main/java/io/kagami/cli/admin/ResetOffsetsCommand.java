package io.kagami.cli.admin;

import io.kagami.cli.admin.ResetTarget.Change;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami groups reset-offsets}: shows and commits new offsets for a group without members. */
@Command(
        name = "reset-offsets",
        description = "Set the committed offsets of a group that has no members.",
        footer = {
            "  kagami groups reset-offsets --group billing --all-topics --to-earliest",
            "  kagami groups reset-offsets --group billing --topic orders:0,1 --shift-by -10"
        })
final class ResetOffsetsCommand extends AdminCommand {
    private static final int PREVIEW_ROWS_MAX = 12;

    @Option(names = "--group", required = true, paramLabel = "NAME", description = "Group id, which may be new.")
    private String group;

    @Option(
            names = "--topic",
            paramLabel = "NAME[:N,...]",
            converter = TopicSelector.Converter.class,
            description = "A topic, or these partitions of it. Repeatable.")
    private List<TopicSelector> topics = List.of();

    @Option(names = "--all-topics", description = "Every partition in which the group has an offset.")
    private boolean allTopics;

    @Mixin
    private ResetTarget target;

    @Option(names = "--dry-run", description = "Show the old and new offsets, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the preview and the prompt in a terminal.")
    private boolean yes;

    ResetOffsetsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        require(
                !group.isEmpty() && group.getBytes(StandardCharsets.UTF_8).length <= Short.MAX_VALUE,
                "--group must have 1 to 32767 bytes");
        require(allTopics == topics.isEmpty(), "Specify either --topic or --all-topics.");
        require(
                target.isUnambiguous(),
                "Specify one of --to-earliest, --to-latest, --to-offset, --to-datetime and --shift-by.");
        require(!target.isNegativeOffset(), "--to-offset must not be negative. To go back, use --shift-by.");
        try (Wire wire = connection.connect(clusters)) {
            Groups groups = new Groups(wire);
            boolean share = groups.requireNoMembers(group).share();
            Map<TopicPartition, Long> committed = new LinkedHashMap<>();
            groups.positions(group, share)
                    .forEach((partition, position) -> committed.put(partition, position.offset()));
            List<TopicSelector> selectors = allTopics ? selectorsOf(committed.keySet()) : topics;
            ClusterMetadata metadata = wire.metadata(
                    selectors.stream().map(TopicSelector::topic).distinct().toList());
            List<Change> changes = target.changes(new Offsets(wire), leaders(wire, metadata, selectors), committed);
            warn(
                    changes.stream()
                            .filter(Change::clamped)
                            .map(Change::partition)
                            .toList(),
                    "the log does not have the requested offset or time, so the new offset is its start or end.");
            warnIfMirrored(wire, metadata, changes);
            if (dryRun) {
                print(changes, Map.of(), "Dry run. " + effect(changes), true);
                return ExitCode.DONE;
            }
            boolean asks = !yes && screen.keyboard() != null;
            if (asks) {
                table(screen.terminal(), changes, PREVIEW_ROWS_MAX);
                Confirmation.ask(screen, effect(changes), "Reset the offsets on " + connection.target(clusters) + "?");
            }
            return commit(groups, share, changes, !asks);
        }
    }

    private List<TopicSelector> selectorsOf(Set<TopicPartition> committed) {
        if (committed.isEmpty()) {
            throw new Refused("Group " + Printable.of(group)
                    + " has no committed offsets. Check its id, or name the topics with --topic.");
        }
        return committed.stream()
                .collect(Collectors.groupingBy(
                        TopicPartition::topic, Collectors.mapping(TopicPartition::partition, Collectors.toSet())))
                .entrySet()
                .stream()
                .map(each -> new TopicSelector(each.getKey(), each.getValue()))
                .toList();
    }

    /** The leaders of the selected partitions, in order of topic and partition. */
    private static Map<TopicPartition, Integer> leaders(
            Wire wire, ClusterMetadata metadata, List<TopicSelector> selectors) {
        Map<TopicPartition, Integer> leaders = new TreeMap<>(Partitions.ORDER);
        for (TopicSelector selector : selectors) {
            ClusterMetadata.Topic topic = metadata.topics().get(selector.topic());
            if (topic == null || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                throw new Refused("There is no topic " + selector.topic() + " at " + wire.address()
                        + ". Name existing topics with --topic.");
            }
            wire.check(topic.errorCode(), null, "Topic " + topic.name());
            Map<Integer, Integer> existing = new HashMap<>();
            topic.partitions().forEach(each -> existing.put(each.partition(), each.leader()));
            for (int number : selector.partitions().isEmpty() ? existing.keySet() : selector.partitions()) {
                TopicPartition partition = new TopicPartition(topic.name(), number);
                if (!existing.containsKey(number)) {
                    throw new Refused("There is no partition " + partition + " at " + wire.address()
                            + ". Specify partitions from 0 to " + (existing.size() - 1) + ".");
                }
                if (existing.get(number) < 0) {
                    throw new Refused("Partition " + partition
                            + " has no leader. Start its replicas, or select other partitions with --topic.");
                }
                leaders.put(partition, existing.get(number));
            }
        }
        return leaders;
    }

    private void warnIfMirrored(Wire wire, ClusterMetadata metadata, List<Change> changes) {
        Map<TopicPartition, String[]> mirrors;
        try {
            mirrors = TopicsCommand.mirrors(wire, metadata);
        } catch (Refused e) {
            // The reset does not depend on the mirrors, which may be unavailable in an outage.
            warn("A mirror may overwrite the new offsets if it still mirrors the topics. " + e.getMessage());
            return;
        }
        warn(
                changes.stream()
                        .map(Change::partition)
                        .filter(each -> mirrors.containsKey(each) && !"STOPPED".equals(mirrors.get(each)[1]))
                        .toList(),
                "the mirror's offset sync can overwrite the new offset. Reset it after the failover, or on the source.");
    }

    private void warn(List<TopicPartition> partitions, String text) {
        if (!partitions.isEmpty()) {
            warn(Partitions.names(partitions) + ": " + text);
        }
    }

    private void warn(String text) {
        screen.fit("Warning: " + text).forEach(screen.err()::println);
    }

    private String effect(List<Change> changes) {
        List<Long> moves = changes.stream()
                .filter(change -> change.oldOffset() >= 0)
                .map(change -> change.newOffset() - change.oldOffset())
                .toList();
        String subject = "Group " + Printable.of(group);
        String first = "gets its first offset in " + Numbers.of(changes.size() - moves.size(), "partition") + ".";
        if (moves.isEmpty()) {
            return subject + " " + first;
        }
        long repeated = moves.stream().mapToLong(move -> Math.max(0, -move)).sum();
        long skipped = moves.stream().mapToLong(move -> Math.max(0, move)).sum();
        return subject + " goes back by " + Numbers.of(repeated, "offset") + " and skips " + Numbers.count(skipped)
                + "." + (moves.size() == changes.size() ? "" : " It " + first);
    }

    private int commit(Groups groups, boolean share, List<Change> changes, boolean withTable) {
        Map<TopicPartition, Result<Void>> results = new TreeMap<>(Partitions.ORDER);
        results.putAll(groups.commit(
                group, share, changes.stream().collect(Collectors.toMap(Change::partition, Change::newOffset))));
        long reset = results.values().stream().filter(Result::ok).count();
        print(
                changes,
                results,
                "Reset the offsets of group " + Printable.of(group) + " in " + reset + " of "
                        + Numbers.of(changes.size(), "partition") + ".",
                withTable);
        Partitions.printErrors(screen, results);
        return reset == changes.size() ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** @param results empty for a dry run */
    private void print(
            List<Change> changes, Map<TopicPartition, Result<Void>> results, String verdict, boolean withTable) {
        if (json) {
            screen.out()
                    .println(Json.write(changes.stream()
                            .map(change -> jsonOf(change, results.get(change.partition())))
                            .toList()));
            return;
        }
        screen.fit(verdict).forEach(screen.out()::println);
        List<Change> shown = changes.stream()
                .filter(change -> dryRun || results.get(change.partition()).ok())
                .toList();
        if (withTable && !shown.isEmpty()) {
            table(screen, shown, Integer.MAX_VALUE);
        }
    }

    private static void table(Screen to, List<Change> changes, int rowsMax) {
        Table table = new Table("TOPIC", "PARTITION", "OLD-OFFSET", "NEW-OFFSET");
        changes.stream()
                .limit(rowsMax)
                .forEach(change -> table.row(
                        change.partition().topic(),
                        change.partition().partition(),
                        change.oldOffset() < 0 ? "-" : change.oldOffset(),
                        change.newOffset()));
        table.lines().forEach(to.out()::println);
        if (changes.size() > rowsMax) {
            to.out().println("... and " + (changes.size() - rowsMax) + " more, which --dry-run lists.");
        }
    }

    /** @param result null for a dry run */
    private static ResetJson jsonOf(Change change, Result<Void> result) {
        return new ResetJson(
                change.partition().topic(),
                change.partition().partition(),
                Json.known(change.oldOffset()),
                change.newOffset(),
                change.clamped(),
                result != null && result.ok(),
                result == null || result.ok() ? null : Wire.errorName(result.errorCode()));
    }

    private record ResetJson(
            String topic,
            int partition,
            Long oldOffset,
            long newOffset,
            boolean clamped,
            boolean reset,
            String error) {}
}
