package io.kagami.cli;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.NodeVersion;
import io.kagami.protocol.status.NodeVersion.State;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami version}: the build of this program, or of each node of a cluster. */
@Command(
        name = "version",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = "Print the release, the commit and the format version.",
        footer = {"  kagami version", "  kagami version --cluster"})
final class VersionCommand implements Callable<Integer> {
    /** The output of {@code --version}. */
    static final String RELEASE = "kagami " + BuildInfo.CURRENT.version();

    private static final PrivateApi API = PrivateApi.DESCRIBE_NODE_VERSIONS;

    @Option(names = "--cluster", description = "Print them for every node. Exits with 1 if a node is unreachable.")
    private boolean cluster;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    VersionCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        if (!cluster) {
            printOwn();
            return ExitCode.DONE;
        }
        List<NodeVersion> nodes;
        try (Wire wire = connection.connect(clusters)) {
            NodeVersionsResponse response =
                    wire.mirrors(API, new NodeVersionsRequest(false), NodeVersionsResponse.class);
            wire.check(response.errorCode(), response.errorMessage(), "Cannot read the versions of the nodes");
            nodes = response.nodes();
        }
        if (json) {
            screen.out()
                    .println(Json.write(Map.of(
                            "nodes", nodes.stream().map(VersionCommand::json).toList())));
        } else {
            print(nodes);
        }
        return nodes.stream().anyMatch(node -> node.state() == State.UNREACHABLE) ? ExitCode.FAILED : ExitCode.DONE;
    }

    private void printOwn() {
        // The CLI's own version would pass for that of the named server.
        if (spec.commandLine().getParseResult().hasMatchedOption("--bootstrap-server")) {
            throw new ParameterException(spec.commandLine(), "Add --cluster to print the versions of the nodes.");
        }
        BuildInfo build = BuildInfo.CURRENT;
        if (json) {
            screen.out().println(Json.write(json(build.version(), build.commit(), build.formatVersion())));
        } else {
            List.of(RELEASE, "commit " + build.commit(), "format version " + build.formatVersion())
                    .forEach(screen.out()::println);
        }
    }

    private void print(List<NodeVersion> nodes) {
        Table table = new Table("NODE", "RELEASE", "COMMIT", "FORMAT");
        for (NodeVersion node : nodes) {
            table.row(
                    node.node(),
                    switch (node.state()) {
                        case REPORTED, UNKNOWN -> Objects.requireNonNullElse(node.version(), "unknown");
                        case UNREACHABLE -> "unreachable";
                    },
                    Objects.requireNonNullElse(node.commit(), "-"),
                    node.formatVersion() < 0 ? "?" : String.valueOf(node.formatVersion()));
        }
        table.lines().forEach(screen.out()::println);
        screen.out().flush();
        nodes.stream()
                .filter(node -> node.state() == State.UNREACHABLE)
                .map(node -> TerminalText.escape("Node " + node.node() + " is down or unreachable: " + node.reason()))
                .flatMap(note -> screen.fit(note).stream())
                .forEach(screen.err()::println);
    }

    private static NodeJson json(NodeVersion node) {
        return new NodeJson(
                node.node(),
                node.state().name(),
                json(node.version(), node.commit(), node.formatVersion()),
                node.reason());
    }

    private record NodeJson(int node, String state, @Inline BuildJson build, String reason) {}

    private static BuildJson json(String version, String commit, int formatVersion) {
        return new BuildJson(version, commit, Json.known(formatVersion));
    }

    private record BuildJson(String version, String commit, Long formatVersion) {}
}
