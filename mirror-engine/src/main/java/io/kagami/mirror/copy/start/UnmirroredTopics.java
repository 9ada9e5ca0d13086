package io.kagami.mirror.copy.start;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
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
    private static final Notice OCCUPIED = StatusCode.TOPIC_NAME_TAKEN.of();

    private final String mirror;
    private final SortedSet<String> occupied = new TreeSet<>();
    private final SortedMap<String, Notice> failed = new TreeMap<>();
    /** The last lack of heap, or null. */
    private Notice shortage;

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
    void failed(String topic, Notice why) {
        if (!why.equals(failed.put(topic, why))) {
            warn(topic, why);
        }
    }

    /** The topic could not be created. A lack of heap can concern thousands of topics, so it is logged only for the first. */
    void notStarted(TopicResult result) {
        Notice cause = result.causes().stream()
                .filter(UnmirroredTopics::lacksHeap)
                .findFirst()
                .orElseGet(() -> StatusCode.TOPIC_REFUSED.of(
                        "reason", "mirroring could not be started: " + result.errorMessage()));
        if (cause.equals(shortage)) {
            failed.put(result.topic(), cause);
        } else {
            shortage = lacksHeap(cause) ? cause : shortage;
            failed(result.topic(), cause);
        }
    }

    private static boolean lacksHeap(Notice cause) {
        return cause.is(StatusCode.NO_HEAP_FOR_PARTITIONS);
    }

    void succeeded(String topic) {
        failed.remove(topic);
    }

    /** Forgets the failures of all other topics. */
    void due(Collection<String> topics) {
        failed.keySet().retainAll(topics);
    }

    private void warn(String topic, Notice why) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror)
                .addKeyValue("topic", topic)
                .addKeyValue("reason", why.text())
                .log("A source topic is not mirrored, or only partially");
    }

    /** The reason for each topic. */
    SortedMap<String, Notice> reasons() {
        SortedMap<String, Notice> reasons = new TreeMap<>(failed);
        occupied.forEach(topic -> reasons.put(topic, OCCUPIED));
        return reasons;
    }

    /** For describe. The list is bounded. */
    List<Notice> notes() {
        List<Notice> notes = new ArrayList<>();
        if (!occupied.isEmpty()) {
            notes.add(StatusCode.TOPIC_NAMES_TAKEN.of("topics", Printable.list(occupied, topic -> topic, NAMED_MAX)));
        }
        Map<Boolean, List<String>> lackHeap =
                failed.keySet().stream().collect(Collectors.partitioningBy(topic -> lacksHeap(failed.get(topic))));
        if (!lackHeap.get(true).isEmpty()) {
            notes.add(StatusCode.MIRROR_NOTE.of(
                    "reason",
                    "not mirrored, or only partially: "
                            + Printable.list(lackHeap.get(true), topic -> topic, NAMED_MAX)));
            notes.add(shortage);
        }
        if (!lackHeap.get(false).isEmpty()) {
            notes.add(StatusCode.MIRROR_NOTE.of(
                    "reason",
                    "not mirrored, or only partially: "
                            + Printable.list(
                                    lackHeap.get(false),
                                    topic -> topic + " (" + failed.get(topic).text() + ")",
                                    NAMED_MAX)));
        }
        return notes;
    }
}
