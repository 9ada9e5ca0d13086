package io.kagami.cli.move;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.file.StoreUpload;
import io.kagami.cli.option.MarkerOption;
import io.kagami.cli.option.TimeoutConverter;
import io.kagami.cli.option.TopicFilter;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.storage.StorageScrubCommand.RateConverter;
import io.kagami.cli.view.ExitHint;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.Causes;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Mover;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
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
            "Copies the records while the applications run, and then their group offsets and configs. Only --roll-back and --two-way write to the source."
                    + " DIR remembers the move, so later commands need only --dir.",
            "A move exits with 0 when the applications can start on the target, and with 3 when it has caught up and awaits --finish."
        },
        footer = {
            "  kagami move --from old:9092 --to new:9092 --topics all --dir ./move",
            "  kagami move --dir ./move --status",
            "  kagami move --dir ./move --finish",
            "  kagami move --dir ./move --finish --groups billing",
            "  kagami move --dir ./move --finish --topics orders,payments"
        })
public final class MoveCommand implements Callable<Integer> {
    private static final Set<String> STATUS_OPTIONS =
            Set.of("--status", "--dir", "--json", "--from", "--to", "--from-config", "--to-config");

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
            names = "--follow",
            description = "Keep copying until the process is stopped, and run the other commands for DIR meanwhile.")
    private boolean follow;

    @Option(
            names = "--metrics-listener",
            paramLabel = "URL",
            description = "Where --follow serves /metrics and /health (default: http://127.0.0.1:9465).")
    private String metricsListener;

    @Option(
            names = "--rate",
            paramLabel = "BYTES",
            converter = RateConverter.class,
            description = "Copy at most this much per second, such as 200M, or unlimited. DIR remembers it.")
    private Long rate;

    @Option(
            names = "--start-position",
            paramLabel = "FROM",
            description =
                    "Where the copy of the planned topics begins: earliest (default), latest, or a time such as 2025-01-31T08:00:00Z.")
    private String startPosition;

    @Option(names = "--status", description = "Show where the topics and applications are, and the next step.")
    private boolean status;

    @Option(
            names = "--groups",
            paramLabel = "GROUPS",
            description =
                    "With --finish or --roll-back, move these groups, even if the topics that they read are still copied.")
    private List<String> groups = new ArrayList<>();

    @Option(
            names = "--finish",
            description =
                    "Wait until the applications have stopped, and switch to the target. --topics finishes only those.")
    private boolean finish;

    @Option(
            names = "--roll-back",
            description = "Return --topics or --groups to the source, with what the target has got since their finish.")
    private boolean rollBack;

    @Option(
            names = "--two-way",
            description =
                    "With --finish or --roll-back, keep copying the topics to the cluster that they leave, where running groups stay."
                            + " With --abandon, end that copy to the source.")
    private boolean twoWay;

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
        checkOptions();
        Mover mover = ServiceLoader.load(Mover.class)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the broker's jar is missing"));
        try {
            Optional<Route> stored = Optional.ofNullable(dir).flatMap(mover::find);
            checkDirectory(stored);
            Optional<FollowerClient> follower =
                    stored.filter(route -> !dryRun).flatMap(route -> FollowerClient.connect(dir));
            if (follower.isPresent()) {
                checkBesideFollower(stored.get());
                ExitHint.set(() -> screen.printError("Interrupted. The same command continues the move."));
                try {
                    return follower.get().run(arguments(), screen);
                } finally {
                    ExitHint.clear();
                }
            }
            return run(
                    mover,
                    request(
                            client(
                                    "source",
                                    "--from",
                                    from,
                                    fromConfig,
                                    stored.map(Route::source).orElse(null)),
                            client(
                                    "target",
                                    "--to",
                                    to,
                                    toConfig,
                                    stored.map(Route::target).orElse(null))));
        } catch (Refused e) {
            return MoveScreen.fail(screen, json, Outcome.error(e.getMessage()));
        }
    }

    private void checkOptions() {
        require(dir != null || dryRun, "--dir is missing: specify a directory for the move");
        require(
                !abandon || !(finish || startOver || acls),
                "--abandon cannot be used with --finish, --start-over or --acls");
        require(
                !dryRun || !(abandon || startOver),
                "--dry-run cannot be used with --abandon or --start-over, which ask before they act");
        require(!acls || !noAcls, "--acls cannot be used with --no-acls");
        require(!force || finish || rollBack || abandon, "--force requires --finish, --roll-back or --abandon");
        require(!twoWay || finish || rollBack || abandon, "--two-way requires --finish, --roll-back or --abandon");
        require(
                !rollBack || !(finish || acls || follow),
                "--roll-back cannot be used with --finish, --acls or --follow");
        require(
                !(rollBack || twoWay) || !(startOver || dryRun),
                "--roll-back and --two-way cannot be used with --start-over, which would delete the original, or with --dry-run");
        require(
                !rollBack || !topics.topics().isEmpty() || !groups.isEmpty(),
                "--roll-back requires --topics or --groups");
        require(!startOver || !topics.topics().isEmpty(), "--start-over requires --topics");
        TopicFilter.anyOf(
                Stream.concat(topics.topics().stream(), topics.exclude().stream())
                        .toList(),
                spec);
        require(groups.isEmpty() || ((finish || rollBack) && !abandon), "--groups requires --finish or --roll-back");
        require(groups.isEmpty() || !(dryRun || startOver), "--groups cannot be used with --dry-run or --start-over");
        require(groups().stream().noneMatch(String::isEmpty), "--groups must not contain an empty name");
        require(metricsListener == null || follow, "--metrics-listener requires --follow");
        require(
                !follow || !(finish || abandon || startOver || dryRun),
                "--follow cannot be used with --finish, --abandon, --start-over or --dry-run; run those beside it");
        require(
                !status
                        || STATUS_OPTIONS.containsAll(
                                given().map(OptionSpec::longestName).toList()),
                "--status changes nothing, and takes only --dir, --json and the clusters");
    }

    private void checkDirectory(Optional<Route> stored) {
        boolean continues = abandon
                || startOver
                || status
                || rollBack
                || !groups.isEmpty()
                || (finish && topics.topics().isEmpty());
        require(
                !continues || dir == null || stored.isPresent(),
                dir
                        + " has no move; specify the directory that it was started with, or begin one with --from, --to and --topics");
        if (stored.isEmpty()) {
            topics.requireTopics();
        }
    }

    /** That process has its own addresses and credentials. */
    private void checkBesideFollower(Route route) {
        if (follow) {
            throw new Refused("Another process already follows the move in " + dir + ".");
        } else if (!isSame(from, fromConfig, route.source()) || !isSame(to, toConfig, route.target())) {
            throw new Refused("A process follows the move in " + dir + ", from "
                    + route.source().servers() + " to " + route.target().servers()
                    + ". Leave out the addresses and the client files, or restart that process with them.");
        }
    }

    private static boolean isSame(String servers, Path file, Route.Cluster stored) {
        return (servers == null || servers.equals(stored.servers()))
                && (file == null
                        || (stored.file() != null
                                && file.toAbsolutePath()
                                        .normalize()
                                        .equals(stored.file().normalize())));
    }

    private Stream<OptionSpec> given() {
        return spec.commandLine().getParseResult().matchedOptionsSet().stream();
    }

    /** A switch can be given as false. */
    private List<String> arguments() {
        return given().flatMap(option -> option.arity().max() == 0
                        ? Stream.of(option.longestName() + "=" + option.getValue())
                        : option.originalStringValues().stream().map(value -> option.longestName() + "=" + value))
                .toList();
    }

    /** A name with a comma has it escaped. */
    private List<String> groups() {
        return groups.stream()
                .flatMap(list -> Stream.of(list.split("(?<!\\\\),", -1)))
                .map(name -> name.replace("\\,", ","))
                .distinct()
                .toList();
    }

    private int run(Mover mover, MoveRequest request) {
        FollowerServer server = new FollowerServer(
                Objects.requireNonNullElse(dir, Path.of("")),
                (arguments, remote, cancelled) -> join(mover, request, arguments, remote, cancelled));
        MoveScreen view = new MoveScreen(
                screen, json, request, request.has(MoveRequest.Option.FOLLOW) ? server::onEvent : event -> {});
        Thread onSignal = new Thread(
                () -> {
                    view.abort(
                            !request.changesNothing() && mover.find(dir).isPresent()
                                    ? "Interrupted. The same command continues the move."
                                    : "Interrupted. Nothing was changed.");
                    server.close();
                    mover.interrupt();
                },
                "end-move");
        Runtime.getRuntime().addShutdownHook(onSignal);
        try (server) {
            return view.end(mover.run(request, view));
        } finally {
            if (!view.isAborted()) {
                Runtime.getRuntime().removeShutdownHook(onSignal);
            }
        }
    }

    /** Runs the command of another process, which has checked its options. */
    private static int join(
            Mover mover, MoveRequest following, List<String> arguments, Screen remote, BooleanSupplier cancelled) {
        MoveCommand command = new MoveCommand(remote);
        try {
            new CommandLine(command).setExpandAtFiles(false).parseArgs(arguments.toArray(String[]::new));
            MoveRequest request = command.request(following.source(), following.target());
            MoveScreen view = MoveScreen.joined(remote, command.json, request);
            return view.end(mover.join(request, view, cancelled));
        } catch (ParameterException e) {
            return MoveScreen.fail(
                    remote,
                    command.json,
                    Outcome.error("The process that follows the move has another release, and refuses the command: "
                            + e.getMessage()));
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(MoveCommand.class).error("A command has failed", e);
            return MoveScreen.fail(
                    remote,
                    command.json,
                    Outcome.error(
                            "The command has failed: " + Causes.of(e) + ". See move.log in " + command.dir + "."));
        }
    }

    private MoveRequest request(MoveRequest.Client source, MoveRequest.Client target) {
        Set<MoveRequest.Option> options = EnumSet.noneOf(MoveRequest.Option.class);
        Map.ofEntries(
                        Map.entry(MoveRequest.Option.ACLS, acls),
                        Map.entry(MoveRequest.Option.NO_ACLS, noAcls),
                        Map.entry(MoveRequest.Option.ACCEPT_MARKERS, markers.isAccepted()),
                        Map.entry(MoveRequest.Option.DRY_RUN, dryRun),
                        Map.entry(MoveRequest.Option.YES, yes),
                        Map.entry(MoveRequest.Option.FOLLOW, follow),
                        Map.entry(MoveRequest.Option.STATUS, status),
                        Map.entry(MoveRequest.Option.FINISH, finish),
                        Map.entry(MoveRequest.Option.ROLL_BACK, rollBack),
                        Map.entry(MoveRequest.Option.TWO_WAY, twoWay),
                        Map.entry(MoveRequest.Option.ABANDON, abandon),
                        Map.entry(MoveRequest.Option.START_OVER, startOver),
                        Map.entry(MoveRequest.Option.FORCE, force))
                .forEach((option, given) -> {
                    if (given) {
                        options.add(option);
                    }
                });
        return new MoveRequest(
                dir,
                source,
                target,
                new Selection(topics.topics(), topics.exclude()),
                groups(),
                options,
                new MoveRequest.Settings(timeout.toMillis(), rate, startPosition, metricsListener));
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
