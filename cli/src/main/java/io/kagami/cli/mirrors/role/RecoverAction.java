package io.kagami.cli.mirrors.role;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Change;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorResult;
import io.kagami.cli.mirrors.action.TopicsAction;
import io.kagami.cli.mirrors.action.TruncationOptions;
import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami mirrors recover}: retries partitions, with what the operator allows. */
@Command(
        name = "recover",
        customSynopsis = "kagami mirrors recover NAME --topics TOPICS [OPTIONS]",
        description = {
            "Retry FAILED partitions, mirrored or pushed.",
            "'kagami mirrors describe --failed' shows why they failed."
        },
        footer = {
            "  kagami mirrors recover prod --topics 'orders.*'",
            "  kagami mirrors recover prod --topics orders --truncate-local"
        })
public final class RecoverAction extends TopicsAction {
    private static final String ACCEPT_CONFIG = "accept-config";
    private static final String RECOPY = "recopy";
    private static final String NOT_COUNTED = " The records that it removes could not be counted; --dry-run shows why.";

    @Mixin
    private TruncationOptions truncation;

    @Option(
            names = "--accept-config",
            description = "Apply the source's pending changes to retention or cleanup.policy. May delete data.")
    private boolean acceptConfig;

    @Option(
            names = "--dry-run",
            description = "Count what --accept-config or --recopy would remove, and change nothing.")
    private boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    /** The counts of the prompt, one for each held topic. Empty if it has shown none. */
    private Optional<List<Notice>> counted = Optional.empty();

    public RecoverAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.RECOVER_MIRROR_TOPICS, Change.RECOVER);
    }

    @Override
    protected List<String> options() {
        List<String> options = truncation.options();
        if (acceptConfig) {
            options.add(ACCEPT_CONFIG);
        }
        return options;
    }

    @Override
    protected int run() {
        selection.requireTopics();
        if (dryRun) {
            require(
                    options().equals(List.of(ACCEPT_CONFIG)) || options().equals(List.of(RECOPY)),
                    "--dry-run needs either --accept-config or --recopy, and no other option that truncates");
            try (Wire wire = connect()) {
                return MirrorResult.ofTopics(this, mirror, true)
                        .print(countRemovals(wire, options().get(0)), kind().verb());
            }
        }
        if (!options().isEmpty() && confirmation.isNeeded(this)) {
            Predicate<String> selected = selection.filter();
            counted = acceptConfig ? countAcceptance() : Optional.empty();
            String effects = options().stream()
                            .map(option -> "--" + option + ": "
                                    + spec.findOption(option).description()[0])
                            .collect(Collectors.joining(" "))
                    + (acceptConfig ? removals() : "")
                    + (options().contains(RECOPY) ? recopyRemovals() : "");
            Confirmation.preview(this, Confirmation.PREVIEW_TIME, wire -> wire.describeMirrors(List.of(mirror)))
                    .map(mirrors -> MirrorRows.only(mirrors, selected, false).get(0))
                    .ifPresent(described -> {
                        if (isConcise()) {
                            print(preview(described)
                                    .lines(2 + screen.fit(effects).size()));
                        } else {
                            printPreview(described);
                        }
                    });
            Confirmation.ask(screen, effects, onCluster("Proceed with the recovery"));
        }
        return super.run();
    }

    /** It accepts only what the prompt has counted, and thus no config if nothing was held. */
    @Override
    protected MirrorTopicsRequest request(List<String> options) {
        return counted.map(counts -> super.request(options.stream()
                                .filter(option -> !option.equals(ACCEPT_CONFIG) || !counts.isEmpty())
                                .toList())
                        .withKeptIds(counts.stream()
                                .map(count -> count.values().get(KeptItem.ID))
                                .filter(Objects::nonNull)
                                .toList()))
                .orElseGet(() -> super.request(options));
    }

    private MirrorResponse countRemovals(Wire wire, String option) {
        return wire.mirrors(
                PrivateApi.RECOVER_MIRROR_TOPICS,
                selection.request(mirror, List.of(option, "dry-run")),
                MirrorResponse.class);
    }

    /** The causes of all topics in the option's dry run. Empty if it fails, as on an earlier broker. */
    private Optional<List<Notice>> previewCauses(String option) {
        return Confirmation.preview(this, Confirmation.PREVIEW_TIME, wire -> countRemovals(wire, option))
                .filter(response -> response.errorCode() == 0)
                .map(response -> response.topics().stream()
                        .flatMap(topic -> topic.causes().stream())
                        .toList());
    }

    private static boolean has(List<Notice> causes, StatusCode code) {
        return causes.stream().anyMatch(cause -> cause.is(code));
    }

    private static long total(List<Notice> causes, StatusCode code, String value) {
        return causes.stream()
                .filter(cause -> cause.is(code))
                .mapToLong(cause -> Long.parseLong(cause.values().get(value)))
                .sum();
    }

    private Optional<List<Notice>> countAcceptance() {
        return previewCauses(ACCEPT_CONFIG)
                .filter(causes -> !has(causes, StatusCode.ACCEPT_NOT_COUNTED))
                .map(causes -> causes.stream()
                        .filter(cause ->
                                cause.is(StatusCode.ACCEPT_REMOVES) || cause.is(StatusCode.ACCEPT_REMOVES_AT_MOST))
                        .toList());
    }

    /** One sentence with the total of the dry run. */
    private String removals() {
        return counted.map(causes -> " It removes " + (has(causes, StatusCode.ACCEPT_REMOVES_AT_MOST) ? "up to " : "")
                        + Numbers.count(total(causes, StatusCode.ACCEPT_REMOVES, "records")
                                + total(causes, StatusCode.ACCEPT_REMOVES_AT_MOST, "records"))
                        + " of the present records, possibly without keeping them.")
                .orElse(NOT_COUNTED);
    }

    private String recopyRemovals() {
        return previewCauses(RECOPY)
                .filter(causes ->
                        has(causes, StatusCode.RECOPY_TRUNCATES) && !has(causes, StatusCode.START_NOT_COMPARED))
                .map(causes -> " It truncates " + Numbers.count(total(causes, StatusCode.RECOPY_TRUNCATES, "offsets"))
                        + " offsets, of which the source no longer has up to "
                        + Numbers.count(total(causes, StatusCode.RECOPY_TRUNCATES, "missing")) + ".")
                .orElse(NOT_COUNTED);
    }

    /** Shows the failures and the held configs that the options apply to. */
    private Answer preview(MirrorDescription described) {
        List<TopicSummary> failed = TopicSummary.all(described).stream()
                .filter(topic -> !topic.failures().isEmpty())
                .toList();
        int partitions =
                failed.stream().mapToInt(topic -> topic.failures().size()).sum();
        Answer answer = new Answer(screen)
                .verdict(
                        failed.isEmpty()
                                ? "No selected partition is known to have failed."
                                : Numbers.of(partitions, "partition") + (partitions == 1 ? " has" : " have")
                                        + " failed in "
                                        + Numbers.of(failed.size(), "topic") + ": "
                                        + TopicNotes.names(failed.stream()
                                                .map(TopicSummary::name)
                                                .toList()));
        List<String> selected =
                TopicSummary.all(described).stream().map(TopicSummary::name).toList();
        answer.fact(
                "Selected",
                selected.isEmpty()
                        ? "no topic"
                        : Numbers.of(selected.size(), "topic") + ": " + TopicNotes.names(selected));
        for (TopicSummary topic : failed) {
            topic.failures().stream()
                    .filter(partition -> partition.error() != null)
                    .forEach(partition -> answer.findings()
                            .add(
                                    partition.error().code(),
                                    topic.name() + "-" + partition.partition(),
                                    partition.error().cause()));
        }
        MirrorRows.status(described.sourceStatus(), described.health(), context())
                .ifPresent(status -> answer.findings().add("source", "Source", status));
        return answer;
    }

    /** As {@link #preview}, but with the state of every partition. */
    private void printPreview(MirrorDescription described) {
        TopicNotes notes = new TopicNotes();
        for (MirrorRows.Row row : MirrorRows.rows(List.of(described))) {
            MirrorPartitionDescription partition = row.partition();
            notes.add(
                    row.topic() + "-" + partition.partition(),
                    partition.state()
                            + (partition.error() == null
                                    ? ""
                                    : ": " + partition.error().cause()));
        }
        List<String> lines = new ArrayList<>(List.of(
                "Preview for " + Numbers.of(described.topics().size(), "topic") + " in mirror " + mirror + ":"));
        lines.addAll(notes.lines("  "));
        MirrorRows.status(described.sourceStatus(), described.health(), context())
                .ifPresent(status -> lines.add("Source: " + status));
        lines.forEach(line -> screen.fit(line).forEach(screen.terminal().out()::println));
    }
}
