package io.kagami.it.soak;

import io.kagami.it.soak.Findings.Kind;
import java.util.HashMap;
import java.util.Map;

/** Requires a fault for each fencing of a broker. One thread at a time. */
final class Fencings {
    static final int NO_NODE = -1;

    private final Findings findings;
    private final Map<Integer, Long> known = new HashMap<>();

    Fencings(Findings findings) {
        this.findings = findings;
    }

    /**
     * Judges the time since the previous call.
     *
     * @param totals how often each broker has been fenced in the run
     * @param struck the node that was killed or paused in that time, which explains one fencing of it
     */
    void review(Map<Integer, Long> totals, int struck) {
        totals.forEach((id, total) -> {
            long added = total - known.getOrDefault(id, 0L);
            findings.count("fencings", added);
            if (added > (id == struck ? 1 : 0)) {
                findings.add(
                        Kind.FALSE_FENCING,
                        "Node %d has %d new fencings and %d in all, with %s"
                                .formatted(
                                        id,
                                        added,
                                        total,
                                        struck == NO_NODE ? "no fault" : "a fault of node " + struck));
            }
        });
        known.putAll(totals);
    }
}
