package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.Topic;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Unanswered;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.SuggestedCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami topics delete}: shows what topics have, and deletes them. If one of them is refused beforehand, none is deleted. */
@Command(
        name = "delete",
        description = "Delete topics, with their records and the groups' offsets in them.",
        footer = {"  kagami topics delete --topic refunds --dry-run", "  kagami topics delete --topic refunds"})
final class DeleteTopicsCommand extends AdminCommand {
    private static final int GROUP_NAMES_MAX = 5;

    /**
     * @param records an upper bound, because offsets are counted; -1 if unknown
     * @param groups those with offsets in the topic; null if unknown
     * @param mirror that has mirrored the topic until a failover, or null
     */
    private record Deletion(Topic topic, long records, Set<String> groups, String mirror) {}

    @Option(
            names = "--topic",
            required = true,
            paramLabel = "NAME",
            split = ",",
            description = "Topic names, comma-separated.")
    private List<String> names;

    @Option(names = "--dry-run", description = "Show what would be deleted, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = Confirmation.REQUIRED_YES)
    private boolean yes;

    DeleteTopicsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        require(
                !names.isEmpty() && names.stream().allMatch(name -> name.matches(TopicSelector.NAME)),
                "--topic takes names of up to 249 letters, digits, dots, underscores and hyphens, and no patterns");
        boolean asks = !dryRun && !yes;
        try (Wire wire = connection.connect(clusters, TopicChangeCommand.CHANGE_TIME)) {
            List<Deletion> deletions = plan(wire, dryRun || asks || json);
            if (dryRun && json) {
                printJson(deletions, Map.of());
                return ExitCode.DONE;
            }
            if (dryRun) {
                screen.out().println("Dry run. Nothing was changed.");
                preview(screen, deletions);
                return ExitCode.DONE;
            }
            if (asks) {
                Confirmation.requireTerminal(screen, "The deletion of a topic is permanent");
                preview(screen.terminal(), deletions);
                Confirmation.ask(
                        screen,
                        "The records and the groups' offsets are deleted permanently.",
                        "Delete " + Numbers.of(deletions.size(), "topic") + " on " + connection.target(clusters) + "?");
            }
            return delete(wire, deletions);
        }
    }

    /** @param counts whether to look up the records and the groups */
    private List<Deletion> plan(Wire wire, boolean counts) {
        List<String> distinct = names.stream().distinct().toList();
        ClusterMetadata metadata = wire.metadata(distinct);
        List<Topic> topics =
                distinct.stream().map(name -> existing(wire, metadata, name)).toList();
        // The broker refuses a mirrored topic too, so an outage of the mirrors need not prevent a deletion.
        List<MirrorDescription> mirrors = orWarn("the mirrors", () -> TopicsCommand.describeMirrors(wire, metadata));
        Map<String, String> stopped = mirrors == null ? Map.of() : requireStopped(mirrors);
        Map<String, Long> records = counts ? orWarn("the records", () -> records(wire, metadata)) : null;
        Map<String, Set<String>> groups = counts ? orWarn("the groups", () -> groups(wire)) : null;
        return topics.stream()
                .map(topic -> new Deletion(
                        topic,
                        records == null ? -1 : records.getOrDefault(topic.name(), -1L),
                        groups == null ? null : groups.getOrDefault(topic.name(), Set.of()),
                        stopped.get(topic.name())))
                .toList();
    }

    private static Topic existing(Wire wire, ClusterMetadata metadata, String name) {
        Topic topic = metadata.topics().get(name);
        if (topic == null || topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
            throw new Refused("There is no topic " + name + " at " + wire.address() + ". Nothing was deleted.");
        }
        wire.check(topic.errorCode(), null, "Topic " + name);
        if (topic.internal()) {
            throw new Refused("Topic " + name + " is internal, and the cluster needs it. Nothing was deleted.");
        }
        return topic;
    }

    /** Returns null, and prints the reason, if the lookup fails. */
    private <T> T orWarn(String subject, Supplier<T> lookup) {
        try {
            return lookup.get();
        } catch (Refused e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            screen.printError("Warning: " + subject + " are unknown. " + e.getMessage());
            return null;
        }
    }

    /** Returns the mirror of each named topic that has been failed over. */
    private Map<String, String> requireStopped(List<MirrorDescription> mirrors) {
        Map<String, String> stopped = new HashMap<>();
        for (MirrorDescription mirror : mirrors) {
            String name = Printable.of(mirror.mirror());
            for (MirrorTopicDescription topic : mirror.topics()) {
                if (!names.contains(topic.topic())) {
                    continue;
                }
                if (!topic.partitions().stream().allMatch(partition -> "STOPPED".equals(partition.state()))) {
                    throw new Refused("Topic " + topic.topic() + " is mirrored by " + name + ", so nothing was deleted."
                            + " To delete only this copy, fail the topic over first. If it was deleted or recreated on the source on purpose, run: "
                            + accept(mirror.mirror(), topic.topic()));
                }
                stopped.put(topic.topic(), mirror.mirror());
            }
            for (MirrorTopicDescription topic : mirror.pushes()) {
                if (names.contains(topic.topic())) {
                    throw new Refused("Topic " + topic.topic() + " is pushed to the cluster of mirror " + name
                            + ", so nothing was deleted. End the push first.");
                }
            }
        }
        return stopped;
    }

    private String accept(String mirror, String topic) {
        return connection.suggest(new SuggestedCommand(
                List.of("kagami", "mirrors", "accept"),
                List.of(mirror),
                List.of("--topics=" + CommandText.onlyMatching(topic))));
    }

    /** A topic is absent if one of its partitions does not report its offsets. */
    private static Map<String, Long> records(Wire wire, ClusterMetadata metadata) {
        Offsets offsets = new Offsets(wire);
        Map<TopicPartition, Long> starts = offsets.starts(metadata);
        Map<TopicPartition, Long> ends = offsets.ends(metadata);
        Map<String, Long> records = new HashMap<>();
        for (Topic topic : metadata.topics().values()) {
            List<TopicPartition> partitions = topic.partitions().stream()
                    .map(partition -> new TopicPartition(topic.name(), partition.partition()))
                    .toList();
            if (starts.keySet().containsAll(partitions) && ends.keySet().containsAll(partitions)) {
                records.put(
                        topic.name(),
                        partitions.stream()
                                .mapToLong(each -> ends.get(each) - starts.get(each))
                                .sum());
            }
        }
        return records;
    }

    /** The groups with offsets, by topic. */
    private static Map<String, Set<String>> groups(Wire wire) {
        Groups groups = new Groups(wire);
        Map<String, Set<String>> byTopic = new HashMap<>();
        for (Groups.Listed group : groups.list()) {
            for (TopicPartition partition :
                    groups.positions(group.group(), group.isShare()).keySet()) {
                byTopic.computeIfAbsent(partition.topic(), topic -> new TreeSet<>())
                        .add(group.group());
            }
        }
        return byTopic;
    }

    private void preview(Screen to, List<Deletion> deletions) {
        Table table = new Table("TOPIC", "PARTITIONS", "RECORDS", "GROUPS");
        for (Deletion deletion : deletions) {
            long records = deletion.records();
            table.row(
                    deletion.topic().name(),
                    deletion.topic().partitions().size(),
                    records < 0 ? "unknown" : (records == 0 ? "" : "up to ") + Numbers.count(records),
                    deletion.groups() == null ? "unknown" : namesOf(deletion.groups()));
        }
        table.lines().forEach(to.out()::println);
        for (Deletion deletion : deletions) {
            if (deletion.mirror() != null) {
                String topic = deletion.topic().name();
                to.fit("Topic " + topic + " was mirrored by " + Printable.of(deletion.mirror())
                                + ", and may have the only copy of records that the source lacks. Its kept ranges stay. To remove them too, run `"
                                + accept(deletion.mirror(), topic) + "`.")
                        .forEach(to.out()::println);
            }
        }
    }

    private static String namesOf(Set<String> groups) {
        String first =
                groups.stream().limit(GROUP_NAMES_MAX).map(Printable::shorten).collect(Collectors.joining(", "));
        if (groups.size() > GROUP_NAMES_MAX) {
            return first + " and " + Numbers.count(groups.size() - GROUP_NAMES_MAX) + " more";
        }
        return groups.isEmpty() ? "-" : first;
    }

    private int delete(Wire wire, List<Deletion> deletions) {
        Map<String, Result<Void>> results = new HashMap<>();
        for (Deletion deletion : deletions) {
            String name = deletion.topic().name();
            Result<Void> result = delete(wire, deletion.topic());
            results.put(name, result);
            if (!result.ok()) {
                screen.printError("kagami: Cannot delete topic " + name + " at " + wire.address() + ": "
                        + Wire.sentence(result.errorCode(), result.message()));
            } else if (!json) {
                screen.out().println("Deleted topic " + name + ".");
            }
        }
        if (json) {
            printJson(deletions, results);
        }
        return results.values().stream().allMatch(Result::ok) ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** The ID spares a topic that was recreated while the prompt waited. */
    private static Result<Void> delete(Wire wire, Topic topic) {
        int timeoutMs = (int) TopicChangeCommand.CHANGE_TIME.toMillis();
        try {
            if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
                return TopicChangeCommand.onController(wire, TopicCalls.delete(topic.topicId(), timeoutMs));
            }
            // A cluster without topic IDs does not forward the request.
            ClusterMetadata metadata = wire.metadata(List.of());
            return wire.call(
                    metadata.node(metadata.controllerId())
                            .orElseThrow(() -> new Refused("The cluster at " + wire.address()
                                    + " has no controller, so topic " + topic.name() + " was not deleted. Try again."))
                            .id(),
                    TopicCalls.delete(topic.name(), timeoutMs));
        } catch (Unanswered e) {
            throw new Unanswered(
                    e.getMessage() + " Topic " + topic.name()
                            + " may have been deleted. List the topics before you repeat the command.",
                    e);
        }
    }

    /** @param results empty for a dry run */
    private void printJson(List<Deletion> deletions, Map<String, Result<Void>> results) {
        List<DeletionJson> rows = new ArrayList<>();
        for (Deletion deletion : deletions) {
            Result<Void> result = results.get(deletion.topic().name());
            rows.add(new DeletionJson(
                    deletion.topic().name(),
                    deletion.topic().partitions().size(),
                    Json.known(deletion.records()),
                    deletion.groups() == null ? null : List.copyOf(deletion.groups()),
                    deletion.mirror(),
                    result != null && result.ok(),
                    result == null || result.ok() ? null : Wire.errorName(result.errorCode())));
        }
        screen.out().println(Json.write(rows));
    }

    private record DeletionJson(
            String topic,
            int partitions,
            Long offsets,
            List<String> groups,
            String mirror,
            boolean deleted,
            String error) {}
}
