package io.kagami.cli;

import io.kagami.cli.verify.Verification;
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
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.MirrorOperation;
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
import org.apache.kafka.common.protocol.Errors;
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
        description = "Mirror topics from a source cluster, monitor lag and perform failover.",
        customSynopsis = "kagami mirrors ACTION [OPTIONS]",
        footer = {
            "  # See what a mirror would copy, and what would fail",
            "  kagami mirrors --plan --mirror prod --source kafka1:9092",
            "  # Mirror all topics of a cluster and watch the lag",
            "  kagami mirrors --create --mirror prod --source kafka1:9092",
            "  kagami mirrors --start --mirror prod --topics all --watch",
            "  # Compare with the source; ask whether a failover would lose over 10 s",
            "  kagami mirrors --verify --mirror prod --rate 20M",
            "  kagami mirrors --check --mirror prod --max-lag 10",
            "  # Planned failover, after stopping the topic's clients",
            "  kagami mirrors --stop --mirror prod --topics orders --drain --timeout 5m",
            "  # Failover when the source is down, and its report",
            "  kagami mirrors --stop --mirror prod --topics all",
            "  kagami mirrors --receipt --mirror prod",
            "  # Show why partitions are FAILED, then retry them",
            "  kagami mirrors --describe --failed",
            "  kagami mirrors --recover --mirror prod --topics 'orders.*'"
        })
final class MirrorsCommand implements Callable<Integer> {
    private static final String BOOTSTRAP = "bootstrap.servers";

    private static final String START_POSITION = "topics.start.position";
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    @ArgGroup(multiplicity = "1", heading = "%nActions:%n")
    private Action action;

    private static final class Action {
        @Option(
                names = "--create",
                description = "Create a mirror of a source cluster. Topics that match topics.include"
                        + " start automatically; use --start for others.")
        boolean create;

        @Option(names = "--start", description = "Start mirroring topics.")
        boolean start;

        @Option(names = "--pause", description = "Pause mirroring. The topics stay read-only.")
        boolean pause;

        @Option(names = "--resume", description = "Resume paused topics.")
        boolean resume;

        @Option(
                names = "--stop",
                description = "Failover: stop mirroring and make the topics writable. Works while the source is down.")
        boolean stop;

        @Option(names = "--recover", description = "Retry FAILED partitions.")
        boolean recover;

        @Option(names = "--delete", description = "Delete a mirror whose topics are all stopped.")
        boolean delete;

        @Option(names = "--list", description = "List mirrors.")
        boolean list;

        @Option(names = "--describe", description = "Show offsets, lag and state per partition.")
        boolean describe;

        @Option(names = "--receipt", description = "Show the failover report: mirrored offsets and lag per partition.")
        boolean receipt;

        @Option(
                names = "--plan",
                description =
                        "Preview a start: topics, missing ACLs, name clashes, configs and disk space. With --source or --mirror-config, for a new mirror.")
        boolean plan;

        @Option(
                names = "--verify",
                description = "Compare records on every replica, group offsets, configs and ACLs with the source.")
        boolean verify;

        @Option(names = "--check", description = "Exit with 0 only if the mirror is ready for failover.")
        boolean check;

        @Option(names = "--operations", description = "List the running and recent starts, stops and drains.")
        boolean operations;

        @Option(names = "--wait", paramLabel = "OPERATION", description = "Wait for one of them and print its result.")
        String await;
    }

    @Option(names = "--mirror", paramLabel = "NAME", description = "Mirror name.")
    private String mirror;

    @Option(
            names = "--mirror-config",
            paramLabel = "FILE",
            description =
                    "With --create or --plan: properties file with mirror configs and the source's client settings.")
    private Path mirrorConfig;

    @Option(
            names = "--source",
            paramLabel = "HOST:PORT",
            description = "With --create or --plan: bootstrap servers of the source cluster.")
    private String source;

    @Option(names = "--broker-paths", description = "With --create or --plan: " + StoreUpload.OPTION_HELP)
    private boolean brokerPaths;

    @Option(
            names = "--start-position",
            paramLabel = "POSITION",
            description =
                    "With --create or --plan: where new topics begin: earliest (default), latest, or a time such as 2025-01-31T08:00:00Z.")
    private String startPosition;

    @Option(
            names = "--topics",
            paramLabel = "TOPIC",
            description = "Topic names or RE2 regexes, comma-separated, or 'all'.")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--exclude",
            paramLabel = "PATTERN",
            description = "Topic names or regexes to exclude from --topics.")
    private List<String> exclude = new ArrayList<>();

    @Option(
            names = "--truncate-local",
            description = "With --start or --recover: allow truncating destination records that the source does "
                    + "not have. They are backed up by default; see 'kagami salvage'.")
    private boolean truncateLocal;

    @Option(
            names = "--from-scratch",
            description = "With --start or --recover: if no common offset is found, truncate "
                    + "the destination log and replicate it again.")
    private boolean fromScratch;

    @Option(
            names = "--recopy",
            description = "With --start or --recover: truncate the destination log and "
                    + "replicate it again, even if it has not diverged.")
    private boolean recopy;

    @Option(
            names = "--accept-config",
            description =
                    "With --recover: apply the source's pending changes to retention or cleanup.policy. May delete data.")
    private boolean acceptConfig;

    @Option(
            names = "--drain",
            description = "With --stop: planned failover. Wait for lag 0 and no new records on the "
                    + "source, sync group offsets and configs, then fail over.")
    private boolean drain;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            converter = TimeoutConverter.class,
            description = "With --drain: how long to wait, in seconds or as 90s, 5m, 2h (default: 30s).")
    private Duration timeout;

    @Option(
            names = "--dry-run",
            description = "With --start, --stop or --delete: preview the result without changing anything.")
    private boolean dryRun;

    @Option(
            names = "--force",
            description =
                    "With --stop: fail over even if the log has not been checked against the source for divergence.")
    private boolean force;

    @Option(
            names = "--failed",
            description = "With --describe: show only FAILED partitions, with retry count and error.")
    private boolean failed;

    @Option(
            names = "--watch",
            paramLabel = "SECONDS",
            arity = "0..1",
            fallbackValue = "1",
            description = "With --describe or --start: refresh the progress every SECONDS (default: 1) until Ctrl-C.")
    private Integer watchSeconds;

    @Mixin
    private VerifyAction verify;

    @Mixin
    private CheckAction check;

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
        try {
            return run(
                    MirrorFile.readNew(mirrorConfig, mirror, brokerPaths, screen, json ? screen.err() : screen.out()));
        } catch (MirrorFile.Invalid e) {
            if (json && action.create) {
                MirrorResponse refusal =
                        new MirrorResponse(Errors.INVALID_CONFIG.code(), e.problems(), List.of(), List.of());
                print(List.of(Json.write(output().resultJson(refusal, false))));
            }
            throw e;
        }
    }

    private int run(MirrorFile file) {
        Map<String, String> configs = definesMirror() ? configs(file) : Map.of();
        Predicate<String> shown =
                action.describe || action.receipt || watchSeconds != null ? topicFilter() : topic -> true;
        try (Wire wire = connection.connect(clusters, patience())) {
            String id = action.start || action.stop ? MirrorOperation.newId() : null;
            MirrorTopicsRequest request = new MirrorTopicsRequest(
                    mirror,
                    topics,
                    exclude,
                    options(),
                    id,
                    drain ? drainTimeout().toMillis() : null,
                    null);
            if (action.operations) {
                return operations(wire);
            }
            if (action.await != null) {
                return await(wire);
            }
            if (action.plan) {
                return new PlanAction(wire, screen, json).run(new PlanClusterMirrorRequest(request, configs), file);
            }
            if (action.verify) {
                return verify.run(wire, screen, request, json);
            }
            if (action.check) {
                return check.run(wire, screen, request, json);
            }
            if (action.list) {
                return list(wire);
            }
            if (action.describe) {
                return describe(wire, shown);
            }
            if (action.receipt) {
                return receipt(wire, shown);
            }
            int code = action.create ? create(wire, configs, file) : change(wire, request);

            if (code == Shell.DONE && watchSeconds != null) {
                try (Wire regular = connection.connect(clusters)) {
                    watch(shown).run(regular, watchSeconds);
                }
            }
            return code;
        }
    }

    private boolean definesMirror() {
        return action.create || (action.plan && (mirrorConfig != null || source != null));
    }

    private Duration patience() {
        if (action.start || action.stop) {
            return OperationWait.REQUEST_TIMEOUT;
        }
        if (action.check) {
            return CheckAction.REQUEST_TIME;
        }
        return action.plan ? PlanAction.REQUEST_TIME : action.verify ? Verification.REQUEST_TIME : Duration.ZERO;
    }

    private void checkUsage() {
        boolean inspects = action.plan || action.verify || action.check;
        boolean changesTopics = action.start || action.pause || action.resume || action.stop || action.recover;
        boolean changes = changesTopics || action.create || action.delete;
        require(!(changes || inspects) || mirror != null, "--mirror is missing: specify the mirror name");
        require(mirror == null || !mirror.isBlank(), "--mirror is empty");
        require(!changesTopics || !topics.isEmpty(), "--topics is missing: specify topic names, regexes or 'all'");
        require(
                topics.stream().noneMatch(String::isBlank) && exclude.stream().noneMatch(String::isBlank),
                "--topics and --exclude must not contain an empty name");
        require(definesMirror() || mirrorConfig == null, "--mirror-config requires --create or --plan");
        require(definesMirror() || !brokerPaths, "--broker-paths requires --create, or --plan of a new mirror");
        require(definesMirror() || source == null, "--source requires --create or --plan");
        require(
                definesMirror() || startPosition == null,
                "--start-position requires --create, or --plan of a new mirror; for an existing mirror, set "
                        + START_POSITION + " with kagami configs");
        require(
                !action.create || mirrorConfig != null || source != null,
                "--create requires --source HOST:PORT or --mirror-config FILE");
        require(
                changesTopics || inspects || action.describe || action.receipt || topics.isEmpty(),
                "--topics cannot be used with --create, --delete, --list, --operations or --wait");
        require(
                !(action.receipt || action.operations || action.await != null) || mirror != null,
                "--mirror is missing: specify the mirror name");
        require(
                changesTopics || inspects || action.describe || action.receipt || exclude.isEmpty(),
                "--exclude requires --topics");
        boolean begins = action.start || action.recover || action.plan;
        require(begins || !truncateLocal, "--truncate-local requires --start, --recover or --plan");
        require(begins || !fromScratch, "--from-scratch requires --start, --recover or --plan");
        require(begins || !recopy, "--recopy requires --start, --recover or --plan");
        require(action.recover || !acceptConfig, "--accept-config requires --recover");
        require(action.stop || !drain, "--drain requires --stop");
        require(drain || timeout == null, "--timeout requires --stop --drain");
        require(
                action.start || action.stop || action.delete || !dryRun,
                "--dry-run requires --start, --stop or --delete");
        require(!dryRun || watchSeconds == null, "--dry-run and --watch cannot be used together");
        require(action.stop || !force, "--force requires --stop");
        require(!drain || !force, "--drain and --force cannot be used together");
        require(action.describe || !failed, "--failed requires --describe");
        require(action.describe || action.start || watchSeconds == null, "--watch requires --describe or --start");
        require(
                watchSeconds == null || watchSeconds > 0,
                "--watch: " + watchSeconds + " is not a positive number of seconds");
        require(watchSeconds == null || !json, "--watch and --json cannot be used together; poll --json instead");
        verify.usageError(action.verify)
                .or(() -> check.usageError(action.check))
                .ifPresent(error -> require(false, error));
    }

    private void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), otherwise);
        }
    }

    private int list(Wire wire) {
        List<MirrorListing> mirrors = wire.listMirrors().stream()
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
            for (MirrorListing listing : mirrors) {
                MirrorRows.status(listing.sourceStatus(), listing.health())
                        .map(status -> "Mirror " + listing.mirror() + ": " + Printable.text(status))
                        .ifPresent(screen.err()::println);
            }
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
            screen.err()
                    .println("No failover report: no " + (topics.isEmpty() || topics.contains("all") ? "" : "selected ")
                            + "topic of mirror " + mirror + " has been stopped.");
        } else {
            print(LedgerRows.receipts(last.values()).lines());
            last.forEach((topic, receipt) -> {
                if (receipt.get("differences") instanceof List<?> differences) {
                    differences.forEach(
                            text -> screen.out().println(Printable.text(topic + " differs from the source: " + text)));
                }
            });
            screen.err()
                    .println("MIRRORED-TO is the offset after the last mirrored record. END-OFFSET also"
                            + " includes the control records written at failover.");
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
            throw new Refused("There is no mirror " + mirror
                    + ", and the ledger has no entries for it. List mirrors with: kagami mirrors --list");
        }
    }

    private Watch watch(Predicate<String> shown) {
        return new Watch(screen, mirrorNames(), mirrors -> MirrorRows.only(mirrors, shown, failed));
    }

    private int operations(Wire wire) {
        List<MirrorOperation> all = OperationWait.describe(wire, mirror, null);
        print(json ? List.of(Json.write(all.stream().map(OperationView::json).toList())) : OperationView.table(all));
        return Shell.DONE;
    }

    private int await(Wire wire) {
        MirrorOperation found = OperationWait.describe(wire, mirror, action.await).stream()
                .findAny()
                .orElseThrow(() -> new Refused(
                        "Mirror " + mirror + " has no such operation. List the recent ones with --operations."));
        MirrorResponse result =
                found.result() != null ? found.result() : operation(found.id()).attach(wire);
        return output().print(result, found.kind() == MirrorOperation.Kind.START ? "Started" : "Stopped");
    }

    private int runOperation(Wire wire, PrivateApi api, MirrorTopicsRequest request, String did) {
        return output().print(operation(request.operationId()).run(wire, api, request, screen.err()), did);
    }

    private OperationWait operation(String operationId) {
        Watch lag = watch(drain && screen.live() && !json ? topicFilter() : topic -> true);
        return new OperationWait(
                mirror, operationId, () -> connection.connect(clusters), new OperationView(screen, json, lag));
    }

    private int describe(Wire wire, Predicate<String> shown) {
        if (watchSeconds != null) {
            watch(shown).run(wire, watchSeconds);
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
                                    ? noneFailed(MirrorRows.only(mirrors, shown, false))
                                    : topics.isEmpty()
                                            ? "No topics are mirrored yet. Add some with --start."
                                            : "No topic matches.");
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

    /** A partition whose leader does not respond may have failed too. */
    private static String noneFailed(List<MirrorDescription> mirrors) {
        boolean allKnown = MirrorRows.rows(mirrors).stream()
                .noneMatch(row -> row.partition().state().equals("UNKNOWN"));
        return allKnown ? "No failed partitions." : "No partition is known to have failed, but some are UNKNOWN.";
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

    private int change(Wire wire, MirrorTopicsRequest request) {
        if (action.delete && dryRun) {
            return output().print(deleteForecast(wire), "Deleted");
        }
        if (action.delete) {
            return result(wire, PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror), "Deleted");
        }
        if (action.start) {
            return runOperation(wire, PrivateApi.START_MIRROR_TOPICS, request, "Started");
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
        if (drain && !dryRun) {
            screen.err()
                    .println("Waiting for lag 0 and 5 s without new records on the source; the timeout is "
                            + drainTimeout().toSeconds() + " s. Ctrl-C does not cancel the drain; --pause does.");
        }
        return runOperation(wire, PrivateApi.STOP_MIRROR_TOPICS, request, "Stopped");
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
                kept.add(new TopicResult(
                        topic.topic(), (short) 0, "would be kept, with its records and its failover report"));
            } else {
                active.add(topic.topic());
            }
        }
        return active.isEmpty()
                ? new MirrorResponse((short) 0, null, kept, List.of())
                : new MirrorResponse(
                        MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code(),
                        "cannot be deleted; stop these topics first: " + String.join(", ", active),
                        List.of(),
                        List.of());
    }

    private int result(Wire wire, PrivateApi api, Body request, String did) {
        return output().print(changed(wire, api, request), did);
    }

    /** A mirror may be created while its source is down, so connection faults are warnings. */
    private int create(Wire wire, Map<String, String> configs, MirrorFile file) {
        MirrorResponse response =
                changed(wire, PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(mirror, configs));
        file.check(response.errorCode(), response.errorMessage());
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
            return UpgradeWait.send(() -> wire.mirrors(api, request, MirrorResponse.class), screen.err(), () -> true);
        } catch (Unanswered e) {
            throw new Refused(
                    e.getMessage() + " The command may or may not have been applied. It is safe to "
                            + "run it again when the broker is reachable.",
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

    private Map<String, String> configs(MirrorFile file) {
        require(
                source == null || !file.has(BOOTSTRAP),
                "--source and " + BOOTSTRAP + " in --mirror-config " + mirrorConfig
                        + " both specify the source; use only one");
        require(
                startPosition == null || !file.has(START_POSITION),
                "--start-position and " + START_POSITION + " in --mirror-config " + mirrorConfig
                        + " both specify the start position; use only one");
        require(
                action.create || source != null || startPosition != null || !file.isEmpty(),
                "--mirror-config " + mirrorConfig + " is empty: set " + BOOTSTRAP + " or use --source");
        if (source == null && !file.has(BOOTSTRAP)) {
            // The broker refuses it, and names all other problems of the file as well.
            screen.err()
                    .println("kagami: " + mirrorConfig + " does not specify the source: set " + BOOTSTRAP
                            + " or use --source");
        }
        Map<String, String> configs = file.configs();
        if (source != null) {
            configs.put(BOOTSTRAP, source);
        }
        if (startPosition != null) {
            configs.put(START_POSITION, startPosition);
        }
        return configs;
    }

    private List<String> mirrorNames() {
        return mirror == null ? List.of() : List.of(mirror);
    }

    /** Of --describe: what to show. The CLI filters what the broker sent. */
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
