package io.kagami.mirror.runtime.leader;

import io.kagami.mirror.copy.fetch.SessionMeasurement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/** The caught-up partitions for which the source has reported nothing since. One check per fetch session covers them all. Used on the mirror's loop only. */
final class IdlePartitions {
    /** No event reports that an idle log has gone offline, so each check also returns this many partitions, in turn. */
    private static final int SWEEP_PARTITIONS = 100;

    private static final class Session {
        private final Set<PartitionLifecycle> parts = new LinkedHashSet<>();
        private long caughtUpAtMs;
    }

    private final Map<SessionMeasurement, Session> sessions = new LinkedHashMap<>();
    /** The longest idle comes first. */
    private final Map<PartitionLifecycle, Session> parts = new LinkedHashMap<>();

    private final Map<String, Integer> countByTopic = new HashMap<>();

    /** Returns false, and adds nothing, unless the measurement is current. */
    boolean add(PartitionLifecycle part, SessionMeasurement measurement, long nowMs) {
        OptionalLong ageMs = measurement.currentAgeMs();
        if (ageMs.isPresent()) {
            Session session = sessions.computeIfAbsent(measurement, key -> new Session());
            session.caughtUpAtMs = nowMs - ageMs.getAsLong();
            session.parts.add(part);
            parts.put(part, session);
            countByTopic.merge(part.id().topic(), 1, Integer::sum);
        }
        return ageMs.isPresent();
    }

    /** Returns when the partition was last known to be caught up; empty if it was not idle. */
    OptionalLong remove(PartitionLifecycle part) {
        Session session = parts.remove(part);
        if (session == null) {
            return OptionalLong.empty();
        }
        session.parts.remove(part);
        countByTopic.computeIfPresent(part.id().topic(), (topic, count) -> count == 1 ? null : count - 1);
        return OptionalLong.of(session.caughtUpAtMs);
    }

    /** Reads each session's measurement, and returns the partitions that need a check of their own. */
    List<PartitionLifecycle> check(long nowMs) {
        List<PartitionLifecycle> due = new ArrayList<>();
        parts.keySet().stream().limit(SWEEP_PARTITIONS).forEach(due::add);
        sessions.values().removeIf(session -> session.parts.isEmpty());
        sessions.forEach((measurement, session) -> measurement
                .currentAgeMs()
                .ifPresentOrElse(ageMs -> session.caughtUpAtMs = nowMs - ageMs, () -> due.addAll(session.parts)));
        return due;
    }

    /** A view. */
    Set<String> topics() {
        return countByTopic.keySet();
    }

    /** The oldest among the partitions. */
    long caughtUpAtMs() {
        return sessions.values().stream()
                .filter(session -> !session.parts.isEmpty())
                .mapToLong(session -> session.caughtUpAtMs)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
