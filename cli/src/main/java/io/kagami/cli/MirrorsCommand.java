package io.kagami.cli;

import io.kagami.cli.view.Json;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Ledger;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Unanswered;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code kagami mirrors}: the mirror calls, with the option names of Kafka's own tool for them. */
@Command(
        name = "mirrors",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Create mirrors of other clusters, start and stop their topics, and see how far they are.",
        footer = {
            "",
            "Examples:",
            "  kagami mirrors --create --mirror a-to-b --source kafka1:9092",
            "  kagami mirrors --start --mirror a-to-b --topics all",
            "  kagami mirrors --describe --watch"
        })
final class MirrorsCommand implements Callable<Integer> {
    private static final String BOOTSTRAP = "bootstrap.servers";

    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    /** After a drain's timeout, the server may take 30 s for the last sync and 30 s for the stop. */
    private static final Duration STOP_TIME = Duration.ofSeconds(70);

    @ArgGroup(multiplicity = "1", heading = "What to do:%n")
    private Action action;

    private static final class Action {
        @Option(
                names = "--create",
                description = "Create a mirror. With topics.include in its configuration matching topics start by"
                        + " themselves; else nothing is copied before --start.")
        boolean create;

        @Option(names = "--start", description = "Start mirroring topics.")
        boolean start;

        @Option(names = "--pause", description = "Pause topics; they stay read-only.")
        boolean pause;

        @Option(names = "--resume", description = "Resume paused topics.")
        boolean resume;

        @Option(
                names = "--stop",
                description = "Failover: stop mirroring topics; they become ordinary, writable topics.")
        boolean stop;

        @Option(names = "--recover", description = "Run the failed check of failed partitions again.")
        boolean recover;

        @Option(names = "--delete", description = "Delete a mirror whose topics are all stopped.")
        boolean delete;

        @Option(names = "--list", description = "List mirrors.")
        boolean list;

        @Option(names = "--describe", description = "Show every mirror partition: offsets, lag, state.")
        boolean describe;

        @Option(
                names = "--receipt",
                description =
                        "Show what each topic was when it was last stopped: positions, and how far behind the source.")
        boolean receipt;
    }

    @Option(names = "--mirror", paramLabel = "NAME", description = "Name of the mirror.")
    private String mirror;

    @Option(
            names = "--mirror-config",
            paramLabel = "FILE",
            description =
                    "With --create: Kafka client properties for the source, and mirror keys such as topics.include.")
    private Path mirrorConfig;

    @Option(
            names = "--source",
            paramLabel = "HOST:PORT",
            description = "With --create: the source's bootstrap.servers, in place of a file.")
    private String source;

    @Option(names = "--broker-paths", description = "With --create: " + StoreUpload.OPTION_HELP)
    private boolean brokerPaths;

    @Option(
            names = "--topics",
            paramLabel = "TOPIC",
            description = "Names, patterns (RE2) or 'all', separated by commas.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--exclude", paramLabel = "PATTERN", description = "Patterns taken out of --topics again.")
    private List<String> exclude = new ArrayList<>();

    @Option(
            names = "--truncate-local",
            description = "With --start or --recover: records that are here and not at the source may be cut; they are"
                    + " kept in salvage files.")
    private boolean truncateLocal;

    @Option(
            names = "--from-scratch",
            description = "With --start or --recover: when nothing tells where the logs are common, drop the local"
                    + " records (they are kept in salvage files) and copy all again.")
    private boolean fromScratch;

    @Option(
            names = "--recopy",
            description =
                    "With --start or --recover: copy all again although the logs agree; what is here goes into salvage"
                            + " files first.")
    private boolean recopy;

    @Option(
            names = "--accept-config",
            description = "With --recover: take over settings of the source that may remove records here and are held.")
    private boolean acceptConfig;

    @Option(
            names = "--drain",
            description =
                    "With --stop: a planned move. Waits until the source is idle and confirms that all records, group offsets and configs have arrived.")
    private boolean drain;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "With --drain: how long to wait, in seconds or as 90s, 5m, 2h (default: 30s).")
    private Duration timeout;

    @Option(
            names = "--dry-run",
            description = "With --start, --stop or --delete: list what would happen, and change nothing.")
    private boolean dryRun;

    @Option(
            names = "--force",
            description = "With --stop: also topics of which it is not known how they stand to the source.")
    private boolean force;

    @Option(names = "--failed", description = "With --describe: only failed partitions, with attempts and reason.")
    private boolean failed;

    @Option(
            names = "--watch",
            paramLabel = "SECONDS",
            arity = "0..1",
            fallbackValue = "1",
            description = "With --describe or --start: show progress, renewed every SECONDS (1), until Ctrl-C.")
    private Integer watchSeconds;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    MirrorsCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        topics = TopicFilter.split(topics);
        exclude = TopicFilter.split(exclude);
        checkUsage();
        Map<String, String> configs = action.create ? configs() : Map.of();
        Predicate<String> shown =
                action.describe || action.receipt || watchSeconds != null ? topicFilter() : topic -> true;
        try (Wire wire = action.stop
                ? connection.connect(clusters, drainTimeout().plus(STOP_TIME))
                : connection.connect(clusters)) {
            if (action.list) {
                return list(wire);
            }
            if (action.describe) {
                return describe(wire, shown);
            }
            if (action.receipt) {
                return receipt(wire, shown);
            }
            int code = change(wire, configs);

            if (code == Shell.DONE && watchSeconds != null) {
                watch(wire, shown);
            }
            return code;
        }
    }

    private void checkUsage() {
        boolean changesTopics = action.start || action.pause || action.resume || action.stop || action.recover;
        boolean changes = changesTopics || action.create || action.delete;
        require(!changes || mirror != null, "--mirror is missing: which mirror?");
        require(mirror == null || !mirror.isBlank(), "--mirror is empty");
        require(
                !changesTopics || !topics.isEmpty(),
                "--topics is missing: name topics or patterns, or say --topics all");
        require(
                topics.stream().noneMatch(String::isBlank) && exclude.stream().noneMatch(String::isBlank),
                "--topics and --exclude need names: an empty one is given");
        require(action.create || mirrorConfig == null, "--mirror-config goes with --create");
        require(action.create || !brokerPaths, "--broker-paths goes with --create");
        require(action.create || source == null, "--source goes with --create");
        require(
                !action.create || mirrorConfig != null || source != null,
                "--create needs the source: --source HOST:PORT or --mirror-config FILE");
        require(
                changesTopics || action.describe || action.receipt || topics.isEmpty(),
                "--topics goes with neither --create, --delete nor --list");
        require(!action.receipt || mirror != null, "--mirror is missing: which mirror?");
        require(
                changesTopics || action.describe || action.receipt || exclude.isEmpty(),
                "--exclude goes with --topics");
        boolean begins = action.start || action.recover;
        require(begins || !truncateLocal, "--truncate-local goes with --start or --recover");
        require(begins || !fromScratch, "--from-scratch goes with --start or --recover");
        require(begins || !recopy, "--recopy goes with --start or --recover");
        require(action.recover || !acceptConfig, "--accept-config goes with --recover");
        require(action.stop || !drain, "--drain goes with --stop");
        require(drain || timeout == null, "--timeout goes with --stop --drain");
        require(
                action.start || action.stop || action.delete || !dryRun,
                "--dry-run goes with --start, --stop or --delete");
        require(!dryRun || watchSeconds == null, "--dry-run and --watch exclude each other");
        require(action.stop || !force, "--force goes with --stop");
        require(!drain || !force, "--drain and --force exclude each other");
        require(action.describe || !failed, "--failed goes with --describe");
        require(action.describe || action.start || watchSeconds == null, "--watch goes with --describe or --start");
        require(watchSeconds == null || watchSeconds > 0, "--watch: " + watchSeconds + " is no number of seconds");
        require(watchSeconds == null || !json, "--watch and --json exclude each other; poll --json instead");
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    private int list(Wire wire) {
        ListClusterMirrorsResponse answer = wire.mirrors(
                PrivateApi.LIST_CLUSTER_MIRRORS, new ListClusterMirrorsRequest(), ListClusterMirrorsResponse.class);
        wire.check(answer.errorCode(), answer.errorMessage(), "Cannot list the mirrors");
        List<MirrorListing> mirrors = answer.mirrors().stream()
                .filter(listing -> mirror == null || listing.mirror().equals(mirror))
                .toList();
        if (mirror != null && mirrors.isEmpty()) {
            wire.check(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), null, "Cannot list mirror " + mirror);
        }
        if (json) {
            print(List.of(Json.write(MirrorRows.listJson(mirrors))));
        } else if (mirrors.isEmpty()) {
            screen.err().println("No mirrors at " + wire.address() + ".");
        } else {
            print(MirrorRows.list(mirrors).lines());
            mirrors.stream()
                    .filter(listing -> listing.sourceStatus() != null
                            && !listing.sourceStatus().equals(MirrorRows.CONNECTED))
                    .forEach(listing -> screen.err()
                            .println("Mirror " + listing.mirror() + ": " + Printable.text(listing.sourceStatus())));
        }
        return Shell.DONE;
    }

    /** The last one of each topic. */
    private int receipt(Wire wire, Predicate<String> shown) {
        Map<String, Map<String, Object>> last = new TreeMap<>();
        new Ledger(wire).receipts(mirror, shown, receipt -> last.put(String.valueOf(receipt.get("topic")), receipt));
        if (json) {
            print(List.of(Json.write(List.copyOf(last.values()))));
        } else if (last.isEmpty()) {
            requireKnown(wire, mirror);
            screen.err().println("No topic of mirror " + mirror + " has been stopped.");
        } else {
            print(LedgerRows.receipts(last.values()).lines());
            last.forEach((topic, receipt) -> {
                if (receipt.get("differences") instanceof List<?> differences) {
                    differences.forEach(
                            text -> screen.out().println(Printable.text(topic + " differs from the source: " + text)));
                }
            });
            screen.err()
                    .println("MIRRORED-TO is the end of what came from the source; END-OFFSET counts the markers, too,"
                            + " that the stop wrote behind it.");
        }
        return Shell.DONE;
    }

    /** A mirror that was deleted is known by what the ledger has of it. */
    static void requireKnown(Wire wire, String mirror) {
        ListClusterMirrorsResponse answer = wire.mirrors(
                PrivateApi.LIST_CLUSTER_MIRRORS, new ListClusterMirrorsRequest(), ListClusterMirrorsResponse.class);
        boolean[] known = {
            answer.mirrors().stream().anyMatch(each -> each.mirror().equals(mirror))
        };
        if (!known[0]) {
            new Ledger(wire).receipts(mirror, topic -> true, receipt -> known[0] = true);
        }
        if (!known[0]) {
            new Ledger(wire).entries(mirror, topic -> true, entry -> known[0] = true);
        }
        if (!known[0]) {
            throw new Refused("There is no mirror " + mirror + ", and the ledger has nothing of one either.");
        }
    }

    private void watch(Wire wire, Predicate<String> shown) {
        new Watch(screen, wire, watchSeconds)
                .until(mirrorNames(), mirrors -> MirrorRows.only(mirrors, shown, failed), () -> false);
    }

    private int describe(Wire wire, Predicate<String> shown) {
        if (watchSeconds != null) {
            watch(wire, shown);
            return Shell.DONE;
        }
        List<MirrorDescription> mirrors = described(wire, mirrorNames());
        List<MirrorRows.Row> rows = MirrorRows.rows(MirrorRows.only(mirrors, shown, failed));
        if (json) {
            print(List.of(Json.write(MirrorRows.describeJson(mirrors, rows))));
            return Shell.DONE;
        }
        if (mirrors.isEmpty()) {
            screen.err().println("No mirrors at " + wire.address() + ".");
        } else if (rows.isEmpty()) {
            screen.err()
                    .println(
                            failed
                                    ? "No failed partitions."
                                    : topics.isEmpty() ? "No topics yet." : "No topic matches.");
        } else {
            print((failed ? MirrorRows.failed(rows) : MirrorRows.describe(rows)).lines());
        }
        for (MirrorDescription described : mirrors) {
            for (String remark : MirrorRows.remarks(described)) {
                screen.err().println("Mirror " + described.mirror() + ": " + Printable.text(remark));
            }
        }
        return Shell.DONE;
    }

    /** Asks for descriptions; empty list means all. An error of the whole call or of one mirror is thrown. */
    static List<MirrorDescription> described(Wire wire, List<String> names) {
        return described(wire, new DescribeClusterMirrorsRequest(names));
    }

    static List<MirrorDescription> described(Wire wire, DescribeClusterMirrorsRequest request) {
        DescribeClusterMirrorsResponse answer =
                wire.mirrors(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, request, DescribeClusterMirrorsResponse.class);
        wire.check(answer.errorCode(), answer.errorMessage(), "Cannot describe the mirrors");
        for (MirrorDescription described : answer.mirrors()) {
            wire.check(described.errorCode(), described.errorMessage(), "Cannot describe mirror " + described.mirror());
        }
        return answer.mirrors();
    }

    private int change(Wire wire, Map<String, String> configs) {
        if (action.create) {
            return create(wire, configs);
        }
        if (action.delete && dryRun) {
            return output().print(deleteForecast(wire), "Deleted");
        }
        if (action.delete) {
            return result(wire, PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror), "Deleted");
        }
        MirrorTopicsRequest request = new MirrorTopicsRequest(mirror, topics, exclude, options());
        if (action.start) {
            return result(wire, PrivateApi.START_MIRROR_TOPICS, request, "Started");
        }
        if (action.pause) {
            return result(wire, PrivateApi.PAUSE_MIRROR_TOPICS, request, "Paused");
        }
        if (action.resume) {
            return result(wire, PrivateApi.RESUME_MIRROR_TOPICS, request, "Resumed");
        }
        if (action.recover) {
            return result(wire, PrivateApi.RECOVER_MIRROR_TOPICS, request, "Recovering");
        }
        if (!drain || dryRun) {
            return result(wire, PrivateApi.STOP_MIRROR_TOPICS, request, "Stopped");
        }
        screen.err()
                .println("Waiting until everything is copied and the source has not been written to for 5 s; at most "
                        + drainTimeout().toSeconds() + " s. Ctrl-C does not cancel the drain; --pause does.");
        Supplier<MirrorResponse> stop = () -> changed(wire, PrivateApi.STOP_MIRROR_TOPICS, request);
        MirrorResponse answer = json || !screen.live()
                ? DrainProgress.during(stop, screen, () -> connection.connect(clusters), mirror)
                : Watch.during(stop, screen, () -> connection.connect(clusters), mirror, topicFilter());
        return output().print(answer, "Stopped");
    }

    private Duration drainTimeout() {
        return timeout == null ? DRAIN_TIMEOUT : timeout;
    }

    private MirrorResult output() {
        return new MirrorResult(screen, mirror, json, action.create || action.delete, dryRun);
    }

    private MirrorResponse deleteForecast(Wire wire) {
        List<String> active = new ArrayList<>();
        List<TopicResult> kept = new ArrayList<>();
        for (MirrorTopicDescription topic :
                described(wire, mirrorNames()).get(0).topics()) {
            if (topic.desiredState().equals("STOPPED")
                    && topic.partitions().stream()
                            .allMatch(partition -> partition.state().equals("STOPPED"))) {
                kept.add(new TopicResult(topic.topic(), (short) 0, "would stay, with its records and its receipt"));
            } else {
                active.add(topic.topic());
            }
        }
        return active.isEmpty()
                ? new MirrorResponse((short) 0, null, kept, List.of())
                : new MirrorResponse(
                        MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code(),
                        "it would not be deleted; stop these topics first: " + String.join(", ", active),
                        List.of(),
                        List.of());
    }

    private int result(Wire wire, PrivateApi api, Body request, String did) {
        return output().print(changed(wire, api, request), did);
    }

    /** A mirror may be created while its source is down, so connection faults are warnings. */
    private int create(Wire wire, Map<String, String> configs) {
        MirrorResponse response =
                changed(wire, PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(mirror, configs));
        if (response.errorCode() != 0 || !json) {
            output().print(response, "Created");
        }
        SourceReport report = SourceReport.of(wire, mirror);
        if (json) {
            Map<String, Object> result = output().resultJson(response, true);
            report.addTo(result, response.warnings());
            print(List.of(Json.write(result)));
        }
        report.print(screen, json);
        return Shell.DONE;
    }

    /** A server that ends, or says nothing, with the command in its hands may have taken it. */
    private MirrorResponse changed(Wire wire, PrivateApi api, Body request) {
        try {
            return wire.mirrors(api, request, MirrorResponse.class);
        } catch (Unanswered e) {
            throw new Refused(
                    e.getMessage() + " It is not known whether the command was taken. Give it again when the server"
                            + " answers: what was done already is not done twice.",
                    e);
        }
    }

    private List<String> options() {
        List<String> options = new ArrayList<>();
        add(options, truncateLocal, "truncate-local");
        add(options, fromScratch, "from-scratch");
        add(options, recopy, "recopy");
        add(options, acceptConfig, "accept-config");
        add(options, drain, "drain");
        add(options, force, "force");
        add(options, dryRun, "dry-run");
        add(
                options,
                timeout != null,
                MirrorTopicsRequest.TIMEOUT_OPTION + drainTimeout().toMillis());
        return options;
    }

    private static void add(List<String> options, boolean given, String option) {
        if (given) {
            options.add(option);
        }
    }

    private Map<String, String> configs() {
        Map<String, String> configs = ClientConfig.properties(mirrorConfig, screen.err());
        if (source != null) {
            require(
                    configs.put(BOOTSTRAP, source) == null,
                    "--source and " + BOOTSTRAP + " in --mirror-config " + mirrorConfig
                            + " both name the source; give one of them");
        }
        if (!configs.containsKey(BOOTSTRAP)) {
            // The broker refuses it, and names all other problems of the file as well.
            screen.err()
                    .println("kagami: " + mirrorConfig + " does not name the source: set " + BOOTSTRAP
                            + " or give --source");
        }
        return brokerPaths ? configs : StoreUpload.inline(configs);
    }

    private List<String> mirrorNames() {
        return mirror == null ? List.of() : List.of(mirror);
    }

    /** Of --describe: what to show. The shell filters what the broker sent. */
    private Predicate<String> topicFilter() {
        Predicate<String> wanted =
                topics.isEmpty() || topics.contains("all") ? name -> true : TopicFilter.anyOf(topics, spec);
        return exclude.isEmpty()
                ? wanted
                : wanted.and(TopicFilter.anyOf(exclude, spec).negate());
    }

    private void print(List<String> lines) {
        lines.forEach(screen.out()::println);
        screen.out().flush();
    }
}
