package io.kagami.mirror.copy.start;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses mirror topics that {@code topics.exclude} has come to match. It never makes them writable, and does not need the source. Used on the mirror's
 * loop only.
 */
final class ExcludedTopics {
    private static final Logger LOG = LoggerFactory.getLogger(ExcludedTopics.class);
    private static final int NAMED_MAX = 10;

    private final MirrorContext mirror;
    private boolean pausing;

    ExcludedTopics(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** Pauses all excluded topics with one metadata record. */
    void pause() {
        Map<String, String> excluded =
                excluded(topic -> mirror.decide(topic, Command.EXCLUDE).proceeds());
        if (excluded.isEmpty() || pausing) {
            return;
        }
        pausing = true;
        mirror.onLoop(
                mirror.cluster().setDesired(mirror.name(), excluded.keySet(), Desired.PAUSED, Set.of()),
                done -> {
                    pausing = false;
                    excluded.forEach(
                            (topic, rule) -> LOG.atWarn()
                                    .addKeyValue("mirror", mirror.name())
                                    .addKeyValue("topic", topic)
                                    .addKeyValue("pattern", rule)
                                    .log(
                                            "Paused a topic that now matches topics.exclude; it stays read-only until it is stopped"));
                },
                failure -> {
                    pausing = false; // the next refresh tries again
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topics", excluded.keySet())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to pause topics that now match topics.exclude");
                });
    }

    /** Maps each excluded topic to the matching pattern. */
    private Map<String, String> excluded(Predicate<LocalTopic> candidates) {
        Map<String, String> excluded = new TreeMap<>();
        for (LocalTopic topic : mirror.cluster().topicsOf(mirror.name())) {
            String rule = candidates.test(topic) ? mirror.config().exclude().excludedBy(topic.name()) : null;
            if (rule != null) {
                excluded.put(topic.name(), rule);
            }
        }
        return excluded;
    }

    /** The topics that are excluded, or probably should be; bounded. */
    List<Notice> notes() {
        List<Notice> notes = new ArrayList<>();
        Map<String, String> paused = excluded(topic -> topic.role().isPaused());
        if (!paused.isEmpty()) {
            notes.add(StatusCode.MIRROR_NOTE.of(
                    "reason",
                    "paused because topics.exclude matches: "
                            + Printable.list(
                                    paused.keySet(), topic -> topic + " (" + paused.get(topic) + ")", NAMED_MAX)
                            + "; these topics stay read-only until they are stopped"));
        }
        List<String> vendors = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isFetched() && VendorTopics.isInternal(mirror.config(), topic.name()))
                .map(LocalTopic::name)
                .sorted()
                .toList();
        if (!vendors.isEmpty()) {
            notes.add(VendorTopics.ADVICE.with(Notice.SUBJECTS, Texts.some(vendors)));
        }
        return notes;
    }
}
