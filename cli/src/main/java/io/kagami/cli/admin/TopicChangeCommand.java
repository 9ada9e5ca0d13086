package io.kagami.cli.admin;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Call;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kagami topics create} and {@code alter}: adds a topic or partitions. */
abstract class TopicChangeCommand extends AdminCommand {
    static final Duration CHANGE_TIME = Duration.ofSeconds(30);

    @Command(
            name = "create",
            description = "Create a topic.",
            footer = "  kagami topics create --topic refunds --partitions 3")
    static final class Create extends TopicChangeCommand {
        @Option(
                names = "--replication-factor",
                paramLabel = "N",
                description = "Replicas of each partition (default: the cluster's).")
        private short replicas = -1;

        @Option(names = "--config", paramLabel = "KEY=VALUE", description = "A topic config. Repeatable.")
        private Map<String, String> configs = new LinkedHashMap<>();

        Create(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        String change(Wire wire, int timeoutMs) {
            TopicCalls.NewTopic wanted = new TopicCalls.NewTopic(topic, partitions, replicas, configs);
            wire.value(
                    onController(wire, TopicCalls.create(wanted, false, timeoutMs)),
                    "Cannot create topic " + Printable.of(topic));
            return "Created topic " + topic + " with " + Numbers.of(partitions, "partition") + ".";
        }
    }

    @Command(
            name = "alter",
            description = "Add partitions to a topic. Keys then map to other partitions.",
            footer = "  kagami topics alter --topic refunds --partitions 6")
    static final class Alter extends TopicChangeCommand {
        Alter(Screen screen, Clusters clusters) {
            super(screen, clusters);
        }

        @Override
        String change(Wire wire, int timeoutMs) {
            wire.value(
                    onController(wire, TopicCalls.grow(topic, partitions, timeoutMs)),
                    "Cannot add partitions to topic " + Printable.of(topic));
            return "Topic " + topic + " now has " + Numbers.of(partitions, "partition") + ".";
        }
    }

    @Option(names = "--topic", required = true, paramLabel = "NAME", description = "Topic name.")
    String topic;

    @Option(names = "--partitions", required = true, paramLabel = "N", description = "The total number of partitions.")
    int partitions;

    TopicChangeCommand(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    /** Returns the sentence that reports the change. */
    abstract String change(Wire wire, int timeoutMs);

    @Override
    final int run() {
        require(
                topic.matches(TopicSelector.NAME),
                "--topic must be one name of up to 249 letters, digits, dots, underscores and hyphens");
        require(partitions > 0, "--partitions must be at least 1");
        try (Wire wire = connection.connect(clusters, CHANGE_TIME)) {
            String done = change(wire, (int) CHANGE_TIME.toMillis());
            TopicJson result = new TopicJson(topic, partitions);
            screen.out().println(json ? Json.write(result) : done);
        }
        return ExitCode.DONE;
    }

    private record TopicJson(String topic, int partitions) {}

    /** A cluster with ZooKeeper does not forward these requests. */
    static <R> R onController(Wire wire, Call<R> call) {
        ClusterMetadata metadata = wire.metadata(List.of());
        return metadata.node(metadata.controllerId()).isPresent()
                ? wire.call(metadata.controllerId(), call)
                : wire.callAny(call);
    }
}
