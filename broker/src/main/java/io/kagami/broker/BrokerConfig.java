package io.kagami.broker;

import io.kagami.broker.api.BrokerSetting;
import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.ConsumerLimits.Span;
import io.kagami.broker.core.group.MigrationPolicy;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.PropertiesFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The properties file, checked as a whole. An unknown key, a bad value or values that contradict each other are a
 * {@link ConfigFault} that names key and line; nothing is guessed.
 *
 * @param clusterId null when a new cluster makes its own
 * @param logDirs at least one
 * @param advertised by listener name; a listener without an entry advertises its own address
 * @param topicDefaults Kafka's topic keys whose default the file sets; the others have Kafka's defaults, which are also those of the table
 * @param producerExpiryMs a partition forgets a producer that has been idle for this long
 * @param metricsListener null when switched off
 * @param ignoredChanges keys for which the file counts, whatever was changed while the broker ran
 * @param shown every key, as DescribeConfigs shows them; there are no secrets among them
 * @param warnings sentences for the log
 */
public record BrokerConfig(
        int nodeId,
        String clusterId,
        List<Listener> listeners,
        Map<String, HostPort> advertised,
        List<Path> logDirs,
        int recoveryThreads,
        Path metadataDir,
        int numPartitions,
        short replicationFactor,
        boolean autoCreateTopics,
        boolean deleteTopics,
        int requestBytesMax,
        int sendBufferBytes,
        int receiveBufferBytes,
        int fetchBytesMax,
        Map<String, String> topicDefaults,
        long producerExpiryMs,
        Groups groups,
        Transactions transactions,
        int fetchSessions,
        HostPort metricsListener,
        int networkThreads,
        int partitionLoops,
        Connections connections,
        long idleMs,
        Mirroring mirroring,
        Cleaning cleaning,
        Set<String> ignoredChanges,
        Map<String, BrokerSetting> shown,
        List<String> warnings) {
    /** A host and a port. */
    public record HostPort(String host, int port) {
        @Override
        public String toString() {
            return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
        }
    }

    /** One address to listen on. */
    public record Listener(String name, HostPort address) {
        @Override
        public String toString() {
            return name + "://" + address;
        }
    }

    /**
     * How many client connections there may be at a time.
     *
     * @param perAddress from one address
     * @param ofHost the same of hosts that have their own limit, by name or address
     * @param newPerSecond those above it wait
     */
    public record Connections(int max, int perAddress, Map<String, Integer> ofHost, int newPerSecond) {}

    /** Limits of transactions. */
    public record Transactions(int statePartitions, int timeoutMaxMs, long idExpirationMs) {}

    /** Limits of consumer groups. */
    public record Groups(
            int offsetsPartitions,
            int sessionTimeoutMinMs,
            int sessionTimeoutMaxMs,
            int membersMax,
            int initialRebalanceDelayMs,
            int offsetMetadataBytesMax,
            long offsetsRetentionMs,
            long offsetsRetentionEveryMs,
            ConsumerLimits consumers) {}

    /**
     * Retention and compaction; memory is that of one thread.
     *
     * @param bytesPerSecond read and written over all threads
     * @param mapBytes for the keys of one compaction
     * @param bufferBytes for reading, and as much for writing
     */
    public record Cleaning(
            boolean enabled,
            int threads,
            double bytesPerSecond,
            long mapBytes,
            double mapLoadFactor,
            int bufferBytes,
            long backoffMs,
            long retentionEveryMs) {}

    /** Settings of all mirrors; {@code inFlightBytesMax} bounds bytes fetched and not yet written. */
    public record Mirroring(
            long refreshIntervalMs,
            int fetchersPerBroker,
            long bytesPerSecond,
            long retryInitialMs,
            long retryMaxMs,
            int retryAttemptsMax,
            int frameBytesMax,
            long inFlightBytesMax,
            int statePartitions,
            int stateReplicas,
            List<String> sourceHosts) {}

    /** A frame's length is an int, and buffers are added up. */
    private static final int FRAME_BYTES_MAX = 1 << 30;

    /** Of a thread, for reading and again for writing: more makes nothing faster, and may not be there. */
    private static final int CLEANER_BUFFER_MAX = 16 << 20;

    /** Stands in complaints where the line of a file would. */
    private static final String CHANGED = "with these settings";

    private static final Map<ConfigKey, String> TOPIC_KEYS = Map.ofEntries(
            Map.entry(ConfigKey.MESSAGE_BYTES, "max.message.bytes"),
            Map.entry(ConfigKey.DECOMPRESSED_BYTES, "max.decompressed.message.bytes"),
            Map.entry(ConfigKey.SEGMENT_BYTES, "segment.bytes"),
            Map.entry(ConfigKey.COMPRESSION_TYPE, "compression.type"),
            Map.entry(ConfigKey.COMPRESSION_GZIP_LEVEL, "compression.gzip.level"),
            Map.entry(ConfigKey.COMPRESSION_LZ4_LEVEL, "compression.lz4.level"),
            Map.entry(ConfigKey.COMPRESSION_ZSTD_LEVEL, "compression.zstd.level"),
            Map.entry(ConfigKey.ROLL_MS, "segment.ms"),
            Map.entry(ConfigKey.ROLL_JITTER, "segment.jitter.ms"),
            Map.entry(ConfigKey.INDEX_INTERVAL, "index.interval.bytes"),
            Map.entry(ConfigKey.INDEX_BYTES, "segment.index.bytes"),
            Map.entry(ConfigKey.CLEANUP_POLICY, "cleanup.policy"),
            Map.entry(ConfigKey.RETENTION_BYTES, "retention.bytes"),
            Map.entry(ConfigKey.DELETE_DELAY, "file.delete.delay.ms"),
            Map.entry(ConfigKey.CLEANER_RATIO, "min.cleanable.dirty.ratio"),
            Map.entry(ConfigKey.CLEANER_DELETE_RETENTION, "delete.retention.ms"),
            Map.entry(ConfigKey.CLEANER_MIN_LAG, "min.compaction.lag.ms"),
            Map.entry(ConfigKey.CLEANER_MAX_LAG, "max.compaction.lag.ms"),
            Map.entry(ConfigKey.TIMESTAMP_TYPE, "message.timestamp.type"),
            Map.entry(ConfigKey.TIMESTAMP_BEFORE, "message.timestamp.before.max.ms"),
            Map.entry(ConfigKey.TIMESTAMP_AFTER, "message.timestamp.after.max.ms"),
            Map.entry(ConfigKey.PREALLOCATE, "preallocate"),
            Map.entry(ConfigKey.MIN_IN_SYNC, "min.insync.replicas"),
            Map.entry(ConfigKey.UNCLEAN_ELECTION, "unclean.leader.election.enable"),
            Map.entry(ConfigKey.FLUSH_MESSAGES, "flush.messages"),
            Map.entry(ConfigKey.FLUSH_MS, "flush.ms"));

    /** @param overrides {@code key=value} of the command line, which win over the file */
    public static BrokerConfig load(Path file, List<String> overrides) {
        return from(ServerFile.read(file, overrides), file.toString());
    }

    static BrokerConfig parse(List<String> lines, String name) {
        return from(new ServerFile(PropertiesFile.parse(String.join("\n", lines), name), Set.of()), name);
    }

    private static BrokerConfig from(ServerFile file, String name) {
        Reader reader = new Reader(file.entries(), name, null);
        reader.warnings.addAll(file.warnings());
        return reader.read();
    }

    /**
     * This configuration under settings that were changed while the broker runs. What cannot be changed then stays as it is.
     *
     * @param changed of these only keys that are live count
     * @throws ConfigFault when a value cannot be, or contradicts another
     */
    BrokerConfig with(Map<String, String> changed) {
        Map<String, ServerFile.Entry> entries = new HashMap<>();
        for (ConfigKey key : ConfigKey.values()) {
            String live = key.live() ? changed.get(key.key()) : null;
            String value = live == null ? shown.get(key.key()).inFile() : live.strip();
            if (value != null) {
                String complaint = key.complaint(key.plain(value));
                if (complaint != null) {
                    throw new ConfigFault(CHANGED + ": " + key.key() + " " + complaint + ", not \""
                            + ConfigText.escape(value) + "\"");
                }
                entries.put(key.key(), new ServerFile.Entry(value, CHANGED));
            }
        }
        return new Reader(entries, CHANGED, this).read();
    }

    /** The key file for mirror credentials, and what mirror configurations may use on this broker. */
    public MirrorSecurityConfig mirrorSecurity() {
        return MirrorSecurityConfig.of(this);
    }

    /** Rows of the README's table: key, default, meaning. */
    static List<String> table() {
        List<String> rows = new ArrayList<>();
        for (ConfigKey key : ConfigKey.byKey().values()) {
            rows.add("| `" + key.key() + "` | " + (key.fallback().isEmpty() ? "-" : "`" + key.fallback() + "`") + " | "
                    + key.doc() + " |");
        }
        return rows;
    }

    /** What stands between the commas, without blanks around it. */
    static List<String> split(String list) {
        List<String> parts = new ArrayList<>();
        for (String each : list.split(",")) {
            if (!each.isBlank()) {
                parts.add(each.strip());
            }
        }
        return parts;
    }

    /** Reads one file; a class because every complaint needs the lines. */
    private static final class Reader {
        private final Map<String, ServerFile.Entry> entries;
        private final String name;
        private final BrokerConfig running;
        private final List<String> warnings = new ArrayList<>();

        /** @param running null at the start; else what cannot be changed any more is taken from there */
        Reader(Map<String, ServerFile.Entry> entries, String name, BrokerConfig running) {
            this.entries = plain(entries);
            this.name = name;
            this.running = running;
        }

        private static Map<String, ServerFile.Entry> plain(Map<String, ServerFile.Entry> entries) {
            Map<String, ConfigKey> known = ConfigKey.byKey();
            Map<String, ServerFile.Entry> plain = new LinkedHashMap<>(entries);
            plain.replaceAll((key, entry) -> known.containsKey(key)
                    ? new ServerFile.Entry(known.get(key).plain(entry.value()), entry.where())
                    : entry);
            return plain;
        }

        BrokerConfig read() {
            List<Path> logDirs = logDirs();
            ListenerReader addresses = new ListenerReader(this::text, this::fault, warnings::add);
            List<Listener> listeners = running == null ? addresses.listeners() : running.listeners();
            Map<String, String> topicDefaults = new HashMap<>();
            TOPIC_KEYS.forEach((key, topicKey) -> {
                if (entries.containsKey(key.key())) {
                    topicDefaults.put(topicKey, text(key));
                }
            });
            retentionMs().ifPresent(ms -> topicDefaults.put("retention.ms", Long.toString(ms)));
            return new BrokerConfig(
                    integer(ConfigKey.NODE_ID),
                    emptyToNull(text(ConfigKey.CLUSTER_ID)),
                    listeners,
                    addresses.advertised(listeners),
                    logDirs,
                    integer(ConfigKey.RECOVERY_THREADS),
                    text(ConfigKey.METADATA_LOG_DIR).isEmpty()
                            ? logDirs.get(0).resolve("cluster_metadata")
                            : Path.of(text(ConfigKey.METADATA_LOG_DIR)),
                    integer(ConfigKey.NUM_PARTITIONS),
                    (short) integer(ConfigKey.REPLICATION_FACTOR),
                    Boolean.parseBoolean(text(ConfigKey.AUTO_CREATE)),
                    Boolean.parseBoolean(text(ConfigKey.DELETE_TOPICS)),
                    requestBytes(),
                    bufferBytes(ConfigKey.SEND_BUFFER),
                    bufferBytes(ConfigKey.RECEIVE_BUFFER),
                    Math.min(FRAME_BYTES_MAX, integer(ConfigKey.FETCH_BYTES)),
                    Map.copyOf(topicDefaults),
                    longNumber(ConfigKey.PRODUCER_EXPIRY),
                    groups(),
                    new Transactions(
                            integer(ConfigKey.TRANSACTION_PARTITIONS),
                            integer(ConfigKey.TRANSACTION_TIMEOUT),
                            longNumber(ConfigKey.TRANSACTIONAL_ID_EXPIRATION)),
                    integer(ConfigKey.FETCH_SESSIONS),
                    addresses.metricsListener(),
                    threads(ConfigKey.NETWORK_THREADS),
                    threads(ConfigKey.PARTITION_LOOPS),
                    connections(),
                    idleMs(),
                    mirroring(),
                    cleaning(),
                    Set.copyOf(split(text(ConfigKey.IGNORED_CHANGES))),
                    running == null ? shown() : running.shown(),
                    List.copyOf(warnings));
        }

        private List<Path> logDirs() {
            List<Path> all = new ArrayList<>();
            Set<Path> seen = new HashSet<>();
            ConfigKey key = text(ConfigKey.LOG_DIRS).isEmpty() ? ConfigKey.LOG_DIR : ConfigKey.LOG_DIRS;
            for (String each : split(text(key))) {
                Path path = Path.of(each);
                if (!seen.add(path.toAbsolutePath().normalize())) {
                    throw fault(key, "names " + each + " twice");
                }
                all.add(path);
            }
            if (all.isEmpty()) {
                throw new ConfigFault(name + ": log.dirs is needed: the directory for the data, or several");
            }
            return List.copyOf(all);
        }

        /** That no produce request can carry the largest batch that topics allow by default is no fault to Apache Kafka. */
        private int requestBytes() {
            int request = integer(ConfigKey.REQUEST_BYTES);
            if (request < integer(ConfigKey.MESSAGE_BYTES)) {
                warnings.add("socket.request.max.bytes=" + request + " is below message.max.bytes="
                        + text(ConfigKey.MESSAGE_BYTES) + ": the largest batches never arrive");
            }
            return Math.min(FRAME_BYTES_MAX, request);
        }

        private Connections connections() {
            Map<String, Integer> ofHost = new HashMap<>();
            for (String each : split(text(ConfigKey.MAX_CONNECTIONS_OVERRIDES))) {
                int colon = each.lastIndexOf(':');
                String count = each.substring(colon + 1).strip();
                if (colon < 1 || !count.matches("\\d{1,9}")) {
                    throw fault(ConfigKey.MAX_CONNECTIONS_OVERRIDES, "\"" + each + "\" is not host:count");
                }
                ofHost.put(each.substring(0, colon).strip(), Integer.parseInt(count));
            }
            int perAddress = integer(ConfigKey.MAX_CONNECTIONS_PER_IP);
            if (perAddress == 0 && ofHost.isEmpty()) {
                throw fault(
                        ConfigKey.MAX_CONNECTIONS_PER_IP,
                        "0 lets nobody in, unless max.connections.per.ip.overrides names somebody");
            }
            return new Connections(
                    integer(ConfigKey.MAX_CONNECTIONS),
                    perAddress,
                    Map.copyOf(ofHost),
                    integer(ConfigKey.MAX_CONNECTION_RATE));
        }

        private long idleMs() {
            long idleMs = longNumber(ConfigKey.IDLE_MS);
            if (idleMs >= 0 && idleMs < 1000) {
                throw fault(ConfigKey.IDLE_MS, "must be at least 1000, or -1 for never, not " + idleMs);
            }
            return idleMs;
        }

        private int bufferBytes(ConfigKey key) {
            int bytes = integer(key);
            if (bytes == 0) {
                throw fault(key, "0 is no size; -1 leaves it to the system");
            }
            return bytes;
        }

        private Groups groups() {
            int min = integer(ConfigKey.GROUP_MIN_SESSION);
            int max = integer(ConfigKey.GROUP_MAX_SESSION);
            if (min > max) {
                throw fault(ConfigKey.GROUP_MIN_SESSION, "must not be above group.max.session.timeout.ms=" + max);
            }
            return new Groups(
                    integer(ConfigKey.OFFSETS_PARTITIONS),
                    min,
                    max,
                    integer(ConfigKey.GROUP_SIZE),
                    integer(ConfigKey.GROUP_DELAY),
                    integer(ConfigKey.OFFSET_METADATA),
                    TimeUnit.MINUTES.toMillis(integer(ConfigKey.OFFSETS_RETENTION)),
                    longNumber(ConfigKey.OFFSETS_RETENTION_CHECK),
                    consumers());
        }

        private ConsumerLimits consumers() {
            Span session =
                    span(ConfigKey.CONSUMER_SESSION, ConfigKey.CONSUMER_MIN_SESSION, ConfigKey.CONSUMER_MAX_SESSION);
            Span heartbeat = span(
                    ConfigKey.CONSUMER_HEARTBEAT, ConfigKey.CONSUMER_MIN_HEARTBEAT, ConfigKey.CONSUMER_MAX_HEARTBEAT);
            if (heartbeat.usual() >= session.usual()) {
                throw fault(
                        ConfigKey.CONSUMER_HEARTBEAT,
                        "must be below group.consumer.session.timeout.ms=" + session.usual());
            }
            return new ConsumerLimits(
                    session,
                    heartbeat,
                    span(
                            ConfigKey.CONSUMER_ASSIGNMENT,
                            ConfigKey.CONSUMER_MIN_ASSIGNMENT,
                            ConfigKey.CONSUMER_MAX_ASSIGNMENT),
                    integer(ConfigKey.CONSUMER_MAX_SIZE),
                    words(ConfigKey.CONSUMER_ASSIGNORS, Assignor.values(), Assignor::kafkaName),
                    words(ConfigKey.CONSUMER_MIGRATION, MigrationPolicy.values(), MigrationPolicy::kafkaName)
                            .get(0));
        }

        private Span span(ConfigKey key, ConfigKey least, ConfigKey most) {
            try {
                return new Span(integer(key), integer(least), integer(most));
            } catch (IllegalArgumentException e) {
                throw fault(key, e.getMessage());
            }
        }

        /** The values that a comma separated text names, one at least. */
        private <T> List<T> words(ConfigKey key, T[] known, Function<T, String> nameOf) {
            List<T> named = new ArrayList<>();
            for (String word : text(key).split(",")) {
                named.add(Arrays.stream(known)
                        .filter(each -> nameOf.apply(each).equalsIgnoreCase(word.trim()))
                        .findFirst()
                        .orElseThrow(() -> fault(
                                key,
                                "knows only " + Arrays.stream(known).map(nameOf).collect(Collectors.joining(", ")))));
            }
            return List.copyOf(named);
        }

        private Map<String, BrokerSetting> shown() {
            Map<String, BrokerSetting> all = new HashMap<>();
            for (ConfigKey key : ConfigKey.values()) {
                String inFile = entries.containsKey(key.key()) ? text(key) : null;
                String fallback = key.fallback().isEmpty() ? null : key.fallback();
                all.put(key.key(), new BrokerSetting(inFile, fallback, key.type(), key.doc(), key.live()));
            }
            return Map.copyOf(all);
        }

        /** As in Kafka the finer unit wins; -1 is without limit. Empty when no key is set. */
        private OptionalLong retentionMs() {
            if (!text(ConfigKey.RETENTION_MS).isEmpty()) {
                return OptionalLong.of(duration(ConfigKey.RETENTION_MS, 1));
            }
            if (!text(ConfigKey.RETENTION_MINUTES).isEmpty()) {
                return OptionalLong.of(duration(ConfigKey.RETENTION_MINUTES, 60_000));
            }
            return entries.containsKey(ConfigKey.RETENTION_HOURS.key())
                    ? OptionalLong.of(duration(ConfigKey.RETENTION_HOURS, 3_600_000))
                    : OptionalLong.empty();
        }

        private long duration(ConfigKey key, long unitMs) {
            try {
                long value = Long.parseLong(text(key));
                if (value == -1 || value > 0) {
                    return value < 0 ? -1 : Math.multiplyExact(value, unitMs);
                }
            } catch (NumberFormatException | ArithmeticException e) {
                throw fault(key, "must be a whole number from -1 on that fits in a time, not \"" + text(key) + "\"");
            }
            throw fault(key, "must be -1 for no limit, or 1 and more, not " + text(key));
        }

        private Cleaning cleaning() {
            long minLag = longNumber(ConfigKey.CLEANER_MIN_LAG);
            if (minLag > longNumber(ConfigKey.CLEANER_MAX_LAG)) {
                throw fault(ConfigKey.CLEANER_MIN_LAG, "must not be above log.cleaner.max.compaction.lag.ms");
            }
            int threads = integer(ConfigKey.CLEANER_THREADS);
            return new Cleaning(
                    Boolean.parseBoolean(text(ConfigKey.CLEANER_ENABLE)),
                    threads,
                    Double.parseDouble(text(ConfigKey.CLEANER_RATE)),
                    longNumber(ConfigKey.CLEANER_MAP) / threads,
                    Double.parseDouble(text(ConfigKey.CLEANER_MAP_LOAD)),
                    Math.max(4096, Math.min(CLEANER_BUFFER_MAX, integer(ConfigKey.CLEANER_BUFFER) / threads / 2)),
                    longNumber(ConfigKey.CLEANER_BACKOFF),
                    longNumber(ConfigKey.RETENTION_CHECK));
        }

        private Mirroring mirroring() {
            long initial = longNumber(ConfigKey.MIRROR_RETRY_INITIAL);
            long max = longNumber(ConfigKey.MIRROR_RETRY_MAX);
            if (initial > max) {
                throw fault(
                        ConfigKey.MIRROR_RETRY_INITIAL, "must not be above mirror.failed.retry.max.backoff.ms=" + max);
            }
            return new Mirroring(
                    longNumber(ConfigKey.MIRROR_REFRESH),
                    integer(ConfigKey.MIRROR_FETCHERS),
                    longNumber(ConfigKey.MIRROR_RATE),
                    initial,
                    max,
                    integer(ConfigKey.MIRROR_RETRY_ATTEMPTS),
                    integer(ConfigKey.MIRROR_FRAME_BYTES),
                    longNumber(ConfigKey.MIRROR_IN_FLIGHT),
                    integer(ConfigKey.MIRROR_STATE_PARTITIONS),
                    integer(ConfigKey.MIRROR_STATE_REPLICAS),
                    split(text(ConfigKey.MIRROR_SOURCE_HOSTS)));
        }

        private int threads(ConfigKey key) {
            int value = integer(key);
            return value > 0 ? value : Runtime.getRuntime().availableProcessors();
        }

        private String text(ConfigKey key) {
            ServerFile.Entry entry = entries.get(key.key());
            return entry == null ? key.fallback() : entry.value();
        }

        private long longNumber(ConfigKey key) {
            return Long.parseLong(text(key));
        }

        private int integer(ConfigKey key) {
            return Integer.parseInt(text(key));
        }

        private ConfigFault fault(ConfigKey key, String sentence) {
            ServerFile.Entry entry = entries.get(key.key());
            return new ConfigFault(
                    (entry == null ? name : entry.where()) + ": " + key.key() + ": " + ConfigText.escape(sentence));
        }

        private static String emptyToNull(String value) {
            return value.isEmpty() ? null : value;
        }
    }
}
