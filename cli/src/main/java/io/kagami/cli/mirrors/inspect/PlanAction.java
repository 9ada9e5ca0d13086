package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.file.MirrorFile;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.SourceOptions;
import io.kagami.cli.mirrors.action.TruncationOptions;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PlannedTopic;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Printable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors plan}: what a start would do, and what would keep it from working. */
@Command(
        name = "plan",
        customSynopsis = "kagami mirrors plan NAME [OPTIONS]",
        description = {
            "Preview a start: topics, ACLs, name clashes, configs and disk.",
            "With --source or --mirror-config, it plans a mirror that does not exist yet."
        },
        footer = {"  kagami mirrors plan prod --source kafka1:9092", "  kagami mirrors plan prod --topics 'orders.*'"})
public final class PlanAction extends MirrorAction {
    /** The server may wait for the mirror's coordinator and for every source broker. */
    static final Duration REQUEST_TIME = Duration.ofSeconds(150);

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Mixin
    private SourceOptions source;

    @Mixin
    private TruncationOptions truncation;

    public PlanAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        MirrorTopicsRequest start = selection.request(mirror, truncation.options());
        MirrorFile file = source.read(this, mirror);
        Map<String, String> configs = source.definesMirror() ? source.configs(this, file) : Map.of();
        require(
                !source.definesMirror() || !configs.isEmpty(),
                "--mirror-config is empty: set bootstrap.servers or use --source");
        try (Wire wire = connect(REQUEST_TIME)) {
            return plan(wire, new PlanClusterMirrorRequest(start, configs), file);
        }
    }

    private int plan(Wire wire, PlanClusterMirrorRequest request, MirrorFile file) {
        PlanClusterMirrorResponse plan =
                wire.mirrors(PrivateApi.PLAN_CLUSTER_MIRROR, request, PlanClusterMirrorResponse.class);
        file.check(plan.errorCode(), plan.errorMessage());
        wire.check(plan.errorCode(), plan.errorMessage() + advice(plan.errorCode()), "Cannot plan mirror " + mirror);
        List<MirrorFinding> findings = new ArrayList<>(plan.findings());
        DiskForecast disk = DiskForecast.of(
                plan, plan.sourceClusterId() == null ? Map.of() : DiskForecast.freeBytes(wire, findings));
        findings.addAll(disk.findings());
        long problems = findings.stream()
                .filter(finding -> finding.severity() == Severity.ERROR)
                .count();
        (json
                        ? List.of(Json.write(json(mirror, plan, disk, findings, problems == 0)))
                        : lines(plan, disk, findings, problems))
                .forEach(screen.out()::println);
        return problems == 0 ? ExitCode.DONE : ExitCode.FAILED;
    }

    private static String advice(short errorCode) {
        if (errorCode == MirrorError.UNKNOWN_CLUSTER_MIRROR.code()) {
            return " To plan a new mirror, add --source or --mirror-config.";
        }
        return errorCode == MirrorError.CLUSTER_MIRROR_ALREADY_EXISTS.code()
                ? " To plan with its stored configs, leave out --source and --mirror-config."
                : "";
    }

    private List<String> lines(
            PlanClusterMirrorResponse plan, DiskForecast disk, List<MirrorFinding> findings, long problems) {
        List<String> lines = new ArrayList<>();
        if (plan.sourceClusterId() != null) {
            lines.addAll(screen.fit("Source: cluster " + Printable.of(plan.sourceClusterId()) + " with "
                    + Numbers.of(plan.sourceBrokers(), "broker") + ". Start position: " + plan.startPosition() + "."));
            AbilityFacts.lines(plan.abilities()).forEach(line -> lines.addAll(screen.fit(line)));
            Table table = new Table("TOPIC", "ACTION", "PARTITIONS", "SIZE", "RULE");
            plan.topics()
                    .forEach(topic -> table.row(
                            topic.topic(),
                            topic.action(),
                            topic.partitions(),
                            topic.action().equals("CREATE") ? size(topic) : "-",
                            topic.detail()));
            lines.add("");
            lines.addAll(table.lines());
            lines.add("");
            lines.addAll(screen.fit(disk.summary(plan.hasBucket())));
        }
        Stream.of(
                        FindingLines.section("Problems", findings, Severity.ERROR, context()),
                        FindingLines.section("Not checked", findings, Severity.UNKNOWN, context()),
                        FindingLines.section("Warnings", findings, Severity.WARNING, context()))
                .flatMap(List::stream)
                .forEach(line -> lines.addAll(screen.fit(line)));
        lines.add("");
        lines.addAll(screen.fit((problems == 0
                        ? risksFailover(findings)
                                ? "The mirror would work, but a failover is at risk."
                                : "No problems found."
                        : Numbers.of(problems, "problem") + " would keep the mirror from working.")
                + " Nothing was changed."));
        return lines;
    }

    private static PlanJson json(
            String mirror,
            PlanClusterMirrorResponse plan,
            DiskForecast disk,
            List<MirrorFinding> findings,
            boolean ok) {
        return new PlanJson(
                mirror,
                ok,
                plan.sourceClusterId(),
                AbilityFacts.json(plan.abilities()),
                plan.startPosition(),
                Json.known(disk.bytes()),
                Json.known(disk.bytesPerBroker()),
                Json.known(plan.hasBucket() ? disk.bytes() : 0),
                Json.known(disk.leastFreeBytes()),
                plan.topics().stream().map(PlanAction::json).toList(),
                FindingLines.json(findings));
    }

    private record PlanJson(
            String mirror,
            boolean ok,
            String sourceClusterId,
            Map<String, AbilityFacts.AbilityJson> sourceSupports,
            String startPosition,
            Long bytes,
            Long bytesPerBroker,
            Long bucketBytes,
            Long leastFreeBytes,
            List<TopicJson> topics,
            List<FindingLines.FindingJson> findings) {}

    private static TopicJson json(PlannedTopic topic) {
        return new TopicJson(
                topic.topic(),
                topic.action(),
                topic.partitions(),
                Json.known(topic.bytes()),
                Json.known(DiskForecast.onDisk(topic)),
                topic.detail());
    }

    private record TopicJson(String topic, String action, int partitions, Long bytes, Long localBytes, String rule) {}

    private static String size(PlannedTopic topic) {
        return Numbers.bytes(topic.bytes())
                + (topic.localBytes() == null ? "" : " (" + Numbers.bytes(topic.localBytes()) + " local)");
    }

    private static boolean risksFailover(List<MirrorFinding> findings) {
        return findings.stream()
                .anyMatch(finding -> finding.is(FindingKind.GROUPS)
                        || finding.is(FindingKind.REPLICAS)
                        || finding.is(FindingKind.LOGINS)
                        || (finding.notice() != null && finding.notice().is(StatusCode.ACLS_WITHOUT_EFFECT)));
    }
}
