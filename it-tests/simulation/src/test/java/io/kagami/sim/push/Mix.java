package io.kagami.sim.push;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The cluster, the data and the faults that a seed has chosen. */
record Mix(
        int nodes,
        Origin origin,
        Map<String, String> configs,
        double oldBatches,
        double transactions,
        double expiryChecks,
        int replicationMsMax,
        Hazard hazard,
        List<Event> events) {
    /** Where the topic comes from. */
    enum Origin {
        DRAIN,
        DISASTER,
        LOCAL
    }

    /** What may fail a partition. */
    enum Hazard {
        NONE,
        FOREIGN_WRITE,
        VERY_LATE_WRITE,
        TARGET_DATA_LOSS
    }

    /** What must not fail a partition. */
    enum Event {
        REJECTED_WRITE,
        UNACKNOWLEDGED_WRITE,
        LOST_RESPONSE,
        SLOW_WRITE,
        LATE_WRITE,
        TARGET_ELECTION,
        TARGET_KILL,
        KILL,
        STOP,
        LEADER_MOVE,
        PROCESS_PAUSE,
        ISOLATION,
        /** The pusher loses the other nodes, but still reaches the target. */
        QUORUM_CUT,
        DELETE_RECORDS,
        PAUSE_AND_RESUME,
        OFF_AND_ON
    }

    static Mix draw(RandomGenerator random) {
        Map<String, String> configs = new TreeMap<>();
        if (random.nextInt(3) == 0) {
            configs.putAll(Map.of(
                    "cleanup.policy",
                    random.nextBoolean() ? "compact" : "compact,delete",
                    "segment.ms",
                    "200",
                    "min.cleanable.dirty.ratio",
                    "0.01"));
        }
        if (random.nextInt(5) == 0) {
            configs.put("message.timestamp.type", "LogAppendTime");
        }
        if (random.nextInt(4) == 0) {
            configs.putAll(Map.of("max.message.bytes", "2000", "segment.bytes", "1048576"));
        }
        int nodes = pick(random, List.of(1, 3));
        List<Event> weighted = new ArrayList<>(List.of(Event.values()));
        weighted.addAll(List.of(Event.LOST_RESPONSE, Event.LATE_WRITE, Event.TARGET_ELECTION, Event.REJECTED_WRITE));
        if (nodes == 1) {
            weighted.replaceAll(
                    event -> event == Event.LEADER_MOVE || event == Event.QUORUM_CUT ? Event.LOST_RESPONSE : event);
        }
        return new Mix(
                nodes,
                pick(random, List.of(Origin.values())),
                configs,
                pick(random, List.of(0.0, 0.5, 1.0)),
                pick(random, List.of(0.0, 0.3, 0.6)),
                pick(random, List.of(0.0, 0.3, 1.0)),
                pick(random, List.of(5, 50, 200)),
                random.nextBoolean() ? Hazard.NONE : pick(random, List.of(Hazard.values())),
                Stream.generate(() -> pick(random, weighted))
                        .limit(random.nextInt(2, 7))
                        .toList());
    }

    static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
