package io.kagami.mirror.config;

import io.kagami.mirror.core.StartedTopics;
import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.security.SecurityKeys;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;

/** One key of a mirror's configuration: its default, and what it is for. {@link MirrorConfig} checks the values; docs/reference/configuration.md is generated from these. */
public enum MirrorKey {
    BOOTSTRAP_SERVERS(
            "bootstrap.servers",
            "",
            ConfigDef.Type.LIST,
            "Comma-separated HOST:PORT addresses of source brokers. Required."),
    SOURCE_CLUSTER_ID(
            "source.cluster.id",
            "",
            ConfigDef.Type.STRING,
            "The cluster ID that the source must have. If unset, it is pinned to the first cluster that responds."),
    SECURITY_PROTOCOL(
            "security.protocol",
            "PLAINTEXT",
            ConfigDef.Type.STRING,
            "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL. Kafka's ssl.* and sasl.* client keys apply."),
    REQUEST_TIMEOUT(
            "request.timeout.ms", "30000", ConfigDef.Type.INT, "Maximum time to wait for a response from the source."),
    SOCKET_TIMEOUT(
            "socket.timeout.ms",
            "",
            ConfigDef.Type.INT,
            "Timeout for Fetch requests. If empty, request.timeout.ms applies."),
    SETUP_TIMEOUT(
            "socket.connection.setup.timeout.ms",
            "10000",
            ConfigDef.Type.LONG,
            "Timeout for opening a connection, including DNS, TLS and SASL."),
    IDLE(
            "connections.max.idle.ms",
            "600000",
            ConfigDef.Type.LONG,
            "Idle connections to the source are closed after this time. -1 keeps them open."),
    RECEIVE_BUFFER(
            "socket.receive.buffer.bytes",
            "-1",
            ConfigDef.Type.INT,
            "Socket receive buffer size. -1 uses the operating system default."),
    FETCH_WAIT(
            "fetch.wait.max.ms",
            "1000",
            ConfigDef.Type.INT,
            "Maximum time that the source waits for fetch.min.bytes before it responds."),
    FETCH_MIN(
            "fetch.min.bytes",
            "1",
            ConfigDef.Type.INT,
            "Minimum bytes that the source accumulates for a fetch response."),
    FETCH_RESPONSE("fetch.response.max.bytes", "10485760", ConfigDef.Type.INT, "Maximum size of a fetch response."),
    FETCH_PARTITION(
            "fetch.max.bytes",
            "1048576",
            ConfigDef.Type.INT,
            "Maximum bytes per partition in a fetch response. A larger first batch is still returned. If unset, a catch-up requests up to 8 MiB."),
    FETCH_BACKOFF(
            "fetch.backoff.ms",
            "1000",
            ConfigDef.Type.INT,
            "Time to wait before retrying a fetch that the source rejected."),
    THROTTLE_RATE(
            "throttle.rate",
            "",
            ConfigDef.Type.LONG,
            "Maximum bytes per second across all connections of the mirror. If empty, there is no limit."),
    TOPICS_INCLUDE(
            "topics.include",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions (RE2) for topics to mirror automatically, including topics deleted "
                    + "on the destination. kagami mirrors start selects further ones."),
    TOPICS_STARTED(
            StartedTopics.CONFIG,
            "",
            ConfigDef.Type.LIST,
            "The patterns of kagami mirrors start, which stores them here so that they select later topics too. An entry after `!` leaves topics out, "
                    + "and the last entry that matches a destination name decides. An empty value says that only named topics are mirrored."),
    TOPICS_EXCLUDE(
            "topics.exclude",
            ClusterTopics.PATTERN,
            ConfigDef.Type.LIST,
            "Regular expressions for topics that are never mirrored, by default those of the cluster itself. An active "
                    + "mirror topic that begins to match is paused, unless it is forwarded."),
    TOPICS_PREFIX(
            "topics.prefix",
            "",
            ConfigDef.Type.STRING,
            "Text that the destination puts before each topic name, such as `eu.`. Filters match the source's names. "
                    + "It turns the ACL sync off, and cannot change while the mirror has topics."),
    START_POSITION(
            "topics.start.position",
            "earliest",
            ConfigDef.Type.STRING,
            "Where the copy of a new mirror topic begins: earliest, latest, an ISO-8601 time or epoch milliseconds. "
                    + "Earlier records are not copied. A change does not affect existing topics."),
    START_OFFSETS(
            "topics.start.offsets",
            "",
            ConfigDef.Type.LIST,
            "Replaces topics.start.position for single topics. Each entry has a topic and the first offset of each partition, such as orders:100:250."),
    PRIORITY_TOPICS(
            "priority.topics",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions for topics that catch up first. While one of them lags, other topics are not fetched."),
    PUSH_READ_TOPICS(
            "push.read.topics",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions for topics that consumers read on the target during their push. "
                    + "From then on, their unused offsets become markers, which is slower, instead of records that a consumer would get."),
    TOPICS_OFFLOAD(
            "topics.offload",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions for mirror topics that get remote.storage.enable=true, unless they are compacted or have their own value. "
                    + "A topic that no longer matches keeps it."),
    PROPERTIES_EXCLUDE(
            "topic.properties.exclude",
            "follower.replication.throttled.replicas,leader.replication.throttled.replicas,"
                    + "unclean.leader.election.enable,"
                    + "min.insync.replicas,mirror.replication.throttled.replicas,"
                    + "mirror.unclean.leader.election.enable,mirror.support.unclean.leader.election",
            ConfigDef.Type.LIST,
            "Names or regular expressions for topic configs that are not synced and can be set on the destination."),
    CONFIG_DESTRUCTIVE(
            "config.sync.destructive",
            "hold",
            ConfigDef.Type.STRING,
            "Handling of source config changes that may delete destination records: hold waits for "
                    + "kagami mirrors accept or kept.retention.ms; apply syncs them without confirmation."),
    KEPT_RETENTION(
            "kept.retention.ms",
            "",
            ConfigDef.Type.LONG,
            "Time after which the mirror accepts a change of the source by itself, and deletes the records that it has kept. "
                    + "It counts only while the source responds. At least 10000. If empty, nothing expires."),
    KEPT_EXEMPT(
            "kept.exempt", "", ConfigDef.Type.LIST, "Regular expressions for topics whose kept records never expire."),
    RETENTION_GAP(
            "retention.gap.policy",
            "continue",
            ConfigDef.Type.STRING,
            "Action when the source deletes records before they are mirrored: continue resumes"
                    + " at the source log start offset; halt fails the partition."),
    BAD_BATCH(
            "bad.batch.policy",
            "halt",
            ConfigDef.Type.STRING,
            "Action on a corrupt source batch: halt fails the partition; "
                    + "quarantine saves the batch to a file and skips it."),
    SALVAGE(
            "salvage",
            "true",
            ConfigDef.Type.BOOLEAN,
            "Whether to keep truncated records, and those that the source purges."),
    FAILOVER_MODE(
            "failover.mode",
            "",
            ConfigDef.Type.STRING,
            "The failover that runs unless a flag chooses another: covered sets groups back to offsets whose output is mirrored; "
                    + "latest leaves them at their latest synced offsets; consistent goes back to a cut, and refuses without one. "
                    + "If it is not set, a mirror with transactions keeps a cut, and the failover is consistent where possible, and otherwise covered."),
    FAILOVER_GAP(
            "failover.offset.gap",
            "",
            ConfigDef.Type.STRING,
            "The offsets that a failover skips unless it has --offset-gap: none, auto or a number. If it is not set, it skips an estimate unless the source confirms that nothing is lost."),
    FAILOVER_CONSISTENT(
            "failover.consistent",
            "",
            ConfigDef.Type.BOOLEAN,
            "Whether to keep a cut. If it is not set, that follows from failover.mode. A cut needs READ on the source's __consumer_offsets and __transaction_state."),
    CUT_STALL(
            "failover.consistent.stall.ms",
            "3600000",
            ConfigDef.Type.INT,
            "A cut that has not advanced for this long while the source was reachable is discarded, so that retention and compaction can continue."),
    GROUPS_INCLUDE(
            "groups.include",
            ".*",
            ConfigDef.Type.LIST,
            "Regular expressions for groups whose committed offsets are synced."),
    ACLS_INCLUDE(
            "acls.include",
            "*",
            ConfigDef.Type.STRING,
            "ACLs to sync, as rules `resourceType;resourceName;operation;permissionType;principal;host` separated by `||`."),
    ACLS_EXCLUDE(
            "acls.exclude",
            "",
            ConfigDef.Type.STRING,
            "ACLs that are neither added nor deleted, in the syntax of acls.include. `*` turns the ACL sync off, and lets a cluster without an authorizer copy a protected source."),
    PRINCIPAL_MAP(
            "acls.principal.map",
            "",
            ConfigDef.Type.STRING,
            "The names that the source's principals have on the destination, as entries `User:sa-123 -> User:billing` separated by `;`. A group or an account can have several entries."),
    LOGINS_EXCLUDE(
            "logins.exclude",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions for users, with or without `User:`, that need not log in after a failover. `.*` turns the check of logins off."),
    QUOTAS_SYNC(
            "quotas.sync",
            "false",
            ConfigDef.Type.BOOLEAN,
            "Whether to sync client quotas. Changing it needs ALTER_CONFIGS on the cluster, and the sync needs DESCRIBE_CONFIGS on the source's."),
    GROUPS_EXCLUDE(
            "groups.exclude",
            "",
            ConfigDef.Type.LIST,
            "Regular expressions for groups whose committed offsets are not synced."),
    SHARE_ACKNOWLEDGEMENTS(
            "groups.share.acknowledgements",
            "true",
            ConfigDef.Type.BOOLEAN,
            "Whether to copy the acknowledgements and delivery counts of share groups, and not only their start offsets. They are copied only if the source grants CLUSTER_ACTION."),
    GROUPS_INTERVAL(
            "groups.sync.interval.ms",
            "",
            ConfigDef.Type.INT,
            "Interval between group offset syncs. If empty, the broker's mirror.metadata.refresh.interval.ms applies if it is set; otherwise 5 s, and up to 60 s in a large mirror.");

    private static final Map<String, MirrorKey> BY_NAME = Collections.unmodifiableMap(Arrays.stream(values())
            .collect(Collectors.toMap(MirrorKey::key, Function.identity(), (a, b) -> a, LinkedHashMap::new)));

    private final String key;
    private final String fallback;
    private final ConfigDef.Type type;
    private final String doc;

    MirrorKey(String key, String fallback, ConfigDef.Type type, String doc) {
        this.key = key;
        this.fallback = fallback;
        this.type = type;
        this.doc = doc;
    }

    public String key() {
        return key;
    }

    /** Value when it is not set; empty when there is none. */
    public String fallback() {
        return fallback;
    }

    public ConfigDef.Type type() {
        return type;
    }

    public String doc() {
        return doc;
    }

    /** By name, in the order of the table. */
    public static Map<String, MirrorKey> byName() {
        return BY_NAME;
    }

    /** Every key that a mirror accepts: these, and Kafka's security keys. */
    public static Set<String> allNames() {
        Set<String> names = new TreeSet<>(BY_NAME.keySet());
        names.addAll(SecurityKeys.names());
        return names;
    }
}
