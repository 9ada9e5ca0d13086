package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.manifest.ManifestWriter;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.action.WatchOption;
import io.kagami.cli.mirrors.report.ForwardRows;
import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.mirrors.report.MirrorScreen;
import io.kagami.cli.mirrors.report.PushRows;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.wire.StoredMirrors;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors describe}: the state of one mirror, or of all. */
@Command(
        name = "describe",
        customSynopsis = "kagami mirrors describe [NAME] [OPTIONS]",
        description = {
            "Show the state and lag of topics and partitions.",
            "A terminal shows a summary and the topics, worst first. A pipe gets one row per partition."
        },
        footer = {
            "  kagami mirrors describe prod --watch",
            "  kagami mirrors describe prod --topics orders --by-partition",
            "  kagami mirrors describe --failed"
        })
public final class DescribeAction extends MirrorAction {
    /** Rows of the terminal that are left for the remarks and the prompt. */
    private static final int RESERVED_ROWS = 6;

    @Parameters(index = "0", arity = "0..1", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    @Option(names = "--by-partition", description = "Show the offsets of every partition.")
    private boolean byPartition;

    @Option(names = "--failed", description = "Show only FAILED partitions, with retries and error.")
    private boolean failed;

    @Option(names = "--yaml", description = "Print the configs as a file for apply.")
    private boolean yaml;

    @Mixin
    private WatchOption watch;

    public DescribeAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        List<String> names = Stream.ofNullable(mirror).toList();
        if (yaml) {
            return printManifest(names);
        }
        if (watch.isSet()) {
            require(!byPartition, "--watch and --by-partition cannot be used together");
            watch.prepare(this, names, selection, failed).run();
            return ExitCode.DONE;
        }
        Predicate<String> shown = selection.filter();
        try (Wire wire = connect()) {
            List<MirrorDescription> mirrors = wire.describeMirrors(names);
            List<MirrorDescription> selected = MirrorRows.only(mirrors, shown, failed);
            if (json) {
                printJson(MirrorRows.describeJson(selected, MirrorRows.rows(selected)));
            } else if (mirrors.isEmpty()) {
                screen.err().println("No mirrors at " + wire.address() + ".");
            } else if (hasScreens(selected)) {
                printScreens(selected);
            } else {
                printTopics(mirrors, selected, shown);
                mirrors.forEach(each -> printRemarks(each, shown));
            }
        }
        return ExitCode.DONE;
    }

    /** A broker of an early release sends no codes to decide from. */
    private boolean hasScreens(List<MirrorDescription> mirrors) {
        return isConcise()
                && !failed
                && !byPartition
                && mirrors.stream().allMatch(each -> each.health() != null)
                && mirrors.stream()
                        .anyMatch(each ->
                                !each.topics().isEmpty() || !each.pushes().isEmpty());
    }

    private void printScreens(List<MirrorDescription> mirrors) {
        int rows = screen.size().get().rows();
        for (int i = 0; i < mirrors.size(); i++) {
            MirrorScreen described = new MirrorScreen(mirrors.get(i));
            String name = mirrors.get(i).mirror();
            Answer answer = described.answer(screen, suggest("ledger --mirror=" + CommandText.quoted(name)));
            String topics = given("--topics", "--exclude");
            if (described.hasFailures()) {
                answer.next(suggest("describe", List.of(name), topics + " --failed"));
            } else if (described.hasFailedOver()) {
                answer.next(suggest("receipt", List.of(name), topics));
            } else if (described.offersCut() && topics.isEmpty()) {
                answer.next("If the source is lost", suggest("failover", List.of(name), " --topics all"));
            } else if (described.isMirroring()) {
                answer.next(suggest("check", List.of(name), topics));
            }
            print(i == 0 ? List.of() : List.of(""));
            print(answer.lines(rows - rows / mirrors.size()));
        }
    }

    private int printManifest(List<String> names) {
        for (String other : List.of("--json", "--watch", "--failed", "--by-partition", "--topics", "--exclude")) {
            require(
                    !spec.commandLine().getParseResult().hasMatchedOption(other),
                    "--yaml and " + other + " cannot be used together");
        }
        try (Wire wire = connect()) {
            print(ManifestWriter.write(StoredMirrors.read(wire, names)).lines().toList());
        }
        return ExitCode.DONE;
    }

    private void printTopics(
            List<MirrorDescription> mirrors, List<MirrorDescription> selected, Predicate<String> shown) {
        List<MirrorRows.Row> rows = MirrorRows.rows(selected);
        PushRows pushes = new PushRows(selected);
        if (rows.isEmpty() && pushes.isEmpty()) {
            screen.err().println(failed ? noneFailed(MirrorRows.only(mirrors, shown, false)) : noTopics());
        } else if (failed || byPartition || !screen.live()) {
            print(
                    failed
                            ? Table.stack(
                                    table -> isConcise() ? table.linesWithTextBelow(screen) : table.lines(),
                                    MirrorRows.failed(rows, context()),
                                    pushes.failures(context()))
                            : Table.stack(
                                    MirrorRows.describe(rows), pushes.offsets(), new ForwardRows(selected).table()));
        } else {
            int rowsEach = (screen.size().get().rows() - RESERVED_ROWS) / selected.size();
            selected.forEach(each -> print(new MirrorSummary(each).lines(screen, rowsEach)));
        }
    }

    private void printRemarks(MirrorDescription described, Predicate<String> shown) {
        List<String> remarks = new ArrayList<>(MirrorRows.remarks(described, context(), screen.live()));
        remarks.addAll(new ForwardRows(MirrorRows.only(List.of(described), shown, failed))
                .remarks(context().withMirror(described.mirror())));
        if (failed && described.health() != null) {
            // The remedy of these notes is this command.
            described.health().notes().stream()
                    .filter(note -> note.is(StatusCode.STALL_FAILED))
                    .forEach(note -> remarks.replaceAll(remark -> remark.replace(
                            note.text(context().withMirror(described.mirror())),
                            note.cause() + "; --json shows the retries")));
        }
        if (failed && isConcise() && !remarks.isEmpty()) {
            Answer notes = new Answer(screen).verdict("Notes on mirror " + described.mirror() + ":");
            remarks.forEach(remark -> notes.findings().add(remark, null, remark));
            screen.err().println();
            notes.lines(screen.size().get().rows() / 2).forEach(screen.err()::println);
            return;
        }
        for (String remark : remarks) {
            printNote("Mirror " + described.mirror() + ": " + Printable.text(remark));
        }
    }

    private String noTopics() {
        return selection.topics().isEmpty()
                ? "No topics are mirrored yet. Add some with 'kagami mirrors start'."
                : "No topic matches.";
    }

    /** A partition whose leader does not respond may have failed too. */
    private static String noneFailed(List<MirrorDescription> mirrors) {
        boolean allKnown = mirrors.stream()
                .flatMap(mirror ->
                        Stream.concat(TopicSummary.mirrored(mirror).stream(), TopicSummary.pushed(mirror).stream()))
                .allMatch(topic -> topic.partitionsIn(CopyState.UNKNOWN) == 0);
        return allKnown ? "No failed partitions." : "No partition is known to have failed, but some are UNKNOWN.";
    }
}
