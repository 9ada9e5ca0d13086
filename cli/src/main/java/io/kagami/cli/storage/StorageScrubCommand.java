package io.kagami.cli.storage;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.connection.ConnectionOptions;
import io.kagami.cli.mirrors.inspect.VerifyAction;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.NodeScrub;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code kagami storage scrub}: starts a pass on the nodes, and follows it to its end. */
@Command(
        name = "scrub",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        abbreviateSynopsis = true,
        description = {
            "Verify the stored data of running nodes now, and repair damage.",
            "Exits with 1 if damage remains, or if a node or log was not verified. The pass continues after Ctrl-C."
        },
        footer = {
            "  kagami storage scrub --rate 200M",
            "  kagami storage scrub --nodes 2 --json",
            "  kagami storage scrub --status"
        })
public final class StorageScrubCommand implements Callable<Integer> {
    private static final long POLL_MS = 500;
    private static final long PROGRESS_LINE_MS = 10_000;
    /** Covers the restart of a node, which then resumes its pass. */
    private static final long PATIENCE_MS = 60_000;

    @Option(
            names = "--nodes",
            paramLabel = "ID",
            split = ",",
            description = "Node IDs (default: all, including controller-only nodes).")
    private List<Integer> nodes = new ArrayList<>();

    @Option(
            names = "--rate",
            paramLabel = "BYTES",
            converter = RateConverter.class,
            description =
                    "Bytes per second of this pass on each node: at least 100K, or unlimited (default: log.scrub.io.max.bytes.per.second).")
    private long rate;

    @Option(
            names = "--status",
            description = "Show the progress, the last results and the known damage; start nothing.")
    private boolean status;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Mixin
    private ConnectionOptions connection;

    @Spec
    private CommandSpec spec;

    private final Screen screen;
    private final Clusters clusters;

    public static final class RateConverter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            long bytesPerSecond =
                    text.equals("unlimited") ? Long.MAX_VALUE : new VerifyAction.RateConverter().convert(text);
            if (bytesPerSecond < ScrubRequest.BYTES_PER_SECOND_MIN) {
                throw new TypeConversionException("expected at least 100K; for megabytes, append M");
            }
            return bytesPerSecond;
        }
    }

    /** A pass that this command waits for. */
    private record Awaited(long pass, long heardAtMs) {}

    public StorageScrubCommand(Screen screen, Clusters clusters) {
        this.screen = screen;
        this.clusters = clusters;
    }

    @Override
    public Integer call() {
        if (status && rate != 0) {
            throw new ParameterException(spec.commandLine(), "--status starts no pass, so it takes no --rate");
        }
        ScrubReport report = new ScrubReport();
        LivePanel panel = new LivePanel(screen);
        try (Wire wire = connection.connect(clusters)) {
            if (status) {
                report.update(send(wire, PrivateApi.DESCRIBE_SCRUB, nodes));
            } else {
                follow(wire, report, panel);
            }
        } finally {
            panel.erase();
        }
        (json ? List.of(Json.write(report.json())) : report.lines(connection.context())).forEach(screen.out()::println);
        return report.isClean() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private void follow(Wire wire, ScrubReport report, LivePanel panel) {
        Map<Integer, Awaited> awaited = new TreeMap<>();
        start(wire, nodes, report, awaited);
        long printedAtMs = nowMs();
        long respondedAtMs = nowMs();
        while (!awaited.isEmpty()) {
            if (screen.live() && !json) {
                panel.draw(report.progress(screen.unicode()));
            } else if (nowMs() - printedAtMs >= PROGRESS_LINE_MS) {
                printedAtMs = nowMs();
                report.progress(false).forEach(screen.err()::println);
                screen.err().flush();
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            if (Thread.currentThread().isInterrupted()) {
                throw new Refused("The scrub continues. To see its progress, run: "
                        + connection.suggest("storage scrub --status"));
            }
            try {
                poll(wire, report, awaited);
                respondedAtMs = nowMs();
            } catch (Refused e) {
                // An error response has no cause, and would only be repeated.
                if (e.getCause() == null || nowMs() - respondedAtMs > PATIENCE_MS) {
                    throw e;
                }
            }
        }
    }

    private void start(Wire wire, List<Integer> ids, ScrubReport report, Map<Integer, Awaited> awaited) {
        ScrubResponse started = send(wire, PrivateApi.START_SCRUB, ids);
        report.update(started);
        started.nodes().stream()
                .filter(NodeScrub::running)
                .forEach(node -> awaited.put(node.node(), new Awaited(node.pass(), nowMs())));
    }

    private void poll(Wire wire, ScrubReport report, Map<Integer, Awaited> awaited) {
        ScrubResponse response = send(wire, PrivateApi.DESCRIBE_SCRUB, List.copyOf(awaited.keySet()));
        report.update(response);
        for (NodeScrub node : response.nodes()) {
            Awaited wanted = awaited.get(node.node());
            if (!node.running() && node.state() != NodeScrub.State.IDLE) {
                if (nowMs() - wanted.heardAtMs() > PATIENCE_MS) {
                    awaited.remove(node.node());
                }
            } else if (node.endedPass() >= wanted.pass()) {
                awaited.remove(node.node());
            } else if (node.pass() < wanted.pass()) {
                // The node crashed before it had stored the request.
                start(wire, List.of(node.node()), report, awaited);
            } else {
                awaited.put(node.node(), new Awaited(wanted.pass(), nowMs()));
            }
        }
    }

    private ScrubResponse send(Wire wire, PrivateApi api, List<Integer> ids) {
        ScrubResponse response = wire.mirrors(api, new ScrubRequest(ids, rate, false), ScrubResponse.class);
        wire.check(
                response.errorCode(),
                response.errorMessage(),
                api == PrivateApi.START_SCRUB ? "Cannot start the scrub" : "Cannot describe the scrub");
        return response;
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime());
    }
}
