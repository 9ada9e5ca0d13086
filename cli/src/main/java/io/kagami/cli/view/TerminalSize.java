package io.kagami.cli.view;

import java.util.Optional;

/** The size of a terminal in characters. */
public record TerminalSize(int columns, int rows) {
    public static final TerminalSize STANDARD = new TerminalSize(80, 24);

    /** Parses the output of {@code stty size}. A terminal whose size was never set reports {@code 0 0}. */
    static Optional<TerminalSize> parse(String rowsAndColumns) {
        if (!rowsAndColumns.strip().matches("[1-9]\\d{0,4} [1-9]\\d{0,4}")) {
            return Optional.empty();
        }
        String[] numbers = rowsAndColumns.strip().split(" ");
        return Optional.of(new TerminalSize(Integer.parseInt(numbers[1]), Integer.parseInt(numbers[0])));
    }

    /** The longest line that no terminal wraps. */
    public int panelColumns() {
        return Math.max(1, columns - 1);
    }

    /** The most lines that can be redrawn in place: the cursor needs a row below them. */
    public int panelRows() {
        return Math.max(1, rows - 1);
    }
}
