package io.kagami.sim.forward;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The cluster, the applications and the faults that a seed has chosen.
 *
 * @param lostResponses the share of responses that a producer does not get
 */
record Mix(
        int nodes,
        int replicationMsMax,
        int requestTimeoutMs,
        int pauseMsMax,
        double lostResponses,
        boolean directWriters,
        Ending ending,
        List<Event> events) {
    enum Ending {
        DRAIN,
        /** The source is down. */
        FAILOVER,
        /** A stop without a drain, while the source still accepts writes. */
        STOP
    }

    enum Event {
        REJECTED_WRITE,
        UNACKNOWLEDGED_WRITE,
        LOST_RESPONSE,
        SLOW_WRITE,
        LATE_WRITE,
        VERY_LATE_WRITE,
        SOURCE_ELECTION,
        SOURCE_KILL,
        CLIENT_DISCONNECT,
        KILL,
        STOP,
        PROCESS_PAUSE,
        ISOLATION,
        /** A slow, hung, full or failing disk. In a cluster, also one that loses data. */
        DISK_FAULT,
        LEADER_MOVE,
        /** The node loses the other nodes, but still reaches the clients and the source. */
        QUORUM_CUT
    }

    static Mix draw(RandomGenerator random) {
        int nodes = pick(random, List.of(1, 3));
        List<Event> weighted = new ArrayList<>(List.of(Event.values()));
        weighted.addAll(List.of(
                Event.LOST_RESPONSE,
                Event.LATE_WRITE,
                Event.SOURCE_ELECTION,
                Event.DISK_FAULT,
                Event.DISK_FAULT,
                Event.DISK_FAULT,
                Event.DISK_FAULT,
                Event.LEADER_MOVE,
                Event.QUORUM_CUT,
                Event.QUORUM_CUT));
        if (nodes == 1) {
            weighted.removeAll(List.of(Event.LEADER_MOVE, Event.QUORUM_CUT));
        }
        return new Mix(
                nodes,
                pick(random, List.of(5, 50, 200)),
                pick(random, List.of(3_000, 10_000, 30_000)),
                pick(random, List.of(1_000, 2_500, 5_000)),
                pick(random, List.of(0.0, 0.02, 0.1)),
                random.nextBoolean(),
                random.nextInt(4) > 0 ? Ending.DRAIN : pick(random, List.of(Ending.FAILOVER, Ending.STOP)),
                Stream.generate(() -> pick(random, weighted))
                        .limit(random.nextInt(2, 6))
                        .toList());
    }

    static <T> T pick(RandomGenerator random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
