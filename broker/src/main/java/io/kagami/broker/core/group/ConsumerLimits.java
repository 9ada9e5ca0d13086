package io.kagami.broker.core.group;

import io.kagami.broker.core.group.assign.Assignor;
import java.util.List;
import java.util.Map;

/**
 * Times and bounds of the groups of the consumer protocol. Kafka's names: group.consumer.session.timeout.ms and so on; a group may have
 * its own times.
 *
 * @param session until a member that is not heard of is dropped
 * @param heartbeat how often members are told to say something
 * @param assignmentInterval least time between two assignments of one group
 * @param membersMax members of one group
 * @param assignors those that members may ask for; the first is used where nobody asks
 * @param settings those of the other kinds of groups
 */
public record ConsumerLimits(
        Span session,
        Span heartbeat,
        Span assignmentInterval,
        int membersMax,
        List<Assignor> assignors,
        MigrationPolicy migration,
        GroupSettings settings) {
    /** Names of a group's own settings. */
    public static final String SESSION = "consumer.session.timeout.ms";

    public static final String HEARTBEAT = "consumer.heartbeat.interval.ms";
    public static final String ASSIGNMENT_INTERVAL = "consumer.assignment.interval.ms";

    public static final ConsumerLimits DEFAULT = new ConsumerLimits(
            new Span(45_000, 45_000, 60_000),
            new Span(5_000, 5_000, 15_000),
            new Span(1_000, 0, 15_000),
            Integer.MAX_VALUE,
            List.of(Assignor.UNIFORM, Assignor.RANGE),
            MigrationPolicy.BIDIRECTIONAL);

    /**
     * A time in milliseconds, and what a group may choose instead.
     *
     * @param usual for groups without their own
     */
    public record Span(int usual, int min, int max) {
        public Span {
            if (min < 0 || min > usual || usual > max) {
                throw new IllegalArgumentException(
                        "must lie between its minimum " + min + " and its maximum " + max + ", not " + usual);
            }
        }

        /** @param own the group's setting or null; out of range after the bounds were changed, it is taken to the nearest */
        public int of(String own) {
            return own == null ? usual : Math.max(min, Math.min(max, Integer.parseInt(own.trim())));
        }
    }

    public ConsumerLimits {
        if (heartbeat.usual() >= session.usual()) {
            throw new IllegalArgumentException("group.consumer.heartbeat.interval.ms must be below"
                    + " group.consumer.session.timeout.ms, not " + heartbeat.usual() + " and " + session.usual());
        }
        if (membersMax < 1) {
            throw new IllegalArgumentException("group.consumer.max.size must be at least 1");
        }
        if (assignors.isEmpty()) {
            throw new IllegalArgumentException("group.consumer.assignors must name one at least");
        }
    }

    public ConsumerLimits(
            Span session,
            Span heartbeat,
            Span assignmentInterval,
            int membersMax,
            List<Assignor> assignors,
            MigrationPolicy migration) {
        this(session, heartbeat, assignmentInterval, membersMax, assignors, migration, GroupSettings.DEFAULT);
    }

    public int sessionMs(Map<String, String> own) {
        return session.of(own.get(SESSION));
    }

    public int heartbeatMs(Map<String, String> own) {
        return heartbeat.of(own.get(HEARTBEAT));
    }

    public int assignmentIntervalMs(Map<String, String> own) {
        return assignmentInterval.of(own.get(ASSIGNMENT_INTERVAL));
    }

    /** Null when it is none of those allowed. */
    public Assignor assignor(String name) {
        return assignors.stream()
                .filter(assignor -> assignor.kafkaName().equals(name))
                .findFirst()
                .orElse(null);
    }
}
