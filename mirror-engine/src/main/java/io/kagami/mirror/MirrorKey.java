package io.kagami.mirror;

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

/** One key of a mirror's configuration: its default, and what it is for. {@link MirrorConfig} checks the values; the table in the README is made of these. */
public enum MirrorKey {
    BOOTSTRAP_SERVERS(
            "bootstrap.servers",
            "",
            ConfigDef.Type.LIST,
            "brokers of the source, HOST:PORT, separated by commas; needed"),
    SOURCE_CLUSTER_ID(
            "source.cluster.id",
            "",
            ConfigDef.Type.STRING,
            "the only cluster that is mirrored from; filled in with the id of the one that answers first"),
    SECURITY_PROTOCOL(
            "security.protocol",
            "PLAINTEXT",
            ConfigDef.Type.STRING,
            "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL; Kafka's ssl.* and sasl.* client keys apply"),
    REQUEST_TIMEOUT(
            "request.timeout.ms", "30000", ConfigDef.Type.INT, "a request without an answer is given up after this"),
    SOCKET_TIMEOUT(
            "socket.timeout.ms",
            "",
            ConfigDef.Type.INT,
            "replaces request.timeout.ms for Fetch requests; empty = request.timeout.ms"),
    SETUP_TIMEOUT(
            "socket.connection.setup.timeout.ms",
            "10000",
            ConfigDef.Type.LONG,
            "time limit for opening a connection, including DNS, TLS and SASL"),
    IDLE(
            "connections.max.idle.ms",
            "600000",
            ConfigDef.Type.LONG,
            "a connection to the source that is not used for so long is closed; -1 = never"),
    RECEIVE_BUFFER(
            "socket.receive.buffer.bytes",
            "-1",
            ConfigDef.Type.INT,
            "receive buffer of a connection; -1 = the system decides"),
    FETCH_WAIT("fetch.wait.max.ms", "1000", ConfigDef.Type.INT, "how long the source may wait for fetch.min.bytes"),
    FETCH_MIN("fetch.min.bytes", "1", ConfigDef.Type.INT, "bytes that are worth an answer"),
    FETCH_RESPONSE("fetch.response.max.bytes", "10485760", ConfigDef.Type.INT, "most bytes of one answer"),
    FETCH_PARTITION(
            "fetch.max.bytes",
            "1048576",
            ConfigDef.Type.INT,
            "most bytes of one partition in it; a larger first batch still passes"),
    FETCH_BACKOFF("fetch.backoff.ms", "1000", ConfigDef.Type.INT, "wait after the source has refused a fetch"),
    THROTTLE_RATE(
            "throttle.rate",
            "",
            ConfigDef.Type.LONG,
            "bytes per second over all connections of the mirror; empty = no limit"),
    TOPICS_INCLUDE(
            "topics.include",
            "",
            ConfigDef.Type.LIST,
            "patterns (RE2) of topics that start by themselves, also those that were deleted here; not set = only those"
                    + " that are started by name"),
    TOPICS_EXCLUDE(
            "topics.exclude",
            "__.*",
            ConfigDef.Type.LIST,
            "patterns of topics that are never mirrored; one that runs when it begins to match is paused"),
    PRIORITY_TOPICS(
            "priority.topics",
            "",
            ConfigDef.Type.LIST,
            "patterns of topics that catch up first: while one of them is behind, no other is fetched"),
    PROPERTIES_EXCLUDE(
            "topic.properties.exclude",
            "follower.replication.throttled.replicas,leader.replication.throttled.replicas,"
                    + "unclean.leader.election.enable,"
                    + "min.insync.replicas,mirror.replication.throttled.replicas,"
                    + "mirror.unclean.leader.election.enable,mirror.support.unclean.leader.election",
            ConfigDef.Type.LIST,
            "names or patterns of topic configs that are not synced and can be set on the destination"),
    CONFIG_DESTRUCTIVE(
            "config.sync.destructive",
            "hold",
            ConfigDef.Type.STRING,
            "hold = settings of the source that may remove records here wait for --recover --accept-config; apply"),
    RETENTION_GAP(
            "retention.gap.policy",
            "continue",
            ConfigDef.Type.STRING,
            "when the source deleted records before they were copied: continue at its start, or halt"),
    BAD_BATCH(
            "bad.batch.policy",
            "halt",
            ConfigDef.Type.STRING,
            "when a batch is damaged at the source: halt = the partition fails; quarantine = its bytes are kept in a file"
                    + " and the mirror goes on after it"),
    SALVAGE(
            "salvage",
            "true",
            ConfigDef.Type.BOOLEAN,
            "keep the bytes of records that are cut, in files below salvage"),
    GROUPS_INCLUDE(
            "groups.include", ".*", ConfigDef.Type.LIST, "patterns of groups whose committed offsets are taken over"),
    GROUPS_EXCLUDE("groups.exclude", "", ConfigDef.Type.LIST, "patterns of groups that are left out"),
    GROUPS_INTERVAL(
            "groups.sync.interval.ms",
            "",
            ConfigDef.Type.INT,
            "how often that is done; empty = as mirror.metadata.refresh.interval.ms of the broker");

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
