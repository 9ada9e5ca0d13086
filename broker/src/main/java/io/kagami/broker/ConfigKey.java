package io.kagami.broker;

import io.kagami.broker.api.TopicConfigs;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/** One key of the configuration file: its default, how a value is checked, and what it is for. The table in the README is made of these. */
enum ConfigKey {
    NODE_ID("node.id", "1", 0, Integer.MAX_VALUE, "id of this broker"),
    CLUSTER_ID("cluster.id", "", "id of a new cluster; empty = made at first start"),
    LISTENERS("listeners", "PLAINTEXT://127.0.0.1:9092", "name://host:port, comma separated; port 0 = any free port"),
    ADVERTISED_LISTENERS("advertised.listeners", "", "what clients are told to connect to; empty = the listeners"),
    SECURITY_MAP("listener.security.protocol.map", "", "name:PLAINTEXT for listeners of other names"),
    ALLOW_PLAINTEXT(
            "allow.plaintext", "false", "true; false", "permits a plaintext listener that other machines can reach"),
    LOG_DIRS("log.dirs", "", "the data directories, comma separated, best each on a disk of its own; needed"),
    LOG_DIR("log.dir", "", "the same where log.dirs is not set"),
    METADATA_LOG_DIR(
            "metadata.log.dir", "", "directory of the metadata log; empty = cluster_metadata in the first of log.dirs"),
    RECOVERY_THREADS(
            "num.recovery.threads.per.data.dir",
            "2",
            1,
            1024,
            "logs of one data directory that are opened at the same time; a stop closes at least 8 at once"),
    NUM_PARTITIONS("num.partitions", "1", 1, 100_000, "partitions of a topic created without a count"),
    REPLICATION_FACTOR("default.replication.factor", "1", 1, 32_767, "replication factor of such a topic"),
    AUTO_CREATE(
            "auto.create.topics.enable",
            "true",
            "true; false",
            "create a topic when a client that allows it asks for it"),
    DELETE_TOPICS("delete.topic.enable", "true", "true; false", "whether clients may delete topics"),
    REQUEST_BYTES(
            "socket.request.max.bytes", "104857600", 1024, Integer.MAX_VALUE, "largest request; never above 1 GiB"),
    SEND_BUFFER(
            "socket.send.buffer.bytes",
            "262144",
            -1,
            Integer.MAX_VALUE,
            "send buffer of a client's socket; -1 = the system decides; larger for consumers far away"),
    RECEIVE_BUFFER(
            "socket.receive.buffer.bytes",
            "-1",
            -1,
            Integer.MAX_VALUE,
            "receive buffer of a client's socket; -1 = the system decides"),
    MESSAGE_BYTES(
            "message.max.bytes",
            "1048588",
            0,
            Integer.MAX_VALUE,
            "largest batch of a producer; default of max.message.bytes"),
    DECOMPRESSED_BYTES(
            "max.decompressed.message.bytes",
            "2147483639",
            1,
            2_147_483_639,
            "largest record in a compressed batch of a producer; default of the same key of topics"),
    FETCH_BYTES(
            "fetch.max.bytes",
            "57671680",
            1024,
            Integer.MAX_VALUE,
            "most bytes of one fetch answer; never above 1 GiB"),
    SEGMENT_BYTES("log.segment.bytes", "1073741824", 1 << 20, Integer.MAX_VALUE, "default of segment.bytes"),
    COMPRESSION_TYPE(
            "compression.type",
            "producer",
            "uncompressed; zstd; lz4; snappy; gzip; producer",
            "default of compression.type of topics; producer = as it comes"),
    COMPRESSION_GZIP_LEVEL(
            "compression.gzip.level", "-1", "-1; 1; 2; 3; 4; 5; 6; 7; 8; 9", "default of the same key of topics"),
    COMPRESSION_LZ4_LEVEL("compression.lz4.level", "9", 1, 17, "default of the same key of topics"),
    COMPRESSION_ZSTD_LEVEL("compression.zstd.level", "3", -131_072, 22, "default of the same key of topics"),
    ROLL_MS("log.roll.ms", "604800000", 1, Long.MAX_VALUE, "default of segment.ms"),
    INDEX_INTERVAL("log.index.interval.bytes", "4096", 0, Integer.MAX_VALUE, "default of index.interval.bytes"),
    INDEX_BYTES("log.index.size.max.bytes", "10485760", 12, Integer.MAX_VALUE, "default of segment.index.bytes"),
    FLUSH_MESSAGES(
            "log.flush.interval.messages",
            "9223372036854775807",
            1,
            Long.MAX_VALUE,
            "default of flush.messages: records appended before they are forced to disk"),
    FLUSH_MS(
            "log.flush.interval.ms",
            "9223372036854775807",
            0,
            Long.MAX_VALUE,
            "default of flush.ms: how long appended records may wait to be forced to disk"),
    CLEANUP_POLICY(
            "log.cleanup.policy",
            "delete",
            "delete; compact; compact,delete; delete,compact",
            "default of cleanup.policy"),
    RETENTION_HOURS("log.retention.hours", "168", -1, Integer.MAX_VALUE, "default of retention.ms, in hours"),
    RETENTION_MINUTES("log.retention.minutes", "", "the same in minutes; wins over hours"),
    RETENTION_MS("log.retention.ms", "", "the same in milliseconds; wins over both"),
    RETENTION_BYTES("log.retention.bytes", "-1", -1, Long.MAX_VALUE, "default of retention.bytes"),
    RETENTION_CHECK(
            "log.retention.check.interval.ms",
            "300000",
            1,
            Long.MAX_VALUE / 2,
            "how often old segments are looked for"),
    DELETE_DELAY("log.segment.delete.delay.ms", "60000", 0, Long.MAX_VALUE, "default of file.delete.delay.ms"),
    ROLL_JITTER("log.roll.jitter.ms", "0", 0, Long.MAX_VALUE, "default of segment.jitter.ms"),
    PREALLOCATE("log.preallocate", "false", "true; false", "default of preallocate"),
    MIN_IN_SYNC(
            "min.insync.replicas",
            "1",
            1,
            Integer.MAX_VALUE,
            "default of the same key of topics; holds up nobody, as there is one replica"),
    UNCLEAN_ELECTION(
            "unclean.leader.election.enable",
            "false",
            "true; false",
            "default of the same key of topics; there is nothing to elect with one replica"),
    CLEANER_ENABLE("log.cleaner.enable", "true", "true; false", "compact topics whose cleanup.policy says so"),
    CLEANER_THREADS("log.cleaner.threads", "1", 1, 64, "threads that compact"),
    CLEANER_RATE(
            "log.cleaner.io.max.bytes.per.second",
            "1.7976931348623157E308",
            1.0,
            Double.MAX_VALUE,
            "bytes that compaction reads and writes per second, over all threads"),
    CLEANER_MAP(
            "log.cleaner.dedupe.buffer.size",
            "134217728",
            1 << 20,
            Long.MAX_VALUE,
            "memory for the keys of a compaction, over all threads; 24 bytes a key, taken while one runs"),
    CLEANER_MAP_LOAD(
            "log.cleaner.io.buffer.load.factor", "0.9", 0.05, 0.99, "part of that memory that may be filled with keys"),
    CLEANER_BUFFER(
            "log.cleaner.io.buffer.size",
            "524288",
            8192,
            1 << 30,
            "memory for reading and writing in compaction, over all threads; at most 32 MiB for each"),
    CLEANER_BACKOFF(
            "log.cleaner.backoff.ms", "15000", 0, Integer.MAX_VALUE, "wait before looking again when nothing is dirty"),
    CLEANER_RATIO("log.cleaner.min.cleanable.ratio", "0.5", 0.0, 1.0, "default of min.cleanable.dirty.ratio"),
    CLEANER_DELETE_RETENTION(
            "log.cleaner.delete.retention.ms", "86400000", 0, Long.MAX_VALUE, "default of delete.retention.ms"),
    CLEANER_MIN_LAG("log.cleaner.min.compaction.lag.ms", "0", 0, Long.MAX_VALUE, "default of min.compaction.lag.ms"),
    CLEANER_MAX_LAG(
            "log.cleaner.max.compaction.lag.ms",
            "9223372036854775807",
            1,
            Long.MAX_VALUE,
            "default of max.compaction.lag.ms"),
    TIMESTAMP_TYPE(
            "log.message.timestamp.type",
            "CreateTime",
            "CreateTime; LogAppendTime",
            "default of message.timestamp.type"),
    TIMESTAMP_BEFORE(
            "log.message.timestamp.before.max.ms",
            "9223372036854775807",
            0,
            Long.MAX_VALUE,
            "default of message.timestamp.before.max.ms"),
    TIMESTAMP_AFTER(
            "log.message.timestamp.after.max.ms",
            "3600000",
            0,
            Long.MAX_VALUE,
            "default of message.timestamp.after.max.ms"),
    PRODUCER_EXPIRY(
            "producer.id.expiration.ms",
            "86400000",
            1,
            Integer.MAX_VALUE,
            "a partition forgets a producer that has been idle for this long, unless it has a transaction open"),
    TRANSACTION_PARTITIONS(
            "transaction.state.log.num.partitions",
            "50",
            1,
            10_000,
            "partitions of __transaction_state when it is created"),
    TRANSACTION_TIMEOUT(
            "transaction.max.timeout.ms",
            "900000",
            1,
            Integer.MAX_VALUE,
            "longest time that a producer may ask for a transaction; one that takes longer is aborted"),
    TRANSACTIONAL_ID_EXPIRATION(
            "transactional.id.expiration.ms",
            "604800000",
            1,
            Integer.MAX_VALUE,
            "a transactional id that has been idle for this long is forgotten"),
    OFFSETS_PARTITIONS(
            "offsets.topic.num.partitions", "50", 1, 10_000, "partitions of __consumer_offsets when it is created"),
    GROUP_MIN_SESSION(
            "group.min.session.timeout.ms", "6000", 0, Integer.MAX_VALUE, "shortest session timeout of a group member"),
    GROUP_MAX_SESSION(
            "group.max.session.timeout.ms",
            "1800000",
            1,
            Integer.MAX_VALUE,
            "longest session timeout of a group member"),
    GROUP_SIZE("group.max.size", "10000", 1, Integer.MAX_VALUE, "members of a group of the classic protocol"),
    GROUP_DELAY(
            "group.initial.rebalance.delay.ms",
            "3000",
            0,
            Integer.MAX_VALUE,
            "how long an empty group waits for more members"),
    CONSUMER_SESSION(
            "group.consumer.session.timeout.ms",
            "45000",
            1,
            Integer.MAX_VALUE,
            "a member of the consumer protocol that is not heard of for this long is dropped; default of"
                    + " consumer.session.timeout.ms of groups"),
    CONSUMER_MIN_SESSION(
            "group.consumer.min.session.timeout.ms",
            "45000",
            1,
            Integer.MAX_VALUE,
            "least that a group may choose for it"),
    CONSUMER_MAX_SESSION(
            "group.consumer.max.session.timeout.ms",
            "60000",
            1,
            Integer.MAX_VALUE,
            "most that a group may choose for it"),
    CONSUMER_HEARTBEAT(
            "group.consumer.heartbeat.interval.ms",
            "5000",
            1,
            Integer.MAX_VALUE,
            "how often such a member is told to say something; default of consumer.heartbeat.interval.ms of groups"),
    CONSUMER_MIN_HEARTBEAT(
            "group.consumer.min.heartbeat.interval.ms",
            "5000",
            1,
            Integer.MAX_VALUE,
            "least that a group may choose for it"),
    CONSUMER_MAX_HEARTBEAT(
            "group.consumer.max.heartbeat.interval.ms",
            "15000",
            1,
            Integer.MAX_VALUE,
            "most that a group may choose for it"),
    CONSUMER_ASSIGNMENT(
            "group.consumer.assignment.interval.ms",
            "1000",
            0,
            Integer.MAX_VALUE,
            "least time between two assignments of a group; default of consumer.assignment.interval.ms of groups"),
    CONSUMER_MIN_ASSIGNMENT(
            "group.consumer.min.assignment.interval.ms",
            "0",
            0,
            Integer.MAX_VALUE,
            "least that a group may choose for it"),
    CONSUMER_MAX_ASSIGNMENT(
            "group.consumer.max.assignment.interval.ms",
            "15000",
            0,
            Integer.MAX_VALUE,
            "most that a group may choose for it"),
    CONSUMER_MAX_SIZE(
            "group.consumer.max.size",
            "2147483647",
            1,
            Integer.MAX_VALUE,
            "members of a group of the consumer protocol"),
    CONSUMER_ASSIGNORS(
            "group.consumer.assignors",
            "uniform,range",
            "assignors that its members may ask for; the first is used where nobody asks"),
    CONSUMER_MIGRATION(
            "group.consumer.migration.policy",
            "bidirectional",
            "which groups with members may change their protocol: bidirectional, upgrade, downgrade or disabled"),
    OFFSET_METADATA("offset.metadata.max.bytes", "4096", 0, 10_922, "longest text beside a committed offset"),
    OFFSETS_RETENTION(
            "offsets.retention.minutes",
            "10080",
            1,
            Integer.MAX_VALUE,
            "committed offsets of a group are dropped when it has had no members for this long"),
    OFFSETS_RETENTION_CHECK(
            "offsets.retention.check.interval.ms",
            "600000",
            1,
            Long.MAX_VALUE,
            "how often committed offsets are looked through for old ones"),
    FETCH_SESSIONS(
            "max.incremental.fetch.session.cache.slots", "1000", 0, 1_000_000, "incremental fetch sessions kept"),
    METRICS_LISTENER(
            "metrics.listener",
            "http://127.0.0.1:9464",
            "address of /metrics and /health; empty = none, port 0 = any free port"),
    NETWORK_THREADS("num.network.threads", "0", 0, 1024, "I/O threads; 0 = one per core"),
    PARTITION_LOOPS("num.partition.loops", "0", 0, 1024, "threads that own the partitions; 0 = one per core"),
    MAX_CONNECTIONS(
            "max.connections",
            "10000",
            1,
            Integer.MAX_VALUE,
            "client connections at a time, as long as the process may open files for them (ulimit -n)"),
    MAX_CONNECTIONS_PER_IP(
            "max.connections.per.ip",
            "2147483647",
            0,
            Integer.MAX_VALUE,
            "the same from one address; those above it are closed"),
    MAX_CONNECTIONS_OVERRIDES(
            "max.connections.per.ip.overrides", "", "hosts with their own limit, host:count, comma separated"),
    MAX_CONNECTION_RATE(
            "max.connection.creation.rate",
            "2147483647",
            1,
            Integer.MAX_VALUE,
            "new connections a second, on average over 10 s; those above it wait"),
    IDLE_MS(
            "connections.max.idle.ms",
            "600000",
            -1,
            Long.MAX_VALUE,
            "a connection without traffic is closed after this; -1 = never"),
    IGNORED_CHANGES(
            "config.changes.ignored",
            "",
            "keys, comma separated, whose changes while the broker ran do not count: the way back in when one of them keeps everybody out"),
    MIRROR_REFRESH(
            "mirror.metadata.refresh.interval.ms",
            "60000",
            100,
            Integer.MAX_VALUE,
            "how often mirrors look at their source's topics"),
    MIRROR_FETCHERS("mirror.num.replica.fetchers", "1", 1, 64, "connections of one mirror to one source broker"),
    MIRROR_RATE(
            "mirror.replication.throttled.rate",
            "9223372036854775807",
            1,
            Long.MAX_VALUE,
            "bytes per second that all mirrors together may receive"),
    MIRROR_RETRY_INITIAL(
            "mirror.failed.retry.initial.backoff.ms",
            "100",
            1,
            Integer.MAX_VALUE,
            "first wait before a failed mirror partition is tried again"),
    MIRROR_RETRY_MAX("mirror.failed.retry.max.backoff.ms", "300000", 1, Integer.MAX_VALUE, "longest such wait"),
    MIRROR_RETRY_ATTEMPTS(
            "mirror.failed.retry.max.attempts",
            "20",
            0,
            Integer.MAX_VALUE,
            "attempts before a failure is final; 0 = never retry"),
    MIRROR_FRAME_BYTES(
            "mirror.fetch.hard.max.bytes", "134217728", 1 << 20, Integer.MAX_VALUE, "largest answer of a source"),
    MIRROR_IN_FLIGHT(
            "mirror.fetch.in.flight.max.bytes",
            "134217728",
            1 << 20,
            Long.MAX_VALUE,
            "bytes fetched and not yet written, over all mirrors"),
    MIRROR_SOURCE_HOSTS(
            "mirror.source.allowed.hosts",
            "",
            "hosts that a source may name as its brokers, such as *.example.com; empty = all that can be brokers"),
    MIRROR_KEY_FILE(
            "mirror.secrets.key.file",
            "",
            "key that encrypts mirror credentials; empty = mirror-secrets.key in the metadata log directory"),
    MIRROR_PATHS("mirror.allowed.paths", "", "broker files and directories that a mirror config may name"),
    MIRROR_URLS("mirror.sasl.allowed.urls", "", "OAuth token endpoints that a mirror config may name"),
    MIRROR_CLASSES(
            "mirror.sasl.allowed.classes",
            "",
            "login modules and callback handlers allowed beyond Kafka's for PLAIN, SCRAM and OAUTHBEARER"),
    MIRROR_JAAS_OPTIONS("mirror.sasl.allowed.jaas.options", "", "JAAS options allowed for plug-in login modules"),
    MIRROR_PLUGINS("mirror.sasl.plugin.path", "", "jars, or directories of jars, with SASL plug-ins"),
    MIRROR_STATE_PARTITIONS(
            "mirror.state.topic.num.partitions", "50", 1, 1000, "partitions of __mirror_state when it is created"),
    MIRROR_STATE_REPLICAS(
            "mirror.state.topic.replication.factor",
            "3",
            1,
            Short.MAX_VALUE,
            "copies of __mirror_state and __mirror_ledger; with fewer brokers as many as there are");

    /** What Apache Kafka 4.4 can change on a running broker as well, and the rates of mirrors. */
    private static final Set<ConfigKey> LIVE = EnumSet.of(
            RECOVERY_THREADS,
            MESSAGE_BYTES,
            DECOMPRESSED_BYTES,
            SEGMENT_BYTES,
            COMPRESSION_TYPE,
            COMPRESSION_GZIP_LEVEL,
            COMPRESSION_LZ4_LEVEL,
            COMPRESSION_ZSTD_LEVEL,
            ROLL_MS,
            ROLL_JITTER,
            INDEX_INTERVAL,
            INDEX_BYTES,
            FLUSH_MESSAGES,
            FLUSH_MS,
            CLEANUP_POLICY,
            RETENTION_MS,
            RETENTION_BYTES,
            DELETE_DELAY,
            PREALLOCATE,
            MIN_IN_SYNC,
            UNCLEAN_ELECTION,
            CLEANER_THREADS,
            CLEANER_RATE,
            CLEANER_MAP,
            CLEANER_MAP_LOAD,
            CLEANER_BUFFER,
            CLEANER_BACKOFF,
            CLEANER_RATIO,
            CLEANER_DELETE_RETENTION,
            CLEANER_MIN_LAG,
            CLEANER_MAX_LAG,
            TIMESTAMP_TYPE,
            TIMESTAMP_BEFORE,
            TIMESTAMP_AFTER,
            PRODUCER_EXPIRY,
            CONSUMER_ASSIGNMENT,
            NETWORK_THREADS,
            MAX_CONNECTIONS,
            MAX_CONNECTIONS_PER_IP,
            MAX_CONNECTIONS_OVERRIDES,
            MAX_CONNECTION_RATE,
            MIRROR_REFRESH,
            MIRROR_FETCHERS,
            MIRROR_RATE);

    private final String key;
    private final String fallback;
    private final String allowed;
    private final long min;
    private final long max;
    private final double decimalMin;
    private final double decimalMax;
    private final String doc;

    ConfigKey(String key, String fallback, String allowed, long min, long max, String doc) {
        this.key = key;
        this.fallback = fallback;
        this.allowed = allowed;
        this.min = min;
        this.max = max;
        this.decimalMin = 1;
        this.decimalMax = 0;
        this.doc = doc;
    }

    /** A number with a fraction. */
    ConfigKey(String key, String fallback, double min, double max, String doc) {
        this.key = key;
        this.fallback = fallback;
        this.allowed = "";
        this.min = 1;
        this.max = 0;
        this.decimalMin = min;
        this.decimalMax = max;
        this.doc = doc;
    }

    /** Any text; whoever reads it checks it. */
    ConfigKey(String key, String fallback, String doc) {
        this(key, fallback, "", 1, 0, doc);
    }

    /** One of the words between semicolons. */
    ConfigKey(String key, String fallback, String allowed, String doc) {
        this(key, fallback, allowed, 1, 0, doc);
    }

    /** A whole number. */
    ConfigKey(String key, String fallback, long min, long max, String doc) {
        this(key, fallback, "", min, max, doc);
    }

    String key() {
        return key;
    }

    String fallback() {
        return fallback;
    }

    String doc() {
        return doc;
    }

    /** Whether it can be changed while the broker runs. */
    boolean live() {
        return LIVE.contains(this);
    }

    /** As DescribeConfigs tells it. */
    ConfigDef.Type type() {
        Optional<String> topicKey = TopicConfigs.ofBrokerKey(key);
        if (topicKey.isPresent()) {
            return TopicConfigs.type(topicKey.get());
        } else if (this == LISTENERS
                || this == ADVERTISED_LISTENERS
                || this == LOG_DIRS
                || this == LOG_DIR
                || EnumSet.range(MIRROR_PATHS, MIRROR_PLUGINS).contains(this)
                || this == CONSUMER_ASSIGNORS) {
            return ConfigDef.Type.LIST;
        } else if (allowed.equals("true; false")) {
            return ConfigDef.Type.BOOLEAN;
        } else if (decimalMin < decimalMax) {
            return ConfigDef.Type.DOUBLE;
        } else if (this == RETENTION_MINUTES) {
            return ConfigDef.Type.INT;
        } else if (this == CLEANER_BACKOFF) {
            return ConfigDef.Type.LONG;
        } else if (min > max) {
            return ConfigDef.Type.STRING;
        }
        return max > Integer.MAX_VALUE ? ConfigDef.Type.LONG : ConfigDef.Type.INT;
    }

    /** The value as it is compared: Kafka takes True for true, and blanks behind the commas of a list. */
    String plain(String value) {
        if (allowed.equals("true; false")) {
            return value.toLowerCase(Locale.ROOT);
        }
        return this == CLEANUP_POLICY ? String.join(",", BrokerConfig.split(value)) : value;
    }

    /** What is wrong with a value, or null. */
    String complaint(String value) {
        if (this == CLEANUP_POLICY && value.isEmpty()) {
            return null; // nothing is cleaned up
        }
        if (!allowed.isEmpty()) {
            return List.of(allowed.split("; ")).contains(value) ? null : "must be one of " + allowed;
        }
        if (decimalMin < decimalMax) {
            return decimalComplaint(value);
        }
        if (min > max) {
            return null;
        }
        try {
            long number = Long.parseLong(value);
            return number >= min && number <= max ? null : "must be between " + min + " and " + max;
        } catch (NumberFormatException e) {
            return "must be a whole number between " + min + " and " + max;
        }
    }

    /** As {@link #complaint}, in the words that Kafka has for a setting that is changed. */
    String refusal(String value) {
        try {
            Object parsed = ConfigDef.parseType(key, value, type());
            if (decimalMin < decimalMax) {
                ConfigDef.Range.between(decimalMin, decimalMax).ensureValid(key, parsed);
            } else if (min <= max) {
                ConfigDef.Range.between(min, max).ensureValid(key, parsed);
            }
            return null;
        } catch (ConfigException e) {
            return e.getMessage();
        }
    }

    private String decimalComplaint(String value) {
        String wanted = "must be a number between " + decimalMin + " and " + decimalMax;
        try {
            double number = Double.parseDouble(value);
            return number >= decimalMin && number <= decimalMax ? null : wanted;
        } catch (NumberFormatException e) {
            return wanted;
        }
    }

    static Map<String, ConfigKey> byKey() {
        Map<String, ConfigKey> all = new TreeMap<>();
        for (ConfigKey each : values()) {
            all.put(each.key, each);
        }
        return all;
    }
}
