package io.kagami.cli.view;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Rows under headings; columns are as wide as their widest cell, numbers are right-aligned, and control characters are escaped. */
public final class Table {
    private static final String GAP = "  ";

    private final List<String> headings;
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        this.headings = List.of(headings);
    }

    public Table row(Object... cells) {
        if (cells.length != headings.size()) {
            throw new IllegalArgumentException(cells.length + " cells under " + headings.size() + " headings");
        }
        List<String> row = new ArrayList<>();
        for (Object cell : cells) {
            row.add(TerminalText.escape(String.valueOf(cell)));
        }
        rows.add(row);
        return this;
    }

    /** The tables that have rows, separated by empty lines. */
    public static List<String> stack(Table... tables) {
        return stack(Table::lines, tables);
    }

    public static List<String> stack(Function<Table, List<String>> layout, Table... tables) {
        return Stream.of(tables)
                .filter(table -> !table.rows.isEmpty())
                .flatMap(table -> Stream.concat(Stream.of(""), layout.apply(table).stream()))
                .skip(1)
                .toList();
    }

    /** Heading line first; no line ends in a space. */
    public List<String> lines() {
        int[] widths = new int[headings.size()];
        boolean[] right = new boolean[headings.size()];
        for (int column = 0; column < widths.length; column++) {
            int at = column;
            widths[column] = headings.get(column).length();
            right[column] = !rows.isEmpty() && rows.stream().allMatch(row -> isNumber(row.get(at)));
            for (List<String> row : rows) {
                widths[column] = Math.max(widths[column], row.get(column).length());
            }
        }
        List<String> lines = new ArrayList<>();
        lines.add(line(headings, widths, right));
        rows.forEach(row -> lines.add(line(row, widths, right)));
        return lines;
    }

    /** For a last column of sentences. Each is wrapped below the consecutive rows that have it. */
    public List<String> linesWithTextBelow(Screen screen) {
        int last = headings.size() - 1;
        Table others = new Table(headings.subList(0, last).toArray(String[]::new));
        rows.forEach(row -> others.rows.add(row.subList(0, last)));
        List<String> aligned = others.lines();
        List<String> lines = new ArrayList<>(List.of(aligned.get(0)));
        for (int i = 0; i < rows.size(); i++) {
            lines.add(aligned.get(i + 1));
            String text = rows.get(i).get(last);
            if (i + 1 == rows.size() || !text.equals(rows.get(i + 1).get(last))) {
                lines.addAll(Answer.hanging(screen, GAP, text));
            }
        }
        return lines;
    }

    private static String line(List<String> cells, int[] widths, boolean[] right) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            String pad = " ".repeat(widths[column] - cells.get(column).length());
            line.append(column == 0 ? "" : GAP);
            line.append(right[column] ? pad + cells.get(column) : cells.get(column) + pad);
        }
        return line.toString().stripTrailing();
    }

    /** Also true for what stands in for a number: {@code -} and {@code ?}; and for a number with a unit behind it. */
    private static boolean isNumber(String cell) {
        return cell.matches("[-?]|-?[0-9][0-9,.]*( ?[A-Za-z%][A-Za-z/]*)?");
    }
}
