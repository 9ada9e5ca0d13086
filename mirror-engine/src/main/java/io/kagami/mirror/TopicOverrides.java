package io.kagami.mirror;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;

/**
 * The overrides that topics about to be created get. Without the right to describe them the defaults are used, and a note says so; a
 * key that this broker does not have is left out and named. Loop only.
 */
final class TopicOverrides {
    private static final int NOTES_MAX = 20;

    private final MirrorContext mirror;
    private final SourceConfigs configs;
    private final SourceFaults faults;
    private final Deque<String> notes = new ArrayDeque<>();

    TopicOverrides(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.faults = source.faults();
        this.configs = new SourceConfigs(mirror, source, "defaults are used");
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    /** {@code done} runs once, also when the source refuses: what could not be read is missing in the map. */
    void read(List<String> topics, Consumer<Map<String, Map<String, String>>> done) {
        configs.read(topics, found -> {
            // A missing ACL is reported by SourceFaults, for as long as it is missing.
            found.problems().stream()
                    .filter(problem -> !faults.isDenied(AclOperation.DESCRIBE_CONFIGS, problem.topic()))
                    .forEach(problem -> note(problem.toString()));
            Map<String, Map<String, String>> usable = new HashMap<>();
            found.overrides().forEach((topic, overrides) -> usable.put(topic, usable(topic, overrides)));
            done.accept(usable);
        });
    }

    private Map<String, String> usable(String topic, Map<String, String> overrides) {
        Map<String, String> usable = new TreeMap<>();
        overrides.forEach((key, value) -> {
            if (mirror.config().propertiesExclude().includes(key)) {
                return;
            }
            String problem = mirror.cluster().configProblem(key, value);
            if (problem == null) {
                usable.put(key, value);
            } else {
                note("topic " + topic + ": override " + key + "=" + value + " was left out: " + problem);
            }
        });
        return usable;
    }

    private void note(String text) {
        if (notes.contains(text)) {
            return;
        }
        notes.addLast(text);
        if (notes.size() > NOTES_MAX) {
            notes.removeFirst();
        }
    }
}
