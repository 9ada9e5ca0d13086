package io.kagami.protocol.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import org.apache.commons.text.similarity.LevenshteinDistance;

/** Suggests the key that a misspelled key stands for. */
public final class Spelling {
    private static final LevenshteinDistance EDITS = LevenshteinDistance.getDefaultInstance();

    private Spelling() {}

    /** The closest candidate within a few edits. Case, separators and a {@code KAFKA_} prefix are disregarded. */
    public static Optional<String> closest(String typed, Collection<String> candidates) {
        String wanted = typed.toLowerCase(Locale.ROOT).replaceAll("[_-]", ".").replaceFirst("^kafka\\.(cfg\\.)?", "");
        int editsMax = Math.min(3, 1 + wanted.length() / 7);
        return candidates.stream()
                .filter(each -> Math.abs(each.length() - wanted.length()) <= editsMax)
                .filter(each -> EDITS.apply(wanted, each) <= editsMax)
                .min(Comparator.<String>comparingInt(each -> EDITS.apply(wanted, each))
                        .thenComparing(Comparator.naturalOrder()));
    }
}
