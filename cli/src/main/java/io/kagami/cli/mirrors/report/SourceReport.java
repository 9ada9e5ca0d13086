package io.kagami.cli.mirrors.report;

import io.kagami.cli.view.HealthJson;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.JsonText.Inline;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.PatternMatch;
import io.kagami.protocol.MirrorMessages.SourceCheck;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** What a mirror finds on its source right after it was created or altered: the connection, and what each pattern matches. */
public record SourceReport(String status, MirrorHealth health, List<PatternMatch> matches, List<String> warnings) {
    /**
     * The change is stored already, so a failed check is a warning.
     *
     * @param connection completes the suggested commands
     */
    public static SourceReport of(Wire wire, String mirror, CommandContext connection) {
        CommandContext context = connection.withMirror(mirror);
        MirrorDescription described;
        try {
            described = wire.describeMirrors(
                            new DescribeClusterMirrorsRequest(List.of(mirror), false, null, List.of(), true))
                    .get(0);
        } catch (Refused e) {
            return new SourceReport(
                    null, null, List.of(), List.of(e.getMessage() + " The source and the filters were not checked."));
        }
        SourceCheck check = Objects.requireNonNullElse(described.check(), new SourceCheck(List.of(), List.of()));
        List<String> warnings = new ArrayList<>();
        String status = described.sourceStatus();
        MirrorHealth health = described.health();
        if (health != null && (health.isConnected() || health.isFrozen())) {
            MirrorRows.status(status, health, context).ifPresent(warnings::add);
        } else if (health != null) {
            warnings.add(
                    (health.source().is(StatusCode.CONNECTING) && health.notes().isEmpty()
                                    ? "timed out waiting for " + described.sourceBootstrapServers()
                                            + "; check the addresses and firewalls"
                                    : MirrorRows.status(status, health, context).orElse(status))
                            + ". The mirror keeps retrying. To change it: "
                            + CommandText.of(
                                    "kagami configs alter --entity-type cluster-mirrors --entity-name NAME --add-config-file FILE",
                                    context));
        }
        warnings.addAll(check.warnings());
        return new SourceReport(status, health, check.matches(), warnings);
    }

    public void print(Screen screen, boolean json) {
        if (!json) {
            matches.forEach(match -> screen.out().println("  " + Printable.text(line(match))));
        }
        warnings.forEach(warning -> screen.printError("Warning: " + Printable.text(warning)));
    }

    private static String line(PatternMatch match) {
        int more = match.count() - match.examples().size();
        return match.key() + ": " + match.pattern() + " matches "
                + (match.count() == 0
                        ? "nothing"
                        : String.join(", ", match.examples()) + (more > 0 ? " and " + more + " more" : ""));
    }

    /** @param earlier warnings of the change itself */
    public List<String> warningsAfter(List<String> earlier) {
        return Stream.concat(earlier.stream(), warnings.stream()).toList();
    }

    public SourceJson json() {
        return new SourceJson(status, HealthJson.of(health), matches);
    }

    public record SourceJson(String sourceStatus, @Inline HealthJson health, List<PatternMatch> patterns) {}
}
