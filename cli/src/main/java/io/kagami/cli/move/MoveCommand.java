package io.kagami.cli.move;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.option.MarkerOption;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami move}: checks the options, and runs one {@link Move}. */
@Command(
        name = "move",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        customSynopsis = "kagami move --dir DIR [--from A --to B --topics TOPICS] [OPTIONS]",
        description = {
            "Move topics between Kafka clusters at identical offsets.",
            "Copies the records while the applications run, and then their group offsets and configs. It writes nothing to the source."
                    + " DIR remembers the move, so later commands need only --dir.",
            "A move exits with 0 when the applications can start on the target, and with 3 when it has caught up and awaits --finish."
        },
        footer = {
            "  kagami move --from old:9092 --to new:9092 --topics all --dir ./move",
            "  kagami move --dir ./move --finish",
            "  kagami move --dir ./move --finish --topics orders,payments"
        })
public final class MoveCommand implements Callable<Integer> {
    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Directory for the move's state and a buffer of up to 512 MiB.")
    private Path dir;

    @Option(names = "--from", paramLabel = "HOST:PORT", description = "Bootstrap servers of the source.")
    private String from;

    @Option(names = "--to", paramLabel = "HOST:PORT", description = "Bootstrap servers of the target.")
    private String to;

    @Option(
            names = "--from-config",
            paramLabel = "FILE",
            description = "Client properties for the source, such as TLS and SASL settings.")
    private Path fromConfig;

    @Option(names = "--to-config", paramLabel = "FILE", description = "Client properties for the target.")
    private Path toConfig;

    @Mixin
    private TopicOptions topics;

    @Option(names = "--acls", description = "Create the source's ACLs for these topics on the target.")
    private boolean acls;

    @Option(names = "--no-acls", description = "Move the topics even if the target allows what the source denies.")
    private boolean noAcls;

    @Mixin
    private MarkerOption markers;

    @Option(names = "--dry-run", description = "Print the plan and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = "Accept the plan without a prompt. Required without a terminal.")
    private boolean yes;

    @Option(
            names = "--finish",
            description =
                    "Wait until the applications have stopped, and switch to the target. --topics finishes only those.")
    private boolean finish;

    @Option(names = "--abandon", description = "End the move, or that of --topics, and restore the target's configs.")
    private boolean abandon;

    @Option(names = "--start-over", description = "Delete the target's copy of --topics, and copy them again.")
    private boolean startOver;

    @Option(
            names = "--force",
            description =
                    "Finish without waiting for silent group members, and accept the missing records or other offsets that a command has reported."
                            + " With --abandon, do not wait for the target.")
    private boolean force;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "How long to wait for progress, or for the applications to stop (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Option(names = "--json", description = "Print the result as JSON.")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    public MoveCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        require(dir != null || dryRun, "--dir is missing: specify a directory for the move");
        require(
                !abandon || !(finish || startOver || acls),
                "--abandon cannot be used with --finish, --start-over or --acls");
        require(
                !dryRun || !(abandon || startOver),
                "--dry-run cannot be used with --abandon or --start-over, which ask before they act");
        require(!acls || !noAcls, "--acls cannot be used with --no-acls");
        require(!force || finish || abandon, "--force requires --finish or --abandon");
        require(!startOver || !topics.topics().isEmpty(), "--start-over requires --topics");
        Selection selection = new Selection(topics.topics(), topics.exclude());
        selection.filter(spec);
        boolean continues = abandon || startOver || (finish && topics.topics().isEmpty());
        require(
                !continues || dir == null || MoveDirectory.read(dir).exists(),
                dir
                        + " has no move; specify the directory that it was started with, or begin one with --from, --to and --topics");
        MoveScreen view = new MoveScreen(screen, json, dir);
        try (MoveDirectory directory = dryRun ? MoveDirectory.scratch() : MoveDirectory.lock(dir)) {
            MoveState state = dir == null ? new MoveState() : MoveDirectory.read(dir);
            if (!state.exists()) {
                topics.requireTopics();
            }
            MoveRequest request = new MoveRequest(
                    selection,
                    each -> each.filter(spec),
                    acls,
                    noAcls,
                    markers,
                    dryRun,
                    yes,
                    finish,
                    abandon,
                    startOver,
                    force,
                    timeout.toMillis());
            try (Side source = side("source", "--from", from, fromConfig, state.source());
                    Side target = side("target", "--to", to, toConfig, state.target());
                    Move move = new Move(request, source, target, directory, state, clusters, view)) {
                return view.end(move.run());
            }
        } catch (Refused e) {
            return view.fail(e);
        }
    }

    /** A stored client file is used only with its own servers, so that its credentials reach no other cluster. */
    private Side side(String role, String option, String servers, Path file, MoveState.Cluster stored) {
        boolean known = stored != null && (servers == null || servers.equals(stored.servers()));
        Path path = file == null && known ? stored.file() : file;
        Map<String, String> config = ClientConfig.read(path, screen.err()).values();
        String address = servers != null ? servers : config.get("bootstrap.servers");
        if (servers == null && stored != null && (file == null || address == null)) {
            address = stored.servers();
        }
        require(address != null, "the " + role + " is missing: specify " + option + " HOST:PORT");
        try {
            return new Side(role, option, address, path, config, clusters);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), option + ": " + e.getMessage(), e);
        }
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }
}
