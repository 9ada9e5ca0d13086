package io.kagami.cli.move;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.file.StoreUpload;
import io.kagami.cli.option.MarkerOption;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.option.TopicFilter;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Mover;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami move}: checks the options, and has the {@link Mover} run one request. */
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

    public MoveCommand(Screen screen) {
        this.screen = screen;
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
        TopicFilter.anyOf(
                Stream.concat(topics.topics().stream(), topics.exclude().stream())
                        .toList(),
                spec);
        Mover mover = ServiceLoader.load(Mover.class)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the broker's jar is missing"));
        MoveRequest request;
        try {
            request = request(Optional.ofNullable(dir).flatMap(mover::find));
        } catch (Refused e) {
            return MoveScreen.fail(screen, json, Outcome.error(e.getMessage()));
        }
        MoveScreen view = new MoveScreen(screen, json, request);
        Thread onSignal = new Thread(
                () -> {
                    view.abort(
                            !dryRun && mover.find(dir).isPresent()
                                    ? "Interrupted. The same command continues the move."
                                    : "Interrupted. Nothing was changed.");
                    mover.interrupt();
                },
                "end-move");
        Runtime.getRuntime().addShutdownHook(onSignal);
        try {
            return view.end(mover.run(request, view));
        } finally {
            if (!view.isAborted()) {
                Runtime.getRuntime().removeShutdownHook(onSignal);
            }
        }
    }

    private MoveRequest request(Optional<Route> stored) {
        boolean continues = abandon || startOver || (finish && topics.topics().isEmpty());
        require(
                !continues || dir == null || stored.isPresent(),
                dir
                        + " has no move; specify the directory that it was started with, or begin one with --from, --to and --topics");
        if (stored.isEmpty()) {
            topics.requireTopics();
        }
        Set<MoveRequest.Option> options = EnumSet.noneOf(MoveRequest.Option.class);
        Map.of(
                        MoveRequest.Option.ACLS, acls,
                        MoveRequest.Option.NO_ACLS, noAcls,
                        MoveRequest.Option.ACCEPT_MARKERS, markers.isAccepted(),
                        MoveRequest.Option.DRY_RUN, dryRun,
                        MoveRequest.Option.YES, yes,
                        MoveRequest.Option.FINISH, finish,
                        MoveRequest.Option.ABANDON, abandon,
                        MoveRequest.Option.START_OVER, startOver,
                        MoveRequest.Option.FORCE, force)
                .forEach((option, given) -> {
                    if (given) {
                        options.add(option);
                    }
                });
        return new MoveRequest(
                dir,
                client(
                        "source",
                        "--from",
                        from,
                        fromConfig,
                        stored.map(Route::source).orElse(null)),
                client("target", "--to", to, toConfig, stored.map(Route::target).orElse(null)),
                new Selection(topics.topics(), topics.exclude()),
                options,
                timeout.toMillis());
    }

    /** A stored client file is used only with its own servers, so that its credentials reach no other cluster. */
    private MoveRequest.Client client(String role, String option, String servers, Path file, Route.Cluster stored) {
        boolean known = stored != null && (servers == null || servers.equals(stored.servers()));
        Path path = file == null && known ? stored.file() : file;
        Map<String, String> config = ClientConfig.read(path, screen.err()).values();
        String address = servers != null ? servers : config.get("bootstrap.servers");
        if (servers == null && stored != null && (file == null || address == null)) {
            address = stored.servers();
        }
        require(address != null, "the " + role + " is missing: specify " + option + " HOST:PORT");
        try {
            return MoveRequest.Client.of(address, path, StoreUpload.inline(config));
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
