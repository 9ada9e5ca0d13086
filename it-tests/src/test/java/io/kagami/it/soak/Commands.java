package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Receipt;
import io.kagami.it.soak.Findings.Kind;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/** Runs the distribution's CLI on one cluster, and appends its output to {@code commands.log}. */
final class Commands {
    static final String MIRROR = "prod";
    /** The limit for a command, and for each state that the manual says to wait for. */
    static final Duration PATIENCE = Duration.ofMinutes(5);

    /** Any other entry reports damage, which the failure of one node at a time must not cause. */
    private static final Set<String> EXPECTED_ENTRIES = Set.of(
            "ACCEPTED",
            "BEYOND_CUT",
            "FAILBACK_CUT",
            "CUT_CALLED_OFF",
            "GROUP_REWOUND",
            "TAIL_SALVAGED",
            "TARGET_SALVAGED",
            "TAIL_BACKUP");

    private final Path clientFile;
    private final Findings findings;

    Commands(ClientProperties administrator, Findings findings) throws IOException {
        clientFile = administrator.write(Checkout.scratch());
        this.findings = findings;
    }

    /** @param arguments follow the words, and may contain spaces */
    Cli.Result attempt(String words, Object... arguments) {
        List<String> all = new ArrayList<>(List.of(words.split(" ")));
        Stream.of(arguments).map(String::valueOf).forEach(all::add);
        String line = "kagami " + String.join(" ", all);

        long startMs = System.currentTimeMillis();
        Cli.Result result = Cli.run(
                Checkout.distribution().resolve("bin/kagami").toString(),
                all,
                Map.of("KAGAMI_COMMAND_CONFIG", clientFile.toString(), "KAGAMI_BOOTSTRAP_SERVER", ""),
                PATIENCE.toSeconds());
        line += ": exit code " + result.exitCode() + " after " + (System.currentTimeMillis() - startMs) + " ms";
        Report.say(line);
        Report.append(
                "commands.log",
                "%tT %s%n%s%n%s".formatted(startMs, line, result.out().replaceAll("\\s+", " "), result.err()));
        return result;
    }

    void run(String words, Object... arguments) {
        attempt(words, arguments).ok();
    }

    Json json(String words, Object... arguments) {
        return Json.of(attempt(words + " --json", arguments).ok());
    }

    Json mirrors(String command, Object... arguments) {
        return json("mirrors " + command + " " + MIRROR, arguments);
    }

    /** Repeats the command while it waits for silence, because applications that restart so often look like a periodic job. */
    void push(Object... arguments) {
        Eventually.within(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(3))
                .until(() -> {
                    Cli.Result result = attempt("mirrors push " + MIRROR + " --json", arguments);
                    boolean waits = Json.of(result).items("topics").stream()
                            .flatMap(topic -> topic.items("causes").stream())
                            .anyMatch(cause -> cause.text("code").equals(StatusCode.PUSH_SLOW_WRITERS.name()));
                    if (waits) {
                        findings.count("pushesBeforeSilence", 1);
                    } else {
                        result.ok();
                    }
                    return !waits;
                });
    }

    /** Waits until the cluster is a standby. */
    void awaitReady() {
        await(() -> mirrors("check"));
    }

    /** Waits until Kafka has the records below these offsets. */
    void awaitPushed(Map<TopicPartition, Long> ends) {
        await(() -> assertThat(mirrors("describe").items().get(0).items("pushes"))
                .hasSize(ends.size())
                .allMatch(push -> push.text("state").equals("PUSHING")
                        && push.has("targetOffset")
                        && push.number("targetOffset") >= ends.get(partition(push, push))));
    }

    static void await(Runnable assertion) {
        Eventually.within(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(3))
                .untilAsserted(assertion::run);
    }

    /** Returns the receipts of the consistent failover that began at that time. */
    Map<TopicPartition, Receipt> receipts(long sinceMs) {
        Map<TopicPartition, Receipt> receipts = new HashMap<>();
        for (Json topic : mirrors("receipt").items()) {
            long stoppedMs = topic.number("stoppedAtMs");
            if (stoppedMs < sinceMs) {
                continue;
            }
            for (Json each : topic.items("partitions")) {
                long mirroredTo = each.number("lastMirroredOffset");
                long abortedFrom = each.items("aborted").stream()
                        .mapToLong(open -> open.number("firstOffset"))
                        .reduce(mirroredTo, Math::min);
                long behindMs = each.number("msBehind");
                findings.peak("longestReportedLossMs", behindMs);
                findings.count("receiptsWithUnknownTime", behindMs < 0 ? 1 : 0);
                receipts.put(
                        partition(topic, each),
                        new Receipt(mirroredTo, abortedFrom, behindMs < 0 ? 0 : stoppedMs - behindMs));
            }
        }
        return receipts;
    }

    /** Judges and acknowledges the ledger's new entries. Returns the IDs of their kept records. */
    List<String> reviewLedger(String... alsoExpected) {
        List<Json> entries = json("ledger").items().stream()
                .filter(entry -> !entry.has("acknowledgedAtMs"))
                .toList();
        for (Json entry : entries) {
            findings.count("ledger." + entry.text("kind"), 1);
            if (!EXPECTED_ENTRIES.contains(entry.text("kind"))
                    && !List.of(alsoExpected).contains(entry.text("kind"))) {
                findings.add(Kind.LEDGER, entry.value().toString());
            }
        }
        if (!entries.isEmpty()) {
            run("ledger --acknowledge");
        }
        return entries.stream()
                .filter(entry -> entry.has("salvaged"))
                .map(entry -> entry.get("salvaged").text("path"))
                .distinct()
                .toList();
    }

    /** Returns the numbers of the records with these IDs. */
    Set<Long> salvaged(List<String> ids) {
        Pattern key = Pattern.compile("\"key\"\\s*:\\s*\"(\\d+)\"");
        return ids.stream()
                .flatMap(id -> key.matcher(
                                attempt("salvage read --json", id).ok().out())
                        .results())
                .map(match -> Long.valueOf(match.group(1)))
                .collect(Collectors.toSet());
    }

    private static TopicPartition partition(Json topic, Json partition) {
        return new TopicPartition(topic.text("topic"), (int) partition.number("partition"));
    }
}
