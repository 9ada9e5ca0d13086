package io.kagami.cli.mirrors.inspect;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.mirrors.action.MirrorAction;
import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code kagami mirrors list}: one row per mirror. */
@Command(
        name = "list",
        customSynopsis = "kagami mirrors list [NAME] [OPTIONS]",
        description = {"List mirrors with their state and worst lag."},
        footer = {"  kagami mirrors list", "  kagami mirrors list --bootstrap-server dr1:9092 --json"})
public final class ListAction extends MirrorAction {
    @Parameters(index = "0", arity = "0..1", paramLabel = MIRROR_LABEL)
    private String mirror;

    public ListAction(Screen screen, Clusters clusters) {
        super(screen, clusters);
    }

    @Override
    protected int run() {
        try (Wire wire = connect()) {
            return list(wire);
        }
    }

    private int list(Wire wire) {
        List<MirrorListing> mirrors = wire.listMirrors().stream()
                .filter(listing -> mirror == null || listing.mirror().equals(mirror))
                .toList();
        if (mirror != null && mirrors.isEmpty()) {
            wire.check(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), null, "Cannot list mirror " + mirror);
        }
        Map<String, MirrorSummary> summaries =
                (hasFixedLayout() && !json) || mirrors.isEmpty() ? Map.of() : summaries(wire);
        if (json) {
            printJson(mirrors.stream()
                    .map(listing -> MirrorRows.listJson(listing, summaries.get(listing.mirror())))
                    .toList());
        } else if (mirrors.isEmpty()) {
            screen.err().println("No mirrors at " + wire.address() + ".");
        } else {
            print((summaries.isEmpty() ? MirrorRows.list(mirrors) : MirrorSummary.table(summaries.values())).lines());
            for (MirrorListing listing : mirrors) {
                MirrorSummary summary = summaries.get(listing.mirror());
                (summary == null
                                ? MirrorRows.status(
                                        listing.sourceStatus(),
                                        listing.health(),
                                        context().withMirror(listing.mirror()))
                                        .stream()
                                : MirrorRows.status(summary.description(), context(), screen.live()).stream())
                        .map(status -> "Mirror " + listing.mirror() + ": " + Printable.text(status))
                        .forEach(this::printNote);
            }
        }
        return ExitCode.DONE;
    }

    /** Empty if the mirrors cannot be described; the listing is still of use then. */
    private Map<String, MirrorSummary> summaries(Wire wire) {
        Map<String, MirrorSummary> summaries = new TreeMap<>();
        try {
            wire.describeMirrors(Stream.ofNullable(mirror).toList())
                    .forEach(described -> summaries.put(described.mirror(), new MirrorSummary(described)));
        } catch (Refused e) {
            screen.printError("Warning: states and lag are unknown. " + TerminalText.escape(e.getMessage()));
        }
        return summaries;
    }
}
