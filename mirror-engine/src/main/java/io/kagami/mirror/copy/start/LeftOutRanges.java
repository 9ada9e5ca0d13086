package io.kagami.mirror.copy.start;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.PartitionStatus;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Determines what the start position has left out of each topic, without the source. Used on the mirror's loop only. */
public final class LeftOutRanges {
    private static final Logger LOG = LoggerFactory.getLogger(LeftOutRanges.class);

    private LeftOutRanges() {}

    /** The topic's stored ranges, without the offsets that its logs have nevertheless. */
    public static StartOffsets of(MirrorContext mirror, LocalTopic topic, List<PartitionStatus> parts) {
        StartOffsets stored = StartOffsets.of(mirror.cluster().configs().overrides(topic.name()));
        if (stored.isEmpty()) {
            return StartOffsets.NONE;
        }
        Map<Integer, Long> logStarts = new HashMap<>();
        for (PartitionStatus part : parts) {
            boolean neverAligned = part.state() == null || Lifecycle.neverAligned(part.state());
            part.log()
                    .filter(log -> part.id().topicId().equals(topic.topicId()))
                    // A new log is at offset 0 until its first alignment moves it.
                    .filter(log -> log.endOffset() > 0 || !neverAligned)
                    .ifPresent(log -> logStarts.put(part.id().partition(), log.startOffset()));
        }
        return stored.below(logStarts);
    }

    /** Stores ranges that have shrunk, because a log no longer shows that once retention has advanced its start offset. */
    static void store(MirrorContext mirror, PartitionLeaders leaders) {
        List<LocalTopic> topics = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> storedValue(mirror, topic) != null)
                .toList();
        if (!topics.isEmpty()) {
            mirror.whenDone(
                    leaders.statuses(topics.stream().map(LocalTopic::name).toList()),
                    statuses -> topics.forEach(topic -> store(mirror, topic, statuses.of(topic.name()))));
        }
    }

    private static void store(MirrorContext mirror, LocalTopic topic, List<PartitionStatus> parts) {
        String value = of(mirror, topic, parts).configValue();
        boolean unchanged =
                mirror.cluster().topic(topic.name()).filter(topic::equals).isPresent();
        if (unchanged && !Objects.equals(value, storedValue(mirror, topic))) {
            mirror.onLoop(
                    mirror.cluster()
                            .configs()
                            .alter(topic.name(), Collections.singletonMap(StartOffsets.CONFIG, value)),
                    stored -> {},
                    failure -> LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", topic.name())
                            .addKeyValue("reason", Texts.reason(failure))
                            .log("Failed to store the start offsets; retrying at the next metadata refresh"));
        }
    }

    private static String storedValue(MirrorContext mirror, LocalTopic topic) {
        return mirror.cluster().configs().overrides(topic.name()).get(StartOffsets.CONFIG);
    }
}
