package io.kagami.cli.view;

import java.io.PrintWriter;
import java.util.List;

/** Lines at the bottom of a terminal that are drawn over and over in place. Without a terminal nothing is drawn: callers print. */
public final class LivePanel {
    private static final String CLEAR_LINE = "\r\u001b[2K";
    private static final String CLEAR_BELOW = "\u001b[J";
    private static final String TOP_LEFT = "\u001b[H";

    private final Screen screen;
    private int drawn;
    private int widest;

    public LivePanel(Screen screen) {
        this.screen = screen;
    }

    /** Replaces what was drawn before. Whatever exceeds the terminal is truncated, because the cursor could not return to the first line. */
    public void draw(List<String> lines) {
        if (!screen.live()) {
            return;
        }
        PrintWriter out = screen.out();
        StringBuilder text = new StringBuilder();
        TerminalSize size = screen.size().get();
        if (drawn > size.panelRows() || (drawn > 0 && widest > size.panelColumns())) {
            // The terminal has shrunk, and has wrapped or scrolled the last drawing.
            text.append(TOP_LEFT);
        } else if (drawn > 0) {
            text.append("\u001b[").append(drawn).append('A');
        }
        drawn = Math.min(lines.size(), size.panelRows());
        widest = 0;
        for (String line : lines.subList(0, drawn)) {
            String fitted = TextFit.truncate(line, size.panelColumns(), screen.unicode());
            widest = Math.max(widest, fitted.length());
            text.append(CLEAR_LINE).append(coloured(fitted)).append('\n');
        }
        text.append(CLEAR_BELOW);
        out.print(text);
        out.flush();
    }

    /** Takes the drawing away. */
    public void erase() {
        draw(List.of());
    }

    private String coloured(String line) {
        return screen.colour() ? line.replaceAll("[█▏▎▍▌▋▊▉]+", "\u001b[36m$0\u001b[0m") : line;
    }
}
