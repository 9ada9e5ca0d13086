package io.kagami.sim.push;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The cluster, the data and the faults of a seed with a relay.
 *
 * @param stuckTopic whether the buffer also mirrors a large topic that nobody pushes
 * @param startOffset of the first partition on the source
 * @param failsOver whether the source dies instead of being drained
 */
record RelayMix(
        int nodes,
        boolean buffer,
        boolean stuckTopic,
        boolean compacted,
        int startOffset,
        double holes,
        double expiryChecks,
        int replicationMsMax,
        Hazard hazard,
        List<Event> events,
        boolean failsOver) {
    static final int BUFFER_BYTES = 300_000;

    /** What may fail a partition. */
    enum Hazard {
        NONE,
        FOREIGN_WRITE,
        TARGET_DATA_LOSS,
        SOURCE_DATA_LOSS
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
        POWER_FAILURE,
        LEADER_MOVE,
        PROCESS_PAUSE,
        ISOLATION,
        QUORUM_CUT,
        SOURCE_ELECTION,
        SOURCE_OUTAGE,
        SOURCE_DELETION,
        /** The source deletes records that the mirror has not fetched. */
        RETENTION_GAP,
        ADDED_PARTITION,
        PAUSED_MIRROR,
        PAUSED_PUSH,
        OFF_AND_ON;

        /** Whether it needs the source, whose applications and operator rest from the drain on. */
        boolean changesSource() {
            return this == SOURCE_DELETION || this == RETENTION_GAP || this == ADDED_PARTITION || this == PAUSED_MIRROR;
        }
    }

    /** Every third seed has a buffer. */
    static RelayMix draw(long seed, RandomGenerator random) {
        boolean buffer = seed % 3 == 0;
        int nodes = buffer ? 1 : Mix.pick(random, List.of(1, 3));
        List<Event> weighted = new ArrayList<>(List.of(Event.values()));
        weighted.addAll(List.of(Event.ADDED_PARTITION, Event.SOURCE_DELETION, Event.KILL, Event.POWER_FAILURE));
        weighted.replaceAll(event ->
                nodes == 1 && (event == Event.LEADER_MOVE || event == Event.QUORUM_CUT) ? Event.POWER_FAILURE : event);
        return new RelayMix(
                nodes,
                buffer,
                buffer && random.nextBoolean(),
                random.nextInt(4) == 0,
                Mix.pick(random, List.of(0, 0, 7, 10_100)),
                Mix.pick(random, List.of(0.0, 0.1)),
                Mix.pick(random, List.of(0.0, 0.3, 1.0)),
                Mix.pick(random, List.of(5, 50, 200)),
                random.nextBoolean() ? Hazard.NONE : Mix.pick(random, List.of(Hazard.values())),
                Stream.generate(() -> Mix.pick(random, weighted))
                        .limit(random.nextInt(3, 8))
                        .toList(),
                !buffer && random.nextBoolean());
    }

    Map<String, String> serverSettings() {
        return buffer ? Map.of("mirror.buffer.bytes", Integer.toString(BUFFER_BYTES)) : Map.of();
    }

    Map<String, String> topicConfigs() {
        return compacted
                ? Map.of("cleanup.policy", "compact,delete", "segment.ms", "200", "min.cleanable.dirty.ratio", "0.01")
                : Map.of("retention.ms", "900000000");
    }
}
