package io.kagami.broker;

import io.kagami.broker.api.BrokerChanges;
import io.kagami.broker.api.ChangeableConfigs;
import io.kagami.broker.api.TopicConfigs;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.net.SocketServer;
import java.util.ArrayList;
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

/**
 * The configuration as it holds now: that of the file, under what was changed for all brokers, under what was changed for this one. Any thread
 * may read; one thread tells of changes.
 */
final class LiveConfig implements BrokerChanges {
    private static final Logger LOG = LoggerFactory.getLogger(LiveConfig.class);

    private final BrokerConfig file;
    private final List<Consumer<BrokerConfig>> followers = new ArrayList<>();
    private Map<String, String> changed = Map.of();
    private volatile BrokerConfig now;

    LiveConfig(BrokerConfig file) {
        this.file = file;
        this.now = file;
    }

    BrokerConfig now() {
        return now;
    }

    /** What all logs on their way to another data directory together may copy; 0 holds them up. No key of the file, as in Apache Kafka. */
    synchronized long moveBytesPerSecond() {
        String wanted = changed.get(MOVES_THROTTLE);
        return wanted == null ? Long.MAX_VALUE : Long.parseLong(wanted.trim());
    }

    /** Called at once, and whenever something else holds. */
    synchronized void follow(Consumer<BrokerConfig> follower) {
        follower.accept(now);
        followers.add(follower);
    }

    /** Takes over what the metadata says. Settings that do not fit the file any more, which can be another after a restart, do not count. */
    synchronized void adopt(ClusterImage image) {
        Map<String, String> wanted =
                new HashMap<>(image.brokerConfigs().getOrDefault(ClusterImage.ALL_BROKERS, Map.of()));
        wanted.putAll(image.brokerConfigs().getOrDefault(Integer.toString(file.nodeId()), Map.of()));
        wanted.keySet().removeAll(file.ignoredChanges());
        if (wanted.equals(changed)) {
            return;
        }
        changed = wanted;
        try {
            now = file.with(wanted);
        } catch (ConfigFault e) {
            LOG.error("settings that were changed while the broker ran are not used: {}", e.getMessage());
            return;
        }
        Set<String> idle = new TreeSet<>(wanted.keySet());
        idle.removeAll(ConfigKey.byKey().keySet());
        idle.removeAll(THROTTLES);
        LOG.atInfo()
                .addKeyValue("changed", new TreeMap<>(wanted).keySet())
                .addKeyValue("withoutMeaningHere", idle)
                .log("Settings of this broker are changed");
        followers.forEach(each -> each.accept(now));
    }

    @Override
    public Optional<String> problem(Map<String, String> wanted, Map<String, String> together) {
        Map<String, ConfigKey> known = ConfigKey.byKey();
        for (Map.Entry<String, String> each : new TreeMap<>(wanted).entrySet()) {
            String problem = problem(known.get(each.getKey()), each.getKey(), each.getValue());
            if (problem != null) {
                return Optional.of(problem);
            }
        }
        try {
            BrokerConfig then = file.with(together);
            return tooFast(ConfigKey.RECOVERY_THREADS, now.recoveryThreads(), then.recoveryThreads())
                    .or(() -> tooFast(
                            ConfigKey.CLEANER_THREADS,
                            now.cleaning().threads(),
                            then.cleaning().threads()))
                    .or(() -> tooFast(ConfigKey.NETWORK_THREADS, now.networkThreads(), then.networkThreads()))
                    .or(() -> tooManyLoops(then.networkThreads()));
        } catch (ConfigFault e) {
            return Optional.of(e.getMessage());
        }
    }

    /** @param row null for a key that is not in the table: as with Kafka it may be set, and nothing comes of it */
    private static String problem(ConfigKey row, String key, String value) {
        Optional<String> topicKey = TopicConfigs.ofBrokerKey(key);
        if (topicKey.isPresent()) {
            return TopicConfigs.problem(Map.of(topicKey.get(), value))
                    .map(text -> text.replace(" " + topicKey.get() + ":", " " + key + ":"))
                    .orElse(null);
        } else if (row != null) {
            return row.refusal(value);
        }
        return ChangeableConfigs.problem(key, value).orElse(null);
    }

    private Optional<String> tooManyLoops(int wanted) {
        int most = SocketServer.threadsMax(file.networkThreads());
        return wanted <= most || wanted == now.networkThreads()
                ? Optional.empty()
                : Optional.of(
                        ConfigKey.NETWORK_THREADS.key() + " can be at most " + most
                                + " while the broker runs; for more, remove it here, write it into the broker's file and restart");
    }

    /** Kafka lets threads at most double or halve at a time. */
    private static Optional<String> tooFast(ConfigKey key, int threads, int wanted) {
        return wanted >= threads / 2 && wanted <= threads * 2
                ? Optional.empty()
                : Optional.of(key.key() + " can at most double or halve at a time: it is " + threads
                        + " now, not to be " + wanted + " next");
    }
}
