package org.apache.kafka.streams.integration.utils;

import static org.awaitility.Awaitility.await;

import io.kagami.suites.standin.PlainCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.util.MockTime;

/** Takes the place of the helper of Kafka Streams 3.9, which needs ZooKeeper. It has the members that the tests use. */
public final class EmbeddedKafkaCluster {
    private static final Map<String, String> DEFAULTS = Map.of(
            "group.min.session.timeout.ms", "0",
            "message.max.bytes", "1000000",
            "offsets.topic.replication.factor", "1",
            "log.message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));

    public final MockTime time;
    private final PlainCluster cluster;
    private Admin admin;

    public EmbeddedKafkaCluster(int brokers) {
        this(brokers, new Properties());
    }

    public EmbeddedKafkaCluster(int brokers, Properties keys) {
        this(brokers, keys, List.of());
    }

    public EmbeddedKafkaCluster(int brokers, Properties keys, List<Properties> perBroker) {
        this(brokers, keys, perBroker, System.currentTimeMillis(), System.nanoTime());
    }

    public EmbeddedKafkaCluster(int brokers, Properties keys, long nowMs) {
        this(brokers, keys, List.of(), nowMs, System.nanoTime());
    }

    public EmbeddedKafkaCluster(int brokers, Properties keys, List<Properties> perBroker, long nowMs, long nowNanos) {
        time = new MockTime(nowMs, nowNanos);
        cluster = new PlainCluster(IntStream.range(0, brokers)
                .<Map<?, ?>>mapToObj(id -> {
                    Map<Object, Object> all = new HashMap<>(DEFAULTS);
                    all.putAll(keys);
                    perBroker.stream().skip(id).limit(1).forEach(all::putAll);
                    return all;
                })
                .toList());
    }

    public void start() throws IOException, InterruptedException {
        cluster.start();
        admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers()));
    }

    public void stop() throws IOException, InterruptedException {
        admin.close();
        cluster.stop();
    }

    public String bootstrapServers() {
        return cluster.bootstrapServers();
    }

    public void createTopics(String... names) {
        Stream.of(names).forEach(this::createTopic);
    }

    public void createTopic(String name) {
        createTopic(name, 1, 1);
    }

    public void createTopic(String name, int partitions, int replicas) {
        createTopic(name, partitions, replicas, Map.of());
    }

    public void createTopic(String name, int partitions, int replicas, Map<String, String> configs) {
        get(admin.createTopics(List.of(new NewTopic(name, partitions, (short) replicas).configs(configs)))
                .all());
        Map<TopicPartition, OffsetSpec> ends = IntStream.range(0, partitions)
                .boxed()
                .collect(Collectors.toMap(number -> new TopicPartition(name, number), number -> OffsetSpec.latest()));
        until(() -> get(admin.listOffsets(ends).all()).size() == partitions);
    }

    public void deleteTopic(String name) {
        deleteTopicsAndWait(name);
    }

    public void deleteTopicAndWait(String name) {
        deleteTopicsAndWait(name);
    }

    public void deleteTopics(String... names) {
        deleteTopicsAndWait(names);
    }

    public void deleteAllTopicsAndWait(long timeoutMs) {
        deleteTopicsAndWait(getAllTopicsInCluster().toArray(String[]::new));
    }

    public void deleteTopicsAndWait(long timeoutMs, String... names) {
        deleteTopicsAndWait(names);
    }

    public void deleteTopicsAndWait(String... names) {
        Set<String> existing = getAllTopicsInCluster();
        existing.retainAll(List.of(names));
        get(admin.deleteTopics(existing).all());
        until(() -> Collections.disjoint(getAllTopicsInCluster(), existing));
    }

    public void waitForRemainingTopics(long timeoutMs, String... names) {
        Set<String> wanted =
                Stream.of(names).filter(name -> !name.startsWith("__")).collect(Collectors.toSet());
        until(() -> getAllTopicsInCluster().equals(wanted));
    }

    /** Without the internal ones, which a test cannot delete. */
    public Set<String> getAllTopicsInCluster() {
        return new HashSet<>(get(admin.listTopics().names()));
    }

    public Properties getLogConfig(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        Properties own = new Properties();
        get(admin.describeConfigs(List.of(resource)).values().get(resource)).entries().stream()
                .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                .forEach(entry -> own.put(entry.name(), entry.value()));
        return own;
    }

    /** A request fails while its broker lacks the latest metadata. */
    private static void until(Callable<Boolean> condition) {
        await().dontCatchUncaughtExceptions()
                .ignoreException(CompletionException.class)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .until(condition);
    }

    private static <T> T get(KafkaFuture<T> future) {
        return future.toCompletionStage().toCompletableFuture().join();
    }
}
