package io.kagami.it.soak;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The broken guarantees of a run, and counts of what it has done. Thread-safe. */
final class Findings {
    enum Kind {
        LOST,
        WRONG,
        ABORTED,
        REORDERED,
        REPEATED,
        SKIPPED,
        TORN,
        STALLED,
        IDLE,
        CLIENT_ERROR,
        LEDGER,
        GROWTH,
        FALSE_FENCING,
        STEP_FAILED
    }

    private static final int EXAMPLES_MAX = 20;

    private final Consumer<String> log;
    private final Map<Kind, List<String>> examples = new EnumMap<>(Kind.class);
    private final Map<String, Long> counts = new TreeMap<>();

    Findings(Consumer<String> log) {
        this.log = log;
    }

    synchronized void add(Kind kind, String text) {
        List<String> known = examples.computeIfAbsent(kind, any -> new ArrayList<>());
        if (known.size() < EXAMPLES_MAX && !known.contains(text)) {
            known.add(text);
            log.accept("FINDING " + kind + ": " + text);
        }
    }

    synchronized void count(String what, long amount) {
        counts.merge(what, amount, Long::sum);
    }

    synchronized void peak(String what, long value) {
        counts.merge(what, value, Math::max);
    }

    synchronized Set<Kind> kinds() {
        return Set.copyOf(examples.keySet());
    }

    synchronized Map<String, Object> json() {
        Map<String, Object> byKind = new TreeMap<>();
        examples.forEach((kind, texts) -> byKind.put(kind.name(), List.copyOf(texts)));
        return Map.of("ok", examples.isEmpty(), "findings", byKind, "counts", new TreeMap<>(counts));
    }
}
