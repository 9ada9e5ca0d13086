package io.kagami.broker.config;

import io.kagami.broker.config.BrokerConfig.Cleaning;
import io.kagami.broker.config.BrokerConfig.Connections;
import io.kagami.broker.config.BrokerConfig.Groups;
import io.kagami.broker.config.BrokerConfig.Listener;
import io.kagami.broker.config.BrokerConfig.Mirroring;
import io.kagami.broker.config.BrokerConfig.Transactions;
import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.core.group.GroupSettings;
import io.kagami.broker.core.group.MigrationPolicy;
import io.kagami.broker.core.group.assign.Assignor;
import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.PropertiesFile;
import io.kagami.protocol.platform.Platform;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.config.ConfigException;

/** Builds a {@link BrokerConfig} from individually valid values and checks the constraints between keys. */
public final class BrokerConfigReader {
    /** Keeps sums of frame sizes within an int. */
    private static final int FRAME_BYTES_MAX = 1 << 30;

    /** Per thread and direction. Larger buffers do not speed up compaction. */
    private static final int CLEANER_BUFFER_MAX = 16 << 20;

    /** Replaces file and line in errors about dynamic configs. */
    private static final String CHANGED = "dynamic broker config";

    private final Map<String, ServerFile.Entry> entries;
    private final String name;
    private final BrokerConfig running;
    private final List<String> warnings = new ArrayList<>();

    /** @param running null at startup; otherwise the source of the read-only values */
    private BrokerConfigReader(Map<String, ServerFile.Entry> entries, String name, BrokerConfig running) {
        this.entries = normalized(entries);
        this.name = name;
        this.running = running;
    }

    /** @throws ConfigFault if the file or an override is invalid */
    public static BrokerConfig load(Path file, List<ConfigOverride> overrides) {
        return load(ServerFile.read(file, overrides), file);
    }

    public static BrokerConfig load(ServerFile server, Path file) {
        BrokerConfig declared = from(server, file.toString());
        List<String> warnings = new ArrayList<>(server.warnings());
        warnings.addAll(FoundingCheck.warnings(declared, server));
        Map<String, ServerFile.Entry> entries = new LinkedHashMap<>(server.entries());
        entries.putAll(JaasFile.entries(System.getProperty(JaasFile.PROPERTY), declared, warnings::add));
        return warnings.equals(server.warnings()) && entries.equals(server.entries())
                ? declared
                : from(entries, warnings, file.toString());
    }

    /** Reads lines as if they were the file {@code name}. */
    public static BrokerConfig parse(List<String> lines, String name) {
        return from(new ServerFile(PropertiesFile.parse(String.join("\n", lines), name), Set.of()), name);
    }

    private static BrokerConfig from(ServerFile file, String name) {
        return from(file.entries(), file.warnings(), name);
    }

    private static BrokerConfig from(Map<String, ServerFile.Entry> entries, List<String> warnings, String name) {
        BrokerConfigReader reader = new BrokerConfigReader(entries, name, null);
        reader.warnings.addAll(warnings);
        return reader.read();
    }

    /**
     * Applies dynamic configs on top of the server file. Read-only keys in {@code changed} are ignored.
     *
     * @throws ConfigFault if a value is invalid or conflicts with another
     */
    public static BrokerConfig withDynamic(BrokerConfig base, Map<String, String> changed) {
        Map<String, ServerFile.Entry> entries = new HashMap<>();
        for (BrokerKey key : BrokerKey.values()) {
            String dynamic = key.dynamic() ? changed.get(key.key()) : null;
            String value = dynamic == null ? base.shown().get(key.key()).inFile() : dynamic.strip();
            if (value != null) {
                String violation = key.rule().violation(key.rule().normalize(value));
                if (violation != null) {
                    throw new ConfigFault(CHANGED + ": " + key.key() + " " + violation + ", not \""
                            + ConfigText.escape(value) + "\"");
                }
                entries.put(key.key(), new ServerFile.Entry(value, CHANGED));
            }
        }
        return new BrokerConfigReader(entries, CHANGED, base).read();
    }

    private static Map<String, ServerFile.Entry> normalized(Map<String, ServerFile.Entry> entries) {
        Map<String, BrokerKey> known = BrokerKey.byKey();
        Map<String, ServerFile.Entry> normalized = new LinkedHashMap<>(entries);
        normalized.replaceAll((key, entry) -> known.containsKey(key)
                ? new ServerFile.Entry(known.get(key).rule().normalize(entry.value()), entry.where())
                : entry);
        return normalized;
    }

    private boolean isSet(BrokerKey key) {
        return entries.containsKey(key.key());
    }

    private BrokerConfig read() {
        List<Path> logDirs = logDirs();
        ListenerReader addresses = new ListenerReader(
                key -> entries.containsKey(key) ? entries.get(key).value() : null,
                this::text,
                this::fault,
                warnings::add);
        List<Listener> listeners = running == null ? addresses.listeners() : running.listeners();
        ClusterConfigReader cluster = new ClusterConfigReader(this::text, this::isSet, this::fault, warnings::add);
        Map<String, String> topicDefaults = new HashMap<>();
        for (TopicKey key : TopicKey.values()) {
            ServerFile.Entry entry = entries.get(key.brokerKey());
            if (entry != null && key != TopicKey.RETENTION_MS) {
                topicDefaults.put(key.key(), entry.value());
            }
        }
        retentionMs().ifPresent(ms -> topicDefaults.put("retention.ms", Long.toString(ms)));
        checkBucket();
        return new BrokerConfig(
                integer(BrokerKey.NODE_ID),
                emptyToNull(text(BrokerKey.CLUSTER_ID)),
                listeners,
                running == null ? addresses.advertised(listeners) : running.advertised(),
                logDirs,
                integer(BrokerKey.RECOVERY_THREADS),
                running == null ? metadataDir(logDirs) : running.metadataDir(),
                integer(BrokerKey.NUM_PARTITIONS),
                (short)
                        (isSet(BrokerKey.REPLICATION_FACTOR)
                                ? integer(BrokerKey.REPLICATION_FACTOR)
                                : ReplicationPolicy.UNSET),
                Boolean.parseBoolean(text(BrokerKey.AUTO_CREATE)),
                Boolean.parseBoolean(text(BrokerKey.DELETE_TOPICS)),
                requestBytes(),
                bufferBytes(BrokerKey.SEND_BUFFER),
                bufferBytes(BrokerKey.RECEIVE_BUFFER),
                Math.min(FRAME_BYTES_MAX, integer(BrokerKey.FETCH_BYTES)),
                Map.copyOf(topicDefaults),
                longNumber(BrokerKey.PRODUCER_EXPIRY),
                groups(),
                new Transactions(
                        integer(BrokerKey.TRANSACTION_PARTITIONS),
                        integer(BrokerKey.TRANSACTION_TIMEOUT),
                        longNumber(BrokerKey.TRANSACTIONAL_ID_EXPIRATION)),
                integer(BrokerKey.FETCH_SESSIONS),
                addresses.metricsListener(),
                threads(BrokerKey.NETWORK_THREADS),
                threads(BrokerKey.PARTITION_LOOPS),
                connections(),
                idleMs(),
                mirroring(),
                cleaning(),
                Set.copyOf(ValueRule.split(text(BrokerKey.IGNORED_CHANGES))),
                running == null ? shown() : running.shown(),
                running == null ? cluster.read(addresses, listeners) : cluster.update(running.cluster()),
                List.copyOf(warnings));
    }

    private void checkBucket() {
        if (BucketConfig.read(this::text, this::fault).isPresent()) {
            return;
        }
        if (Boolean.parseBoolean(text(BrokerKey.REMOTE_STORAGE))) {
            throw fault(
                    BrokerKey.REMOTE_STORAGE,
                    "needs bucket.url, because Kagami runs no remote storage plug-ins. Set that, or remove this key to keep all data on local disks");
        }
        if (!(text(BrokerKey.BUCKET_ENDPOINT)
                        + text(BrokerKey.BUCKET_CREDENTIALS)
                        + text(BrokerKey.BUCKET_ENCRYPTION)
                        + text(BrokerKey.BUCKET_KMS_KEY_ID))
                .isEmpty()) {
            warnings.add("bucket.url is not set, so the other bucket keys have no effect and nothing is backed up");
        }
    }

    private List<Path> logDirs() {
        List<Path> all = new ArrayList<>();
        Set<Path> seen = new HashSet<>();
        BrokerKey key = text(BrokerKey.LOG_DIRS).isEmpty() ? BrokerKey.LOG_DIR : BrokerKey.LOG_DIRS;
        for (String each : ValueRule.split(text(key))) {
            Path path = Platform.current().path(each);
            if (!seen.add(path.toAbsolutePath().normalize())) {
                throw fault(key, "lists " + each + " twice");
            }
            all.add(path);
        }
        if (all.isEmpty()) {
            throw new ConfigFault(name + ": log.dirs is required; set it to one or more log directories");
        }
        return List.copyOf(all);
    }

    /** Kafka keeps its metadata log in a subdirectory, so its files may name a log directory here. */
    private Path metadataDir(List<Path> logDirs) {
        String configured = text(BrokerKey.METADATA_LOG_DIR);
        Path directory =
                configured.isEmpty() ? logDirs.get(0) : Platform.current().path(configured);
        return logDirs.stream().anyMatch(logDir -> PathValues.isSameDirectory(logDir, directory))
                ? directory.resolve("cluster_metadata")
                : directory;
    }

    /** Kafka accepts a request limit below the batch limit, so this only warns. */
    private int requestBytes() {
        int request = integer(BrokerKey.REQUEST_BYTES);
        if (request < integer(BrokerKey.MESSAGE_BYTES)) {
            warnings.add("socket.request.max.bytes=" + request + " is below message.max.bytes="
                    + text(BrokerKey.MESSAGE_BYTES) + ": requests with the largest batches will be rejected");
        }
        return Math.min(FRAME_BYTES_MAX, request);
    }

    private Connections connections() {
        Map<String, Integer> ofHost = new HashMap<>();
        for (String each : ValueRule.split(text(BrokerKey.MAX_CONNECTIONS_OVERRIDES))) {
            int colon = each.lastIndexOf(':');
            String count = each.substring(colon + 1).strip();
            if (colon < 1 || !count.matches("\\d{1,9}")) {
                throw fault(BrokerKey.MAX_CONNECTIONS_OVERRIDES, "\"" + each + "\" is not host:count");
            }
            ofHost.put(each.substring(0, colon).strip(), Integer.parseInt(count));
        }
        int perAddress = integer(BrokerKey.MAX_CONNECTIONS_PER_IP);
        if (perAddress == 0 && ofHost.isEmpty()) {
            throw fault(
                    BrokerKey.MAX_CONNECTIONS_PER_IP,
                    "0 rejects all connections; raise it or set max.connections.per.ip.overrides");
        }
        return new Connections(
                integer(BrokerKey.MAX_CONNECTIONS),
                perAddress,
                Map.copyOf(ofHost),
                integer(BrokerKey.MAX_CONNECTION_RATE));
    }

    private long idleMs() {
        long idleMs = longNumber(BrokerKey.IDLE_MS);
        if (idleMs >= 0 && idleMs < 1000) {
            throw fault(BrokerKey.IDLE_MS, "must be at least 1000, or -1 for never, not " + idleMs);
        }
        return idleMs;
    }

    private int bufferBytes(BrokerKey key) {
        int bytes = integer(key);
        if (bytes == 0) {
            throw fault(key, "must be positive, or -1 for the OS default");
        }
        return bytes;
    }

    private Groups groups() {
        int min = integer(BrokerKey.GROUP_MIN_SESSION);
        int max = integer(BrokerKey.GROUP_MAX_SESSION);
        if (min > max) {
            throw fault(BrokerKey.GROUP_MIN_SESSION, "must not exceed group.max.session.timeout.ms=" + max);
        }
        return new Groups(
                integer(BrokerKey.OFFSETS_PARTITIONS),
                min,
                max,
                integer(BrokerKey.GROUP_SIZE),
                integer(BrokerKey.GROUP_DELAY),
                integer(BrokerKey.OFFSET_METADATA),
                TimeUnit.MINUTES.toMillis(integer(BrokerKey.OFFSETS_RETENTION)),
                longNumber(BrokerKey.OFFSETS_RETENTION_CHECK),
                consumers(),
                groupProtocols(),
                longNumber(BrokerKey.COORDINATOR_STATE));
    }

    private Set<GroupType> groupProtocols() {
        GroupType[] known = {GroupType.CLASSIC, GroupType.CONSUMER, GroupType.SHARE, GroupType.STREAMS};
        List<GroupType> protocols =
                words(BrokerKey.GROUP_PROTOCOLS, known, type -> type.name().toLowerCase(Locale.ROOT));
        if (!protocols.contains(GroupType.CLASSIC)) {
            throw fault(BrokerKey.GROUP_PROTOCOLS, "must include classic");
        }
        return Set.copyOf(protocols);
    }

    private ConsumerLimits consumers() {
        GroupSettings settings = groupSettings();
        return new ConsumerLimits(
                settings.span(GroupKey.CONSUMER_SESSION),
                settings.span(GroupKey.CONSUMER_HEARTBEAT),
                settings.span(GroupKey.CONSUMER_ASSIGNMENT_INTERVAL),
                integer(BrokerKey.CONSUMER_MAX_SIZE),
                words(BrokerKey.CONSUMER_ASSIGNORS, Assignor.values(), Assignor::kafkaName),
                words(BrokerKey.CONSUMER_MIGRATION, MigrationPolicy.values(), MigrationPolicy::kafkaName)
                        .get(0),
                settings);
    }

    private GroupSettings groupSettings() {
        Map<String, BrokerKey> keys = BrokerKey.byKey();
        Map<String, String> values = new TreeMap<>();
        keys.forEach((name, key) -> {
            if (name.startsWith("group.")) {
                values.put(name, text(key));
            }
        });
        GroupSettings settings = new GroupSettings(values);
        for (GroupKey key : GroupKey.values()) {
            try {
                settings.value(key, Map.of());
            } catch (IllegalArgumentException | ConfigException e) {
                throw fault(keys.get(key.brokerKey()), e.getMessage());
            }
        }
        GroupKey.SESSIONS_BY_HEARTBEAT.forEach((heartbeat, session) -> {
            int sessionMs = settings.span(session).usual();
            if (settings.span(heartbeat).usual() >= sessionMs) {
                throw fault(keys.get(heartbeat.brokerKey()), "must be below " + session.brokerKey() + "=" + sessionMs);
            }
        });
        return settings;
    }

    /** Parses a non-empty, comma-separated list of names. */
    private <T> List<T> words(BrokerKey key, T[] known, Function<T, String> nameOf) {
        List<T> named = new ArrayList<>();
        for (String word : text(key).split(",")) {
            named.add(Arrays.stream(known)
                    .filter(each -> nameOf.apply(each).equalsIgnoreCase(word.trim()))
                    .findFirst()
                    .orElseThrow(() -> fault(
                            key,
                            "must be one of " + Arrays.stream(known).map(nameOf).collect(Collectors.joining(", ")))));
        }
        return List.copyOf(named);
    }

    private Map<String, BrokerSetting> shown() {
        Map<String, BrokerSetting> all = new HashMap<>();
        for (BrokerKey key : BrokerKey.values()) {
            String inFile = entries.containsKey(key.key()) ? text(key) : null;
            // Kafka describes these as an empty string if they are unset.
            boolean shownEmpty = key == BrokerKey.AUTHORIZER || key == BrokerKey.STREAMS_RACK_TAGS;
            String fallback = key.defaultValue().isEmpty() && !shownEmpty ? null : key.defaultValue();
            all.put(key.key(), new BrokerSetting(inFile, fallback, key.rule().type(), key.doc(), key.dynamic()));
        }
        entries.forEach((key, entry) -> ListenerKey.Name.parse(key)
                .definition()
                .ifPresent(definition -> all.put(key, definition.setting(entry.value(), entry.reference()))));
        return Map.copyOf(all);
    }

    /** As in Kafka the finer unit wins; -1 is without limit. Empty when no key is set. */
    private OptionalLong retentionMs() {
        if (!text(BrokerKey.RETENTION_MS).isEmpty()) {
            return OptionalLong.of(duration(BrokerKey.RETENTION_MS, 1));
        }
        if (!text(BrokerKey.RETENTION_MINUTES).isEmpty()) {
            return OptionalLong.of(duration(BrokerKey.RETENTION_MINUTES, 60_000));
        }
        return entries.containsKey(BrokerKey.RETENTION_HOURS.key())
                ? OptionalLong.of(duration(BrokerKey.RETENTION_HOURS, 3_600_000))
                : OptionalLong.empty();
    }

    private long duration(BrokerKey key, long unitMs) {
        try {
            long value = Long.parseLong(text(key));
            if (value == -1 || value > 0) {
                return value < 0 ? -1 : Math.multiplyExact(value, unitMs);
            }
        } catch (NumberFormatException | ArithmeticException e) {
            throw fault(
                    key,
                    "must be an integer of at least -1 that fits in 64 bits as milliseconds, not \"" + text(key)
                            + "\"");
        }
        throw fault(key, "must be -1 for no limit, or at least 1, not " + text(key));
    }

    private Cleaning cleaning() {
        long minLag = longNumber(BrokerKey.CLEANER_MIN_LAG);
        if (minLag > longNumber(BrokerKey.CLEANER_MAX_LAG)) {
            throw fault(BrokerKey.CLEANER_MIN_LAG, "must not exceed log.cleaner.max.compaction.lag.ms");
        }
        int threads = integer(BrokerKey.CLEANER_THREADS);
        return new Cleaning(
                Boolean.parseBoolean(text(BrokerKey.CLEANER_ENABLE)),
                threads,
                Double.parseDouble(text(BrokerKey.CLEANER_RATE)),
                longNumber(BrokerKey.CLEANER_MAP) / threads,
                Double.parseDouble(text(BrokerKey.CLEANER_MAP_LOAD)),
                Math.max(4096, Math.min(CLEANER_BUFFER_MAX, integer(BrokerKey.CLEANER_BUFFER) / threads / 2)),
                longNumber(BrokerKey.CLEANER_BACKOFF),
                longNumber(BrokerKey.RETENTION_CHECK));
    }

    private Mirroring mirroring() {
        long initial = longNumber(BrokerKey.MIRROR_RETRY_INITIAL);
        long max = longNumber(BrokerKey.MIRROR_RETRY_MAX);
        if (initial > max) {
            throw fault(BrokerKey.MIRROR_RETRY_INITIAL, "must not exceed mirror.failed.retry.max.backoff.ms=" + max);
        }
        return new Mirroring(
                longNumber(BrokerKey.MIRROR_REFRESH),
                integer(BrokerKey.MIRROR_FETCHERS),
                longNumber(BrokerKey.MIRROR_RATE),
                initial,
                max,
                integer(BrokerKey.MIRROR_RETRY_ATTEMPTS),
                integer(BrokerKey.MIRROR_FRAME_BYTES),
                longNumber(BrokerKey.MIRROR_IN_FLIGHT),
                integer(BrokerKey.MIRROR_STATE_PARTITIONS),
                integer(BrokerKey.MIRROR_STATE_REPLICAS),
                ValueRule.split(text(BrokerKey.MIRROR_SOURCE_HOSTS)));
    }

    private int threads(BrokerKey key) {
        int value = integer(key);
        return value > 0 ? value : Platform.current().processors();
    }

    private String text(BrokerKey key) {
        ServerFile.Entry entry = entries.get(key.key());
        return entry == null ? key.defaultValue() : entry.value();
    }

    private long longNumber(BrokerKey key) {
        return Long.parseLong(text(key));
    }

    private int integer(BrokerKey key) {
        return Integer.parseInt(text(key));
    }

    private ConfigFault fault(BrokerKey key, String sentence) {
        ServerFile.Entry entry = entries.get(key.key());
        return new ConfigFault(
                (entry == null ? name : entry.where()) + ": " + key.key() + ": " + ConfigText.escape(sentence));
    }

    private static String emptyToNull(String value) {
        return value.isEmpty() ? null : value;
    }
}
