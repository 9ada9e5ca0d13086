package io.kagami.broker.core.group;

import io.kagami.broker.core.group.ConsumerLimits.Span;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigDef.Validator;

/** The configs of a group. A broker's default for one has the same name behind {@code group.}. */
public enum GroupKey {
    CONSUMER_SESSION(
            ConsumerLimits.SESSION,
            ConsumerLimits.DEFAULT.session(),
            "Time without a heartbeat after which a member is removed from the group."),
    CONSUMER_HEARTBEAT(
            ConsumerLimits.HEARTBEAT,
            ConsumerLimits.DEFAULT.heartbeat(),
            "Interval between the heartbeats of a member."),
    CONSUMER_ASSIGNMENT_INTERVAL(
            ConsumerLimits.ASSIGNMENT_INTERVAL,
            ConsumerLimits.DEFAULT.assignmentInterval(),
            "Minimum time between two assignment computations."),
    SHARE_SESSION(
            "share.session.timeout.ms",
            new Span(45_000, 45_000, 60_000),
            "Time without a heartbeat after which a member is removed from the share group."),
    SHARE_HEARTBEAT(
            "share.heartbeat.interval.ms",
            new Span(5_000, 5_000, 15_000),
            "Interval between the heartbeats of a share consumer."),
    SHARE_ASSIGNMENT_INTERVAL(
            "share.assignment.interval.ms",
            new Span(1_000, 0, 15_000),
            "No effect: each heartbeat gets the current assignment."),
    SHARE_LOCK_DURATION(
            "share.record.lock.duration.ms",
            new Span(30_000, 15_000, 60_000),
            "Time after which an unacknowledged record is delivered again."),
    SHARE_DELIVERY_LIMIT(
            "share.delivery.count.limit", new Span(5, 2, 10), "Number of deliveries after which a record is archived."),
    SHARE_RECORD_LOCKS(
            "share.partition.max.record.locks",
            new Span(2_000, 100, 4_000),
            "Number of offsets of a partition that may be in flight."),
    SHARE_RENEW(
            "share.renew.acknowledge.enable",
            ConfigDef.Type.BOOLEAN,
            "true",
            (key, value) -> {},
            "Whether a share consumer may renew its locks."),
    SHARE_RESET(
            "share.auto.offset.reset",
            ConfigDef.Type.STRING,
            "latest",
            OffsetReset::validate,
            "Where a share group starts in a partition: latest, earliest or by_duration:PnDTnHnMn.nS."),
    SHARE_ISOLATION(
            "share.isolation.level",
            ConfigDef.Type.STRING,
            "read_uncommitted",
            ValidString.in("read_committed", "read_uncommitted"),
            "Whether a share group skips the records of aborted transactions."),
    STREAMS_SESSION(
            "streams.session.timeout.ms",
            new Span(45_000, 45_000, 60_000),
            "Time without a heartbeat after which a member is removed from the streams group."),
    STREAMS_HEARTBEAT(
            "streams.heartbeat.interval.ms",
            new Span(5_000, 5_000, 15_000),
            "Interval between the heartbeats of a member of the streams group."),
    STREAMS_ASSIGNMENT_INTERVAL(
            "streams.assignment.interval.ms",
            new Span(1_000, 0, 15_000),
            "Minimum time between two computations of the task assignment."),
    STREAMS_INITIAL_DELAY(
            "streams.initial.rebalance.delay.ms",
            new Span(3_000, 0, Integer.MAX_VALUE),
            "Time for which an empty streams group waits for further members before it assigns tasks."),
    STREAMS_STANDBYS(
            "streams.num.standby.replicas", new Span(0, 0, 2), "Number of standby tasks for each task with state."),
    STREAMS_TASK_OFFSET_INTERVAL(
            "streams.task.offset.interval.ms",
            new Span(60_000, 15_000, Integer.MAX_VALUE),
            "Interval at which members report the offsets of their tasks."),
    STREAMS_RECOVERY_LAG(
            "streams.acceptable.recovery.lag",
            ConfigDef.Type.LONG,
            "10000",
            ConfigDef.Range.atLeast(0),
            "Lag up to which members count a task as caught up. The assignor does not use it."),
    STREAMS_RACK_TAGS(
            "streams.rack.aware.assignment.tags",
            ConfigDef.Type.LIST,
            "",
            ConfigDef.ValidList.anyNonDuplicateValues(true, false),
            "Client tags that every member should have. As in Kafka, the assignor does not use them."),
    STREAMS_ASSIGNOR(
            "streams.assignor.name",
            ConfigDef.Type.STRING,
            GroupKey.STICKY_ASSIGNOR,
            ValidString.in(GroupKey.STICKY_ASSIGNOR),
            "The task assignor. Only sticky exists.");

    public static final String STICKY_ASSIGNOR = "sticky";

    /** Each heartbeat interval, and the session timeout that it must be below. */
    public static final Map<GroupKey, GroupKey> SESSIONS_BY_HEARTBEAT = Map.of(
            CONSUMER_HEARTBEAT, CONSUMER_SESSION, SHARE_HEARTBEAT, SHARE_SESSION, STREAMS_HEARTBEAT, STREAMS_SESSION);

    /** As in Kafka, a group's description has these only if the group sets them. */
    public static final Set<GroupKey> INTERNAL = Set.of(STREAMS_TASK_OFFSET_INTERVAL, STREAMS_RECOVERY_LAG);

    private final String key;
    private final ConfigDef.Type type;
    private final String defaultValue;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Span span;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Validator validator;

    private final String doc;

    GroupKey(String key, Span span, String doc) {
        this(key, ConfigDef.Type.INT, Integer.toString(span.usual()), span, (name, value) -> {}, doc);
    }

    GroupKey(String key, ConfigDef.Type type, String defaultValue, Validator validator, String doc) {
        this(key, type, defaultValue, null, validator, doc);
    }

    GroupKey(String key, ConfigDef.Type type, String defaultValue, Span span, Validator validator, String doc) {
        this.key = key;
        this.type = type;
        this.defaultValue = defaultValue;
        this.span = span;
        this.validator = validator;
        this.doc = doc;
    }

    public static Optional<GroupKey> find(String key) {
        return Stream.of(values()).filter(each -> each.key.equals(key)).findFirst();
    }

    public String key() {
        return key;
    }

    public ConfigDef.Type type() {
        return type;
    }

    public String defaultValue() {
        return defaultValue;
    }

    public String doc() {
        return doc;
    }

    /** The default and the bounds of a broker that sets none; null unless the broker has keys for them. */
    public Span span() {
        return span;
    }

    public String brokerKey() {
        return "group." + key;
    }

    public String minKey() {
        return "group." + key.replaceFirst("\\.", ".min.");
    }

    public String maxKey() {
        return this == STREAMS_STANDBYS
                ? "group.streams.max.standby.replicas"
                : "group." + key.replaceFirst("\\.", ".max.");
    }

    /** @throws ConfigException if the value is invalid, apart from the broker's bounds */
    public Object parse(String value) {
        Object parsed = ConfigDef.parseType(key, value, type);
        validator.ensureValid(key, parsed);
        return parsed;
    }

    /** The value as Kafka prints it. */
    public String normalized(String value) {
        return ConfigDef.convertToString(parse(value), type);
    }
}
