package io.kagami.cli.bucket;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.mirrors.action.Confirmation;
import io.kagami.cli.view.Answer;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.FrozenMark;
import io.kagami.protocol.status.PushState;
import io.kagami.protocol.status.TopicSummary;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kagami bucket take-over}: deletes the {@link FrozenMark} of a running cluster. */
@Command(
        name = "take-over",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = {
            "End the freeze of a recovered cluster that is running.",
            "Mirroring, retention, compaction and the backup resume, so the cluster loses the state of its point. Needs AlterConfigs on the cluster."
        },
        footer = {"  kagami bucket take-over --bootstrap-server recovered:9092"})
public final class TakeOverCommand implements Callable<Integer> {
    private static final String ALL_BROKERS = "";
    private static final String BUCKET_URL = "bucket.url";

    @Option(names = "--dry-run", description = "Show the consequences, and change nothing.")
    private boolean dryRun;

    @Option(names = "--yes", description = Confirmation.REQUIRED_YES)
    private boolean yes;

    @Mixin
    private ConnectionOptions connection;

    private final Screen screen;
    private final Clusters clusters;

    public TakeOverCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        try (Wire wire = connection.connect(clusters)) {
            Map<String, String> configs = brokerConfigs(wire);
            Optional<Instant> point = FrozenMark.pointOf(configs.get(FrozenMark.KEY));
            if (point.isEmpty()) {
                screen.out()
                        .println("The cluster " + Printable.text(connection.target(clusters))
                                + " is not frozen. Nothing was changed.");
                return ExitCode.DONE;
            }
            boolean asks = !dryRun && !yes;
            Screen shown = asks && screen.keyboard() != null ? screen.terminal() : screen;
            preview(shown, wire, point.get(), configs.getOrDefault(BUCKET_URL, ""))
                    .lines(0)
                    .forEach(shown.out()::println);
            if (asks) {
                confirm();
            }
            wire.value(
                    wire.callAny(ConfigCalls.alter(
                            ConfigCalls.BROKER, ALL_BROKERS, Map.of(), List.of(FrozenMark.KEY), dryRun)),
                    "Cannot take over");
        }
        screen.out()
                .println(
                        dryRun
                                ? "This was a dry run; nothing was changed."
                                : "The cluster is no longer frozen.\nNext: " + connection.suggest("mirrors describe"));
        return ExitCode.DONE;
    }

    private static Map<String, String> brokerConfigs(Wire wire) {
        int broker = wire.metadata(List.of()).nodes().keySet().stream()
                .findFirst()
                .orElseThrow(() -> new Refused("No broker of the cluster is ready. Repeat the command when one is."));
        String name = Integer.toString(broker);
        return ConfigEntry.values(wire.value(
                wire.call(
                                broker,
                                ConfigCalls.describe(
                                        ConfigCalls.BROKER, List.of(name), List.of(FrozenMark.KEY, BUCKET_URL)))
                        .get(name),
                "Cannot read the broker configs"));
    }

    private static Answer preview(Screen screen, Wire wire, Instant point, String bucketUrl) {
        Answer answer = new Answer(screen).verdict("This cluster is frozen at " + point + ". After a take-over:");
        List<String> mirrors =
                wire.listMirrors().stream().map(MirrorListing::mirror).toList();
        for (MirrorDescription mirror :
                mirrors.isEmpty() ? List.<MirrorDescription>of() : wire.describeMirrors(mirrors)) {
            answer.fact("Mirror " + Printable.text(mirror.mirror()), consequence(mirror));
        }
        return answer.fact(
                        "Cleanup",
                        "retention and compaction resume, and remove the records and group offsets that have expired since the point")
                .fact(
                        "Backup",
                        bucketUrl.isEmpty()
                                ? "none, because " + BUCKET_URL + " is not set"
                                : "all topics are uploaded anew to " + Printable.text(bucketUrl));
    }

    private static String consequence(MirrorDescription mirror) {
        if (mirror.errorCode() != 0) {
            return "follows its source again, but cannot be described: "
                    + Wire.sentence(mirror.errorCode(), mirror.errorMessage());
        }
        List<String> mirrored = TopicSummary.all(mirror).stream()
                .filter(topic -> topic.role() == TopicSummary.Role.PUSHED
                        ? topic.stateName().equals(PushState.HANDING_OVER.name())
                        : !topic.isStopped())
                .map(TopicSummary::name)
                .sorted()
                .toList();
        return "connects to " + Printable.text(mirror.sourceBootstrapServers()) + " again; "
                + (mirrored.isEmpty()
                        ? "its stopped topics stay writable"
                        : "the source's later records, DELETIONS, group offsets, configs and any synced ACLs reach "
                                + TopicNotes.names(mirrored));
    }

    private void confirm() {
        Confirmation.requireTerminal(screen, "A take-over cannot be undone");
        Confirmation.ask(
                screen, "A take-over cannot be undone.", "Take over on cluster " + connection.target(clusters) + "?");
    }
}
