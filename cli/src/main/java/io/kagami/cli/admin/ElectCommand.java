package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.client.admin.ElectionCalls;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami topics elect}: a preferred or an unclean leader election. */
@Command(
        name = "elect",
        description = "Elect preferred leaders, or leaders for offline partitions.",
        footer = {
            "  kagami topics elect --type preferred",
            "  kagami topics elect --type unclean --topic orders --partition 0"
        })
final class ElectCommand extends AdminCommand {
    private static final Duration ELECTION_TIME = Duration.ofSeconds(60);
    private static final int PREVIEW_ROWS_MAX = 12;

    private enum Type {
        PREFERRED,
        UNCLEAN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(
            names = "--type",
            required = true,
            paramLabel = "TYPE",
            description = {
                "preferred: make the first replica the leader if it is in sync.",
                "unclean: make a running replica the leader of each partition without one. The records that it lacks are lost."
            })
    private Type type;

    @Option(
            names = "--topic",
            paramLabel = "NAME",
            description = "Only this topic (default: all, including internal ones).")
    private String topic;

    @Option(names = "--partition", paramLabel = "N", description = "Only this partition of --topic.")
    private Integer partition;

    @Option(names = "--dry-run", description = "List the partitions that need an election, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Skip the preview and the prompt of an unclean election.")
    private boolean yes;

    ElectCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        require(partition == null || topic != null, "--partition requires --topic");
        boolean asks = type == Type.UNCLEAN && !yes && screen.keyboard() != null;
        try (Wire wire = connection.connect(clusters, ELECTION_TIME)) {
            if (!dryRun && !asks) {
                return elect(wire, topic == null ? null : selected(wire).keySet());
            }
            Map<TopicPartition, MetadataResponsePartition> candidates = selected(wire);
            candidates.values().removeIf(each -> !needsElection(each));
            if (candidates.isEmpty()) {
                return report(Map.of());
            }
            if (dryRun) {
                printDryRun(candidates);
                return ExitCode.DONE;
            }
            preview(screen.terminal(), candidates, PREVIEW_ROWS_MAX);
            Confirmation.ask(
                    screen,
                    "A replica that is not in sync may become the leader. The records that it lacks are lost, even if the former leader returns.",
                    "Run an unclean election on " + connection.target(clusters) + "?");
            // A partition that has lost its leader since the preview was not confirmed.
            return elect(wire, candidates.keySet());
        }
    }

    private Map<TopicPartition, MetadataResponsePartition> selected(Wire wire) {
        List<String> names =
                topic == null ? List.copyOf(wire.metadata(null).topics().keySet()) : List.of(topic);
        Map<TopicPartition, MetadataResponsePartition> selected = new TreeMap<>(Partitions.ORDER);
        for (MetadataResponseTopic described :
                wire.callAny(MetadataCalls.withOperations(names)).topics()) {
            wire.check(described.errorCode(), null, "Topic " + described.name());
            described.partitions().stream()
                    .filter(each -> partition == null || partition == each.partitionIndex())
                    .forEach(each -> selected.put(new TopicPartition(described.name(), each.partitionIndex()), each));
        }
        if (partition != null && selected.isEmpty()) {
            throw new Refused("There is no partition " + topic + "-" + partition + " at " + wire.address());
        }
        return selected;
    }

    private boolean needsElection(MetadataResponsePartition state) {
        return type == Type.UNCLEAN
                ? state.leaderId() < 0
                : state.replicaNodes().indexOf(state.leaderId()) != 0;
    }

    private void printDryRun(Map<TopicPartition, MetadataResponsePartition> candidates) {
        if (json) {
            screen.out()
                    .println(Json.write(candidates.keySet().stream()
                            .map(each -> jsonOf(each, false, null))
                            .toList()));
        } else {
            preview(screen, candidates, Integer.MAX_VALUE);
        }
    }

    private void preview(Screen to, Map<TopicPartition, MetadataResponsePartition> candidates, int rowsMax) {
        to.out()
                .println((type == Type.UNCLEAN ? "Without a leader: " : "Not led by the preferred replica: ")
                        + Numbers.of(candidates.size(), "partition") + ".");
        Table table = new Table("TOPIC", "PARTITION", "REPLICAS", "OFFLINE");
        candidates.entrySet().stream()
                .limit(rowsMax)
                .forEach(each -> table.row(
                        each.getKey().topic(),
                        each.getKey().partition(),
                        each.getValue().replicaNodes(),
                        each.getValue().offlineReplicas()));
        table.lines().forEach(to.out()::println);
        if (candidates.size() > rowsMax) {
            to.out().println("... and " + (candidates.size() - rowsMax) + " more, which --dry-run lists.");
        }
    }

    /** @param partitions null for all */
    private int elect(Wire wire, Collection<TopicPartition> partitions) {
        ElectionType election = type == Type.UNCLEAN ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
        Map<TopicPartition, Result<Void>> results = new TreeMap<>(Partitions.ORDER);
        results.putAll(wire.value(
                wire.callAny(ElectionCalls.elect(election, partitions, (int) ELECTION_TIME.toMillis())),
                "Cannot elect leaders"));
        results.values().removeIf(result -> result.error() == Errors.ELECTION_NOT_NEEDED);
        return report(results);
    }

    private int report(Map<TopicPartition, Result<Void>> results) {
        long elected = results.values().stream().filter(Result::ok).count();
        if (json) {
            List<ElectionJson> rows = new ArrayList<>();
            results.forEach((each, result) ->
                    rows.add(jsonOf(each, result.ok(), result.ok() ? null : Wire.errorName(result.errorCode()))));
            screen.out().println(Json.write(rows));
        } else if (results.isEmpty()) {
            screen.out().println("No partition needs an election.");
        } else {
            screen.out()
                    .println(
                            "Elected a leader for " + elected + " of " + Numbers.of(results.size(), "partition") + ".");
        }
        Partitions.printErrors(screen, results);
        return elected == results.size() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private static ElectionJson jsonOf(TopicPartition partition, boolean elected, String error) {
        return new ElectionJson(partition.topic(), partition.partition(), elected, error);
    }

    private record ElectionJson(String topic, int partition, boolean elected, String error) {}
}
