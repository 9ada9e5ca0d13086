package io.kagami.mirror.core;

import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Whether mirroring a topic would lead its records back to a cluster that they came through. Every cluster tells, per mirror topic, the
 * ids of the clusters that the records came through; a cluster that finds its own id in what its source tells is in a loop. In a loop all
 * topics are mirror topics and nobody writes, so to fail without cutting anything is always right.
 */
public final class LoopRules {
    /** Longer paths are cut at their old end: what a source sends is bounded here. */
    static final int HOPS_MAX = 100;

    private LoopRules() {}

    /**
     * What the source says of a topic that is in a mirror there.
     *
     * @param mirror its mirror at the source
     * @param sourceClusterId where that mirror mirrors from, or null when it does not know yet
     * @param desiredState MIRRORING, PAUSED or STOPPED
     * @param originPath cluster ids from the origin to the source's own source; empty when every partition is stopped
     */
    public record View(String mirror, String sourceClusterId, String desiredState, List<String> originPath) {
        /** The topic is writable at the source: its records come from there. */
        public boolean ended() {
            return desiredState.equals(Desired.STOPPED.name()) && originPath.isEmpty();
        }

        private List<String> known() {
            return originPath.isEmpty() && sourceClusterId != null && !ended() ? List.of(sourceClusterId) : originPath;
        }
    }

    /**
     * Ids of the clusters that records of a mirror topic came through, the own one left out.
     *
     * @param view null when the topic is in no mirror at the source, or when that is not known
     */
    public static List<String> path(String own, String source, View view) {
        List<String> path = new ArrayList<>(view == null ? List.of() : view.known());
        path.add(source);
        // in a loop the path would grow with every round: it begins anew here
        List<String> since = path.subList(path.lastIndexOf(own) + 1, path.size());
        return List.copyOf(since.subList(Math.max(0, since.size() - HOPS_MAX), since.size()));
    }

    /**
     * Permanent, because only an operator can say which of the mirrors is wanted.
     *
     * @param view null when the topic is in no mirror at the source
     */
    public static Optional<Failure> judge(String topic, String own, String source, View view) {
        if (view == null || !view.known().contains(own)) {
            return Optional.empty();
        }
        List<String> path = view.known();
        List<String> loop = new ArrayList<>(path.subList(path.lastIndexOf(own), path.size()));
        loop.add(source);
        loop.add(own);
        String hops = String.join(" -> ", loop);
        if (own.equals(path.get(path.size() - 1))) {
            return Optional.of(Failure.permanent(
                    StatusCode.REVERSE_MIRROR.of("topic", topic, "mirror", view.mirror(), "path", hops)));
        }
        return Optional.of(Failure.permanent(StatusCode.MIRROR_LOOP.of("topic", topic, "path", hops)));
    }
}
