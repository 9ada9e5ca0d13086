package io.kagami.broker;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.KafkaDynamicConfigs;
import io.kagami.suites.host.Host;
import io.kagami.suites.host.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.apache.kafka.common.utils.Utils;

/** The {@link Host} of Kagami. It is in this package to give a node its first SCRAM users. */
public final class KagamiHost {
    private static final Set<String> CLEARED = ConcurrentHashMap.newKeySet();

    private KagamiHost() {}

    public static void main(String[] args) throws IOException {
        Host.serve(args[0], KagamiHost::start);
    }

    private static AutoCloseable start(Path given) throws IOException {
        Properties keys = Utils.loadProps(given.toString());
        Map<String, Map<String, String>> users = new HashMap<>();
        for (String key : keys.stringPropertyNames()) {
            if (key.startsWith(Nodes.SCRAM_USER)) {
                String[] names = key.substring(Nodes.SCRAM_USER.length()).split("\\.", 2);
                users.computeIfAbsent(names[1], any -> new HashMap<>()).put(names[0], keys.getProperty(key));
            }
        }
        keys.keySet().removeIf(key -> !isBrokerKey((String) key));
        clearKafkasFormat(keys);
        keys.computeIfPresent("metadata.log.dir", (key, directory) -> directory + "/cluster_metadata");
        keys.put("metrics.listener", "");
        keys.putIfAbsent("log.disk.min.free.bytes", "0");
        replaceRemoteStorage(keys, given);
        acceptUnsignedTokens(keys);
        if (keys.stringPropertyNames().stream()
                .anyMatch(key -> key.endsWith("principal.builder.class") || key.endsWith("callback.handler.class"))) {
            keys.put("sasl.plugin.path", System.getProperty(Nodes.PLUGINS));
        }
        Path file = Nodes.write(Path.of(given + ".kagami"), keys);
        AtomicReference<Throwable> bug = new AtomicReference<>();
        Broker broker = Broker.start(
                BrokerConfig.load(file, List.of()),
                InstantSource.system(),
                (what, cause) -> bug.compareAndSet(null, new IllegalStateException(what, cause)),
                UnaryOperator.identity(),
                users);
        return () -> {
            broker.close();
            if (bug.get() != null) {
                throw new IllegalStateException("The node would have ended its process: " + bug.get(), bug.get());
            }
        };
    }

    /** A directory that the cluster shares stands in for the test's remote storage plug-in. */
    private static void replaceRemoteStorage(Properties keys, Path given) throws IOException {
        if (keys.remove("remote.log.storage.manager.class.name") != null) {
            Path bucket = Files.createDirectories(given.resolveSibling("bucket-" + keys.getProperty("cluster.id")));
            keys.put("bucket.url", "file:" + bucket);
            keys.put("bucket.interval.ms", "1000");
        }
    }

    /** Kafka accepts them by default, and Kagami only through a plug-in. */
    private static void acceptUnsignedTokens(Properties keys) {
        if (keys.getProperty("sasl.enabled.mechanisms", "").contains("OAUTHBEARER")) {
            keys.put(
                    "listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class",
                    UnsignedTokens.class.getName());
        }
    }

    public static final class UnsignedTokens extends OAuthBearerUnsecuredValidatorCallbackHandler {}

    /** Kafka ignores the others, and Kagami takes them for typing errors. */
    private static boolean isBrokerKey(String key) {
        return BrokerKey.byKey().containsKey(key)
                || KafkaDynamicConfigs.isOfKafka(key)
                || key.startsWith("listener.name.");
    }

    /** The test has formatted the directories for Kafka. */
    private static void clearKafkasFormat(Properties keys) throws IOException {
        for (String directory : Stream.of("log.dir", "log.dirs", "metadata.log.dir")
                .filter(keys::containsKey)
                .flatMap(key -> Stream.of(keys.getProperty(key).split(",")))
                .filter(CLEARED::add)
                .toList()) {
            Files.deleteIfExists(Path.of(directory, "meta.properties"));
            Files.deleteIfExists(Path.of(directory, "bootstrap.checkpoint"));
            Utils.delete(Path.of(directory, "__cluster_metadata-0").toFile());
        }
    }
}
