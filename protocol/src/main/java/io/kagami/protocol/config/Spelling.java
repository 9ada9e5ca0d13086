package io.kagami.protocol.config;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Suggests the key that a misspelled key stands for. */
public final class Spelling {
    private Spelling() {}

    /** The closest candidate within a few edits. Case, separators and a {@code KAFKA_} prefix are disregarded. */
    public static Optional<String> closest(String typed, Collection<String> candidates) {
        String wanted = typed.toLowerCase(Locale.ROOT).replaceAll("[_-]", ".").replaceFirst("^kafka\\.(cfg\\.)?", "");
        int editsMax = Math.min(3, 1 + wanted.length() / 7);
        return candidates.stream()
                .filter(each -> Math.abs(each.length() - wanted.length()) <= editsMax)
                .filter(each -> distance(wanted, each) <= editsMax)
                .min(Comparator.<String>comparingInt(each -> distance(wanted, each))
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** Levenshtein distance. */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        Arrays.setAll(row, j -> j);
        for (int i = 1; i <= from.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}
