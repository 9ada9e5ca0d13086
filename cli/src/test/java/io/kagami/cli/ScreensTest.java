package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Scenario.Kind;
import io.kagami.cli.mirrors.report.Outage;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StopForecast;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Keeps the screens of a terminal in screens.md, and the guides equal to them. {@code -Dkagami.docs.update=true} rewrites both. */
class ScreensTest {
    private static final Path KEPT = Path.of("src/test/resources/screens.md");
    private static final Pattern BLOCK = Pattern.compile("(?s)(<!-- screen: (\\S+) -->\\s*```text\n).*?```");
    private static final String ERASED = "\u001b[J";
    private static final List<String> FAILING = List.of(
            "check-dead-source",
            "check-stored-cut",
            "check-consistent-cut",
            "check-no-cut",
            "result-refused-drain",
            "result-missed-cut");

    private final ShellRun shell = new ShellRun();

    static Stream<String> names() {
        return Stream.of(
                        Stream.of("healthy", "dead-source", "refused-drain", "consistent-cut")
                                .flatMap(scenario -> Stream.of("describe", "check", "preview", "result", "receipt")
                                        .map(command -> command + "-" + scenario)),
                        Stream.of(
                                "describe-stored-cut",
                                "check-stored-cut",
                                "preview-stored-cut",
                                "result-stored-cut",
                                "preview-costly-cut",
                                "preview-unused-cut",
                                "preview-without-cut",
                                "result-without-cut",
                                "receipt-without-cut",
                                "result-missed-cut",
                                "receipt-missed-cut",
                                "describe-no-cut",
                                "check-no-cut",
                                "preview-no-cut"),
                        Step.ALL.stream().map(Step::name))
                .flatMap(names -> names);
    }

    private static Optional<Step> step(String name) {
        return Step.ALL.stream().filter(step -> step.name().equals(name)).findAny();
    }

    /** The screen that the pages show. */
    private static String kept(String name) {
        return step(name).map(step -> screen(step, step.topics())).orElseGet(() -> screen(name, 3));
    }

    /** After a confirmation, only what follows the prompt. */
    private static String screen(Step step, List<String> topics) {
        ShellRun shell = new ShellRun();
        step.responses().accept(shell.cluster, topics);
        StringBuilder preview = new StringBuilder();
        AtomicInteger asked = new AtomicInteger();
        shell.keyboard = question -> {
            preview.append(visible(shell.out())).append(question.strip()).append('\n');
            asked.set(shell.out().length());
            return step.confirmed() ? "y" : "n";
        };
        shell.live = true;
        assertThat(shell.run(step.command().split(" "))).as(shell::err).isEqualTo(step.exitCode());
        return step.confirmed() ? shell.err() + visible(shell.out().substring(asked.get())) : preview.toString();
    }

    private static String export(Path directory) {
        FakeLog log = new FakeLog();
        log.topic = "orders";
        log.batches.add(new BatchBuilder(Codec.NONE)
                .append(1, null, new byte[8])
                .append(2, null, new byte[8])
                .build());
        log.lastStableOffset = 2;
        new TreeMap<>(Map.of("cleanup.policy", "delete", "retention.bytes", "-1", "retention.ms", "604800000"))
                .forEach((key, value) -> log.configs.add(
                        new DescribeConfigsResourceResult().setName(key).setValue(value)));
        ShellRun shell = new ShellRun(log);
        shell.live = true;
        assertThat(shell.run("storage", "export", directory.toString(), "--topics", "orders"))
                .as(shell::err)
                .isZero();
        return visible(shell).replace(directory.toString(), "/mnt/export");
    }

    private static String screen(String name, int topics) {
        if (step(name).isPresent()) {
            return screen(step(name).get(), Scenario.topics(topics));
        }
        String[] parts = name.split("-", 2);
        Kind kind = Kind.valueOf(parts[1].toUpperCase(Locale.ROOT).replace('-', '_'));
        // The guides show the healthy receipt after a migration, and the healthy preview and result in a drill.
        boolean drain = kind == Kind.REFUSED_DRAIN || name.equals("receipt-healthy");
        ShellRun shell = new ShellRun();
        Scenario scenario = new Scenario(kind, topics);
        scenario.respond(shell.cluster, drain);
        scenario.stop(shell.cluster, topic -> parts[0].equals("receipt"));
        String stop = (drain ? "drain" : "failover") + " prod --topics all"
                + (kind == Kind.NO_CUT ? " --consistent" : kind == Kind.UNUSED_CUT ? " --covered-offsets" : "");
        StringBuilder prompt = new StringBuilder();
        shell.keyboard = question -> {
            prompt.append(question.strip()).append('\n');
            return "n";
        };
        int code = run(
                shell,
                switch (parts[0]) {
                    case "preview" -> stop;
                    case "result" -> stop + " --yes";
                    default -> parts[0] + " prod";
                });
        boolean declined = parts[0].equals("preview");
        assertThat(code).as(shell::err).isEqualTo(declined || FAILING.contains(name) ? 1 : 0);
        return (declined ? "" : shell.err()) + visible(shell) + prompt;
    }

    private static int run(ShellRun shell, String command) {
        shell.live = true;
        return shell.run(("mirrors " + command).split(" "));
    }

    /** Without the progress panel, which has been erased. */
    private static String visible(ShellRun shell) {
        return visible(shell.out());
    }

    private static String visible(String out) {
        int erased = out.lastIndexOf(ERASED);
        return out.substring(erased < 0 ? 0 : erased + ERASED.length());
    }

    /** Two rows are left for the command line and the next prompt. Only a path may wrap, because it must stay whole to be pasted. */
    private static void assertFits(String screen) {
        assertThat(screen.lines()).as(screen).allMatch(line -> line.length() <= 80 || line.matches(" +\\S+/\\S+"));
        assertThat(screen.lines()
                        .mapToInt(line -> Math.max(1, (line.length() + 79) / 80))
                        .sum())
                .as(screen)
                .isBetween(2, 22);
    }

    @ParameterizedTest
    @MethodSource("names")
    void aScreenFits80By24(String name) {
        assertFits(kept(name));
        assertFits(screen(name, 3));
    }

    @ParameterizedTest
    @MethodSource("names")
    @Tag("full")
    void aScreenOfThousandsOfTopicsFitsToo(String name) {
        assertFits(screen(name, 3000));
    }

    @Test
    void theKeptScreensAndTheGuidesShowWhatTheCommandsPrint(@TempDir Path directory) throws IOException {
        Map<String, String> screens = new HashMap<>(Map.of("export", export(directory)));
        names().forEach(name -> screens.put(name, kept(name)));
        assertThat(BLOCK.matcher(Files.readString(KEPT)).results().map(block -> block.group(2)))
                .containsExactlyElementsOf(names().toList());
        List<Path> pages = new ArrayList<>(List.of(KEPT, Path.of("../README.md")));
        try (Stream<Path> docs = Files.walk(Path.of("../docs"))) {
            docs.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
        }
        for (Path page : pages) {
            String text = Files.readString(page);
            String current = BLOCK.matcher(text).replaceAll(block -> {
                assertThat(screens).as("%s", page).containsKey(block.group(2));
                step(block.group(2))
                        .filter(step -> !page.equals(KEPT))
                        .ifPresent(step -> assertThat(text.substring(0, block.start()))
                                .as("the command above the screen %s in %s", step.name(), page)
                                .contains("kagami " + step.command() + "\n"));
                return Matcher.quoteReplacement(block.group(1) + screens.get(block.group(2)) + "```");
            });
            if (Boolean.getBoolean("kagami.docs.update") && !current.equals(text)) {
                Files.writeString(page, current);
            }
            assertThat(Files.readString(page))
                    .as("%s; regenerate with -Dkagami.docs.update=true", page)
                    .isEqualTo(current);
        }
    }

    @Test
    void theDryRunOfAConsistentFailoverSuggestsAConsistentOne() {
        new Scenario(Kind.CONSISTENT_CUT, 3).respond(shell.cluster, false);
        assertThat(run(shell, "failover prod --topics all --consistent --dry-run"))
                .isZero();
        assertFits(shell.out());
        assertThat(shell.out()).endsWith("kagami mirrors failover prod --topics all --consistent\n");
    }

    @Test
    void aSelectionOfTopicsIsNotOfferedTheCut() {
        new Scenario(Kind.CONSISTENT_CUT, 3).respond(shell.cluster, false);
        assertThat(run(shell, "check prod --topics orders")).isOne();
        assertThat(shell.out()).endsWith("kagami mirrors failover prod --topics orders\n");
    }

    private Map<?, ?> json(Kind kind, String command, int exitCode) {
        new Scenario(kind, 3).respond(shell.cluster, false);
        assertThat(shell.run(("mirrors " + command + " --json").split(" ")))
                .as(shell::err)
                .isEqualTo(exitCode);
        Object parsed = JsonText.read(shell.out());
        return (Map<?, ?>) (parsed instanceof List<?> list ? list.get(0) : parsed);
    }

    @Test
    void theJsonHasTheCut() {
        String failover = "failover prod --topics all --consistent";
        Map<String, Object> status = Map.of("proven", true, "ageMs", 49_600L, "counted", true, "notes", List.of());
        assertThat(json(Kind.CONSISTENT_CUT, "describe prod", 0).get("cut")).isEqualTo(status);
        assertThat(json(Kind.CONSISTENT_CUT, "check prod", 1).get("cut")).isEqualTo(status);
        assertThat(json(Kind.CONSISTENT_CUT, failover + " --dry-run", 0).get("cut"))
                .isEqualTo(Map.of(
                        "ageMs",
                        49_600L,
                        "counted",
                        true,
                        "commits",
                        12L,
                        "lostCommits",
                        4L,
                        "offsets",
                        120L,
                        "bytes",
                        27_000L,
                        "plainRecords",
                        12L));
        assertThat(json(Kind.CONSISTENT_CUT, failover, 0).get("cut"))
                .isEqualTo(Map.of("ageMs", 66_400L, "counted", true));

        Map<?, ?> missed = json(Kind.MISSED_CUT, failover, 1);
        assertThat(missed.get("cut")).isNull();
        assertThat(missed.get("cutMissed")).isEqualTo(true);
        assertThat(missed.get("ok")).isEqualTo(false);
    }

    @Test
    void anOutageGivesNoAdviceOnADrain() {
        new Scenario(Kind.DEAD_SOURCE, 3)
                .withForwardNotes(
                        StatusCode.DIRECT_WRITERS.of("records", 120, "total", 480, "producers", "producer ID 1004"))
                .respond(shell.cluster, false);
        for (String command : List.of("describe prod", "failover prod --topics all --dry-run")) {
            assertThat(run(shell, command)).isZero();
            assertThat(shell.out()).contains("1004").doesNotContain("drain");
        }
    }

    @Test
    void describeKeepsThreeTopicsBesideManyNotes() {
        new Scenario(Kind.REFUSED_DRAIN, 3000)
                .withForwardNotes(IntStream.range(0, 20)
                        .mapToObj(i -> StatusCode.GROUPS_ON_SOURCE.of("groups", "group-" + i))
                        .toArray(Notice[]::new))
                .respond(shell.cluster, false);
        assertThat(run(shell, "describe prod")).isZero();
        assertFits(shell.out());
        assertThat(shell.out().lines().filter(line -> line.matches(".* MIRRORING +0")))
                .hasSizeGreaterThanOrEqualTo(3);
    }

    @Test
    void aDrainErasesItsAnnouncement() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, true);
        assertThat(run(shell, "drain prod --topics all")).isZero();
        assertThat(shell.out())
                .containsSubsequence("Waiting for lag 0", "\u001b[2A" + ERASED + "3 topics are writable");
        assertThat(shell.err()).isEmpty();
    }

    @Test
    void aDrainThatAwaitsQuietIsPossibleOnlyIfTheApplicationsHaveLeft() {
        Notice forecast = new StopForecast(1, new FailoverLoss(-1, false, 0, true, 0, 0), 0L, Map.of()).toNotice("");
        Notice quiet = StatusCode.DRAIN_AWAITS_QUIET.of("seconds", 10);
        TopicResult idle = TopicResult.of("clicks", Errors.NONE, forecast);
        TopicResult waiting = TopicResult.of("orders", Errors.NONE, forecast, quiet);
        TopicResult blocked =
                TopicResult.of("held", Errors.NONE, forecast, StatusCode.DRAIN_BLOCKED.of("reason", "paused"));

        assertThat(drainPreview(idle)).startsWith("A drain is possible.\n");
        assertThat(drainPreview(idle, waiting))
                .startsWith("A drain is possible if the applications have left the source.\n")
                .containsIgnoringWhitespaces("orders: " + quiet.text());
        assertThat(drainPreview(waiting, blocked))
                .startsWith("The drain is blocked for 1 topic: held\n")
                .doesNotContain("is possible");
    }

    private String drainPreview(TopicResult... topics) {
        shell.cluster.dryRun =
                CompletableFuture.completedFuture(new MirrorResponse((short) 0, null, List.of(topics), List.of()));
        assertThat(run(shell, "drain prod --topics all --dry-run"))
                .as(shell::err)
                .isZero();
        assertFits(visible(shell));
        return visible(shell);
    }

    @Test
    void anErrorWrapsAtSpacesOnlyInATerminal() {
        String message = "a reason of several words ".repeat(8) + "so run: kagami mirrors describe prod --failed";
        shell.cluster.answers.put(
                PrivateApi.PAUSE_MIRROR_TOPICS,
                new MirrorResponse(Errors.INVALID_REQUEST.code(), message, List.of(), List.of()));
        assertThat(shell.run("mirrors", "pause", "prod", "--topics", "all")).isOne();
        String piped = shell.err();
        assertThat(piped).hasLineCount(1);

        assertThat(run(shell, "pause prod --topics all")).isOne();
        assertFits(shell.err());
        assertThat(shell.err().split("\\s+")).containsExactly(piped.split("\\s+"));
        assertThat(shell.err()).contains("\n  kagami mirrors describe prod --failed");
    }

    @Test
    void theVerboseLedgerHasEveryEntry() {
        Step.ledger(shell.cluster, Scenario.topics(50));
        shell.live = true;
        assertThat(shell.run("ledger", "--verbose")).isZero();
        assertThat(shell.out().lines().filter(line -> line.endsWith("offsets 5000 to 5039")))
                .hasSize(50);
    }

    @Test
    void anOutageHidesOnlyItsConsequences() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        CheckClusterMirrorResponse checked =
                (CheckClusterMirrorResponse) shell.cluster.answers.get(PrivateApi.CHECK_CLUSTER_MIRROR);
        List<MirrorFinding> findings = new ArrayList<>(checked.findings());
        IntStream.range(0, 3000)
                .forEach(i -> findings.add(FindingKind.NOT_MIRRORED.of(
                        Severity.ERROR, "t" + i, StatusCode.PARTITION_COUNT.of("source", i + 2, "destination", 1))));
        findings.add(FindingKind.REPLICAS.of(Severity.ERROR, StatusCode.BELOW_MIN_ISR.of("steps", "Start node 2")));
        shell.cluster.answers.put(PrivateApi.CHECK_CLUSTER_MIRROR, checked.with(null, findings));
        assertThat(run(shell, "check prod")).isOne();
        assertFits(shell.out());
        assertThat(shell.out())
                .contains("other problems", "min.insync.replicas", "more findings")
                .doesNotContain("is possible", "configs:");
        assertThat(run(shell, "check prod --verbose")).isOne();
        assertThat(shell.out()).contains("NOT ready", "configs:");
    }

    @Test
    void aLossThatCannotBeReadIsUnknown() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, false);
        shell.cluster.answers.remove(PrivateApi.DESCRIBE_CLUSTER_MIRRORS);
        assertThat(run(shell, "check prod")).isZero();
        assertThat(shell.out()).containsPattern("Records at risk +unknown\n");
        assertThat(shell.err()).contains("some details are unknown");
    }

    @Test
    void aResultWithoutItsReceiptsPrintsTheBrokersNotes() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        shell.cluster.answers.remove(PrivateApi.READ_MIRROR_LEDGER);
        assertThat(run(shell, "failover prod --topics all")).isZero();
        assertThat(shell.out()).contains("3 topics are writable", "the last 66 s", "lag at failover unknown");
    }

    @Test
    void onePartlyKnownLossMakesTheTotalUnknownAndKeepsWhatIsKnown() {
        List<TopicResult> topics = IntStream.range(0, 3000)
                .mapToObj(i -> {
                    FailoverLoss loss = new FailoverLoss(-1, false, i == 7 ? 900 : 1, i != 7, i == 7 ? -1 : 500, 0);
                    Map<String, String> findings = i == 2999 ? Map.of("transactions", "would be aborted") : Map.of();
                    return TopicResult.of("t" + i, Errors.NONE, new StopForecast(1, loss, -1L, findings).toNotice(""));
                })
                .toList();
        shell.cluster.dryRun =
                CompletableFuture.completedFuture(new MirrorResponse((short) 0, null, topics, List.of()));
        assertThat(run(shell, "failover prod --topics t.* --force --dry-run --bootstrap-server d:1"))
                .isZero();
        assertFits(visible(shell));
        assertThat(shell.out())
                .contains(
                        "unknown; 3,899+ missing offsets",
                        "t7 (900+)",
                        "t7; in the other topics: those in 2,999 missing offsets",
                        "of unknown age",
                        "t2999: would be aborted",
                        "Next: kagami mirrors failover prod --topics 't.*' --force --bootstrap-server d:1\n");
    }

    @Test
    void thePreviewOfALargePushSumsItsCostAndKeepsARareFinding() {
        List<TopicResult> topics = IntStream.range(0, 3000)
                .mapToObj(i -> {
                    Notice cause = i == 2999
                            ? StatusCode.PUSH_RECREATES.of("reason", "it differs")
                            : StatusCode.PUSH_BACKLOG.of("offsets", i, "megabytes", 1);
                    return TopicResult.of("t" + i, Errors.NONE, cause);
                })
                .toList();
        shell.cluster.dryRun =
                CompletableFuture.completedFuture(new MirrorResponse((short) 0, null, topics, List.of()));
        assertThat(run(shell, "push prod --topics all --dry-run")).isZero();
        assertFits(visible(shell));
        assertThat(shell.out()).containsSubsequence("in total", "4495501", "t2998: ", "t2999: ");
    }

    @Test
    void aReceiptDoesNotCountTopicsThatAreMirroredAgain() {
        Scenario scenario = new Scenario(Kind.HEALTHY, 3);
        scenario.respond(shell.cluster, true);
        scenario.stop(shell.cluster, "orders"::equals);

        assertThat(run(shell, "receipt prod")).isZero();
        assertThat(shell.out()).startsWith("1 topic failed over").containsPattern("Mirrored again +clicks, payments");
    }

    @Test
    void describeNamesTheTopicsWhoseEarlierLossItShows() {
        Scenario scenario = new Scenario(Kind.DEAD_SOURCE, 3);
        scenario.respond(shell.cluster, false);
        scenario.stop(shell.cluster, "clicks"::equals);

        assertThat(run(shell, "describe prod")).isZero();
        assertThat(shell.out()).containsPattern("Failed over +clicks;").doesNotContain("Records lost");
    }

    @Test
    void manyKindsOfLongFindingsAreShownWholeOrCounted() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, false);
        CheckClusterMirrorResponse checked =
                (CheckClusterMirrorResponse) shell.cluster.answers.get(PrivateApi.CHECK_CLUSTER_MIRROR);
        List<MirrorFinding> findings = Stream.of(FindingKind.values())
                .limit(8)
                .map(kind -> kind.of(Severity.ERROR, StatusCode.SYNC_FAILED.of("reason", "a long reason ".repeat(30))))
                .toList();
        shell.cluster.answers.put(PrivateApi.CHECK_CLUSTER_MIRROR, checked.with(null, findings));

        assertThat(run(shell, "check prod")).isOne();
        assertFits(shell.out());
        assertThat(shell.out())
                .containsIgnoringWhitespaces(
                        ("- Problem: " + findings.get(0).text()).repeat(2) + "... and 6 more findings");
    }

    @Test
    void aResultDoesNotRepeatTheNotesOfItsPreview() {
        MirrorResponse response = new MirrorResponse(
                (short) 0,
                null,
                List.of(TopicResult.of("orders", Errors.NONE, StatusCode.FORWARD_NO_DELETIONS.of())),
                List.of());
        shell.cluster.answers.put(PrivateApi.FORWARD_MIRROR_TOPICS, response);
        shell.keyboard = question -> "y";

        assertThat(run(shell, "forward prod --topics orders")).isZero();
        assertThat(shell.out()).containsOnlyOnce("DeleteRecords");
    }

    @Test
    void aPreviewWithoutAQuorumPromisesNoFailover() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        Notice quorum = StatusCode.QUORUM_UNAVAILABLE.of("reason", "Start node 2");
        shell.cluster.dryRun = shell.cluster.dryRun.thenApply(body ->
                new MirrorResponse((short) 0, null, body.topics(), List.of(quorum.text()), null, List.of(quorum)));

        run(shell, "failover prod --topics all --dry-run");
        assertThat(shell.out())
                .contains(Outage.NO_QUORUM, "Start node 2", "Next: kagami mirrors check prod")
                .doesNotContain("is possible", "become writable");
    }

    @Test
    void aResultSetsApartTheTopicsThatWereStoppedBefore() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, false);
        MirrorResponse all = (MirrorResponse) shell.cluster.answers.get(PrivateApi.STOP_MIRROR_TOPICS);
        List<TopicResult> topics = new ArrayList<>(all.topics());
        Notice earlier = StatusCode.ALREADY_STOPPED.of("time", "noon", "receipt", "drained");
        topics.set(
                1,
                new TopicResult(
                        "orders",
                        (short) 0,
                        earlier.text(),
                        List.of(earlier),
                        topics.get(1).loss()));
        shell.cluster.answers.put(PrivateApi.STOP_MIRROR_TOPICS, all.with(topics, List.of()));

        assertThat(run(shell, "failover prod --topics all --yes")).isZero();
        assertThat(shell.out())
                .contains("2 topics are writable: clicks, payments\n")
                .containsPattern("Stopped before +orders");
    }

    @Test
    void aCheckAfterTheFailoverSuggestsNoOther() {
        Scenario scenario = new Scenario(Kind.DEAD_SOURCE, 3);
        scenario.respond(shell.cluster, false);
        scenario.stop(shell.cluster, topic -> true);
        MirrorFinding none = FindingKind.NO_MATCH.of(Severity.ERROR, StatusCode.NO_ACTIVE_TOPIC.of());
        shell.cluster.answers.put(
                PrivateApi.CHECK_CLUSTER_MIRROR,
                new CheckClusterMirrorResponse((short) 0, null, 0, 0, -1, List.of(none), null, null, null, null, null));

        assertThat(run(shell, "check prod")).isOne();
        assertThat(shell.out()).contains("already failed over").endsWith("Next: kagami mirrors receipt prod\n");
    }

    @Test
    void aReceiptHasOneLineForEachPartition() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        assertThat(run(shell, "receipt prod --by-partition")).isZero();
        assertThat((shell.out() + shell.err()).lines()).allMatch(line -> line.length() <= 80);
        assertThat(shell.out().lines().filter(line -> line.matches("\\w+-\\d +5000 +5001 +5000 +0\\+ +0")))
                .hasSize(11);
    }

    @Test
    void aSuggestionPutsAMirrorWithAHyphenAfterTheOptions() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, false);
        assertThat(run(shell, "failover --topics all --bootstrap-server dr:1 -- -x"))
                .isZero();
        assertThat(shell.out()).endsWith("Next: kagami mirrors receipt --bootstrap-server dr:1 -- -x\n");
    }

    private static MirrorTopicDescription described(String topic, Notice error) {
        return new MirrorTopicDescription(
                topic,
                Uuid.ONE_UUID,
                "MIRRORING",
                List.of(),
                List.of(new MirrorPartitionDescription(
                        0,
                        error == null ? "MIRRORING" : "FAILED",
                        0,
                        9,
                        0,
                        9,
                        error == null ? 0 : -1,
                        0,
                        0,
                        60_000,
                        0,
                        error == null ? 0 : -1,
                        null,
                        null,
                        error,
                        List.of())));
    }

    @Test
    void aFullScreenKeepsTheRemedyOfEveryLastCopy() {
        List<MirrorTopicDescription> topics = new ArrayList<>(List.of(
                described("gone", StatusCode.TOPIC_DELETED.of()),
                described(
                        "again",
                        StatusCode.TOPIC_RECREATED.of("topicId", Uuid.ONE_UUID, "previousId", Uuid.ZERO_UUID))));
        List<Notice> held = new ArrayList<>(
                List.of(StatusCode.CONFIG_EXCLUDED.of("config", "min.insync.replicas", "source", 1, "destination", 2)));
        for (String topic : List.of("h1", "h2", "h3", "h4")) {
            topics.add(described(topic, null));
            held.add(StatusCode.CONFIG_HELD
                    .of("mirror", "prod", "topic", topic, "change", "retention.ms would change")
                    .with("topics", topic));
        }
        MirrorHealth health = new MirrorHealth(
                StatusCode.CONNECTED.of(),
                List.of(StatusCode.SOURCE_TAIL.of("records", 300_546, "topics", "split (300546)")),
                held);
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        Errors.NONE.code(),
                        null,
                        null,
                        List.of(Described.mirror("prod", health, topics, List.of())),
                        List.of(),
                        List.of()));

        assertThat(run(shell, "describe prod")).as(shell::err).isZero();
        assertFits(shell.out());
        assertThat(shell.out().lines().filter(line -> line.endsWith("undo or accept it")))
                .extracting(line -> line.substring(0, line.indexOf(':')))
                .containsExactly("- gone", "- again", "- h1, h2, h3, h4");
        assertThat(shell.out())
                .contains("`kagami mirrors salvage prod --topics all`")
                .containsPattern("Records at risk +those in 300,546 offsets")
                .doesNotContain("min.insync.replicas");
    }

    @Test
    void theNotesBelowFailedPartitionsAreSeparateAndFew() {
        List<Notice> held = IntStream.range(0, 22)
                .mapToObj(i -> StatusCode.CONFIG_HELD.of(
                        "mirror", "prod", "topic", "h" + i, "change", "retention.ms would change"))
                .toList();
        MirrorHealth health = new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), held);
        List<MirrorTopicDescription> topics = List.of(described("gone", StatusCode.TOPIC_DELETED.of()));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        Errors.NONE.code(),
                        null,
                        null,
                        List.of(Described.mirror("prod", health, topics, List.of())),
                        List.of(),
                        List.of()));

        assertThat(run(shell, "describe prod --failed")).isZero();
        assertFits(shell.out() + shell.err());
        assertThat(shell.err()).containsIgnoringWhitespaces(held.get(0).text()).contains("more findings");

        assertThat(run(shell, "describe prod --failed --verbose")).isZero();
        assertThat(shell.err().lines().filter(line -> line.startsWith("Mirror prod: differs")))
                .hasSize(22);
    }

    @Test
    void theJsonAndTheExitCodeFollowTheStoredChoice() {
        Map.of("describe prod", 0, "check prod", 1, "failover prod --topics all", 0)
                .forEach((command, exitCode) -> assertThat(((Map<?, ?>)
                                        json(Kind.STORED_CUT, command, exitCode).get("failover"))
                                .get("mode"))
                        .isEqualTo("consistent"));
        assertThat(json(Kind.COSTLY_CUT, "failover prod --topics all --yes", 1).get("ok"))
                .isEqualTo(false);
        assertThat(json(Kind.MISSED_CUT, "failover prod --topics all", 1).get("cutMissed"))
                .isEqualTo(true);
    }

    @Test
    void aDryRunKeepsItsOverridesInTheNextCommand() {
        new Scenario(Kind.UNUSED_CUT, 3).respond(shell.cluster, false);
        String command = "failover prod --topics all --covered-offsets --offset-gap none";
        assertThat(run(shell, command + " --dry-run")).isZero();
        assertThat(shell.out()).endsWith(command + "\n");
        assertThat(run(shell, command + " --consistent")).isEqualTo(2);
    }

    private static final List<Notice> SEVERE = List.of(
            StatusCode.CUT_OMITS_TOPICS.of("names", "out"),
            StatusCode.CUT_TOPICS_TORN.of("names", "out"),
            StatusCode.SOURCE_TOPIC_NOT_MIRRORED.of("name", "new", "reason", "it was not started"),
            StatusCode.CUT_ABSENT.of(),
            StatusCode.CUT_TOPICS_BEHIND.of("names", "out"));

    private static MirrorResponse withSevereWarnings(MirrorResponse response, List<TopicResult> topics) {
        return new MirrorResponse(
                (short) 0,
                null,
                topics,
                List.of(),
                null,
                Stream.concat(response.notices().stream(), SEVERE.stream()).toList());
    }

    private void assertShowsSevere() {
        SEVERE.forEach(notice -> assertThat(shell.out()).containsIgnoringWhitespaces(notice.text()));
        assertThat(shell.out()).contains("SKIP");
    }

    @Test
    void aPreviewScrollsForEverySevereFindingAndItsResultAgrees() {
        new Scenario(Kind.STORED_CUT, 3).respond(shell.cluster, false);
        MirrorResponse preview = shell.cluster.dryRun.join();
        List<TopicResult> topics = new ArrayList<>(preview.topics());
        for (int i = 0; i < 60; i++) {
            Consequence consequence = i < 30 ? Consequence.DIFFERS : Consequence.LOSES;
            topics.add(TopicResult.of(
                    "t" + i,
                    Errors.NONE,
                    new StopForecast(
                                    1,
                                    FailoverLoss.UNKNOWN,
                                    i == 0 ? 9_000L : 240_000L,
                                    Map.of(StopForecast.DIFFERENCES, consequence + " " + i),
                                    List.of(consequence),
                                    i > 0)
                            .toNotice("")));
        }
        shell.cluster.dryRun = CompletableFuture.completedFuture(withSevereWarnings(preview, topics));
        shell.keyboard = question -> "n";
        assertThat(run(shell, "failover prod --topics all")).isOne();
        assertShowsSevere();
        assertThat(shell.out().lines().filter(line -> line.contains("LOSES"))).hasSize(30);
        assertThat(shell.out()).contains("up to 9 s old outside").doesNotContain("DIFFERS");

        MirrorResponse result = (MirrorResponse) shell.cluster.answers.get(PrivateApi.STOP_MIRROR_TOPICS);
        shell.cluster.answers.put(PrivateApi.STOP_MIRROR_TOPICS, withSevereWarnings(result, result.topics()));
        assertThat(run(shell, "failover prod --topics all --yes")).isZero();
        assertShowsSevere();
    }

    @Test
    void aCheckShowsItsSevereWarningsBesideItsFirstProblem() {
        new Scenario(Kind.STORED_CUT, 3).respond(shell.cluster, false);
        CheckClusterMirrorResponse checked =
                (CheckClusterMirrorResponse) shell.cluster.answers.get(PrivateApi.CHECK_CLUSTER_MIRROR);
        List<MirrorFinding> findings = new ArrayList<>(checked.findings());
        Stream.of(FindingKind.values())
                .limit(8)
                .forEach(kind -> findings.add(
                        kind.of(Severity.ERROR, StatusCode.BELOW_MIN_ISR.of("steps", "a long remedy ".repeat(20)))));
        SEVERE.forEach(notice -> findings.add(FindingKind.CUT.of(Severity.WARNING, notice)));
        shell.cluster.answers.put(PrivateApi.CHECK_CLUSTER_MIRROR, checked.with(null, findings));
        assertThat(run(shell, "check prod")).isOne();
        assertShowsSevere();
        assertThat(shell.out()).containsOnlyOnce("Problem:");
        assertThat(run(shell, "check prod --verbose")).isOne();
        assertThat(shell.out()).containsIgnoringWhitespaces("since, and may skip work");
    }

    private static String receipt(String topic, int stopId, int lost, String more) {
        return """
        {"mirror":"prod","topic":"%s","stopId":%d,"stoppedAtMs":%d,%s,
         "partitions":[{"partition":0,"recordsBehind":%d,"sourceEndAgeMs":0,"msBehind":500}]}""".formatted(topic, stopId, Scenario.STOPPED_AT_MS + stopId * 60_000L, more, lost);
    }

    @Test
    void aReceiptKeepsFailoversApartAndTakesNoAgeFromAnUnreadTopic() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        List<String> receipts = List.of(
                receipt("old", 1, 50, "\"cut\":{\"ageMs\":51000}"),
                receipt(
                        "in",
                        2,
                        6,
                        "\"cut\":{\"ageMs\":12000},\"differences\":[\"torn\"],\"maySkip\":[\"CUT_TOPICS_TORN\"]"),
                receipt("out", 2, 250, "\"offsetsAgeMs\":7000,\"groups\":[{\"group\":\"g\"}]"),
                receipt("unread", 2, 0, "\"offsetsAgeMs\":240000,\"groups\":[]"));
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER, new ReadMirrorLedgerResponse((short) 0, null, receipts, -1, List.of()));
        assertThat(run(shell, "receipt prod")).isZero();
        assertFits(shell.out());
        assertThat(shell.out())
                .startsWith("3 topics failed over at")
                .containsPattern("Records lost +those in 256 missing offsets")
                .containsPattern("Stopped before +old")
                .contains("12 s old", "7 s old", "SKIP")
                .containsIgnoringWhitespaces("lost then: those in 50 missing offsets");
        assertThat(run(shell, "receipt prod --topics old")).isZero();
        assertThat(shell.out()).contains("51 s old").doesNotContain("SKIP");
    }

    @Test
    void aReceiptCountsTruncatedOffsetsWithoutASourceEndAndNotAsRecords() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        String receipt = """
        {"mirror":"prod","topic":"out","stopId":1,"stoppedAtMs":9000,"cut":{"ageMs":500},
         "partitions":[{"partition":0,"msBehind":500,"truncated":{"offsets":551,"salvaged":true}}]}""";
        shell.cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse((short) 0, null, List.of(receipt), -1, List.of()));
        assertThat(run(shell, "receipt prod")).isZero();
        assertThat(shell.out()).contains("551+ missing offsets").doesNotContain("at least");
    }

    @Test
    void theListOfFailuresDoesNotSuggestItself() {
        Notice stall = StatusCode.STALL_FAILED.of();
        MirrorHealth health = new MirrorHealth(StatusCode.CONNECTED.of(), List.of(stall), List.of());
        List<MirrorTopicDescription> topics = List.of(described("gone", StatusCode.TOPIC_DELETED.of()));
        shell.cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        Errors.NONE.code(),
                        null,
                        null,
                        List.of(Described.mirror("prod", health, topics, List.of())),
                        List.of(),
                        List.of()));
        assertThat(run(shell, "describe prod --failed")).isZero();
        assertThat(shell.out() + shell.err())
                .containsIgnoringWhitespaces(stall.cause())
                .doesNotContain("--failed");
    }

    @Test
    void aVerboseDryRunDoesNotCountStoppedTopics() {
        new Scenario(Kind.HEALTHY, 3).respond(shell.cluster, false);
        MirrorResponse preview = shell.cluster.dryRun.join();
        List<TopicResult> topics = new ArrayList<>(preview.topics());
        topics.add(TopicResult.of("old", Errors.NONE, StatusCode.NOTHING_TO_STOP.of()));
        shell.cluster.dryRun = CompletableFuture.completedFuture(preview.with(topics, List.of()));
        assertThat(run(shell, "failover prod --topics all --dry-run --verbose")).isZero();
        assertThat(shell.out()).containsIgnoringWhitespaces("stopped 3 topics").contains("old: ");
    }

    @Test
    void aBlockedFailoverFailsItsDryRunAndCanStillBeConfirmed() {
        new Scenario(Kind.DEAD_SOURCE, 3).respond(shell.cluster, false);
        Notice forecast = new StopForecast(1, FailoverLoss.UNKNOWN, 0L, Map.of()).toNotice("");
        Notice blocked = StatusCode.STOP_BLOCKED.of("reason", "orders-0 has no leader");
        shell.cluster.dryRun = CompletableFuture.completedFuture(new MirrorResponse(
                (short) 0, null, List.of(TopicResult.of("orders", Errors.NONE, blocked, forecast)), List.of()));
        assertThat(run(shell, "failover prod --topics all --dry-run")).isOne();
        assertThat(shell.out()).containsOnlyOnce(blocked.text()).doesNotContain("is possible");

        shell.keyboard = question -> "y";
        assertThat(run(shell, "failover prod --topics all")).isZero();
    }

    @Test
    void aSelectionThatSplitsTheCutGetsNoPromptAndNoCommandThatIsRefusedAgain() {
        shell.keyboard = question -> {
            throw new AssertionError(question);
        };
        for (Notice cause : List.of(
                StatusCode.CUT_NEEDS_TOPICS.of("names", "payments"),
                StatusCode.CUT_WOULD_BE_SPENT.of("names", "orders", "others", "payments"))) {
            shell.cluster.dryRun = CompletableFuture.completedFuture(new MirrorResponse(
                    (short) 0, null, List.of(TopicResult.of("orders", Errors.INVALID_REQUEST, cause)), List.of()));
            assertThat(run(shell, "failover prod --topics orders")).isOne();
            assertFits(visible(shell));
            assertThat(shell.out())
                    .containsIgnoringWhitespaces(cause.text())
                    .endsWith("--topics all --consistent --dry-run\n");
        }
    }
}
