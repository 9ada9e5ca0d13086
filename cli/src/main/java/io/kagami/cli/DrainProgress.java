package io.kagami.cli;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Prints what a drain waits for as plain lines, where no live panel can be drawn. */
final class DrainProgress {
    private static final long INTERVAL_MS = 3_000;

    private DrainProgress() {}

    /** @param connect opens a second connection, since the drain occupies the first */
    static <T> T during(Supplier<T> drain, Screen screen, Supplier<Wire> connect, String mirror) {
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        CompletableFuture<Void> printing = CompletableFuture.runAsync(
                () -> print(done, screen, connect, mirror), Tasks.blocking("drain-progress"));
        try {
            return drain.get();
        } finally {
            done.complete(true);
            printing.join();
        }
    }

    private static void print(CompletableFuture<Boolean> done, Screen screen, Supplier<Wire> connect, String mirror) {
        while (!Tasks.completeOnTimeout(done.copy(), false, INTERVAL_MS).join()) {
            progress(connect, mirror).forEach(line -> screen.err().println(Printable.text(line)));
        }
    }

    /** A drain outlasts the failure of a node, so one failed request does not end the output. */
    private static List<String> progress(Supplier<Wire> connect, String mirror) {
        try (Wire wire = connect.get()) {
            DescribeClusterMirrorsRequest request =
                    new DescribeClusterMirrorsRequest(List.of(mirror), false, null, List.of());
            return MirrorRows.drains(MirrorsCommand.described(wire, request).get(0));
        } catch (Refused e) {
            return List.of("Warning: cannot show the drain's progress: " + e.getMessage());
        }
    }
}
