package io.kagami.mirror.failover.stop.core;

import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The topics that a drain moves together or not at all.
 *
 * @param sets each has the topics of one transactional producer, or of one application; they may overlap
 */
public record Ties(List<Set<String>> sets) {
    public static final Ties NONE = new Ties(List.of());

    private static final int TOPICS_NAMED = 5;

    /** By topic, why it must stay although it could move: it is tied to one that stays, perhaps through others. */
    public Map<String, Notice> heldBack(Collection<String> movable) {
        Set<String> moving = new HashSet<>(movable);
        Map<String, Notice> held = new TreeMap<>();
        for (int before = -1; before != held.size(); ) {
            before = held.size();
            for (Set<String> set : sets) {
                List<String> staying = set.stream()
                        .filter(topic -> !moving.contains(topic))
                        .sorted()
                        .toList();
                if (!staying.isEmpty() && staying.size() < set.size()) {
                    Notice cause =
                            StatusCode.DRAIN_TIED.of("names", Printable.list(staying, topic -> topic, TOPICS_NAMED));
                    set.stream().filter(moving::contains).forEach(topic -> held.put(topic, cause));
                    moving.removeAll(set);
                }
            }
        }
        return held;
    }
}
