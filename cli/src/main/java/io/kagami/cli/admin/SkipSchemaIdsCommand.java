package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.registry.Registry;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.LeaderReader;
import io.kagami.cli.wire.PartitionWriter;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.records.SchemaIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami topics skip-schema-ids}: skips the IDs of a schema registry where a failover has not, or too few. */
@Command(
        name = "skip-schema-ids",
        description = {
            "Make a schema registry skip more IDs than a failover does.",
            "Appends a deleted placeholder schema with a higher ID to the registry's topic. A repeat changes nothing."
        },
        footer = "  kagami topics skip-schema-ids --topic _schemas")
final class SkipSchemaIdsCommand extends AdminCommand {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int COUNT_MAX = 10_000_000;

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "The registry's topic.")
    private String topic;

    @Option(names = "--count", paramLabel = "N", description = "The number of IDs to skip (default: 10000).")
    private int count = SchemaIds.SKIPPED_BY_DEFAULT;

    @Option(
            names = "--context",
            split = ",",
            paramLabel = "NAME",
            description =
                    "Contexts of Confluent's registry in which to skip IDs even if the topic has none of their schemas.")
    private List<String> contexts = new ArrayList<>();

    @Option(names = "--dry-run", description = "Show the next ID, and change nothing.")
    private boolean dryRun;

    SkipSchemaIdsCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    int run() {
        require(count >= 1 && count <= COUNT_MAX, "--count must be from 1 to " + COUNT_MAX);
        require(
                contexts.stream().allMatch(context -> context.matches("\\.?\\w[\\w.-]{0,254}")),
                "--context takes the names of contexts, such as eu for the subject :.eu:orders-value");
        try (Wire wire = connection.connect(clusters)) {
            SchemaIds registry = read(wire);
            contexts.forEach(context -> registry.expectContext(context.replaceFirst("^\\.", "")));
            boolean skips = !registry.endsWithReservation()
                    || spec.commandLine().getParseResult().hasMatchedOption("--count");
            Map<String, Long> nextIds = registry.nextIds(skips ? count : 0);
            if (!registry.canSkip(skips ? count : 0)) {
                throw new Refused("Nothing was written, because the next schema ID would exceed " + Integer.MAX_VALUE
                        + ". Give a lower --count.");
            }
            if (skips && !dryRun) {
                new PartitionWriter(wire, topic, 0, PATIENCE)
                        .write(
                                registry.reservations(
                                        count, Platform.current().wallClock().millis()),
                                Codec.NONE);
            }
            print(wire.address(), skips, nextIds);
        }
        return ExitCode.DONE;
    }

    private SchemaIds read(Wire wire) {
        ClusterMetadata.Topic known = wire.metadata(List.of(topic)).topics().get(topic);
        if (known == null) {
            throw new Refused("There is no topic " + topic + " at " + wire.address());
        }
        wire.check(known.errorCode(), null, "Topic " + topic);
        if (known.partitions().size() != 1) {
            throw notARegistry("it has " + known.partitions().size() + " partitions");
        }
        SchemaIds registry = new SchemaIds();
        Registry.replay(new LeaderReader(wire, known, known.partitions().get(0), screen::printError), registry::replay);
        if (registry.isForeign() || (registry.isEmpty() && !RegistryTopics.isLikely(topic, 1, true))) {
            throw notARegistry("it has no registry's records");
        }
        return registry;
    }

    private Refused notARegistry(String reason) {
        return new Refused("Nothing was written to " + topic + ", because " + reason
                + ". Give the topic of Confluent's kafkastore.topic, or of Karapace's topic_name.");
    }

    private void print(String address, boolean skips, Map<String, Long> nextIds) {
        if (json) {
            screen.out().println(Json.write(new SkipJson(topic, skips ? count : 0, dryRun, nextIds)));
            return;
        }
        String where = " in " + topic + " at " + address + ".";
        screen.out()
                .println(
                        skips
                                ? (dryRun ? "Would skip " : "Skipped ") + count + " schema IDs" + where
                                : "Schema IDs were already skipped" + where + " To skip more, add --count.");
        nextIds.forEach((context, id) -> screen.out()
                .println("The next ID" + (context.isEmpty() ? "" : " in the context " + Printable.of(context))
                        + (dryRun && skips ? " would be " : " is ") + id + "."));
        screen.out().println("Any other context starts at ID 1. If your applications use one, name it with --context.");
    }

    private record SkipJson(String topic, long skipped, boolean dryRun, Map<String, Long> nextIds) {}
}
