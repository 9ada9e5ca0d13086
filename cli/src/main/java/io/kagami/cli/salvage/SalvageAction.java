package io.kagami.cli.salvage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors salvage}: saves the records that only the source of a stopped topic has, and says how to append them. */
@Command(
        name = "salvage",
        customSynopsis = "kagami mirrors salvage NAME --topics=TOPICS [OPTIONS]",
        description = {
            "Save the records that only a stopped topic's source has.",
            "With --append, it adds them to the topics on Kagami. Otherwise it only keeps them. A repeat takes only what is new."
        },
        footer = {"  kagami mirrors salvage prod --topics all --append"})
public final class SalvageAction extends MirrorAction {
    private static final Duration REQUEST_TIME = Duration.ofMinutes(3);

    @Parameters(index = "0", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(
            names = "--append",
            description = "Append the records to the topics, after those written since the failover.")
    private boolean append;

    @Option(
            names = SalvageProduceCommand.TRANSACTIONS,
            paramLabel = "ACTION",
            description = "With --append, whether to 'skip' or 'append' committed transactions.")
    private SalvageProduceCommand.Transactions transactions;

    @Option(
            names = "--force",
            description = "With --append, also append to compacted topics, where the records replace newer values.")
    private boolean force;

    @Option(names = "--dry-run", description = "With --append, count the records and change nothing.")
    private boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    /** The last result of each topic. */
    private final Map<String, TopicResult> results = new TreeMap<>();

    private final Map<String, Long> saved = new TreeMap<>();
    private final Map<String, Long> skipped = new TreeMap<>();

    public SalvageAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        selection.requireTopics();
        require(append || (transactions == null && !dryRun), "--transactions and --dry-run need --append");
        require(append || !force, "--force needs --append");
        return append ? append() : save();
    }

    private int append() {
        List<String> options = new ArrayList<>(List.of("append"));
        if (transactions != null) {
            options.add(transactions + "-transactions");
        }
        if (force) {
            options.add("force");
        }
        try (Wire wire = connect(REQUEST_TIME)) {
            if (dryRun || confirmation.isNeeded(this)) {
                MirrorResponse preview = request(
                        wire,
                        selection.topics(),
                        Stream.concat(options.stream(), Stream.of("dry-run")).toList());
                MirrorResponse counted = preview.with(
                        preview.topics().stream().map(SalvageAction::asCount).toList(), preview.warnings());
                MirrorResult result = MirrorResult.ofTopics(this, mirror, true).asPlan();
                if (dryRun || preview.topics().stream().allMatch(topic -> topic.errorCode() != 0)) {
                    return printAppended(result, counted);
                }
                result.printPreview(counted);
                Confirmation.ask(
                        screen,
                        "The records follow those written since the failover, and cannot be removed again.",
                        onCluster("Append them"));
            }
            saveAll(wire, options);
        }
        List<TopicResult> totals =
                results.values().stream().map(this::withTotal).toList();
        return printAppended(
                MirrorResult.ofTopics(this, mirror, false).asPlan(),
                new MirrorResponse((short) 0, null, totals, List.of()));
    }

    /** The topics that have got no record have a sentence of their own. */
    private int printAppended(MirrorResult result, MirrorResponse response) {
        Map<Boolean, List<TopicResult>> unchanged =
                response.topics().stream().collect(Collectors.partitioningBy(SalvageAction::isUnchanged));
        String appended = "Appended the tails of";
        if (json || unchanged.get(true).isEmpty()) {
            return result.print(response, appended);
        }
        int exitCode = result.print(response.with(unchanged.get(true), response.warnings()), "Appended nothing to");
        return unchanged.get(false).isEmpty()
                ? exitCode
                : result.print(response.with(unchanged.get(false), List.of()), appended);
    }

    /** A dry run that has not reached the end of a tail may still find records. */
    static boolean isUnchanged(TopicResult result) {
        return result.errorCode() == 0
                && value(result, "records").orElse(0L) == 0
                && result.causes().stream().noneMatch(cause -> cause.values().containsKey("bound"));
    }

    /** A dry run counts for a few seconds. */
    private static TopicResult asCount(TopicResult result) {
        String bound =
                result.causes().stream().anyMatch(cause -> cause.is(StatusCode.TAIL_CONTINUES)) ? "at least" : null;
        return withCauses(
                result,
                result.causes().stream()
                        .filter(cause -> !cause.is(StatusCode.TAIL_CONTINUES))
                        .map(cause -> isCount(cause) ? cause.with("bound", bound) : cause)
                        .toList());
    }

    private static TopicResult withCauses(TopicResult result, List<Notice> causes) {
        return causes.isEmpty()
                ? result
                : new TopicResult(result.topic(), result.errorCode(), Notice.join(causes), causes);
    }

    private static boolean isCount(Notice cause) {
        return cause.is(StatusCode.TAIL_SAVED) || cause.is(StatusCode.TAIL_APPENDED);
    }

    private MirrorResponse request(Wire wire, List<String> topics, List<String> options) {
        MirrorResponse response = change(
                wire,
                PrivateApi.SALVAGE_MIRROR_TOPICS,
                new MirrorTopicsRequest(mirror, topics, selection.exclude(), options));
        if (response.errorCode() != 0) {
            throw MirrorResult.ofTopics(this, mirror, false).refusal(response.errorCode(), response.errorMessage());
        }
        return response;
    }

    private int save() {
        SavedTails tails;
        String clusterId;
        try (Wire wire = connect(REQUEST_TIME)) {
            saveAll(wire, List.of());
            clusterId = wire.metadata(List.of()).clusterId();
            tails = new SavedTails(new ImportedFiles(wire)::idOf);
            // The ledger also has the entries of interrupted commands and of failed pushes.
            new Ledger(wire, screen::printError).entries(mirror, saved::containsKey, entry -> {
                TopicResult result = results.get(entry.value().topic());
                tails.add(
                        entry,
                        value(result, "firstMark").orElseThrow(),
                        value(result, "endMark").orElseThrow());
            });
        }
        boolean ok = results.values().stream().allMatch(result -> result.errorCode() == 0);
        if (json) {
            List<TopicResult> totals =
                    results.values().stream().map(this::withTotal).toList();
            printJson(new SavedJson(
                    MirrorResult.ofTopics(this, mirror, false)
                            .resultJson(new MirrorResponse((short) 0, null, totals, List.of()), ok),
                    clusterId,
                    records(),
                    tails.json()));
        } else {
            printTails(tails, clusterId);
        }
        TopicNotes notes = new TopicNotes();
        notes.addAll(
                results.values().stream()
                        .filter(result -> result.errorCode() != 0 || tails.has(result.topic()))
                        .sorted(Comparator.comparing(result -> result.errorCode() == 0))
                        .toList(),
                (result, context) -> result.causes().isEmpty()
                        ? Stream.of(Wire.sentence(result.errorCode(), result.errorMessage()))
                        : result.causes().stream()
                                .filter(cause ->
                                        !cause.is(StatusCode.TAIL_SAVED) && !cause.is(StatusCode.TAIL_RECOMPUTED))
                                .map(cause -> cause.text(context)),
                context());
        notes.lines("kagami: topic ").forEach(screen::printError);
        return ok ? ExitCode.DONE : ExitCode.FAILED;
    }

    private void saveAll(Wire wire, List<String> options) {
        LivePanel panel = new LivePanel(screen);
        try {
            for (List<String> topics = selection.topics(); !topics.isEmpty(); ) {
                MirrorResponse response = request(wire, topics, options);
                for (TopicResult result : response.topics()) {
                    results.put(result.topic(), result);
                    value(result, "records").ifPresent(records -> saved.merge(result.topic(), records, Long::sum));
                    value(result, "skipped").ifPresent(records -> skipped.merge(result.topic(), records, Long::sum));
                }
                topics = response.topics().stream()
                        .filter(SalvageAction::continues)
                        .map(TopicResult::topic)
                        .toList();
                if (!json && !topics.isEmpty()) {
                    panel.draw(List.of("Saved " + Numbers.of(records(), "record") + " so far."));
                }
            }
        } finally {
            panel.erase();
        }
    }

    /** A topic with a failed partition continues for as long as its other partitions advance. */
    private static boolean continues(TopicResult result) {
        return result.causes().stream().anyMatch(cause -> cause.is(StatusCode.TAIL_CONTINUES))
                && (result.errorCode() == 0 || value(result, "records").orElse(0L) > 0);
    }

    private static Optional<Long> value(TopicResult result, String name) {
        return result.causes().stream()
                .filter(SalvageAction::isCount)
                .flatMap(cause -> cause.number(name).stream())
                .findAny();
    }

    private long records() {
        return saved.values().stream().mapToLong(Long::longValue).sum();
    }

    private TopicResult withTotal(TopicResult last) {
        List<Notice> causes = last.causes().stream()
                .map(cause -> isCount(cause)
                        ? cause.with("records", saved.get(last.topic())).with("skipped", skipped.get(last.topic()))
                        : cause)
                .toList();
        return withCauses(last, causes);
    }

    private void printTails(SavedTails tails, String clusterId) {
        print(screen.fit(
                saved.isEmpty()
                        ? "No stopped topic of mirror " + mirror + " was compared with the source."
                        : "Saved " + Numbers.of(records(), "new record") + " of "
                                + Numbers.of(saved.size(), "stopped topic") + "."));
        Predicate<String> recomputed =
                topic -> results.get(topic).causes().stream().anyMatch(cause -> cause.is(StatusCode.TAIL_RECOMPUTED));
        List<String> commands = tails.commands(this::suggest, clusterId, recomputed);
        if (results.keySet().stream().filter(tails::has).anyMatch(recomputed)) {
            print(screen.fit("Note: " + StatusCode.TAIL_RECOMPUTED.of().text() + "."));
        }
        if (!commands.isEmpty()) {
            print(
                    screen.fit(
                            "To append the saved records, run these commands in this order. They skip what they have already written."));
            print(commands);
        }
        if (!tails.files().isEmpty()) {
            print(screen.fit(
                    "No kept range that you may read has the records of these files. A file becomes one within minutes, once all nodes"
                            + " are upgraded. Repeat this command then, to get the commands for their topics."));
            print(tails.files());
        }
    }

    private record SavedJson(
            @Inline MirrorResult.ResultJson result, String clusterId, long records, List<SavedTails.TailJson> files) {}
}
