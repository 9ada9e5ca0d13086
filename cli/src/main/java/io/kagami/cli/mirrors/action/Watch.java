package io.kagami.cli.mirrors.action;

import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.MirrorProgress;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.TerminalSize;
import io.kagami.cli.view.TerminalText;
import io.kagami.cli.view.TextFit;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Describes mirrors again and again and shows how far they are: a live panel on a terminal, else one line each time. */
final class Watch {
    private static final int ERROR_LINES_MAX = 6;

    private final Screen screen;
    private final List<String> mirrors;
    private final UnaryOperator<List<MirrorDescription>> filter;
    private final MirrorProgress progress;

    /** @param mirrors names, empty for all */
    Watch(Screen screen, List<String> mirrors, UnaryOperator<List<MirrorDescription>> filter) {
        this.screen = screen;
        this.mirrors = mirrors;
        this.filter = filter;
        this.progress = new MirrorProgress(screen.unicode());
    }

    /** Describes the mirrors once. */
    List<String> lines(Wire wire, int reservedRows) {
        progress.onDescribed(
                filter.apply(wire.describeMirrors(mirrors)),
                InstantSource.system().millis());
        if (!screen.live()) {
            return List.of(progress.summaryWithSources());
        }
        TerminalSize size = screen.size().get();
        return progress.panel(new TerminalSize(size.columns(), size.rows() - reservedRows));
    }

    /** Returns when the thread is interrupted. The first round must succeed. */
    void run(Wire wire, int seconds) {
        LivePanel panel = new LivePanel(screen);
        List<String> lines = lines(wire, 0);
        do {
            if (screen.live()) {
                panel.draw(lines);
            } else {
                lines.forEach(screen.out()::println);
                screen.out().flush();
            }
            if (rest(1000L * seconds)) {
                lines = linesOrError(wire);
            }
        } while (!Thread.currentThread().isInterrupted());
    }

    private List<String> linesOrError(Wire wire) {
        try {
            return lines(wire, 0);
        } catch (Refused e) {
            String error = e.getMessage() + "; retrying";
            return screen.live()
                    ? TextFit.wrap(error, screen.size().get().panelColumns(), ERROR_LINES_MAX, screen.unicode())
                    : List.of(TerminalText.escape(error));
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
