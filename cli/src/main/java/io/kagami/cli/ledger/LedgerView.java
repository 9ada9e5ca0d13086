package io.kagami.cli.ledger;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Ledger;
import io.kagami.protocol.Printable;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Ledger entries for a terminal, where a table would push the action beyond the right edge. */
final class LedgerView {
    private static final String INDENT = "  ";
    private static final int WIDTH_MIN = 20;

    private final Screen screen;
    private final int columns;

    LedgerView(Screen screen) {
        this.screen = screen;
        this.columns = screen.size().get().columns();
    }

    void print(Map<String, Object> entry) {
        screen.out()
                .println(screen.bold(
                        Printable.text(LedgerRows.time(entry.get("timeMs")) + "  " + place(entry) + offsets(entry))));
        wrap(String.valueOf(entry.get("action")));
        salvaged(entry).ifPresent(this::wrap);
        wrap(entry.get("kind")
                + ("".equals(entry.get("mirror")) ? "" : ", mirror " + entry.get("mirror"))
                + (entry.get("bytes") instanceof Long bytes && bytes > 0 ? ", " + bytes + " bytes" : "")
                + (entry.containsKey(Ledger.ACKNOWLEDGED)
                        ? ", acknowledged " + LedgerRows.time(entry.get(Ledger.ACKNOWLEDGED))
                        : ""));
        screen.out().println();
    }

    static String place(Map<String, Object> entry) {
        return "".equals(entry.get("topic")) ? "cluster" : entry.get("topic") + "-" + entry.get("partition");
    }

    static Optional<String> salvaged(Map<String, Object> entry) {
        return entry.get("salvaged") instanceof Map<?, ?> file
                ? Optional.of("Salvaged on broker " + file.get("broker") + ": " + file.get("path"))
                : Optional.empty();
    }

    static String offsets(Map<String, Object> entry) {
        if (!(entry.get("firstOffset") instanceof Long first) || first < 0) {
            return "";
        }
        return entry.get("lastOffset") instanceof Long last && last > first
                ? ", offsets " + first + " to " + last
                : ", at offset " + first;
    }

    /** A word is never split, so that a path can be copied. */
    private void wrap(String text) {
        int width = Math.max(WIDTH_MIN, columns - INDENT.length() - 1);
        Pattern.compile("\\S.{0," + (width - 1) + "}(?= |$)|\\S+")
                .matcher(Printable.text(text))
                .results()
                .forEach(line -> screen.out().println(INDENT + line.group()));
    }
}
