package io.kagami.cli.view;

import io.kagami.protocol.command.Columns;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Rows under headings; columns are as wide as their widest cell, numbers are right-aligned, and control characters are escaped. */
public final class Table {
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
        return new ArrayList<>(Columns.align(headings, rows));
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
                lines.addAll(Answer.hanging(screen, Columns.GAP, text));
            }
        }
        return lines;
    }
}
