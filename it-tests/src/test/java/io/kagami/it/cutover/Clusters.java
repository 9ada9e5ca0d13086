package io.kagami.it.cutover;

import static io.kagami.it.cutover.MigrationHistory.PARTITIONS;
import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static io.kagami.it.cutover.SourceAccess.APPLICATION_USER;
import static io.kagami.it.cutover.SourceAccess.MIRROR_USER;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Operator;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/** Three Kafka brokers, three Kagami nodes and a mirror, all with SASL_SSL and minimal ACLs. Kagami gets its ACLs from the source. */
final class Clusters implements AutoCloseable {
    static final String MIRROR = "prod";
    static final String SECRETS_KEY = Base64.getEncoder().encodeToString(new byte[32]);

    private SecuredKafka kafka;
    private SecuredCluster kagami;

    void start(String name, String version) throws Exception {
        startWithoutMirror(name, version, Map.of());
        try (Operator operator = operator()) {
            SourceAccess.createMirror(operator, MIRROR, kafka, Map.of());
        }
    }

    /** @param overrides broker configs for both clusters */
    void startWithoutMirror(String name, String version, Map<String, String> overrides) throws Exception {
        startWithoutMirror(name, version, overrides, Map.of());
    }

    void startWithoutMirror(String name, String version, Map<String, String> overrides, Map<String, String> onlyKagami)
            throws Exception {
        Map<String, String> timing = Map.of(
                "broker.session.timeout.ms",
                "6000",
                "broker.heartbeat.interval.ms",
                "500",
                "group.consumer.min.heartbeat.interval.ms",
                "1000",
                "group.consumer.heartbeat.interval.ms",
                "1000");
        boolean old = version.startsWith("2.");
        kafka = new SecuredKafka(name, version);
        SourceAccess.addListener(kafka);
        kafka.configure(
                old
                        ? Map.of(
                                "authorizer.class.name",
                                "kafka.security.auth.SimpleAclAuthorizer",
                                "super.users",
                                "User:ANONYMOUS",
                                "zookeeper.session.timeout.ms",
                                "18000")
                        : timing);
        kafka.configure(overrides);
        kafka.startCluster(3);
        allow(MIRROR_USER, "CLUSTER kafka-cluster", "DESCRIBE");
        if (old) {
            allow(MIRROR_USER, "CLUSTER kafka-cluster", "IDEMPOTENT_WRITE");
            allow(APPLICATION_USER, "CLUSTER kafka-cluster", "IDEMPOTENT_WRITE");
        }

        Path key = Files.writeString(Files.createTempFile(kafka.dir(), "secrets", ".key"), SECRETS_KEY);
        Map<String, String> config = new HashMap<>(timing);
        config.put("mirror.secrets.key.file", key.toString());
        config.put("default.replication.factor", "3");
        config.put("min.insync.replicas", "2");
        config.putAll(overrides);
        config.putAll(onlyKagami);
        kagami = SecuredCluster.stopped(name, kafka.ca(), config);
        kagami.nodes().start();
        kagami.nodes().awaitBrokers();
    }

    void createTopic(String topic, List<String> groups) {
        Fill.create(
                kafka.plaintext(),
                List.of(new NewTopic(topic, PARTITIONS, (short) 3).configs(Map.of("min.insync.replicas", "2"))));
        allow(MIRROR_USER, "TOPIC " + topic, "READ", "DESCRIBE_CONFIGS", "WRITE");
        allow(APPLICATION_USER, "TOPIC " + topic, "READ", "WRITE");
        for (String group : groups) {
            // Read is optional: it lets the mirror commit a moved group's offsets on the source.
            allow(MIRROR_USER, "GROUP " + group, group.equals(groups.get(0)) ? "READ" : "DESCRIBE");
            allow(APPLICATION_USER, "GROUP " + group, "READ");
        }
        kafka.awaitMetadata();
    }

    void allow(String user, String resource, String... operations) {
        TestAcls.create(
                kafka.admin(),
                Stream.of(operations)
                        .map(operation -> String.join(" ", "ALLOW", user, operation, resource))
                        .toArray(String[]::new));
    }

    Map<Side, ClientProperties> applications() throws Exception {
        return Map.of(Side.KAFKA, SourceAccess.application(kafka), Side.KAGAMI, kagami.client(APPLICATION_USER));
    }

    SecuredKafka kafka() {
        return kafka;
    }

    KagamiCluster nodes() {
        return kagami.nodes();
    }

    ClientProperties kagamiAdministrator() {
        return kagami.client("admin");
    }

    Operator operator() {
        return operator(1);
    }

    Operator operator(int node) {
        return new Operator(kagami.client("admin", node));
    }

    /** Like the CLI, it repeats the request under the same operation id when a node is lost. */
    CompletableFuture<MirrorResponse> drain(String topic) {
        var request = new MirrorTopicsRequest(
                MIRROR, List.of(topic), List.of(), List.of("drain"), "drain-" + topic, PATIENCE.toMillis(), null);
        AtomicInteger attempts = new AtomicInteger();
        return CompletableFuture.supplyAsync(() -> Eventually.within(PATIENCE.multipliedBy(2))
                .ignoreExceptions()
                .until(
                        () -> {
                            try (Operator operator =
                                    new Operator(kagami.client("admin", attempts.getAndIncrement() % 3 + 1))) {
                                return operator.ask(PrivateApi.STOP_MIRROR_TOPICS, request, MirrorResponse.class);
                            }
                        },
                        response -> response.errorCode() == 0));
    }

    Map<String, Long> sourceEnds(String topic) {
        return Eventually.ends(kafka.plaintext(), List.of(topic));
    }

    Map<TopicPartition, Long> ends(Side side, List<String> topics) {
        Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
        for (String topic : topics) {
            partitions(side, List.of(topic))
                    .forEach(each -> wanted.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest()));
        }
        Map<TopicPartition, Long> ends = new HashMap<>();
        Fill.get(admin(side).listOffsets(wanted).all()).forEach((partition, end) -> ends.put(partition, end.offset()));
        return ends;
    }

    int randomLeader(Side side, String topic, Random random) {
        List<TopicPartitionInfo> partitions = partitions(side, List.of(topic));
        return partitions.get(random.nextInt(partitions.size())).leader().id();
    }

    void kill(Side side, int node) {
        if (side == Side.KAFKA) {
            kafka.process().kill(node);
        } else {
            kagami.nodes().node(node).kill9();
        }
    }

    /** Starts the killed node, and waits until all its replicas are in sync. */
    void restart(Side side, int node) {
        if (side == Side.KAFKA) {
            kafka.process().resume(node);
        } else {
            kagami.nodes().start();
        }
        awaitInSync(side);
    }

    void awaitInSync(Side side) {
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .untilAsserted(() -> {
                    Set<String> topics = Fill.get(admin(side)
                            .listTopics(new ListTopicsOptions().listInternal(true))
                            .names());
                    assertThat(partitions(side, topics))
                            .allMatch(partition -> partition.isr().size()
                                    == partition.replicas().size());
                });
    }

    List<TopicPartitionInfo> partitions(Side side, Collection<String> topics) {
        return Fill.get(admin(side).describeTopics(topics).allTopicNames()).values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    Admin admin(Side side) {
        return side == Side.KAFKA ? kafka.admin() : kagami.nodes().admin();
    }

    @Override
    public void close() {
        try {
            if (kagami != null) {
                kagami.nodes().close();
            }
        } finally {
            if (kafka != null) {
                kafka.close();
            }
        }
    }

    /** Killed applications have left them, and their timeout is long. */
    void abortOpenTransactionsOnKafka() {
        Eventually.succeeds(PATIENCE, () -> {
            List<String> open = Fill.get(kafka.admin()
                            .listTransactions(
                                    new ListTransactionsOptions().filterStates(List.of(TransactionState.ONGOING)))
                            .all())
                    .stream()
                    .map(TransactionListing::transactionalId)
                    .toList();
            if (!open.isEmpty()) {
                Fill.get(kafka.admin().fenceProducers(open).all());
            }
            assertThat(open).isEmpty();
        });
    }
}
