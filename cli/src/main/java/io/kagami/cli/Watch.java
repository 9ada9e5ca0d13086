package io.kagami.cli;

import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.MirrorProgress;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalText;
import io.kagami.cli.view.TextFit;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Describes mirrors again and again and shows how far they are: a live panel on a terminal, else one line each time. */
final class Watch {
    private static final int ERROR_LINES_MAX = 6;

    private final Screen screen;
    private final Wire wire;
    private final int seconds;
    private final MirrorProgress progress;

    Watch(Screen screen, Wire wire, int seconds) {
        this.screen = screen;
        this.wire = wire;
        this.seconds = seconds;
        this.progress = new MirrorProgress(screen.unicode());
    }

    /**
     * Returns when the condition holds after a round, or when the thread is interrupted. The first round must succeed.
     *
     * @param mirrors names, empty for all
     * @param wanted what of the descriptions is shown and summed up
     */
    void until(List<String> mirrors, UnaryOperator<List<MirrorDescription>> wanted, BooleanSupplier enough) {
        LivePanel panel = new LivePanel(screen);
        InstantSource clock = InstantSource.system();
        boolean first = true;
        do {
            List<String> lines = new ArrayList<>();
            try {
                progress.onDescribed(wanted.apply(MirrorsCommand.described(wire, mirrors)), clock.millis());
                lines.addAll(
                        screen.live() ? progress.panel(screen.size().get()) : List.of(progress.summaryWithSources()));
            } catch (Refused e) {
                if (first) {
                    throw e;
                }
                if (Thread.currentThread().isInterrupted()) {
                    return;
                }
                String error = e.getMessage() + "; retrying";
                lines.addAll(
                        screen.live()
                                ? TextFit.wrap(
                                        error, screen.size().get().panelColumns(), ERROR_LINES_MAX, screen.unicode())
                                : List.of(TerminalText.escape(error)));
            }
            first = false;
            if (screen.live()) {
                panel.draw(lines);
            } else {
                lines.forEach(screen.out()::println);
                screen.out().flush();
            }
        } while (!enough.getAsBoolean() && rest(1000L * seconds));
    }

    /**
     * Does something that takes a while. On a terminal, the mirrors are shown meanwhile; what cannot be shown is no failure of the work.
     *
     * @param wire a connection of its own
     */
    static <T> T during(Supplier<T> work, Screen screen, Supplier<Wire> wire, String mirror, Predicate<String> shown) {
        if (!screen.live()) {
            return work.get();
        }
        AtomicBoolean done = new AtomicBoolean();
        FutureTask<Void> watching = new FutureTask<>(
                () -> {
                    try (Wire eyes = wire.get()) {
                        new Watch(screen, eyes, 1)
                                .until(List.of(mirror), mirrors -> MirrorRows.only(mirrors, shown, false), done::get);
                    }
                },
                null);
        Thread watcher = new Thread(watching, "watch");
        watcher.setDaemon(true);
        watcher.start();
        try {
            return work.get();
        } finally {
            done.set(true);
            awaitLastRound(watching, screen);
        }
    }

    private static void awaitLastRound(FutureTask<Void> watching, Screen screen) {
        try {
            watching.get();
        } catch (ExecutionException e) {
            screen.err()
                    .println("Warning: cannot show the progress: "
                            + TerminalText.escape(String.valueOf(e.getCause().getMessage())));
        } catch (InterruptedException e) {
            watching.cancel(true);
            Thread.currentThread().interrupt();
        }
    }

    /** False when interrupted. */
    static boolean rest(long ms) {
        try {
            return !new CountDownLatch(1).await(ms, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
