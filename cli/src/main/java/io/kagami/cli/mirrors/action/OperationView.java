package io.kagami.cli.mirrors.action;

import io.kagami.cli.mirrors.report.MirrorRows;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.ExitHint;
import io.kagami.cli.view.LivePanel;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.cli.view.TextFit;
import io.kagami.protocol.JsonText.IfSet;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Shows an operation's progress: as a bar in a terminal, otherwise as an occasional line on standard error. Thread-safe. */
public final class OperationView {
    /** For operations that applications may be waiting for. */
    private static final long OUTAGE_LINE_MS = 3_000;

    private static final long LINE_MS = 10_000;
    private static final int BAR_COLUMNS = 20;
    private static final int REASON_LINES_MAX = 3;

    private final Screen screen;
    private final boolean live;
    private final Watch lag;
    private final LivePanel panel;
    private volatile List<String> announcement = List.of();
    private List<String> undoAdvice = List.of();
    private Long printedAtMs;
    private String printed;
    private boolean closed;

    /** @param shown the topics whose lag is shown below the bar of a drain or handover */
    public OperationView(Screen screen, boolean json, String mirror, Predicate<String> shown) {
        this.screen = screen;
        this.live = screen.live() && !json;
        this.lag = new Watch(screen, List.of(mirror), all -> MirrorRows.only(all, shown, false));
        this.panel = new LivePanel(screen);
    }

    /** States what the command waits for. A terminal erases it together with the progress. */
    public void announce(String text) {
        if (live) {
            announcement = screen.fit(text);
            draw(announcement);
        } else {
            screen.fit(text).forEach(screen.err()::println);
        }
    }

    /** Prints the lines when an undo has passed its checks, and never if it is refused. They stay above the progress. */
    public synchronized void onceUndoBegins(List<String> lines) {
        undoAdvice = lines;
    }

    void show(MirrorOperation operation, Wire wire, long nowMs) {
        String state = operation.state().name();
        String label =
                state.charAt(0) + state.substring(1).toLowerCase(Locale.ROOT).replace('_', ' ');
        String count = (operation.total() == 0 ? "" : topics(operation) + " topics, ") + "id " + operation.id();
        if (operation.waitingFor() != null && operation.waitingFor().is(StatusCode.UNDO_STEP)) {
            showStep(label, operation, nowMs);
            return;
        }
        if (!live) {
            Notice reason = operation.waitingFor();
            print(
                    label + ": " + (reason == null ? count : Printable.text(reason.text())),
                    nowMs,
                    reason == null && operation.state() != MirrorOperation.State.STOPPING ? LINE_MS : OUTAGE_LINE_MS);
            return;
        }
        double fraction = operation.total() == 0 ? -1 : (double) operation.done() / operation.total();
        List<String> lines = new ArrayList<>(announcement);
        lines.add(label + " " + Bar.of(fraction, BAR_COLUMNS, screen.unicode()) + "  " + count);
        if (operation.waitingFor() != null) {
            lines.addAll(TextFit.wrap(
                    "Waiting: " + Printable.text(operation.waitingFor().text()),
                    screen.size().get().panelColumns(),
                    REASON_LINES_MAX,
                    screen.unicode()));
            lines.addAll(lag.lines(wire, lines.size()));
        }
        draw(lines);
    }

    /** The topics of an undo finish together, so its steps are its progress. */
    private synchronized void showStep(String label, MirrorOperation operation, long nowMs) {
        Map<String, String> values = operation.waitingFor().values();
        // The checks are part of step 1, which has a detail only once it waits.
        boolean begun = values.get("detail") != null || !"1".equals(values.get("number"));
        if (begun && !closed && !undoAdvice.isEmpty()) {
            if (live) {
                panel.erase();
            }
            undoAdvice.forEach(screen.err()::println);
            undoAdvice = List.of();
        }
        String step = Printable.text(operation.waitingFor().text());
        if (live) {
            List<String> lines = new ArrayList<>();
            lines.add(label + ", id " + operation.id());
            lines.addAll(TextFit.wrap(
                    Character.toUpperCase(step.charAt(0)) + step.substring(1),
                    screen.size().get().panelColumns(),
                    REASON_LINES_MAX,
                    screen.unicode()));
            draw(lines);
        } else {
            String line = label + ": " + step;
            print(line, nowMs, line.equals(printed) ? LINE_MS : OUTAGE_LINE_MS);
        }
    }

    private synchronized void print(String line, long nowMs, long intervalMs) {
        if (printedAtMs == null) {
            printedAtMs = nowMs;
        } else if (!closed && nowMs - printedAtMs >= intervalMs) {
            printedAtMs = nowMs;
            printed = line;
            screen.err().println(line);
        }
    }

    private synchronized void draw(List<String> lines) {
        if (!closed) {
            panel.draw(lines);
        }
    }

    /** Prints a hint if Ctrl-C ends the process before the view is closed. */
    void onExit(Supplier<String> hint) {
        ExitHint.set(() -> {
            synchronized (this) {
                closed = true;
                screen.err().println("\n" + hint.get());
            }
        });
    }

    /** A poll that is still in flight shows nothing after this. */
    synchronized void close() {
        ExitHint.clear();
        closed = true;
        if (live) {
            panel.draw(List.of());
        }
    }

    private static String topics(MirrorOperation operation) {
        return operation.done() + " of " + operation.total();
    }

    public static List<String> table(List<MirrorOperation> operations) {
        Table table = new Table("OPERATION", "KIND", "STATE", "TOPICS", "CREATED");
        for (MirrorOperation each : operations) {
            table.row(
                    each.id(),
                    each.kind(),
                    each.state(),
                    topics(each),
                    Instant.ofEpochSecond(each.createdAtMs() / 1000));
        }
        return table.lines();
    }

    public static OperationJson json(MirrorOperation operation) {
        return new OperationJson(
                operation.id(),
                operation.kind().name(),
                operation.state().name(),
                operation.createdAtMs(),
                operation.done(),
                operation.total(),
                operation.idleMs(),
                NoticeJson.of(operation.waitingFor()));
    }

    public record OperationJson(
            String operationId,
            String kind,
            String state,
            long createdAtMs,
            int done,
            int total,
            long idleMs,
            @IfSet NoticeJson waitingFor) {}
}
