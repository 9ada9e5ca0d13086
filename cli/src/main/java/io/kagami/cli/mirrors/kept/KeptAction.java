package io.kagami.cli.mirrors.kept;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors kept}. */
@Command(
        name = "kept",
        customSynopsis = "kagami mirrors kept [NAME] [--topics TOPICS] [OPTIONS]",
        description = {
            "List what this cluster keeps and the source no longer has.",
            "Without NAME, list the kept records that belong to no mirror.",
            "Exits with 1 if a node does not respond."
        },
        footer = {"  kagami mirrors kept prod", "  kagami mirrors kept prod --topics orders --json"})
public final class KeptAction extends MirrorAction {
    private static final String INDENT = "  ";

    @Parameters(index = "0", arity = "0..1", paramLabel = MIRROR_LABEL)
    private String mirror;

    @Mixin
    private TopicOptions selection;

    public KeptAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        KeptList list;
        try (Wire wire = connect(Confirmation.PREVIEW_TIME)) {
            list = KeptList.read(wire, Objects.requireNonNullElse(mirror, ""), selection);
        }
        if (json) {
            printJson(list.json());
        } else {
            print(list.lines(screen));
            for (List<String> advice : List.of(unfinishedUndos(list), reading(list), decision(list))) {
                if (!advice.isEmpty()) {
                    print(List.of(""));
                    print(advice.stream().map(TerminalText::escape).toList());
                }
            }
        }
        list.warnings().forEach(this::printNote);
        return list.gaps().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private List<String> unfinishedUndos(KeptList list) {
        List<String> topics = list.topicsWith(Cause.UNDOING);
        return topics.isEmpty()
                ? List.of()
                : List.of(
                        "Keep the applications stopped. To follow or finish the undo, repeat it:",
                        command(list, "undo", topics));
    }

    /** A row can have a range for each partition, so only a single one is named. */
    private List<String> reading(KeptList list) {
        List<KeptItem> rows =
                list.items().stream().filter(item -> !item.ranges().isEmpty()).toList();
        if (rows.isEmpty()) {
            return List.of();
        }
        KeptItem example = rows.getFirst();
        String read = INDENT + suggest("salvage read " + example.ranges().getFirst());
        if (rows.size() == 1 && example.ranges().size() == 1) {
            return List.of("To read the kept range of " + example.topic() + ":", read);
        }
        boolean oneTopic = rows.stream().allMatch(item -> item.topic().equals(example.topic()));
        return List.of(
                "To list the IDs of the kept ranges, and to read one:",
                INDENT
                        + (oneTopic
                                ? suggest("salvage list --topic=" + CommandText.quoted(example.topic()))
                                : suggest("salvage list")),
                read);
    }

    /** It names one topic, because each needs its own decision. Of the undoable ones, a recreated topic comes first, because its undo grows with the new topic. */
    private List<String> decision(KeptList list) {
        List<String> undoing = list.topicsWith(Cause.UNDOING);
        Set<String> blocked = list.items().stream()
                .filter(item -> item.obstacle() != null)
                .map(KeptItem::topic)
                .collect(Collectors.toSet());
        List<KeptItem> open = list.items().stream()
                .filter(item -> !undoing.contains(item.topic()) && (item.undoable() || !blocked.contains(item.topic())))
                .toList();
        if (open.isEmpty()) {
            return List.of();
        }
        KeptItem example = Collections.max(
                open, Comparator.comparing(KeptItem::undoable).thenComparing(item -> item.cause() == Cause.RECREATED));
        List<String> topic = List.of(example.topic());
        List<String> lines = new ArrayList<>();
        if (list.items().stream().anyMatch(item -> !item.topic().equals(example.topic()))) {
            lines.addAll(screen.fit("Decide for each topic. This example is for " + example.topic() + "."));
        }
        if (example.undoable()) {
            lines.addAll(List.of(
                    "If the change was a mistake, return the records to the source:", command(list, "undo", topic)));
        }
        if (!blocked.contains(example.topic())) {
            lines.addAll(List.of(
                    "If you do not need the kept records, delete them permanently:", command(list, "accept", topic)));
            List<String> causes = open.stream()
                    .filter(item -> item.topic().equals(example.topic()))
                    .map(item -> item.cause().name())
                    .toList();
            if (causes.size() > 1) {
                lines.addAll(
                        screen.fit("To delete only one row, add --cause " + String.join(" or --cause ", causes) + "."));
            }
        }
        return List.copyOf(lines);
    }

    private String command(KeptList list, String subcommand, List<String> topics) {
        return INDENT
                + suggest(
                        subcommand,
                        list.positionals(),
                        (topics.get(0).startsWith("-") ? " --topics=" : " --topics ") + patterns(topics));
    }

    private static String patterns(List<String> topics) {
        return CommandText.quoted(topics.stream().map(CommandText::onlyMatching).collect(Collectors.joining(",")));
    }
}
