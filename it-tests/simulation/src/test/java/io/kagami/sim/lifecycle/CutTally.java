package io.kagami.sim.lifecycle;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Counts the seeds in which each thing has happened to a failover. */
final class CutTally {
    static final String ASKED = "ASKED";
    static final String REFUSED = "refused with ";

    private final Map<Long, Set<String>> seeds = new HashMap<>();

    void add(long seed, Collection<String> facts) {
        seeds.put(seed, new TreeSet<>(facts));
    }

    Map<String, Long> counts() {
        return seeds.values().stream()
                .flatMap(Set::stream)
                .collect(Collectors.groupingBy(fact -> fact, TreeMap::new, Collectors.counting()));
    }

    @Override
    public String toString() {
        return "Of %d passed seeds, so many had each event:%n%s"
                .formatted(
                        seeds.size(),
                        counts().entrySet().stream()
                                .map(each -> "%6d %s".formatted(each.getValue(), each.getKey()))
                                .collect(Collectors.joining("\n")));
    }
}
