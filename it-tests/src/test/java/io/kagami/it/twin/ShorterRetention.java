package io.kagami.it.twin;

import io.kagami.it.twin.Twins.Problem;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Config;

/** A rollback fails while a topic keeps its records for less long than on the old cluster. This takes the guide's steps for that. */
final class ShorterRetention {
    private static final String CODE = "HANDOVER_SHORTENS_RETENTION";
    private static final List<String> KEYS =
            List.of("retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms");

    private final Site old;
    private final Site target;
    private final Map<String, Config> original;
    private final Map<String, Config> changed;
    private final Set<String> suspended = new HashSet<>();

    ShorterRetention(Site old, Site target, List<String> topics) {
        this.old = old;
        this.target = target;
        original = old.configs(topics);
        changed = target.configs(topics);
    }

    /** Gives the topics of which that problem is true their original values on the target. Returns whether there are any. */
    boolean suspend(List<Problem> problems) {
        List<String> topics = problems.stream()
                .filter(problem -> problem.code().equals(CODE))
                .map(Problem::topic)
                .filter(topic -> !shorterKeys(topic).isEmpty())
                .toList();
        set(target, topics, original);
        return suspended.addAll(topics);
    }

    /** Gives them the shorter values on the old cluster, after the rollback. */
    void resume() {
        set(old, suspended, changed);
    }

    private void set(Site site, Collection<String> topics, Map<String, Config> values) {
        Map<String, Map<String, String>> wanted = new HashMap<>();
        site.configs(topics).forEach((topic, config) -> {
            Map<String, String> overrides = new HashMap<>(Site.overrides(config));
            shorterKeys(topic)
                    .forEach(
                            key -> overrides.put(key, values.get(topic).get(key).value()));
            wanted.put(topic, overrides);
        });
        site.configure(wanted);
    }

    /** Without a sign, the -1 of an unlimited retention is the largest value. */
    private List<String> shorterKeys(String topic) {
        return KEYS.stream()
                .filter(key -> Long.compareUnsigned(
                                Long.parseLong(changed.get(topic).get(key).value()),
                                Long.parseLong(original.get(topic).get(key).value()))
                        < 0)
                .toList();
    }
}
