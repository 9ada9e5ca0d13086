package io.kagami.cli.ledger;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.Printable;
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

    void print(ListedEntry entry) {
        screen.out()
                .println(screen.bold(Printable.text(
                        LedgerRows.time(entry.value().timeMs()) + "  " + place(entry) + offsets(entry))));
        wrap(entry.value().action());
        salvaged(entry).ifPresent(this::wrap);
        wrap(entry.kind()
                + ("".equals(entry.value().mirror())
                        ? ""
                        : ", mirror " + entry.value().mirror())
                + (entry.value().bytes() > 0 ? ", " + entry.value().bytes() + " bytes" : "")
                + (entry.isAcknowledged() ? ", acknowledged " + LedgerRows.time(entry.acknowledgedAtMs()) : ""));
        screen.out().println();
    }

    static String place(ListedEntry entry) {
        return "".equals(entry.value().topic())
                ? "cluster"
                : entry.value().topic() + "-" + entry.value().partition();
    }

    static Optional<String> salvaged(ListedEntry entry) {
        return Optional.ofNullable(entry.value().salvaged())
                .map(place -> place.keptId()
                        .map(id -> "Kept as " + id)
                        .orElseGet(() -> "Saved in a file on node " + place.broker() + ": " + place.path()));
    }

    static String offsets(ListedEntry entry) {
        long first = entry.value().firstOffset();
        long last = entry.value().lastOffset();
        if (first < 0) {
            return "";
        }
        return last > first ? ", offsets " + first + " to " + last : ", at offset " + first;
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
