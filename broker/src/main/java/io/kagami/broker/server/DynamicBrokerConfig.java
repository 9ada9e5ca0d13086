package io.kagami.broker.server;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.DynamicConfigValidator;
import io.kagami.broker.config.KafkaDynamicConfigs;
import io.kagami.broker.config.SharedRetention;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.network.SocketServer;
import io.kagami.broker.storage.scrub.ScrubLoop;
import io.kagami.protocol.status.FrozenMark;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The effective broker configuration: per-broker dynamic configs override cluster-wide ones, which override the server file. A {@link SharedRetention} has the cluster's value. Thread-safe. */
public final class DynamicBrokerConfig implements DynamicConfigValidator {
    private static final Logger LOG = LoggerFactory.getLogger(DynamicBrokerConfig.class);

    private final BrokerConfig file;
    private final Map<SharedRetention, String> inFile = new EnumMap<>(SharedRetention.class);
    private final List<Consumer<BrokerConfig>> followers = new ArrayList<>();
    private Map<String, Map<String, String>> adopted = Map.of();
    private volatile Map<String, String> changed = Map.of();
    /** Without the values of other brokers. */
    private volatile Map<String, String> dynamic = Map.of();

    private volatile BrokerConfig now;
    private volatile boolean frozen;
    /** The dynamic keys that {@link #now} reflects. */
    private volatile Set<String> applied = Set.of();

    public DynamicBrokerConfig(BrokerConfig file) {
        this.file = file;
        this.now = file;
        for (SharedRetention setting : SharedRetention.values()) {
            inFile.put(setting, setting.valueIn(file));
        }
    }

    public BrokerConfig now() {
        return now;
    }

    /** See {@link Freeze}. */
    public boolean isFrozen() {
        return frozen;
    }

    /** What all logs on their way to another data directory together may copy; 0 holds them up. No key of the file, as in Apache Kafka. */
    public long moveBytesPerSecond() {
        return rate(MOVES_THROTTLE);
    }

    /** The limit on bytes sent to throttled followers, or {@code Long.MAX_VALUE}. */
    public long leaderBytesPerSecond() {
        return rate(LEADER_THROTTLE);
    }

    /** The limit on bytes fetched for throttled replicas, or {@code Long.MAX_VALUE}. */
    public long followerBytesPerSecond() {
        return rate(FOLLOWER_THROTTLE);
    }

    /** The free-space floor of the log directories, as {@link io.kagami.log.disk.SpaceFloor#bytes} takes it. */
    public long minFreeBytes() {
        return number(BrokerKey.MIN_FREE_BYTES);
    }

    ScrubLoop.Settings scrubSettings() {
        return new ScrubLoop.Settings(number(BrokerKey.SCRUB_INTERVAL), number(BrokerKey.SCRUB_RATE));
    }

    /** The value in effect of a numeric key. */
    public long number(BrokerKey key) {
        return Long.parseLong(changed.getOrDefault(key.key(), key.valueIn(file)).trim());
    }

    /** The value that this broker would have alone. */
    String own(SharedRetention setting) {
        return dynamic.getOrDefault(setting.key(), inFile.get(setting));
    }

    private long rate(String key) {
        String wanted = changed.get(key);
        return wanted == null ? Long.MAX_VALUE : Long.parseLong(wanted.trim());
    }

    /** Called at once, and whenever something else holds. */
    public synchronized void follow(Consumer<BrokerConfig> follower) {
        follower.accept(now);
        followers.add(follower);
    }

    /** Takes over what the metadata says. Settings that do not fit the file any more, which can be another after a restart, do not count. */
    public synchronized void adopt(ClusterImage image) {
        frozen = Freeze.isFrozen(image);
        if (image.brokerConfigs().equals(adopted)) {
            return;
        }
        adopted = image.brokerConfigs();
        Map<String, String> wanted =
                new HashMap<>(image.brokerConfigs().getOrDefault(ClusterImage.ALL_BROKERS, Map.of()));
        wanted.putAll(image.brokerConfigs().getOrDefault(Integer.toString(file.nodeId()), Map.of()));
        wanted.keySet().removeAll(file.ignoredChanges());
        wanted.remove(FrozenMark.KEY);
        dynamic = Map.copyOf(wanted);
        for (SharedRetention setting : SharedRetention.values()) {
            String own = own(setting);
            String shared = setting.inCluster(image, own);
            if (!shared.equals(own)) {
                wanted.put(setting.key(), shared);
            }
        }
        if (wanted.equals(changed)) {
            return;
        }
        changed = wanted;
        try {
            now = BrokerConfigReader.withDynamic(file, wanted);
            applied = Set.copyOf(wanted.keySet());
        } catch (ConfigFault e) {
            LOG.error("Ignoring invalid dynamic broker configs: {}", e.getMessage());
            return;
        }
        Set<String> idle = new TreeSet<>(wanted.keySet());
        idle.removeAll(BrokerKey.byKey().keySet());
        idle.removeAll(THROTTLES);
        LOG.atInfo()
                .addKeyValue("changed", new TreeMap<>(wanted).keySet())
                .addKeyValue("withoutEffect", idle)
                .log("Applied dynamic broker configs");
        followers.forEach(each -> each.accept(now));
    }

    /** Whether an operator has set this dynamic broker key: in the server file, cluster-wide or for this broker. */
    public boolean isSet(String key) {
        return applied.contains(key) || file.shown().get(key).inFile() != null;
    }

    @Override
    public Optional<String> problem(Map<String, String> wanted, Map<String, String> together) {
        Map<String, BrokerKey> known = BrokerKey.byKey();
        for (Map.Entry<String, String> each : new TreeMap<>(wanted).entrySet()) {
            String problem = file.security()
                    .dynamicRefusal(each.getKey(), each.getValue())
                    .orElseGet(() -> problem(known.get(each.getKey()), each.getKey(), each.getValue()));
            if (problem != null) {
                return Optional.of(problem);
            }
        }
        try {
            BrokerConfig then = BrokerConfigReader.withDynamic(file, together);
            return tooFast(BrokerKey.RECOVERY_THREADS, now.recoveryThreads(), then.recoveryThreads())
                    .or(() -> tooFast(
                            BrokerKey.CLEANER_THREADS,
                            now.cleaning().threads(),
                            then.cleaning().threads()))
                    .or(() -> tooFast(BrokerKey.NETWORK_THREADS, now.networkThreads(), then.networkThreads()))
                    .or(() -> tooManyLoops(then.networkThreads()));
        } catch (ConfigFault e) {
            return Optional.of(e.getMessage());
        }
    }

    @Override
    public Optional<String> newValueProblem(String key) {
        return key.equals(FrozenMark.KEY)
                ? Optional.of(key + " is set only by a recovery from a bucket. To stop mirroring, pause the topics.")
                : file.security().listenerPrefixRefusal(key);
    }

    /** @param row null for a key that is not in the table: as with Kafka it may be set, and nothing comes of it */
    private static String problem(BrokerKey row, String key, String value) {
        Optional<String> topicKey = TopicConfigs.ofBrokerKey(key);
        if (topicKey.isPresent()) {
            return TopicConfigs.problem(Map.of(topicKey.get(), value))
                    .map(text -> text.replace(" " + topicKey.get() + ":", " " + key + ":"))
                    .orElse(null);
        } else if (row != null) {
            return row.updateError(value);
        }
        return KafkaDynamicConfigs.problem(key, value).orElse(null);
    }

    private Optional<String> tooManyLoops(int wanted) {
        int most = SocketServer.threadsMax(file.networkThreads());
        return wanted <= most || wanted == now.networkThreads()
                ? Optional.empty()
                : Optional.of(
                        BrokerKey.NETWORK_THREADS.key() + " can be at most " + most
                                + " without a restart; for more, delete the dynamic config, set it in the server file and restart");
    }

    /** Kafka lets threads at most double or halve at a time. */
    private static Optional<String> tooFast(BrokerKey key, int threads, int wanted) {
        return wanted >= threads / 2 && wanted <= threads * 2
                ? Optional.empty()
                : Optional.of(key.key() + " can at most double or halve per update: the current value is " + threads
                        + ", the requested value is " + wanted);
    }
}
