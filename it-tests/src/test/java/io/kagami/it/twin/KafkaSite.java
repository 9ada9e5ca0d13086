package io.kagami.it.twin;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.it.support.Fill;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/** Apache Kafka. A policy caps the message size of the topics whose names begin with {@code capped}. */
final class KafkaSite implements Site {
    /** What makes a directory this node's. The quorum would not take a voter back without them. */
    private static final Set<String> IDENTITY =
            Set.of("meta.properties", "bootstrap.checkpoint", "__cluster_metadata-0");

    private final Set<Ability> abilities = EnumSet.noneOf(Ability.class);
    private final ForkedKafka kafka;
    private final Admin admin;

    /**
     * @param options {@link Ability#ACLS} and {@link Ability#TIERED_STORAGE}, if they are wanted
     * @param defaults further properties of the brokers
     */
    KafkaSite(String name, String version, int brokers, Set<Ability> options, Map<String, String> defaults)
            throws IOException {
        abilities.addAll(options);
        abilities.addAll(
                switch (version.charAt(0)) {
                    case '2' -> Set.of(Ability.SMALL_SEGMENTS, Ability.ONE_TIMESTAMP_LIMIT);
                    case '3' ->
                        Set.of(Ability.SMALL_SEGMENTS, Ability.ONE_TIMESTAMP_LIMIT, Ability.TWO_TIMESTAMP_LIMITS);
                    default -> Set.of(Ability.SHARE_GROUPS, Ability.TWO_TIMESTAMP_LIMITS);
                });
        Path dir = TestDirs.fresh("twin-" + name);
        Map<String, String> properties = new HashMap<>(EAGER);
        properties.putAll(Map.of(
                "default.replication.factor", Integer.toString(brokers),
                "share.coordinator.state.topic.num.partitions", "2",
                "alter.config.policy.class.name", "MessageCap",
                "create.topic.policy.class.name", "MessageCap",
                // A busy machine must not look like a failure.
                "zookeeper.session.timeout.ms", "18000",
                "controller.quorum.fetch.timeout.ms", "8000"));
        if (options.contains(Ability.ACLS)) {
            properties.put("super.users", "User:ANONYMOUS");
            properties.put(
                    "authorizer.class.name",
                    version.startsWith("2.")
                            ? "kafka.security.authorizer.AclAuthorizer"
                            : "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        }
        if (options.contains(Ability.TIERED_STORAGE)) {
            properties.putAll(Map.of(
                    "remote.log.storage.system.enable", "true",
                    "remote.log.storage.manager.class.name", "DirectoryTier",
                    "rsm.config.dir", dir.resolve("tier").toString(),
                    "remote.log.manager.task.interval.ms", "1000",
                    "remote.log.metadata.manager.listener.name", "PLAINTEXT",
                    "rlmm.config.remote.log.metadata.topic.num.partitions", "1",
                    "rlmm.config.remote.log.metadata.topic.min.isr", "1",
                    "rlmm.config.remote.log.metadata.topic.replication.factor", Integer.toString(brokers)));
        }
        properties.putAll(defaults);
        kafka = ForkedKafka.start(new ForkedKafka.Options(
                version,
                brokers,
                dir,
                properties,
                "384m",
                new ForkedKafka.Extensions(List.of(), List.of(), List.of(Plugins.classes()))));
        admin = Fill.admin(kafka.bootstrap());
        if (options.contains(Ability.ACLS)) {
            TestAcls.create(admin, "ALLOW guest READ TOPIC *");
        }
    }

    @Override
    public String bootstrap() {
        return kafka.bootstrap();
    }

    @Override
    public Admin admin() {
        return admin;
    }

    @Override
    public int brokers() {
        return kafka.brokers();
    }

    @Override
    public Set<Ability> abilities() {
        return abilities;
    }

    @Override
    public Path data(int node) {
        return kafka.dataOf(node);
    }

    @Override
    public void stop(int node) {
        kafka.stop(node);
    }

    @Override
    public void wipe(int node) throws IOException {
        try (Stream<Path> files = Files.list(data(node))) {
            for (Path file : files.toList()) {
                if (!IDENTITY.contains(file.getFileName().toString())) {
                    TestDirs.remove(file);
                }
            }
        }
    }

    @Override
    public void start(int node) {
        kafka.resume(node);
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        IntStream.rangeClosed(1, brokers()).filter(kafka::running).forEach(kafka::kill);
        kafka.close();
    }
}
