package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.ClientConfig;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.CutFacts;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.HostPort;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.status.StoredFailover;
import io.kagami.protocol.status.TopicSummary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors check}: whether a mirror is ready for a failover. */
@Command(
        name = "check",
        customSynopsis = "kagami mirrors check NAME [OPTIONS]",
        description = {"Exit with 0 only if the mirror is ready for failover."},
        footer = {"  kagami mirrors check prod --max-lag 10", "  kagami mirrors check prod --as billing.properties"})
public final class CheckAction extends MirrorAction {
    /** The server may wait for the mirror's coordinator, the source and the partition leaders. */
    static final Duration REQUEST_TIME = Duration.ofSeconds(60);

    private static final long MAX_LAG_DEFAULT_S = 30;
    private static final long MAX_LAG_LIMIT_S = 1_000_000_000;

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(
            names = "--max-lag",
            paramLabel = "SECONDS",
            description = "The lag that a failover may lose (default: " + MAX_LAG_DEFAULT_S + ").")
    private Long maxLagSeconds;

    @Option(
            names = "--as",
            paramLabel = "FILE",
            description =
                    "Log in to every broker with an application's client file, and compare its rights on both clusters. Repeatable.")
    private List<Path> clientFiles;

    @Option(
            names = "--listener",
            paramLabel = "LISTENER",
            description = "The destination's listener for --as. Default: those that fit the file.")
    private String listener;

    @Option(
            names = "--source-server",
            paramLabel = "HOST:PORT",
            description = "The source's address for --as. Default: a listener that the mirror knows.")
    private String sourceServer;

    private final Clusters clusters;

    public CheckAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
        this.clusters = clusters;
    }

    @Override
    protected int run() {
        require(maxLag() >= 0 && maxLag() <= MAX_LAG_LIMIT_S, "--max-lag must be 0 to " + MAX_LAG_LIMIT_S + " seconds");
        require(
                clientFiles != null || (listener == null && sourceServer == null),
                "--listener and --source-server need --as");
        if (sourceServer != null) {
            try {
                HostPort.parse(sourceServer, -1);
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), "--source-server: " + e.getMessage(), e);
            }
        }
        Map<String, ClientConfig> clients = new LinkedHashMap<>();
        if (clientFiles != null) {
            clientFiles.forEach(file -> clients.put(file.toString(), ClientConfig.ofApplication(file, screen.err())));
        }
        try (Wire wire = connect(REQUEST_TIME)) {
            return check(wire, selection.request(mirror, List.of()), clients);
        }
    }

    private List<ClientTrial.Outcome> tryClients(
            Wire wire,
            LoginReport report,
            MirrorDescription described,
            boolean failedOver,
            Map<String, ClientConfig> clients) {
        if (report == null) {
            throw new Refused(
                    "--as needs a topic of the mirror, and the release of this CLI on every node. Repeat the check without it.");
        }
        List<String> listeners =
                report.methods().stream().map(LoginMethod::listener).distinct().toList();
        require(
                listener == null || listeners.stream().anyMatch(listener::equalsIgnoreCase),
                "--listener must be one of " + String.join(", ", listeners));
        Set<Integer> brokers = new TreeSet<>(wire.metadata(List.of()).nodes().keySet());
        report.methods().forEach(method -> brokers.add(method.node()));
        List<String> topics = TopicSummary.mirrored(described).stream()
                .filter(topic -> failedOver || !topic.hasFailedOver())
                .map(TopicSummary::name)
                .toList();
        ClientTrial.Target target = new ClientTrial.Target(
                report, brokers, described.sourceClusterId(), topics, failedOver, listener, sourceServer);
        return clients.entrySet().stream()
                .map(client -> new ClientTrial(clusters, target, client.getKey(), client.getValue()).run())
                .toList();
    }

    private MirrorDescription describe(Wire wire) {
        return MirrorRows.only(wire.describeMirrors(List.of(mirror)), selection.filter(), false)
                .get(0);
    }

    private long maxLag() {
        return maxLagSeconds == null ? MAX_LAG_DEFAULT_S : maxLagSeconds;
    }

    private Answer answer(CheckClusterMirrorResponse checked, Optional<MirrorDescription> described) {
        CheckScreen check = new CheckScreen(checked);
        List<String> name = List.of(mirror);
        if (checked.topics() == 0
                && described
                        .filter(each -> new MirrorSummary(each).hasFailedOver())
                        .isPresent()) {
            return check.afterFailover(screen, mirror).next(suggest("receipt", name, given("--topics", "--exclude")));
        }
        Answer answer = check.answer(screen, mirror, maxLag(), described);
        String topics = (selection.topics().isEmpty() ? " --topics all" : "") + given("--topics", "--exclude");
        if (check.isOutage()) {
            return answer.next(
                    "If the source is lost",
                    suggest("failover", name, topics + (check.hasProblems() ? " --dry-run" : "")));
        }
        return check.hasProblems()
                ? answer.next(suggest("describe", name, given("--topics", "--exclude")))
                : answer.next("For a planned failover", suggest("drain", name, topics));
    }

    private int check(Wire wire, MirrorTopicsRequest request, Map<String, ClientConfig> clients) {
        long maxLagMs = maxLag() * 1000;
        CheckClusterMirrorResponse checked = wire.mirrors(
                PrivateApi.CHECK_CLUSTER_MIRROR,
                new MirrorTopicsRequest(
                        request.mirror(), request.topics(), request.exclude(), List.of(), null, null, maxLagMs),
                CheckClusterMirrorResponse.class);
        wire.check(checked.errorCode(), checked.errorMessage(), "Cannot check mirror " + request.mirror());
        MirrorDescription described = clients.isEmpty() ? null : describe(wire);
        boolean failedOver =
                !clients.isEmpty() && checked.topics() == 0 && new MirrorSummary(described).hasFailedOver();
        List<ClientTrial.Outcome> tried =
                clients.isEmpty() ? List.of() : tryClients(wire, checked.logins(), described, failedOver, clients);
        if (!tried.isEmpty()) {
            checked = checked.withLogins(
                    checked.logins()
                            .withTried(tried.stream()
                                    .map(ClientTrial.Outcome::login)
                                    .toList()),
                    tried.stream()
                            .flatMap(outcome -> outcome.findings().stream())
                            .toList());
        }
        boolean ready = checked.findings().stream().allMatch(finding -> finding.severity() == Severity.WARNING);
        // After a failover, the mirror is never ready, so the files alone decide.
        boolean passed = failedOver
                ? tried.stream().allMatch(outcome -> outcome.login().state() == LoginReport.State.PROVEN)
                : ready;
        if (isConcise()) {
            print(answer(checked, clients.isEmpty() ? lookUp(this::describe) : Optional.of(described))
                    .lines(0));
            return passed ? ExitCode.DONE : ExitCode.FAILED;
        }
        List<String> lines = new ArrayList<>();
        if (json) {
            lines.add(Json.write(new CheckJson(
                    request.mirror(),
                    ready,
                    checked.topics(),
                    checked.partitions(),
                    Json.known(checked.lagMs()),
                    maxLagMs,
                    checked.offsetsAgeMs() == null ? null : Json.known(checked.offsetsAgeMs()),
                    CutFacts.json(checked.cut()),
                    checked.failover(),
                    LoginFacts.json(checked.logins(), tried),
                    AbilityFacts.json(checked.abilities()),
                    FindingLines.json(checked.findings()))));
        } else {
            lines.add("Mirror " + request.mirror() + (ready ? " is ready" : " is NOT ready") + " for failover: "
                    + Numbers.of(checked.topics(), "topic") + ", " + Numbers.of(checked.partitions(), "partition")
                    + ", lag " + (checked.lagMs() < 0 ? "unknown" : Numbers.seconds(checked.lagMs())) + " (--max-lag "
                    + maxLag() + ").");
            if (checked.offsetsAgeMs() != null) {
                lines.add(
                        checked.offsetsAgeMs() < 0
                                ? "The age of the group offsets is unknown."
                                : "Group offsets are up to " + Numbers.seconds(checked.offsetsAgeMs())
                                        + " old; consumers would repeat the work since"
                                        + (new CheckScreen(checked).maySkip() ? ", and may skip work." : "."));
            }
            if (checked.cut() != null && checked.cut().isProven()) {
                lines.add("The consistent cut is " + checked.cut().age() + " old.");
            }
            if (checked.failover() != null) {
                lines.add("The stored choice is " + checked.failover().text() + ".");
            }
            LoginFacts.summary(checked.logins()).ifPresent(summary -> lines.add("Logins: " + summary + "."));
            lines.addAll(AbilityFacts.lines(checked.abilities()));
            lines.addAll(FindingLines.section("Reasons", checked.findings(), Severity.ERROR, context()));
            lines.addAll(FindingLines.section("Warnings", checked.findings(), Severity.WARNING, context()));
        }
        lines.stream()
                .flatMap(line -> json ? Stream.of(line) : screen.fit(line).stream())
                .forEach(screen.out()::println);
        return passed ? ExitCode.DONE : ExitCode.FAILED;
    }

    private record CheckJson(
            String mirror,
            boolean ready,
            int topics,
            int partitions,
            Long lagMs,
            long maxLagMs,
            Long offsetsAgeMs,
            @IfSet CutFacts.StatusJson cut,
            @IfSet StoredFailover failover,
            LoginFacts.LoginsJson logins,
            Map<String, AbilityFacts.AbilityJson> sourceSupports,
            List<FindingLines.FindingJson> findings) {}
}
