package io.kagami.mirror.coordinator;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Topics that are selected but not fully mirrored. Each is logged once, and shown by describe until it is resolved. Used on the mirror's loop only. */
final class UnmirroredTopics {
    private static final Logger LOG = LoggerFactory.getLogger(UnmirroredTopics.class);
    private static final int NAMED_MAX = 10;
    private static final String OCCUPIED = "a destination topic outside this mirror has the same name";

    private final String mirror;
    private final SortedSet<String> occupied = new TreeSet<>();
    private final SortedMap<String, String> failed = new TreeMap<>();

    UnmirroredTopics(String mirror) {
        this.mirror = mirror;
    }

    /** Sets the topics whose names belong to destination topics outside this mirror. */
    void occupied(SortedSet<String> now) {
        for (String topic : now) {
            if (!occupied.contains(topic)) {
                warn(topic, OCCUPIED);
            }
        }
        occupied.clear();
        occupied.addAll(now);
    }

    /** The topic could not be created or grown. The next refresh retries. */
    void failed(String topic, String why) {
        if (!why.equals(failed.put(topic, why))) {
            warn(topic, why);
        }
    }

    void succeeded(String topic) {
        failed.remove(topic);
    }

    /** Forgets the failures of all other topics. */
    void due(Collection<String> topics) {
        failed.keySet().retainAll(topics);
    }

    private void warn(String topic, String why) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror)
                .addKeyValue("topic", topic)
                .addKeyValue("reason", why)
                .log("A source topic is not mirrored, or only partially");
    }

    /** The reason for each topic. */
    SortedMap<String, String> reasons() {
        SortedMap<String, String> reasons = new TreeMap<>(failed);
        occupied.forEach(topic -> reasons.put(topic, OCCUPIED));
        return reasons;
    }

    /** For describe. The list is bounded. */
    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (!occupied.isEmpty()) {
            notes.add("not mirrored because destination topics outside this mirror have the same names: "
                    + some(occupied));
        }
        if (!failed.isEmpty()) {
            notes.add("not mirrored, or only partially: "
                    + some(failed.entrySet().stream()
                            .map(each -> each.getKey() + " (" + each.getValue() + ")")
                            .toList()));
        }
        return notes;
    }

    private static String some(Collection<String> all) {
        String named = all.stream().limit(NAMED_MAX).collect(Collectors.joining(", "));
        return all.size() > NAMED_MAX ? named + " and " + (all.size() - NAMED_MAX) + " more" : named;
    }
}
