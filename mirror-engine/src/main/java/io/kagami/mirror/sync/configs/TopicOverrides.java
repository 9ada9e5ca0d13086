package io.kagami.mirror.sync.configs;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.configs.ConfigRules.Action;
import io.kagami.mirror.core.configs.ConfigRules.Change;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.configs.UnsyncedConfigs;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.sync.configs.core.SourceReplicas;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Determines the overrides with which mirror topics are created. A topic whose source configs cannot be read gets placeholders that keep every
 * record. A value that this broker refuses is left out and named. Used on the mirror's loop only.
 */
public final class TopicOverrides {
    private static final int NOTES_MAX = 20;

    private final MirrorContext mirror;
    private final SourceConfigs configs;
    private final Deque<Notice> notes = new ArrayDeque<>();

    /** @param warning for the result of the start command, or null */
    public record Initial(Map<String, String> overrides, String warning) {}

    public TopicOverrides(MirrorContext mirror, SourceConfigs configs) {
        this.mirror = mirror;
        this.configs = configs;
    }

    public List<Notice> notes() {
        return List.copyOf(notes);
    }

    /** Completes with an entry for each topic, also when the source refuses. */
    public CompletableFuture<Map<String, Initial>> read(List<String> topics) {
        return configs.read(topics).thenApply(found -> {
            DestinationConfigs blank = mirror.destinationConfigs(Map.of());
            Map<String, Initial> byTopic = new HashMap<>();
            Map<EffectiveConfigs, List<Change>> changes = new HashMap<>();
            for (String topic : topics) {
                EffectiveConfigs source = found.configs().get(topic);
                Map<String, String> overrides = new TreeMap<>(
                        source == null
                                ? RetentionRules.placeholders(blank)
                                : usable(topic, changes.computeIfAbsent(source, alike -> blank.changes(alike, true))));
                overrides.putAll(mirror.offloadOverrides(topic, overrides, Optional.ofNullable(source)));
                // A push can be planned before the first sync.
                if (source != null && mirror.cluster().supports(Feature.FORMAT_11)) {
                    UnsyncedConfigs.mark(overrides, blank, source);
                    overrides.putAll(SourceReplicas.change(overrides, configs.replicas(topic)));
                }
                byTopic.put(topic, new Initial(overrides, source == null ? unreadWarning(topic) : null));
            }
            return byTopic;
        });
    }

    private String unreadWarning(String topic) {
        return "the source's topic configs cannot be read, so they are not synced, and the destination keeps every record"
                + " above the source's log start offset. "
                + (configs.isDenied(topic)
                        ? Remedy.ALLOW_DESCRIBE_CONFIGS.text(Map.of())
                        : "The mirror retries, and the mirrors describe command shows the cause");
    }

    private Map<String, String> usable(String topic, List<Change> changes) {
        Map<String, String> usable = new TreeMap<>();
        for (Change change : changes) {
            if (change.action() == Action.APPLY) {
                usable.put(change.key(), change.value());
            } else {
                note(StatusCode.OVERRIDE_REFUSED
                        .of("topic", topic, "config", change.key(), "value", change.value(), "reason", change.why())
                        .map(Printable::text));
            }
        }
        return usable;
    }

    private void note(Notice note) {
        if (notes.contains(note)) {
            return;
        }
        notes.addLast(note);
        if (notes.size() > NOTES_MAX) {
            notes.removeFirst();
        }
    }
}
