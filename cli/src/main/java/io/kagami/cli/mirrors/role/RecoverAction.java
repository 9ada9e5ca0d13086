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
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.List;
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
    private static final String RECOPY = "recopy";

    @Mixin
    private TruncationOptions truncation;

    @Option(names = "--dry-run", description = "Count what --recopy would remove, and change nothing.")
    private boolean dryRun;

    @Mixin
    private Confirmation confirmation;

    public RecoverAction(Screen screen, Clusters clusters) {
        super(screen, clusters, PrivateApi.RECOVER_MIRROR_TOPICS, Change.RECOVER);
    }

    @Override
    protected List<String> options() {
        return truncation.options();
    }

    @Override
    protected int run() {
        selection.requireTopics();
        if (dryRun) {
            require(options().equals(List.of(RECOPY)), "--dry-run needs --recopy, and no other option that truncates");
            try (Wire wire = connect()) {
                return MirrorResult.ofTopics(this, mirror, true).print(countRemovals(wire), kind().verb());
            }
        }
        if (!options().isEmpty() && confirmation.isNeeded(this)) {
            Predicate<String> selected = selection.filter();
            String effects = options().stream()
                            .map(option -> "--" + option + ": "
                                    + spec.findOption(option).description()[0])
                            .collect(Collectors.joining(" "))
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

    private MirrorResponse countRemovals(Wire wire) {
        return wire.mirrors(
                PrivateApi.RECOVER_MIRROR_TOPICS,
                selection.request(mirror, List.of(RECOPY, "dry-run")),
                MirrorResponse.class);
    }

    /** The causes of all topics in the dry run. Empty if it fails. */
    private Optional<List<Notice>> previewCauses() {
        return Confirmation.preview(this, Confirmation.PREVIEW_TIME, wire -> countRemovals(wire))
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
                .mapToLong(cause -> cause.number(value).orElseThrow())
                .sum();
    }

    private String recopyRemovals() {
        return previewCauses()
                .filter(causes ->
                        has(causes, StatusCode.RECOPY_TRUNCATES) && !has(causes, StatusCode.START_NOT_COMPARED))
                .map(causes -> " It truncates " + Numbers.count(total(causes, StatusCode.RECOPY_TRUNCATES, "offsets"))
                        + " offsets, of which the source no longer has up to "
                        + Numbers.count(total(causes, StatusCode.RECOPY_TRUNCATES, "missing")) + ".")
                .orElse(" The records that it removes could not be counted; --dry-run shows why.");
    }

    /** Shows the failures that the options apply to. */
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
