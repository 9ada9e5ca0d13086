package io.kagami.cli.storage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.export.ExportDirectory;
import io.kagami.cli.export.ExportedTopic;
import io.kagami.cli.export.PartitionExport;
import io.kagami.cli.file.FileReason;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.ExitHint;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.ClusterMetadata.PartitionInfo;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.internals.Topic;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami storage export}. Unlike its siblings it is a client, because only the running leaders know what is replicated and committed. */
@Command(
        name = "export",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = {
            "Write topics of a running cluster as partition directories for Apache Kafka.",
            "Committed records keep their offsets. Use it for topics whose start offsets or gaps are too large for"
                    + " 'mirrors push', which can then continue from the export."
        },
        footer = {"  kagami storage export /mnt/export --topics orders,customers"})
public final class StorageExportCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", description = "Output directory, which must be new or empty.")
    private Path directory;

    @Mixin
    private TopicOptions selection;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    private final Screen screen;
    private final Clusters clusters;

    public StorageExportCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        selection.requireTopics();
        Predicate<String> wanted = selection.filter();
        try (Wire wire = connection.connect(clusters)) {
            List<ClusterMetadata.Topic> topics = select(wire, wanted);
            Map<String, Map<String, String>> configs = new HashMap<>();
            topics.forEach(topic -> configs.put(topic.name(), ExportedTopic.configsOf(wire, topic.name())));
            try (ExportDirectory output = new ExportDirectory(directory)) {
                ExitHint.set(() ->
                        screen.err().println("The export is incomplete. Empty its directory before you repeat it."));
                List<ExportedTopic> exported = new ArrayList<>();
                for (ClusterMetadata.Topic topic : topics) {
                    exported.add(export(wire, topic, configs.get(topic.name()), output));
                }
                String summary = Json.write(Map.of(
                        "topics", exported.stream().map(ExportedTopic::json).toList()));
                output.publish(summary);
                if (json) {
                    screen.out().println(summary);
                } else {
                    print(exported, output.partitions());
                }
            }
        } catch (IOException e) {
            throw new Refused(
                    "Cannot write the export to " + directory + ": " + FileReason.of(e)
                            + ". Choose a writable directory with room for the topics.",
                    e);
        } finally {
            ExitHint.clear();
        }
        return ExitCode.DONE;
    }

    private List<ClusterMetadata.Topic> select(Wire wire, Predicate<String> wanted) {
        Map<String, ClusterMetadata.Topic> all =
                new TreeMap<>(wire.metadata(null).topics());
        // The names become paths.
        all.values().removeIf(topic -> topic.internal() || !Topic.isValid(topic.name()));
        for (String name : selection.topics()) {
            if (!name.equals("all") && Topic.isValid(name) && wanted.test(name) && !all.containsKey(name)) {
                throw new Refused("Topic " + name + " does not exist at " + wire.address()
                        + ", is internal, or is hidden by ACLs. List the topics with: "
                        + connection.suggest("topics --list"));
            }
        }
        all.keySet().removeIf(wanted.negate());
        if (all.isEmpty()) {
            throw new Refused("No topic at " + wire.address() + " matches. List the topics with: "
                    + connection.suggest("topics --list"));
        }
        all.values().forEach(topic -> wire.check(topic.errorCode(), null, "Cannot describe topic " + topic.name()));
        return List.copyOf(all.values());
    }

    private ExportedTopic export(
            Wire wire, ClusterMetadata.Topic topic, Map<String, String> configs, ExportDirectory output)
            throws IOException {
        LivePanel panel = new LivePanel(screen);
        Consumer<String> warn = text -> {
            panel.erase();
            screen.err().println(TerminalText.escape(text));
        };
        List<PartitionExport.Result> results = new ArrayList<>();
        try {
            for (PartitionInfo partition : topic.partitions()) {
                String step = "Exporting " + topic.name() + ", partition " + (results.size() + 1) + " of "
                        + topic.partitions().size() + ": ";
                results.add(new PartitionExport(wire, topic, partition, configs, warn)
                        .writeTo(output, bytes -> panel.draw(List.of(step + Numbers.bytes(bytes)))));
            }
        } finally {
            panel.erase();
        }
        results.sort(Comparator.comparingInt(PartitionExport.Result::partition));
        return new ExportedTopic(topic.name(), configs, results);
    }

    private void print(List<ExportedTopic> topics, Path partitions) {
        Table table = new Table("TOPIC", "PARTITIONS", "RECORDS", "SIZE");
        topics.forEach(topic -> table.row(
                topic.name(), topic.partitions().size(), Numbers.count(topic.records()), Numbers.bytes(topic.bytes())));
        List<String> lines = new ArrayList<>(table.lines());
        lines.addAll(List.of(
                "",
                "The partitions are in " + partitions + ".",
                "Next steps (details in docs/mirror/failback.md#export):",
                "1. Create the topics on Kafka, and keep all clients away from them:"));
        topics.forEach(topic -> lines.add("   " + topic.createCommand()));
        lines.addAll(List.of(
                "2. Stop each broker that has one of the partitions. Replace that partition's",
                "   files with the exported ones, but keep partition.metadata. Start the broker.",
                "3. Add the other replicas with kafka-reassign-partitions.sh.",
                "4. Send the newer records with 'kagami mirrors push', before retention or",
                "   compaction removes them. Finish with 'kagami mirrors handover'."));
        lines.forEach(line -> screen.out().println(TerminalText.escape(line)));
    }
}
