package io.kagami.protocol.command;

import java.util.List;
import java.util.stream.Stream;

/** Aligns a table. Columns are as wide as their widest cell, and numbers are right-aligned. */
public final class Columns {
    public static final String GAP = "  ";

    private Columns() {}

    /** Heading line first; no line ends in a space. */
    public static List<String> align(List<String> headings, List<List<String>> rows) {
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
        return Stream.concat(Stream.of(headings), rows.stream())
                .map(row -> line(row, widths, right))
                .toList();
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
