package io.kagami.cli.mirrors.kept;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.option.TopicOptions;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.KeptItem;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors kept}. */
@Command(
        name = "kept",
        customSynopsis = "kagami mirrors kept [NAME] [--topics TOPICS] [OPTIONS]",
        description = {
            "List what this cluster keeps and the source no longer has.",
            "Without NAME, list the salvage files that belong to no mirror.",
            "Exits with 1 if a node does not respond."
        },
        footer = {"  kagami mirrors kept prod", "  kagami mirrors kept prod --topics orders --json"})
public final class KeptAction extends MirrorAction {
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
            List<String> commands = Stream.of(
                            command(list, "If that was a mistake:  ", "undo", KeptItem::undoable),
                            command(list, "If it was intended:     ", "accept", item -> item.obstacle() == null))
                    .flatMap(Optional::stream)
                    .toList();
            print(
                    commands.isEmpty()
                            ? commands
                            : Stream.concat(Stream.of(""), commands.stream()).toList());
        }
        list.warnings().forEach(this::printNote);
        return list.gaps().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** It names one topic, because each needs its own decision. A recreated topic comes first, because it cannot wait. */
    private Optional<String> command(KeptList list, String label, String subcommand, Predicate<KeptItem> applies) {
        return list.items().stream()
                .filter(applies)
                .max(Comparator.comparing((KeptItem item) -> item.cause() == KeptItem.Cause.RECREATED)
                        .thenComparing(KeptItem::undoable))
                .map(item -> TerminalText.escape(label
                        + suggest(
                                subcommand,
                                list.positionals(),
                                " --topics " + CommandText.quoted(CommandText.onlyMatching(item.topic())))));
    }
}
